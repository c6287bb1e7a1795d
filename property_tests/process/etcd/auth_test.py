#!/usr/bin/python3
"""Users, roles and permissions as an operator meets them with etcdctl, over TLS.

usage: auth_test.py PROGRAM
"""
import os
import shutil
import sys
import tempfile
import unittest

import etcd3
import grpc

from property_tests.support.certificates import Authority
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import etcdctl, etcdctl_error, retry_etcdctl, start_etcdctl
from property_tests.support.forms import slow
from property_tests.support.member import free_port

PROGRAM = os.path.abspath(sys.argv[1])
PATIENCE = 30  # seconds, for what takes a moment

DENIED = 'etcdserver: permission denied'
NOBODY = 'etcdserver: user name is empty'
WRONG_PASSWORD = 'etcdserver: authentication failed, invalid user ID or password'


class Case(unittest.TestCase):
    """One member that speaks TLS to its clients, and who calls it."""

    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)
        self.authority = Authority(os.path.join(self.folder, 'pki'))
        certificate, key = self.authority.issue('server')
        self.cluster = Cluster(PROGRAM, self.folder, 1, schemes=('https', 'http'),
                               flags=('--cert-file', certificate, '--key-file', key, '--log-level', 'debug', *self.more_flags()))
        self.addCleanup(self.cluster.__exit__)
        self.cluster.__enter__()
        self.url = self.cluster.client_url('m0')

    def more_flags(self) -> tuple[str, ...]:
        """Of the member."""
        return ()

    def flags_of(self, who: str) -> list[str]:
        """Makes etcdctl log in as `ann:password`, or send no credentials if `who` is empty."""
        return ['--cacert', self.authority.path('crt'), *(['--user', who] if who else [])]

    def succeed(self, who: str, *arguments: str) -> str:
        """What it prints."""
        return etcdctl(self.url, *self.flags_of(who), *arguments)

    def refuse(self, who: str, why: str, *arguments: str) -> None:
        """It fails, and says so."""
        self.assertIn(why, etcdctl_error(self.url, *self.flags_of(who), *arguments))

    def enable(self) -> None:
        """With ann, who may read and write below /app/, and bob, who may read there."""
        retry_etcdctl(self.url, *self.flags_of(''), 'put', 'are you there', 'yes')
        self.assertEqual(self.succeed('', 'user', 'add', 'root:root-word'), 'User root created\n')
        for user, role, permission in (('ann', 'writers', 'readwrite'), ('bob', 'readers', 'read')):
            self.assertEqual(self.succeed('', 'user', 'add', f'{user}:{user}-word'), f'User {user} created\n')
            self.assertEqual(self.succeed('', 'role', 'add', role), f'Role {role} created\n')
            self.assertEqual(self.succeed('', 'role', 'grant-permission', role, permission, '/app/', '--prefix'), f'Role {role} updated\n')
            self.assertEqual(self.succeed('', 'user', 'grant-role', user, role), f'Role {role} is granted to user {user}\n')
        # etcdctl creates the role root and grants it.
        self.assertIn('Authentication Enabled\n', self.succeed('', 'auth', 'enable'))


ROOT, ANN, BOB = 'root:root-word', 'ann:ann-word', 'bob:bob-word'


class Tokens(Case):
    """A client with the right password gets a token."""

    def test_users_do_what_their_roles_permit(self) -> None:
        self.enable()
        self.assertEqual(self.succeed(ANN, 'put', '/app/a', '1'), 'OK\n')
        self.assertEqual(self.succeed(BOB, 'get', '/app/', '--prefix'), '/app/a\n1\n')
        self.refuse(BOB, DENIED, 'put', '/app/a', '2')
        self.refuse(ANN, DENIED, 'put', '/else', '2')
        self.refuse(ANN, DENIED, 'get', '/', '--prefix')
        self.refuse(ANN, DENIED, 'get', '/app/', '--from-key')
        self.refuse('', NOBODY, 'get', '/app/a')
        self.refuse('', NOBODY, 'put', '/app/a', '2')
        self.refuse('ann:wrong', WRONG_PASSWORD, 'get', '/app/a')
        self.refuse('nobody:wrong', WRONG_PASSWORD, 'get', '/app/a')
        self.assertEqual(self.succeed(ROOT, 'put', '/else', '1'), 'OK\n')
        self.assertEqual(self.succeed(ROOT, 'get', '/app/a', '--print-value-only'), '1\n')

    @slow
    def test_users_and_roles_are_shown_and_changed(self) -> None:
        self.enable()
        self.assertEqual(self.succeed(ROOT, 'user', 'list'), 'ann\nbob\nroot\n')
        self.assertEqual(self.succeed(ROOT, 'role', 'list'), 'readers\nroot\nwriters\n')
        self.assertEqual(self.succeed(ANN, 'user', 'get', 'ann'), 'User: ann\nRoles: writers\n')
        self.assertEqual(self.succeed(BOB, 'role', 'get', 'readers'),
                         'Role readers\nKV Read:\n\t[/app/, /app0) (prefix /app/)\nKV Write:\n')
        self.refuse(ANN, DENIED, 'user', 'get', 'bob')
        self.refuse(ANN, DENIED, 'user', 'add', 'eve:eve')
        self.succeed(ROOT, 'role', 'revoke-permission', 'writers', '/app/', '--prefix')
        self.refuse(ANN, DENIED, 'put', '/app/a', '1')
        self.succeed(ROOT, 'role', 'grant-permission', 'writers', 'write', '/app/a')
        self.succeed(ANN, 'put', '/app/a', '1')
        self.succeed(ROOT, 'user', 'revoke-role', 'ann', 'writers')
        self.refuse(ANN, DENIED, 'put', '/app/a', '1')
        self.assertIn('User bob deleted', self.succeed(ROOT, 'user', 'delete', 'bob'))
        self.refuse(BOB, WRONG_PASSWORD, 'get', '/app/a')
        self.refuse(ROOT, 'etcdserver: invalid auth management', 'user', 'delete', 'root')
        changed = etcdctl(self.url, *self.flags_of(ROOT), 'user', 'passwd', 'ann', '--interactive=false', stdin='other-word\n')
        self.assertEqual(changed, 'Password updated\n')
        self.refuse(ANN, WRONG_PASSWORD, 'user', 'get', 'ann')
        self.assertEqual(self.succeed('ann:other-word', 'user', 'get', 'ann').strip(), 'User: ann\nRoles:')

    @slow
    def test_a_watch_sees_what_may_be_read(self) -> None:
        self.enable()
        with start_etcdctl(self.url, *self.flags_of(BOB), 'watch', '/app/', '--prefix') as told:
            while told.is_silent():  # until it watches
                self.succeed(ANN, 'put', '/app/a', '1')
            self.assertEqual(told.take(3), ['PUT', '/app/a', '1'])
        self.refuse(BOB, DENIED, 'watch', '/', '--prefix')
        self.refuse(BOB, DENIED, 'watch', '/app/', '/app1')

    @slow
    def test_a_lease_ends_by_who_may_write_its_keys(self) -> None:
        self.enable()
        self.refuse('', NOBODY, 'lease', 'grant', '600')
        lease = self.succeed(ANN, 'lease', 'grant', '600').split()[1]
        self.succeed(ANN, 'put', '/app/a', '1', '--lease', lease)
        self.assertIn(f'lease {lease} keepalived with TTL(600)', self.succeed(ANN, 'lease', 'keep-alive', '--once', lease))
        self.assertIn('attached keys([/app/a])', self.succeed(BOB, 'lease', 'timetolive', '--keys', lease))
        self.refuse(BOB, DENIED, 'lease', 'revoke', lease)
        self.succeed(ROOT, 'put', '/else', '1', '--lease', lease)
        self.refuse(ANN, DENIED, 'lease', 'revoke', lease)
        self.refuse(ANN, DENIED, 'put', '/app/b', '1', '--lease', lease)
        self.refuse(ANN, DENIED, 'lease', 'list')
        self.assertIn(lease, self.succeed(ROOT, 'lease', 'list'))
        self.assertEqual(self.succeed(ROOT, 'lease', 'revoke', lease), f'lease {lease} revoked\n')
        self.assertEqual(self.succeed(ROOT, 'get', '/', '--prefix'), '')

    @slow
    def test_the_cluster_is_changed_by_root(self) -> None:
        self.enable()
        url = f'--peer-urls=http://127.0.0.1:{free_port()}'
        self.refuse(ANN, DENIED, 'member', 'add', 'next', '--learner', url)
        self.refuse('', NOBODY, 'member', 'list')
        self.assertIn('started, m0', self.succeed(ANN, 'member', 'list'))
        self.assertIn(' added ', self.succeed(ROOT, 'member', 'add', 'next', '--learner', url))
        self.assertIn('unstarted', self.succeed(ANN, 'member', 'list'))
        self.refuse(ANN, DENIED, 'compaction', '1')
        self.succeed(ROOT, 'compaction', '1')
        self.refuse(ANN, DENIED, 'auth', 'disable')
        self.assertEqual(self.succeed(ROOT, 'auth', 'disable'), 'Authentication Disabled\n')
        self.assertEqual(self.succeed('', 'put', '/else', '1'), 'OK\n')
        self.assertEqual(self.succeed('ann:wrong', 'put', '/else', '1'), 'OK\n')  # etcdctl goes on without a token

    @slow
    def test_users_outlive_a_restart(self) -> None:
        self.enable()
        self.succeed(ANN, 'put', '/app/a', '1')
        self.cluster.kill('m0')
        self.cluster.start('m0')
        self.assertEqual(retry_etcdctl(self.url, *self.flags_of(ANN), 'get', '/app/a', '--print-value-only'), '1\n')
        self.refuse(ANN, DENIED, 'put', '/else', '1')
        self.refuse('', NOBODY, 'get', '/app/a')

    def test_a_password_stands_in_no_file(self) -> None:  # CVE-2021-28235
        self.enable()
        self.succeed(ANN, 'put', '/app/a', 'a-value')
        self.refuse('ann:wrong-word', WRONG_PASSWORD, 'get', '/app/a')
        written = b''
        for folder, _, names in os.walk(self.folder):
            for name in names:
                with open(os.path.join(folder, name), 'rb') as file:
                    written += file.read()
        self.assertIn(b'a-value', written)
        for password in (b'ann-word', b'wrong-word', b'root-word'):
            self.assertNotIn(password, written)

    def python(self, user: str) -> etcd3.Etcd3Client:
        """It logs in when it is made."""
        client = etcd3.client('127.0.0.1', self.cluster.client_ports['m0'], ca_cert=self.authority.path('crt'), timeout=PATIENCE,
                              user=user, password=f'{user}-word')
        self.addCleanup(client.close)
        return client

    def test_the_python_client_logs_in(self) -> None:
        self.enable()
        ann = self.python('ann')
        ann.put('/app/p', 'one')
        self.assertEqual(self.python('bob').get('/app/p')[0], b'one')
        with self.assertRaises(grpc.RpcError) as error:
            ann.put('/else', 'one')
        self.assertEqual((error.exception.code(), error.exception.details()), (grpc.StatusCode.PERMISSION_DENIED, DENIED))
        with self.assertRaises(grpc.RpcError) as error:
            self.python('nobody')
        self.assertEqual((error.exception.code(), error.exception.details()), (grpc.StatusCode.INVALID_ARGUMENT, WRONG_PASSWORD))


class Certificates(Case):
    """A client certificate authenticates the user that it names."""

    def more_flags(self) -> tuple[str, ...]:
        return ('--client-cert-auth', '--trusted-ca-file', self.authority.path('crt'))

    def flags_of(self, who: str) -> list[str]:
        """`who` is a name that has a certificate. With `:password` the client also logs in."""
        name, _, password = who.partition(':')
        certificate, key = self.shown[name or 'stranger']
        return [*super().flags_of(who if password else ''), '--cert', certificate, '--key', key]

    def setUp(self) -> None:
        super().setUp()
        self.shown = {name: self.authority.issue(name) for name in ('root', 'ann', 'bob', 'stranger')}

    def test_a_certificate_names_its_user(self) -> None:
        self.enable()
        self.assertEqual(self.succeed('ann', 'put', '/app/a', '1'), 'OK\n')
        self.assertEqual(self.succeed('bob', 'get', '/app/a', '--print-value-only'), '1\n')
        self.refuse('bob', DENIED, 'put', '/app/a', '2')
        self.refuse('stranger', DENIED, 'get', '/app/a')
        self.refuse('stranger', 'etcdserver: user name not found', 'user', 'list')
        self.assertEqual(self.succeed('root', 'user', 'add', 'machine', '--no-password'), 'User machine created\n')
        self.shown['machine'] = self.authority.issue('machine')
        self.refuse('machine', DENIED, 'get', '/app/a')
        self.succeed('root', 'user', 'grant-role', 'machine', 'readers')
        self.assertEqual(self.succeed('machine', 'get', '/app/a', '--print-value-only'), '1\n')
        self.refuse('machine:guess', 'auth: authentication failed, password was given for no password user', 'get', '/app/a')
        self.shown['root'] = self.shown['bob']
        self.assertEqual(self.succeed(ROOT, 'put', '/else', '1'), 'OK\n')  # a token comes before a certificate
        self.refuse('root', DENIED, 'put', '/else', '1')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
