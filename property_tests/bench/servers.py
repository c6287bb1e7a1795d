"""Two servers on loopback for the benchmarks beside this file, and what the kernel says of their processes."""
import json
import os
import shutil
import signal
import socket
import sys
import tempfile
import time

from property_tests.support.etcdctl import etcdctl
from property_tests.support.member import ServerProcess, free_port, wait_until

TICKS = os.sysconf('SC_CLK_TCK')


# --- messages, by hand: field numbers are those of the contract ---

def varint(value):
    out = b''
    while True:
        if value < 0x80:
            return out + bytes([value])
        out += bytes([value & 0x7f | 0x80])
        value >>= 7


def field(number, data):
    if isinstance(data, int):
        return varint(number << 3) + varint(data)
    return varint(number << 3 | 2) + varint(len(data)) + data


def framed(message):
    """As gRPC puts it on the wire."""
    return b'\0' + len(message).to_bytes(4, 'big') + message


# --- servers ---


class Server:
    """A single member with fresh data, or a cluster of several; stop() removes it. Requests go to the leader."""

    def __init__(self, name, binary, log, members=1):
        self.name = name
        self.binary = binary
        self.log = log
        self.directory = tempfile.mkdtemp(prefix='lockstep-bench-')
        self.client_ports = [free_port() for _ in range(members)]
        self.peer_ports = [free_port() for _ in range(members)]
        self.start()

    def launch(self, i):
        peer_urls = [f'http://127.0.0.1:{port}' for port in self.peer_ports]
        cluster = ','.join(f'bench{i}={url}' for i, url in enumerate(peer_urls))
        url = f'http://127.0.0.1:{self.client_ports[i]}'
        data = f'{self.directory}/data' if i == 0 else f'{self.directory}/data{i}'
        return ServerProcess(
            [self.binary, f'--name=bench{i}', f'--data-dir={data}', f'--listen-client-urls={url}',
             f'--advertise-client-urls={url}', f'--listen-peer-urls={peer_urls[i]}',
             f'--initial-advertise-peer-urls={peer_urls[i]}', f'--initial-cluster={cluster}', '--log-level=warn',
             f'--quota-backend-bytes={64 << 30}'],  # some loads write more than the usual two gigabytes
            self.log.name)

    def await_port(self, i):
        def listens():
            if self.processes[i].poll() is not None:
                sys.exit(f'{self.name} does not start; see {self.log.name}')
            try:
                with socket.create_connection(('127.0.0.1', self.client_ports[i]), 1):
                    return True
            except OSError:
                return False

        wait_until(listens, f'{self.name} to listen; see {self.log.name}', 120, interval=0.05)

    def start(self):
        self.processes = [self.launch(i) for i in range(len(self.client_ports))]
        for i in range(len(self.client_ports)):
            self.await_port(i)
        time.sleep(1.5)  # etcd listens before it has a leader
        leader = self.find_leader()
        self.process = self.processes[leader]
        self.client_port = self.client_ports[leader]
        self.endpoint = f'127.0.0.1:{self.client_port}'
        self.url = f'http://{self.endpoint}'

    def find_leader(self):
        if len(self.client_ports) == 1:
            return 0
        endpoints = ','.join(f'127.0.0.1:{port}' for port in self.client_ports)
        out = etcdctl(endpoints, 'endpoint', 'status', '-w', 'json')
        for i, one in enumerate(json.loads(out)):
            if one['Status']['leader'] == one['Status']['header']['member_id']:
                return i
        sys.exit(f'{self.name} has no leader')

    def end(self):
        for process in self.processes:
            process.send_signal(signal.SIGTERM)
        for process in self.processes:
            process.wait(60)

    def stop(self):
        self.end()
        shutil.rmtree(self.directory, ignore_errors=True)

    def cpu_seconds(self):
        """Of all members together."""
        total = 0
        for process in self.processes:
            with open(f'/proc/{process.pid}/stat', encoding='ascii') as stat:
                fields = stat.read().rsplit(')', 1)[1].split()
            total += int(fields[11]) + int(fields[12])
        return total / TICKS

    def memory_bytes(self, what='RssAnon'):
        """Of the member that gets the requests."""
        with open(f'/proc/{self.process.pid}/status', encoding='ascii') as status:
            for line in status:
                if line.startswith(what + ':'):
                    return int(line.split()[1]) * 1024
        raise KeyError(what)
