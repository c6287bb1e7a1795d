#!/usr/bin/env python3
"""Prints the C library's names that `lockstep new` rejects, because a namespace of that name would clash with a declaration.

usage: system_names.py NM COMPILER...

The build reads them, because a static program cannot ask the dynamic loader.
"""
import re
import subprocess
import sys

LIBRARIES = ('libc.so.6', 'libm.so.6')


def names_in(library: str, nm: str, compiler: list[str]) -> list[str]:
    path = subprocess.check_output([*compiler, f'-print-file-name={library}'], text=True).strip()
    symbols = subprocess.check_output([nm, '--dynamic', '--defined-only', '--portability', path], text=True)
    return re.findall(r'^([a-z][a-z0-9_]*)[@ ]', symbols, re.MULTILINE)


if __name__ == '__main__':
    print(*sorted({name for library in LIBRARIES for name in names_in(library, sys.argv[1], sys.argv[2:])}))
