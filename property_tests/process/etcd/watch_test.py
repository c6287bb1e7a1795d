#!/usr/bin/python3
"""Watches of unmodified clients, against real members: Debian's etcdctl and python3-etcd3, alone and while a leader is killed.

usage: watch_test.py LOCKSTEPD
"""
import os
import shutil
import sys
import tempfile
import unittest

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import Lines, etcdctl, leader_of, start_watch, wait_for
from property_tests.support.member import Member, metric, wait_until

PROGRAM = os.path.abspath(sys.argv[1])


def wait_for_watchers(count, *urls):
    wait_until(lambda: sum(metric(url, 'etcd_debugging_mvcc_watcher_total') for url in urls) == count, f'{count} watchers')


class Etcdctl(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.mkdtemp()
        cls.addClassCleanup(shutil.rmtree, folder, True)
        cls.member = Member(PROGRAM, os.path.join(folder, 'data')).start()
        cls.addClassCleanup(cls.member.__exit__)
        cls.endpoint = cls.member.client_url

    def setUp(self):
        wait_for_watchers(0, self.endpoint)

    def watch(self, *arguments, stdin=None):
        return start_watch(self.endpoint, *arguments, stdin=stdin)

    def test_from_a_revision_with_what_was_before(self):
        etcdctl(self.endpoint, 'put', 'history', '1')
        revision = etcdctl(self.endpoint, 'get', 'history', '-w', 'fields').split('"Revision" : ')[1].split()[0]
        etcdctl(self.endpoint, 'put', 'history', '2')
        etcdctl(self.endpoint, 'del', 'history')
        with self.watch('history', '--rev', revision, '--prev-kv') as watch:
            self.assertEqual(watch.take(3 + 5 + 5),
                             ['PUT', 'history', '1', 'PUT', 'history', '1', 'history', '2', 'DELETE', 'history', '2', 'history', ''])

    def test_a_prefix(self):
        etcdctl(self.endpoint, 'put', 'prefix/old', '0')
        with self.watch('prefix/', '--prefix', '-w', 'simple') as watch:
            wait_for_watchers(1, self.endpoint)
            etcdctl(self.endpoint, 'put', 'prefix/a', '1')
            etcdctl(self.endpoint, 'put', 'other', '2')
            etcdctl(self.endpoint, 'del', 'prefix/a')
            self.assertEqual(watch.take(6), ['PUT', 'prefix/a', '1', 'DELETE', 'prefix/a', ''])

    def test_interactive(self):
        with self.watch('-i', stdin='watch a1\nwatch --prefix b\nprogress\n') as watch:
            self.assertTrue(watch.take(1)[0].startswith('progress notify: '))
            watch.say('watch c\n')
            wait_for_watchers(3, self.endpoint)
            for key in ('a1', 'bb', 'x', 'c'):
                etcdctl(self.endpoint, 'put', key, 'v')
            told = []
            while len(told) < 9:
                told += [line for line in watch.take(1) if not line.startswith('progress')]
            self.assertEqual(told, ['PUT', 'a1', 'v', 'PUT', 'bb', 'v', 'PUT', 'c', 'v'])

    def test_what_is_compacted(self):
        for value in range(5):
            etcdctl(self.endpoint, 'put', 'compacted', str(value))
        revision = etcdctl(self.endpoint, 'get', 'compacted', '-w', 'fields').split('"Revision" : ')[1].split()[0]
        etcdctl(self.endpoint, 'compact', revision)
        with self.watch('compacted', '--rev', '2') as watch:
            self.assertIn('required revision has been compacted', ' '.join(watch.take(1)))


class Python(unittest.TestCase):
    """With Debian's interpreter, whose package it is."""

    PROGRAM = '''
import queue, sys, etcd3
client = etcd3.client(host='127.0.0.1', port=int(sys.argv[1]), timeout=20)
told = queue.Queue()
client.add_watch_prefix_callback('p/', lambda response: [told.put(event) for event in response.events])
print('ready', flush=True)
for _ in range(int(sys.argv[2])):
    event = told.get(timeout=60)
    print(type(event).__name__, event.key.decode(), event.value.decode(), flush=True)
'''

    def test_a_watcher_outlives_a_leader(self):
        __import__('etcd3')  # without it, the test counts as skipped
        with tempfile.TemporaryDirectory() as folder, Cluster(PROGRAM, folder, 3) as cluster:
            wait_for(cluster)
            leader = leader_of(cluster)
            follower = next(name for name in cluster.names if name != leader)
            port = cluster.client_ports[follower]
            with Lines(sys.executable, '-c', self.PROGRAM, str(port), '4') as watch, \
                 start_watch(cluster.endpoints, '--prefix', 'p/') as other:
                self.assertEqual(watch.take(1), ['ready'])
                wait_for_watchers(2, *map(cluster.client_url, cluster.names))
                etcdctl(cluster.endpoints, 'put', 'p/1', 'a')
                etcdctl(cluster.endpoints, 'del', 'p/1')
                self.assertEqual(watch.take(2), ['PutEvent p/1 a', 'DeleteEvent p/1 '])
                cluster.kill(leader)
                wait_for(cluster)
                etcdctl(cluster.endpoints, 'put', 'p/2', 'b')
                etcdctl(cluster.endpoints, 'put', 'p/3', 'c')
                self.assertEqual(watch.take(2), ['PutEvent p/2 b', 'PutEvent p/3 c'])
                self.assertEqual(other.take(12), ['PUT', 'p/1', 'a', 'DELETE', 'p/1', '', 'PUT', 'p/2', 'b', 'PUT', 'p/3', 'c'])


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=1)
