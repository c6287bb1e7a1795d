#!/usr/bin/python3
"""What the flight recorder costs a member: each figure without it and with it.

usage: flight.py LOCKSTEPD LOCKSTEP [instructions|times|renewal]

Instructions are those of all threads in user mode, counted by valgrind. Times are medians of five pairs.
`renewal` compares three members that record and renew with three that do neither.
"""
import json
import re
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from property_tests.bench.instructions import per_request
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import wait_for
from property_tests.support.member import Member, metric

SIDES = [['--flight-recorder-bytes', size] for size in ('0', '4000000000')]
RENEWS = ['--flight-recorder-bytes=64MiB', '--flight-recorder-renew', '--flight-recorder-renew-interval=0s']
CLUSTER_PUTS = 50_000


def put(member: Member, clients: int, count: int, *flags: str) -> Any:
    assert member.process is not None
    done = subprocess.run([LOCKSTEP, 'bench', 'put', '--endpoint', member.client_url, '--pid', str(member.process.pid), '--json',
                           '--clients', str(clients), '--operations', str(count), *flags], capture_output=True, text=True, check=True)
    return json.loads(done.stdout)['targets'][0]['median']


def number_in(file: Path, name: str) -> int:
    return int(re.findall(rf'^{name}:\s*(\d+)', file.read_text(), re.MULTILINE)[0])


def instructions(flags: list[str], clients: int, count: int) -> dict[str, float]:
    return {'instructions per put': per_request(LOCKSTEPD, LOCKSTEP, 'put', clients, count, flags)}


def times(flags: list[str], clients: int, count: int, *more: str) -> dict[str, float]:
    with tempfile.TemporaryDirectory() as folder, Member(LOCKSTEPD, f'{folder}/data', flags) as member:
        process = Path(f'/proc/{member.process.pid}')
        before = number_in(process / 'io', 'wchar')
        figures = put(member, clients, count, *more)
        return {'CPU per put, us': figures['server_cpu_us_per_operation'], 'p99, us': figures['p99_us'],
                'bytes written per put': (number_in(process / 'io', 'wchar') - before) / count,
                'bytes recorded per put': sum(tape.stat().st_size for tape in Path(folder).rglob('tape')) / count,
                'most memory, MiB': number_in(process / 'status', 'VmHWM') / 1024}


def cluster_times(flags: list[str]) -> dict[str, float]:
    """The load goes to the one member that does not renew, because `lockstep bench` does not reconnect."""
    with tempfile.TemporaryDirectory() as folder, Cluster(LOCKSTEPD, folder, 3, flags=flags) as cluster:
        wait_for(cluster)
        cluster.kill('m0')
        cluster.flags += ['--flight-recorder-bytes=4G'] if flags else []
        cluster.start('m0')
        wait_for(cluster)

        def total(name: str) -> float:
            return float(sum(metric(cluster.client_url(member), name) for member in cluster.names))

        before = total('process_cpu_seconds_total')
        done = subprocess.run([LOCKSTEP, 'bench', 'put', '--endpoint', cluster.client_url('m0'), '--json', '--clients', '100',
                               '--rate', '2000', '--operations', str(CLUSTER_PUTS)], capture_output=True, text=True, check=True)
        return {'CPU per put, us': (total('process_cpu_seconds_total') - before) * 1e6 / CLUSTER_PUTS,
                'p99, us': json.loads(done.stdout)['targets'][0]['median']['p99_us'],
                'renewals': cluster.count_logged("cluster's permission")}


def show(load: str, pairs: list[list[dict[str, float]]]) -> None:
    for name in pairs[0][0]:
        without, recorded = (statistics.median(pair[side][name] for pair in pairs) for side in (0, 1))
        ratios = sorted(pair[1][name] / pair[0][name] for pair in pairs if pair[0][name])
        ratio = f'{statistics.median(ratios):.3f} ({ratios[0]:.3f} to {ratios[-1]:.3f})' if ratios else ''
        print(f'{load:16} {name:24} {without:10.1f} {recorded:10.1f}  {ratio}', flush=True)


if __name__ == '__main__':
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    LOCKSTEPD, LOCKSTEP = sys.argv[1:3]
    if sys.argv[3:] == ['renewal']:
        show('three members', [[cluster_times([]), cluster_times(RENEWS)] for _ in range(5)])
        sys.exit()
    if sys.argv[3:] != ['times']:
        show('100 clients', [[instructions(flags, 100, 20_000) for flags in SIDES] for _ in range(3)])
        show('1 client', [[instructions(flags, 1, 2000) for flags in SIDES] for _ in range(3)])
    if sys.argv[3:] != ['instructions']:
        show('100 clients', [[times(flags, 100, 200_000) for flags in SIDES] for _ in range(5)])
        show('2000 a second', [[times(flags, 100, 10_000, '--rate', '2000') for flags in SIDES] for _ in range(5)])
        show('1 client', [[times(flags, 1, 5000) for flags in SIDES] for _ in range(5)])
