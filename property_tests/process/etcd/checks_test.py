#!/usr/bin/python3
"""Hashes, rot and downgrades in a real cluster, as an operator sees them with etcdctl 3.7.

usage: checks_test.py LOCKSTEPD ETCDCTL
"""
import json
import os
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import run_etcdctl
from property_tests.support.member import wait_until

PROGRAM, ETCDCTL = (str(Path(argument).resolve()) for argument in sys.argv[1:3])
VALUE = 'a value that is easily found in a file'


class ChecksTest(unittest.TestCase):
    """With a cluster of three."""

    def setUp(self) -> None:
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        flags = ['--feature-gates=CompactHashCheck=true', '--compact-hash-check-time=1s', '--corrupt-check-time=2s',
                 '--log-level=debug', '--self-repair=off']
        self.cluster = Cluster(PROGRAM, self.folder, 3, flags=flags)
        self.enterContext(self.cluster)
        self.wait_until(lambda: all(self.ctl('get', 'x', at=name).returncode == 0 for name in self.cluster.names), 'all members to serve')

    def ctl(self, *arguments: str, at: str = '') -> 'subprocess.CompletedProcess[str]':
        """One call, of one member or of all."""
        endpoints = f'127.0.0.1:{self.cluster.client_ports[at]}' if at else self.cluster.endpoints
        return run_etcdctl(endpoints, *arguments, program=ETCDCTL)

    def wait_until(self, condition: Callable[[], object], what: str) -> None:
        """A timeout shows the end of m0's log."""
        wait_until(condition, what, interval=0.05, details=lambda: self.cluster.last_words('m0'))

    def wait_for_checks(self) -> None:
        """Until each check has run from start to end. The first one to finish may have begun earlier."""
        self.cluster.wait_for_log('finished peer corruption check', 'finished compaction hash check', 'compared state hashes', times=2)

    def statuses(self) -> 'dict[str, dict[str, object]]':
        """What each member that answers says of itself."""
        said = {}
        for name in self.cluster.names:
            status = self.ctl('endpoint', 'status', '-w', 'json', at=name)
            if status.returncode == 0:
                said[name] = json.loads(status.stdout)[0]['Status']
        return said

    def hashes(self, revision: int = 0) -> 'set[tuple[int, int, int]]':
        """Hash, compacted and hashed revision, as the members have them."""
        said = json.loads(self.ctl('endpoint', 'hashkv', '--rev', str(revision), '-w', 'json').stdout)
        return {(one['HashKV']['hash'], one['HashKV']['compact_revision'], one['HashKV']['hash_revision']) for one in said}

    def test_hashes(self) -> None:
        """All members agree, and the hash of a compaction outlives the rows."""
        for i in range(20):
            self.assertEqual(self.ctl('put', f'key{i % 3}', str(i)).returncode, 0)
        self.wait_until(lambda: len(self.hashes()) == 1, 'equal hashes')
        before = self.hashes(15)
        self.assertEqual(len(before), 1)
        self.assertEqual(self.ctl('compact', '15', '--physical').returncode, 0)
        self.assertEqual(self.ctl('compact', '18', '--physical').returncode, 0)
        self.wait_until(lambda: self.hashes(15) == before, 'the hash of the compaction')
        self.wait_for_checks()
        self.assertEqual(self.ctl('alarm', 'list').stdout, '')

    def test_downgrade(self) -> None:
        """It begins, is seen everywhere, and is taken back."""
        self.wait_until(lambda: 'Downgrade validate success, cluster version 3.7' in self.ctl('downgrade', 'validate', '3.6').stdout,
                        'a valid downgrade')
        self.assertIn('etcdserver: invalid downgrade target version', self.ctl('downgrade', 'validate', '3.5').stderr)
        enabled = self.ctl('downgrade', 'enable', '3.6')
        self.assertIn('Downgrade enable success, cluster version 3.7', enabled.stdout, enabled.stderr)
        self.assertIn('etcdserver: cluster has a downgrade job in progress', self.ctl('downgrade', 'enable', '3.6').stderr)
        self.wait_until(lambda: all(one['downgradeInfo'] == {'enabled': True, 'targetVersion': '3.6.0'} and one['storageVersion'] == '3.6.0'
                                    for one in self.statuses().values()), 'the downgrade')
        self.assertIn('Downgrade cancel success, cluster version 3.6', self.ctl('downgrade', 'cancel').stdout)
        self.wait_until(lambda: all(one['downgradeInfo'] == {} and one['storageVersion'] == '3.7.0' for one in self.statuses().values()),
                        'the cancellation')

    def test_rot_in_a_running_follower(self) -> None:
        """One bit flips on a follower's disk. The alarm names the member, the member exits, and the operator can replace it."""
        self.assertEqual(self.ctl('put', 'key', VALUE).returncode, 0)
        statuses = self.statuses()
        leader = next(iter(statuses.values()))['leader']
        victim, status = next((name, one) for name, one in statuses.items() if one['header']['member_id'] != leader)  # type: ignore[index]
        member = status['header']['member_id']  # type: ignore[index]
        store = Path(self.folder) / victim / 'store-1' / 'db'
        self.wait_until(lambda: VALUE.encode() in store.read_bytes(), 'a checkpoint')
        with store.open('r+b') as file:
            os.pwrite(file.fileno(), bytes([VALUE.encode()[0] ^ 4]), store.read_bytes().index(VALUE.encode()))
        begin = time.monotonic()
        self.wait_until(lambda: f'memberID:{member} alarm:CORRUPT' in ' '.join(self.ctl('alarm', 'list').stdout.split()), 'the alarm')
        print(f'found after {time.monotonic() - begin:.1f} s', file=sys.stderr)
        self.wait_until(lambda: self.cluster.dead() == [victim], 'the member to exit')
        self.assertIn('etcdserver: corrupt cluster', self.ctl('put', 'key', 'x').stderr)
        self.assertIn(VALUE, self.ctl('get', 'key').stdout)

        # The procedure of docs/operating/troubleshooting.md, "Corruption".
        self.assertEqual(self.ctl('member', 'remove', f'{member:x}').returncode, 0)
        self.assertEqual(self.ctl('member', 'add', victim, '--peer-urls', self.cluster.peer_url(victim)).returncode, 0)
        (Path(self.folder) / victim).rename(Path(self.folder) / 'kept')
        self.cluster.join(victim)
        self.wait_until(lambda: VALUE in self.ctl('get', 'key', '--consistency=s', at=victim).stdout, 'the new member')
        self.assertIn('alarm:CORRUPT', self.ctl('alarm', 'disarm').stdout)
        self.assertEqual(self.ctl('put', 'key', 'x').returncode, 0)
        self.wait_for_checks()
        self.assertEqual(self.ctl('alarm', 'list').stdout, '')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
