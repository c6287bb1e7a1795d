#!/usr/bin/python3
"""Members of the release a10446b and of this build in one cluster: upgrades, late founders, lost disks, and a log that stopped a10446b.

usage: second_release_test.py SOURCE LOCKSTEPD

The old program is built from the history of the git repository SOURCE, which needs yaml-cpp. Without either the tests are skipped.
"""
import contextlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, ClassVar

from property_tests.compat.upgrade.releases import Writer, build_released
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import retry_etcdctl, run_etcdctl
from property_tests.support.member import wait_until

SOURCE, LOCKSTEPD = (Path(argument).resolve() for argument in sys.argv[1:3])
TIMEOUT = 60.0
RELEASED_LEVEL = 5


def level_of(cluster: Cluster, name: str) -> int:
    """The cluster's feature level, as this member has applied it."""
    with urllib.request.urlopen(cluster.client_url(name) + '/metrics', timeout=TIMEOUT) as response:
        return next(int(line.split()[1]) for line in response if line.startswith(b'lockstep_feature_level '))


def flip_first_bit(path: Path) -> None:
    """Corrupts the file, or undoes that. A missing store would be no damage before its first checkpoint."""
    content = path.read_bytes()
    path.write_bytes(bytes([content[0] ^ 1]) + content[1:])


class SecondReleaseTest(unittest.TestCase):
    """With real processes of both versions."""
    released: ClassVar[Path]

    @classmethod
    def setUpClass(cls) -> None:
        if subprocess.run(['pkg-config', 'yaml-cpp'], check=False).returncode != 0:
            raise unittest.SkipTest('a10446b needs libyaml-cpp-dev')
        folder = Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, folder, ignore_errors=True)
        cls.released = build_released(SOURCE, 'a10446b', folder)

    @contextlib.contextmanager
    def cluster_of(self, *programs: Path) -> Iterator[Cluster]:
        """Three founders, of which the first ones run these programs and serve."""
        with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
            cluster = Cluster('', folder, 3)
            stack.push(cluster)
            for name, program in zip(cluster.names, programs):
                self.start(cluster, name, program)
            for name in cluster.processes:
                self.wait_until_served(cluster, name)
            yield cluster

    def start(self, cluster: Cluster, name: str, program: Path) -> None:
        """Stops the member first if it runs."""
        if name in cluster.processes and cluster.processes[name].poll() is None:
            cluster.processes[name].send_signal(signal.SIGTERM)
            cluster.processes[name].wait(TIMEOUT)
        cluster.program = str(program)
        cluster.start(name)

    def wait_until(self, cluster: Cluster, name: str, condition: Callable[[], Any]) -> None:
        """Fails with the end of this member's log."""
        wait_until(condition, f'a change on {name}', TIMEOUT, interval=0.05, details=lambda: cluster.last_words(name))

    def wait_until_served(self, cluster: Cluster, name: str) -> None:
        """By this very member."""
        self.wait_until(cluster, name, lambda: run_etcdctl(cluster.client_url(name), 'get', 'x').returncode == 0)

    def assert_exits_with(self, cluster: Cluster, name: str, text: str) -> None:
        """The member ends by itself."""
        self.assertEqual(cluster.processes[name].wait(TIMEOUT), 1, cluster.last_words(name))
        self.assertIn(text, cluster.last_words(name))

    def store_large_value(self, cluster: Cluster, key: str) -> None:
        """Into the files of m0's store."""
        for command in (('put', key, key * 1000), ('defrag',)):
            retry_etcdctl(cluster.client_url('m0'), *command)

    def test_rolling_upgrade(self) -> None:
        """One member goes back before the last one has followed. No acknowledged write is lost, and the level rises at the end."""
        with self.cluster_of(self.released, self.released, self.released) as cluster:
            self.wait_until(cluster, 'm0', lambda: level_of(cluster, 'm0') == RELEASED_LEVEL)
            writer = Writer(cluster.endpoints)
            self.addCleanup(writer.stop)
            for name, program in (('m0', LOCKSTEPD), ('m1', LOCKSTEPD), ('m0', self.released), ('m0', LOCKSTEPD), ('m2', LOCKSTEPD)):
                self.assertEqual(level_of(cluster, 'm0'), RELEASED_LEVEL)
                self.start(cluster, name, program)
                self.wait_until_served(cluster, name)
                self.store_large_value(cluster, 'early')  # not in a volume, or m0 could not go back
                count = len(writer.acknowledged)
                self.wait_until(cluster, name, lambda: len(writer.acknowledged) > count + 10)
            writer.stop()
            self.wait_until(cluster, 'm0', lambda: level_of(cluster, 'm0') > RELEASED_LEVEL)
            self.store_large_value(cluster, 'late')
            self.assertTrue(list(Path(cluster.directory).glob('m0/store-*/volume-*')))
            for name in cluster.names:
                for key in ('early', 'late'):
                    self.assertEqual(run_etcdctl(cluster.client_url(name), 'get', key).stdout.split(), [key, key * 1000])
                keys = run_etcdctl(cluster.client_url(name), 'get', '--prefix', 'n', '--keys-only').stdout.split()
                self.assertLessEqual({f'n{number}' for number in writer.acknowledged}, set(keys))

    def test_damage_during_the_upgrade(self) -> None:
        """Until the level rises, a damaged member exits and raises the alarm. Afterwards it repairs itself."""
        with self.cluster_of(self.released, self.released, self.released) as cluster:
            self.wait_until(cluster, 'm0', lambda: level_of(cluster, 'm0') == RELEASED_LEVEL)
            for name in ('m0', 'm1'):
                self.start(cluster, name, LOCKSTEPD)
                self.wait_until_served(cluster, name)
            store = Path(cluster.directory) / 'm1' / 'store-1' / 'db'
            cluster.kill('m1')
            flip_first_bit(store)
            cluster.start('m1')
            self.assert_exits_with(cluster, 'm1', 'feature level 7')
            self.assertIn('CORRUPT', run_etcdctl(cluster.client_url('m0'), 'alarm', 'list').stdout)
            flip_first_bit(store)
            for name in ('m1', 'm2'):
                self.start(cluster, name, LOCKSTEPD)
                self.wait_until_served(cluster, name)
            self.wait_until(cluster, 'm0', lambda: level_of(cluster, 'm0') > RELEASED_LEVEL)
            cluster.kill('m1')
            flip_first_bit(store)
            cluster.start('m1')
            self.wait_until_served(cluster, 'm1')
            self.assertTrue(list(store.parent.with_name('quarantine').glob('*/store-1-db')))

    def test_founders_of_both_releases(self) -> None:
        """They form a cluster whichever is the majority."""
        for programs in ((LOCKSTEPD, self.released), (self.released, LOCKSTEPD, LOCKSTEPD)):
            with self.cluster_of(*programs) as cluster:
                self.assertEqual(run_etcdctl(cluster.client_url('m0'), 'put', 'k', 'v').returncode, 0)

    def test_a_late_founder_of_the_old_release(self) -> None:
        """It stops at the level that the others have set, and takes part once it is upgraded."""
        with self.cluster_of(LOCKSTEPD, LOCKSTEPD) as cluster:
            self.assertEqual(run_etcdctl(cluster.client_url('m0'), 'role', 'add', 'r').returncode, 0)
            self.start(cluster, 'm2', self.released)
            self.assert_exits_with(cluster, 'm2', 'use the version that wrote it')
            self.start(cluster, 'm2', LOCKSTEPD)
            self.wait_until_served(cluster, 'm2')

    def test_a_lost_disk_beside_the_old_release(self) -> None:
        """The empty member starts first, and waits for an old one that knows it."""
        with self.cluster_of(self.released, self.released, self.released) as cluster:
            self.wait_until_served(cluster, 'm2')  # it has applied every publication now
            for name in cluster.names:
                cluster.processes[name].send_signal(signal.SIGTERM)
                cluster.processes[name].wait(TIMEOUT)
            shutil.rmtree(Path(cluster.directory) / 'm1')
            self.start(cluster, 'm1', LOCKSTEPD)
            self.wait_until(cluster, 'm1', lambda: 'waiting for other members' in cluster.last_words('m1'))
            self.start(cluster, 'm2', self.released)
            self.assert_exits_with(cluster, 'm1', 'has already been bootstrapped')

    def test_a_log_with_a_name_that_is_not_utf8(self) -> None:
        """The old release commits the name and stops on every member. This build starts on the same directories."""
        with self.cluster_of(self.released, self.released, self.released) as cluster:
            self.assertEqual(run_etcdctl(cluster.endpoints, 'put', 'k', 'kept').returncode, 0)
            cluster.flags = ['--name', 'z\udcfcrich']
            self.start(cluster, 'm2', self.released)
            self.wait_until(cluster, 'm2', lambda: len(cluster.dead()) >= 2)
            cluster.flags = []
            for name in cluster.names:
                self.start(cluster, name, LOCKSTEPD)
            for name in cluster.names:
                self.wait_until_served(cluster, name)
                self.assertEqual(run_etcdctl(cluster.client_url(name), 'get', 'k').stdout.split(), ['k', 'kept'])
                self.assertEqual(len(run_etcdctl(cluster.client_url(name), 'member', 'list').stdout.splitlines()), 3)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
