#!/usr/bin/env python3
"""Prints the headers that programs on the framework need, one a line: what its manual and its examples name, and what that includes.

usage: framework_headers.py SOURCE_ROOT
"""
import re
import sys
from collections.abc import Iterator
from pathlib import Path

INCLUDE = re.compile(r'^\s*#include "([^"]+)"', re.MULTILINE)


def included(text: str) -> Iterator[str]:
    return (name for name in INCLUDE.findall(text) if not name.startswith('apps/examples/'))


def framework_headers(root: Path) -> list[str]:
    """Without those that protoc writes."""
    manual = list(root.glob('docs/your-*.md')) + [path for path in root.glob('apps/examples/**/*') if path.suffix in {'.h', '.cc'}]
    waiting = [name for path in manual for name in included(path.read_text(encoding='utf-8'))]
    waiting += [str(path.relative_to(root)) for path in root.glob('lockstep/*.h')]
    # The released paths of headers that have moved.
    waiting += [str(path.relative_to(root)) for path in root.glob('sim/**/*.h') if 'pragma: export' in path.read_text(encoding='utf-8')]
    found: set[str] = set()
    while waiting:
        name = waiting.pop()
        if name in found or not (root / name).is_file():
            continue
        found.add(name)
        waiting.extend(included((root / name).read_text(encoding='utf-8')))
    return sorted(found)


if __name__ == '__main__':
    print('\n'.join(framework_headers(Path(sys.argv[1]))))
