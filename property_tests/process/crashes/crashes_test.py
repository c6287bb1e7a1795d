#!/usr/bin/python3
"""Handlers that really crash (faulty.cc): what the last log line says, and how real members and their operator recover.

usage: crashes_test.py FAULTY LOCKSTEP [TEST...]

The tests print how long each cluster could not serve.
"""
import json
import shlex
import signal
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path

from property_tests.process.crashes.supervised import (FAILED_PRECONDITION, FAULTY, INTERNAL, LOCKSTEP, RESOURCE_EXHAUSTED, CrashTest,
                                                       SupervisedCluster, another_build)
from property_tests.process.service.rig import run, wait_until
from property_tests.support.forms import slow


class NamingTest(CrashTest):
    def test_the_last_log_line_names_the_handler(self) -> None:
        for key, cause, function in [('null', 'SIGSEGV', 'Faulty::put'), ('recursion', 'SIGSEGV', 'faulty::recurse'),
                                     ('memory', 'SIGABRT', ''), ('call', 'SIGSEGV', ''), ('trap', 'SIGTRAP', 'Faulty::put'),
                                     ('exit', 'exit() was called', ''), ('thread', 'a thread that it may be waiting', 'Faulty::put')]:
            with self.subTest(key), SupervisedCluster(tempfile.mkdtemp(dir=self.directory), 1) as cluster:
                cluster.wait_until_all_serve()
                self.assertIsNone(cluster.call('m0', 'Put', {'key': key}))
                wait_until(cluster.dead, 'the crash')
                line = json.loads(cluster.last_words('m0', lines=1))
                self.assertEqual((line['msg'], line['handler'], line['kind']), ('a handler has crashed', 'Put', 'write'))
                self.assertGreater(int(line['log-index']), 0)
                self.assertIn(function, line.get('stacktrace', ''))  # no unwinder gets past a call through a null pointer
                self.assertIn(cause, line['error'])
                self.assertEqual(len(cluster.records('m0')), 1)

    @slow
    def test_a_handler_that_runs_for_seconds_is_named_and_is_no_crash_without_a_limit(self) -> None:
        with SupervisedCluster(self.directory, 1) as cluster:
            cluster.wait_until_all_serve()
            run(*cluster.curl('m0', '/faulty.Rows/Put', {'key': 'loop'}), '--max-time', '1')
            wait_until(lambda: cluster.count_logged('has been running for five seconds'), 'the report')
            self.assertIn('Faulty::put', cluster.last_words('m0', lines=1))
            cluster.processes['m0'].send_signal(signal.SIGABRT)
            wait_until(cluster.dead, 'the end')
            self.assertIn('another process aborted', cluster.last_words('m0', lines=1))
            self.assertEqual(cluster.records('m0'), [])

    def test_the_simulator_and_the_property_test_name_it_too(self) -> None:
        def failure(bug: str) -> str:
            flags = ['--seeds', '1', '--json', '--hang-limit', '1', '--traces', self.directory]
            done = run(FAULTY, 'simulator', 'sim', *flags, FAULTY_BUGS=bug)
            return str(json.loads(done.stdout)['failures'][0]['message'])
        self.assertRegex(failure('null'), r'the handler Put has crashed \(write, entry \d+, called by c\d; SIGSEGV in faulty::misbehave')
        self.assertRegex(failure('loop'), r'the handler Put has not returned \(write, entry \d+')
        text = run('prlimit', '--core=0', FAULTY, 'property', FAULTY_BUGS='null').stderr
        self.assertRegex(text, r'Faulty::put.* at faulty\+0x(.|\n)*the handler Put has crashed.*\n.*RC_PARAMS=seed=')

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


class AutomaticTest(CrashTest):
    def recover(self, cluster: SupervisedCluster, what: str, provoke: Callable[[], object]) -> None:
        cluster.ends.clear()
        provoke()
        wait_until(lambda: len(cluster.ends) >= len(cluster.names), 'all members to crash')
        self.assertNotIn('code', cluster.call_until_answered('Put', {'key': what, 'value': 'after'}))
        print(f'{what}: {len(cluster.names)} members served again {time.monotonic() - cluster.ends[0]:.1f} s after the first crash')
        self.assert_equal_state(cluster, **{what: 'after'})
        self.assertEqual(len(cluster.ends), len(cluster.names))

    def fail_in_session(self, cluster: SupervisedCluster, key: str) -> None:
        session = cluster.post('m0', '/lockstep.Sessions/Open', {})['id']
        response = cluster.call_until_answered('Put', {'key': key}, f'lockstep-session: {session}', 'lockstep-sequence: 1')
        self.assertEqual(response['code'], INTERNAL)

    def test_a_request_a_loop_and_a_timer(self) -> None:
        cluster = self.cluster(3, '--handler-timeout', '1s')
        self.recover(cluster, 'request', lambda: self.fail_in_session(cluster, 'null'))
        self.assertEqual(cluster.tool('crashes', 'enable', 'Put').returncode, 0)  # or the next crash would disable it
        self.recover(cluster, 'limit', lambda: self.fail_in_session(cluster, 'loop'))
        self.recover(cluster, 'timer', lambda: cluster.call('m1', 'Remind', {'key': 'null'}))
        self.assertEqual([line['msg'] for line in cluster.fatal_lines('m2')],
                         ['a handler has crashed', 'a handler has run for longer than --handler-timeout', 'a handler has crashed'])
        skipped = [(one['handler'], one['key'], one['decided_by']) for one in cluster.crashes()['skipped']]
        self.assertEqual(skipped, [('reminders', '"null"', 'cluster'), ('Put', '', 'cluster'), ('Put', '', 'cluster')])
        self.assertEqual(cluster.metric('m0', 'lockstep_service_skipped_entries_total'), 3)
        self.assertIn('the last was reminders', cluster.tool('doctor').stdout)

    def test_a_cluster_of_one(self) -> None:
        cluster = self.cluster(1)
        self.recover(cluster, 'alone', lambda: self.fail_in_session(cluster, 'null'))
        cluster.call('m0', 'Send', {'key': 'recursion'})
        wait_until(lambda: cluster.metric('m0', 'lockstep_service_refused_requests{method="sends"}'), 'the request to be held back')
        self.assertEqual(cluster.fatal_lines('m0')[-1]['kind'], 'delivery')
        cluster.call_until_answered('Send', {'key': 'a'})
        wait_until(lambda: cluster.call('m0', 'Get', {'key': 'a'}).get('value') == 'sent', 'another request to be delivered')
        cluster.call('m0', 'Send', {'key': 'null'})
        wait_until(lambda: cluster.metric('m0', 'lockstep_service_disabled_method{method="sends"}'), 'the outbox to be disabled')
        self.assertNotIn('code', cluster.call_until_answered('Put', {'key': 'a'}))

    def test_a_crash_on_one_member_skips_nothing(self) -> None:
        cluster = self.cluster(3, bugs={'m0': '', 'm1': ''})
        cluster.call_until_answered('Put', {'key': 'null', 'value': 'kept'})
        wait_until(lambda: cluster.ends, 'the crash')
        self.assert_equal_state(cluster, null='kept')
        self.assertIn('applied snapshot', cluster.last_words('m2', lines=0))
        self.assertEqual(cluster.crashes()['skipped'], [])


class OperatorTest(CrashTest):
    def test_with_one_member_down_the_operator_decides(self) -> None:
        cluster = self.cluster(3)
        cluster.take_down('m2')
        cluster.call_until_answered('Put', {'key': 'a', 'value': 'before'})
        cluster.call('m0', 'Put', {'key': 'null', 'value': 'lost'})
        entry = str(cluster.wait_until_blocked('does not respond'))
        self.assertIn(f'A handler has crashed in log entry {entry}', cluster.tool('doctor').stdout)
        self.assertEqual(cluster.tool('status').returncode, 3)
        unconfirmed = cluster.tool('crashes', 'skip', entry)
        self.assertEqual(unconfirmed.returncode, 2)
        self.assertIn('that write will be lost', unconfirmed.stderr)
        self.assertIn('so nothing is skipped', cluster.tool('crashes', 'skip', '1', '--accept-data-loss').stderr)
        skipped = cluster.tool('crashes', 'skip', entry, '--accept-data-loss')
        self.assertEqual((skipped.returncode, skipped.stdout), (0, f'The cluster has skipped entry {entry}.\n'), skipped.stderr)
        cluster.bring_up('m2')
        self.assert_equal_state(cluster, a='before', null='')
        self.assertEqual(cluster.fatal_lines('m2'), [])

    @slow
    def test_a_blocked_member_gives_a_backup_only_if_it_may_be_stale(self) -> None:
        cluster = self.cluster(1, '--skip-crashed-entries=false')
        cluster.call_until_answered('Put', {'key': 'a', 'value': 'before'})
        cluster.call('m0', 'Put', {'key': 'null', 'value': 'lost'})
        wait_until(lambda: cluster.crashes()['blocked'], 'the blocked member')
        backup = Path(self.directory, 'backup')
        self.assertIn('--allow-stale', cluster.tool('snapshot', 'save', str(backup)).stderr)
        saved = cluster.tool('snapshot', 'save', str(backup), '--allow-stale')
        self.assertEqual(saved.returncode, 0, saved.stderr)
        self.assertIn(b'before', backup.read_bytes())

    @slow
    def test_a_new_build_that_crashes_in_a_replay_is_rolled_back(self) -> None:
        cluster = self.cluster(3, bugs=dict.fromkeys(['m0', 'm1', 'm2'], ''))
        new_build = another_build(self.directory)

        def deploy(program: str, bugs: str) -> None:
            cluster.take_down(*cluster.names)
            cluster.program, cluster.bugs = program, dict.fromkeys(cluster.names, bugs)
            cluster.bring_up(*cluster.names)

        def is_stuck_in_replay() -> bool:
            """Only if no member's store has the write yet when they are killed."""
            cluster.call_until_answered('Put', {'key': 'null', 'value': 'acknowledged'})
            deploy(new_build, 'null')
            outcomes = ('may have applied', 'has applied')  # the second: only another member's store has the write
            wait_until(lambda: cluster.serves('m0') or any(one in str(cluster.crashes()['blocked']) for one in outcomes), 'an outcome')
            if len(cluster.crashes()['blocked']) == 3:
                return True
            deploy(FAULTY, '')
            return False
        self.assertTrue(any(is_stuck_in_replay() for _ in range(20)))
        cluster.wait_until_blocked('may have applied the entry before it crashed')
        deploy(FAULTY, '')
        self.assert_equal_state(cluster, null='acknowledged')
        self.assertEqual(cluster.crashes()['skipped'], [])

    def test_a_read_that_kills_members_is_refused_until_doctors_advice_is_followed(self) -> None:
        cluster = self.cluster(3)
        self.assertEqual(cluster.call('m0', 'Get', {'value': 'memory'})['code'], RESOURCE_EXHAUSTED)
        self.assertEqual(cluster.call_until_answered('Get', {'value': 'null'})['code'], FAILED_PRECONDITION)
        self.assert_equal_state(cluster, a='')
        findings = json.loads(cluster.tool('doctor', '--json').stdout)['findings']
        advice = next(one for one in findings if one['cause'] == 'method-disabled')['commands'][0]
        self.assertEqual(run(LOCKSTEP, *shlex.split(advice)[1:]).returncode, 0)
        self.assertEqual(cluster.crashes()['handlers'], [])

    def test_only_the_operator_gives_the_majority_the_state_of_a_diverged_member(self) -> None:
        cluster = self.cluster(3, '--self-repair=off', bugs={'m2': 'changed'})
        cluster.call('m0', 'Put', {'key': 'random', 'value': 'sound'})
        cluster.call('m0', 'Put', {'key': 'null'})
        wait_until(lambda: str(cluster.crashes()['blocked']).count('no majority of the voters confirms') == 2, 'both members to wait')
        self.assertNotEqual(cluster.tool('doctor').returncode, 0)
        self.assertEqual(cluster.count_logged('applied snapshot'), 0)
        self.assertEqual(cluster.tool('crashes', 'trust', 'm2').returncode, 2)
        self.assertEqual(cluster.tool('crashes', 'trust', 'm1', '--accept-data-loss').returncode, 1)
        for name in ('m0', 'm1'):  # as on separate machines, each of which has only its own socket
            trusted = run(LOCKSTEP, 'crashes', 'trust', 'm2', '--accept-data-loss', '--endpoints', cluster.admin_endpoint(name))
            self.assertEqual(trusted.returncode, 0, trusted.stderr)
        wait_until(lambda: cluster.count_logged('applied snapshot') == 2, 'the snapshots')
        cluster.tool('alarm', 'disarm')
        self.assert_equal_state(cluster, random='sound!')

    def test_the_flag_leaves_the_decision_to_the_operator_who_may_retry(self) -> None:
        cluster = self.cluster(1, '--skip-crashed-entries=false')
        cluster.bugs['m0'] = ''  # from the next start on
        cluster.call('m0', 'Put', {'key': 'memory', 'value': 'kept'})
        entry = cluster.wait_until_blocked('--skip-crashed-entries=false')
        self.assertEqual(cluster.tool('crashes', 'retry', str(entry)).returncode, 0)
        self.assert_equal_state(cluster, memory='kept')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
