#!/usr/bin/python3
"""Three real members become five and three again under load, with etcdctl, and one that lost its disk is replaced.

usage: membership_test.py LOCKSTEP LOCKSTEPD|ETCD [SECONDS]

As etcd's documentation describes it: a learner is added, started and promoted; a voter is added and started; peer URLs are changed; members
are removed, stop by themselves and are not let in again; a member whose data directory is gone is removed and added anew. `lockstep drive`
judges the history of the clients of the first three. Skipped without etcdctl.
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

from property_tests.support.cluster import Cluster, Drive
from property_tests.support.etcdctl import etcdctl, etcdctl_error, retry_etcdctl
from property_tests.support.member import free_port, wait_until

LOCKSTEP, PROGRAM = (os.path.abspath(path) for path in sys.argv[1:3])
SECONDS = int(sys.argv[3]) if len(sys.argv) > 3 else 35
COMMAND_TIMEOUT = '--command-timeout=8s'


class MembershipTest(unittest.TestCase):
    def retried(self, *words, endpoints=None):
        """Until it is let through: a learner has to catch up first, a new voter to be connected."""
        return retry_etcdctl(endpoints or self.cluster.endpoints, COMMAND_TIMEOUT, *words)

    def refused(self, text, *words):
        """While a member is new the cluster is not healthy enough to look further."""
        def final_error():
            said = etcdctl_error(self.first, COMMAND_TIMEOUT, *words)
            return 'unhealthy cluster' not in said and said

        self.assertIn(text, wait_until(final_error, 'a healthy cluster', interval=0.3))

    def members(self):
        """name: (id, is a learner, has started)"""
        answer = json.loads(etcdctl(self.first, COMMAND_TIMEOUT, 'member', 'list', '-w', 'json'))
        return {member.get('name') or member['peerURLs'][0]: (f'{member["ID"]:x}', member.get('isLearner', False), 'name' in member)
                for member in answer['members']}

    def promoted(self, name):
        """Etcd 3.4 answers when its leader has done it, and lists what the member that is asked has applied."""
        wait_until(lambda: not self.members()[name][1], f'the promotion of {name}', 10)
        self.assertEqual(self.members()[name][1:], (False, True))

    def ends(self, name):
        """By itself."""
        try:
            self.cluster.processes[name].wait(30)
        except subprocess.TimeoutExpired:
            self.fail(f'{name} goes on:\n' + self.cluster.last_words(name))

    def remove(self, name):
        self.retried('member', 'remove', self.members()[name][0], endpoints=self.first)
        self.assertNotIn(name, self.members())
        self.ends(name)
        self.cluster.start(name)
        self.ends(name)  # it is told so again
        self.assertIn('removed', self.cluster.last_words(name, 500))

    def grow(self):
        cluster = self.cluster
        cluster.expect('m3')
        self.retried('member', 'add', 'm3', '--learner', f'--peer-urls={cluster.peer_url("m3")}', endpoints=self.first)
        self.assertEqual(self.members()[cluster.peer_url('m3')][1:], (True, False))
        cluster.join('m3')
        cluster.wait_until_ready('m3')
        # What a learner serves.
        learner = f'127.0.0.1:{cluster.client_ports["m3"]}'
        self.assertIn('rpc not supported for learner', etcdctl_error(learner, COMMAND_TIMEOUT, 'get', 'k'))
        self.retried('get', 'k', '--consistency=s', endpoints=learner)
        self.retried('member', 'promote', self.members()['m3'][0], endpoints=self.first)
        self.promoted('m3')
        self.retried('get', 'k', endpoints=learner)
        self.refused('can only promote a learner member', 'member', 'promote', self.members()['m3'][0])

        cluster.expect('m4')
        self.retried('member', 'add', 'm4', f'--peer-urls={cluster.peer_url("m4")}', endpoints=self.first)
        cluster.join('m4')
        cluster.wait_until_ready('m4')
        self.retried('endpoint', 'health')
        self.assertEqual({name for name, (_, is_learner, has_started) in self.members().items() if has_started and not is_learner},
                         set(cluster.names))
        self.refused('Peer URLs already exists', 'member', 'add', 'm5', f'--peer-urls={cluster.peer_url("m4")}')

    def move(self, name):
        """To another peer port."""
        self.cluster.kill(name)
        self.cluster.peer_ports[name] = free_port()
        self.retried('member', 'update', self.members()[name][0], f'--peer-urls={self.cluster.peer_url(name)}', endpoints=self.first)
        self.cluster.start(name)
        self.cluster.wait_until_ready(name)
        self.retried('get', 'k', endpoints=f'127.0.0.1:{self.cluster.client_ports[name]}')

    def replace(self, name):
        """Its disk is gone."""
        self.cluster.kill(name)
        shutil.rmtree(os.path.join(self.cluster.directory, name))
        self.retried('member', 'remove', self.members()[name][0], endpoints=self.first)
        self.retried('member', 'add', name, f'--peer-urls={self.cluster.peer_url(name)}', endpoints=self.first)
        self.cluster.initial[name] = ['m0', 'm1', 'm2']
        self.cluster.join(name)
        self.cluster.wait_until_ready(name)
        self.retried('get', 'k', endpoints=f'127.0.0.1:{self.cluster.client_ports[name]}')

    @unittest.skipIf(shutil.which('etcdctl') is None, 'no etcdctl')
    def test_to_five_and_back_under_load(self):
        folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, folder, True)
        with Cluster(PROGRAM, folder, 3) as cluster:
            self.cluster = cluster
            self.first = cluster.endpoints
            cluster.wait_until_ready()
            drive = Drive(LOCKSTEP, cluster.endpoints, os.path.join(folder, 'history'), SECONDS)
            self.grow()
            self.move('m4')
            self.remove('m4')
            self.remove('m3')
            self.replace('m1')
            self.assertEqual(set(self.members()), {'m0', 'm1', 'm2'})
            took = time.monotonic() - drive.begin
            self.assertLess(took, SECONDS, 'the load should have lasted until here')
            code, out, err = drive.finish(180)
        self.assertEqual(code, 0, out + err)
        report = json.loads(out)
        print(f'{took:.1f} s;', json.dumps({key: report[key] for key in report if key not in ('notes',)}), file=sys.stderr)
        self.assertTrue(report['check']['strictly_serializable'])
        self.assertGreater(report['check']['acknowledged'], 1000)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
