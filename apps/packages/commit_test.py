#!/usr/bin/env python3
"""commit.py names the commit of a clone and of an archive, and never that of another project."""
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
SCRIPT = 'apps/packages/commit.py'


def commit_in(tree: Path) -> str:
    return subprocess.check_output([sys.executable, tree / SCRIPT], text=True).strip()


class CommitTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.clone = self.folder / 'clone'
        (self.clone / SCRIPT).parent.mkdir(parents=True)
        for name in (SCRIPT, '.gitattributes', 'VERSION'):
            shutil.copy(SOURCE / name, self.clone / name)
        self.git('init', '--quiet')
        self.git('add', '--all')
        self.git('-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '--quiet', '--message=all')
        self.head = self.git('rev-parse', 'HEAD')[:8]

    def git(self, *arguments: str | Path) -> str:
        return subprocess.check_output(['git', *arguments], cwd=self.clone, text=True)

    def test_only_a_changed_tracked_file_makes_a_clone_dirty(self) -> None:
        (self.clone / 'notes.txt').touch()
        self.assertEqual(commit_in(self.clone), self.head)
        (self.clone / 'VERSION').write_text('9\n', encoding='utf-8')
        self.assertEqual(commit_in(self.clone), self.head + '-dirty')

    def test_an_archive_keeps_its_commit(self) -> None:
        self.git('archive', '--output', self.folder / 'source.tar', 'HEAD')
        shutil.unpack_archive(self.folder / 'source.tar', self.folder / 'unpacked')
        self.assertEqual(commit_in(self.folder / 'unpacked'), self.head)

    def test_a_copy_inside_another_repository_has_no_commit(self) -> None:
        shutil.copytree(self.clone / 'apps', self.clone / 'third_party/apps')
        self.assertEqual(commit_in(self.clone / 'third_party'), 'unknown')


if __name__ == '__main__':
    if not shutil.which('git') or not (SOURCE / '.git').exists():
        print('SKIP: needs git and a clone')
        sys.exit(77)
    unittest.main()
