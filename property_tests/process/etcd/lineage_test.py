#!/usr/bin/python3
"""Histories with the same IDs: an emptied first member, restored members and members that are left over. The tests follow each advice.

usage: lineage_test.py LOCKSTEPD LOCKSTEP
"""
import contextlib
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import etcdctl, retry_etcdctl
from property_tests.support.forms import slow
from property_tests.support.member import READY, WAIT_SECONDS_MAX

LOCKSTEPD, LOCKSTEP = sys.argv[1:3]
FLAGS = ['--election-timeout', '500', '--heartbeat-interval', '50', '--strict-reconfig-check=false']


class LineageTest(unittest.TestCase):
    def found(self, size: int) -> None:
        """Starts a cluster, and stores the key `k`."""
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.cluster = Cluster(LOCKSTEPD, str(self.folder), size, flags=FLAGS)
        self.cluster.initial = {name: list(self.cluster.names) for name in self.cluster.names}
        stack.enter_context(self.cluster)
        self.cluster.wait_until_ready()
        self.put('m0', 'first')

    def put(self, name: str, value: str) -> None:
        retry_etcdctl(self.cluster.client_url(name), 'put', 'k', value)

    def get(self, name: str) -> str:
        return retry_etcdctl(self.cluster.client_url(name), 'get', 'k', '--print-value-only').strip()

    def add(self, name: str, through: str) -> None:
        retry_etcdctl(self.cluster.client_url(through), 'member', 'add', name, '--peer-urls', self.cluster.peer_url(name))
        self.cluster.initial[name] = list(self.cluster.names)
        self.cluster.join(name)
        self.cluster.wait_until_ready(name)

    def empty(self, name: str) -> None:
        self.cluster.kill(name)
        shutil.rmtree(self.folder / name)

    def replace(self, name: str, through: str) -> None:
        """Removes the member from the cluster, deletes its data directory and adds it again."""
        members = [line.split(', ') for line in retry_etcdctl(self.cluster.client_url(through), 'member', 'list').splitlines()]
        member_id = next(fields[0] for fields in members if fields[3] == self.cluster.peer_url(name))
        retry_etcdctl(self.cluster.client_url(through), 'member', 'remove', member_id)
        self.empty(name)
        self.add(name, through)

    def restore(self, name: str) -> None:
        """Restores the backup with the member's usual flags, and starts it."""
        self.empty(name)
        members = ','.join(f'{one}={self.cluster.peer_url(one)}' for one in self.cluster.names)
        subprocess.run([LOCKSTEP, 'snapshot', 'restore', self.folder / 'backup.db', '--name', name, '--data-dir', self.folder / name,
                        '--initial-cluster', members, '--initial-cluster-token', 'test',
                        '--initial-advertise-peer-urls', self.cluster.peer_url(name)], check=True, capture_output=True)
        self.cluster.start(name)

    def assert_exits_with(self, name: str, text: str) -> None:
        process = self.cluster.processes[name]
        self.assertEqual(process.wait(WAIT_SECONDS_MAX), 1, process.output())
        self.assertIn(text, process.output())

    def grow_and_empty_the_first_member(self) -> None:
        """As under kubeadm, the first member's flags list only itself."""
        self.found(1)
        for name in ('m1', 'm2'):
            self.cluster.expect(name)
            self.add(name, 'm0')
        self.empty('m0')
        self.put('m1', 'second')
        self.cluster.start('m0')
        self.assert_exits_with('m0', 'this member founded a cluster alone')

    def test_an_emptied_first_member_stops_and_stays_stopped(self) -> None:
        self.grow_and_empty_the_first_member()
        self.cluster.start('m0')
        self.assert_exits_with('m0', 'this member founded a cluster alone')
        self.assertNotIn(READY, self.cluster.processes['m0'].output())
        self.replace('m0', 'm1')
        self.assertEqual(self.get('m0'), 'second')

    @slow
    def test_an_operator_can_keep_the_second_history(self) -> None:
        self.grow_and_empty_the_first_member()
        self.cluster.flags = FLAGS + ['--force-new-cluster']
        self.cluster.start('m0')
        self.put('m0', 'own')
        self.cluster.kill('m0')
        self.cluster.flags = FLAGS
        self.cluster.start('m0')
        self.cluster.processes['m0'].wait_for_log('belong to different histories')
        self.assertEqual([self.get('m0'), self.get('m1')], ['own', 'second'])

    def test_members_are_restored_one_by_one(self) -> None:
        self.found(3)
        etcdctl(self.cluster.client_url('m0'), 'snapshot', 'save', self.folder / 'backup.db')
        for name in self.cluster.names:
            self.put(name, 'second')

        self.restore('m0')
        self.cluster.processes['m0'].wait_for_log('in which it has run before')
        self.put('m1', 'third')
        self.assertEqual(etcdctl(self.cluster.client_url('m1'), 'alarm', 'list'), '')
        self.assertNotIn(READY, self.cluster.processes['m0'].output())

        self.restore('m1')
        self.assertEqual([self.get('m0'), self.get('m1')], ['first', 'first'])
        self.assert_exits_with('m2', '2 of 3 voters belong to another history')

        self.restore('m2')
        self.assertEqual(self.get('m2'), 'first')
        self.assertEqual(etcdctl(self.cluster.client_url('m2'), 'alarm', 'list'), '')

    def test_a_member_of_an_earlier_history_stops_and_can_be_replaced(self) -> None:
        self.found(3)
        for name in self.cluster.names:
            self.cluster.kill(name)
        for name in ('m0', 'm1'):
            self.empty(name)
            self.cluster.start(name)
        self.put('m0', 'second')
        self.cluster.start('m2')
        self.assert_exits_with('m2', '2 of 3 voters belong to another history')
        self.replace('m2', 'm0')
        self.assertEqual(self.get('m2'), 'second')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
