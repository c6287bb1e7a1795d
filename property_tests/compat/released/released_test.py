#!/usr/bin/python3
"""Builds the programs of all releases against today's package liblockstep-dev, and runs them (README.md).

usage: released_test.py BUILD VERSION COMPILER [TEST...]
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.request
from pathlib import Path

import grpc

from apps.examples.orders.demo import Payments, make_token
from apps.packages import make_packages
from property_tests import ROOT
from property_tests.support.forms import IS_SHORT
from property_tests.support.member import Member, ServerProcess, free_port

HERE = Path(__file__).resolve().parent

BUILD, VERSION, COMPILER = sys.argv[1:4]
RELEASES = ('1778173', 'a10446b', 'bbeee1ff', 'd22e892d', 'c1a1efbd')
# What a program had to name that wrote its own flags for bbeee1ff.
LIBRARIES = ('sqlite3', 'libnghttp2', 'libssl', 'libcrypto', 'libcrypt', 'libxxhash', 'zlib', 'protobuf', 'yaml-0.1', 'absl_btree',
             'absl_flat_hash_map')
TIMEOUT_SECONDS = 60


def unpack_package(folder: Path) -> Path:
    """Builds liblockstep-dev and unpacks it in `folder`. Returns its prefix."""
    make_packages.install(Path(BUILD), folder / 'tree')
    [package] = [package for package in make_packages.PACKAGES if package.name == 'liblockstep-dev']
    made = make_packages.make_package(package, Path(BUILD), folder / 'tree', VERSION, folder)
    subprocess.run(['dpkg-deb', '-x', made, folder], check=True)
    prefix = folder / 'usr'
    for module in prefix.rglob('*.pc'):
        module.write_text(module.read_text(encoding='utf-8').replace('prefix=/usr', f'prefix={prefix}'), encoding='utf-8')
    return prefix


@unittest.skipUnless(shutil.which(COMPILER.split()[0]), f'{COMPILER} is not installed')
class Released(unittest.TestCase):
    """The package, and the checks that the tests of the releases share."""
    prefix: Path
    libraries: Path

    @classmethod
    def setUpClass(cls) -> None:
        os.umask(0o022)  # dpkg-deb requires it
        cls.prefix = unpack_package(Path(cls.enterClassContext(tempfile.TemporaryDirectory())))
        cls.libraries = next(cls.prefix.rglob('liblockstep.a')).parent
        os.environ.update(CXX=COMPILER, CMAKE_PREFIX_PATH=str(cls.prefix), PKG_CONFIG_PATH=str(cls.libraries / 'pkgconfig'))

    def setUp(self) -> None:
        self.project = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def output(self, *command: str | Path) -> str:
        done = subprocess.run(command, cwd=self.project, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, f'{command}\n{(done.stdout + done.stderr)[-10_000:]}')
        return done.stdout

    def copy_sources(self, release: str) -> None:
        """A release's folder has only the files that differ from the release before."""
        for folder in (*RELEASES[:RELEASES.index(release) + 1], f'projects/{release}'):
            shutil.copytree(HERE / folder, self.project, dirs_exist_ok=True)

    def build(self, *configure: str) -> None:
        self.output(*configure)
        self.output('ninja', '-C', 'build', '-j', os.environ.get('BUILD_JOBS', '2'))

    def check_programs(self, pattern: str, *arguments: str) -> None:
        programs = sorted((self.project / 'build').glob(pattern))
        self.assertTrue(programs, pattern)
        for program in programs:
            with self.subTest(program.name):
                self.output(program, *arguments)

    def build_and_check(self, *configure: str) -> None:
        """Builds the project, and runs all its simulators and unit tests."""
        self.build(*configure)
        self.check_programs('*_sim', 'sim', '--seeds', '1..5', '--jobs', '2', '--twice')
        self.check_programs('*_test')

    def check_whole_life(self) -> None:
        """That scenario is newer than these services, and must raise no false alarm for them."""
        programs = [one for one in sorted((self.project / 'build').glob('*_sim')) if ' life' in self.output(one, 'sim', '--help')]
        self.assertTrue(programs)
        seeds = '1..5' if IS_SHORT else '1..20'
        for program in programs:
            print(program.name, self.output(program, 'sim', '--scenario', 'life', '--seeds', seeds, '--jobs', '2'))

    def start(self, daemon: str, *flags: str) -> str:
        """Returns the client URL of a member that is ready."""
        return str(self.enterContext(Member(self.project / 'build' / daemon, self.project / f'{daemon}.data', flags)).client_url)

    def check_queue(self) -> None:
        url = self.start('queued')
        urllib.request.urlopen(f'{url}/jobs.Queue/Put', b'{"body": "Zm9v"}', timeout=TIMEOUT_SECONDS).close()
        with urllib.request.urlopen(f'{url}/jobs.Queue/Size', b'{}', timeout=TIMEOUT_SECONDS) as response:
            self.assertEqual(int(json.load(response)['ready']), 1)

    def check_seats(self, program: str) -> None:
        address = f'127.0.0.1:{free_port()}'
        command: list[str | Path] = [self.project / program, '1', address, f'1=127.0.0.1:{free_port()}', self.project / 'seats.data']
        self.enterContext(ServerProcess(command)).wait_for_log()
        with grpc.insecure_channel(address) as channel:
            channel.unary_unary('/seats.Seats/Write')(b'take 7 ann', timeout=TIMEOUT_SECONDS)
            self.assertIn(b' 7=ann', channel.unary_unary('/seats.Seats/Read')(b'', timeout=TIMEOUT_SECONDS))

    def check_python_example(self) -> None:
        """The example of the released manual, with the released client and with today's."""
        payments = self.enterContext(Payments(0))
        threading.Thread(target=payments.serve_forever, daemon=True).start()
        self.addCleanup(payments.shutdown)
        secret = b'the secret of this test, which signs its tokens'
        (self.project / 'key').write_bytes(secret)
        url = self.start('ordersd', f'--payment-url=http://127.0.0.1:{payments.server_port}/', f'--jwt-key-file={self.project / "key"}',
                         '--jwt-sign-method=HS256')
        self.output('protoc', '-Iapps/examples/orders', '--python_out=.', 'orders.proto')
        for tree in (self.project, ROOT):
            example = ('env', f'PYTHONPATH={tree}/apps/python', sys.executable, 'python_example.py')
            self.assertEqual(self.output(*example, make_token(secret, 'ann'), url).split(), ['PAID', 'NOT_FOUND'], tree)

    def check_own_flags(self, release: str, *flags: str) -> None:
        self.copy_sources(release)
        libraries = self.output('pkg-config', '--libs', *LIBRARIES).split()
        self.output(*COMPILER.split(), '-std=c++20', '-I.', f'-I{self.prefix}/include/lockstep', *flags, 'apps/examples/seats/seatsd.cc',
                    '-oseatsd', f'-L{self.libraries}', '-llockstep', *libraries, '-lresolv', '-pthread')
        self.check_seats('seatsd')


class LowLevel(Released):
    """Programs on the headers below lockstep/."""

    def test_the_first_two_releases_with_meson(self) -> None:
        self.copy_sources('a10446b')
        for name in ('names_sim.cc', 'errors_test.cc'):
            shutil.copy(HERE / name, self.project)
        # The bank's unit tests use these files of the tree, which no package has.
        (self.project / 'property_tests').mkdir()
        for name in ('property.h', 'test_main.cc'):
            shutil.copy(ROOT / 'property_tests' / name, self.project / 'property_tests')
        self.build_and_check('meson', 'setup', 'build')
        self.check_seats('build/seatsd')
        self.output(sys.executable, HERE / 'plain_bank_test.py', self.project / 'build/bankd', self.project / 'build/bank', '3')

    def test_the_third_release_with_its_own_flags(self) -> None:
        self.check_own_flags('bbeee1ff')

    def test_the_fourth_release_with_its_own_flags(self) -> None:
        self.check_own_flags('d22e892d', '-include', 'core/base/inline_namespace.h')


class EarlierServices(Released):
    @unittest.skipUnless(shutil.which('cmake'), 'cmake is not installed')
    def test_the_third_release_with_cmake(self) -> None:
        self.copy_sources('bbeee1ff')
        self.build_and_check('cmake', '-B', 'build', '-G', 'Ninja')
        self.check_whole_life()
        self.check_queue()
        self.output(sys.executable, HERE / 'bank_test.py', self.project / 'build/bankd', self.project / 'build/bank', '5')
        self.start('kvd')

    def test_the_fourth_release_with_meson(self) -> None:
        self.copy_sources('d22e892d')
        self.build_and_check('meson', 'setup', 'build')
        self.check_whole_life()
        self.check_queue()
        self.check_python_example()


class NewestRelease(Released):
    def test_the_fifth_release_with_meson(self) -> None:
        self.copy_sources('c1a1efbd')
        self.build('meson', 'setup', 'build')
        self.check_programs('*_test')
        self.check_python_example()
        self.start('keyed_kvd')
        url = self.start('counterd')
        for key, value in (('first', 1), ('first', 1), ('second', 2)):
            request = urllib.request.Request(f'{url}/counter.Counters/Increment', b'{"name": "a"}', {'Idempotency-Key': key})
            with urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS) as response:
                self.assertEqual(int(json.load(response)['value']), value)

    def test_a_new_project_of_the_fifth_release(self) -> None:
        shutil.copytree(HERE / 'c1a1efbd/new_project', self.project, dirs_exist_ok=True)
        self.build_and_check('meson', 'setup', 'build', '-Doptimization=0', '-Ddebug=false')
        self.output('build/tallyd', 'schema', '--check', 'schema.txt')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[4:], verbosity=2)
