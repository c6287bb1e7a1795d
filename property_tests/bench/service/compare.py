#!/usr/bin/python3
"""Benchmarks KVD, a server of kv.proto that takes etcd's flags, and prints Markdown tables. harness.py has the method."""
import argparse
import itertools
import statistics
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from property_tests.bench.service import callgrind
from property_tests.bench.service.harness import (Cluster, Program, Result, add_common_flags, fresh_cluster, get, positive, print_table,
                                                  run_command, summarize)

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
    stores = {'memory': ('dragonboat in memory', ()), 'disk': ('dragonboat on disk', ('--on-disk',))}
    peers = [Program(name, options.bin / 'peer', flags) for name, flags in map(stores.__getitem__, options.dragonboat)]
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


def builds_of(options: argparse.Namespace) -> list[Program]:
    return [options.kvd, *([Program('the earlier build', options.before.absolute())] if options.before else [])]


def count_instructions(options: argparse.Namespace) -> None:
    def row(program: Program, folder: Path) -> list[object]:
        counts = folder / program.name
        with fresh_cluster(options, callgrind.under_callgrind(options, program, counts), options.members) as cluster:
            cluster.load(requests=options.keys)
            totals = callgrind.count(cluster, counts, lambda: cluster.load(requests=options.writes, keys=options.keys))
        return [program.name, *(round(total / options.writes) for total in totals)]

    with tempfile.TemporaryDirectory() as temporary:
        rows = [row(program, options.profiles or Path(temporary)) for program in builds_of(options)]
    print_table(['build', "the leader's instructions per write", "all members'"], rows)


def measure_failovers(options: argparse.Namespace) -> None:
    """Election timeouts are random, so it needs many pairs."""
    def fail_over(program: Program) -> float:
        with fresh_cluster(options, program, 3) as cluster:
            cluster.load(requests=1000)
            leader = cluster.leader()
            cluster.processes[cluster.clients.index(leader)].kill()
            began = time.monotonic()
            for client in itertools.cycle(client for client in cluster.clients if client != leader):
                if get(client, '/kv.Store/Put', body=b'{"key":"YQ=="}', timeout=0.03) is not None:
                    break
                if time.monotonic() - began > 60:
                    raise SystemExit(f'{program.name} has accepted no write for a minute')
            return time.monotonic() - began

    seconds: dict[str, list[float]] = {program.name: [] for program in builds_of(options)}
    for pair in range(options.pairs):
        for program in builds_of(options)[::-1 if pair % 2 else 1]:
            seconds[program.name].append(fail_over(program))
    print_table(['build', 'from the kill to the next write, s: mean', 'min', 'max'],
                [[name, *(f'{of(times):.2f}' for of in (statistics.mean, min, max))] for name, times in seconds.items()])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(required=True, dest='command')

    def add_command(name: str, run: Callable[[argparse.Namespace], None], text: str, value_size: int) -> argparse.ArgumentParser:
        command = commands.add_parser(name, help=text, description=text, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
        command.set_defaults(run=run)
        command.add_argument('kvd', metavar='KVD', type=Path, help='the server program')
        add_common_flags(command)
        command.add_argument('--value-size', type=positive, default=value_size, help='bytes per value; keys have 8 bytes')
        return command

    peer = add_command('peer', compare_peer, 'compare three members of KVD with three of the same service on dragonboat', 256)
    peer.add_argument('--seconds', type=positive, default=4, help='length of a run')
    peer.add_argument('--keys', type=positive, default=100_000, help='use random keys out of this many')
    own_loads = [load for load in LOADS if load != 'queue']
    peer.add_argument('--loads', nargs='+', choices=own_loads, default=own_loads, help='the rows; all but write-1 have 100 clients')
    peer.add_argument('--queue', type=Path, metavar='QUEUED', help='also measure put, take and ack with this build of the job queue')
    peer.add_argument('--dragonboat', nargs='*', choices=('memory', 'disk'), default=['memory', 'disk'], help="dragonboat's stores")
    counts = add_command('instructions', count_instructions, "count the members' instructions with callgrind", 256)
    counts.add_argument('--keys', type=positive, default=5000, help='use random keys out of this many')
    counts.add_argument('--writes', type=positive, default=10_000, help='writes that are counted')
    callgrind.add_counting_flags(counts)
    failover = add_command('failover', measure_failovers, 'kill the leader of three members, and time the next write', 256)
    failover.set_defaults(pairs=30)
    for command in peer, counts, failover:
        command.add_argument('--before', type=Path, metavar='KVD', help='also compare with this earlier build')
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
    options.kvd = Program(options.kvd.name, options.kvd.absolute())
    run_command(parser, options, options.kvd.path)


if __name__ == '__main__':
    main()
