#!/usr/bin/python3
"""Compares the CPU time per call in the process with that of the same call over loopback, in pairs of runs.

usage: embedded.py HOST [PAIRS]

One process has the member and the calling threads, so both sides count their client and their server.
"""
import statistics
import sys
import tempfile
from pathlib import Path

from property_tests.process.embedded.hosts import Host, cluster_settings

SECONDS = 1


def main(program: str, pairs: str = '5') -> None:
    with tempfile.TemporaryDirectory() as folder:
        [settings] = cluster_settings(Path(folder), 1)
        with Host(program, settings) as host:
            def measure(way: str, method: str, threads: int) -> float:
                assert host.run(f'bench {way} {method} {threads} {SECONDS}') and 'error' not in host.output, host.output
                return float(host.output['microseconds'][-1].split()[0])

            for method in ('Put', 'Get'):
                for threads in (1, 8, 64):
                    runs = [[measure(way, method, threads) for way in ('local', settings['listen-client-urls'])] for _ in range(int(pairs))]
                    local, loopback = (statistics.median(side) for side in zip(*runs))
                    ratios = sorted(own / other for own, other in runs)
                    print(f'{method}, {threads:2} threads: {local:5.1f} against {loopback:5.1f} us of CPU time; '
                          f'ratio {statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f})', flush=True)


if __name__ == '__main__':
    main(*sys.argv[1:])
