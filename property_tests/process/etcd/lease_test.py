#!/usr/bin/python3
"""Leases of unmodified clients, against real members: Debian's etcdctl and python3-etcd3, alone and while a leader is killed.

usage: lease_test.py LOCKSTEPD
"""
import os
import shutil
import sys
import tempfile
import unittest

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import Lines, etcdctl, etcdctl_error, leader_of, start_etcdctl, start_watch, wait_for
from property_tests.support.forms import slow
from property_tests.support.member import Member

PROGRAM = os.path.abspath(sys.argv[1])


def grant(endpoint, seconds):
    """Its id, as etcdctl writes ids."""
    words = etcdctl(endpoint, 'lease', 'grant', str(seconds)).split()
    assert words[0] == 'lease' and words[2:] == ['granted', 'with', f'TTL({seconds}s)'], words
    return words[1]


class Etcdctl(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.mkdtemp()
        cls.addClassCleanup(shutil.rmtree, folder, True)
        cls.member = Member(PROGRAM, os.path.join(folder, 'data')).start()
        cls.addClassCleanup(cls.member.__exit__)
        cls.endpoint = cls.member.client_url

    def test_from_grant_to_revoke(self):
        lease, other = grant(self.endpoint, 500), grant(self.endpoint, 1000)
        listed = etcdctl(self.endpoint, 'lease', 'list').split()
        self.assertLess(listed.index(lease), listed.index(other))  # the first to run out comes first
        etcdctl(self.endpoint, 'put', 'revoked/b', '1', '--lease', lease)
        etcdctl(self.endpoint, 'put', 'revoked/a', '1', '--lease', lease)
        etcdctl(self.endpoint, 'put', 'revoked/c', '1', '--lease', lease)
        etcdctl(self.endpoint, 'put', 'revoked/c', '2', '--lease', other)
        lives = rf'^lease {lease} granted with TTL\(500s\), remaining\(4\d\ds\)'
        self.assertRegex(etcdctl(self.endpoint, 'lease', 'timetolive', lease), lives + '\n$')
        self.assertRegex(etcdctl(self.endpoint, 'lease', 'timetolive', '--keys', lease), lives + r', attached keys\(\[revoked/[ab] revoked/[ab]\]\)\n$')
        self.assertEqual(etcdctl(self.endpoint, 'lease', 'keep-alive', '--once', lease), f'lease {lease} keepalived with TTL(500)\n')
        self.assertEqual(etcdctl(self.endpoint, 'lease', 'revoke', lease), f'lease {lease} revoked\n')
        self.assertEqual(etcdctl(self.endpoint, 'get', '--prefix', 'revoked/'), 'revoked/c\n2\n')
        self.assertEqual(etcdctl(self.endpoint, 'lease', 'timetolive', lease), f'lease {lease} already expired\n')
        self.assertNotIn(lease, etcdctl(self.endpoint, 'lease', 'list'))
        for arguments in (('lease', 'revoke', lease), ('lease', 'keep-alive', '--once', lease), ('put', 'k', 'v', '--lease', lease)):
            self.assertIn('requested lease not found', etcdctl_error(self.endpoint, *arguments))

    @slow
    def test_what_is_kept_alive_stays_and_then_runs_out(self):
        lease = grant(self.endpoint, 3)
        with start_etcdctl(self.endpoint, 'lease', 'keep-alive', lease) as kept, \
             start_watch(self.endpoint, '--prefix', 'short/', '--rev', '1') as told:
            self.assertEqual(kept.take(1), [f'lease {lease} keepalived with TTL(3)'])
            etcdctl(self.endpoint, 'put', 'short/b', '1', '--lease', lease)
            etcdctl(self.endpoint, 'put', 'short/a', '1', '--lease', lease)
            self.assertEqual(told.take(6), ['PUT', 'short/b', '1', 'PUT', 'short/a', '1'])
            kept.take(4)  # one comes in a third of the time, so without them it would be over
            self.assertTrue(told.is_silent())
            kept.interrupt()
            self.assertEqual(told.take(6), ['DELETE', 'short/a', '', 'DELETE', 'short/b', ''])
        self.assertEqual(etcdctl(self.endpoint, 'lease', 'timetolive', lease), f'lease {lease} already expired\n')


class Python(unittest.TestCase):
    """With Debian's interpreter, whose package it is."""

    # Says a word when something has happened, and waits for a line before it goes on.
    PROGRAM = '''
import sys, etcd3
from property_tests.support.member import retry
def until(call):
    return retry(call, 'a leader', etcd3.exceptions.Etcd3Exception, interval=0)

def say(*words):
    print(*words, flush=True)
    sys.stdin.readline()

one, other = (etcd3.client(host='127.0.0.1', port=int(port), timeout=10) for port in sys.argv[1:])
lease = one.lease(4)
one.put('leased/key', 'here', lease)
lock = one.lock('shared', ttl=60)
say('holds', lock.acquire(timeout=5))
say('renewed', until(lease.refresh)[0].TTL, lease.granted_ttl, lease.keys)
waiting = other.lock('shared', ttl=60)
say('still holds', until(lock.is_acquired), until(lock.refresh)[0].TTL, until(waiting.is_acquired))
say('released', lock.release(), waiting.acquire(timeout=5), lock.is_acquired())
'''

    def test_leases_and_locks_outlive_a_leader(self):
        __import__('etcd3')  # without it, the test counts as skipped
        with tempfile.TemporaryDirectory() as folder, Cluster(PROGRAM, folder, 3) as cluster:
            wait_for(cluster)
            leader = leader_of(cluster)
            ports = [str(cluster.client_ports[name]) for name in cluster.names if name != leader]
            with Lines(sys.executable, '-c', self.PROGRAM, *ports) as client, \
                 start_watch(cluster.endpoints, '--prefix', 'leased/', '--rev', '1') as told:
                self.assertEqual(client.take(1), ['holds True'])
                cluster.kill(leader)  # at once: the lease is a short one
                self.assertEqual(told.take(3), ['PUT', 'leased/key', 'here'])
                client.say('\n')
                self.assertEqual(client.take(1), ["renewed 4 4 [b'leased/key']"])
                self.assertTrue(told.is_silent())
                client.say('\n')
                self.assertEqual(client.take(1), ['still holds True 60 False'])
                client.say('\n')
                self.assertEqual(client.take(1), ['released True True False'])
                self.assertEqual(told.take(3), ['DELETE', 'leased/key', ''])  # nobody renews it any more


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=1)
