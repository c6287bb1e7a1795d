#!/usr/bin/env python3
"""Runs ./run and ./test as a newcomer does, in fresh root file systems that have nothing but git and micromamba.

usage: systems_test.py [CLASS]

It tests the working tree, including uncommitted changes. Compiler caches and conda's downloads stay in build/systems for the next run.
"""
import json
import os
import shutil
import subprocess
import unittest
import urllib.request
from pathlib import Path

from apps.packages.fresh_root import DebianRoot, skip_without_debootstrap
from property_tests import ROOT
from property_tests.support.member import ServerProcess, free_port
from property_tests.support.mounts import enter_namespace

CHECKOUT = '/srv/lockstep'
HOME = '/srv/user'
CACHES = ROOT / 'build/systems'
BUILD_SECONDS_MAX = 3600
TIMEOUT_SECONDS = 60
MICROMAMBA = shutil.which('micromamba')
INHERITED_VARIABLES = ('_PROXY', 'SSL_CERT_FILE', '_CA_BUNDLE', 'LANG')  # the ends of their names


def copy_checkout(target: Path) -> None:
    """The linters need the history."""
    subprocess.run(['git', 'clone', '--quiet', '--no-checkout', '--no-hardlinks', ROOT, target], check=True)
    subprocess.run(['git', '-C', target, 'reset', '--quiet'], check=True)
    listed = subprocess.check_output(['git', '-C', ROOT, 'ls-files', '-z', '--cached', '--others', '--exclude-standard'], text=True)
    for name in listed.split('\0')[:-1]:
        if os.path.lexists(ROOT / name):
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(ROOT / name, target / name, follow_symlinks=False)


@unittest.skipUnless(MICROMAMBA, 'micromamba is not installed')
class SystemTest(unittest.TestCase):
    user = ''  # root

    def make_system(self, release: str) -> None:
        self.root = self.enterContext(DebianRoot(release))
        copy_checkout(self.root.path / CHECKOUT[1:])

    def add_micromamba(self) -> None:
        shutil.copy(str(MICROMAMBA), self.root.path / 'usr/local/bin')

    def command(self, *words: str) -> list[str]:
        variables = [f'{name}={value}' for name, value in os.environ.items() if name.upper().endswith(INHERITED_VARIABLES)]
        variables += [f'HOME={HOME}', 'PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin']
        return self.root.command('/usr/bin/env', '-i', '-C', CHECKOUT, *variables, *words, user=self.user)

    def run_script(self, *words: str) -> subprocess.CompletedProcess[str]:
        done = subprocess.run(self.command(*words), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        # The runner would count the results of this output as those of this program.
        (CACHES / f'{type(self).__name__}.log').write_text(done.stdout, encoding='utf-8')
        return done

    def check_run_serves_a_put(self) -> None:
        client, peer = (f'http://127.0.0.1:{free_port()}' for _ in range(2))
        command = self.command('./run', f'--listen-client-urls={client}', f'--advertise-client-urls={client}', f'--listen-peer-urls={peer}')
        with ServerProcess(command, CACHES / f'{type(self).__name__}-run.log') as server:
            server.wait_for_log(timeout=BUILD_SECONDS_MAX)
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with opener.open(f'{client}/v3/kv/put', b'{"key": "Zm9v", "value": "YmFy"}', timeout=TIMEOUT_SECONDS) as response:
                self.assertEqual(json.load(response)['header']['revision'], '2')
            server.stop()

    def check_tests_pass(self, *mode: str, skipped: str) -> None:
        """`skipped` is a pattern for the number of skipped tests."""
        done = self.run_script('./test', *mode)
        self.assertEqual(done.returncode, 0, done.stdout[-20_000:])
        self.assertRegex(done.stdout, rf'\n\d{{3,}} passed, 0 failed, {skipped} skipped\n$')
        print(type(self).__name__, './test', *mode, done.stdout.splitlines()[-1], flush=True)


class Debian12(SystemTest):
    def test_run_and_test(self) -> None:
        self.make_system('bookworm')
        self.root.share(CACHES / 'bookworm', f'{HOME}/.cache/ccache')
        self.root.share(CACHES / 'toolchain', f'{CHECKOUT}/build-toolchain-cache')
        self.add_micromamba()
        self.check_run_serves_a_put()
        self.check_tests_pass(skipped='0')


class Debian13(SystemTest):
    def test_run_and_test(self) -> None:
        self.make_system('trixie')
        self.root.share(CACHES / 'trixie', f'{HOME}/.cache/ccache')
        self.root.share(CACHES / 'toolchain', f'{CHECKOUT}/build-toolchain-cache')
        self.add_micromamba()
        self.check_run_serves_a_put()
        self.check_tests_pass(skipped='0')
        # Debian 13 has no etcd 3.4.
        self.check_tests_pass('--full', skipped=r'\d\d?')


class WithoutRoot(SystemTest):
    user = 'newcomer'

    def test_run_and_test(self) -> None:
        self.make_system('trixie')
        self.root.share(CACHES / 'conda', f'{CHECKOUT}/build-conda-cache')
        self.root.run('useradd', '--create-home', '--home-dir', HOME, self.user)
        self.root.run('chown', '-R', f'{self.user}:', CHECKOUT)
        files_before = self.own_files_outside()

        refused = self.run_script('./run')
        self.assertEqual(refused.returncode, 1)
        self.assertRegex(refused.stdout, r'(?s)lacks what the build needs.*GCC.*the program meson.*put micromamba')

        self.add_micromamba()
        self.check_run_serves_a_put()
        self.check_tests_pass(skipped=r'\d\d?')
        self.assertEqual(self.own_files_outside(), files_before)

    def own_files_outside(self) -> list[str]:
        return sorted(self.root.run('find', '/', '/run', '-xdev', '-path', CHECKOUT, '-prune', '-o', '-user', self.user, '-print').split())


if __name__ == '__main__':
    skip_without_debootstrap()
    enter_namespace()
    CACHES.mkdir(parents=True, exist_ok=True)
    unittest.main(verbosity=2)
