#!/usr/bin/env python3
"""Installs, runs, upgrades and purges the Debian packages of a build, and builds projects against the framework package.

usage: packages_test.py BUILD VERSION
"""
import base64
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tarfile
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from apps.packages.framework_headers import root_headers
from apps.packages.fresh_root import FreshRoot
from apps.packages.own_project import check_new_project, code_block, follow_tutorial
from property_tests import ROOT
from property_tests.support.member import ServerProcess, free_port
from property_tests.support.mounts import enter_namespace

HERE = Path(__file__).resolve().parent

BUILD, VERSION = Path(sys.argv[1]), sys.argv[2]
PACKAGES = BUILD / 'packages'
CONFIGURATION = '/etc/lockstep/lockstepd.yml'
TIMEOUT_SECONDS = 60
JOBS = len(os.sched_getaffinity(0))
# The root's PATH has only Debian's tools, which are too old.
CMAKE, CTEST = (shutil.which(name) or name for name in ('cmake', 'ctest'))
CXX = os.environ.get('CXX') or shutil.which('c++') or 'c++'
DOWNLOADED_TOOLS = ROOT / 'build-toolchain'


class Service:
    """Starts the service as systemd would: runs the unit's command as the unit's user, after creating its state directory."""

    def __init__(self, root: FreshRoot) -> None:
        self.root = root
        self.unit = (root.path / 'usr/lib/systemd/system/lockstepd.service').read_text(encoding='utf-8')
        self.client_port, self.peer_port = free_port(), free_port()

    def setting(self, name: str) -> str:
        found = re.search(f'^{name}=(.*)$', self.unit, re.MULTILINE)
        assert found is not None, name
        return found[1]

    def choose_ports(self) -> None:
        path = self.root.path / CONFIGURATION[1:]
        text = path.read_text(encoding='utf-8')
        path.write_text(text.replace(':2379', f':{self.client_port}').replace(':2380', f':{self.peer_port}'), encoding='utf-8')

    def __enter__(self) -> 'Service':
        state = '/var/lib/' + self.setting('StateDirectory')
        user = self.setting('User')
        self.root.run('install', '-d', '-m', self.setting('StateDirectoryMode'), '-o', user, '-g', user, state)
        notices = self.root.path / 'run/notify'
        notices.unlink(missing_ok=True)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as heard:
            heard.bind(str(notices))
            notices.chmod(0o777)
            heard.settimeout(TIMEOUT_SECONDS)
            command = self.root.command(*self.setting('ExecStart').split(), user=user)
            environment = ('NOTIFY_SOCKET=/run/notify', 'PATH=/usr/sbin:/usr/bin')
            self.process = ServerProcess(['env', '-i', *environment, *command], cwd='/')
            while heard.recv(4096) != b'READY=1':
                pass
        return self

    def __exit__(self, *_: object) -> None:
        self.process.stop()

    def ask(self, path: str, **fields: str) -> dict[str, object]:
        body = json.dumps({name: base64.b64encode(value.encode()).decode() for name, value in fields.items()}).encode()
        with urllib.request.urlopen(f'http://127.0.0.1:{self.client_port}/v3/{path}', body, timeout=TIMEOUT_SECONDS) as answer:
            said = json.load(answer)
        assert isinstance(said, dict)
        return said


def package(name: str, version: str = VERSION) -> Path:
    return next(PACKAGES.glob(f'{name}_{version}_*.deb'))


def newer(path: Path, version: str) -> Path:
    """Returns a copy of the package with a later version number."""
    tree = path.with_suffix('.tree')
    subprocess.run(['dpkg-deb', '-R', path, tree], check=True)
    control = tree / 'DEBIAN/control'
    control.write_text(control.read_text(encoding='utf-8').replace(f'Version: {VERSION}\n', f'Version: {version}\n'), encoding='utf-8')
    made = path.with_name(path.name.replace(VERSION, version))
    subprocess.run(['dpkg-deb', '--root-owner-group', '-b', tree, made], stdout=subprocess.DEVNULL, check=True)
    shutil.rmtree(tree)
    return made


class PackagesTest(unittest.TestCase):
    def setUp(self) -> None:
        root = FreshRoot()
        try:
            self.root = self.enterContext(root)
        except OSError as error:
            self.skipTest(f'this machine allows no root file system to install in: {error}')
        if DOWNLOADED_TOOLS.exists():
            self.root.share(DOWNLOADED_TOOLS, str(DOWNLOADED_TOOLS))  # the checkout may be on another file system than the root

    def install(self, *paths: Path) -> str:
        for path in paths:
            shutil.copy(path, self.root.path / 'run' / path.name)
        return self.root.run('dpkg', '--force-confold', '-i', *(f'/run/{path.name}' for path in paths))

    def test_a_server_is_installed_upgraded_and_purged(self) -> None:
        self.assertIn('systemctl enable --now lockstepd', self.install(package('lockstepd')))
        service = Service(self.root)
        self.root.run('systemd-analyze', 'verify', '/usr/lib/systemd/system/lockstepd.service')
        service.choose_ports()
        with service:
            service.ask('kv/put', key='greeting', value='hello')
        later = newer(package('lockstepd'), VERSION + '.1')
        self.addCleanup(later.unlink)
        self.install(later)
        with service:  # on the ports that were chosen, so the configuration is still there
            found = service.ask('kv/range', key='greeting')
            self.assertEqual(found['count'], '1')
        self.assertIn('/var/lib/lockstep', self.root.run('dpkg', '-P', 'lockstepd'))
        self.assertFalse((self.root.path / 'etc/lockstep').exists())
        self.assertFalse((self.root.path / 'usr/bin/lockstepd').exists())
        self.assertTrue((self.root.path / 'var/lib/lockstep/member').exists())
        self.root.run('id', 'lockstep')

    def test_the_packages_and_their_programs_name_one_commit(self) -> None:
        self.install(package('lockstep'))
        version, commit = re.findall(r'^lockstep (\S+) \(commit (\S+)\)', self.root.run('lockstep', '--version'))[0]
        self.assertEqual(version, VERSION)
        for name in ('lockstepd', 'lockstep', 'liblockstep-dev'):
            self.assertIn(f'Built from commit {commit}.', subprocess.check_output(['dpkg-deb', '--field', package(name)], text=True))

    def test_the_programs_need_only_debians_libraries(self) -> None:
        """Without its cache, the loader does not find the libstdc++ of a compiler that was installed beside Debian's."""
        self.install(package('lockstepd'), package('lockstep'))
        (self.root.path / 'etc/ld.so.cache').unlink()
        for name in ('lockstepd', 'lockstep'):
            self.assertIn(VERSION, self.root.run('env', 'LD_BIND_NOW=1', name, '--version'))

    def test_the_tools_package_brings_the_libraries_of_a_service(self) -> None:
        depends = subprocess.check_output(['dpkg-deb', '--field', package('lockstep'), 'Depends'], text=True)
        self.assertIn('libjemalloc2', depends)
        self.assertRegex(depends, r'libabsl\d+ [^,]*\| base-files')

    def test_the_framework_refuses_other_versions_of_its_libraries(self) -> None:
        self.install(package('liblockstep-dev'))
        status = self.root.path / 'var/lib/dpkg/status'
        installed = status.read_text(encoding='utf-8')
        for name in ('libabsl-dev', 'libprotobuf-dev', 'librapidcheck-dev'):
            version = rf'(?s)(Package: {name}\n.*?\nVersion: \S+)(-\S+)'
            status.write_text(re.sub(version, r'\1\2+deb99u1', installed, count=1), encoding='utf-8')
            self.install(package('liblockstep-dev'))
            status.write_text(re.sub(version, r'\1.1-1', installed, count=1), encoding='utf-8')
            with self.assertRaisesRegex(RuntimeError, f'depends on {name} \\(<<'):
                self.install(package('liblockstep-dev'))

    def test_the_tool_has_a_unit_for_the_archiver(self) -> None:
        self.install(package('lockstep'))
        self.root.run('systemd-analyze', 'verify', '/usr/lib/systemd/system/lockstep-archive.service')

    def test_the_tarball_runs_and_everything_has_licences(self) -> None:
        with tarfile.open(next(PACKAGES.glob('*.tar.gz'))) as archive:
            archive.extractall(self.root.path / 'run/tarball')
        [folder] = (self.root.path / 'run/tarball').iterdir()
        self.assertIn('etcd Version', self.root.run(f'/run/tarball/{folder.name}/bin/lockstepd', '--version'))
        self.assertEqual(sorted(path.name for path in folder.iterdir()), ['LICENSE', 'NOTICE', 'VERSION', 'bin', 'lockstepd.yml', 'share'])
        for name in ('lockstepd', 'lockstep', 'liblockstep-dev'):
            files = subprocess.check_output(['dpkg-deb', '--contents', package(name)], text=True)
            self.assertIn(f'/usr/share/doc/{name}/third-party/doc/nlohmann-json3-dev/copyright', files)

    def test_each_header_that_a_program_may_include_compiles_alone(self) -> None:
        self.install(package('liblockstep-dev'))
        public, lower = (self.root.run('pkg-config', '--cflags', name).split() for name in ('lockstep-service', 'lockstep-etcd'))
        self.assertNotIn('-I/usr/include/lockstep', public)

        def check(header: str) -> None:
            flags = public if header.startswith('lockstep/') else lower
            self.root.run(*CXX.split(), '-std=c++23', '-fsyntax-only', *flags, '-include', header, '-xc++', '/dev/null')

        headers = root_headers(ROOT)
        self.assertLessEqual({'lockstep/simulation.h', 'sim/etcd/kv.h', 'core/etcd/auth/jwt.h'}, headers)
        with ThreadPoolExecutor(JOBS) as pool:
            list(pool.map(check, sorted(headers)))

    def build_with_cmake(self, project: str, *options: str) -> str:
        self.root.run(CMAKE, '-S', project, '-B', f'{project}/build', *options)
        return self.root.run(CMAKE, '--build', f'{project}/build', f'-j{JOBS}')

    @unittest.skipUnless(shutil.which('cmake'), 'cmake is not installed')
    def test_a_new_project_is_built_with_cmake(self) -> None:
        self.install(package('liblockstep-dev'), package('lockstep'))
        self.root.run('env', '-C', '/run', 'lockstep', 'new', 'hit-count')
        project = self.root.path / 'run/hit-count'
        listed = code_block('cmake', 'find_package(Lockstep REQUIRED)').replace('tally', 'hit_count').splitlines()
        self.assertLessEqual(set(listed), set((project / 'CMakeLists.txt').read_text(encoding='utf-8').splitlines()))
        self.assertNotIn('warning', self.build_with_cmake('/run/hit-count'))
        self.assertIn('100% tests passed out of 4', self.root.run(CTEST, '--test-dir', '/run/hit-count/build'))
        check_new_project(self, project, lambda *words: self.root.command('env', '-C', '/run/hit-count', *words))

        def rebuild_and_run(*words: str) -> str:
            self.root.run(CMAKE, '--build', '/run/hit-count/build', '--target', 'hit_count_sim')
            return self.root.run('env', '-C', '/run/hit-count', 'build/hit_count_sim', *words)

        follow_tutorial(project, 'Add a feature')
        with self.assertRaisesRegex(RuntimeError, 'seed 1 failed .*"all counters expire" does not become true'):
            rebuild_and_run('sim', '--seeds', '1..20', '--stop-at-failure')
        self.assertIn('-> 2 operations', rebuild_and_run('shrink', 'mixed-1.trace.json', '-o', 'small.trace.json'))
        with self.assertRaisesRegex(RuntimeError, r'(?s)(client \d+: add: Add \{name: .*){2}'):  # it exits with 1
            rebuild_and_run('report', 'small.trace.json', '-o', 'report.html')
        follow_tutorial(project, 'Fix it')
        self.assertIn('replayed: pass', rebuild_and_run('replay', 'small.trace.json'))

    @unittest.skipUnless(shutil.which('cmake'), 'cmake is not installed')
    def test_cmake_finds_a_moved_package_and_follows_imports(self) -> None:
        subprocess.run(['dpkg-deb', '-x', package('liblockstep-dev'), self.root.path / 'run/moved'], check=True)
        project = shutil.copytree(HERE / 'cmake/test_project', self.root.path / 'run/project')
        self.build_with_cmake('/run/project', '-DCMAKE_PREFIX_PATH=/run/moved/usr')
        self.assertIn('--listen-client-urls', self.root.run('/run/project/build/echod', '--help'))
        self.assertNotIn('Generating', self.root.run(CMAKE, '--build', '/run/project/build'))
        (project / 'protos/types/text.proto').write_text('syntax = "proto3";\n', encoding='utf-8')
        with self.assertRaisesRegex(RuntimeError, 'echo.proto.*"echo.Text" is not defined'):
            self.root.run(CMAKE, '--build', '/run/project/build', '--target', 'echo_proto')


if __name__ == '__main__':
    enter_namespace()
    subprocess.run([sys.executable, HERE / 'make_packages.py', BUILD, VERSION], stdout=subprocess.DEVNULL, check=True)
    os.umask(0o022)
    os.environ['CXX'] = CXX
    unittest.main(argv=sys.argv[:1], verbosity=2)
