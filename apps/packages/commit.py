#!/usr/bin/env python3
"""Prints the commit of this source tree, which the programs and the packages report."""
import subprocess
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
DIGITS = 8
# `git archive` replaces this text with the commit (.gitattributes).
ARCHIVED_COMMIT = '$Format:%H$'


def git(*arguments: str) -> str:
    # Without the option, `git status` rewrites the index, and can make the user's own git command fail on its lock.
    command = ['git', '--no-optional-locks', '-C', str(SOURCE), *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()


def commit() -> str:
    """Ends with `-dirty` if a tracked file has changes. A copy without history is `unknown`, even inside another project's repository."""
    if not ARCHIVED_COMMIT.startswith('$'):
        return ARCHIVED_COMMIT[:DIGITS]
    if not (SOURCE / '.git').exists():
        return 'unknown'
    try:
        return git('rev-parse', 'HEAD')[:DIGITS] + ('-dirty' if git('status', '--porcelain', '--untracked-files=no') else '')
    except (OSError, subprocess.CalledProcessError):
        return 'unknown'


if __name__ == '__main__':
    print(commit())
