#!/usr/bin/python3
"""Rejects words that the project does not use (CONTRIBUTING.md, "Writing"), and names the standard term for each.

usage: words.py ROOT [PATH...]

It reads the documents, the string literals of all programs, and the comments and literals of files that came after the first release.
Identifiers, paths, flags and code spans are not prose, so formats and the released API keep their names. PATH limits the output.
"""
import io
import re
import sys
import tokenize
from collections.abc import Collection, Iterator

from source import Finding, Source, comments_and_literals, read_tree

import new_files

TERMS = {
    'whoever|whomever|somebody|nobody|anybody|everybody': 'name the actor (the client, the leader, the operator)',
    'he|him|his|himself': 'write it, its',
    'told': 'write sent, received, notified or reported',
    'doors?': 'write listener',
    'patience': 'write timeout',
    'tenants?': 'write state machine or service',
    'mistakes?': 'write bug, mutant or error',
    'calm': 'write recovery phase',
    'drills?': 'write leader-fault run',
    'tapes?|taped': 'write recording',
    'witness': 'write replay hook',
    'blanked|blanking|fillers?': 'write redact, placeholder',
    'untaken': 'write unread',
    'errands?': 'write task',
}
# A word that touches one of these characters is part of a name: `sim/tenant.h`, `calm_at`, `--tape`, `sim::Tenant`, `{told}`.
WORD = re.compile(r'(?<![\w/.:$-])(?<!\{)(?:' + '|'.join(f'({words})' for words in TERMS) + r')(?![\w/(=-]|\.\w|::)', re.IGNORECASE)
CODE_SPAN = re.compile(r'^```.*?^```|`[^`\n]*`', re.DOTALL | re.MULTILINE)
EXEMPT = ('property_tests/lint/words.py', 'property_tests/lint/words_test.py')
# In these paths the word has its standard meaning: a tenant is a customer of a service.
STANDARD_USES = {'tenant': ('docs/service/sharding.md', 'apps/examples/sharded/')}


def python_prose(text: str) -> Iterator[tuple[int, str]]:
    for token in tokenize.generate_tokens(io.StringIO(text).readline):
        if token.type in (tokenize.COMMENT, tokenize.STRING):
            yield token.start[0], token.string


def prose(source: Source, is_new: bool) -> Iterator[tuple[int, str]]:
    """The parts of a file that people read as sentences, each with its first line."""
    if source.path.endswith('.md'):
        yield 1, source.text
    elif source.path.endswith('.patch'):
        yield 1, source.text.partition('\ndiff --git')[0].partition('\nOracle:')[0]
    elif source.path.endswith('.py'):
        if is_new:
            yield from python_prose(source.text)
    elif source.is_cpp or source.path.endswith('.js'):
        for line, text in comments_and_literals(source.text):
            if is_new or not (text.startswith('/') or source.is_test):
                yield line, text


def check(source: Source, new: Collection[str]) -> Iterator[Finding]:
    if source.path in EXEMPT or source.path.startswith('docs/internals/data/'):  # generated tables name oracles without code spans
        return
    for line, text in prose(source, source.path in new):
        if ' ' not in text:
            continue  # a single word in quotes is a key or a name
        text = CODE_SPAN.sub(lambda span: '\n' * span.group(0).count('\n'), text)
        for match in WORD.finditer(text):
            if source.path.startswith(STANDARD_USES.get(match.group(0).lower().removesuffix('s'), ())):
                continue
            advice = list(TERMS.values())[(match.lastindex or 1) - 1]
            yield Finding(source.path, line + text.count('\n', 0, match.start()), f'`{match.group(0)}`: {advice}')


def new_paths(root: str) -> set[str]:
    """Empty in a copy without the history, where only documents and literals are checked."""
    try:
        return set(new_files.new_files(root))
    except new_files.NoHistory:
        return set()


def main(root: str, *prefixes: str) -> int:
    new = new_paths(root)
    findings = [finding for source in read_tree(root) if source.path.startswith(prefixes or '') for finding in check(source, new)]
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
