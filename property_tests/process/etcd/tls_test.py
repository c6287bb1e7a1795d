#!/usr/bin/python3
"""TLS between clients and members, and among members, as an operator sees it with etcdctl and openssl.

usage: tls_test.py PROGRAM
"""
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest

import etcd3
import grpc

from property_tests.support.certificates import Authority
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import etcdctl, etcdctl_error, retry_etcdctl
from property_tests.support.forms import slow
from property_tests.support.member import wait_until

PROGRAM = os.path.abspath(sys.argv[1])
HTTPS = ('https', 'https')


class TlsTest(unittest.TestCase):
    """One folder with certificates, and clusters that use them."""

    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)
        self.authority = Authority(os.path.join(self.folder, 'pki'))
        self.server = self.authority.issue('server')
        self.client = self.authority.issue('client')
        self.revocations = os.path.join(self.folder, 'revoke.crl')

    def side(self, prefix: str = '') -> list[str]:
        """Flags of one side, with the server's certificate and the authority."""
        certificate, key = self.server
        return [f'--{prefix}cert-file', certificate, f'--{prefix}key-file', key, f'--{prefix}trusted-ca-file', self.authority.path('crt')]

    def start(self, size: int, *flags: str, schemes: tuple[str, str] = HTTPS) -> Cluster:
        cluster = Cluster(PROGRAM, self.folder, size, flags=flags, schemes=schemes)
        self.addCleanup(cluster.__exit__)
        cluster.__enter__()
        return cluster

    def tls_flags(self, url: str, shown: tuple[str, str] | None = None) -> list[str]:
        """Makes etcdctl trust the CA, and present this certificate and key."""
        trusted = ['--cacert', self.authority.path('crt')] if url.startswith('https') else []
        return trusted + (['--cert', shown[0], '--key', shown[1]] if shown else [])

    def refused(self, url: str, *arguments: str, shown: tuple[str, str] | None = None) -> str:
        return etcdctl_error(url, '--command-timeout=2s', *self.tls_flags(url, shown), *arguments)

    def etcdctl(self, url: str, *arguments: str) -> str:
        """What it says, as soon as it succeeds."""
        return retry_etcdctl(url, *self.tls_flags(url, self.client), *arguments)

    def wait_for_line(self, cluster: Cluster, name: str, part: str) -> None:
        wait_until(lambda: part in cluster.last_words(name, 1000), f'{name} to log {part!r}', details=lambda: cluster.last_words(name))

    @slow
    def test_three_members_let_in_whom_their_certificates_name(self) -> None:
        revoked = self.authority.issue('revoked')
        self.authority.revoke(revoked[0])
        self.authority.write_revoked(self.revocations)
        cluster = self.start(3, *self.side(), '--client-cert-auth', '--client-crl-file', self.revocations,
                             *self.side('peer-'), '--peer-client-cert-auth')
        url = cluster.client_url('m0')
        self.assertEqual(self.etcdctl(url, 'put', 'a', '1'), 'OK\n')
        self.assertEqual(self.etcdctl(cluster.client_url('m2'), 'get', 'a', '--print-value-only'), '1\n')
        for version in ('--http1.1', '--http2'):
            page = subprocess.run(['curl', '-sS', version, '--cacert', self.authority.path('crt'), '--cert', self.client[0],
                                   '--key', self.client[1], url + '/health'], capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(page.stdout.strip(), '{"health":"true","reason":""}', page.stderr)
        self.refused(url, 'get', 'a')
        self.wait_for_line(cluster, 'm0', "tls: client didn't provide a certificate")
        self.assertIn('context deadline exceeded', self.refused(url, 'put', 'a', '2', shown=revoked))
        self.wait_for_line(cluster, 'm0', 'transport: certificate serial ')
        stranger = Authority(os.path.join(self.folder, 'other'), 'other').issue('client')
        self.refused(url, 'put', 'a', '2', shown=stranger)
        self.wait_for_line(cluster, 'm0', 'x509: certificate signed by unknown authority')
        self.refused(url.replace('https', 'http'), 'get', 'a')
        self.assertEqual(self.etcdctl(url, 'get', 'a', '--print-value-only'), '1\n')

        # A fourth one joins.
        cluster.expect('m3')
        self.etcdctl(url, 'member', 'add', 'm3', f'--peer-urls={cluster.peer_url("m3")}')
        cluster.join('m3')
        self.assertEqual(self.etcdctl(cluster.client_url('m3'), 'get', 'a', '--print-value-only'), '1\n')

    def test_a_member_with_a_wrong_name_is_not_heard(self) -> None:
        cluster = self.start(2, *self.side(), *self.side('peer-'), '--peer-client-cert-auth', '--peer-cert-allowed-cn', 'server')
        self.etcdctl(cluster.client_url('m0'), 'put', 'a', '1')
        stranger = self.authority.issue('stranger')
        cluster.kill('m1')
        cluster.flags += ['--peer-cert-file', stranger[0], '--peer-key-file', stranger[1]]
        cluster.start('m1')
        self.wait_for_line(cluster, 'm1', 'remote error: tls: bad certificate')
        self.wait_for_line(cluster, 'm0', 'client certificate authentication failed')

    def test_members_sign_for_themselves(self) -> None:
        cluster = self.start(3, '--auto-tls', '--peer-auto-tls')
        for name in cluster.names:
            fixtures = os.path.join(self.folder, name, 'fixtures')
            cluster.wait_until_ready(name)
            self.assertEqual(os.stat(os.path.join(fixtures, 'client', 'key.pem')).st_mode & 0o777, 0o600)
        trusted = os.path.join(self.folder, 'm0', 'fixtures', 'client', 'cert.pem')
        self.assertEqual(etcdctl(cluster.client_url('m0'), '--cacert', trusted, 'put', 'a', '1'), 'OK\n')

    def test_clients_with_and_without_tls_share_a_port(self) -> None:
        cluster = self.start(1, *self.side(), schemes=('https', 'http'))
        plain = cluster.client_url('m0').replace('https', 'http')
        cluster.kill('m0')
        cluster.flags += ['--listen-client-urls', f'{plain},{cluster.client_url("m0")}']
        cluster.start('m0')
        self.etcdctl(cluster.client_url('m0'), 'put', 'a', '1')
        self.assertEqual(self.etcdctl(plain, 'get', 'a', '--print-value-only'), '1\n')

    def test_authority_certificates_and_revocations_are_exchanged_under_load(self) -> None:
        self.authority.write_revoked(self.revocations)
        trusted = os.path.join(self.folder, 'trusted.crt')
        old = read(self.authority.path('crt'))
        replace(trusted, old)
        flags = [argument if argument != self.authority.path('crt') else trusted for argument in [*self.side(), *self.side('peer-')]]
        cluster = self.start(3, *flags, '--client-crl-file', self.revocations)
        for name in cluster.names:
            cluster.wait_until_ready(name)
        load = Load([cluster.client_ports[name] for name in cluster.names], trusted, self.client)
        try:
            load.wait_for_calls()
            successor = Authority(os.path.join(self.folder, 'successor'), 'successor')
            replace(trusted, old + read(successor.path('crt')))
            load.wait_for_calls()
            for file, new in zip(self.server, successor.issue('server')):  # the certificate does not fit its key for a moment
                replace(file, read(new))
                load.wait_for_calls()
            load.shown = successor.issue('client')
            load.wait_for_calls()
            replace(trusted, read(successor.path('crt')))
            successor.revoke(successor.issue('gone')[0])
            successor.write_revoked(self.revocations)
            load.wait_for_calls()
        finally:
            load.stop()
        self.assertEqual(load.failures, [])
        self.authority = successor
        self.client = load.shown
        cluster.kill('m2')
        cluster.start('m2')  # the others take its new certificate
        self.etcdctl(cluster.client_url('m2'), 'get', 'load')

    @slow
    def test_a_cluster_moves_from_http_to_https_member_by_member(self) -> None:
        cluster = self.start(3, schemes=('http', 'http'))
        self.etcdctl(cluster.client_url('m0'), 'put', 'a', '1')
        plain = {name: cluster.client_url(name) for name in cluster.names}

        def restart(name: str) -> None:
            cluster.kill(name)
            cluster.start(name)
            cluster.wait_until_ready(name)
            self.assertEqual(self.etcdctl(plain[name], 'get', 'a', '--print-value-only'), '1\n')

        # First each one learns to speak TLS, and goes on listening without.
        cluster.flags = [*self.side('peer-')]
        for name in cluster.names:
            restart(name)
        # Then one after the other is dialled by its new URL, and listens there.
        ids = {row.split(', ')[2]: row.split(', ')[0] for row in self.etcdctl(plain['m0'], 'member', 'list').splitlines()}
        cluster.peer_scheme = 'https'
        for name in cluster.names:
            self.etcdctl(plain['m0'], 'member', 'update', ids[name], f'--peer-urls={cluster.peer_url(name)}')
            restart(name)
        for name in cluster.names:
            self.etcdctl(plain[name], 'put', 'a', '1')
        self.assertNotIn('http://127.0.0.1:' + str(cluster.peer_ports['m0']), self.etcdctl(plain['m0'], 'member', 'list'))


class Load:
    """Clients that connect anew for each of their calls."""

    def __init__(self, ports: list[int], trusted: str, shown: tuple[str, str]) -> None:
        self.ports, self.trusted, self.shown = ports, trusted, shown
        self.failures: list[str] = []
        self.calls = 0
        self.is_over = False
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self) -> None:
        """Until stop()."""
        while not self.is_over:
            for port in list(self.ports):
                certificate, key = self.shown
                client = etcd3.client('127.0.0.1', port, ca_cert=self.trusted, cert_cert=certificate, cert_key=key, timeout=10)
                try:
                    client.put('load', str(self.calls))
                except (etcd3.exceptions.Etcd3Exception, grpc.RpcError) as error:
                    self.failures.append(f'{port}: {error!r}')
                client.close()
                self.calls += 1

    def wait_for_calls(self) -> None:
        """Some that begin from now on."""
        wanted = self.calls + 4 * len(self.ports)
        wait_until(lambda: self.calls >= wanted, 'calls', details=lambda: self.failures)

    def stop(self) -> None:
        """And waits for the last call."""
        self.is_over = True
        self.thread.join()


def read(file: str) -> str:
    """Its text."""
    with open(file, encoding='utf-8') as text:
        return text.read()


def replace(file: str, text: str) -> None:
    """At once, as tools that rotate certificates do."""
    with open(file + '.new', 'w', encoding='utf-8') as new:
        new.write(text)
    os.replace(file + '.new', file)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
