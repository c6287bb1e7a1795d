#!/usr/bin/python3
"""Measures a service's `dump`: its peak memory, and the latency of other clients' writes meanwhile. Run it on a quiet machine.

usage: dump.py BUILD_DIR [ROWS...]   (default: 1000000 10000000)

One member gets rows with values of 100 bytes. Ten million need about 2 GB of memory for the member, and 10 GB in TMPDIR.
DUMP_TMPDIR names the directory for the temporary files of `dump`, such as one on another disk than the member's.
"""
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

from property_tests.bench.service.features import FEATURESD, ROWS, connect, other_writes, row, started
from property_tests.process.service.rig import ServiceCluster, environment

ROWS_PER_CALL = 1000
CALLS_AT_ONCE = 8


def fill(cluster: ServiceCluster, begin: int, end: int) -> None:
    """Keys arrive in no order, so the dump has to sort them."""
    loaders = [connect(cluster) for _ in range(CALLS_AT_ONCE)]
    parts = range(begin // ROWS_PER_CALL, end // ROWS_PER_CALL)
    for at in range(0, len(parts), CALLS_AT_ONCE):
        calls = list(zip(loaders, parts[at:at + CALLS_AT_ONCE]))
        for loader, part in calls:
            loader.start(ROWS + 'Load', row(key=f'{part * 7919 % 1_000_003:x}/', value='x' * 100, owner='o', count=ROWS_PER_CALL))
        for loader, _ in calls:
            loader.receive(1)


def dump(title: str, rows: int, *arguments: str | Path) -> None:
    """The kernel's peak for a child includes the parent's memory at the fork, so it is read from /proc while the child runs."""
    began = time.monotonic()
    peak_kib = 0
    with subprocess.Popen([FEATURESD, 'dump', *arguments], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
                          env=environment(TMPDIR=os.environ.get('DUMP_TMPDIR', ''))) as process:
        while process.poll() is None:
            status = Path(f'/proc/{process.pid}/status').read_text()
            peak_kib = int(status.split('VmHWM:')[1].split()[0]) if 'VmHWM:' in status else peak_kib
            time.sleep(0.02)
        report = process.communicate()[1]
    assert process.returncode == 0 and f'dumped {rows} row' in report, report
    print(f'  {title}: {time.monotonic() - began:.1f} s, peak RSS {peak_kib / 1024:.0f} MiB', flush=True)


def main(sizes: list[int]) -> None:
    os.environ['FEATURES_VERSION'] = '1'  # without indexes
    with started(FEATURESD, 1) as cluster:
        directory = Path(cluster.directory)
        for filled, size in zip([0, *sizes], sizes):
            began = time.monotonic()
            fill(cluster, filled, size)
            print(f'{size} rows, filled in {time.monotonic() - began:.0f} s', flush=True)
            time.sleep(6)  # for the checkpoint
            with other_writes('  no dump', cluster, 'm0'):
                time.sleep(10)
            rows = size + 2  # with `other` and `versions`
            with other_writes('  during that dump', cluster, 'm0'):
                dump('running cluster to JSON', rows, '--endpoints', cluster.admin_endpoints)
            # The member works only for the download, which is most of this dump.
            with other_writes('  during that dump', cluster, 'm0'):
                dump('running cluster, one row', 1, '--endpoints', cluster.admin_endpoints, '--table=rows', '--prefix=other')
            cluster.processes['m0'].send_signal(signal.SIGTERM)
            cluster.processes['m0'].wait()
            dump('stopped member to SQLite', rows, directory / 'm0', '--sqlite', directory / 'tables.db')
            (directory / 'tables.db').unlink()
            if size != sizes[-1]:
                cluster.start_all()


if __name__ == '__main__':
    main(sorted(int(size) // ROWS_PER_CALL * ROWS_PER_CALL for size in sys.argv[2:]) or [1_000_000, 10_000_000])
