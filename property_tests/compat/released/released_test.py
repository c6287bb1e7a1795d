#!/usr/bin/env python3
"""Builds the previous release's examples and new project against today's package liblockstep-dev, and runs them.

usage: released_test.py BUILD VERSION

Their sources come from git. If one no longer compiles or passes, the tree has broken the released API (CONTRIBUTING.md).
"""
import io
import json
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
import urllib.request
from pathlib import Path
from typing import Any

from apps.packages import make_packages
from apps.packages.own_project import check_new_project
from property_tests import ROOT
from property_tests.support.member import Member, ServerProcess, free_port

HERE = Path(__file__).resolve().parent

BUILD, VERSION = Path(sys.argv[1]).resolve(), sys.argv[2]
RELEASE = '2f2f7b1f'
TEMPLATE = 'apps/lockstep/new/template'
JOBS = os.environ.get('BUILD_JOBS', '2')
TIMEOUT_SECONDS = 60


def unpack_package(folder: Path) -> Path:
    """Builds liblockstep-dev and unpacks it in `folder`. Returns its prefix."""
    make_packages.install(BUILD, folder / 'tree')
    [package] = [package for package in make_packages.PACKAGES if package.name == 'liblockstep-dev']
    made = make_packages.make_package(package, BUILD, folder / 'tree', VERSION, folder)
    subprocess.run(['dpkg-deb', '-x', made, folder], check=True)
    prefix = folder / 'usr'
    for module in prefix.rglob('*.pc'):
        module.write_text(module.read_text(encoding='utf-8').replace('prefix=/usr', f'prefix={prefix}'), encoding='utf-8')
    return prefix


def post(member: Member, path: str, body: bytes) -> Any:
    with urllib.request.urlopen(f'{member.client_url}/{path}', body, timeout=TIMEOUT_SECONDS) as response:
        return json.load(response)


class ReleasedTest(unittest.TestCase):
    """Both projects are built without optimisation, which would only take time."""

    @classmethod
    def setUpClass(cls) -> None:
        os.umask(0o022)  # dpkg-deb requires it
        prefix = unpack_package(Path(cls.enterClassContext(tempfile.TemporaryDirectory())))
        libraries = next(prefix.rglob('liblockstep.a')).parent
        os.environ.update(CMAKE_PREFIX_PATH=str(prefix), PKG_CONFIG_PATH=str(libraries / 'pkgconfig'))

    def setUp(self) -> None:
        self.project = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def extract(self, folder: str) -> None:
        with tarfile.open(fileobj=io.BytesIO(subprocess.check_output(['git', '-C', ROOT, 'archive', RELEASE, folder]))) as archive:
            archive.extractall(self.project)

    def output(self, *command: str | Path) -> str:
        done = subprocess.run(command, cwd=self.project, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, f'{command}\n{(done.stdout + done.stderr)[-10_000:]}')
        return done.stdout

    def start(self, folder: str, *flags: str) -> Member:
        member = Member(self.project / f'build/{folder}_daemon', self.project / f'{folder}.data', flags)
        self.enterContext(member)
        return member

    def test_the_examples(self) -> None:
        self.extract('apps/examples')
        shutil.copy(HERE / 'CMakeLists.txt', self.project)
        self.output('cmake', '-B', 'build', '-G', 'Ninja', '-DCMAKE_BUILD_TYPE=None')
        self.output('cmake', '--build', 'build', '-j', JOBS)

        simulators = sorted(self.project.glob('build/*_sim'))
        self.assertTrue(simulators)
        for simulator in simulators:
            self.output(simulator, 'sim', '--seeds', '1..2', '--twice')
        self.output('build/orders_test')

        self.assertEqual(post(self.start('counter'), 'counter.Counters/Increment', b'{"name": "a"}'), {'value': '1'})
        queue = self.start('queue')
        self.output('build/queue_client', '--endpoints', queue.client_url, 'put', 'a job')
        self.assertIn('a job', self.output('build/queue_client', '--endpoints', queue.client_url, 'take'))
        (self.project / 'key').write_text('the secret of this test, which signs no token', encoding='utf-8')
        self.start('orders', '--payment-url=http://127.0.0.1/never-called', f'--jwt-key-file={self.project}/key', '--jwt-sign-method=HS256')
        embedded = [f'{self.project}/build/tally_server', f'127.0.0.1:{free_port()}', f'data-dir={self.project}/embedded.data',
                    f'listen-peer-urls=http://127.0.0.1:{free_port()}']
        self.enterContext(ServerProcess(embedded)).wait_for_log('the member is ready')
        for folder in ('kv', 'ledger', 'profiles', 'sharded'):
            self.start(folder)

    def test_a_new_project(self) -> None:
        self.extract(TEMPLATE)
        for template in (self.project / TEMPLATE).iterdir():
            name = 'hit_count.proto' if template.stem == 'service.proto' else template.stem
            (self.project / name).write_text(template.read_text(encoding='utf-8').replace('@name@', 'hit_count'), encoding='utf-8')
        self.output('meson', 'setup', 'build', '-Doptimization=0', '-Ddebug=false')
        self.output('ninja', '-C', 'build', '-j', JOBS)
        self.output('build/hit_countd', 'schema', '--check', 'schema.txt')
        self.output('build/hit_count_unit_test')
        check_new_project(self, self.project, lambda *words: list(words))


if __name__ == '__main__':
    if subprocess.run(['git', '-C', ROOT, 'cat-file', '-e', RELEASE], capture_output=True, check=False).returncode != 0:
        print(f'SKIP: needs a clone that has the commit {RELEASE}')
        sys.exit(77)
    unittest.main(argv=sys.argv[:1], verbosity=2)
