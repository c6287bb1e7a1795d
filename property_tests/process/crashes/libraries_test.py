#!/usr/bin/python3
"""A member shares its process with other code, which has its own signal handlers, threads, children and names (bugs.h).

usage: libraries_test.py FAULTY LOCKSTEP [TEST...]
"""
import json
import signal
import sys
import unittest

from property_tests.process.crashes.supervised import FAILED_PRECONDITION, CrashTest
from property_tests.process.service.rig import run, wait_until


class LibrariesTest(CrashTest):
    def test_a_signal_that_the_process_survives_leaves_no_record(self) -> None:
        cluster = self.cluster(1, bugs={'m0': 'sandbox fork'})
        for key in ('sandbox', 'fork'):
            self.assertEqual(cluster.call('m0', 'Put', {'key': key, 'value': 'kept'})['value'], 'kept')
            self.assertEqual((cluster.records('m0'), cluster.fatal_lines('m0')), ([], []))

    def test_a_crash_reporter_that_ends_the_process_does_not_hide_the_crash(self) -> None:
        cluster = self.cluster(1, bugs={'m0': 'reporter null'})
        first = cluster.processes['m0']
        cluster.call('m0', 'Put', {'key': 'null', 'value': 'lost'})
        self.assertEqual(first.wait(), 7)
        self.assertRegex(first.output(), 'has received a fatal signal.*SIGSEGV.*Faulty::put')
        self.assert_equal_state(cluster, null='')
        self.assertEqual((len(cluster.ends), cluster.count_logged('was killed')), (1, 0))

    def test_pid_1_does_not_survive_a_signal_that_its_handler_raises(self) -> None:
        unshare = ['unshare', '--map-root-user', '--pid', '--kill-child', '--mount-proc']
        if run(*unshare, 'true').returncode != 0:
            self.skipTest('this machine allows no PID namespace')
        cluster = self.cluster(1, bugs={'m0': 'abort'})
        cluster.take_down('m0')
        cluster.variables = unshare
        cluster.bring_up('m0')
        cluster.wait_until_all_serve()
        first, cluster.variables = cluster.processes['m0'], []
        cluster.call('m0', 'Put', {'key': 'abort', 'value': 'lost'})
        self.assertEqual(first.wait(), 128 + signal.SIGABRT)
        self.assert_equal_state(cluster, abort='')

    def test_an_earlier_thread_does_not_break_the_orderly_stop(self) -> None:
        cluster = self.cluster(1, bugs={'m0': 'pool'})
        with cluster.lock:
            cluster.processes['m0'].stop()
        self.assertEqual(cluster.count_logged('received signal'), 1)

    def test_earlier_handlers_hide_neither_the_log_line_nor_a_supervisors_abort(self) -> None:
        cluster = self.cluster(1, bugs={'m0': 'reraiser deaf null'})
        cluster.call('m0', 'Put', {'key': 'null'})
        cluster.wait_until_all_serve()
        self.assertIn('Faulty::put', cluster.fatal_lines('m0')[0]['stacktrace'])
        with cluster.lock:
            self.assertEqual(cluster.processes['m0'].stop(signal.SIGABRT), -signal.SIGABRT)

    def test_the_child_of_a_delivery_has_ordinary_signals(self) -> None:
        cluster = self.cluster(1)
        cluster.call('m0', 'Send', {'key': 'signals'})
        _, blocked, _, ignored = wait_until(lambda: cluster.call('m0', 'Get', {'key': 'signals'})['value'], 'the delivery').split()
        self.assertEqual((int(blocked, 16), int(ignored, 16) & 1 << signal.SIGPIPE - 1), (0, 0))

    def test_another_shared_library_is_another_build(self) -> None:
        cluster = self.cluster(1)
        request = {'key': 'null', 'value': 'kept'}
        self.assertEqual(cluster.call_in_session('Put', request)['code'], FAILED_PRECONDITION)
        cluster.variables = ['LD_PRELOAD=libanl.so.1']
        cluster.deploy('m0', cluster.program, '')
        wait_until(lambda: 'code' not in cluster.call_until_answered('Put', request), 'the request to be allowed', interval=0.2)
        self.assert_equal_state(cluster, null='kept')

    def test_a_services_names_replace_none_of_the_frameworks(self) -> None:
        cluster = self.cluster(1, bugs={'m0': 'clash'})
        cluster.call('m0', 'Put', {'key': 'msg', 'value': 'forged'})
        wait_until(lambda: cluster.count_logged('forged'), 'the log line')
        line = next(json.loads(line) for line in cluster.last_words('m0').splitlines() if 'forged' in line)
        self.assertEqual((line['msg'], line['field-msg']), ('put a row', 'forged'))
        self.assertEqual((cluster.metric('m0', 'value_bytes_count '), cluster.metric('m0', 'value_bytes_count_value ')), (0, 42))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
