#!/usr/bin/python3
"""Backups of a lockstepd that etcd 3.7.1's own tools open, check and restore, and that a real etcd then goes on with.

usage: backup_test.py LOCKSTEPD LOCKSTEP FOLDER     the folder has etcd, etcdctl and etcdutl of 3.7.1
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest
from typing import Any

import grpc
from etcd3.etcdrpc import rpc_pb2, rpc_pb2_grpc

from property_tests.support.certificates import Authority
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import PATIENCE, etcdctl, wait_for
from property_tests.support.member import Member, environment, retry

LOCKSTEPD, LOCKSTEP, TOOLS = (os.path.abspath(path) for path in sys.argv[1:4])
OLD_ETCDCTL, NEW_ETCDCTL = shutil.which('etcdctl'), os.path.join(TOOLS, 'etcdctl')
TIMEOUT = 180


def run(*command: str, code: int = 0) -> str:
    """What it printed on both streams."""
    result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False, env=environment())
    if result.returncode != code:
        raise AssertionError(f'{command} ended with {result.returncode}\n{result.stdout}{result.stderr}')
    return result.stdout + result.stderr if code else result.stdout


def tool(name: str, *arguments: str) -> str:
    return run(os.path.join(TOOLS, name), *arguments)


class Client:
    """Asks a server for all that it has."""

    def __init__(self, member: Member, user: str = '') -> None:
        self.channel = grpc.insecure_channel(f'127.0.0.1:{member.client_port}', options=[('grpc.max_receive_message_length', -1)])
        self.metadata: list[tuple[str, str]] = []
        if user:
            login = rpc_pb2.AuthenticateRequest(name=user, password=user)
            self.metadata = [('token', self.ask(rpc_pb2_grpc.AuthStub, 'Authenticate', login).token)]

    def ask(self, stub: Any, method: str, request: Any) -> Any:
        return getattr(stub(self.channel), method)(request, timeout=PATIENCE, metadata=self.metadata)

    def put(self, key: bytes, value: bytes, lease: int = 0) -> int:
        revision: int = self.ask(rpc_pb2_grpc.KVStub, 'Put', rpc_pb2.PutRequest(key=key, value=value, lease=lease)).header.revision
        return revision

    def everything(self) -> dict[str, Any]:
        """Keys with their revisions, at the newest revision and at the one that was compacted last; leases, users and roles."""
        auth = rpc_pb2_grpc.AuthStub
        kvs = self.ask(rpc_pb2_grpc.KVStub, 'Range', rpc_pb2.RangeRequest(key=b'\0', range_end=b'\0'))
        leases = sorted(lease.ID for lease in self.ask(rpc_pb2_grpc.LeaseStub, 'LeaseLeases', rpc_pb2.LeaseLeasesRequest()).leases)

        def lease(one: int) -> tuple[int, int, list[bytes]]:
            told = self.ask(rpc_pb2_grpc.LeaseStub, 'LeaseTimeToLive', rpc_pb2.LeaseTimeToLiveRequest(ID=one, keys=True))
            return one, told.grantedTTL, sorted(told.keys)

        def permissions(role: str) -> list[tuple[int, bytes, bytes]]:
            told = self.ask(auth, 'RoleGet', rpc_pb2.AuthRoleGetRequest(role=role))
            return [(one.permType, one.key, one.range_end) for one in told.perm]
        users = self.ask(auth, 'UserList', rpc_pb2.AuthUserListRequest()).users
        roles = self.ask(auth, 'RoleList', rpc_pb2.AuthRoleListRequest()).roles
        return {
            'revision': kvs.header.revision,
            'keys': [(kv.key, kv.value, kv.create_revision, kv.mod_revision, kv.version, kv.lease) for kv in kvs.kvs],
            'leases': [lease(one) for one in leases],
            'users': [(user, list(self.ask(auth, 'UserGet', rpc_pb2.AuthUserGetRequest(name=user)).roles)) for user in users],
            'roles': [(role, permissions(role)) for role in roles],
        }

    def history(self, revision: int) -> list[tuple[bytes, bytes, int]]:
        kvs = self.ask(rpc_pb2_grpc.KVStub, 'Range', rpc_pb2.RangeRequest(key=b'\0', range_end=b'\0', revision=revision)).kvs
        return [(kv.key, kv.value, kv.mod_revision) for kv in kvs]

    def hash(self, revision: int = 0) -> int:
        answer: int = self.ask(rpc_pb2_grpc.MaintenanceStub, 'HashKV', rpc_pb2.HashKVRequest(revision=revision)).hash
        return answer

    def live(self) -> int:
        """Some of everything; returns the revision that was compacted."""
        lease = rpc_pb2_grpc.LeaseStub
        auth = rpc_pb2_grpc.AuthStub
        for i in range(600):
            self.put(b'key%d' % (i % 250), b'%d' % i * (i % 40))
        self.put(b'large', os.urandom(1_000_000))
        for one in (7, 0x7000000000000001, 4_000):
            self.ask(lease, 'LeaseGrant', rpc_pb2.LeaseGrantRequest(ID=one, TTL=3_600 + one % 1_000))
            self.put(b'leased%d' % one, b'x', one)
        self.ask(rpc_pb2_grpc.KVStub, 'DeleteRange', rpc_pb2.DeleteRangeRequest(key=b'key10', range_end=b'key11'))
        operations = [rpc_pb2.RequestOp(request_put=rpc_pb2.PutRequest(key=b'in txn %d' % i, value=b'v')) for i in range(100)]
        revision: int = self.ask(rpc_pb2_grpc.KVStub, 'Txn', rpc_pb2.TxnRequest(success=operations)).header.revision
        self.ask(rpc_pb2_grpc.KVStub, 'Compact', rpc_pb2.CompactionRequest(revision=revision - 50, physical=True))
        for name in ('root', 'ann', 'bob'):
            self.ask(auth, 'UserAdd', rpc_pb2.AuthUserAddRequest(name=name, password=name))
            self.ask(auth, 'RoleAdd', rpc_pb2.AuthRoleAddRequest(name=name))
            self.ask(auth, 'UserGrantRole', rpc_pb2.AuthUserGrantRoleRequest(user=name, role=name))
        for key in (b'b', b'a', b'c'):
            permission = {'permType': 2, 'key': key, 'range_end': key + b'9'}
            self.ask(auth, 'RoleGrantPermission', rpc_pb2.AuthRoleGrantPermissionRequest(name='ann', perm=permission))
        return revision - 50


class Backup(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)

    def path(self, name: str) -> str:
        return os.path.join(self.folder, name)

    def etcd_of(self, file: str, name: str) -> Member:
        """A real etcd with what the file has."""
        etcd = Member(os.path.join(TOOLS, 'etcd'), self.path(name), name=name)
        peer = f'http://127.0.0.1:{etcd.peer_port}'
        tool('etcdutl', 'snapshot', 'restore', file, '--data-dir', self.path(name), '--name', name,
             '--initial-cluster', f'{name}={peer}', '--initial-advertise-peer-urls', peer)
        return etcd

    def test_every_tool_saves_a_file_that_etcd_goes_on_with(self) -> None:
        with Member(LOCKSTEPD, self.path('ours')) as ours:
            client = Client(ours)
            compacted = client.live()
            expected, hashes = client.everything(), {revision: client.hash(revision) for revision in (0, compacted + 3)}
            old = client.history(compacted)
            endpoint = f'127.0.0.1:{ours.client_port}'
            said = etcdctl(endpoint, 'snapshot', 'save', self.path('new.db'), program=NEW_ETCDCTL, timeout=TIMEOUT)
            self.assertIn('Server version 3.7.0', said)
            said = run(LOCKSTEP, 'snapshot', 'save', self.path('own.db'), '--endpoints', endpoint)
            self.assertEqual(said, f'Snapshot saved at {self.path("own.db")}\nServer version 3.7.0\n')
            self.assertEqual(os.stat(self.path('own.db')).st_mode & 0o777, 0o600)
            files = ['new.db', 'own.db']
            if OLD_ETCDCTL:
                etcdctl(endpoint, 'snapshot', 'save', self.path('old.db'), timeout=TIMEOUT)
                files.append('old.db')
        for name in files:
            with self.subTest(name), open(self.path(name), 'rb') as one, open(self.path('new.db'), 'rb') as other:
                self.assertEqual(one.read(), other.read())
        status = json.loads(tool('etcdutl', '-w', 'json', 'snapshot', 'status', self.path('new.db')))
        self.assertEqual([status[name] for name in ('revision', 'totalKey', 'version')],
                         [expected['revision'], len(expected['keys']), '3.7.0'])
        for revision, expected_hash in hashes.items():
            shutil.copy(self.path('new.db'), self.path('copy.db'))  # etcdutl writes to it
            told = json.loads(tool('etcdutl', '-w', 'json', 'hashkv', self.path('copy.db'), '--rev', str(revision)))
            self.assertEqual(told['hash'], expected_hash)
        with self.etcd_of(self.path('new.db'), 'theirs') as theirs:
            client = Client(theirs)
            self.assertEqual(client.everything(), expected)
            self.assertEqual(client.history(compacted), old)
            self.assertEqual(client.put(b'after', b'1'), expected['revision'] + 1)

    def test_with_authentication_on_it_takes_root_and_stays_on(self) -> None:
        with Member(LOCKSTEPD, self.path('ours')) as ours:
            client = Client(ours)
            client.live()
            client.ask(rpc_pb2_grpc.AuthStub, 'AuthEnable', rpc_pb2.AuthEnableRequest())
            expected = Client(ours, 'root').everything()
            save = [LOCKSTEP, 'snapshot', 'save', self.path('own.db'), '--endpoints', f'127.0.0.1:{ours.client_port}']
            self.assertIn('permission denied', run(*save, '--user', 'ann:ann', code=5))
            self.assertFalse(os.path.exists(self.path('own.db')))
            run(*save, '--user', 'root:root')
        with self.etcd_of(self.path('own.db'), 'theirs') as theirs:
            with self.assertRaises(grpc.RpcError):
                Client(theirs).everything()
            self.assertEqual(Client(theirs, 'root').everything(), expected)

    def test_writes_go_on_and_each_file_is_of_one_moment(self) -> None:
        """Two keys are always written together, so a file that has one newer than the other is of no moment."""
        with Member(LOCKSTEPD, self.path('ours')) as ours:
            client = Client(ours)
            is_over = threading.Event()

            def write() -> None:
                number = 0
                while not is_over.is_set():
                    number += 1
                    puts = [rpc_pb2.PutRequest(key=key, value=b'%d' % number) for key in (b'a', b'z')]
                    client.ask(rpc_pb2_grpc.KVStub, 'Txn', rpc_pb2.TxnRequest(success=[rpc_pb2.RequestOp(request_put=put) for put in puts]))
            writer = threading.Thread(target=write)
            writer.start()
            try:
                for i in range(5):
                    run(LOCKSTEP, 'snapshot', 'save', self.path(f'{i}.db'), '--endpoints', ours.client_url)
            finally:
                is_over.set()
                writer.join()
        revisions = [json.loads(tool('etcdutl', '-w', 'json', 'snapshot', 'status', self.path(f'{i}.db')))['revision'] for i in range(5)]
        self.assertEqual(revisions, sorted(set(revisions)))
        with self.etcd_of(self.path('4.db'), 'theirs') as theirs:
            keys = Client(theirs).everything()['keys']
            self.assertEqual([key[0] for key in keys], [b'a', b'z'])
            self.assertEqual(keys[0][1:], keys[1][1:])

    def test_a_learner_has_one_too(self) -> None:
        with Cluster(LOCKSTEPD, self.folder, 1) as cluster:
            wait_for(cluster)
            cluster.expect('m1')
            etcdctl(cluster.client_url('m0'), 'member', 'add', 'm1', '--learner', '--peer-urls', cluster.peer_url('m1'),
                    program=NEW_ETCDCTL)
            cluster.join('m1')
            learner = f'127.0.0.1:{cluster.client_ports["m1"]}'
            retry(lambda: etcdctl(learner, 'snapshot', 'save', self.path('learner.db'), program=NEW_ETCDCTL, timeout=TIMEOUT),
                  'a backup of the learner')
        self.assertIn('3.7.0', tool('etcdutl', 'snapshot', 'status', self.path('learner.db')))

    def test_over_tls_it_takes_a_certificate_where_the_member_wants_one(self) -> None:
        authority = Authority(self.path('ca'))
        server, client = authority.issue('server'), authority.issue('client')
        flags = ('--cert-file', server[0], '--key-file', server[1], '--trusted-ca-file', authority.path('crt'), '--client-cert-auth')
        with Cluster(LOCKSTEPD, self.folder, 1, flags=flags, schemes=('https', 'http')) as cluster:
            save = [LOCKSTEP, 'snapshot', 'save', self.path('own.db'), '--endpoints', cluster.client_url('m0'),
                    '--cacert', authority.path('crt')]
            retry(lambda: run(*save, '--cert', client[0], '--key', client[1]), 'a backup')
            self.assertIn('Error: ', run(*save, code=5))
        self.assertIn('3.7.0', tool('etcdutl', 'snapshot', 'status', self.path('own.db')))

    def test_what_cannot_be_saved_leaves_the_last_file_as_it_was(self) -> None:
        file = self.path('backup.db')
        with open(file, 'w', encoding='utf-8') as before:
            before.write('before')
        for arguments, code, says in (
                ((file, '--endpoints', '127.0.0.1:1'), 5, 'Error: cannot connect to 127.0.0.1:1'),
                ((file, '--endpoints', '127.0.0.1:1,127.0.0.1:2'), 5,
                 'Error: snapshot must be requested to one selected node, not multiple [127.0.0.1:1 127.0.0.1:2]'),
                ((self.path('nowhere/backup.db'),), 5, 'nowhere/backup.db.part (No such file or directory)'),
                ((self.folder,), 5, 'is not a regular file'),
                ((), 128, 'Error: snapshot save expects one argument <filename>'),
                ((file, '--endpoint', 'a:1'), 128, 'Error: unknown flag: --endpoint')):
            with self.subTest(says):
                self.assertIn(says, run(LOCKSTEP, 'snapshot', 'save', *arguments, code=code))
        with open(file, encoding='utf-8') as after:
            self.assertEqual(after.read(), 'before')
        self.assertEqual(os.listdir(self.folder), ['backup.db'])


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
