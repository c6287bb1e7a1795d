#!/usr/bin/python3
"""Metrics: the same work on lockstepd and on etcd 3.7.1, where one is given, leaves the same families: names, types, labels and bounds.

usage: metrics_test.py LOCKSTEPD [ETCD]        without ETCD, what it has left before is read from etcd_metrics.txt
       metrics_test.py --record ETCD           writes that file
"""
import base64
import concurrent.futures
import json
import os
import sys
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import grpc
from etcd3 import etcdrpc

from property_tests.process.etcd.metric_shapes import parse, shapes
from property_tests.support.cluster import Cluster
from property_tests.support.forms import only_if
from property_tests.support.member import Member, wait_until

RECORDED = Path(__file__).resolve().parent / 'etcd_metrics.txt'
PATIENCE = 60.0
FLAGS = ['--metrics=extensive']

# Differences, with the reason, as docs/replace-etcd/compatibility.md has them. There are none.
ABSENT: dict[str, str] = {}
DIFFERENT: dict[str, str] = {}
# What appears only when something has gone wrong, or was asked for that this test does not ask for; etcd's source says how it looks then.
SELDOM = {
    'etcd_debugging_server_alarms': 'gauge {alarm_type,server_id}',
    'etcd_network_disconnected_peers_total': 'counter {Local,Remote}',
    'etcd_network_peer_received_failures_total': 'counter {From}',
    'etcd_network_peer_sent_failures_total': 'counter {To}',
    'etcd_network_server_stream_failures_total': 'counter {API,Type}',
    'etcd_server_learner_promote_failures': 'counter {Reason}',
    'etcd_network_snapshot_receive_failures': 'counter {From}',
    'etcd_network_snapshot_receive_inflights_total': 'gauge {From}',
    'etcd_network_snapshot_receive_success': 'counter {From}',
    'etcd_network_snapshot_receive_total_duration_seconds': 'histogram {From} 0.1..51.2 (10)',
    'etcd_network_snapshot_send_failures': 'counter {To}',
    'etcd_network_snapshot_send_inflights_total': 'gauge {To}',
    'etcd_network_snapshot_send_success': 'counter {To}',
    'etcd_network_snapshot_send_total_duration_seconds': 'histogram {To} 0.1..51.2 (10)',
}
OURS = ('lockstep_',)  # what these begin with is lockstepd's alone


def text(value: str) -> str:
    """As JSON has keys and values."""
    return base64.b64encode(value.encode()).decode()


def page(url: str, path: str, body: str | None = None) -> str:
    """Whatever the status is."""
    request = urllib.request.Request(url + path, None if body is None else body.encode())
    try:
        with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
            return str(answer.read().decode())
    except urllib.error.HTTPError as error:
        return error.read().decode()


def until_served(url: str) -> None:
    """A member that has just started knows no leader yet."""
    def is_healthy() -> bool:
        try:
            return '"true"' in page(url, '/health')
        except OSError:
            return False

    wait_until(is_healthy, f'{url} to serve')


def work(port: int) -> None:
    """A little of everything that is measured."""
    url = f'http://127.0.0.1:{port}'
    channel = grpc.insecure_channel(f'127.0.0.1:{port}')
    store, leases, maintenance = etcdrpc.KVStub(channel), etcdrpc.LeaseStub(channel), etcdrpc.MaintenanceStub(channel)
    store.Put(etcdrpc.PutRequest(key=b'a', value=b'1'))
    store.Range(etcdrpc.RangeRequest(key=b'a'))
    store.DeleteRange(etcdrpc.DeleteRangeRequest(key=b'a'))
    put = etcdrpc.RequestOp(request_put=etcdrpc.PutRequest(key=b'b', value=b'2'))
    look = etcdrpc.RequestOp(request_range=etcdrpc.RangeRequest(key=b'b'))
    store.Txn(etcdrpc.TxnRequest(success=[put, look]))
    store.Txn(etcdrpc.TxnRequest(success=[look, look]))
    lease = leases.LeaseGrant(etcdrpc.LeaseGrantRequest(TTL=60))
    next(iter(leases.LeaseKeepAlive(iter([etcdrpc.LeaseKeepAliveRequest(ID=lease.ID)]))))
    leases.LeaseRevoke(etcdrpc.LeaseRevokeRequest(ID=lease.ID))
    create = etcdrpc.WatchRequest(create_request=etcdrpc.WatchCreateRequest(key=b'c'))
    watch = etcdrpc.WatchStub(channel).Watch(iter([create]))
    next(watch)
    store.Compact(etcdrpc.CompactionRequest(revision=3, physical=True))
    maintenance.Hash(etcdrpc.HashRequest())
    maintenance.Defragment(etcdrpc.DefragmentRequest())
    for _ in maintenance.Snapshot(etcdrpc.SnapshotRequest()):
        pass
    page(url, '/v3/kv/put', json.dumps({'key': text('c'), 'value': text('3')}))
    next(watch)
    page(url, '/v3/maintenance/hashkv', '{}')
    page(url, '/v3/lock/lock', json.dumps({'name': text('gate')}))
    for path in ('/health', '/livez', '/readyz'):
        page(url, path)
    watch.cancel()


def pages_of_one(program: str) -> list[str]:
    """A member alone."""
    with tempfile.TemporaryDirectory() as folder:
        with Member(program, os.path.join(folder, 'data'), flags=FLAGS) as member:
            until_served(member.client_url)
            work(member.client_port)
            return [page(member.client_url, '/metrics')]


def pages_of_three(program: str) -> list[str]:
    """Etcd measures the way to another member for the first time when it has known it for five seconds."""
    with tempfile.TemporaryDirectory() as folder:
        with Cluster(program, folder, 3, flags=FLAGS) as cluster:
            urls = [cluster.client_url(name) for name in cluster.names]
            for url in urls:
                until_served(url)
            page(urls[0], '/v3/kv/put', json.dumps({'key': text('a'), 'value': text('1')}))

            def pages_with_round_trips() -> list[str]:
                pages = [page(url, '/metrics') for url in urls]
                return pages if all('etcd_network_peer_round_trip_time_seconds' in each for each in pages) else []

            return list(wait_until(pages_with_round_trips, 'round trips', interval=0.2))


def all_pages(program: str) -> list[str]:
    """Both at a time: most of it is waiting."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        alone, together = pool.submit(pages_of_one, program), pool.submit(pages_of_three, program)
        return alone.result() + together.result()


def usual(pages: list[str]) -> 'dict[str, str]':
    """The shapes of all families but the seldom ones, which look as they should."""
    found = shapes(pages)
    for name, shape in SELDOM.items():
        assert found.pop(name, shape) == shape, f'{name} is no {shape}'
    return found


def read_record() -> 'dict[str, str]':
    """As write_record() has left it."""
    lines = RECORDED.read_text(encoding='utf-8').splitlines()
    return dict(line.split(' ', 1) for line in lines if not line.startswith('#'))


def write_record(program: str) -> None:
    """What it leaves is sorted by name."""
    found = usual(all_pages(program))
    head = '# The families of metrics that etcd 3.7.1 has: name, type, labels, and bounds with their number. Written by metrics_test.py.\n'
    RECORDED.write_text(head + ''.join(f'{name} {shape}\n' for name, shape in sorted(found.items())), encoding='utf-8')


class MetricsTest(unittest.TestCase):
    """What lockstepd leaves is asked for once."""

    program = ''
    etcd = ''
    pages: list[str] = []

    @classmethod
    def setUpClass(cls) -> None:
        cls.pages = all_pages(cls.program)

    def test_families_are_those_of_etcd(self) -> None:
        """The table of differences holds in both directions: none is missing there, and none has gone."""
        ours, theirs = usual(self.pages), read_record()
        self.assertEqual(sorted(set(theirs) - set(ours)), sorted(ABSENT), 'families that lockstepd does not have')
        more = sorted(name for name in set(ours) - set(theirs) if not name.startswith(OURS))
        self.assertEqual(more, [], 'families that etcd does not have')
        other = {name: ours[name] for name in set(ours) & set(theirs) if ours[name] != theirs[name]}
        self.assertEqual(sorted(other), sorted(DIFFERENT), [(name, shape, theirs[name]) for name, shape in other.items()])

    def test_histograms_add_up(self) -> None:
        """Buckets hold those below them, and the last one has all."""
        for text_of_page in self.pages:
            for name, family in parse(text_of_page).items():
                if family.kind != 'histogram':
                    continue
                last: dict[str, float] = {}
                for key, value in family.samples.items():
                    if key.startswith(name + '_bucket'):
                        series = key[:key.rindex('le="')]
                        self.assertGreaterEqual(value, last.get(series, 0), key)
                        last[series] = value
                counts = [value for key, value in family.samples.items() if key.startswith(name + '_count')]
                self.assertEqual(counts, list(last.values()), name)

    def test_the_work_is_there(self) -> None:
        """Of the member that was alone."""
        families = parse(self.pages[0])

        def value(name: str, key: str = '') -> float:
            return families[name].samples[key or name]
        self.assertEqual(value('etcd_mvcc_put_total'), 4)  # one of them by the lock
        self.assertEqual(value('etcd_debugging_lease_granted_total'), 2)
        self.assertEqual(value('etcd_debugging_mvcc_compact_revision'), 3)
        self.assertGreater(value('etcd_debugging_mvcc_db_compaction_keys_total'), 0)
        self.assertGreater(value('etcd_debugging_mvcc_events_total'), 0)
        put = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"'
        self.assertEqual(value('grpc_server_started_total', f'grpc_server_started_total{{{put}}}'), 2)  # one of them in JSON
        self.assertEqual(value('grpc_server_handling_seconds', f'grpc_server_handling_seconds_count{{{put}}}'), 2)
        self.assertGreater(value('process_open_fds'), 3)

    @only_if(len(sys.argv) == 3)  # ETCD is given
    def test_the_record_is_true(self) -> None:
        """etcd_metrics.txt against the server that it speaks of."""
        self.assertEqual(usual(all_pages(self.etcd)), read_record())


if __name__ == '__main__':
    ARGUMENTS = [argument if argument.startswith('--') else os.path.abspath(argument) for argument in sys.argv[1:]]
    if ARGUMENTS[:1] == ['--record']:
        write_record(ARGUMENTS[1])
        sys.exit()
    MetricsTest.program, MetricsTest.etcd = ARGUMENTS[0], ''.join(ARGUMENTS[1:2])
    unittest.main(argv=sys.argv[:1], verbosity=2)
