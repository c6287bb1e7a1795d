#!/usr/bin/env python3
"""Prints the headers to install, one a line: those that the manual, the examples and the releases name, and all that these include.

usage: framework_headers.py SOURCE_ROOT
"""
import re
import sys
from pathlib import Path

INCLUDE = re.compile(r'^\s*#include "([^"]+)"', re.MULTILINE)
PATH = re.compile(r'\w+(?:/\w+)+\.h\b')
MANUAL = ('README.md', 'docs/*.md', 'docs/service/*.md', 'docs/replace-etcd/*.md', 'docs/operating/*.md', 'docs/reference/*.md',
          'docs/internals/*.md')
# The installed library has no code for these: examples, programs and test fixtures.
EXCLUDED = re.compile(r'^(apps/(examples|lockstep|lockstepd)|property_tests)/|/testing/')


def found_in(root: Path, pattern: re.Pattern[str], paths: list[Path]) -> set[str]:
    names = {name for path in paths for name in pattern.findall(path.read_text(encoding='utf-8'))}
    return {name for name in names if (root / name).is_file() and not EXCLUDED.search(name)}


def named_headers(root: Path) -> set[str]:
    """The public headers, and those that the manual names."""
    pages = [path for pattern in MANUAL for path in root.glob(pattern)]
    return found_in(root, PATH, pages) | {str(path.relative_to(root)) for path in root.glob('lockstep/*.h')}


def framework_headers(root: Path) -> list[str]:
    """Without those that protoc writes."""
    examples = [path for path in root.glob('apps/examples/**/*') if path.suffix in {'.h', '.cc'}]
    added = named_headers(root) | found_in(root, INCLUDE, examples)
    added |= set(PATH.findall((root / 'property_tests/compat/released/headers.txt').read_text(encoding='utf-8')))
    # The released paths of headers that have moved.
    added |= {str(path.relative_to(root)) for path in root.glob('sim/**/*.h') if 'pragma: export' in path.read_text(encoding='utf-8')}
    found: set[str] = set()
    while added:
        found |= added
        added = found_in(root, INCLUDE, [root / name for name in added]) - found
    return sorted(found)


if __name__ == '__main__':
    print('\n'.join(framework_headers(Path(sys.argv[1]))))
