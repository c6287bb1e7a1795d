"""Starts the members of a service, sends them load, and measures them. It needs Linux and Go 1.27.

CPU per request is the user and system time of the servers, from idle to idle, so it includes deferred work.
"""
import argparse
import contextlib
import json
import os
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from property_tests.support.founding import request_founding

Result = dict[str, float]
IDLE_CORES = 0.03  # A member that uses less than this is idle.
TIMEOUT_SECONDS = 300


def free_addresses(count: int) -> list[str]:
    with contextlib.ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server(('127.0.0.1', 0))).getsockname()[1] for _ in range(count)]
    return [f'127.0.0.1:{port}' for port in ports]


def get(address: str, path: str, body: bytes | None = None, timeout: float = 5) -> str | None:
    """Returns the body of a successful response. With `body`, the request is a POST of that JSON."""
    request = urllib.request.Request(f'http://{address}{path}', body, {'Content-Type': 'application/json'} if body else {})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=timeout) as response:
            return str(response.read().decode())
    except OSError:
        return None


@dataclass(frozen=True)
class Program:
    name: str
    path: Path
    flags: tuple[str, ...] = ()
    wrapper: tuple[str, ...] = ()  # a command that runs it, such as valgrind


class Cluster:
    def __init__(self, options: argparse.Namespace, program: Program, members: int, directory: Path) -> None:
        self.options, self.program, self.directory = options, program, directory
        addresses = free_addresses(2 * members)
        self.clients, self.peers = addresses[:members], addresses[members:]
        self.processes: list[subprocess.Popen[bytes]] = []

    def start(self) -> None:
        initial = ','.join(f'm{i}=http://{peer}' for i, peer in enumerate(self.peers, 1))
        for i, (client, peer) in enumerate(zip(self.clients, self.peers), 1):
            command = [*self.program.wrapper, str(self.program.path),
                       '--name', f'm{i}', '--data-dir', str(self.directory / f'm{i}'), '--log-level', 'warn',
                       '--listen-client-urls', f'http://{client}', '--advertise-client-urls', f'http://{client}',
                       '--listen-peer-urls', f'http://{peer}', '--initial-advertise-peer-urls', f'http://{peer}',
                       '--initial-cluster', initial, *self.program.flags]
            with open(self.directory / 'log', 'ab') as log:
                self.processes.append(subprocess.Popen(command, stdout=log, stderr=log))
        first = self.directory / 'm1'
        # Only a service has the socket, and only its new cluster is not ready by itself.
        self.wait('founded', lambda: get(self.clients[0], '/readyz') is not None or request_founding(first))
        self.wait('ready', lambda: all(get(client, '/readyz') is not None for client in self.clients) and bool(self.leader()))

    def stop(self) -> None:
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(60)
            process.kill()
            process.wait()
        self.processes = []

    def wait(self, state: str, reached: Callable[[], bool]) -> None:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline and all(process.poll() is None for process in self.processes):
            if reached():
                return
            time.sleep(0.02)
        log = (self.directory / 'log').read_text(errors='replace')[-2000:]
        sys.exit(f'{self.program.path} did not become {state} (exit codes: {[process.poll() for process in self.processes]})\n{log}')

    def leader(self) -> str:
        return next((client for client in self.clients if 'etcd_server_is_leader 1' in (get(client, '/metrics') or '').split('\n')), '')

    def cpu_seconds(self) -> float:
        stats = [Path(f'/proc/{process.pid}/stat').read_text().rpartition(')')[2].split() for process in self.processes]
        return sum(int(stat[11]) + int(stat[12]) for stat in stats) / os.sysconf('SC_CLK_TCK')

    def wait_until_idle(self) -> None:
        def idle() -> bool:
            before = self.cpu_seconds()
            time.sleep(self.options.idle_seconds)
            return bool(self.cpu_seconds() - before <= IDLE_CORES * self.options.idle_seconds * len(self.processes))
        self.wait('idle', idle)

    def load(self, **flags: object) -> Result:
        flags = {'address': self.leader(), 'value_size': self.options.value_size, **flags}
        command = [self.options.bin / 'load', *(f'--{name.replace("_", "-")}={value}' for name, value in flags.items())]
        return dict(json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout))

    def measure(self, **flags: object) -> Result:
        self.wait_until_idle()
        before = self.cpu_seconds()
        result = self.load(**flags)
        while flags.get('workload') == 'key' and '_idempotency_keys 0\n' not in (get(self.clients[0], '/metrics') or ''):
            self.wait_until_idle()  # Erasing the keys is part of their cost.
        self.wait_until_idle()
        result['cpu_us'] = (self.cpu_seconds() - before) * 1e6 / result['requests']
        print(self.program.name, flags, result, file=sys.stderr)
        return result

    def restart(self) -> Result:
        """Returns the time until the members are ready again, and their mean resident bytes."""
        self.wait_until_idle()
        self.stop()
        began = time.monotonic()
        self.start()
        seconds = time.monotonic() - began
        self.wait_until_idle()
        pages = [int(Path(f'/proc/{process.pid}/statm').read_text().split()[1]) for process in self.processes]
        return {'seconds': seconds, 'bytes': statistics.mean(pages) * os.sysconf('SC_PAGE_SIZE')}


@contextlib.contextmanager
def fresh_cluster(options: argparse.Namespace, program: Program, members: int) -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory(prefix='lockstep-bench-', dir=options.dir) as directory:
        cluster = Cluster(options, program, members, Path(directory))
        try:
            cluster.start()
            yield cluster
        finally:
            cluster.stop()


def print_table(header: list[str], rows: Iterable[Iterable[object]]) -> None:
    for row in (header, ['---'] * len(header), *rows):
        print('|', ' | '.join(map(str, row)), '|')
    print(flush=True)


def summarize(first: list[Result], second: list[Result], metric: str, digits: int) -> list[str]:
    """Returns the median of each side, then the median, minimum and maximum of the pairs' ratios."""
    ratios = [a[metric] / b[metric] if b[metric] else float('nan') for a, b in zip(first, second)]
    medians = [f'{statistics.median(result[metric] for result in side):.{digits}f}' for side in (first, second)]
    return [*medians, f'{statistics.median(ratios):.2f} [{min(ratios):.2f}-{max(ratios):.2f}]']


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def add_common_flags(command: argparse.ArgumentParser) -> None:
    command.add_argument('--bin', type=Path, help='build the Go programs into this directory instead of a temporary one')
    command.add_argument('--dir', type=Path, default='/var/tmp', help='parent of the data directories, on a real disk')
    command.add_argument('--pairs', type=positive, default=3, help='pairs of runs')
    command.add_argument('--idle-seconds', type=float, default=1, help='seconds without work after which a member is idle')


def run_command(parser: argparse.ArgumentParser, options: argparse.Namespace, server: Path) -> None:
    """Builds the Go programs, and calls `options.run`."""
    if not shutil.which(server.absolute()) or not options.dir.is_dir() or not shutil.which('go'):
        parser.error(f'{server} must be an executable file, --dir a directory, and go on the PATH')
    if subprocess.check_output(['stat', '-f', '-c', '%T', options.dir], text=True).strip() in ('tmpfs', 'ramfs'):
        parser.error(f'{options.dir} is in memory, where syncs cost nothing: choose another --dir')
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))  # Unwind, so that the servers are stopped.
    with tempfile.TemporaryDirectory(prefix='lockstep-bench-') as temporary:
        options.bin = Path(options.bin or temporary).absolute()
        try:
            subprocess.run(['go', 'build', '-o', f'{options.bin}/', './...'], cwd=Path(__file__).parent, check=True)
            options.run(options)
        except subprocess.CalledProcessError as error:
            sys.exit(str(error))
