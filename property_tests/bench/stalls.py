#!/usr/bin/python3
"""How one heavy request delays other clients: the longest wait of GET /version, and the latency of small puts.

usage: stalls.py LOCKSTEPD [--items 10000 1000000] [--only NAME ...]

Each row is a kind of long work over so many keys, watchers or leases. Work that leaves the data as it is begins anew until three seconds
are over. Puts of 100 bytes come 500 times a second, and latency counts from when a put was due; those that were due while
the work went on are in the figures. "Quiet" is the same without the work. etcdctl (package etcd-client) has to be there. Not part of any
test.
"""
import argparse
import glob
import itertools
import json
import math
import os
import signal
import tempfile
import time
from collections.abc import Callable
from typing import IO, Any

from property_tests.bench.bare import Connection, Others, percentile, watch_request
from property_tests.bench.servers import Server, field
from property_tests.support.etcdctl import etcdctl
from property_tests.support.member import retry

KV, LEASE, MAINTENANCE = '/etcdserverpb.KV/', '/etcdserverpb.Lease/', '/etcdserverpb.Maintenance/'
FIRST, END = b'0', b':'  # the range of all keys but those of the small puts
EVERYTHING = field(1, FIRST) + field(2, END)
THE_LEASE = 7
OPERATIONS = 100  # the number of operations in a transaction that fills the store
LEAST_SECONDS = 3


class Bench:
    """A server, and how long others waited for it while something was done."""

    def __init__(self, program: str, log: IO[str], items: int, members: int = 1) -> None:
        self.items = items
        self.server = Server('lockstepd', program, log, members)
        self.connection = Connection(self.server.client_port)

    def call(self, path: str, *messages: bytes) -> None:
        self.connection.call(path, *messages)

    def fill(self, lease: int = 0, rounds: int = 1) -> None:
        value = field(2, b'v' * 100) + (field(3, lease) if lease else b'')
        for _ in range(rounds):
            for first in range(0, self.items, 50 * OPERATIONS):
                last = min(self.items, first + 50 * OPERATIONS)
                puts = [field(2, field(2, field(1, b'%09d' % key) + value)) for key in range(first, last)]
                self.call(KV + 'Txn', *(b''.join(puts[at:at + OPERATIONS]) for at in range(0, len(puts), OPERATIONS)))
        time.sleep(2)  # what the filling left to do

    def grant(self, count: int) -> None:
        for first in range(0, count, 1000):
            self.call(LEASE + 'LeaseGrant', *(field(1, 100000) + field(2, 1000 + i) for i in range(first, min(count, first + 1000))))

    def measure(self, name: str, work: Callable[[], None], repeats: bool = True, version_port: int | None = None) -> None:
        others = Others(version_port or self.server.client_port, self.server.client_port)
        time.sleep(2)
        begin = time.monotonic()
        count = 0
        while count == 0 or (repeats and time.monotonic() < begin + LEAST_SECONDS):
            try:
                work()
            except RuntimeError:  # it took longer than a request may
                name += ', refused'
            count += 1
        end = time.monotonic()
        time.sleep(0.5)
        waits, puts = others.end()
        of = lambda pairs, first, last: [took * 1000 for at, took in pairs if first <= at <= last]  # noqa: E731
        quiet = begin - 1.5
        figures = (max(of(waits, begin - 0.1, end), default=0), percentile(of(puts, begin, end), 0.99),
                   max(of(waits, quiet, begin - 0.1), default=0), percentile(of(puts, quiet, begin - 0.1), 0.99))
        cells = [name, str(self.items), f'{(end - begin) / count:.2f}', *(f'{figure:.0f}' for figure in figures)]
        print('| ' + ' | '.join(cells) + ' |', flush=True)
        self.settle()

    def settle(self) -> None:
        """What was refused for taking too long may still go on, and writes wait for it."""
        while True:
            try:
                return self.call(KV + 'Put', field(1, b'!') + field(2, b'v'))
            except RuntimeError:
                time.sleep(1)

    def stop(self) -> None:
        self.connection.close()
        self.server.stop()


# --- the rows: the data are there, unless they say otherwise ---

def ranges_at_once(bench: Bench) -> None:
    count = 2000 if bench.items <= 100000 else 200
    bench.measure(f'{count} ranges of 250 keys at once', lambda: bench.call(KV + 'Range', *[EVERYTHING + field(3, 250)] * count))


def page(bench: Bench) -> None:
    bench.measure('a range of 250 keys, and the count of all', lambda: bench.call(KV + 'Range', EVERYTHING + field(3, 250)))


def read_only_transaction(bench: Bench) -> None:
    compare = field(1, 3) + field(2, 3) + field(3, FIRST) + field(7, b'x') + field(64, END)
    count = field(1, EVERYTHING + field(9, 1))
    bench.measure('a transaction that compares all values, and counts', lambda: bench.call(KV + 'Txn', field(1, compare) + field(2, count)))


def writing_transaction(bench: Bench) -> None:
    reads = field(2, field(1, EVERYTHING + field(9, 1))) * 5
    put = field(2, field(2, field(1, b'~') + field(2, b'v')))
    bench.measure('a transaction that counts all five times, and writes', lambda: bench.call(KV + 'Txn', reads + put))


def everything(bench: Bench) -> None:
    bench.measure('a range of everything', lambda: bench.call(KV + 'Range', EVERYTHING))


def cold_pages(bench: Bench) -> None:
    """What the store's files have in the page cache goes first."""
    firsts = itertools.count(0, 200)

    def forget() -> None:
        for path in glob.glob(bench.server.directory + '/data/**/store-*/*', recursive=True):
            if os.path.isfile(path):
                with open(path, 'rb') as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def work() -> None:
        forget()
        first = next(firsts)  # others each time: the server keeps rows that were read lately
        bench.call(KV + 'Range', *(field(1, b'%09d' % (key * 7919 % bench.items)) for key in range(first, first + 200)))
    bench.measure('200 ranges of a key whose pages are not in memory', work)


def checksum(bench: Bench) -> None:
    bench.measure('a checksum of everything', lambda: bench.call(MAINTENANCE + 'HashKV', b''))


def large_requests(bench: Bench) -> None:
    bench.measure('20 puts of 1.4 MB at once', lambda: bench.call(KV + 'Put', *[field(1, b'~') + field(2, b'v' * 1400000)] * 20))


def watchers(bench: Bench) -> None:
    """A tenth on each connection."""
    connections = [Connection(bench.server.client_port) for _ in range(10)]
    streams = [connection.begin('/etcdserverpb.Watch/Watch') for connection in connections]
    each = bench.items // len(connections)

    def resume() -> None:
        for number, (connection, stream) in enumerate(zip(connections, streams)):
            connection.send(stream, [watch_request(b'%09d' % (number * each + i), start=2) for i in range(each)])
        for connection, stream in zip(connections, streams):  # created, and one event at least
            with connection.news:
                connection.news.wait_for(lambda: connection.received.get(stream, 0) > each * 150, 600)  # pylint: disable=W0640
    bench.measure('watchers that begin in the past', resume, repeats=False)

    def ask() -> None:
        before = connections[0].received[streams[0]]
        connections[0].send(streams[0], [field(3, b'')] * 1000)
        with connections[0].news:
            connections[0].news.wait_for(lambda: connections[0].received[streams[0]] > before, 60)
    bench.measure('their progress, asked 1000 times', ask)

    def leave() -> None:
        for connection in connections:
            connection.close()
        time.sleep(LEAST_SECONDS)
    bench.measure('they leave', leave, repeats=False)


def one_change_for_all(bench: Bench) -> None:
    """Ten watchers on each of 1000 connections, whatever there is besides."""
    connections = [Connection(bench.server.client_port) for _ in range(1000)]
    streams = [connection.begin('/etcdserverpb.Watch/Watch') for connection in connections]
    for connection, stream in zip(connections, streams):
        connection.send(stream, [watch_request(b'~hot')] * 10)
    time.sleep(3)

    def change() -> None:
        before = [connection.received.get(stream, 0) for connection, stream in zip(connections, streams)]
        bench.call(KV + 'Put', field(1, b'~hot') + field(2, b'v'))
        for connection, stream, size in zip(connections, streams, before):
            with connection.news:
                connection.news.wait_for(lambda: connection.received.get(stream, 0) >= size + 300, 60)  # pylint: disable=W0640
    bench.measure('a change that 10 000 watchers on 1000 connections hear', change)
    for connection in connections:
        connection.close()
    time.sleep(1)


def compaction(bench: Bench) -> None:
    """Nothing is superseded but the small puts."""
    bench.call(KV + 'Put', field(1, b'~') + field(2, b'v'))
    revision = status(bench.server)['header']['revision']
    bench.measure('a compaction, until it is done', lambda: bench.call(KV + 'Compact', field(1, revision) + field(2, 1)), repeats=False)


def many_deletes(bench: Bench) -> None:
    share = max(1, bench.items // 512)
    deletes = [field(1, b'%09d' % first) + field(2, b'%09d' % (first + share)) for first in range(0, bench.items, share)]
    bench.measure(f'{len(deletes)} deletes of {share} keys at once', lambda: bench.call(KV + 'DeleteRange', *deletes), repeats=False)


def one_delete(bench: Bench) -> None:
    bench.fill()
    request = EVERYTHING + field(3, 1)
    bench.measure('a delete of everything, with what was there', lambda: bench.call(KV + 'DeleteRange', request), repeats=False)


def end_of_lease(bench: Bench) -> None:
    bench.call(LEASE + 'LeaseGrant', field(1, 100000) + field(2, THE_LEASE))
    bench.fill(THE_LEASE)
    bench.measure('the end of a lease with all keys', lambda: bench.call(LEASE + 'LeaseRevoke', field(1, THE_LEASE)), repeats=False)


def list_of_leases(bench: Bench) -> None:
    bench.grant(bench.items)
    bench.measure('a list of leases', lambda: bench.call(LEASE + 'LeaseLeases', b''))


ALONE = (ranges_at_once, page, read_only_transaction, writing_transaction, everything, cold_pages, checksum, large_requests, watchers,
         one_change_for_all, compaction, many_deletes, one_delete, end_of_lease, list_of_leases)


# --- rows of three members ---

def status(server: Server, i: int = 0) -> dict[str, Any]:
    endpoint = f'127.0.0.1:{server.client_ports[i]}'
    out = etcdctl(endpoint, '--command-timeout=60s', 'endpoint', 'status', '-w', 'json', timeout=120)
    return dict(json.loads(out)[0]['Status'])


def promotion(bench: Bench) -> None:
    """Others ask the one that will lead."""
    bench.grant(bench.items)
    server = bench.server
    leader = server.find_leader()
    to = (leader + 1) % 3

    def move() -> None:
        etcdctl(server.endpoint, 'move-leader', f'{status(server, to)["header"]["member_id"]:x}')
        time.sleep(LEAST_SECONDS)
    bench.measure('another leader, with so many leases', move, repeats=False, version_port=server.client_ports[to])


def install(bench: Bench) -> None:
    """Its process stands still while more is written than the log keeps. GET /version goes to that member."""
    server = bench.server
    bench.fill()
    away = (server.find_leader() + 1) % 3
    server.processes[away].send_signal(signal.SIGSTOP)
    bench.fill(rounds=max(1, 2_500_000 // bench.items))
    server.processes[away].send_signal(signal.SIGCONT)
    goal = int(status(server)['raftIndex'])

    def wait() -> None:
        def check() -> None:
            assert int(status(server, away)['raftIndex']) >= goal

        retry(check, 'the member to catch up', timeout=math.inf)
    bench.measure('a member that gets a snapshot', wait, repeats=False, version_port=server.client_ports[away])


TOGETHER = (promotion, install)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('lockstepd')
    parser.add_argument('--items', type=int, nargs='+', default=[10000, 1000000])
    parser.add_argument('--only', nargs='+', choices=[row.__name__ for row in ALONE + TOGETHER])
    args = parser.parse_args()
    wanted = lambda row: args.only is None or row.__name__ in args.only  # noqa: E731
    print('| work | items | seconds | longest wait, ms | p99 of puts, ms | quiet: longest wait | p99 of puts |')
    print('| --- | --- | --- | --- | --- | --- | --- |', flush=True)
    with tempfile.NamedTemporaryFile('w', prefix='lockstep-stalls-', suffix='.log', delete=False) as log:
        for items in args.items:
            if any(map(wanted, ALONE)):
                bench = Bench(args.lockstepd, log.file, items)
                try:
                    bench.fill()
                    for row in filter(wanted, ALONE):
                        row(bench)
                finally:
                    bench.stop()
            for row in filter(wanted, TOGETHER):
                bench = Bench(args.lockstepd, log.file, items, 3)
                try:
                    row(bench)
                finally:
                    bench.stop()


if __name__ == '__main__':
    main()
