#!/usr/bin/python3
"""The table of paired ratios against etcd, by `lockstep bench`: throughput, CPU per operation and latency of every load.

usage: table.py LOCKSTEP LOCKSTEPD [--etcd /usr/bin/etcd] [--pairs 5] [--only put] [--scale 1.0]

Prints one Markdown row per load and number of clients: ours / etcd's, median of the pairs, and the medians behind them.
Not part of any test; docs/benchmarks.md says what the figures mean.
"""

from property_tests.bench.pairs import bench, cell, head, parser, row

# (title, arguments, operations for 1, 100 and 1000 clients)
LOADS = [
    ('put', ['put'], (4000, 60000, 60000)),
    ('linearizable range', ['range'], (8000, 80000, 80000)),
    ('serializable range', ['range', '--serializable'], (8000, 80000, 80000)),
    ('transaction', ['txn'], (4000, 50000, 50000)),
]
CLIENTS = (1, 100, 1000)
# (title, arguments): latency is judged well below saturation.
RATES = [
    ('put at 2000/s', ['put', '--rate', '2000']),
    ('put at 6000/s', ['put', '--rate', '6000']),
    ('linearizable range at 2000/s', ['range', '--rate', '2000']),
    ('linearizable range at 6000/s', ['range', '--rate', '6000']),
]
RATE_SECONDS = 5


def load_row(title, clients, result):
    row(title, clients, cell(result, 'server_cpu_us_per_operation', 'us'), cell(result, 'operations_per_second', 'op/s', times='x'),
        cell(result, 'p50_us', 'ms', 1e-3, 2), cell(result, 'p99_us', 'ms', 1e-3, 2))


def main():
    arguments = parser(__doc__).parse_args()
    head('load', 'clients', 'server CPU per operation', 'throughput', 'p50', 'p99')
    for title, load, operations in LOADS:
        for clients, count in zip(CLIENTS, operations):
            if arguments.only in title:
                load_row(title, clients, bench(arguments, [*load, '--clients', clients, '--operations', int(count * arguments.scale)]))
    for title, load in RATES:
        if arguments.only in title:
            load_row(title, 100, bench(arguments, [*load, '--clients', 100, '--seconds', RATE_SECONDS]))


if __name__ == '__main__':
    main()
