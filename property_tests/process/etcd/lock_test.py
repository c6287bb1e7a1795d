#!/usr/bin/python3
"""Locks and elections against a real member: Debian's etcdctl, which keeps the queue by itself, and the services Lock and Election, which
have to stand in the same one.

usage: lock_test.py LOCKSTEPD
"""
import importlib
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

import grpc

from property_tests import ROOT
from property_tests.support.etcdctl import PATIENCE, etcdctl, start_etcdctl, start_watch
from property_tests.support.member import Member

PROGRAM = os.path.abspath(sys.argv[1])


def messages(folder, *names):
    """The modules of core/api/NAME.proto, made in the folder."""
    needed = [f'core/api/{name}.proto' for name in ('header', 'mvcc', *names)]
    subprocess.run(['protoc', '-I', ROOT, '--python_out', folder, *needed], check=True)
    sys.path.insert(0, folder)
    return [importlib.import_module(f'core.api.{name}_pb2') for name in names]


class Queues(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.mkdtemp()
        cls.addClassCleanup(shutil.rmtree, cls.folder, True)
        cls.lock, cls.election = messages(cls.folder, 'lock', 'election')
        cls.member = Member(PROGRAM, os.path.join(cls.folder, 'data')).start()
        cls.addClassCleanup(cls.member.__exit__)
        cls.endpoint = cls.member.client_url
        cls.gates = {}
        cls.channel = grpc.insecure_channel(f'127.0.0.1:{cls.member.client_port}')
        cls.addClassCleanup(cls.channel.close)

    def call(self, module, service, method, **fields):
        """A call under way."""
        request, response = getattr(module, f'{method}Request'), getattr(module, f'{method}Response')
        ask = self.channel.unary_unary(f'/{service}/{method}', request.SerializeToString, response.FromString)
        return ask.future(request(**fields), timeout=2 * PATIENCE)

    def next_in(self, told):
        """Waits until one more stands in the queue; his key."""
        what, key, _ = told.take(3)
        self.assertEqual(what, 'PUT')
        return key

    def grant(self):
        return int(etcdctl(self.endpoint, 'lease', 'grant', '600').split()[1], 16)

    def command(self, name, code):
        """Runs one under the lock: it says its key, and ends when it is let go, or after a minute."""
        gate = os.path.join(self.folder, name)
        os.mkfifo(gate)
        self.gates[name] = os.open(gate, os.O_RDWR)  # so that neither side waits for the other to open it
        self.addCleanup(os.close, self.gates[name])
        script = f'echo "$ETCD_LOCK_KEY"; exec >/dev/null 2>&1; timeout 60 head -n 1 {gate}; exit {code}'
        return start_etcdctl(self.endpoint, 'lock', 'command', '--', 'sh', '-c', script)

    def let_go(self, name):
        os.write(self.gates[name], b'\n')

    def test_one_command_after_the_other(self):
        with start_watch(self.endpoint, '--prefix', 'command/', '--rev', '1') as told, self.command('first', 0) as first:
            keys = [self.next_in(told)]
            self.assertEqual(first.take(1), keys)
            with self.command('second', 3) as second:
                keys.append(self.next_in(told))
                self.assertTrue(second.is_silent())
                self.let_go('first')
                self.assertEqual(first.process.wait(PATIENCE), 0)
                self.assertEqual(second.take(1), keys[1:])
                self.let_go('second')
                self.assertNotEqual(second.process.wait(PATIENCE), 0)
            self.assertEqual(told.take(6), ['DELETE', keys[0], '', 'DELETE', keys[1], ''])

    def test_whoever_dies_leaves_the_lock_with_his_lease(self):
        with start_watch(self.endpoint, '--prefix', 'dies/', '--rev', '1') as told, \
             start_etcdctl(self.endpoint, 'lock', '--ttl', '2', 'dies') as first:
            first.take(1)
            self.next_in(told)
            with start_etcdctl(self.endpoint, 'lock', 'dies') as second:
                key = self.next_in(told)
                first.process.kill()
                self.assertEqual(second.take(1), [key])
                self.assertEqual(second.interrupt(), 0)

    def test_locks_in_one_line(self):
        lease = self.grant()
        with start_watch(self.endpoint, '--prefix', 'line/', '--rev', '1') as told, start_etcdctl(self.endpoint, 'lock', 'line') as first:
            self.assertEqual(first.take(1), [self.next_in(told)])
            second = self.call(self.lock, 'v3lockpb.Lock', 'Lock', name=b'line', lease=lease)
            self.assertEqual(self.next_in(told), f'line/{lease:x}')
            with start_etcdctl(self.endpoint, 'lock', 'line') as third:
                last = self.next_in(told)
                self.assertFalse(second.done())
                first.interrupt()
                key = second.result().key
                self.assertEqual(key.decode(), f'line/{lease:x}')
                self.assertTrue(third.is_silent())
                self.call(self.lock, 'v3lockpb.Lock', 'Unlock', key=key).result()
                self.assertEqual(third.take(1), [last])

    def test_elections_in_one_line(self):
        lease = self.grant()
        service = 'v3electionpb.Election'
        with start_watch(self.endpoint, '--prefix', 'vote/', '--rev', '1') as told, \
             start_etcdctl(self.endpoint, 'elect', 'vote', 'one') as first, \
             start_etcdctl(self.endpoint, 'elect', '-l', 'vote') as listening:
            leaders = [[self.next_in(told), 'one']]
            self.assertEqual(first.take(2), leaders[0])
            second = self.call(self.election, service, 'Campaign', name=b'vote', lease=lease, value=b'two')
            leaders.append([self.next_in(told), 'two'])
            with start_etcdctl(self.endpoint, 'elect', 'vote', 'three') as third:
                leaders.append([self.next_in(told), 'three'])
                self.assertEqual(listening.take(2), leaders[0])
                self.assertFalse(second.done())
                self.assertEqual(self.call(self.election, service, 'Leader', name=b'vote').result().kv.value, b'one')
                first.interrupt()
                won = second.result().leader
                self.assertEqual((won.key.decode(), won.lease), (f'vote/{lease:x}', lease))
                self.assertEqual(listening.take(2), leaders[1])
                self.assertTrue(third.is_silent())
                self.call(self.election, service, 'Resign', leader=won).result()
                self.assertEqual(third.take(2), leaders[2])
                self.assertEqual(listening.take(2), leaders[2])


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=1)
