#!/usr/bin/python3
"""Measures the time and the memory in which a new build compares this many indexed rows with its function, on one member.

usage: build_check.py PROFILESD LOCKSTEP ROWS

A member without the note `crashes/applied-1` compares as a new build does. Its start is set against one with the note, which loads
the same keys. The store is in the page cache.
"""
import re
import statistics
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

from property_tests.process.evolution.profiles_cluster import ProfilesCluster, Row

ROWS = int(sys.argv[3])
ROWS_PER_CALL = 500
ROUNDS = 3
HOUR = 3600


class Start(NamedTuple):
    seconds: float
    peak_mib: float
    resident_mib: float


def fill(cluster: ProfilesCluster) -> None:
    """The order of the index has nothing to do with that of the store."""
    with cluster.channel('m0') as channel:
        for first in range(0, ROWS, ROWS_PER_CALL):
            row = Row(count=first, position=min(ROWS_PER_CALL, ROWS - first), name=str(first * 7919 % 10007), owner='red', value='x' * 20)
            channel.unary_unary('/features.Rows/Load')(row.SerializeToString())


def memory_mib(cluster: ProfilesCluster, field: str) -> float:
    found = re.search(rf'^{field}:\s+(\d+) kB', Path(f'/proc/{cluster.pids()["m0"]}/status').read_text(), re.MULTILINE)
    assert found is not None
    return int(found[1]) / 1024


def measure_start(cluster: ProfilesCluster, compares: bool) -> Start:
    cluster.processes['m0'].stop()
    if compares:
        (cluster.folder / 'm0/crashes/applied-1').unlink()

    began = time.monotonic()
    cluster.start('m0')
    cluster.processes['m0'].wait_for_log(timeout=HOUR)
    start = Start(time.monotonic() - began, memory_mib(cluster, 'VmHWM'), memory_mib(cluster, 'VmRSS'))
    assert ('compared the indexes and copies' in cluster.processes['m0'].output()) == compares
    return start


def median_of(starts: list[Start]) -> Start:
    return Start(*(statistics.median(values) for values in zip(*starts)))


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, ProfilesCluster(folder, 1) as cluster:
        cluster.wait_until_ready()
        fill(cluster)
        assert cluster.rows('users') == ROWS
        rounds = [(measure_start(cluster, False), measure_start(cluster, True)) for _ in range(ROUNDS)]
    trusted, new = (median_of(list(starts)) for starts in zip(*rounds))

    print(f'{ROWS} rows, median of {ROUNDS} starts')
    for name, start in (('trusted build', trusted), ('new build', new)):
        print(f'{name:>14}: {start.seconds:7.2f} s, peak {start.peak_mib:6.0f} MiB, resident when ready {start.resident_mib:6.0f} MiB')
    seconds = new.seconds - trusted.seconds
    print(f'{"comparison":>14}: {seconds:7.2f} s, peak {new.peak_mib - trusted.peak_mib:+6.0f} MiB, {1e6 * seconds / ROWS:.1f} µs/row')


if __name__ == '__main__':
    main()
