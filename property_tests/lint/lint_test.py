#!/usr/bin/python3
"""Tests of lint: in a repository made for that, what is new is found, and what was there before is not."""
import os
import subprocess
import sys
import tempfile
import unittest

from lint import SKIPPED, missing_linters
from new_files import NoHistory, changed_files, new_files

PROGRAM = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'lint.py')
ROOT = os.path.join(os.path.dirname(PROGRAM), '..', '..')
# Neither formatted nor typed.
BAD_CPP = 'int  f( ){return 1;}\n'
BAD_PYTHON = 'def f(x):\n    return x\n'


class InRepository(unittest.TestCase):
    types: tempfile.TemporaryDirectory[str]  # what mypy knows of Python's own modules: most of its work

    @classmethod
    def setUpClass(cls) -> None:
        cls.types = tempfile.TemporaryDirectory()
        cls.addClassCleanup(cls.types.cleanup)

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = folder.name
        self.git('init', '--quiet')
        with open(os.path.join(ROOT, '.clang-format'), encoding='utf-8') as rules:
            self.write('.clang-format', rules.read())
        self.write('.gitignore', '/build/\n*.pyc\n')
        self.write('old/a.cc', ''.join(f'int  old_{i}( ){{return {i};}}\n' for i in range(20)))
        self.write('old/b.py', BAD_PYTHON)
        self.since = self.commit()

    def git(self, *arguments: str) -> str:
        somebody = ['-c', 'user.name=lint', '-c', 'user.email=lint@example.org', '-c', 'commit.gpgsign=false']
        return subprocess.run(['git', *somebody, *arguments], cwd=self.root, capture_output=True, text=True, check=True).stdout

    def commit(self) -> str:
        self.git('add', '--all')
        self.git('commit', '--quiet', '--message=x')
        return self.git('rev-parse', 'HEAD').strip()

    def write(self, path: str, text: str) -> None:
        os.makedirs(os.path.dirname(os.path.join(self.root, path)), exist_ok=True)
        with open(os.path.join(self.root, path), 'w', encoding='utf-8', newline='') as file:
            file.write(text)

    def read(self, path: str) -> str:
        with open(os.path.join(self.root, path), encoding='utf-8') as file:
            return file.read()

    def lint(self, *options: str, since: str | None = None) -> tuple[int, str]:
        command = [sys.executable, PROGRAM, '--since', since or self.since, *options, self.root]
        done = subprocess.run(command, capture_output=True, text=True, env=dict(os.environ, MYPY_CACHE_DIR=self.types.name), check=False)
        return done.returncode, done.stdout + done.stderr


class New(InRepository):
    def test_what_came_after_is_new_committed_or_not(self) -> None:
        self.assertEqual(new_files(self.root, self.since), [])
        self.write('c.cc', 'int c;\n')
        self.commit()
        self.write('d e.cc', 'int d;\n')
        self.git('add', 'd e.cc')
        self.write('new/f.py', 'F = 1\n')
        self.write('build/g.cc', 'int g;\n')  # ignored
        self.assertEqual(new_files(self.root, self.since), ['c.cc', 'd e.cc', 'new/f.py'])
        self.assertEqual(self.git('status', '--porcelain').splitlines(), ['A  "d e.cc"', '?? new/'])  # and git knows what it knew
        os.remove(os.path.join(self.root, 'c.cc'))
        self.assertEqual(new_files(self.root, self.since), ['d e.cc', 'new/f.py'])

    def test_what_was_there_stays_old_when_it_changes_and_moves(self) -> None:
        text = self.read('old/a.cc')
        self.write('old/a.cc', text + 'int more;\n')
        self.write('copies/a.cc', text)
        self.assertEqual(new_files(self.root, self.since), [])
        os.remove(os.path.join(self.root, 'copies/a.cc'))
        os.remove(os.path.join(self.root, 'old/a.cc'))
        self.write('room/a.cc', '#include "b.h"\n' + text)
        self.assertEqual(new_files(self.root, self.since), [], 'moved without a word to git')
        self.commit()
        self.assertEqual(new_files(self.root, self.since), [], 'moved, and git knows')
        self.write('old/a.cc', '#include "room/a.cc"\n')
        self.assertEqual(new_files(self.root, self.since), [], 'moved, and something else stands in the old place')

    def test_what_was_split_off_is_new(self) -> None:
        lines = self.read('old/a.cc').splitlines(keepends=True)
        self.write('old/a.cc', ''.join(lines[:12]))
        self.write('old/rest.cc', ''.join(lines[12:]))
        self.assertEqual(new_files(self.root, self.since), ['old/rest.cc'])

    def test_only_other_contents_count_as_changed(self) -> None:
        for name in ('same', 'moved', 'edited', 'deleted'):
            self.write(f'{name}.cc', f'int {name};\n')
        base = self.commit()
        self.git('mv', 'moved.cc', 'old/moved.cc')
        self.write('edited.cc', BAD_CPP)
        self.commit()
        os.remove(os.path.join(self.root, 'deleted.cc'))
        self.write('untracked.cc', 'int untracked;\n')
        self.assertEqual(changed_files(self.root, base), {'edited.cc', 'untracked.cc'})
        code, said = self.lint('--changed', '--base', base)
        self.assertEqual(code, 1, said)
        self.assertIn('lint: 2 files', said)

    def test_without_history_it_says_so_and_is_skipped(self) -> None:
        nobody = '0123456789' * 4
        self.assertRaises(NoHistory, new_files, self.root, nobody)
        code, said = self.lint(since=nobody)
        self.assertEqual(code, 77, said)
        self.assertIn('SKIP', said)
        os.rename(os.path.join(self.root, '.git'), os.path.join(self.root, 'gone'))
        self.assertEqual(self.lint()[0], 77)


class Findings(InRepository):
    def test_old_files_are_left_alone(self) -> None:
        self.write('old/b.py', BAD_PYTHON + BAD_PYTHON)
        before = self.read('old/a.cc')
        code, said = self.lint('--fix')
        self.assertEqual(code, 0, said)
        self.assertEqual(self.read('old/a.cc'), before)

    def test_a_new_file_is_formatted_on_request(self) -> None:
        self.write('c.cc', BAD_CPP)
        code, said = self.lint()
        self.assertEqual(code, 1, said)
        self.assertIn('c.cc:1:', said)
        self.assertIn('--fix', said)
        self.assertEqual(self.lint('--fix')[0], 0)
        self.assertEqual(self.read('c.cc'), 'int f() { return 1; }\n')

    def test_new_python_is_typed_and_tidy(self) -> None:
        # Two folders with the same names, and a module that is old and has no types.
        self.write('old/c.py', 'import b\n\n\ndef g() -> int:\n    return int(b.f(1))\n')
        self.write('new/b.py', 'def f(x: int) -> int:\n    return x\n')
        self.write('new/c.py', 'import b\n\n\ndef g() -> int:\n    return b.f(1)\n')
        code, said = self.lint()
        self.assertEqual(code, 0, said)
        self.write('new/b.py', 'import os\n\n\n' + BAD_PYTHON + '\n\nX: int = "1' + ' + 1' * 40 + '"\n')
        code, said = self.lint()
        self.assertEqual(code, 1, said)
        for word in ('F401', 'no-untyped-def', 'E501', 'assignment'):
            self.assertIn(word, said)

    def test_a_new_text_ends_its_lines_as_the_others_do(self) -> None:
        for text, word in (('a\r\nb\r\n', 'line feed'), ('a\nb', 'last line')):
            self.write('a.md', text)
            code, said = self.lint()
            self.assertEqual(code, 1, said)
            self.assertIn(word, said)


if __name__ == '__main__':
    if missing := missing_linters():
        print(f'SKIP: {", ".join(missing)} is not installed')
        sys.exit(SKIPPED)
    unittest.main()
