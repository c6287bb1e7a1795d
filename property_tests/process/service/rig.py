"""Real members of a service on loopback, for the tests and benchmarks that call them with grpcio and curl."""
import importlib
import json
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path
from types import ModuleType
from typing import Any

import grpc

from property_tests import ROOT
from property_tests.support.cluster import Cluster
from property_tests.support.member import environment, wait_until

__all__ = ['ROOT', 'ServiceCluster', 'environment', 'messages_of', 'run', 'wait_until']
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def messages_of(proto: Path) -> ModuleType:
    with tempfile.TemporaryDirectory() as generated:
        subprocess.run(['protoc', '-I', proto.parent, '--python_out', generated, proto.name], check=True)
        sys.path.insert(0, generated)
        return importlib.import_module(proto.stem + '_pb2')


def run(*command: str | Path, **variables: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, capture_output=True, text=True, timeout=120, check=False, env=environment() | variables)


class ServiceCluster(Cluster):
    def start_all(self, *names: str) -> None:
        for name in names or self.names:
            self.start(name)
        for name in names or self.names:
            self.wait_until_serving(name)

    def wait_until_serving(self, name: str) -> None:
        def is_ready() -> bool:
            assert name not in self.dead(), self.last_words(name)
            return self.page(name, '/readyz') == 'ok\n'
        wait_until(is_ready, f'{name} to be ready')

    def page(self, name: str, path: str) -> str:
        try:
            with OPENER.open(self.client_url(name) + path, timeout=2) as response:
                return str(response.read().decode())
        except OSError:
            return ''

    def metric(self, name: str, prefix: str) -> float:
        return sum(float(line.split()[-1]) for line in self.page(name, '/metrics').splitlines() if line.startswith(prefix))

    def leader(self, *among: str) -> str:
        names = among or self.pids()
        return str(wait_until(lambda: [name for name in names if self.metric(name, 'etcd_server_is_leader')], 'a leader')[0])

    def channel(self, name: str) -> grpc.Channel:
        options = [('grpc.enable_http_proxy', 0), ('grpc.use_local_subchannel_pool', 1)]
        return grpc.insecure_channel(f'127.0.0.1:{self.client_ports[name]}', options)

    def curl(self, name: str, path: str, body: object, *headers: str) -> list[str]:
        """Returns the command."""
        arguments = [word for header in headers for word in ('-H', header)]
        return ['curl', '-sN', '--noproxy', '*', '-d', json.dumps(body), *arguments, self.client_url(name) + path]

    def post(self, name: str, path: str, body: object, *headers: str) -> Any:
        return json.loads(run(*self.curl(name, path, body, *headers)).stdout)
