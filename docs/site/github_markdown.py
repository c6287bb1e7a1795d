"""Makes MkDocs parse pages with cmark-gfm, which is GitHub's parser.

Only the parser of Python-Markdown is replaced. MkDocs still receives an element tree, in which it checks links and finds headings.
"""
import re
from collections import Counter
from typing import Any
from xml.etree.ElementTree import Element, ElementTree

import cmarkgfm
import html5lib
from markdown.extensions import Extension
from markdown.extensions.codehilite import CodeHilite

HEADINGS = ('h1', 'h2', 'h3', 'h4', 'h5', 'h6')


def parse(markdown: str) -> Element:
    # The "unsafe" option keeps HTML in a page, such as <img>.
    html = cmarkgfm.github_flavored_markdown_to_html(markdown, options=cmarkgfm.Options.CMARK_OPT_UNSAFE)
    html = re.sub(r'(?s)<!--.*?-->', '', html)  # Python-Markdown expects a tree without comments.
    page: Element = html5lib.parseFragment(html, namespaceHTMLElements=False)
    page.tag = 'div'
    return page


def add_anchors(page: Element) -> None:
    """Gives each heading the anchor that it has on GitHub, where repeated headings end in -1, -2 and so on."""
    uses: Counter[str] = Counter()
    for element in page.iter():
        if element.tag in HEADINGS:
            anchor = re.sub(r'[^\w\- ]', '', ''.join(element.itertext()).lower()).replace(' ', '-')
            element.set('id', f'{anchor}-{uses[anchor]}' if uses[anchor] else anchor)
            uses[anchor] += 1


def highlight_code(page: Element, stash: Any) -> None:
    """Replaces each code block with a placeholder, which Python-Markdown later replaces with the highlighted HTML."""
    for block in page.findall('.//pre'):
        code = CodeHilite(''.join(block.itertext()), lang=block.get('lang'), guess_lang=False, css_class='highlight')
        block.tag = 'p'
        block.text = stash.store(code.hilite(shebang=False))
        block.attrib.clear()
        del block[:]


def escape_ampersands(page: Element) -> None:
    """Python-Markdown's serializer would treat literal text such as `&lt;` as already escaped."""
    for element in page.iter():
        element.text = (element.text or '').replace('&', '&amp;')
        element.tail = (element.tail or '').replace('&', '&amp;')


class GitHubMarkdown(Extension):  # type: ignore[misc]
    def extendMarkdown(self, md: Any) -> None:
        def parse_document(lines: list[str]) -> ElementTree:
            page = parse('\n'.join(lines))
            add_anchors(page)
            highlight_code(page, md.htmlStash)
            escape_ampersands(page)
            return ElementTree(page)

        md.parser.parseDocument = parse_document
        for name in ('normalize_whitespace', 'fenced_code_block', 'html_block'):
            md.preprocessors.deregister(name)
        md.treeprocessors.deregister('inline')
