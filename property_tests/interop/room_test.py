#!/usr/bin/python3
"""Quotas that are met, the way out of them, and members that compact by themselves: as an operator meets them, with etcdctl.

usage: room_test.py LOCKSTEPD
"""
import json
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from cluster import Cluster  # noqa: E402  # pylint: disable=wrong-import-position
from etcdctl import wait_for  # noqa: E402  # pylint: disable=wrong-import-position
from member import Member, environment  # noqa: E402  # pylint: disable=wrong-import-position

PROGRAM = str(Path(sys.argv[1]).resolve())
PATIENCE = 30.0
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

    def etcdctl(self, endpoints: str, *arguments: str) -> 'subprocess.CompletedProcess[str]':
        """One call."""
        return subprocess.run(['etcdctl', '--endpoints', endpoints, *arguments], capture_output=True, text=True, timeout=60,
                              env=environment(ETCDCTL_API='3'), check=False)

    def succeed(self, endpoints: str, *arguments: str) -> str:
        """What it says on stdout."""
        said = self.etcdctl(endpoints, *arguments)
        self.assertEqual(said.returncode, 0, said.stderr)
        return said.stdout

    def status(self, endpoints: str) -> dict[str, int]:
        """Of the first member."""
        status: dict[str, int] = json.loads(self.succeed(endpoints, 'endpoint', 'status', '-w', 'json'))[0]['Status']
        return status

    def fill(self, endpoints: str) -> int:
        """Puts one key again and again until that is refused; how often it was not."""
        deadline = time.monotonic() + PATIENCE
        count = 0
        while True:
            said = self.etcdctl(endpoints, 'put', 'key', 'b' * PAGE)
            if said.returncode != 0:
                self.assertIn(NO_SPACE, said.stderr)
                return count
            self.assertLess(time.monotonic(), deadline, f'{count} puts were taken')
            count += 1

    def make_room(self, endpoints: str) -> None:
        """As etcd's documentation says."""
        revision = int(self.status(endpoints)['header']['revision'])  # type: ignore[index]
        self.succeed(endpoints, 'compact', str(revision))
        self.assertIn('Finished defragmenting etcd member', self.succeed(endpoints, 'defrag'))
        self.succeed(endpoints, 'alarm', 'disarm')
        self.assertEqual(self.succeed(endpoints, 'alarm', 'list'), '')

    def test_a_quota_is_met_and_the_way_out_is_that_of_etcd(self) -> None:
        """Twice, since nothing may be left of the first time."""
        member = self.member(f'--quota-backend-bytes={QUOTA}')
        self.succeed(member.client_url, 'put', 'small', 'x')
        for _ in range(2):
            self.assertGreater(self.fill(member.client_url), 0)
            self.assertIn('alarm:NOSPACE', self.succeed(member.client_url, 'alarm', 'list'))
            self.assertIn(NO_SPACE, self.etcdctl(member.client_url, 'put', 'small', 'y').stderr)
            self.make_room(member.client_url)
            self.succeed(member.client_url, 'put', 'small', 'z')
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
                self.assertIn(NO_SPACE, self.etcdctl(cluster.client_url(name), 'put', 'small', 'x').stderr)
            self.make_room(cluster.endpoints)
            for name in cluster.names:
                self.succeed(cluster.client_url(name), 'put', 'small', name)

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
        self.succeed(member.client_url, 'put', 'key', 'first')
        self.succeed(member.client_url, 'put', 'key', 'second')
        deadline = time.monotonic() + PATIENCE
        while 'required revision has been compacted' not in self.etcdctl(member.client_url, 'get', 'key', '--rev=2').stderr:
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.2)
        self.assertIn('second', self.succeed(member.client_url, 'get', 'key'))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
