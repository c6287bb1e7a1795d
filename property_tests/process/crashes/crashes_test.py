#!/usr/bin/python3
"""Handlers that really crash (faulty.cc): what the last log line says, and how real members recover under a supervisor.

usage: crashes_test.py FAULTY LOCKSTEP [TEST...]
"""
import json
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from property_tests.process.crashes.supervised import (FAILED_PRECONDITION, FAST_ELECTIONS, FAULTY, LOCKSTEP, RESOURCE_EXHAUSTED,
                                                       CrashTest, SupervisedCluster, another_build)
from property_tests.process.service.rig import run, wait_until
from property_tests.support.forms import slow


class NamingTest(CrashTest):
    def test_the_last_log_line_names_the_handler(self) -> None:
        for key, cause, function in [('null', 'SIGSEGV', 'Faulty::put'), ('recursion', 'SIGSEGV', 'faulty::recurse'),
                                     ('abort', 'SIGABRT', 'Faulty::put'), ('call', 'SIGSEGV', ''), ('trap', 'SIGTRAP', 'Faulty::put'),
                                     ('exit', 'exit() was called', ''), ('thread', 'a thread that it may be waiting', 'Faulty::put')]:
            with self.subTest(key), SupervisedCluster(tempfile.mkdtemp(dir=self.directory), 1) as cluster:
                cluster.wait_until_all_serve()
                self.assertIsNone(cluster.call('m0', 'Put', {'key': key}))
                wait_until(cluster.dead, 'the crash')
                line = json.loads(cluster.last_words('m0', lines=1))
                self.assertEqual((line['msg'], line['handler'], line['kind']), ('a handler has crashed', 'Put', 'write'))
                self.assertEqual({'log-index', 'advice'} & set(line), set())  # the write has not reached the log
                self.assertIn(function, line.get('stacktrace', ''))  # no unwinder gets past a call through a null pointer
                self.assertIn(cause, line['error'])
                self.assertEqual(len(cluster.records('m0')), 1)

    @slow
    def test_a_handler_that_runs_for_seconds_is_named_and_an_abort_from_outside_is_not_its_crash(self) -> None:
        with SupervisedCluster(self.directory, 1) as cluster:
            cluster.wait_until_all_serve()
            run(*cluster.curl('m0', '/faulty.Rows/Put', {'key': 'loop'}), '--max-time', '1')
            wait_until(lambda: cluster.count_logged('has been running for five seconds'), 'the report')
            self.assertIn('Faulty::put', cluster.last_words('m0', lines=1))
            cluster.processes['m0'].send_signal(signal.SIGABRT)
            wait_until(cluster.dead, 'the end')
            self.assertIn('another process aborted', cluster.last_words('m0', lines=1))
            self.assertEqual(cluster.records('m0'), [])

    @slow
    def test_a_handler_of_a_committed_entry_has_no_time_limit_and_its_crash_has_advice(self) -> None:
        log = Path(self.directory, 'log')
        with log.open('w') as file, subprocess.Popen(['prlimit', '--core=0', FAULTY, 'committed'], stdin=subprocess.PIPE, stderr=file):
            wait_until(lambda: log.read_text(encoding='utf-8'), 'the first report')
        slow_report, crash = log.read_text(encoding='utf-8').splitlines()
        self.assertIn('has been running for five seconds', slow_report)
        self.assertRegex(crash, 'a handler has crashed.*"log-index":"7".*go back to the previous release')

    def test_the_simulator_and_the_property_test_name_it_too(self) -> None:
        def failure(bug: str) -> str:
            flags = ['--seeds', '1', '--json', '--hang-limit', '1', '--traces', self.directory]
            done = run(FAULTY, 'simulator', 'sim', *flags, FAULTY_BUGS=bug)
            return str(json.loads(done.stdout)['failures'][0]['message'])
        self.assertRegex(failure('null'), r'the handler Put has crashed \(write, entry \d+, called by c\d; SIGSEGV in faulty::misbehave')
        self.assertRegex(failure('loop'), r'the handler Put has not returned \(write, entry \d+')
        text = run('prlimit', '--core=0', FAULTY, 'property', FAULTY_BUGS='null').stderr
        self.assertRegex(text, r'Faulty::put.* at faulty\+0x(.|\n)*the handler Put has crashed.*\n.*RC_PARAMS=seed=')

    def test_a_recording_crashes_again_although_the_request_is_in_no_entry(self) -> None:
        with SupervisedCluster(self.directory, 1, '--flight-recorder-bytes', '100MiB') as cluster:
            cluster.wait_until_all_serve()
            self.assertIsNone(cluster.call('m0', 'Put', {'key': 'null'}))
            wait_until(cluster.dead, 'the crash')
        replay = ('prlimit', '--core=0', FAULTY, 'replay', Path(self.directory, 'm0/flight/current'))
        self.assertRegex(run(*replay, FAULTY_BUGS='null').stdout, 'the same signal, turn .*: SIGSEGV')
        self.assertIn('without the recorded crash', run(*replay).stdout)

    @slow
    def test_replay_tells_nondeterminism_from_another_build(self) -> None:
        with SupervisedCluster(self.directory, 1, '--flight-recorder-bytes', '100MiB') as cluster:
            cluster.bugs['m0'] = 'random'
            cluster.kill('m0')
            cluster.start('m0')
            cluster.wait_until_all_serve()
            cluster.call('m0', 'Put', {'key': 'random'})
            cluster.processes['m0'].terminate()
            wait_until(cluster.dead, 'the end')
        recording = Path(self.directory, 'm0/flight/current')
        self.assertIn('probably not deterministic', run(FAULTY, 'replay', recording).stdout)
        self.assertIn('Another executable', run(another_build(self.directory), 'replay', recording).stdout)

        run(FAULTY, 'simulator', 'sim', '--seeds', '1', '--traces', self.directory, FAULTY_BUGS='null')
        trace = next(Path(self.directory).glob('*.trace.json'))
        self.assertIn('so the code is not deterministic', run(FAULTY, 'simulator', 'replay', trace).stdout)
        self.assertIn('this is a trace of faulty.Rows', run(LOCKSTEP, 'replay', trace).stderr)
        self.assertIn('a different build', run(Path(self.directory, 'faulty'), 'simulator', 'replay', trace).stdout)


class RecoveryTest(CrashTest):
    """No operator takes part."""

    def assert_refused(self, cluster: SupervisedCluster, request: dict[str, str], reason: str) -> None:
        response = cluster.call_in_session('Put', request)
        self.assertEqual(response.get('code'), FAILED_PRECONDITION, response)
        self.assertIn(reason, response['message'])

    def wait_for_failed_work(self, cluster: SupervisedCluster) -> tuple[str, str]:
        [failed] = wait_until(lambda: cluster.crashes().get('failed'), 'the failed work', interval=0.2)
        return failed['handler'], failed['cause']

    def crash_request_and_timer(self, size: int) -> None:
        cluster = self.cluster(size, *FAST_ELECTIONS)
        with self.load(cluster) as load:
            self.assert_refused(cluster, {'key': 'null', 'value': 'lost'}, 'for this request')
            load.wait_for_writes(10)
            cluster.call_in_session('Remind', {'key': 'trap'})
            self.assertEqual(self.wait_for_failed_work(cluster), ('reminders', 'crash'))
        self.assert_equal_state(cluster, null='', trap='')
        crashed = [[line['handler'] for line in cluster.fatal_lines(name)] for name in cluster.names]
        print(f'{size} members: the crashes were {crashed}')
        for name, handlers in zip(cluster.names, crashed):
            self.assertIn(handlers, ([], ['Put'], ['reminders'], ['Put', 'reminders']))
            self.assertEqual(cluster.records(name), [])
        self.assertEqual([(one['handler'], one['crashes'], one['disabled']) for one in cluster.crashes()['handlers']],
                         [('Put', 1, False), ('reminders', 1, False)])

    def test_a_request_and_a_timer_on_one_member(self) -> None:
        self.crash_request_and_timer(1)

    def test_a_request_and_a_timer_on_three_members(self) -> None:
        self.crash_request_and_timer(3)

    @slow
    def test_a_request_and_a_timer_on_five_members(self) -> None:
        self.crash_request_and_timer(5)

    @slow
    def test_two_different_crashes_disable_the_handler_until_all_members_have_a_new_build(self) -> None:
        cluster = self.cluster(3, *FAST_ELECTIONS)
        for key in ('null', 'trap'):
            self.assert_refused(cluster, {'key': key}, 'for this request')
        self.assert_refused(cluster, {'key': 'a'}, 'it has crashed twice')
        self.assertIn('The handler Put is disabled', cluster.tool('status').stdout)
        fixed = another_build(self.directory)
        for name in cluster.names:
            self.assert_refused(cluster, {'key': 'a'}, 'it has crashed twice')
            cluster.deploy(name, fixed, '')
        wait_until(lambda: cluster.crashes()['handlers'] == [], 'the handler to be enabled', interval=0.2)
        self.assertEqual(cluster.call_in_session('Put', {'key': 'null', 'value': 'fixed'})['value'], 'fixed')

    def test_after_a_crash_of_its_handler_a_result_is_delivered_again_and_then_parked(self) -> None:
        cluster = self.cluster(1, bugs={'m0': 'echo null'})
        cluster.call('m0', 'Send', {'key': 'a', 'value': 'null'})
        self.assertEqual(self.wait_for_failed_work(cluster), ('sends', 'crash'))
        self.assertEqual([line['kind'] for line in cluster.fatal_lines('m0')], ['result'])
        self.assertEqual(cluster.count_logged('delivered a request'), 2)
        cluster.deploy('m0', another_build(self.directory), 'echo')
        self.assertEqual(cluster.tool('crashes', 'retry-work', '--all').returncode, 0)
        self.assert_equal_state(cluster, a='sent')
        self.assertEqual(cluster.count_logged('delivered a request'), 2)

    def test_a_delivery_that_crashes_is_held_back_and_a_second_one_disables_the_outbox(self) -> None:
        cluster = self.cluster(1)
        cluster.call('m0', 'Send', {'key': 'recursion'})
        wait_until(lambda: cluster.metric('m0', 'lockstep_service_refused_requests{method="sends"}'), 'the request to be held back')
        self.assertEqual(cluster.fatal_lines('m0')[-1]['kind'], 'delivery')
        cluster.call_until_answered('Send', {'key': 'a'})
        wait_until(lambda: cluster.call('m0', 'Get', {'key': 'a'}).get('value') == 'sent', 'another request to be delivered')
        cluster.call('m0', 'Send', {'key': 'null'})
        wait_until(lambda: cluster.metric('m0', 'lockstep_service_disabled_method{method="sends"}'), 'the outbox to be disabled')
        self.assertNotIn('code', cluster.call_until_answered('Put', {'key': 'a'}))

    def test_a_follower_does_not_run_the_handler(self) -> None:
        cluster = self.cluster(3, *FAST_ELECTIONS, bugs={'m0': '', 'm1': ''})
        cluster.take_down('m2')  # so it does not lead
        cluster.call_in_session('Put', {'key': 'null', 'value': 'kept'})
        cluster.bring_up('m2')
        self.assert_equal_state(cluster, null='kept')
        self.assertEqual((cluster.ends, cluster.count_logged('applied snapshot')), ([], 0))

    @slow
    def test_a_member_that_is_down_does_not_delay_the_recovery(self) -> None:
        cluster = self.cluster(3, *FAST_ELECTIONS)
        cluster.call_in_session('Put', {'key': 'a', 'value': 'before'})
        cluster.take_down('m2')
        self.assert_refused(cluster, {'key': 'null', 'value': 'lost'}, 'for this request')
        cluster.bring_up('m2')
        self.assert_equal_state(cluster, a='before', null='')

    def test_a_lack_of_memory_fails_only_the_call(self) -> None:
        cluster = self.cluster(1)
        self.assertEqual(cluster.call('m0', 'Put', {'key': 'memory'})['code'], RESOURCE_EXHAUSTED)
        self.assertEqual(cluster.call('m0', 'Get', {'value': 'memory'})['code'], RESOURCE_EXHAUSTED)


class SlowTest(CrashTest):
    def test_a_handler_that_exceeds_the_timeout_counts_as_crashed(self) -> None:
        cluster = self.cluster(1, '--handler-timeout', '1s')
        self.assertEqual(cluster.call_in_session('Put', {'key': 'loop'})['code'], FAILED_PRECONDITION)
        self.assertEqual([line['msg'] for line in cluster.fatal_lines('m0')], ['a handler has run for longer than --handler-timeout'])

    @slow
    def test_the_timeout_ignores_deliveries_and_the_time_for_which_the_process_is_stopped(self) -> None:
        cluster = self.cluster(1, '--handler-timeout', '2s', bugs={'m0': 'lengthy stop'})
        cluster.call('m0', 'Send', {'key': 'lengthy'})
        wait_until(lambda: cluster.call('m0', 'Get', {'key': 'lengthy'})['value'], 'the delivery', interval=0.2)
        cluster.call('m0', 'Remind', {'key': 'stop'})
        state = Path(f'/proc/{cluster.processes["m0"].pid}/status')
        wait_until(lambda: 'T (stopped)' in state.read_text(encoding='ascii'), 'the stop')
        time.sleep(2.5)  # the length of the stop
        cluster.processes['m0'].send_signal(signal.SIGCONT)
        self.assert_equal_state(cluster, stop='fired')
        self.assertEqual(cluster.ends, [])

    @slow
    def test_on_five_members_a_timer_of_three_seconds_completes_within_six_elections(self) -> None:
        cluster = self.cluster(5, bugs={f'm{i}': 'lengthy' for i in range(5)})

        def term() -> int:
            return max(int(one['status']['term']) for one in cluster.members() if one['answers'])
        before = term()
        cluster.call_in_session('Remind', {'key': 'lengthy'})
        wait_until(lambda: cluster.call_until_answered('Get', {'key': 'lengthy'}).get('value') == 'fired', 'the timer', interval=0.2)
        elections = term() - before
        print(f'the timer has completed after {elections} elections')
        self.assertLessEqual(elections, 6)
        self.assertEqual(cluster.ends, [])


class OperatorTest(CrashTest):
    def follow_advice(self, cluster: SupervisedCluster) -> None:
        findings = json.loads(cluster.tool('doctor', '--json').stdout)['findings']
        advice = next(one for one in findings if one['cause'] == 'method-disabled')['commands'][0]
        self.assertEqual(run(LOCKSTEP, *shlex.split(advice)[1:]).returncode, 0)
        self.assertEqual(cluster.crashes()['handlers'], [])

    def test_a_read_that_kills_members_is_refused_until_doctors_advice_is_followed(self) -> None:
        cluster = self.cluster(3, *FAST_ELECTIONS)
        self.assertEqual(cluster.call_until_answered('Get', {'value': 'null'})['code'], FAILED_PRECONDITION)
        self.assert_equal_state(cluster, a='')
        self.follow_advice(cluster)

    def test_a_write_that_has_crashed_runs_again_when_doctors_advice_is_followed(self) -> None:
        cluster = self.cluster(1)
        cluster.bugs['m0'] = ''  # from the next start on
        request = {'key': 'null', 'value': 'kept'}
        self.assertEqual(cluster.call_in_session('Put', request)['code'], FAILED_PRECONDITION)
        self.follow_advice(cluster)
        self.assertEqual(cluster.call('m0', 'Put', request)['value'], 'kept')

    def test_a_record_of_an_earlier_release_stops_the_member_unless_its_entry_is_applied(self) -> None:
        with SupervisedCluster(self.directory, 1) as cluster:
            cluster.wait_until_all_serve()
            cluster.call('m0', 'Put', {'key': 'a', 'value': 'before'})
            cluster.processes['m0'].stop()
            # The numbers are the entry, its request, the step, the first entry that never completed, the build and the handler.
            record = Path(self.directory, 'm0/crashes/1-3e8-2-0-3e8-1234-5678')
            record.touch()
            cluster.start('m0')
            wait_until(cluster.dead, 'the refusal')
            self.assertEqual(cluster.processes['m0'].returncode, 1)
            self.assertRegex(cluster.last_words('m0'), 'an earlier release has crashed in log entry 1000.*start that release again')
            self.assertEqual(cluster.records('m0'), [record])
            dump = run(FAULTY, 'dump', cluster.admin_endpoint('m0'))
            self.assertEqual(dump.returncode, 0, dump.stderr)
            self.assertIn('before', dump.stdout)

            record.rename(record.with_name('1-2-2-0-2-1234-5678'))
            cluster.start('m0')
            self.assert_equal_state(cluster, a='before')
            self.assertEqual(cluster.records('m0'), [])


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
