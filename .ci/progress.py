"""Remembers which nightly stages have passed on this tree, so that an interrupted run continues."""
import hashlib
import os
import subprocess
from pathlib import Path


def tree_id(root: Path) -> str | None:
    """A hash of the files that git does not ignore, committed or not. None if `root` is not a clone."""
    try:
        listed = subprocess.run(['git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard'], cwd=root, capture_output=True,
                                check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return None
    digest = hashlib.sha256()
    for name in sorted(set(listed.split(b'\0'))):
        path = root / os.fsdecode(name)
        if path.is_file():
            digest.update(name + b'\0' + hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


class Progress:
    """The file has one line for each stage that passed: the tree's id, a space, and the stage's name."""

    def __init__(self, root: Path, file: Path) -> None:
        self._root = root
        self._file = file
        self._tree = tree_id(root)

    def passed(self) -> set[str]:
        lines = self._file.read_text(encoding='utf-8', errors='replace').splitlines() if self._file.exists() else []
        return {name for tree, _, name in (line.partition(' ') for line in lines) if tree == self._tree}

    def note_pass(self, name: str) -> None:
        # If a file was edited during the run, it is not known which tree the stage has tested.
        if self._tree is not None and tree_id(self._root) == self._tree:
            with open(self._file, 'a', encoding='utf-8') as file:
                print(self._tree, name, file=file)
