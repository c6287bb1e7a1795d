"""Builds the manual's site, checks its links, and uses it in a real browser. A small manual with planted faults is the control.

usage: site_test.py
"""
import functools
import re
import shutil
import subprocess
import tempfile
import threading
import unittest
from html.parser import HTMLParser
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urljoin, urlsplit

from property_tests import ROOT
from property_tests.support import chromium
from property_tests.support.member import wait_until

HERE = Path(__file__).resolve().parent

SCRATCH = tempfile.TemporaryDirectory()
# GitHub Pages also serves a project's site below a prefix.
SITE = Path(SCRATCH.name) / 'manual'

SAMPLE_PAGE = '''# Sample
## `--flag` & more
## Twice
## Twice
A list needs no empty line before it:
- outer
  - inner

3. step
   ```
   a &lt; b
   ```

| column |
| --- |
| `a\\|b` |

[first](#--flag--more), [second](#twice-1), [folder](lockstep/)
'''


def setUpModule() -> None:
    unittest.addModuleCleanup(SCRATCH.cleanup)
    done = subprocess.run([HERE / 'build.sh', '--site-dir', SITE], check=False)
    if done.returncode == 77:
        raise unittest.SkipTest('MkDocs or Doxygen could not be installed')
    done.check_returncode()


class Document(HTMLParser):
    """The text, anchors and links of an HTML file, and the resources that it loads."""

    def __init__(self, path: Path) -> None:
        super().__init__()
        self.text = ''
        self.anchors: set[str | None] = set()
        self.links: set[str] = set()
        self.resources: set[str] = set()
        self.feed(path.read_text(encoding='utf-8'))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        values = dict(attrs)
        self.anchors |= {values.get('id'), values.get('name')}
        if url := values.get('href') or values.get('src'):
            (self.links if tag == 'a' else self.resources).add(url)

    def handle_data(self, data: str) -> None:
        self.text += data


def bad_urls(site: Path) -> list[str]:
    """Finds broken links, and resources on other hosts. Unlike MkDocs, this covers Doxygen's pages and the theme."""
    files = {str(path) for path in site.rglob('*')}
    # The links of the 404 page depend on where the site is published.
    documents = {str(path): Document(path) for path in site.rglob('*.html') if path.name != '404.html'}
    found = []
    for path, document in documents.items():
        for url in document.links | document.resources:
            target = urlsplit(urljoin(path, url))
            file = unquote(target.path) + ('index.html' if target.path.endswith('/') else '')
            if target.scheme or target.netloc:
                is_good = url not in document.resources or not target.netloc
            elif target.fragment:
                is_good = file in documents and unquote(target.fragment) in documents[file].anchors
            else:
                is_good = file in files
            if not is_good:
                found.append(f'{Path(path).relative_to(site)}: {url}')
    return sorted(found)


def api_text(name: str) -> str:
    return ' '.join(Document(SITE / 'api' / f'{name}.html').text.split())


def letters(text: str) -> str:
    return re.sub(r'\W', '', text.lower())


def public_comments(header: Path) -> list[str]:
    """Returns the comment lines of a header, except those in lockstep::detail, private sections and method bodies."""
    text = header.read_text(encoding='utf-8').replace(f'// lockstep/{header.name}:', '//')
    text = re.sub(r'(?ms)^namespace (lockstep::)?detail \{.*?^\}  // namespace', '', text)
    text = re.sub(r'(?ms)^( *) private:.*?^\1\};', '', text)
    text = re.sub(r'(?m)^(  +)\S.*\).*\{\n(\1 .*\n)+', '', text)
    return re.findall(r'// (?!namespace|NOLINT|.*ot public API)(.*)', text)


class Manual(unittest.TestCase):
    maxDiff = None

    def test_all_links_resolve_and_no_resource_is_on_another_host(self) -> None:
        self.assertEqual(bad_urls(SITE), [])

    def test_a_link_to_a_source_file_shows_the_file(self) -> None:
        source = 'apps/examples/kv/kv.proto'
        self.assertIn(f'source/{source}.html', Document(SITE / 'index.html').links)
        self.assertIn((ROOT / source).read_text(encoding='utf-8'), Document(SITE / f'source/{source}.html').text)

    def test_the_api_reference_has_the_comments_of_the_headers(self) -> None:
        pages = [path.stem for path in SITE.glob('api/*.html') if not path.stem.endswith('_source')]
        reference = letters(''.join(map(api_text, pages)))
        comments = [comment for header in ROOT.glob('lockstep/*.h') for comment in public_comments(header)]
        self.assertGreater(len(comments), 300)
        self.assertNotIn(letters('NOLINT'), reference)
        self.assertEqual([comment for comment in comments if letters(comment) not in reference], [])

    def test_the_api_reference_has_members_that_come_from_hidden_base_classes(self) -> None:
        for name in ('Table', 'Index'):
            self.assertIn('with_prefix', api_text(f'classlockstep_1_1{name}'))

    def test_the_api_reference_omits_what_is_not_public(self) -> None:
        self.assertEqual(list(SITE.glob('api/*detail*')), [])
        self.assertNotIn('effects', api_text('structlockstep_1_1Read'))
        self.assertNotIn('put_value', api_text('classlockstep_1_1Table'))


class SmallManual(unittest.TestCase):
    """Uses the real configuration in a repository with one page and one header."""

    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.site = self.root / 'build/site'
        shutil.copytree(HERE, self.root / 'docs/site')
        (self.root / 'lockstep').mkdir()
        for path in ('VERSION', 'lockstep/result.h'):
            shutil.copy(ROOT / path, self.root / path)
        self.write('docs/site/api.dox', '')
        self.write('docs/site/small.yml', 'INHERIT: mkdocs.yml\nnav: [README.md]\nwatch: []\n')

    def write(self, path: str, text: str) -> None:
        (self.root / path).write_text(text, encoding='utf-8')

    def build(self, readme: str, exit_code: int) -> str:
        self.write('README.md', readme)
        done = subprocess.run([HERE / 'build.sh', '--config-file', self.root / 'docs/site/small.yml'],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(done.returncode, exit_code, done.stdout)
        return done.stdout

    def test_markdown_is_rendered_as_on_github(self) -> None:
        self.build(SAMPLE_PAGE, exit_code=0)
        html = (self.site / 'index.html').read_text(encoding='utf-8').replace('\n', '')
        self.assertIn('<li>outer<ul><li>inner</li></ul></li>', html)
        self.assertRegex(html, '<ol start="3"><li>step<div class="highlight">.*a &amp;lt; b</code></pre></div></li>')
        self.assertIn('<td><code>a|b</code></td>', html)
        self.assertEqual(bad_urls(self.site), [])

    def test_a_broken_link_or_anchor_fails_the_build(self) -> None:
        for target in ('absent.md', 'lockstep/absent.h', 'absent/', '#absent', 'README.md#absent'):
            with self.subTest(target):
                self.assertRegex(self.build(f'[link]({target})', exit_code=1), f"WARNING.*'{target}'")

    def test_a_page_that_the_navigation_omits_fails_the_build(self) -> None:
        self.write('docs/forgotten.md', '# Forgotten')
        self.assertRegex(self.build(SAMPLE_PAGE, exit_code=1), r'"nav" configuration:\s+- docs/forgotten.md')

    def test_the_check_of_the_html_finds_what_mkdocs_accepts(self) -> None:
        self.write('docs/site/api.dox', '/// @mainpage\n/// <a href="../absent.html">a</a> <a href="../index.html#absent">b</a>\n')
        self.build('![badge](https://example.invalid/badge.png)', exit_code=0)
        self.assertEqual(bad_urls(self.site), ['api/index.html: ../absent.html', 'api/index.html: ../index.html#absent',
                                               'index.html: https://example.invalid/badge.png'])


class QuietHandler(SimpleHTTPRequestHandler):
    def log_message(self, format: str, *args: Any) -> None:
        """Requests are not logged."""


@unittest.skipUnless(chromium.find(), 'needs Chromium')
class Browser(unittest.TestCase):
    def setUp(self) -> None:
        self.browser = self.enterContext(chromium.Chromium())
        server = self.enterContext(ThreadingHTTPServer(('127.0.0.1', 0), functools.partial(QuietHandler, directory=SCRATCH.name)))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        self.origin = f'http://127.0.0.1:{server.server_port}/'

    def assert_self_contained(self, page: Any) -> None:
        self.assertEqual([url for url in page.requests() if not url.startswith((self.origin, 'data:'))], [])

    def search(self, query: str) -> list[str]:
        """Enters the query on the first page, and returns the sections that were found, best first."""
        page = self.browser.open(f'{self.origin}manual/')
        page.run('document.querySelector("input[name=q]").focus()')
        page.call('Input.insertText', text=query)
        page.call('Input.dispatchKeyEvent', type='keyDown', key='Enter', text='\r')

        def has_loaded_second_page() -> bool:
            self.browser.call('Browser.getVersion')  # Events are received only during a call.
            return [event['method'] for event in page.events()].count('Page.loadEventFired') >= 2

        wait_until(has_loaded_second_page, 'the search page')
        results = '[...document.querySelectorAll("#mkdocs-search-results a")].map(link => link.href)'
        sections = wait_until(lambda: page.run(results), 'search results', interval=0.2)
        self.assert_self_contained(page)
        self.assertEqual(page.errors(), [])
        return [url.removeprefix(f'{self.origin}manual/') for url in sections]

    def test_a_search_finds_how_to_drop_a_table(self) -> None:
        self.assertIn('docs/service/changing.html#retiring', self.search('drop a table')[:3])

    def test_a_search_may_contain_punctuation(self) -> None:
        self.assertIn('docs/operating/repair.html', ' '.join(self.search('--self-repair=all')[:3]))

    def test_pages_fit_a_narrow_window(self) -> None:
        for path in ('index.html', 'docs/reference/service.html', 'api/classlockstep_1_1Table.html'):
            with self.subTest(path):
                page = self.browser.open(f'{self.origin}manual/{path}', width=400)
                self.assertIn('Lockstep', page.run('document.title'))
                self.assertLessEqual(page.run('document.documentElement.scrollWidth'), 400)
                self.assert_self_contained(page)


if __name__ == '__main__':
    unittest.main(verbosity=2)
