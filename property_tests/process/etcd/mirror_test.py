#!/usr/bin/python3
"""Debian's `etcdctl make-mirror` from one cluster to another: ours to ours, and where there is a real etcd, from and to that.

usage: mirror_test.py LOCKSTEPD [ETCD]
"""
import os
import sys
import tempfile
import unittest

from property_tests.support.etcdctl import etcdctl, start_etcdctl, start_watch
from property_tests.support.member import Member

OURS = os.path.abspath(sys.argv[1])
ETCD = os.path.abspath(sys.argv[2]) if len(sys.argv) > 2 else None


class Mirror(unittest.TestCase):
    def test_ours_to_ours(self):
        self.mirror(OURS, OURS)

    @unittest.skipUnless(ETCD, 'no etcd')
    def test_ours_to_etcd(self):
        self.mirror(OURS, ETCD)

    @unittest.skipUnless(ETCD, 'no etcd')
    def test_etcd_to_ours(self):
        self.mirror(ETCD, OURS)

    def mirror(self, source_program, target_program):
        with tempfile.TemporaryDirectory() as folder, Member(source_program, os.path.join(folder, 'source')) as source, \
             Member(target_program, os.path.join(folder, 'target')) as target, start_watch(target.client_url, '', '--prefix', '--rev', '1') as told:
            lease = etcdctl(source.client_url, 'lease', 'grant', '600').split()[1]
            for key, more in (('c', ['--lease', lease]), ('b', []), ('a', ['--lease', lease]), ('gone', [])):
                etcdctl(source.client_url, 'put', key, 'old', *more)
            etcdctl(source.client_url, 'del', 'gone')
            with start_etcdctl(source.client_url, 'make-mirror', f'127.0.0.1:{target.client_port}'):
                # What was there, in the order of keys; then what happens.
                self.assertEqual(told.take(9), ['PUT', 'a', 'old', 'PUT', 'b', 'old', 'PUT', 'c', 'old'])
                etcdctl(source.client_url, 'put', 'b', 'new')
                etcdctl(source.client_url, 'lease', 'revoke', lease)
                etcdctl(source.client_url, 'put', 'd', 'last')
                self.assertEqual(told.take(12), ['PUT', 'b', 'new', 'DELETE', 'a', '', 'DELETE', 'c', '', 'PUT', 'd', 'last'])
            everything = [etcdctl(url, 'get', '', '--prefix') for url in (source.client_url, target.client_url)]
            self.assertEqual(everything, ['b\nnew\nd\nlast\n'] * 2)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
