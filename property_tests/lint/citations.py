"""Each section of etcd's contract (docs/etcd) that a comment or a page cites exists.

Which reference a section belongs to:
- With a name it is the one named: `behaviour reference §4.1`, `TLS reference §5`.
- Without a name it is the behaviour reference in core/node, core/etcd and sim/etcd; in docs/etcd, that of the page.
  Elsewhere it cites another document: core/raft cites the Raft paper that way.
- Behind one of OTHERS it is never ours.

A link, `[§4.1](watch.md#41-create-request)`, has to lead to the page and the heading of its section.
"""
import posixpath
import re
from collections.abc import Iterator, Sequence

from source import Finding, Source

FOLDER = 'docs/etcd/'
BEHAVIOUR = 'behaviour reference'
# Pages with numbers of their own. The others of the folder share theirs: they are the behaviour reference.
OWN_NUMBERS = {FOLDER + 'tls.md': 'tls reference', FOLDER + 'backup.md': 'backup reference', FOLDER + 'discovery.md': 'discovery reference'}
ROOMS = ('core/node/', 'core/etcd/', 'sim/node/', 'sim/etcd/')
OTHERS = r'Raft|thesis|RFC\s+\d+|SQLite\s+file\s+format'
# Their samples cite what does not exist.
SAMPLES = 'property_tests/lint/'

_HEADING = re.compile(r'^##+ ((\d+(?:\.\d+)?)\.? .+)$', re.MULTILINE)
_NUMBER = r'\d+(?:\.\d+)*'
_NEXT = r'(?:,|,?\s+and|,?\s+or|\s+to)\s+'
_CITATION = re.compile(
    rf'(?:(?:(?P<ours>\w+\s+reference)|(?P<other>{OTHERS})),?\s+)?'
    rf'(?P<sections>§§{_NUMBER}(?:{_NEXT}{_NUMBER})*|§{_NUMBER}(?:{_NEXT}§{_NUMBER})*)')
_LINK = re.compile(r'\[[^\]]*§(?P<section>\d+(?:\.\d+)*)\]\((?P<page>[^)#\s]+)(?:#(?P<anchor>[^)\s]*))?\)')
# A name and its section may stand on two lines of a comment, in a patch too.
_COMMENT_MARK = re.compile(r'^[+ -]?[ \t]*(?://+|#+)', re.MULTILINE)


def _blank(match: re.Match[str]) -> str:
    return re.sub(r'[^\n]', ' ', match.group())


def _anchor(heading: str) -> str:
    """As GitHub makes it of a heading's text."""
    return re.sub(r'[^\w\- ]', '', heading.lower()).replace(' ', '-')


def _reference_of(path: str) -> str | None:
    """What a section without a name belongs to in that file."""
    if path.startswith(FOLDER):
        return OWN_NUMBERS.get(path, BEHAVIOUR)
    return BEHAVIOUR if path.startswith(ROOMS) else None


def _check_links(source: Source, text: str, anchors: dict[str, dict[str, str]]) -> Iterator[Finding]:
    for link in _LINK.finditer(text):
        page = posixpath.normpath(posixpath.join(posixpath.dirname(source.path), link['page']))
        if not page.startswith(FOLDER):
            continue
        line = text.count('\n', 0, link.start()) + 1
        wanted = anchors.get(page, {}).get(link['section'])
        if wanted is None:
            yield Finding(source.path, line, f'{page} has no section {link["section"]}')
        elif link['anchor'] not in (None, wanted):
            yield Finding(source.path, line, f'section {link["section"]} of {page} is #{wanted}')


def _check_citations(source: Source, text: str, sections: dict[str, set[str]]) -> Iterator[Finding]:
    for citation in _CITATION.finditer(text):
        if citation['other']:
            continue
        name = ' '.join(citation['ours'].lower().split()) if citation['ours'] else _reference_of(source.path)
        if name is None:
            continue
        line = text.count('\n', 0, citation.start('sections')) + 1
        if name not in sections:
            yield Finding(source.path, line, f'{FOLDER} has no {name} with sections')
            continue
        for number in re.findall(_NUMBER, citation['sections']):
            if number not in sections[name]:
                yield Finding(source.path, line, f'the {name} has no section {number}')


def check(sources: Sequence[Source]) -> Iterator[Finding]:
    anchors: dict[str, dict[str, str]] = {}  # page -> section -> anchor
    sections: dict[str, set[str]] = {}       # reference -> sections
    for source in sources:
        if not source.path.startswith(FOLDER):
            continue
        name = OWN_NUMBERS.get(source.path, BEHAVIOUR)
        for heading in _HEADING.finditer(source.text):
            if heading[2] in sections.setdefault(name, set()):
                line = source.text.count('\n', 0, heading.start()) + 1
                yield Finding(source.path, line, f'the {name} has a section {heading[2]} already')
            sections[name].add(heading[2])
            anchors.setdefault(source.path, {})[heading[2]] = _anchor(heading[1])
    for source in sources:
        if '§' not in source.text or source.path.startswith(SAMPLES):
            continue
        yield from _check_links(source, source.text, anchors)
        text = _LINK.sub(_blank, source.text) if source.path.endswith('.md') else _COMMENT_MARK.sub(_blank, source.text)
        yield from _check_citations(source, text, sections)
