#!/usr/bin/python3
"""Measures the copy of apps/examples/profiles, which also fills an index, while a client makes 200 writes per second.

usage: migration.py PEOPLED LOCKSTEP ROWS MEMBERS

With several members, the leader is killed when half of the rows are copied, and starts again at once.
"""
import functools
import re
import statistics
import sys
import tempfile
import threading
import time
from pathlib import Path

import grpc

from property_tests.process.evolution.people_cluster import PeopleCluster, people
from property_tests.process.evolution.profiles_cluster import wait_until

ROWS, MEMBERS = int(sys.argv[3]), int(sys.argv[4])
HOUR = 3600


class Writer(threading.Thread):
    """Overwrites random profiles at one member, without waiting for responses. A latency counts from when the write was due."""

    def __init__(self, cluster: PeopleCluster, member: str) -> None:
        super().__init__()
        self.channel = cluster.channel(member)
        self.latencies: list[float] = []
        self.failures: list[float] = []
        self.sent_count = 0
        self.is_over = threading.Event()
        self.start()

    def run(self) -> None:
        put = self.channel.unary_unary('/people.Profiles/Put')
        began = time.monotonic()
        while not self.is_over.is_set():
            due = began + self.sent_count / 200
            time.sleep(max(0.0, due - time.monotonic()))
            request = people.PutRequest(profiles=[people.Profile(id=self.sent_count * 104_729 % ROWS, name='new', team='blue')])
            put.future(request.SerializeToString(), timeout=10).add_done_callback(functools.partial(self.on_ended, due))
            self.sent_count += 1

    def on_ended(self, due: float, call: grpc.Future) -> None:
        (self.failures if call.exception() else self.latencies).append(1000 * (time.monotonic() - due))

    def finish(self, what: str) -> None:
        self.is_over.set()
        self.join()
        wait_until(lambda: len(self.latencies) + len(self.failures) == self.sent_count, 'the last responses')
        percentiles = statistics.quantiles(self.latencies, n=100)
        print(f'writes {what}: p50 {percentiles[49]:.1f} ms, p99 {percentiles[98]:.1f} ms, max {max(self.latencies):.0f} ms;',
              f'{len(self.failures)} of {self.sent_count} failed', flush=True)


def anonymous_mib(cluster: PeopleCluster, member: str) -> int:
    status = Path(f'/proc/{cluster.pids()[member]}/status').read_text(encoding='utf-8')
    return int(status.split('RssAnon:')[1].split()[0]) // 1024


def turns(cluster: PeopleCluster, member: str) -> dict[float, float]:
    """The number of turns up to each duration."""
    buckets = re.findall(r'lockstep_turn_duration_seconds_bucket{le="([^"]+)"} (\S+)', cluster.page(member, '/metrics'))
    return {float(limit): float(count) for limit, count in buckets}


def main() -> None:
    flags = '--heartbeat-interval=100', '--election-timeout=1000'
    with tempfile.TemporaryDirectory(dir='/var/tmp') as folder, PeopleCluster(folder, MEMBERS, *flags) as cluster:
        cluster.wait_until_ready()
        cluster.load(ROWS)
        for name in cluster.names:
            cluster.launch(name, '2')
            cluster.wait_until_ready(name, timeout=HOUR)
        leader = cluster.leader()
        watched = next((name for name in cluster.names if name != leader), leader)

        def wait_for_rows(count: int) -> None:
            wait_until(lambda: cluster.migrated(watched, 'text_keys') >= count, 'the migration', HOUR, interval=0.5)

        writer = Writer(cluster, watched)
        time.sleep(10)
        writer.finish('before')
        memory, turns_before = anonymous_mib(cluster, watched), turns(cluster, watched)
        cluster.finalize()
        began = time.monotonic()
        writer = Writer(cluster, watched)
        wait_for_rows(ROWS // 2)
        writer.finish('in the first half')
        print(f'half after {time.monotonic() - began:.1f} s')
        if MEMBERS > 1:
            cluster.kill(leader)
            cluster.start(leader)
        writer = Writer(cluster, watched)
        wait_for_rows(ROWS)
        writer.finish('in the second half')
        print(f'{ROWS} rows in {time.monotonic() - began:.1f} s; memory from {memory} to {anonymous_mib(cluster, watched)} MiB')

        counts = {limit: count - turns_before[limit] for limit, count in turns(cluster, watched).items()}
        total = counts[float('inf')]
        print(f'{total:.0f} turns;', ', '.join(f'{total - count:.0f} above {1000 * limit:g} ms' for limit, count in counts.items()
                                               if 0.004 <= limit < 0.1))
        assert cluster.migrated(watched, 'text_keys', 'written') == ROWS
        assert cluster.metric(watched, 'lockstep_service_table_rows{table="people"}') == ROWS


if __name__ == '__main__':
    main()
