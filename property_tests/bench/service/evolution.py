#!/usr/bin/python3
"""Measures `upgrade check`, `schema --check` and a drop with this many rows, on one member.

usage: evolution.py PROFILESD LOCKSTEP ROWS
"""
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

from property_tests.process.evolution.profiles_cluster import ProfilesCluster, Row, wait_until

ROWS = int(sys.argv[3])
HOUR = 3600


def fill(cluster: ProfilesCluster) -> None:
    """The order of the index has nothing to do with that of the store."""
    with cluster.channel('m0') as channel:
        for first in range(0, ROWS, 500):
            row = Row(count=first, position=500, name=str(first * 7919 % 10007), owner='red', value='x' * 20)
            channel.unary_unary('/features.Rows/Load')(row.SerializeToString())


def measure_schemas(cluster: ProfilesCluster) -> None:
    """Each start compares the schemas. `schema --check` does that too, in a process of its own."""
    began = time.monotonic()
    subprocess.run([cluster.program, 'schema', '--check', cluster.folder / 'm0/crashes/schema-1'], check=True, capture_output=True)
    print(f'schemas: {time.monotonic() - began:.3f} s')


def measure_writes(cluster: ProfilesCluster, what: str, is_over: Callable[[], bool]) -> None:
    """200 writes per second. A latency counts from the time at which the write was due."""
    latencies: list[float] = []
    with cluster.channel('m0') as channel:
        began = time.monotonic()
        while len(latencies) < 400 or len(latencies) % 400 or not is_over():
            due = began + len(latencies) / 200
            time.sleep(max(0.0, due - time.monotonic()))
            channel.unary_unary('/features.Rows/Put')(Row(count=ROWS + len(latencies)).SerializeToString())
            latencies.append(1000 * (time.monotonic() - due))
    p99 = statistics.quantiles(latencies, n=100)[98]
    print(f'writes {what}: {len(latencies) / 200:.0f} s, p99 {p99:.1f} ms, max {max(latencies):.0f} ms')


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, ProfilesCluster(folder, 1) as cluster:
        cluster.wait_until_ready()
        fill(cluster)
        for value in ('throws', 'fine'):
            cluster.call('Put', count=ROWS // 10 + 17, value=value)
            subprocess.run([cluster.build('4'), 'upgrade', 'check', cluster.backup()], check=False)
        measure_schemas(cluster)
        measure_writes(cluster, 'before the drop', lambda: True)
        cluster.deploy('3')
        cluster.finalize()
        wait_until(lambda: cluster.metric('m0', 'lockstep_service_version') == 3, 'the migration', HOUR, interval=0.5)
        measure_writes(cluster, 'during the drop', lambda: not any(map(cluster.rows, ('users', 'by_name'))))


if __name__ == '__main__':
    main()
