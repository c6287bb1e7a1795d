#!/usr/bin/env python3
"""Builds from source in empty directories: a fresh clone serves requests, and other projects build the framework with Meson and CMake.

usage: source_test.py SOURCE_ROOT LOCKSTEP [TEST...]
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

from apps.packages.own_project import check_new_project, code_block
from property_tests.support import member

ROOT, LOCKSTEP = (Path(path).resolve() for path in sys.argv[1:3])

# With an empty compiler cache, one build uses half an hour of CPU time on a slow machine.
member.START_SECONDS_MAX = BUILD_SECONDS_MAX = 3600
TIMEOUT_SECONDS = 60
SETUP = ('meson', 'setup', 'build', '--wrap-mode=forcefallback')  # Meson would prefer an installed package
CMAKE_CACHE_OPTIONS = ['-DCMAKE_CXX_COMPILER_LAUNCHER=ccache'] if shutil.which('ccache') else []


def run(*command: str | Path, cwd: Path) -> str:
    done = subprocess.run(command, cwd=cwd, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=BUILD_SECONDS_MAX,
                          check=False)
    if done.returncode != 0:
        raise AssertionError(f'{command} in {cwd}: {done.returncode}\n{done.stdout[-5000:]}')
    return done.stdout


def not_source(folder: str, names: list[str]) -> list[str]:
    """Build directories are at the top. Further down, a source file may have such a name."""
    return [name for name in names if name.endswith('.etcd') or (Path(folder) == ROOT and (name == '.git' or name.startswith('build')))]


class SourceTest(unittest.TestCase):
    """Creates a repository from the working tree, including uncommitted changes."""

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        # The build paths differ from run to run. These settings let ccache reuse its results anyway.
        os.environ.update(CCACHE_BASEDIR=str(self.folder), CCACHE_NOHASHDIR='1')
        origin = self.folder / 'origin'
        shutil.copytree(ROOT, origin, ignore=not_source, symlinks=True)
        run('git', 'init', '--quiet', '--initial-branch=main', cwd=origin)
        run('git', 'add', '--all', cwd=origin)
        run('git', '-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '--quiet', '--message=all', cwd=origin)
        self.url = f'file://{origin}'

    def test_a_clone_serves(self) -> None:
        run('git', 'clone', '--quiet', self.url, 'clone', cwd=self.folder)
        with member.Member(str(self.folder / 'clone/run'), str(self.folder / 'data')) as server:
            for path, request in (('put', {'key': 'Zm9v', 'value': 'YmFy'}), ('range', {'key': 'Zm9v'})):
                body = json.dumps(request).encode()
                with urllib.request.urlopen(f'{server.client_url}/v3/kv/{path}', body, timeout=TIMEOUT_SECONDS) as answer:
                    said = json.load(answer)
            self.assertEqual(said['kvs'][0]['value'], 'YmFy')

    def test_a_workload_has_the_framework_as_a_subproject(self) -> None:
        project = self.folder / 'tickets'
        (project / 'subprojects').mkdir(parents=True)
        shutil.copy(ROOT / 'apps/examples/workloads/tickets_sim.cc', project)
        (project / 'meson.build').write_text(code_block('meson'), encoding='utf-8')
        wrap = re.sub('^url = .*$', f'url = {self.url}', code_block('ini'), flags=re.MULTILINE)
        (project / 'subprojects/lockstep.wrap').write_text(wrap, encoding='utf-8')
        run(*SETUP, cwd=project)
        self.assertEqual(run('meson', 'introspect', 'build', '--tests', cwd=project).strip(), '[]')
        self.assertNotIn('apps/lockstepd', run('ninja', '-C', 'build', cwd=project))
        self.assertIn('5 runs of tickets:', run('build/tickets_sim', 'sim', '--seeds', '1..5', cwd=project))  # a failure sets the exit code

    def test_a_new_project_has_the_framework_as_a_subproject(self) -> None:
        run(LOCKSTEP, 'new', 'hit-count', '--lockstep-url', self.url, cwd=self.folder)
        project = self.folder / 'hit-count'
        run(*SETUP, cwd=project)
        self.assertNotRegex(run('ninja', '-C', 'build', '-n', 'hit_countd', cwd=project), '/sim/')
        self.assertNotRegex(run('ninja', '-C', 'build', cwd=project), '(core|sim)/etcd')
        check_new_project(self, project, lambda *words: list(words))

    def test_a_new_project_fetches_the_framework_with_cmake(self) -> None:
        run(LOCKSTEP, 'new', 'hit-count', '--lockstep-url', self.url, cwd=self.folder)
        project = self.folder / 'hit-count'
        run('cmake', '-B', 'build', '-DCMAKE_DISABLE_FIND_PACKAGE_Lockstep=ON', *CMAKE_CACHE_OPTIONS, cwd=project)
        self.assertNotRegex(run('cmake', '--build', 'build', '-j2', cwd=project), '(core|sim)/etcd')
        self.assertIn('100% tests passed out of 4\n', run('ctest', '--test-dir', 'build', cwd=project))
        check_new_project(self, project, lambda *words: list(words))
        self.assertNotRegex(run('cmake', '--build', 'build', cwd=project), 'Compiling|Linking')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
