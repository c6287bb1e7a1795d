#!/usr/bin/python3
"""Clients that reach three members through a proxy: etcd's gateway and grpc-proxy, and HAProxy.

usage: proxies_test.py LOCKSTEPD DOCS [ETCD]

DOCS is the page of the manual that has the configuration of HAProxy.
"""
import os
import re
import shutil
import sys
import tempfile
import unittest

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import etcdctl, retry_etcdctl, start_watch, wait_for
from property_tests.support.member import ServerProcess, free_port, wait_until

LOCKSTEPD, PAGE = (os.path.abspath(path) for path in sys.argv[1:3])
ETCD = os.path.abspath(sys.argv[3]) if len(sys.argv) > 3 else None
HAPROXY = shutil.which('haproxy', path=os.environ['PATH'] + ':/usr/sbin')


def haproxy_settings(port: int, cluster: Cluster) -> str:
    """Those of the page, with the ports of the test."""
    with open(PAGE, encoding='utf-8') as page:
        found = re.search(r'```haproxy\n(.*?)```', page.read(), re.DOTALL)
    if found is None:
        raise AssertionError(f'{PAGE} has no configuration of HAProxy')
    text = re.sub(r'bind \S+', f'bind 127.0.0.1:{port}', found[1])
    members = iter(cluster.names)
    return re.sub(r' server (\w+) [\d.]+:\d+', lambda match: f' server {match[1]} 127.0.0.1:{cluster.client_ports[next(members)]}', text)


class ProxiesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)
        self.cluster = Cluster(LOCKSTEPD, self.folder, 3)
        self.addCleanup(self.cluster.__exit__)
        self.cluster.__enter__()
        wait_for(self.cluster)

    def start(self, *command: str) -> None:
        self.enterContext(ServerProcess(command, os.path.join(self.folder, 'proxies.log'), cwd=self.folder))

    @unittest.skipUnless(ETCD and os.path.exists(ETCD), 'etcd 3.7 is not installed')
    def test_the_gateway_and_the_grpc_proxy_of_etcd(self) -> None:
        proxies = {name: f'127.0.0.1:{free_port()}' for name in ('gateway', 'grpc-proxy')}
        for name, address in proxies.items():
            more = ['--retry-delay=1s'] if name == 'gateway' else []
            self.start(str(ETCD), name, 'start', f'--endpoints={self.cluster.endpoints}', f'--listen-addr={address}', *more)
        self.check_failover(proxies)

    @unittest.skipUnless(HAPROXY, 'haproxy is not installed')
    def test_haproxy(self) -> None:
        port = free_port()
        path = os.path.join(self.folder, 'haproxy.cfg')
        with open(path, 'w', encoding='utf-8') as file:
            file.write(haproxy_settings(port, self.cluster))
        self.start(str(HAPROXY), '-db', '-f', path)
        self.check_failover({'haproxy': f'127.0.0.1:{port}'})

    def check_failover(self, proxies: dict[str, str]) -> None:
        """Clients behind each proxy (name: address) keep working while the members are killed one after the other."""
        watches = {}
        for name, address in proxies.items():
            self.assertEqual(retry_etcdctl(address, 'put', name, 'first'), 'OK\n')
            self.assertEqual(etcdctl(address, 'get', name, '--print-value-only'), 'first\n')
            lease = etcdctl(address, 'lease', 'grant', '60').split()[1]
            self.assertIn('keepalived', etcdctl(address, 'lease', 'keep-alive', '--once', lease))
            etcdctl(address, 'put', name + '/leased', 'v', '--lease', lease)
            etcdctl(address, 'lease', 'revoke', lease)
            self.assertEqual(etcdctl(address, 'get', name + '/leased'), '')
            watches[name] = start_watch(address, 'news')
            self.addCleanup(watches[name].__exit__)

        def are_all_watching() -> bool:
            etcdctl(self.cluster.endpoints, 'put', 'news', 'listen')
            return not any(watch.is_silent() for watch in watches.values())

        wait_until(are_all_watching, 'an event on every watch', interval=0.1)
        for member in self.cluster.names:
            self.cluster.kill(member)
            for name, address in proxies.items():
                self.assertEqual(retry_etcdctl(address, 'put', name, member), 'OK\n')
                self.assertEqual(retry_etcdctl(address, 'get', name, '--print-value-only'), f'{member}\n')
            retry_etcdctl(self.cluster.endpoints, 'put', 'news', member)
            for watch in watches.values():
                while watch.take(1) != [member]:
                    pass
            self.cluster.start(member)
            retry_etcdctl(f'127.0.0.1:{self.cluster.client_ports[member]}', 'get', 'news')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
