#!/usr/bin/python3
"""Benchmarks LEDGERD, a server of ledger.proto, and prints Markdown tables. harness.py has the method.

Each transfer has two random accounts. Each cluster's books are audited at its end.
"""
import argparse
import contextlib
import itertools
import json
import re
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from property_tests.bench.service import callgrind
from property_tests.bench.service.harness import (Cluster, Program, Result, add_common_flags, fresh_cluster, get, positive,
                                                  print_table, run_command, summarize)

CLIENTS = {1: 100, 100: 32, 1000: 8}  # by the size of a batch; enough to saturate a small machine
ITEMS_PER_REQUEST_MAX = 1000
CONTAINERS = 'containers'


class Books:
    """The accounts and transfers of one cluster. Their IDs count from 1."""

    def __init__(self, cluster: Cluster, accounts: int) -> None:
        self.cluster, self.accounts, self.transfers = cluster, accounts, 0
        cluster.load(workload='accounts', batch=ITEMS_PER_REQUEST_MAX, requests=accounts // ITEMS_PER_REQUEST_MAX, clients=4, first_key=1)

    def post(self, run: Callable[..., Result], batch: int, **flags: object) -> Result:
        """`run` is the cluster's load() or measure(). The result counts transfers instead of requests."""
        result = run(workload='transfers', batch=batch, clients=CLIENTS[batch], keys=self.accounts, first_key=self.transfers + 1, **flags)
        self.transfers += int(result['requests']) * batch
        return {**result, 'per_second': result['per_second'] * batch, 'cpu_us': result.get('cpu_us', 0) / batch}

    def audit(self) -> None:
        found = self.cluster.load(workload='audit', requests=max(self.accounts, self.transfers) // ITEMS_PER_REQUEST_MAX + 2, clients=4)
        total = self.transfers + self.transfers // 100 * sum(range(100)) + sum(range(self.transfers % 100 + 1))
        expected = {'accounts': self.accounts, 'transfers': self.transfers, 'debits': total, 'credits': total, 'amounts': total}
        if any(found[name] != value for name, value in expected.items()):
            sys.exit(f'the books of {self.cluster.program.name} are wrong: expected {expected}, but found {found}')


@contextlib.contextmanager
def fresh_books(options: argparse.Namespace, program: Program, members: int = 3) -> Iterator[Books]:
    with fresh_cluster(options, program, members) as cluster:
        books = Books(cluster, options.accounts)
        yield books
        books.audit()


def sides_of(options: argparse.Namespace) -> list[Program]:
    sides = [Program('tables', options.ledgerd.absolute())]
    if options.containers:
        sides.append(Program(CONTAINERS, options.containers.absolute()))
    if options.before:
        sides.append(Program('the earlier build', options.before.absolute()))
    return sides


def compare_peers(options: argparse.Namespace) -> None:
    sides = sides_of(options)
    if 'memory' in options.dragonboat:
        sides.append(Program('dragonboat in memory', options.bin / 'peer', ('--ledger',)))
    if 'pebble' in options.dragonboat:
        sides.append(Program('dragonboat on Pebble', options.bin / 'peer', ('--ledger', '--on-disk')))

    results: dict[tuple[str, int], list[Result]] = {}
    for pair, batch in itertools.product(range(options.pairs), options.batches):
        for side in sides[::-1 if pair % 2 else 1]:
            with fresh_books(options, side) as books:
                if not options.cold:
                    books.post(books.cluster.load, ITEMS_PER_REQUEST_MAX, requests=50)
                elif side.name != CONTAINERS:  # They would lose their state, and have no cache that could be cold.
                    books.cluster.restart()
                result = books.post(books.cluster.measure, batch, duration=f'{options.seconds}s')
                results.setdefault((side.name, batch), []).append(result)

    def row(batch: int, side: Program) -> list[object]:
        ours, theirs = results[sides[0].name, batch], results[side.name, batch]
        return [batch, side.name, *('{2} ({0} / {1})'.format(*summarize(ours, theirs, *one)) for one in [('cpu_us', 2), ('per_second', 0)])]

    print('Each cell has the median ratio, its range, and both medians.\n')
    print_table(['batch', 'against', 'CPU per transfer, µs', 'transfers/s'],
                itertools.starmap(row, itertools.product(options.batches, sides[1:] or sides)))


def measure_latency(options: argparse.Namespace) -> None:
    rows = []
    for side, batch in itertools.product(sides_of(options), options.batches):
        results = []
        for _ in range(options.pairs):
            with fresh_books(options, side) as books:
                highest = books.post(books.cluster.load, batch, duration='3s')['per_second']
                books.cluster.wait_until_idle()
                results.append(books.post(books.cluster.load, batch, duration=f'{options.seconds}s', rate=round(highest / batch / 2)))
        rate, p50, p99 = (statistics.median(result[metric] for result in results) for metric in ('per_second', 'p50_ms', 'p99_ms'))
        rows.append([side.name, batch, f'{rate:.0f}', f'{p50:.2f}', f'{p99:.2f}', summarize(
            [{'ms': one['p99_ms']} for one in results], [{'ms': one['p50_ms']} for one in results], 'ms', 2)[2]])
    print_table(['', 'batch', 'transfers/s', 'p50, ms', 'p99, ms', 'p99 / p50'], rows)


def peak_mib(cluster: Cluster) -> float:
    status = Path(f'/proc/{cluster.processes[0].pid}/status').read_text()
    return int(re.findall(r'VmHWM:\s*(\d+) kB', status)[0]) / 1024


def measure_restarts(options: argparse.Namespace) -> None:
    """Kills one busy member, so that it has the most to replay."""
    rows = []
    for side in sides_of(options):
        seconds, peaks = [], []
        for _ in range(options.pairs):
            with fresh_books(options, side, 1) as books:
                books.post(books.cluster.load, ITEMS_PER_REQUEST_MAX, requests=options.transfers // ITEMS_PER_REQUEST_MAX)
                peaks.append(peak_mib(books.cluster))
                books.cluster.processes[0].kill()
                books.cluster.stop()
                began = time.monotonic()
                books.cluster.start()
                seconds.append(time.monotonic() - began)
        rows.append([side.name, f'{statistics.median(seconds):.2f}', f'{statistics.median(peaks):.0f}'])
    print_table(['', 'restart after a kill, s', 'peak resident memory, MiB'], rows)


def measure_report(options: argparse.Namespace) -> None:
    """Compares the latency of transfers at a fixed rate with and without reports, which follow each other without a pause."""
    side = Program('tables', options.ledgerd.absolute(), ('--memory-limit', options.memory_limit))
    with fresh_books(options, side, 1) as books:
        durations: list[float] = []

        def report() -> None:
            began = time.monotonic()
            totals = json.loads(get(books.cluster.clients[0], '/ledger.Ledger/Sum', b'{}', timeout=600) or '{}')
            durations.append(time.monotonic() - began)
            if totals.get('accounts') != str(books.accounts) or not totals['debits'] == totals['credits'] == totals['amounts']:
                raise RuntimeError(f'the report is wrong: {totals}')

        def transfers(has_reports: bool) -> Result:
            books.cluster.wait_until_idle()
            with ThreadPoolExecutor() as threads:
                load = threads.submit(books.post, books.cluster.load, 1, duration=f'{options.seconds}s', rate=options.rate)
                while has_reports and not load.done():
                    report()
                return load.result()

        transfers(False)  # warms the member up
        alone, beside = zip(*((transfers(False), transfers(True)) for _ in range(options.pairs)))
        peak = peak_mib(books.cluster)
    print_table(['latency, ms', 'beside reports', 'alone', 'ratio'],
                [[name, *summarize(list(beside), list(alone), f'{name}_ms', 2)] for name in ('p50', 'p99')])
    print(f'All {len(durations)} reports were exact, and took {statistics.median(durations):.1f} s. Peak memory: {peak:.0f} MiB.')


def count_instructions(options: argparse.Namespace) -> None:
    def row(side: Program, batch: int, folder: Path) -> list[object]:
        counts = folder / f'{side.name}-{batch}'
        requests = options.transfers // (batch if batch > 1 else 5)
        with fresh_books(options, callgrind.under_callgrind(options, side, counts), options.members) as books:
            books.post(books.cluster.load, ITEMS_PER_REQUEST_MAX, requests=30)
            totals = callgrind.count(books.cluster, counts, lambda: books.post(books.cluster.load, batch, requests=requests))
        return [batch, side.name, *(round(total / (requests * batch)) for total in totals)]

    with tempfile.TemporaryDirectory() as temporary:
        rows = [row(side, batch, options.profiles or Path(temporary)) for batch in options.batches for side in sides_of(options)]
    print_table(['batch', 'build', "the leader's instructions per transfer", "all members'"], rows)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(required=True, dest='command')

    def add_command(name: str, run: Callable[[argparse.Namespace], None], text: str) -> argparse.ArgumentParser:
        command = commands.add_parser(name, help=text, description=text, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
        command.set_defaults(run=run, value_size=0, containers=None)
        command.add_argument('ledgerd', metavar='LEDGERD', type=Path, help='the server program')
        add_common_flags(command)
        command.add_argument('--accounts', type=positive, default=10_000, help='accounts; a multiple of 1000')
        command.add_argument('--before', type=Path, metavar='LEDGERD', help='also run this earlier build')
        return command

    peers = add_command('peers', compare_peers, 'compare the CPU time and the throughput of three members with those of other ledgers')
    peers.add_argument('--dragonboat', nargs='*', choices=('memory', 'pebble'), default=['memory', 'pebble'], help="dragonboat's stores")
    peers.add_argument('--cold', action='store_true', help='restart the members before each run, instead of warming them up')
    peers.add_argument('--seconds', type=positive, default=4, help='length of a run')
    latency = add_command('latency', measure_latency, 'measure the latency of three members at half of their highest rate')
    latency.add_argument('--seconds', type=positive, default=12, help='length of a run')
    restart = add_command('restart', measure_restarts, 'measure the memory of one busy member, and its restart after a kill')
    restart.add_argument('--transfers', type=positive, default=2_000_000, help='transfers before the kill')
    report = add_command('report', measure_report, 'measure the latency of one member while it adds up all accounts in a long read')
    report.add_argument('--seconds', type=positive, default=10, help='length of a run')
    report.add_argument('--rate', type=positive, default=2000, help='single transfers per second')
    report.add_argument('--memory-limit', default='1GiB', help="the member's flag")
    counts = add_command('instructions', count_instructions, "count the members' instructions with callgrind")
    counts.add_argument('--transfers', type=positive, default=200_000, help='transfers in batches; a fifth of them are sent singly')
    callgrind.add_counting_flags(counts)
    for command in peers, latency, counts:
        command.add_argument('--containers', type=Path, metavar='CONTAINER_LEDGERD', help='also run the ledger without tables')
        command.add_argument('--batches', type=int, nargs='+', choices=CLIENTS, default=list(CLIENTS), help='transfers per request')
    options = parser.parse_args()
    if options.accounts % ITEMS_PER_REQUEST_MAX != 0:
        parser.error(f'--accounts must be a multiple of {ITEMS_PER_REQUEST_MAX}')
    run_command(parser, options, options.ledgerd)


if __name__ == '__main__':
    main()
