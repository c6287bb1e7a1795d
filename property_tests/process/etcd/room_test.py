#!/usr/bin/python3
"""Quotas that are met, the way out of them, and members that compact by themselves: as an operator meets them, with etcdctl.

usage: room_test.py LOCKSTEPD
"""
import json
import sys
import tempfile
import unittest
from pathlib import Path

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import etcdctl, run_etcdctl, wait_for
from property_tests.support.member import Member, wait_until

PROGRAM = str(Path(sys.argv[1]).resolve())
PAGE = 4096
QUOTA = 13 * PAGE  # that of etcd's own tests
NO_SPACE = 'etcdserver: mvcc: database space exceeded'


class RoomTest(unittest.TestCase):
    """With members of its own."""

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def member(self, *flags: str) -> Member:
        """One that runs until the test ends."""
        member: Member = self.enterContext(Member(PROGRAM, str(self.folder / 'data'), flags=flags))
        return member

    def status(self, endpoints: str) -> dict[str, int]:
        """Of the first member."""
        status: dict[str, int] = json.loads(etcdctl(endpoints, 'endpoint', 'status', '-w', 'json'))[0]['Status']
        return status

    def fill(self, endpoints: str) -> int:
        """Puts one key again and again until that is refused; how often it was not."""
        count = 0

        def is_refused() -> bool:
            nonlocal count
            said = run_etcdctl(endpoints, 'put', 'key', 'b' * PAGE)
            if said.returncode == 0:
                count += 1
            else:
                self.assertIn(NO_SPACE, said.stderr)
            return said.returncode != 0

        wait_until(is_refused, 'a refused put', interval=0, details=lambda: f'{count} puts were taken')
        return count

    def make_room(self, endpoints: str) -> None:
        """As etcd's documentation says."""
        revision = int(self.status(endpoints)['header']['revision'])  # type: ignore[index]
        etcdctl(endpoints, 'compact', str(revision))
        self.assertIn('Finished defragmenting etcd member', etcdctl(endpoints, 'defrag'))
        etcdctl(endpoints, 'alarm', 'disarm')
        self.assertEqual(etcdctl(endpoints, 'alarm', 'list'), '')

    def test_a_quota_is_met_and_the_way_out_is_that_of_etcd(self) -> None:
        """Twice, since nothing may be left of the first time."""
        member = self.member(f'--quota-backend-bytes={QUOTA}')
        etcdctl(member.client_url, 'put', 'small', 'x')
        for _ in range(2):
            self.assertGreater(self.fill(member.client_url), 0)
            self.assertIn('alarm:NOSPACE', etcdctl(member.client_url, 'alarm', 'list'))
            self.assertIn(NO_SPACE, run_etcdctl(member.client_url, 'put', 'small', 'y').stderr)
            self.make_room(member.client_url)
            etcdctl(member.client_url, 'put', 'small', 'z')
        messages = [line['msg'] for line in member.log()]
        self.assertIn('starting defragment', messages)
        self.assertIn('finished defragment', messages)

    def test_three_members_stop_and_go_on_together(self) -> None:
        """A member that has reached its quota."""
        flags = [f'--quota-backend-bytes={QUOTA}']
        with Cluster(PROGRAM, str(self.folder), 3, flags=flags) as cluster:
            wait_for(cluster)
            one = cluster.client_url('m0')
            self.fill(one)
            for name in cluster.names:
                self.assertIn(NO_SPACE, run_etcdctl(cluster.client_url(name), 'put', 'small', 'x').stderr)
            self.make_room(cluster.endpoints)
            for name in cluster.names:
                etcdctl(cluster.client_url(name), 'put', 'small', name)

    def test_status_tells_sizes_and_the_quota(self) -> None:
        """The default quota."""
        for said, quota in (('', 2 << 30), ('0', 2 << 30), ('9000000000', 9_000_000_000)):
            flags = [f'--quota-backend-bytes={said}'] if said else []
            with Member(PROGRAM, str(self.folder / 'status'), flags=flags) as member:
                status = self.status(member.client_url)
                self.assertLessEqual(status['dbSizeInUse'], status['dbSize'])
                if 'dbSizeQuota' in status:  # older clients do not show it
                    self.assertEqual(status['dbSizeQuota'], quota)
                warnings = [line['msg'] for line in member.log() if line['level'] == 'warn']
                self.assertEqual('quota exceeds the maximum value' in warnings, quota > 8 << 30)

    def test_the_leader_compacts_by_itself(self) -> None:
        """What is older than a few seconds goes."""
        member = self.member('--auto-compaction-retention=2s')
        etcdctl(member.client_url, 'put', 'key', 'first')
        etcdctl(member.client_url, 'put', 'key', 'second')
        wait_until(lambda: 'required revision has been compacted' in run_etcdctl(member.client_url, 'get', 'key', '--rev=2').stderr,
                   'the compaction', interval=0.2)
        self.assertIn('second', etcdctl(member.client_url, 'get', 'key'))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
