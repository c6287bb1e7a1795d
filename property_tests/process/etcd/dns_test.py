#!/usr/bin/python3
"""New members that find each other in DNS. All of it happens in a network of its own, with a name server of the test.

usage: dns_test.py LOCKSTEPD [ETCD]

Etcd, where it is there, has to find the same with the same records.
"""
import json
import os
import shutil
import signal
import sys
import tempfile
import time
import unittest

from property_tests.support.certificates import Authority
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import PATIENCE, etcdctl, wait_for
from property_tests.support.member import wait_until
from property_tests.support.nameserver import NameServer, be_the_only_one, enter_network

PROGRAMS = [os.path.abspath(path) for path in sys.argv[1:3]]
DOMAIN = 'cluster.test'


class Named(Cluster):
    """Members that discover each other through a DNS domain. Each has a host name."""

    def peer_url(self, name: str) -> str:
        return f'{self.peer_scheme}://{name}.{DOMAIN}:{self.peer_ports[name]}'

    def command(self, name: str) -> list[str]:
        command: list[str] = super().command(name)
        at = command.index('--initial-cluster')
        return command[:at] + ['--discovery-srv', DOMAIN] + command[at + 6:]


class DnsTest(unittest.TestCase):
    names: NameServer

    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)
        self.names.services.clear()

    def cluster(self, program: str, service: str, size: int = 3, flags: list[str] | None = None, scheme: str = 'http') -> Named:
        folder = tempfile.mkdtemp(dir=self.folder)
        cluster = Named(program, folder, size, flags=flags or [], schemes=('http', scheme))
        self.names.hosts = {f'{name}.{DOMAIN}': '127.0.0.1' for name in cluster.names}
        self.names.services[f'_{service}._tcp.{DOMAIN}'] = [(cluster.peer_ports[name], f'{name}.{DOMAIN}') for name in cluster.names]
        self.addCleanup(cluster.__exit__)
        cluster.__enter__()
        return cluster

    def has_met(self, cluster: Named) -> None:
        wait_for(cluster)
        members = json.loads(etcdctl(cluster.endpoints, 'member', 'list', '-w', 'json'))['members']
        self.assertEqual(sorted(one['peerURLs'][0] for one in members), sorted(cluster.peer_url(name) for name in cluster.names))

    def test_members_meet_by_a_domain(self) -> None:
        for program in PROGRAMS:
            with self.subTest(os.path.basename(program)):
                cluster = self.cluster(program, 'etcd-server-green', flags=['--discovery-srv-name', 'green'])
                self.has_met(cluster)
                cluster.__exit__()

    def test_certificates_name_the_domain(self) -> None:
        """Without a file of authorities; those of the machine are the test's here."""
        authority = Authority(os.path.join(self.folder, 'pki'))
        certificate, key = authority.issue('member', f'DNS:{DOMAIN}')
        os.environ['SSL_CERT_FILE'] = authority.path('crt')
        self.addCleanup(os.environ.pop, 'SSL_CERT_FILE')
        flags = ['--peer-cert-file', certificate, '--peer-key-file', key]
        self.has_met(self.cluster(PROGRAMS[0], 'etcd-server-ssl', flags=flags, scheme='https'))

    def test_a_start_that_finds_nothing_says_why(self) -> None:
        for service, why in (('other', 'error querying DNS SRV records'), ('etcd-server-ssl', 'scheme mismatch')):
            with self.subTest(service):
                cluster = self.cluster(PROGRAMS[0], service, 1)
                self.assertEqual(cluster.processes['m0'].wait(PATIENCE), 1)
                self.assertIn(why, cluster.last_words('m0'))

    def test_a_silent_name_server_does_not_block_a_shutdown(self) -> None:
        self.names.silent = {f'_etcd-server-ssl._tcp.{DOMAIN}'}
        self.addCleanup(self.names.silent.clear)
        self.names.asked.clear()
        cluster = self.cluster(PROGRAMS[0], 'etcd-server', 1)
        wait_until(lambda: self.names.asked, 'a query', interval=0.01)
        begin = time.monotonic()
        cluster.processes['m0'].send_signal(signal.SIGTERM)
        self.assertEqual(cluster.processes['m0'].wait(PATIENCE), -signal.SIGTERM)
        self.assertLess(time.monotonic() - begin, 0.9)  # the resolver gives up after a second

    def test_a_restart_needs_no_srv_records(self) -> None:
        cluster = self.cluster(PROGRAMS[0], 'etcd-server', 1)
        self.has_met(cluster)
        cluster.kill('m0')
        self.names.services.clear()
        cluster.start('m0')
        wait_for(cluster)


if __name__ == '__main__':
    if not enter_network():
        print('SKIP: this machine does not allow network namespaces')
        sys.exit(77)  # as meson has it
    with tempfile.TemporaryDirectory() as own:
        be_the_only_one(own)
        DnsTest.names = NameServer()
        program = unittest.main(argv=sys.argv[:1], exit=False)
    sys.exit(not program.result.wasSuccessful())
