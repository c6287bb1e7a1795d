#!/usr/bin/env python3
"""Checks what `lockstep new` writes and rejects. The tests in apps/packages build and run its project.

usage: new_test.py LOCKSTEP
"""
import os
import re
import subprocess
import sys
import tempfile
import textwrap
import time
import unittest
from pathlib import Path

LOCKSTEP = Path(sys.argv[1]).resolve()
TEMPLATES = Path(__file__).resolve().parent / 'template'


class NewTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()

    def new(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([LOCKSTEP, 'new', *arguments], capture_output=True, text=True, check=False, cwd=self.folder)

    def files(self) -> dict[str, str]:
        return {str(path.relative_to(self.folder)): path.read_text(encoding='utf-8') for path in self.folder.rglob('*') if path.is_file()}

    def check_rejected(self, arguments: list[str], message: str) -> None:
        before = self.files(), list(self.folder.iterdir())
        done = self.new(*arguments)
        self.assertEqual((done.returncode, done.stdout, done.stderr.count('\n')), (2, '', 1), arguments)
        self.assertIn(message, done.stderr)
        self.assertEqual((self.files(), list(self.folder.iterdir())), before)

    def test_a_project_has_every_template_with_its_name(self) -> None:
        url = 'git@example.org:lockstep.git'
        self.assertIn('build/hit_count2_sim sim', self.new('hit-count2', '--lockstep-url', url).stdout)
        texts = [path.read_text(encoding='utf-8').replace('@name@', 'hit_count2').replace('@url@', url) for path in TEMPLATES.iterdir()]
        files = self.files()
        cmake = files.pop('hit-count2/CMakeLists.txt')
        self.assertIn(f'FetchContent_Declare(lockstep GIT_REPOSITORY "{url}" ', cmake)
        self.assertNotIn('@', cmake.replace(url, ''))
        self.assertCountEqual(files.values(), [text.replace('@label@', 'hit-count2') for text in texts if '@find_lockstep@' not in text])
        self.assertLessEqual({'hit-count2/.gitignore', 'hit-count2/hit_count2.proto', 'hit-count2/subprojects/lockstep.wrap'}, set(files))

    def test_the_name_becomes_a_valid_kubernetes_name(self) -> None:
        for name, label in (('a_b', 'a-b'), ('c_', 'c'), ('d' * 64, 'd' * 52), ('e' * 51 + '-f', 'e' * 51)):
            self.assertEqual(self.new(name).returncode, 0)
            self.assertIn(f'kind: StatefulSet\nmetadata:\n  name: "{label}"\n', self.files()[f'{name}/kubernetes.yaml'])
            self.assertRegex(self.files()[f'{name}/kubernetes.yaml'], '(?s)--handler-timeout=.*mountPath: /var/tmp')

    def test_the_backup_container_frees_space_although_it_cannot_save_and_keeps_the_newest_backup(self) -> None:
        self.assertEqual(self.new('tally').returncode, 0)
        [script] = re.findall(r'- \|\n((?: {14}.*\n)+)', self.files()['tally/kubernetes.yaml'])
        one_round = textwrap.dedent(script).replace('/backups', 'backups').replace('sleep 60 & wait', 'break')
        backups = self.folder / 'backups'
        backups.mkdir()

        def kept(days_old: dict[str, int]) -> list[str]:
            for name, days in days_old.items():
                (backups / name).touch()
                os.utime(backups / name, (time.time() - days * 86400,) * 2)
            variables = {'PATH': f'{LOCKSTEP.parent}:{os.environ["PATH"]}', 'ETCDCTL_ENDPOINTS': str(self.folder / 'no member'),
                         'ETCDCTL_DIAL_TIMEOUT': '100ms'}
            subprocess.run(['sh', '-c', one_round], cwd=self.folder, env=variables, capture_output=True, check=True)
            return sorted(os.listdir(backups))

        self.assertEqual(kept({'2020-01-01': 12, '2020-01-02': 11, '2020-01-03.part': 10}), ['2020-01-02'])
        self.assertEqual(kept({'2020-01-10': 3, '2020-01-11': 2}), ['2020-01-10', '2020-01-11'])

    def test_an_empty_directory_is_used_and_a_wrap_needs_a_url(self) -> None:
        (self.folder / 'tally').mkdir()
        self.assertEqual(self.new('tally').returncode, 0)
        self.assertIn('\nfind_package(Lockstep REQUIRED)\n', self.files()['tally/CMakeLists.txt'])
        self.assertFalse((self.folder / 'tally/subprojects').exists())

    def test_a_directory_becomes_an_absolute_url(self) -> None:
        (self.folder / 'clone').mkdir()
        self.assertEqual(self.new('tally', '--lockstep-url=clone').returncode, 0)
        self.assertIn(f'\nurl = file://{self.folder}/clone\n', self.files()['tally/subprojects/lockstep.wrap'])

    def test_cmake_does_not_interpret_the_url(self) -> None:
        self.assertEqual(self.new('tally', '--lockstep-url=file:///a "${b}"').returncode, 0)
        self.assertIn(r'GIT_REPOSITORY "file:///a \"\${b}\"" GIT_TAG', self.files()['tally/CMakeLists.txt'])

    def test_nothing_is_overwritten(self) -> None:
        (self.folder / 'tally').mkdir()
        for name in ('tally/main.cc', 'plain'):
            (self.folder / name).write_text('mine', encoding='utf-8')
        self.check_rejected(['tally'], 'the directory tally is not empty')
        self.check_rejected(['plain'], 'cannot create the directory plain')

    def test_bad_names_are_rejected(self) -> None:
        for message, names in {
                'must begin with a lower-case letter': ('', '2pc', '_a', 'Tally', '.'), 'only lower-case letters': ('a b', 'a.b', 'café'),
                'is a path': ('a/b', '../a'), 'longer than': ('a' * 65,), 'two `_`': ('a--b', 'a_-b'),
                'keyword': ('alignas', 'class', 'co-await', 'xor_eq'), 'Lockstep has': ('lockstep', 'lockstep-internal', 'mvccpb'),
                'Lockstep uses': ('std', 'google'), 'system library': ('main', 'linux', 'time', 'log', 'size_t')}.items():
            for name in names:
                self.check_rejected([name], message)

    def test_bad_command_lines_are_rejected(self) -> None:
        self.check_rejected([], 'expected one NAME')
        self.check_rejected(['a', 'b'], 'expected one NAME')
        for url in ('', 'missing/clone', 'https://a\nrevision = b'):
            self.check_rejected(['tally', f'--lockstep-url={url}'], 'takes a git URL')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
