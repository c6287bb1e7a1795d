#!/usr/bin/python3
"""Compares the CPU time per call in the process with that of the same call over loopback, in pairs of runs.

usage: embedded.py HOST [PAIRS]

One process has the member and the callers, so both sides count their client and their server. Each caller has one call open at a time. It
is a thread that waits for a future or for lockstep::Client, or a callback that makes the next call.
"""
import itertools
import statistics
import sys
import tempfile
from pathlib import Path

from property_tests.process.embedded.hosts import Host, cluster_settings

SECONDS = 1
LOCAL_WAYS = ('futures', 'callbacks')


def main(program: str, pairs: str = '5') -> None:
    with tempfile.TemporaryDirectory() as folder:
        [settings] = cluster_settings(Path(folder), 1)
        with Host(program, settings) as host:
            def measure(way: str, method: str, callers: int) -> float:
                assert host.run(f'bench {way} {method} {callers} {SECONDS}') and 'error' not in host.output, host.output
                return float(host.output['microseconds'][-1])

            for method, callers in itertools.product(('Put', 'Get'), (1, 8, 64)):
                ways = (*LOCAL_WAYS, settings['listen-client-urls'])
                *local, loopback = zip(*([measure(way, method, callers) for way in ways] for _ in range(int(pairs))))
                for way, own in zip(LOCAL_WAYS, local):
                    ratios = sorted(one / other for one, other in zip(own, loopback))
                    print(f'{method}, {callers:2} callers, {way:9}: '
                          f'{statistics.median(own):5.1f} against {statistics.median(loopback):5.1f} us of CPU time; '
                          f'ratio {statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f})', flush=True)


if __name__ == '__main__':
    main(*sys.argv[1:])
