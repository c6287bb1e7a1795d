#!/usr/bin/python3
"""New members that find each other by a token in another cluster: of lockstepd, and of etcd where it is there.

usage: discovery_test.py LOCKSTEPD [ETCD]
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

from property_tests.support.certificates import Authority
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import PATIENCE, etcdctl, retry_etcdctl, wait_for
from property_tests.support.forms import only_if
from property_tests.support.member import Member, ServerProcess, environment, free_port

LOCKSTEPD = os.path.abspath(sys.argv[1])
REGISTRIES = [os.path.abspath(path) for path in sys.argv[1:3]]


class Found(Cluster):
    """A cluster whose members get a discovery token instead of --initial-cluster."""

    def command(self, name: str) -> list[str]:
        command: list[str] = super().command(name)
        at = command.index('--initial-cluster')
        return command[:at] + command[at + 6:]


class SecureMember(Member):
    @property
    def client_url(self) -> str:
        return f'https://127.0.0.1:{self.client_port}'


class DiscoveryTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)

    def path(self, name: str) -> str:
        return os.path.join(self.folder, name)

    def registry(self, program: str, kind: type[Member] = Member, flags: list[str] | None = None) -> Member:
        name = 'registry-' + os.path.basename(program)
        member = kind(program, self.path(name), flags=flags or [], name=name)
        member.start()
        self.addCleanup(member.kill)
        return member

    def begin(self, token: str, size: int, flags: list[str]) -> Found:
        cluster = Found(LOCKSTEPD, tempfile.mkdtemp(dir=self.folder), size, flags=['--discovery-token', token, *flags])
        self.addCleanup(cluster.__exit__)
        cluster.__enter__()
        return cluster

    def has_met(self, cluster: Found) -> None:
        """They form one cluster, without other members."""
        wait_for(cluster)
        members = json.loads(etcdctl(cluster.endpoints, 'member', 'list', '-w', 'json'))['members']
        self.assertEqual(sorted(one['peerURLs'][0] for one in members), sorted(cluster.peer_url(name) for name in cluster.names))

    def ends(self, cluster: Found, text: str) -> None:
        """With exit code 1, and this text."""
        self.assertEqual(cluster.processes['m0'].wait(PATIENCE), 1)
        self.assertIn(text, cluster.last_words('m0'))

    def test_members_meet_by_a_token(self) -> None:
        for program in REGISTRIES:
            registry = self.registry(program)
            endpoints = ['--discovery-endpoints', registry.client_url]
            name = os.path.basename(program)
            clusters = []
            for size in (1, 3):
                token = f'{name}-{size}'
                etcdctl(registry.client_url, 'put', f'/_etcd/registry/{token}/_config/size', str(size))
                clusters.append(self.begin(token, size, endpoints))
            for cluster in clusters:
                self.has_met(cluster)
            with self.subTest('a token that was used', registry=name):
                self.ends(self.begin(f'{name}-1', 1, endpoints), 'discovery: cluster is full')
            with self.subTest('no size', registry=name):
                self.ends(self.begin(f'{name}-none', 1, endpoints), 'discovery: size key not found')

    def test_a_register_with_tls_and_a_user(self) -> None:
        authority = Authority(self.path('pki'))
        certificate, key = authority.issue('server')
        trusted = ['--cacert', authority.path('crt')]
        for program in REGISTRIES:
            registry = self.registry(program, SecureMember, ['--cert-file', certificate, '--key-file', key])
            url, name = registry.client_url, os.path.basename(program)
            etcdctl(url, *trusted, 'put', f'/_etcd/registry/{name}/_config/size', '1')
            etcdctl(url, *trusted, 'user', 'add', 'root:secret')
            etcdctl(url, *trusted, 'user', 'grant-role', 'root', 'root')
            etcdctl(url, *trusted, 'auth', 'enable')
            flags = ['--discovery-endpoints', url, '--discovery-cacert', authority.path('crt'), '--discovery-user', 'root']
            self.has_met(self.begin(name, 1, [*flags, '--discovery-password', 'secret']))
            self.ends(self.begin(name + '-wrong', 1, [*flags, '--discovery-password', 'wrong']), 'authentication failed')

    def test_the_register_may_come_later(self) -> None:
        registry = self.registry(LOCKSTEPD)
        etcdctl(registry.client_url, 'put', '/_etcd/registry/early/_config/size', '1')
        registry.kill()
        cluster = self.begin('early', 1, ['--discovery-endpoints', f'127.0.0.1:{registry.client_port}'])
        cluster.processes['m0'].wait_for_log('retry connecting to discovery service')
        registry.start()
        self.has_met(cluster)

    def test_a_configuration_file_says_the_same(self) -> None:
        registry = self.registry(LOCKSTEPD)
        etcdctl(registry.client_url, 'put', '/_etcd/registry/file/_config/size', '1')
        port = free_port()
        settings = {'name': 'a', 'data-dir': self.path('a'), 'listen-client-urls': f'http://127.0.0.1:{port}',
                    'advertise-client-urls': f'http://127.0.0.1:{port}', 'listen-peer-urls': 'http://127.0.0.1:0',
                    'discovery-config': {'token': 'file', 'client': {'endpoints': [registry.client_url], 'request-timeout': 3_000_000_000}}}
        with open(self.path('conf'), 'w', encoding='utf-8') as file:
            json.dump(settings, file)
        command = [LOCKSTEPD, '--config-file', self.path('conf')]
        check = subprocess.run([*command, '--check'], capture_output=True, text=True, check=True, env=environment())
        self.assertIn(f'discovers its cluster with the token file at {registry.client_url}', check.stdout)
        with ServerProcess(command):
            retry_etcdctl(f'http://127.0.0.1:{port}', 'put', 'k', 'v')

    @only_if(len(REGISTRIES) == 2)
    def test_records_are_those_of_etcd(self) -> None:
        """The same member, once of lockstepd and once of etcd, at two registers."""
        records = []
        ports = None
        for program, registry in zip(REGISTRIES, reversed([self.registry(program) for program in REGISTRIES])):
            etcdctl(registry.client_url, 'put', '/_etcd/registry/a/b/_config/size', '1')
            folder = self.path('of-' + os.path.basename(program))
            os.mkdir(folder)
            cluster = Found(program, folder, 1, flags=['--discovery-token', 'a//b/', '--discovery-endpoints', registry.client_url])
            ports = ports or (cluster.client_ports, cluster.peer_ports)
            cluster.client_ports, cluster.peer_ports = ports
            cluster.advertised_ports = cluster.peer_ports
            with cluster:
                wait_for(cluster)
                member = json.loads(etcdctl(cluster.endpoints, 'member', 'list', '-w', 'json'))['members'][0]
            records.append((member['ID'], etcdctl(registry.client_url, 'get', '--prefix', '/_etcd/registry/')))
        self.assertEqual(records[0], records[1])


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
