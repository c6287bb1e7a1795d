#!/usr/bin/python3
"""Measures the archiver's lag, what it costs the members, and the speed and memory of a replay. Run it on a quiet machine.

usage: archive.py BUILD_DIR [SECONDS]   (of each run at 5000 writes per second; default: 8; 0: measure only the replay)
"""
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from property_tests.process.archive.archive_rig import Archiver, ServiceCluster, applied_index, command
from property_tests.support.etcdctl import etcdctl

LOCKSTEPD, LOCKSTEP = (os.path.abspath(f'{sys.argv[1]}/apps/{name}/{name}') for name in ('lockstepd', 'lockstep'))
SECONDS = int(sys.argv[2]) if len(sys.argv) > 2 else 8
ROUNDS = 3
PUTS_PER_COMPACTION = 100_000


def cpu_seconds(pid: int) -> float:
    return sum(int(path.read_text().split()[0]) for path in Path(f'/proc/{pid}/task').glob('*/schedstat')) / 1e9


def load(cluster: ServiceCluster, *flags: str) -> list[str]:
    return [LOCKSTEP, 'bench', 'put', '--endpoint', cluster.client_url(cluster.leader()), '--clients=100', '--key-space=10000',
            '--value-bytes=256', *flags]


def run_at_rate(cluster: ServiceCluster, archiver: Archiver | None, lags: list[float]) -> float:
    """Returns the members' CPU time. A sample of the lag is how long a member's newest entry takes to be durable in the archive."""
    leader = cluster.leader()
    before = sum(map(cpu_seconds, cluster.pids().values()))
    with subprocess.Popen(load(cluster, '--rate=5000', f'--seconds={SECONDS}'), stdout=subprocess.DEVNULL) as writer:
        while archiver is not None and writer.poll() is None:
            began = time.monotonic()
            index = applied_index(cluster, leader)
            while archiver.metric('last_index') < index:
                time.sleep(0.005)
            lags.append(time.monotonic() - began)
            time.sleep(len(lags) * 0.037 % 0.1)  # so that the samples do not follow the polls
    assert writer.returncode == 0
    return sum(map(cpu_seconds, cluster.pids().values())) - before


def measure_cost(cluster: ServiceCluster, folder: Path) -> None:
    times: dict[str, list[float]] = {'none': [], 'running': [], 'stopped': []}
    lags: list[float] = []
    for number in range(ROUNDS):
        times['none'].append(run_at_rate(cluster, None, lags))
        with Archiver(LOCKSTEP, folder / f'cost{number}', cluster.endpoints) as archiver:
            archiver.catch_up()
            times['running'].append(run_at_rate(cluster, None, lags))
            run_at_rate(cluster, archiver, lags)
            archiver.process.send_signal(signal.SIGSTOP)
            times['stopped'].append(run_at_rate(cluster, None, lags))
    for name, values in times.items():
        print(f"archiver {name}: members' CPU {statistics.median(values) / statistics.median(times['none']):.3f} of that without one "
              f"({', '.join(f'{value:.2f}' for value in values)} s)")
    lags.sort()
    print(f'lag: p50 {lags[len(lags) // 2]:.3f} s, p99 {lags[len(lags) * 99 // 100]:.3f} s, max {lags[-1]:.3f} s, {len(lags)} samples')


def measure_replay(cluster: ServiceCluster, folder: Path) -> None:
    def compact() -> None:
        revision = etcdctl(cluster.endpoints, 'put', 'a', 'b', '-w', 'fields').split('"Revision" : ')[1].split()[0]
        etcdctl(cluster.endpoints, '--command-timeout=2m', 'compact', '--physical', revision, timeout=120)

    compact()
    with Archiver(LOCKSTEP, folder / 'replay', cluster.endpoints) as archiver:
        archiver.catch_up()
        written = 0
        for puts in (2 * PUTS_PER_COMPACTION, 20 * PUTS_PER_COMPACTION):
            for written in range(written + PUTS_PER_COMPACTION, puts + 1, PUTS_PER_COMPACTION):
                command(*load(cluster, f'--operations={PUTS_PER_COMPACTION}'))
                compact()
            archiver.catch_up()
            assert archiver.metric('gaps_total') == 0
            began = time.monotonic()
            peak_kib = 0
            with subprocess.Popen([LOCKSTEP, 'archive', 'verify', archiver.directory], stdout=subprocess.DEVNULL) as replay:
                while replay.poll() is None:
                    status = Path(f'/proc/{replay.pid}/status').read_text()
                    peak_kib = int(status.split('VmHWM:')[1].split()[0]) if 'VmHWM:' in status else peak_kib
                    time.sleep(0.02)
            assert replay.returncode == 0
            size = sum(path.stat().st_size for path in archiver.directory.iterdir())
            rate = puts / (time.monotonic() - began)
            print(f'{puts} puts, {size >> 20} MiB: {rate:.0f} entries per second, peak RSS {peak_kib >> 10} MiB')


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, ServiceCluster(LOCKSTEPD, folder, 3, flags=['--enable-log-api']) as cluster:
        cluster.wait_until_ready()
        # Until a member's log is full it drops no entries, which would make the first runs cheaper.
        command(*load(cluster, '--operations=150000'))
        if SECONDS > 0:
            measure_cost(cluster, Path(folder))
        measure_replay(cluster, Path(folder))


if __name__ == '__main__':
    main()
