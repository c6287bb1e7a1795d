#!/usr/bin/python3
"""Measures one build, and rewrites the results in docs/benchmarks.md. Run it on a quiet machine; it takes about 20 minutes.

usage: page.py BUILD ETCD

Each result replaces the text between two lines `<!-- NAME -->` and `<!-- end -->` of the page. Needs h2load, etcdctl and Go.
"""
import argparse
import os
import re
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

from property_tests import ROOT
from property_tests.bench import paired, table
from property_tests.bench.pairs import bench
from property_tests.bench.servers import Server

HERE = Path(__file__).resolve().parent
PAGE = ROOT / 'docs/benchmarks.md'
COMPARE = ROOT / 'property_tests/bench/service/compare.py'
PAIRS = 3
OPERATIONS_SCALE = 0.3  # the share of the operation counts in table.py
COLUMNS = ['CPU per request', 'throughput', 'p50', 'p99']

Row = list[str]
Build = argparse.Namespace  # the paths `lockstep`, `lockstepd`, `kvd` and `etcd`, and `pairs`, as pairs.bench() takes them


def markdown(header: Row, rows: Iterable[Row]) -> str:
    return '\n'.join(f'| {" | ".join(row)} |' for row in (header, ['---'] * len(header), *rows))


def rows_of(*command: object) -> list[Row]:
    """Runs another benchmark script, and returns the rows of its table without the header."""
    output = subprocess.check_output([sys.executable, *map(str, command)], text=True)
    return [[cell.strip() for cell in line.split('|')[1:-1]] for line in output.splitlines() if line.startswith('|')][2:]


def three_digits(value: float) -> str:
    """Rounded to three significant digits, and without an exponent below a million."""
    rounded = float(f'{value:.3g}')
    return f'{rounded:g}'


def ratio_cells(ratios: Sequence[float], cpu_us: float, per_second: float) -> Row:
    """The COLUMNS. Our own value follows the first two ratios."""
    cpu, throughput, p50, p99 = ratios
    return [f'{cpu:.2f} ({three_digits(cpu_us)} µs)', f'{throughput:.1f} ({per_second:.0f}/s)', f'{p50:.2f}', f'{p99:.2f}']


def bench_cells(build: Build, load: Sequence[object],
                names: Sequence[str] = ('server_cpu_us_per_operation', 'operations_per_second', 'p50_us', 'p99_us')) -> Row:
    """`names` are the COLUMNS in the JSON of `lockstep bench`."""
    result = bench(build, load)
    ours = result['targets'][0]['median']
    return ratio_cells([result['median_of_ratios'][name] for name in names], ours[names[0]], ours[names[1]])


def one_member(build: Build) -> list[Row]:
    return [[title, str(clients), *bench_cells(build, [*load, '--clients', clients, '--operations', int(count * OPERATIONS_SCALE)])]
            for title, load, counts in table.LOADS for clients, count in zip(table.CLIENTS, counts)]


def fixed_rates(build: Build) -> list[Row]:
    rows = [[title, *bench_cells(build, [*load, '--clients', 100, '--seconds', table.RATE_SECONDS])]
            for title, load in table.RATES if load[0] == 'put']
    return [[title, cpu, p50, p99] for title, cpu, _, p50, p99 in rows]


def cluster_cells(build: Build, *load: object) -> Row:
    """Runs one load of paired.load() on new clusters of three."""
    with tempfile.NamedTemporaryFile('w', suffix='.log') as log:
        servers = []
        try:
            for program in (build.lockstepd, build.etcd):
                servers.append(Server(program, program, log, 3))
                paired.load(servers[-1], '/etcdserverpb.KV/Put', paired.PUT, 10, 1, 1)  # the key that the ranges read
            runs = [[paired.load(server, *load) for server in servers] for _ in range(PAIRS)]
        finally:
            for server in servers:
                server.stop()
    throughput, cpu, p50, p99 = (statistics.median(ours[i] / theirs[i] for ours, theirs in runs) for i in range(4))
    per_second, cpu_us = (statistics.median(ours[i] for ours, _ in runs) for i in range(2))
    return ratio_cells([cpu, throughput, p50, p99], cpu_us, per_second)


def three_members(build: Build) -> list[Row]:
    calls = (('put', 'Put', paired.PUT, 10_000), ('linearizable range', 'Range', paired.RANGE, 20_000))
    shapes = ((1, 1, 1 / 8), (10, 10, 1), (100, 10, 2))  # connections, streams on each, and the factor of the requests
    return [[title, str(connections * streams),
             *cluster_cells(build, f'/etcdserverpb.KV/{method}', body, int(requests * factor), connections, streams)]
            for title, method, body, requests in calls for connections, streams, factor in shapes]


def other_loads(build: Build) -> list[Row]:
    watch = 'watch --watchers 1000 --streams 1000 --connections 20 --until-told --operations 300'
    events = ('server_cpu_us_per_delivery', 'deliveries_per_second', 'told_p50_us', 'told_p99_us')
    renewals = ('server_cpu_us_per_renewal', 'renewals_per_second', 'renewal_p50_us', 'renewal_p99_us')
    return [['an event, for 1000 watchers on 1000 streams', *bench_cells(build, watch.split(), events)],
            ['a renewal, of 30 000 leases', *bench_cells(build, ['lease', '--leases', 30_000], renewals)],
            ['a put over TLS, with 100 clients', *bench_cells(build, ['put', '--tls', '--clients', 100, '--operations', 20_000])]]


def ratio_row(title: str, ours: Any, theirs: Any) -> Row:
    values = float(ours), float(theirs)
    return [title, *(f'{value:.2f}' if value < 100 else f'{value:.0f}' for value in values), f'{values[0] / values[1]:.2f}']


def footprint(build: Build) -> list[Row]:
    ours, theirs = bench(build, ['footprint', '--key-space', 200_000], pairs=1)['targets']
    names = {'anonymous_mb': 'anonymous memory after filling, MB', 'disk_mb': 'disk, MB', 'restart_seconds': 'restart, s',
             'anonymous_after_restart_mb': 'anonymous memory after the restart, MB'}
    return [ratio_row(title, ours[name], theirs[name]) for name, title in names.items()]


def large_store(build: Build) -> list[Row]:
    rows = rows_of(HERE / 'scale.py', build.lockstep, build.lockstepd, build.etcd)
    return [ratio_row(*row) for row in rows if not row[0].startswith('read by system calls')]  # etcd maps its file instead


def service_loads(build: Build) -> list[Row]:
    titles = {'write-1': 'write, 1 client', 'write': 'write', 'write-5000/s': 'write at 5000/s', 'read': 'linearizable read'}
    rows = []
    for load, peer, *cells in rows_of(COMPARE, 'peer', build.kvd, '--seconds', 3, '--loads', *titles):
        # Each cell is `RATIO [LEAST-GREATEST] (OURS / THEIRS)`.
        ratios, ours = ([float(cell.replace('(', '').split()[word]) for cell in cells[:4]] for word in (0, 2))
        rows.append([titles[load], peer.removeprefix('dragonboat '), *ratio_cells(ratios, ours[0], ours[1])])
    return rows


def service_sizes(build: Build) -> list[Row]:
    return [[title, large, small, ratio.split()[0]] for title, large, small, ratio in rows_of(COMPARE, 'size', build.kvd)]


def service_restart(build: Build) -> list[Row]:
    rows = rows_of(COMPARE, 'restart', build.kvd, build.lockstepd, '--rows', 3_000_000)
    return [[title, ours, theirs, ratio.split()[0]] for title, ours, theirs, ratio in rows]


def summary(etcd_version: str, saturated: list[Row], rates: list[Row], service: list[Row]) -> str:
    def column(rows: list[Row], number: int) -> list[float]:
        return sorted(float(row[number].split()[0]) for row in rows)

    cpu, throughput, rate_cpu, rate_p50 = column(saturated, 2), column(saturated, 3), column(rates, 1), column(rates, 2)
    write = next(row for row in service if row[:2] == ['write', 'in memory'])
    return (f'- With 1 to 1000 clients, `lockstepd` serves {throughput[0]:.1f} to {throughput[-1]:.1f} times the throughput of etcd '
            f'{etcd_version}, at {cpu[0]:.2f} to {cpu[-1]:.2f} of its CPU time per request.\n'
            f"- At a moderate 2000 to 6000 puts per second, it needs {rate_cpu[0]:.2f} to {rate_cpu[-1]:.2f} of etcd's CPU time, "
            f"and its median latency is {rate_p50[0]:.2f} to {rate_p50[-1]:.2f} times etcd's.\n"
            f'- With 100 clients, a key-value service has {write[3].split()[0]} times the write throughput of the same service on '
            f'dragonboat, at {write[2].split()[0]} of its CPU time.')


def origin(build: Build) -> str:
    release = subprocess.check_output([build.lockstep, '--version'], text=True).partition(',')[0]
    models = re.findall(r'(?m)^model name\s*: (.*)', Path('/proc/cpuinfo').read_text(encoding='utf-8')) or [os.uname().machine]
    cores = len(os.sched_getaffinity(0))
    return f'It measured {release} on {cores} cores ({models[0]}) and one disk, which the servers share with the client.'


def replace(name: str, text: str) -> None:
    before, marker, rest = PAGE.read_text(encoding='utf-8').partition(f'<!-- {name} -->\n')
    assert marker, f'{PAGE} has no place for {name}'
    PAGE.write_text(f'{before}{marker}{text}\n\n{rest[rest.index("<!-- end -->"):]}', encoding='utf-8')
    print(text, end='\n\n', flush=True)


def write_table(name: str, header: Row, rows: list[Row]) -> list[Row]:
    replace(name, markdown(header, rows))
    return rows


def main(directory: str, etcd: str) -> None:
    targets = {'lockstep': 'apps/lockstep/lockstep', 'lockstepd': 'apps/lockstepd/lockstepd', 'kvd': 'apps/examples/kv/kvd'}
    subprocess.run(['ninja', '-C', directory, *targets.values()], check=True, stdout=subprocess.DEVNULL)
    build = Build(etcd=etcd, pairs=PAIRS, **{name: os.path.abspath(f'{directory}/{path}') for name, path in targets.items()})
    etcd_version = subprocess.check_output([etcd, '--version'], text=True).split()[2]
    sides = ['', 'lockstepd', 'etcd', 'ratio']

    replace('origin', origin(build))
    saturated = write_table('one-member', ['load', 'clients', *COLUMNS], one_member(build))
    rates = write_table('fixed-rates', ['load', 'CPU per request', 'p50', 'p99'], fixed_rates(build))
    saturated += write_table('three-members', ['load', 'clients', *COLUMNS], three_members(build))
    write_table('other-loads', ['request', *COLUMNS], other_loads(build))
    write_table('footprint', sides, footprint(build))
    write_table('large-store', sides, large_store(build))
    service = write_table('service-loads', ['load', 'dragonboat', *COLUMNS], service_loads(build))
    write_table('service-sizes', ['CPU per write, µs', '1 GB of state', '1 MB of state', 'ratio'], service_sizes(build))
    write_table('service-restart', ['', 'kvd', 'lockstepd', 'ratio'], service_restart(build))
    replace('summary', summary(etcd_version, saturated, rates, service))


if __name__ == '__main__':
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
