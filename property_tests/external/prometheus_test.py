#!/usr/bin/python3
"""Debian's Prometheus watches three members, and knows each figure that etcd's public dashboard and alerts ask for.

usage: prometheus_test.py LOCKSTEPD PROMETHEUS
"""
import contextlib
import json
import os
import sys
import tempfile
import threading
import unittest
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable

import etcd3

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import PATIENCE, etcdctl, leader_of, start_watch, wait_for
from property_tests.support.member import ServerProcess, free_port, wait_until

LOCKSTEPD, PROMETHEUS = (os.path.abspath(path) for path in sys.argv[1:3])

FAILURES = 'grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"'
# What the dashboard and the alerts look at, by what makes it grow.
GROW = {
    'writes': (
        'grpc_server_started_total{grpc_type="unary"}', 'grpc_server_handled_total{grpc_type="unary"}',
        'grpc_server_handling_seconds_bucket',
        'etcd_server_proposals_committed_total', 'etcd_server_proposals_applied_total', 'etcd_mvcc_db_total_size_in_bytes',
        'etcd_mvcc_db_total_size_in_use_in_bytes', 'etcd_disk_wal_fsync_duration_seconds_bucket',
        'etcd_disk_backend_commit_duration_seconds_bucket', 'etcd_network_client_grpc_received_bytes_total',
        'etcd_network_client_grpc_sent_bytes_total', 'etcd_network_peer_received_bytes_total', 'etcd_network_peer_sent_bytes_total',
        'etcd_network_peer_round_trip_time_seconds_bucket', 'process_resident_memory_bytes'),
    'a watcher': ('grpc_server_started_total{grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}',),
    'a watcher who goes': ('grpc_server_handled_total{grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}',),
    'a renewal': ('grpc_server_started_total{grpc_service="etcdserverpb.Lease",grpc_type="bidi_stream"}',
                  'grpc_server_handled_total{grpc_service="etcdserverpb.Lease",grpc_type="bidi_stream"}'),
    'a refusal': ('grpc_server_handled_total{grpc_type="unary",' + FAILURES + '}',),
    'the end of the leader': ('etcd_server_leader_changes_seen_total', 'etcd_network_peer_sent_failures_total'),
    'a write without a quorum': ('etcd_server_proposals_pending', 'etcd_server_proposals_failed_total'),
}
# And what says how the members are; at each of them it is 1 or more.
STATES = ('up', 'etcd_server_has_leader', 'etcd_server_quota_backend_bytes')


class Prometheus:
    """It looks at each member once a second."""

    def __init__(self, folder: str, targets: list[str]) -> None:
        self.port = free_port()
        settings = os.path.join(folder, 'prometheus.yml')
        with open(settings, 'w', encoding='utf-8') as file:
            job = {'job_name': 'etcd', 'static_configs': [{'targets': targets}]}
            json.dump({'global': {'scrape_interval': '1s'}, 'scrape_configs': [job]}, file)
        self.process = ServerProcess([PROMETHEUS, '--config.file=' + settings, '--storage.tsdb.path=' + os.path.join(folder, 'prometheus'),
                                      f'--web.listen-address=127.0.0.1:{self.port}'])

    def __enter__(self) -> 'Prometheus':
        return self

    def __exit__(self, *_: object) -> None:
        self.process.stop()

    def value(self, expression: str) -> float:
        """At its last look; 0: it knows of no such thing."""
        query = urllib.parse.urlencode({'query': expression})
        try:
            with urllib.request.urlopen(f'http://127.0.0.1:{self.port}/api/v1/query?{query}', timeout=PATIENCE) as answer:
                result = json.load(answer)['data']['result']
        except (urllib.error.URLError, ConnectionError):  # it is still starting
            return 0
        return float(result[0]['value'][1]) if result else 0


def highest(figure: str) -> str:
    """Of one member."""
    return f'max(sum by (instance) ({figure}))'


class Figures(unittest.TestCase):
    """In the order in which they can be shown: the cluster does not outlive it."""

    def setUp(self) -> None:
        with contextlib.ExitStack() as stack:
            folder = stack.enter_context(tempfile.TemporaryDirectory())
            self.cluster = stack.enter_context(Cluster(LOCKSTEPD, folder, 3, flags=['--metrics=extensive']))
            ports = [self.cluster.client_ports[name] for name in self.cluster.names]
            self.prometheus = stack.enter_context(Prometheus(folder, [f'127.0.0.1:{port}' for port in ports]))
            self.clients = [etcd3.client(port=port) for port in ports]
            for client in self.clients:
                stack.callback(client.close)
            self.addCleanup(stack.pop_all().close)
        wait_for(self.cluster)

    def wait_until(self, what: str, expressions: dict[str, float]) -> None:
        """Each is more than its number."""
        def have_all_grown() -> bool:
            nonlocal expressions
            expressions = {expression: least for expression, least in expressions.items() if self.prometheus.value(expression) <= least}
            return not expressions

        wait_until(have_all_grown, f'the metrics of {what}', interval=0.2, details=lambda: expressions)

    def check(self, what: str, happen: Callable[[], object]) -> None:
        """All figures that this moves."""
        before = {highest(figure): self.prometheus.value(highest(figure)) for figure in GROW[what]}
        happen()
        with self.subTest(what):
            self.wait_until(what, before)

    def write(self) -> None:
        """To each member."""
        for number in range(300):
            self.clients[number % 3].put(f'key-{number}', 'v' * 20_000)

    def write_in_vain(self) -> None:
        """Who is left waits for another one to agree."""
        self.cluster.kill(next(iter(self.cluster.pids())))
        (left,) = self.cluster.pids()
        client = self.clients[self.cluster.names.index(left)]
        writer = threading.Thread(target=lambda: self.assertRaises(etcd3.exceptions.Etcd3Exception, client.put, 'a', 'b'))
        writer.start()
        self.addCleanup(writer.join)

    def test_every_figure_is_there_and_moves(self) -> None:
        """One after the other."""
        self.wait_until('the start', {f'count({state} >= 1)': 2 for state in STATES})
        self.check('writes', self.write)
        with contextlib.ExitStack() as stack:
            self.check('a watcher', lambda: stack.enter_context(start_watch(self.cluster.endpoints, 'a')))
            self.check('a watcher who goes', stack.close)
        self.check('a renewal', self.clients[1].lease(60).refresh)
        self.check('a refusal', lambda: self.assertRaises(AssertionError, etcdctl, self.cluster.endpoints, 'move-leader', '1'))
        self.check('the end of the leader', lambda: self.cluster.kill(leader_of(self.cluster)))
        self.check('a write without a quorum', self.write_in_vain)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
