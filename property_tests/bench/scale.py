#!/usr/bin/python3
"""Servers with a store of Kubernetes' shape: its key names, and values within a third of --value-bytes. Not part of any test.

usage: scale.py LOCKSTEP SERVER... [--keys 100000] [--value-bytes 3072] [--rounds 3]
       scale.py LOCKSTEP SERVER... --minutes 60 [--rate 5000]

The first form measures one member of each server in turn, and prints a table. A round is as many random overwrites as there are keys,
and then a physical compaction. The second form runs three members under Kubernetes' load: compare-and-put transactions, lease renewals,
a watcher, paged lists and a compaction every five minutes. A third of the way through, a follower loses its disk and is replaced.
"""
import argparse
import concurrent.futures
import contextlib
import json
import math
import os
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import grpc
from etcd3 import etcdrpc

from property_tests.bench.servers import Server
from property_tests.support.member import retry, wait_until

MIB = 1 << 20
PAGE_KEYS = 500


def connect(server: Server) -> Any:
    """A new connection, which retries at once."""
    options = [('grpc.max_receive_message_length', -1), ('grpc.use_local_subchannel_pool', 1)]
    return grpc.insecure_channel(server.endpoint, options)


def revision_of(channel: Any) -> int:
    """By a linearizable read."""
    return int(etcdrpc.KVStub(channel).Range(etcdrpc.RangeRequest(key=b'none'), timeout=60).header.revision)


def list_in_pages(channel: Any, prefix: bytes) -> int:
    """As the API server does. Returns the number of keys."""
    request = etcdrpc.RangeRequest(key=prefix, range_end=prefix[:-1] + bytes([prefix[-1] + 1]), limit=PAGE_KEYS)
    total = 0
    while True:
        page = etcdrpc.KVStub(channel).Range(request, timeout=60)
        total += len(page.kvs)
        if not page.more:
            return total
        request.key, request.revision = page.kvs[-1].key + b'\0', request.revision or page.header.revision


def compact(channel: Any, revision: int) -> float:
    """The seconds until its rows are gone."""
    begin = time.monotonic()
    etcdrpc.KVStub(channel).Compact(etcdrpc.CompactionRequest(revision=revision, physical=True), timeout=3600)
    return time.monotonic() - begin


def io_bytes(server: Server, field: str) -> int:
    """From /proc/PID/io."""
    lines = Path(f'/proc/{server.process.pid}/io').read_text(encoding='ascii').splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(field + ':'))


def device_bytes(directory: str) -> int:
    """What the device of this directory has written. The kernel's count per process is too high where it caches files in large folios."""
    os.sync()
    device = os.stat(directory).st_dev
    return int(Path(f'/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat').read_text(encoding='ascii').split()[6]) * 512


def metric(port: int, name: str) -> float:
    """The value of a metric without labels."""
    with urllib.request.urlopen(f'http://127.0.0.1:{port}/metrics', timeout=30) as response:
        return next(float(line.split()[1]) for line in response.read().decode().splitlines() if line.startswith(name + ' '))


def bench_command(options: argparse.Namespace, server: Server, load: str, *flags: object) -> list[str]:
    """For the keys of this run."""
    shape = [] if load == 'lease' else ['--kubernetes', '--key-space', options.keys, '--value-bytes', options.value_bytes]
    return [options.lockstep, 'bench', load, '--endpoint', server.endpoint, '--json', *map(str, [*shape, *flags])]


def put(options: argparse.Namespace, server: Server, *flags: object) -> dict[str, float]:
    """The results of `lockstep bench put`."""
    done = subprocess.run(bench_command(options, server, 'put', '--clients', 300, *flags), stdout=subprocess.PIPE, check=True)
    results: dict[str, float] = json.loads(done.stdout)['targets'][0]['median']
    return results


def restart(server: Server) -> float:
    """The seconds from its start until a linearizable read succeeds."""
    server.end()
    begin = time.monotonic()
    server.process = server.processes[0] = server.launch(0)

    def read() -> None:
        if server.process.poll() is not None:
            sys.exit(f'{server.name} does not start; see {server.log.name}')
        with connect(server) as channel:
            revision_of(channel)

    retry(read, 'a read', grpc.RpcError, math.inf, interval=0.01)
    return time.monotonic() - begin


def measure(options: argparse.Namespace, server: Server) -> Iterator[tuple[str, float]]:
    """The rows of the table."""
    put(options, server, '--sequential', '--operations', options.keys)
    time.sleep(6)  # for a checkpoint
    size = metric(server.client_port, 'etcd_mvcc_db_total_size_in_bytes')
    yield 'database, MiB', size / MIB
    yield 'restart, s', restart(server)
    yield 'read by system calls until then, MiB', io_bytes(server, 'rchar') / MIB
    time.sleep(2)
    yield 'anonymous memory after that, MiB', server.memory_bytes() / MIB
    with connect(server) as channel:
        if not options.no_list:
            before = server.cpu_seconds()
            assert list_in_pages(channel, b'/registry/') == options.keys
            yield 'a list of all keys, CPU-s', server.cpu_seconds() - before
        if options.rounds == 0:
            return
        written = device_bytes(server.directory)
        for number in range(options.rounds):
            put(options, server, '--operations', options.keys, '--seed', number + 2)
            seconds = compact(channel, revision_of(channel))
            if number == 0:
                yield 'physical compaction after one round, s', seconds
        yield 'written in the rounds, MiB', (device_bytes(server.directory) - written) / MIB
        yield 'database in use, MiB', metric(server.client_port, 'etcd_mvcc_db_total_size_in_use_in_bytes') / MIB
        put(options, server, '--operations', options.keys, '--seed', options.rounds + 2)
        time.sleep(6)
        steady = ('--rate', 1000, '--seconds', max(seconds, 3))
        yield 'put p99 at 1000/s, ms', put(options, server, *steady)['p99_us'] / 1000
        with concurrent.futures.ThreadPoolExecutor() as pool:
            compaction = pool.submit(compact, channel, revision_of(channel))
            yield 'the same during a compaction, ms', put(options, server, *steady)['p99_us'] / 1000
            compaction.result()


def replace_follower(server: Server) -> None:
    """It returns under a new ID."""
    index = next(index for index, process in enumerate(server.processes) if process is not server.process)
    server.processes[index].kill()
    server.processes[index].wait()
    shutil.rmtree(f'{server.directory}/data{index or ""}')
    server.processes[index] = server.launch(index)


def soak(options: argparse.Namespace, server: Server) -> None:
    """Prints a line for each compaction."""
    seconds = options.minutes * 60
    with contextlib.ExitStack() as stack, connect(server) as channel:
        def start(command: list[str], stdout: int = subprocess.PIPE) -> 'subprocess.Popen[bytes]':
            process = stack.enter_context(subprocess.Popen(command, stdout=stdout, env={**os.environ, 'ETCDCTL_API': '3'}))
            stack.callback(process.kill)
            return process

        loads = [start(bench_command(options, server, 'txn', '--fill', '--clients', 300, '--rate', options.rate, '--seconds', seconds))]
        wait_until(lambda: revision_of(channel) > options.keys or loads[0].poll() is not None, 'all keys', math.inf, interval=1)
        revision = revision_of(channel)
        loads.append(start(bench_command(options, server, 'lease', '--leases', 5000, '--rate', 500, '--operations', 500 * seconds)))
        start(['etcdctl', '--endpoints', server.endpoint, 'watch', '--prefix', '/registry/secrets/'], subprocess.DEVNULL)
        begin, periods = time.monotonic(), int(seconds / options.compaction_seconds)
        for period in range(periods):
            if period == periods // 3:
                replace_follower(server)
            list_in_pages(channel, b'/registry/configmaps/')
            time.sleep(max(begin + (period + 1) * options.compaction_seconds - time.monotonic(), 0))
            previous, revision = revision, revision_of(channel)
            took = compact(channel, previous)
            in_use = metric(server.client_port, 'etcd_mvcc_db_total_size_in_use_in_bytes')
            size = metric(server.client_port, 'etcd_mvcc_db_total_size_in_bytes')
            print(f'{time.monotonic() - begin:5.0f} s: compaction {took:.1f} s, in use {in_use / MIB:.0f} of {size / MIB:.0f} MiB, '
                  f'memory {server.memory_bytes() / MIB:.0f} MiB, '
                  f'leaders {metric(server.client_port, "etcd_server_leader_changes_seen_total"):.0f}', flush=True)
        for load in loads:
            print(json.loads(load.communicate()[0])['targets'][0]['median'], 'exit code', load.returncode)
        members = etcdrpc.ClusterStub(channel).MemberList(etcdrpc.MemberListRequest()).members
        print('members that serve:', sum(bool(member.clientURLs) for member in members))


def main() -> None:
    """Each server has a fresh data directory."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('lockstep')
    parser.add_argument('servers', nargs='+')
    parser.add_argument('--no-list', action='store_true', help='skip the list, for which etcd needs quadratic time')
    defaults = {'keys': 100_000, 'value-bytes': 3072, 'rounds': 3, 'minutes': 0, 'rate': 5000, 'compaction-seconds': 300}
    for flag, default in defaults.items():
        parser.add_argument('--' + flag, type=int, default=default)
    options = parser.parse_args()
    if options.minutes:
        os.environ['ETCD_SELF_REPAIR'] = 'all'
    table: dict[str, list[str]] = {'': options.servers, '---': ['---'] * len(options.servers)}
    with tempfile.NamedTemporaryFile('w', suffix='.log', delete=False) as log:
        for program in options.servers:
            server = Server(program, program, log, 3 if options.minutes else 1)
            try:
                if options.minutes:
                    soak(options, server)
                    continue
                for name, value in measure(options, server):
                    table.setdefault(name, []).append(f'{value:.2f}' if value < 100 else f'{value:.0f}')
            finally:
                server.stop()
    for name, cells in [] if options.minutes else table.items():
        print('|', ' | '.join([name, *cells]), '|')


if __name__ == '__main__':
    main()
