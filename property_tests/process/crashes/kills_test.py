#!/usr/bin/python3
"""Members that are killed, and so can write no crash record (docs/operating/crashes.md).

usage: kills_test.py FAULTY LOCKSTEP KILLS [TEST...]
"""
import random
import sys
import unittest
from pathlib import Path

from property_tests.process.crashes.supervised import FAILED_PRECONDITION, FAST_ELECTIONS, CrashTest
from property_tests.process.service.rig import wait_until
from property_tests.support.forms import slow

KILLS = int(sys.argv[3])


class KillsTest(CrashTest):
    def test_a_write_that_allocates_without_end_is_refused(self) -> None:
        cluster = self.cluster(3, *FAST_ELECTIONS)
        with self.load(cluster):
            cluster.memory_limit = 2 * cluster.memory('m0') + (100 << 20)
            self.assertEqual(cluster.call_in_session('Put', {'key': 'greed', 'value': 'lost'})['code'], FAILED_PRECONDITION)
        print(f'the write was refused after {len(cluster.ends)} kills')
        self.assertEqual(cluster.crashes()['handlers'], [{'handler': 'Put', 'crashes': 1, 'disabled': False, 'refused_requests': 1}])
        self.assert_equal_state(cluster, greed='')

    @slow
    def test_a_timer_that_kills_its_member_at_once_is_parked(self) -> None:
        cluster = self.cluster(1, bugs={'m0': 'sudden'})
        cluster.call_in_session('Remind', {'key': 'sudden'})
        [failed] = wait_until(lambda: cluster.crashes().get('failed'), 'the failed timer', interval=0.2)
        self.assertEqual((failed['handler'], failed['cause']), ('reminders', 'crash'))
        self.assertGreaterEqual(len(cluster.ends), 3)

    def test_a_timer_whose_outcome_ends_its_member_is_parked(self) -> None:
        cluster = self.cluster(1, bugs={'m0': 'hoard'})
        cluster.call_in_session('Remind', {'key': 'hoard'})
        [failed] = wait_until(lambda: cluster.crashes().get('failed'), 'the failed timer', interval=0.2)
        self.assertEqual((failed['handler'], failed['cause']), ('reminders', 'crash'))
        self.assert_equal_state(cluster, hoard='')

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
    def test_random_kills_under_load_count_as_no_crash(self) -> None:
        # The leader spends much of its time in handlers.
        cluster = self.cluster(3, *FAST_ELECTIONS, bugs=dict.fromkeys(['m0', 'm1', 'm2'], 'slow'))
        chance = random.Random(KILLS)
        with self.load(cluster, pause=0) as load:
            for _ in range(KILLS):
                load.wait_for_writes(chance.randrange(1, 60))
                name = chance.choice([cluster.leader(), *cluster.names])
                with cluster.lock:
                    cluster.kill(name)
        print(f'{cluster.count_logged("was killed while a handler was running")} of {KILLS} kills hit a handler')
        self.assertEqual(cluster.count_logged('"deaths-there":3'), 0)
        self.assertEqual(cluster.crashes(), {'handlers': [], 'skipped': []})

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
