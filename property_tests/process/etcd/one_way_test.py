#!/usr/bin/python3
"""Real members of which one has moved: it dials the others, but they cannot reach its peer URL.

usage: one_way_test.py LOCKSTEPD

It serves all the same, also when it leads, and its log and theirs say what is wrong. Once the cluster knows the new URL all is as before.
"""
import json
import os
import shutil
import signal
import sys
import tempfile
import unittest

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import PATIENCE, etcdctl, leader_of, wait_for
from property_tests.support.member import free_port, retry, wait_until

LOCKSTEPD = os.path.abspath(sys.argv[1])
MOVED = 'm2'


class OneWayTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)

    def has_logged(self, name: str, words: str) -> bool:
        with open(os.path.join(self.folder, name + '.log'), encoding='utf-8', errors='replace') as log:
            return words in log.read()

    def move(self, cluster: Cluster) -> None:
        """It comes back on another port, and the cluster knows the old one."""
        cluster.advertised_ports = dict(cluster.peer_ports)
        cluster.processes[MOVED].send_signal(signal.SIGTERM)
        cluster.processes[MOVED].wait(PATIENCE)
        cluster.peer_ports[MOVED] = free_port()
        cluster.start(MOVED)

    def test_a_member_that_has_moved_serves_and_leads(self) -> None:
        with Cluster(LOCKSTEPD, self.folder, 3) as cluster:
            wait_for(cluster)
            endpoint = {name: f'127.0.0.1:{cluster.client_ports[name]}' for name in cluster.names}
            for name in cluster.names:
                retry(lambda: self.assertEqual(etcdctl(endpoint[name], 'get', 'k'), ''), f'{name} to serve')
            self.move(cluster)
            retry(lambda: self.assertEqual(etcdctl(endpoint[MOVED], 'put', 'a', '1'), 'OK\n'), 'the member that has moved to serve')
            status = json.loads(etcdctl(endpoint[MOVED], 'endpoint', 'status', '-w', 'json'))[0]['Status']
            moved = f"{status['header']['member_id']:x}"
            if leader_of(cluster) != MOVED:
                etcdctl(endpoint[leader_of(cluster)], 'move-leader', moved)
            retry(lambda: self.assertEqual(leader_of(cluster), MOVED), 'the member that has moved to lead')
            # What others pass on to the leader: writes, renewals, and changes of the group.
            for name in cluster.names:
                self.assertEqual(etcdctl(endpoint[name], 'put', name, 'x' * 100_000), 'OK\n')
                lease = etcdctl(endpoint[name], 'lease', 'grant', '60').split()[1]
                self.assertIn('keepalived', etcdctl(endpoint[name], 'lease', 'keep-alive', '--once', lease))
                self.assertIn('remaining', etcdctl(endpoint[name], 'lease', 'timetolive', lease))
            wait_until(lambda: self.has_logged('m0', 'is unreachable at its peer URL'), 'the warning of the other members')
            wait_until(lambda: self.has_logged(MOVED, 'no peer can connect to this member'), 'its own warning')
            etcdctl(endpoint['m0'], 'member', 'update', moved, f'--peer-urls=http://127.0.0.1:{cluster.peer_ports[MOVED]}')
            wait_until(lambda: self.has_logged('m0', 'all running members can reach each other at their peer URLs'),
                       'the use of the new URL')
            for name in cluster.names:
                self.assertEqual(etcdctl(endpoint[name], 'get', 'a', '--print-value-only'), '1\n')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
