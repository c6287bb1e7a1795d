#!/usr/bin/python3
"""The lag of a standby under load, and the CPU that it costs its source. Both clusters have three members.

usage: standby.py LOCKSTEP LOCKSTEPD SOURCE [PUTS_PER_SECOND [SECONDS [PAIRS]]]

The lag is the time from the source's response to a put until a follower of the standby delivers the event. Runs without and with a
standby alternate.
"""
import contextlib
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import etcd3

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import leader_of, wait_for
from property_tests.support.member import metric, wait_until

LOCKSTEP, LOCKSTEPD, SOURCE = (os.path.abspath(path) for path in sys.argv[1:4])
RATE, SECONDS, PAIRS = (*map(int, sys.argv[4:]), *(5000, 20, 3)[len(sys.argv[4:]):])


def cpu_seconds(cluster: Cluster) -> float:
    stats = (Path(f'/proc/{pid}/stat').read_text(encoding='utf-8').split() for pid in cluster.pids().values())
    return sum(int(fields[13]) + int(fields[14]) for fields in stats) / os.sysconf('SC_CLK_TCK')


def measure(stack: contextlib.ExitStack, has_standby: bool) -> str:
    def start(program: str, *flags: str) -> Cluster:
        cluster = Cluster(program, stack.enter_context(tempfile.TemporaryDirectory()), 3, flags=flags)
        stack.enter_context(cluster)
        return cluster

    source = start(SOURCE)
    wait_for(source)
    acknowledged: list[float] = []
    delivered: list[float] = []
    if has_standby:
        standby = start(LOCKSTEPD, '--standby-source', source.endpoints)
        wait_until(lambda: all(metric(standby.client_url(name), 'lockstep_standby_verified_revision') for name in standby.names), 'a copy')
        follower = next(name for name in standby.names if name != leader_of(standby))
        watcher = etcd3.client(port=standby.client_ports[follower])
        watch = watcher.add_watch_callback('probe', lambda response: delivered.extend(time.monotonic() for _ in response.events))
        stack.callback(watcher.cancel_watch, watch)
    port = source.client_ports[leader_of(source)]
    prober = etcd3.client(port=port)
    cpu, began = cpu_seconds(source), time.monotonic()
    with subprocess.Popen([LOCKSTEP, 'bench', 'put', '--endpoint', f'127.0.0.1:{port}', '--clients', '100', '--rate', str(RATE),
                           '--operations', str(RATE * SECONDS), '--value-bytes', '256'], stdout=subprocess.DEVNULL) as load:
        while load.poll() is None:
            prober.put('probe', '')
            acknowledged.append(time.monotonic())
            time.sleep(0.01)
    assert load.returncode == 0
    elapsed = time.monotonic() - began
    result = f'{RATE * SECONDS / elapsed:.0f} puts/s, the source uses {(cpu_seconds(source) - cpu) / elapsed:.2f} cores'
    if not has_standby:
        return 'alone:   ' + result
    wait_until(lambda: len(delivered) == len(acknowledged), 'all events')
    lags = sorted(1000 * (end - begin) for begin, end in zip(acknowledged, delivered))
    return (f'standby: {result}, the standby {cpu_seconds(standby) / elapsed:.2f}; '
            f'lag p50 {lags[len(lags) // 2]:.1f} ms, p99 {lags[len(lags) * 99 // 100]:.1f} ms, max {lags[-1]:.1f} ms')


if __name__ == '__main__':
    for run in range(2 * PAIRS):
        with contextlib.ExitStack() as resources:
            print(measure(resources, run % 2 == 1), flush=True)
