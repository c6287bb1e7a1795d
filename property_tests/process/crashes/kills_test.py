#!/usr/bin/python3
"""Members that are killed, and so can write no crash record (docs/operating/crashes.md).

usage: kills_test.py FAULTY LOCKSTEP KILLS [TEST...]
"""
import itertools
import random
import sys
import threading
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path

import grpc

from property_tests import ROOT
from property_tests.process.crashes.supervised import FAILED_PRECONDITION, CrashTest, SupervisedCluster
from property_tests.process.service.rig import messages_of, run, wait_until
from property_tests.support.forms import slow

KILLS = int(sys.argv[3])
Row = messages_of(ROOT / 'property_tests/process/crashes/faulty.proto').Row
FAST_ELECTIONS = ('--heartbeat-interval=50', '--election-timeout=500')


class KillsTest(CrashTest):
    @contextmanager
    def load(self, cluster: SupervisedCluster) -> Iterator[list[str]]:
        """Yields the keys of the acknowledged writes so far, and checks at its end that each member has them all."""
        acknowledged: list[str] = []
        is_over = threading.Event()
        numbers = itertools.count()

        def write(name: str) -> None:
            while not is_over.wait(0.05):
                with cluster.channel(name) as channel, suppress(grpc.RpcError):
                    while not is_over.is_set():
                        key = f'key{next(numbers)}'
                        channel.unary_unary('/faulty.Rows/Put', Row.SerializeToString)(Row(key=key), timeout=2)
                        acknowledged.append(key)

        with ThreadPoolExecutor(6) as pool:
            writers = pool.map(write, 2 * cluster.names)
            try:
                yield acknowledged
            finally:
                is_over.set()
            list(writers)
        self.assert_equal_state(cluster)
        dump = run(cluster.program, 'dump', '--endpoints', cluster.admin_endpoints, '--table=rows').stdout
        self.assertEqual(set(acknowledged) - set(dump.split('"')), set())
        print(f'all {len(acknowledged)} acknowledged writes are stored')

    def wait_for_writes(self, acknowledged: list[str], count: int) -> None:
        total = len(acknowledged) + count
        wait_until(lambda: len(acknowledged) >= total, 'writes')

    def test_the_operator_skips_a_write_that_allocates_without_end(self) -> None:
        cluster = self.cluster(3, *FAST_ELECTIONS)
        with self.load(cluster) as acknowledged:
            self.wait_for_writes(acknowledged, 50)
            cluster.memory_limit = 2 * cluster.memory('m0') + (100 << 20)
            cluster.call('m0', 'Put', {'key': 'greed', 'value': 'lost'})
            entry = cluster.wait_until_blocked('was killed in the entry repeatedly')
            wait_until(lambda: all(map(cluster.records, cluster.names)), 'the records')
            self.assertEqual({one['handler'] for one in cluster.crashes()['blocked']}, {'Put'})
            self.assertIn(f'log entry {entry}', cluster.tool('doctor').stdout)
            skipped = cluster.tool('crashes', 'skip', str(entry), '--accept-data-loss')
            self.assertEqual(skipped.returncode, 0, skipped.stderr)
            self.wait_for_writes(acknowledged, 50)
        self.assertEqual(len(cluster.ends), 3 * 3)
        self.assert_equal_state(cluster, greed='')

    def test_a_read_that_kills_its_member_at_once_is_refused(self) -> None:
        cluster = self.cluster(1, bugs={'m0': 'sudden'})
        self.assertEqual(cluster.call_until_answered('Get', {'value': 'sudden'})['code'], FAILED_PRECONDITION)
        self.assertGreaterEqual(len(cluster.ends), 3)

    @slow
    def test_kills_in_a_row_disable_no_quick_read(self) -> None:
        cluster = self.cluster(1)
        for _ in range(24):
            for number in range(20):
                cluster.call_until_answered('Get', {'key': str(number)})
            with cluster.lock:
                cluster.kill('m0')
        self.assertNotIn('code', cluster.call_until_answered('Get', {'key': 'a'}))

    def test_no_file_of_the_notes_is_mapped(self) -> None:
        """A store into a mapping waits while the disk is frozen, and ends the process if a full disk needs a block for it."""
        cluster = self.cluster(1)
        self.assertNotIn('/m0/crashes/', Path(f'/proc/{cluster.processes["m0"].pid}/maps').read_text(encoding='utf-8'))
        self.assertTrue(Path(self.directory, 'm0/crashes/running-1').exists())

    @slow
    def test_a_read_that_allocates_without_end_is_refused(self) -> None:
        cluster = self.cluster(1)
        cluster.memory_limit = 2 * cluster.memory('m0') + (100 << 20)
        self.assertEqual(cluster.call_until_answered('Get', {'value': 'greed'})['code'], FAILED_PRECONDITION)
        self.assert_equal_state(cluster, a='')

    @slow
    def test_of_deliveries_that_run_together_only_the_one_that_kills_is_held_back(self) -> None:
        cluster = self.cluster(1, bugs={'m0': 'doomed patient'})
        for key in ('patient', 'patient', 'doomed'):
            cluster.call('m0', 'Send', {'key': key})
        wait_until(lambda: cluster.count_logged('refusing a request'), 'the refusal')
        cluster.call_until_answered('Send', {'key': 'later'})
        wait_until(lambda: cluster.metric('m0', 'lockstep_service_table_rows{table="sends"}') == 1, 'the other deliveries')
        self.assertEqual(cluster.crashes()['handlers'], [{'handler': 'sends', 'crashes': 2, 'disabled': False, 'refused_requests': 1}])

    @slow
    def test_random_kills_under_load_block_no_member(self) -> None:
        # These members spend most of their time in handlers.
        cluster = self.cluster(3, *FAST_ELECTIONS, bugs=dict.fromkeys(['m0', 'm1', 'm2'], 'slow'))
        chance = random.Random(KILLS)
        with self.load(cluster) as acknowledged:
            for _ in range(KILLS):
                self.wait_for_writes(acknowledged, chance.randrange(1, 60))
                with cluster.lock:
                    cluster.kill(chance.choice(cluster.names))
            self.wait_for_writes(acknowledged, 50)
        print(f'{cluster.count_logged("was killed while a handler was running")} of {KILLS} kills hit a handler')
        self.assertEqual(cluster.count_logged('"deaths-there":3'), 0)
        self.assertEqual(cluster.crashes(), {'blocked': [], 'handlers': [], 'skipped': []})

    @slow
    def test_stops_during_a_long_delivery_do_not_count_against_it(self) -> None:
        cluster = self.cluster(1)
        cluster.call('m0', 'Send', {'key': 'hang'})
        for _ in range(3):
            wait_until(lambda: cluster.metric('m0', 'lockstep_service_outbox_calls'), 'the delivery')
            with cluster.lock:
                cluster.processes['m0'].stop()
        self.assertEqual(cluster.count_logged('was killed'), 0)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[4:], verbosity=2)
