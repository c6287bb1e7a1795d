#!/usr/bin/env python3
"""Writes one static library with the objects of several others, in their order. They may be thin archives.

usage: merge_archives.py AR OUTPUT LIBRARY...
"""
import subprocess
import sys
from pathlib import Path


def merge(ar: str, output: Path, libraries: list[str]) -> None:
    # Only ar's script mode can add an archive's members. It cannot quote, but the paths are relative to the build directory.
    # Each `addlib` puts its members first.
    script = [f'create {output}', *(f'addlib {library}' for library in reversed(libraries)), 'save', 'end']
    output.unlink(missing_ok=True)
    subprocess.run([ar, '-DM'], input='\n'.join(script) + '\n', text=True, check=True)


if __name__ == '__main__':
    merge(sys.argv[1], Path(sys.argv[2]), sys.argv[3:])
