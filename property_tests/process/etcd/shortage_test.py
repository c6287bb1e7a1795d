#!/usr/bin/python3
"""Shortages that pass: file descriptors, room on the disk, threads. No member may end of them.

usage: shortage_test.py LOCKSTEPD [MEGABYTES]

MEGABYTES (32) are written past idle clients. The disks are file systems of this test's own, in a mount namespace: where none can be had,
the tests that need them say so and are left out.
"""
import os
import resource
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest
from typing import Any, List, Optional, Tuple

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import leader_of, wait_for
from property_tests.support.forms import slow
from property_tests.support.member import Member, environment, free_port, wait_until
from property_tests.support.mounts import IN_NAMESPACE, enter_namespace, fill, mounted

PROGRAM = os.path.abspath(sys.argv[1])
MEGABYTES = int(sys.argv[2]) if len(sys.argv) > 2 else 32
IDLE_COUNT = 1100
DISK_BYTES = 150 << 20
VALUE_BYTES = 100_000
PATIENCE = 60


class Client:
    """One connection, made at once and kept."""

    def __init__(self, port: int) -> None:
        import etcd3.etcdrpc as rpc  # noqa: PLC0415
        import grpc  # noqa: PLC0415
        self.rpc, self.error = rpc, grpc.RpcError
        self.channel = grpc.insecure_channel(f'127.0.0.1:{port}')
        self.stub = rpc.KVStub(self.channel)
        self.get_stale(b'connected')

    def put(self, key: bytes, value: bytes) -> Any:
        return self.stub.Put(self.rpc.PutRequest(key=key, value=value), timeout=PATIENCE)

    def get(self, key: bytes) -> Any:
        return self.stub.Range(self.rpc.RangeRequest(key=key), timeout=PATIENCE, wait_for_ready=True).kvs

    def get_stale(self, key: bytes) -> Any:
        """As this member has it."""
        return self.stub.Range(self.rpc.RangeRequest(key=key, serializable=True), timeout=PATIENCE, wait_for_ready=True).kvs

    def refusal(self, key: bytes, value: bytes) -> Optional[Tuple[str, str]]:
        """(code, text); None when it is taken."""
        try:
            self.put(key, value)
        except self.error as error:
            return error.code().name, error.details()
        return None

    def __enter__(self) -> 'Client':
        return self

    def __exit__(self, *_: object) -> None:
        self.channel.close()


def messages(member: Member, text: str) -> List[str]:
    return [line for line in member.lines if text in line]


def is_running(member: Member) -> bool:
    return member.process is not None and member.process.poll() is None


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)


class Descriptors(Case):
    def connect_idle(self, port: int) -> List[socket.socket]:
        idle: List[socket.socket] = []

        def close_all() -> None:
            for one in idle:
                one.close()

        self.addCleanup(close_all)
        for _ in range(IDLE_COUNT):
            idle.append(socket.create_connection(('127.0.0.1', port), PATIENCE))
        return idle

    def write_past_idle_clients(self, limit: str) -> int:
        own = resource.getrlimit(resource.RLIMIT_NOFILE)
        if own[1] != resource.RLIM_INFINITY and own[1] < IDLE_COUNT + 200:
            self.skipTest(f'this machine allows {own[1]} open files, too few for {IDLE_COUNT} clients')
        resource.setrlimit(resource.RLIMIT_NOFILE, (own[1], own[1]))
        prefix = ['/bin/sh', '-c', f'ulimit {limit} 1024 && exec "$@"', 'sh']
        with Member(PROGRAM, os.path.join(self.folder, 'data'), prefix=prefix) as member, Client(member.client_port) as client:
            idle = self.connect_idle(member.client_port)
            for number in range(MEGABYTES):
                client.put(f'{number % 8}'.encode(), os.urandom(1_000_000))
            self.assertTrue(is_running(member))
            while idle:
                idle.pop().close()
            with Client(member.client_port) as late:
                self.assertEqual(len(late.get(b'0')), 1)

            def pauses() -> int:
                return len(messages(member, 'not accepting new connections until others close'))

            # The late client may have its response before the line is written.
            wait_until(lambda: pauses() == len(messages(member, 'accepting new connections again')), 'the end of every pause',
                       details=lambda: ''.join(member.lines))
            return pauses()

    def test_idle_clients_under_a_soft_limit(self) -> None:
        self.assertEqual(self.write_past_idle_clients('-Sn'), 0)

    def test_idle_clients_under_a_hard_limit_wait(self) -> None:
        self.assertEqual(self.write_past_idle_clients('-n'), 1)  # both


class FullDisk(Case):
    def setUp(self) -> None:
        super().setUp()
        if IN_NAMESPACE not in os.environ:
            self.skipTest('this machine allows no mount namespace, so nothing is tested on a full disk')
        self.disk = mounted(os.path.join(self.folder, 'disk'), DISK_BYTES)
        self.addCleanup(lambda: subprocess.run(['umount', '-l', self.disk], check=False))

    def fill(self, client: Client) -> int:
        """Writes until data is refused; how many values it took."""
        count = 0
        while True:
            refused = client.refusal(f'{count:06}'.encode(), os.urandom(VALUE_BYTES))
            if refused:
                self.assertEqual(refused, ('RESOURCE_EXHAUSTED', 'etcdserver: mvcc: database space exceeded'))
                return count
            count += 1

    def make_room(self, client: Client) -> int:
        rpc = client.rpc
        deleted = client.stub.DeleteRange(rpc.DeleteRangeRequest(key=b'0', range_end=b'1'), timeout=PATIENCE)
        client.stub.Compact(rpc.CompactionRequest(revision=deleted.header.revision, physical=True), timeout=PATIENCE)
        wait_until(lambda: not client.refusal(b'again', b'x' * VALUE_BYTES), 'a write after the compaction', interval=0.2)
        return int(deleted.deleted)

    def test_writes_are_refused_in_time_and_taken_again_when_room_was_made(self) -> None:
        member = Member(PROGRAM, os.path.join(self.disk, 'data'))
        with member, Client(member.client_port) as client:
            count = self.fill(client)
            self.assertGreater(count * VALUE_BYTES, DISK_BYTES / 5)
            self.assertEqual(len(client.get(b'000000')), 1)
            self.assertGreater(shutil.disk_usage(self.disk).free, 1 << 20)
            self.assertEqual(messages(member, 'no space left'), [])
            member.kill()
        with member, Client(member.client_port) as client:
            self.assertEqual(len(client.get(f'{count - 1:06}'.encode())), 1)
            self.assertEqual(self.make_room(client), count)
            # The store gives its room back bit by bit.
            counts: List[int] = []

            def is_full_again() -> bool:
                counts.append(self.fill(client))
                return sum(counts) * VALUE_BYTES >= DISK_BYTES / 5

            wait_until(is_full_again, 'a fifth of the disk', details=lambda: f'only {sum(counts)} values were taken')

    def test_a_disk_that_others_fill_to_the_last_byte_ends_nothing(self) -> None:
        member = Member(PROGRAM, os.path.join(self.disk, 'data'))
        with member, Client(member.client_port) as client:
            for number in range(300):
                client.put(f'{number:06}'.encode(), os.urandom(VALUE_BYTES))
            stranger = os.path.join(self.disk, 'stranger')
            fill(stranger)
            wait_until(lambda: client.refusal(b'more', b'x' * VALUE_BYTES), 'a refused write', interval=0)
            self.assertTrue(is_running(member))
            member.kill()
        with member, Client(member.client_port) as client:
            self.assertEqual(len(client.get(b'000299')), 1)
            os.remove(stranger)
            self.make_room(client)

    @slow
    def test_a_disk_of_the_log_alone_counts_as_well(self) -> None:
        member = Member(PROGRAM, os.path.join(self.folder, 'data'), ['--wal-dir', os.path.join(self.disk, 'log')])
        with member, Client(member.client_port) as client:
            client.put(b'a', b'1')
            stranger = os.path.join(self.disk, 'stranger')
            fill(stranger)
            wait_until(lambda: client.refusal(b'more', b'x'), 'a refused write', interval=0.1)
            os.remove(stranger)
            wait_until(lambda: not client.refusal(b'more', b'x'), 'an accepted write', interval=0.1)
            self.assertTrue(is_running(member))

    @slow
    def test_a_follower_with_a_full_disk_does_not_stop_the_others(self) -> None:
        os.mkdir(os.path.join(self.folder, 'cluster'))
        with Cluster(PROGRAM, os.path.join(self.folder, 'cluster'), 3) as cluster:
            wait_for(cluster)
            leader = leader_of(cluster)
            small = next(name for name in cluster.names if name != leader)
            cluster.kill(small)
            data = os.path.join(cluster.directory, small)
            shutil.move(data, os.path.join(self.disk, 'data'))
            os.symlink(os.path.join(self.disk, 'data'), data)
            cluster.start(small)
            with Client(cluster.client_ports[leader]) as client:
                for number in range(int(DISK_BYTES * 1.2 / 500_000)):
                    client.put(f'{number:06}'.encode(), os.urandom(500_000))
                self.assertEqual(cluster.dead(), [], cluster.last_words(small))
                self.assertLess(shutil.disk_usage(self.disk).free, DISK_BYTES / 4)
                last = f'{number:06}'.encode()
            subprocess.run(['mount', '-o', f'remount,size={8 * DISK_BYTES}', self.disk], check=True)
            with Client(cluster.client_ports[small]) as client:
                wait_until(lambda: client.get_stale(last), 'the last write', interval=0.2, details=lambda: cluster.last_words(small))


class Threads(Case):
    @unittest.skipIf(os.geteuid() != 0 or os.environ.get(IN_NAMESPACE) == '-rm', 'this machine allows no change of user')
    def test_a_start_without_threads_ends_with_a_clear_error(self) -> None:
        user = 54_321  # unused, so that the limit counts only this process
        os.chown(self.folder, user, user)

        def become_user() -> None:
            resource.setrlimit(resource.RLIMIT_NPROC, (1, 1))
            os.setgid(user)
            os.setuid(user)

        folder, name = os.path.split(os.path.abspath(PROGRAM))  # that user may have no access to the folder's parents
        port = free_port()
        result = subprocess.run(
            [f'./{name}', '--data-dir', os.path.join(self.folder, 'data'), '--listen-client-urls', f'http://127.0.0.1:{port}',
             '--advertise-client-urls', f'http://127.0.0.1:{port}', '--listen-peer-urls', f'http://127.0.0.1:{free_port()}'],
            capture_output=True, text=True, timeout=PATIENCE, check=False, preexec_fn=become_user, cwd=folder, env=environment())
        self.assertEqual(result.returncode, 1, result.stderr)
        self.assertIn('cannot start: failed to allocate thread for', result.stderr)


if __name__ == '__main__':
    enter_namespace()
    unittest.main(argv=sys.argv[:1], verbosity=2)
