"""A small Meson project in a git repository, for the tests of this folder. It needs no compiler."""
import subprocess
import tempfile
import unittest
from pathlib import Path

from builds import Build

FILES = {
    '.gitignore': 'build/\n',
    'meson.build': '''project('sample')
python = find_program('python3')
subdir('low')
subdir('high')
test('script', python, args: [files('script.py'), high], suite: 'process')
test('replay', python, args: ['-c', '', meson.project_source_root() / 'traces'], suite: 'sim')
test('tidy', python, args: ['-c', '', meson.project_source_root()], suite: 'tree')
test('fails', python, args: ['-c', 'exit(1)'], suite: 'long')
test('short', python, args: ['-c', 'import os; os.environ["SHORT_TESTS"]'], suite: ['sim', 'slow'])
test('skips', python, args: ['-c', 'print("SKIP: a sample"); exit(77)'], suite: 'long')
''',
    'low/meson.build': '''low = custom_target('low', input: 'low.cc', output: 'low.out', command: ['cp', '@INPUT@', '@OUTPUT@'])
test('low', python, args: ['-c', '', low])
''',
    'high/meson.build': '''high = custom_target('high', input: ['inner/high.cc', low], output: 'high.out',
  command: ['cp', '@INPUT0@', '@OUTPUT@'])
test('high', python, args: ['-c', '', high])
''',
    'low/low.cc': '#include "low/low.h"\n',
    'low/low.h': '#include <string>\n#include "low/deep.h"\n',
    'low/deep.h': '',
    'high/inner/high.cc': '#include "beside.h"\n',
    'high/inner/beside.h': '',
    'script.py': 'import helper\n',
    'helper.py': 'EXPECTED = "expected.txt"\n',
    'expected.txt': '',
    'traces/one.json': '',
    'README.md': '',
}


class SampleProjectTest(unittest.TestCase):
    """Each test has a configured project of its own, in which nothing is built."""

    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        for path, text in FILES.items():
            self.write(path, text)
        self.run_command('git', 'init')
        self.commit()
        self.run_command('meson', 'setup', 'build')
        self.build = Build(str(self.root / 'build'), '')

    def write(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text, encoding='utf-8')

    def commit(self) -> None:
        self.run_command('git', 'add', '--all')
        self.run_command('git', '-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '--message=all')

    def run_command(self, *command: str) -> None:
        subprocess.run(command, cwd=self.root, capture_output=True, check=True)
