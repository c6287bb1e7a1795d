#!/usr/bin/env python3
"""Prints the headers to install, one a line: those that a user's program may include, and all that these include.

usage: framework_headers.py SOURCE_ROOT
"""
import re
import sys
from pathlib import Path

INCLUDE = re.compile(r'^\s*#include "([^"]+)"', re.MULTILINE)
LOW_LEVEL_HEADERS = (
    # Workloads on a simulated etcd (docs/replace-etcd/testing-clients.md).
    'apps/runs/program.h',
    'io/world.h',
    'sim/etcd/application.h',
    'sim/etcd/kv.h',
    'sim/etcd/requests.h',
    # A custom token provider (docs/operating/security.md).
    'core/etcd/auth/jwt.h',
    'core/etcd/errors.h',
    'core/etcd/token_provider.h',
)


def root_headers(root: Path) -> set[str]:
    """The headers that a user's program may include."""
    return {*LOW_LEVEL_HEADERS, *(str(path.relative_to(root)) for path in root.glob('lockstep/*.h'))}


def framework_headers(root: Path) -> list[str]:
    """Without those that protoc writes."""
    found: set[str] = set()
    added = root_headers(root)
    while added:
        found |= added
        included = {name for header in added for name in INCLUDE.findall((root / header).read_text(encoding='utf-8'))}
        added = {name for name in included if not name.endswith('.pb.h')} - found
    return sorted(found)


if __name__ == '__main__':
    print('\n'.join(framework_headers(Path(sys.argv[1]))))
