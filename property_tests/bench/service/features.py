#!/usr/bin/python3
"""Measures a service's streams, tasks and indexes. Run it on a quiet machine.

usage: features.py BUILD_DIR [idle] [fanout] [stalled] [long]
"""
import contextlib
import os
import signal
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from property_tests import ROOT
from property_tests.process.service.bare_grpc import Connection
from property_tests.process.service.rig import ServiceCluster, messages_of, wait_until

BUILD = Path(sys.argv[1])
FEATURESD, LOCKSTEPD = BUILD / 'property_tests/process/service/featuresd', BUILD / 'apps/lockstepd/lockstepd'
ROWS = '/features.Rows/'
PAIRS = 7
features: Any = messages_of(ROOT / 'core/service/testing/features.proto')


def row(**fields: object) -> bytes:
    return bytes(features.Row(**fields).SerializeToString())


@contextlib.contextmanager
def started(program: Path, size: int, *flags: str) -> Iterator[ServiceCluster]:
    with tempfile.TemporaryDirectory() as folder, ServiceCluster(program, folder, size, flags=flags) as cluster:
        for name in cluster.names:
            wait_until(lambda: cluster.page(name, '/readyz') == 'ok\n', 'a start')
        yield cluster


def connect(cluster: ServiceCluster, name: str = 'm0', **options: int) -> Connection:
    return Connection(cluster.client_ports[name], **options)


def cpu_seconds(cluster: ServiceCluster) -> float:
    return sum(int(path.read_text().split()[0]) for path in Path(f'/proc/{cluster.pids()["m0"]}/task').glob('*/schedstat')) / 1e9


def memory_bytes(cluster: ServiceCluster) -> int:
    return 1024 * int(Path(f'/proc/{cluster.pids()["m0"]}/status').read_text().split('RssAnon:')[1].split()[0])


def cpu_of(cluster: ServiceCluster, work: Callable[[], None]) -> float:
    before = cpu_seconds(cluster)
    work()
    time.sleep(0.3)  # for deferred work
    return cpu_seconds(cluster) - before


def compare(title: str, ours: Callable[[], float], peer: Callable[[], float]) -> None:
    pairs = [(ours(), peer()) for _ in range(PAIRS)]
    ratios = sorted(one / other for one, other in pairs)
    times = ' against '.join(f'{statistics.median(side) * 1e6:.2f} µs' for side in zip(*pairs))
    print(f'{title}: {statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f}), {times}')


def percentiles(latencies: list[float]) -> str:
    ordered = sorted(latencies)
    return ', '.join(f'{name} {ordered[int(share * (len(ordered) - 1))] * 1e3:.1f} ms' for name, share in
                     (('p50', 0.5), ('p99', 0.99), ('max', 1)))


def idle() -> None:
    """10 000 streams on ten connections, beside a member that has none."""
    def cpu_per_write(cluster: ServiceCluster) -> float:
        writer = connect(cluster)

        def write() -> None:
            for number in range(400):
                assert writer.call(ROWS + 'Put', row(key=f'k{number}other', value='x' * 100), 50)
        return cpu_of(cluster, write) / 20_000

    for method, suffix in (('Watch', ''), ('List', '/')):
        with started(FEATURESD, 1) as busy, started(FEATURESD, 1) as empty:
            connections = [connect(busy) for _ in range(10)]
            for cluster in (busy, empty):
                for part in range(10):
                    assert connect(cluster).call(ROWS + 'Load', row(key=f'k{part}', count=1000))
            assert all(connection.call(ROWS + 'Get', row(key='k00')) for connection in connections)
            time.sleep(1)
            before = memory_bytes(busy)
            for part, connection in enumerate(connections):
                for number in range(1000):
                    connection.start(ROWS + method, row(key=f'k{part}{number}{suffix}'))
                connection.receive(1000)
            kind = 'ranges' if suffix else 'rows'
            print(f'idle streams on different {kind}: {(memory_bytes(busy) - before) / 10_000:.0f} bytes each')
            compare('  CPU per unrelated write, against none', lambda: cpu_per_write(busy), lambda: cpu_per_write(empty))


def fanout() -> None:
    """1000 streams of one row on ten connections. Each write waits until all have its message."""
    def watch(cluster: ServiceCluster, path: str, request: Callable[[int], bytes], put: str) -> Callable[[], float]:
        writer, readers = connect(cluster), [connect(cluster) for _ in range(10)]
        assert writer.call(put, row(key='k', value='first'))  # also a valid PutRequest of etcd's
        for part, reader in enumerate(readers):
            for number in range(100):
                reader.start(path, request(100 * part + number), is_last=path.startswith(ROWS))
            reader.receive(100)

        def write() -> None:
            for number in range(200):
                assert writer.call(put, row(key='k', value=f'{number:0100}'))
                for reader in readers:
                    reader.receive(100)
        return lambda: cpu_of(cluster, write) / 200_000

    for title, request in (('equal', lambda _: row(key='k')), ('different', lambda number: row(key='k', count=number))):
        with started(FEATURESD, 1) as service, started(LOCKSTEPD, 1) as etcd:
            compare(f'CPU per message of live queries with {title} requests, against a watch event',
                    watch(service, ROWS + 'Watch', request, ROWS + 'Put'),
                    watch(etcd, '/etcdserverpb.Watch/Watch', lambda _: b'\n\3\n\1k', '/etcdserverpb.KV/Put'))


def stalled() -> None:
    """The time from a write of 16 kB to its message, beside streams of the same row whose client does not read."""
    for count, window in ((0, 0), (2000, 0), (2000, 1 << 20)):
        with started(FEATURESD, 1, '--memory-limit=67108864') as cluster:
            writer, reader, lazy = connect(cluster), connect(cluster), connect(cluster, stream_window=window)
            reader.start(ROWS + 'Watch', row(key='k'))
            for method in ('Watch', 'Feed'):
                lazy.start(ROWS + method, row(key='k'), count // 2)
            latencies = []
            for number in range(2000):
                began = time.monotonic()
                assert writer.call(ROWS + 'Put', row(key='k', value=f'{number:016000}', owner='ann'))
                reader.receive(1)
                latencies.append(time.monotonic() - began)
            held = cluster.metric('m0', 'lockstep_client_memory_bytes{') / 2**20
            print(f'{count} stalled streams with windows of {window} bytes: {percentiles(latencies)}; {held:.0f} MiB held, '
                  f'{memory_bytes(cluster) / 2**20:.0f} MiB resident')


@contextlib.contextmanager
def other_writes(title: str, cluster: ServiceCluster, name: str) -> Iterator[None]:
    """Twenty clients make 200 writes a second meanwhile. A latency counts from the time at which the write was due, with its retries."""
    latencies: list[float] = []
    has_ended = threading.Event()
    began = time.monotonic()

    def write(due: float) -> None:
        writer = connect(cluster, name)
        while not has_ended.wait(due - time.monotonic()):
            while not writer.call(ROWS + 'Put', row(key='other', value='x' * 100)):
                time.sleep(0.001)
            latencies.append(time.monotonic() - due)
            due += 0.1
    threads = [threading.Thread(target=write, args=[began + number / 200], daemon=True) for number in range(1, 21)]
    for thread in threads:
        thread.start()
    yield
    assert all(thread.is_alive() for thread in threads)
    has_ended.set()
    for thread in threads:
        thread.join()
    print(f'{title}: {time.monotonic() - began:.0f} s; other writes {percentiles(latencies)}', flush=True)


def long() -> None:
    """Three members with a million rows of 100 bytes. The leader gets SIGTERM three seconds after the upgrade, and restarts at the end."""
    def stop(name: str) -> None:
        cluster.processes[name].send_signal(signal.SIGTERM)
        cluster.processes[name].wait()

    def wait_for(condition: Callable[[], object]) -> None:
        wait_until(condition, 'the end of the work', 900, interval=0.5)

    os.environ['FEATURES_VERSION'] = '1'
    with started(FEATURESD, 3, '--upgrade-finalization=automatic') as cluster:
        loader = connect(cluster, cluster.leader())
        for part in range(1000):
            assert loader.call(ROWS + 'Load', row(key=f'k{part:03}/', value='x' * 100, owner='owner', count=1000))
        time.sleep(3)
        with other_writes('no other work', cluster, next(name for name in cluster.names if name != cluster.leader())):
            time.sleep(10)
        del os.environ['FEATURES_VERSION']
        for name in cluster.names:
            stop(name)
            cluster.start_all(name)
        leader = cluster.leader()
        follower = next(name for name in cluster.names if name != leader)
        wait_until(lambda: cluster.metric(follower, 'lockstep_service_index_filling'), 'the upgrade')
        with other_writes('two indexes are filled', cluster, follower):
            time.sleep(3)
            assert cluster.metric(follower, 'lockstep_service_index_filling')
            stop(leader)
            wait_for(lambda: not cluster.metric(follower, 'lockstep_service_index_filling'))
        cluster.start_all(leader)
        wait_for(lambda: connect(cluster, leader).call(ROWS + 'Get', row(key='other')))
        client = connect(cluster, follower)
        with other_writes('a task deletes the rows', cluster, follower):
            assert client.call(ROWS + 'Purge', row(key='k', count=200))
            wait_for(lambda: cluster.post(follower, ROWS + 'Get', {'key': 'k999/999'}).get('code') == 5)


if __name__ == '__main__':
    benchmarks = {benchmark.__name__: benchmark for benchmark in (idle, fanout, stalled, long)}
    for chosen in sys.argv[2:] or benchmarks:
        benchmarks[chosen]()
