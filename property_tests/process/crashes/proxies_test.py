#!/usr/bin/python3
"""Clients and streams behind proxies. `./test --all` unpacks nginx and HAProxy.

usage: proxies_test.py FAULTY LOCKSTEP NGINX HAPROXY [TEST...]
"""
import json
import socket
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import grpc

from property_tests.process.crashes.supervised import FAULTY, CrashTest, SupervisedCluster
from property_tests.process.service.rig import OPENER
from property_tests.support.member import ServerProcess, free_port, retry

NGINX, HAPROXY = sys.argv[3:5]


class ProxiesTest(CrashTest):
    def assert_client_is_served(self, *endpoints: str) -> None:
        done = subprocess.run([FAULTY, 'client', *endpoints], input='key\n', capture_output=True, text=True, timeout=150, check=True)
        self.assertEqual(done.stdout, 'ok\n')

    def test_the_client_leaves_a_proxy_whatever_its_error_says(self) -> None:
        refusal = grpc.unary_unary_rpc_method_handler(lambda _, context: context.abort(grpc.StatusCode.UNAVAILABLE, 'no healthy upstream'))
        proxy = grpc.server(ThreadPoolExecutor(2), [mock.Mock(spec=['service'], service=lambda _: refusal)])
        port = proxy.add_insecure_port('127.0.0.1:0')
        proxy.start()
        self.addCleanup(proxy.stop, None)
        self.assert_client_is_served(f'127.0.0.1:{port}', self.cluster(1).endpoints)

    def test_a_rejected_stream_resumes_with_the_current_token(self) -> None:
        self.assert_client_is_served(self.cluster(1, bugs={'m0': 'expiry'}).endpoints)

    def check_proxy(self, cluster: SupervisedCluster, command: list[str], configuration: str, ports: list[int]) -> None:
        """The ports are for gRPC to a member that is down, for gRPC to the member, and for JSON."""
        path = Path(self.directory, 'proxy.conf')
        path.write_text(configuration, encoding='ascii')
        self.enterContext(ServerProcess([*command, path]))
        for port in ports:
            retry(lambda: socket.create_connection(('127.0.0.1', port)).close(), 'the proxy', OSError)
        self.assert_client_is_served(*(f'127.0.0.1:{port}' for port in ports[:2]))

        channel = self.enterContext(grpc.insecure_channel(f'127.0.0.1:{ports[1]}', [('grpc.enable_http_proxy', 0)]))
        by_grpc = channel.unary_stream('/faulty.Rows/Watch')(b'\x0a\x01a', timeout=60)
        by_json = self.enterContext(OPENER.open(f'http://127.0.0.1:{ports[2]}/faulty.Rows/Watch', b'{"key": "a"}', timeout=60))
        by_grpc.initial_metadata()
        cluster.call('m0', 'Put', {'key': 'a', 'value': 'v'})
        self.assertEqual((next(by_grpc), json.loads(by_json.readline())), (b'\x12\x01v', {'result': {'key': '', 'value': 'v'}}))

    @unittest.skipUnless(Path(NGINX).exists(), 'needs nginx, which ./test --all unpacks')
    def test_nginx(self) -> None:
        cluster, ports = self.cluster(1), [free_port() for _ in range(3)]
        paths = ' '.join(f'{kind}_temp_path {kind};' for kind in ('client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'))
        self.check_proxy(cluster, [NGINX, '-p', self.directory, '-e', 'stderr', '-c'], f"""
            daemon off; master_process off; pid nginx.pid; events {{}}
            http {{
              access_log off; {paths}
              server {{ listen 127.0.0.1:{ports[0]} http2; location / {{ grpc_pass 127.0.0.1:{free_port()}; }} }}
              server {{ listen 127.0.0.1:{ports[1]} http2; location / {{ grpc_pass 127.0.0.1:{cluster.client_ports['m0']}; }} }}
              server {{ listen 127.0.0.1:{ports[2]}; location / {{ proxy_pass {cluster.client_url('m0')}; proxy_http_version 1.1; }} }}
            }}""", ports)

    @unittest.skipUnless(Path(HAPROXY).exists(), 'needs HAProxy, which ./test --all unpacks')
    def test_haproxy(self) -> None:
        cluster, ports = self.cluster(1), [free_port() for _ in range(3)]
        member = cluster.client_ports['m0']
        configuration = 'global\n maxconn 100\ndefaults\n mode http\n retries 0\n'
        for port, target, protocol in zip(ports, (free_port(), member, member), ('proto h2', 'proto h2', '')):
            configuration += f'listen p{port}\n bind 127.0.0.1:{port} {protocol}\n server member 127.0.0.1:{target} {protocol}\n'
        self.check_proxy(cluster, [HAPROXY, '-db', '-f'], configuration, ports)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[5:], verbosity=2)
