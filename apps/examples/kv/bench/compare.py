#!/usr/bin/python3
"""Benchmarks KVD, a server of kv.proto that takes etcd's flags, and prints Markdown tables. Needs Linux and Go 1.26.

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

Result = dict[str, float]
IDLE_CORES = 0.03  # A member that uses less than this is idle.
TIMEOUT_SECONDS = 300


def free_addresses(count: int) -> list[str]:
    with contextlib.ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server(('127.0.0.1', 0))).getsockname()[1] for _ in range(count)]
    return [f'127.0.0.1:{port}' for port in ports]


def get(address: str, path: str) -> str | None:
    """Returns the body of a successful response."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f'http://{address}{path}', timeout=5) as response:
            return str(response.read().decode())
    except OSError:
        return None


@dataclass(frozen=True)
class Program:
    name: str
    path: Path
    flags: tuple[str, ...] = ()


class Cluster:
    def __init__(self, options: argparse.Namespace, program: Program, members: int, directory: Path) -> None:
        self.options, self.program, self.directory = options, program, directory
        addresses = free_addresses(2 * members)
        self.clients, self.peers = addresses[:members], addresses[members:]
        self.processes: list[subprocess.Popen[bytes]] = []

    def start(self) -> None:
        initial = ','.join(f'm{i}=http://{peer}' for i, peer in enumerate(self.peers, 1))
        for i, (client, peer) in enumerate(zip(self.clients, self.peers), 1):
            command = [str(self.program.path), '--name', f'm{i}', '--data-dir', str(self.directory / f'm{i}'), '--log-level', 'warn',
                       '--listen-client-urls', f'http://{client}', '--advertise-client-urls', f'http://{client}',
                       '--listen-peer-urls', f'http://{peer}', '--initial-advertise-peer-urls', f'http://{peer}',
                       '--initial-cluster', initial, *self.program.flags]
            with open(self.directory / 'log', 'ab') as log:
                self.processes.append(subprocess.Popen(command, stdout=log, stderr=log))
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
    with tempfile.TemporaryDirectory(prefix='kv-bench-', dir=options.dir) as directory:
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


# The flags of `load` for each row. A peer runs all but the last two, which are compared with our own plain writes.
LOADS: dict[str, dict[str, object]] = {
    'write-1': {'clients': 1},
    'write': {},
    'write-5000/s': {'rate': 5000},
    'read': {'workload': 'get'},
    'session': {'workload': 'session'},
    'queue': {'workload': 'queue'},
}


def run_loads(options: argparse.Namespace, program: Program, loads: list[str]) -> dict[str, Result]:
    """Runs the loads on one new cluster, after a warm-up that gives each key a value, and overwrites half of them."""
    with fresh_cluster(options, program, 3) as cluster:
        if loads == ['queue']:
            cluster.load(workload='queue', requests=options.keys)
        else:
            cluster.load(requests=options.keys)
            cluster.load(requests=options.keys // 2, keys=options.keys)
        return {load: cluster.measure(keys=options.keys, duration=f'{options.seconds}s', **LOADS[load]) for load in loads}


def compare_peer(options: argparse.Namespace) -> None:
    shared = [load for load in options.loads if load not in ('session', 'queue')]
    own = [load for load in options.loads if load != 'queue']
    peers = [Program('dragonboat in memory', options.bin / 'peer'), Program('dragonboat on disk', options.bin / 'peer', ('--on-disk',))]
    runs = [(options.kvd, own), *((peer, shared) for peer in peers)]
    if options.before:
        peers.append(Program('the earlier build', options.before))
        runs.append((peers[-1], own))
    if options.queue:
        runs.append((Program(options.kvd.name, options.queue), ['queue']))
    results: dict[tuple[str, str], list[Result]] = {}
    for pair in range(options.pairs):
        for program, loads in runs[::-1 if pair % 2 else 1]:
            for load, result in run_loads(options, program, loads).items():
                results.setdefault((program.name, load), []).append(result)

    def row(load: str, against: str, theirs: list[Result]) -> list[str]:
        metrics = [('cpu_us', 1), ('per_second', 0), ('p50_ms', 2), ('p99_ms', 2), ('client_cpu_us', 1)]
        return [load, against, *('{2} ({0} / {1})'.format(*summarize(results[options.kvd.name, load], theirs, *one)) for one in metrics)]

    rows = [row(load, peer.name, results[peer.name, load]) for load in own for peer in peers if (peer.name, load) in results]
    rows += [row(load, 'write', results[options.kvd.name, 'write']) for load in ('session', 'queue')
             if (options.kvd.name, load) in results and 'write' in own]
    print('Each cell has the median ratio, its range, and both medians.\n')
    print_table(['load', 'against', 'CPU per request, µs', 'requests/s', 'p50, ms', 'p99, ms', "client's CPU, µs"], rows)


def compare_keys(options: argparse.Namespace) -> None:
    results: dict[str, list[Result]] = {'key': [], 'put': []}
    for pair in range(options.pairs):
        for workload in list(results)[::-1 if pair % 2 else 1]:
            with fresh_cluster(options, options.kvd, 3) as cluster:
                cluster.load(requests=options.keys)
                cluster.load(requests=options.keys // 2, keys=options.keys)
                results[workload].append(cluster.measure(workload=workload, keys=options.keys, duration=f'{options.seconds}s'))
    metrics = {'CPU per write, µs': ('cpu_us', 1), 'writes/s': ('per_second', 0), 'p99, ms': ('p99_ms', 2)}
    print_table(['', 'with a key', 'without', 'ratio: median [min-max]'],
                [[name, *summarize(results['key'], results['put'], *metric)] for name, metric in metrics.items()])


def compare_sizes(options: argparse.Namespace) -> None:
    def fill(cluster: Cluster, megabytes: int) -> int:
        rows: int = max(3, megabytes * 10**6 // (8 + options.value_size))
        cluster.load(requests=rows)
        cluster.load(requests=rows // 3, keys=rows)
        return rows

    overwrites: tuple[list[Result], list[Result]] = ([], [])
    inserts: tuple[list[Result], list[Result]] = ([], [])
    with fresh_cluster(options, options.kvd, options.members) as large:
        large_rows = fill(large, options.large_mb)
        for pair in range(options.pairs):
            large.wait_until_idle()
            with fresh_cluster(options, options.kvd, options.members) as small:  # Fresh, because new keys make it grow.
                sides = [(0, large, large_rows), (1, small, fill(small, options.small_mb))]
                small.wait_until_idle()
                for side, cluster, rows in sides[::-1 if pair % 2 else 1]:
                    overwrites[side].append(cluster.measure(requests=options.overwrites, keys=rows))
                    inserts[side].append(cluster.measure(requests=options.new_keys, first_key=rows + pair * options.new_keys))
        print_table(['CPU per write, µs', f'from {options.large_mb} MB', f'from {options.small_mb} MB', 'ratio: median [min-max]'],
                    [[f'{options.new_keys} new keys in order', *summarize(*inserts, 'cpu_us', 1)],
                     [f'{options.overwrites} random overwrites', *summarize(*overwrites, 'cpu_us', 1)]])


def compare_restarts(options: argparse.Namespace) -> None:
    restarts: tuple[list[Result], list[Result]] = ([], [])
    with fresh_cluster(options, options.kvd, 1) as ours, fresh_cluster(options, Program('lockstepd', options.lockstepd), 1) as theirs:
        sides = [(ours, '/kv.Store/Put', restarts[0]), (theirs, '/etcdserverpb.KV/Put', restarts[1])]
        empty = {cluster: cluster.restart()['bytes'] for cluster in (ours, theirs)}
        for cluster, method, _ in sides:
            cluster.load(requests=options.rows, method=method, clients=1000)
        for pair in range(options.pairs):
            for cluster, _, results in sides[::-1 if pair % 2 else 1]:
                results.append(cluster.restart())
                results[-1]['bytes'] = (results[-1]['bytes'] - empty[cluster]) / options.rows
    print_table([f'{options.rows} rows', options.kvd.name, 'lockstepd', 'ratio: median [min-max]'],
                [['restart, s', *summarize(*restarts, 'seconds', 2)],
                 ['resident bytes per row, above an empty member', *summarize(*restarts, 'bytes', 1)]])


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(required=True, dest='command')

    def add_command(name: str, run: Callable[[argparse.Namespace], None], text: str, value_size: int) -> argparse.ArgumentParser:
        command = commands.add_parser(name, help=text, description=text, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
        command.set_defaults(run=run)
        command.add_argument('kvd', metavar='KVD', type=Path, help='the server program')
        command.add_argument('--bin', type=Path, help='build the Go programs into this directory instead of a temporary one')
        command.add_argument('--dir', type=Path, default='/var/tmp', help='parent of the data directories, on a real disk')
        command.add_argument('--pairs', type=positive, default=3, help='pairs of runs')
        command.add_argument('--value-size', type=positive, default=value_size, help='bytes per value; keys have 8 bytes')
        command.add_argument('--idle-seconds', type=positive, default=1, help='seconds without work after which a member is idle')
        return command

    peer = add_command('peer', compare_peer, 'compare three members of KVD with three of the same service on dragonboat', 256)
    peer.add_argument('--seconds', type=positive, default=4, help='length of a run')
    peer.add_argument('--keys', type=positive, default=100_000, help='use random keys out of this many')
    own_loads = [load for load in LOADS if load != 'queue']
    peer.add_argument('--loads', nargs='+', choices=own_loads, default=own_loads, help='the rows; all but write-1 have 100 clients')
    peer.add_argument('--queue', type=Path, metavar='QUEUED', help='also measure put, take and ack with this build of the job queue')
    peer.add_argument('--before', type=Path, metavar='KVD', help='also compare with this earlier build')
    keys = add_command('keys', compare_keys, 'compare writes with and without an idempotency key; KVD is keyed_kvd', 256)
    keys.add_argument('--seconds', type=positive, default=15, help='length of a run')
    keys.add_argument('--keys', type=positive, default=100_000, help='use random rows out of this many')
    size = add_command('size', compare_sizes, 'compare CPU per write with a small and a large state', 1024)
    size.add_argument('--members', type=int, choices=(1, 3), default=1, help='members of the cluster')
    size.add_argument('--small-mb', type=positive, default=1, help='size of the small state')
    size.add_argument('--large-mb', type=positive, default=1000, help='size of the large state')
    size.add_argument('--overwrites', type=positive, default=200_000, help='random overwrites per run')
    size.add_argument('--new-keys', type=positive, default=30_000, help='new keys per run; they add to the state')
    restart = add_command('restart', compare_restarts, 'compare the restart and the memory of one member with those of lockstepd', 8)
    restart.add_argument('lockstepd', metavar='LOCKSTEPD', type=Path, help='the etcd server')
    restart.add_argument('--rows', type=positive, default=10_000_000, help='rows or keys of each')
    options = parser.parse_args()
    if not shutil.which(options.kvd.absolute()) or not options.dir.is_dir() or not shutil.which('go'):
        parser.error('KVD must be an executable file, --dir a directory, and go on the PATH')
    if subprocess.check_output(['stat', '-f', '-c', '%T', options.dir], text=True).strip() in ('tmpfs', 'ramfs'):
        parser.error(f'{options.dir} is in memory, where syncs cost nothing: choose another --dir')
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))  # Unwind, so that the servers are stopped.
    with tempfile.TemporaryDirectory(prefix='kv-bench-') as temporary:
        options.kvd, options.bin = Program(options.kvd.name, options.kvd.absolute()), Path(options.bin or temporary).absolute()
        try:
            subprocess.run(['go', 'build', '-o', f'{options.bin}/', './...'], cwd=Path(__file__).parent, check=True)
            options.run(options)
        except subprocess.CalledProcessError as error:
            sys.exit(str(error))


if __name__ == '__main__':
    main()
