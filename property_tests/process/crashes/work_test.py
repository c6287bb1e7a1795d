#!/usr/bin/python3
"""Real members keep work that fails, hold it after a restore, and do not blame a handler for a damaged row.

usage: work_test.py FAULTY LOCKSTEP [TEST...]
"""
import json
import shlex
import shutil
import sys
import unittest
from pathlib import Path
from typing import Any

import grpc

from apps.python.lockstep_client import Client, Error
from property_tests.process.crashes.supervised import FAST_ELECTIONS, LOCKSTEP, ROW, CrashTest, SupervisedCluster
from property_tests.process.service.rig import run, wait_until
from property_tests.support.forms import slow


def value_of(cluster: SupervisedCluster, key: str) -> str:
    return str(cluster.call_until_answered('Get', {'key': key}).get('value', ''))


def findings(cluster: SupervisedCluster) -> dict[str, Any]:
    return {one['cause']: one for one in json.loads(cluster.tool('doctor', '--json').stdout)['findings']}


def follow_advice(cluster: SupervisedCluster, cause: str) -> None:
    for command in findings(cluster)[cause]['commands']:
        done = run(LOCKSTEP, *shlex.split(command)[1:])
        assert done.returncode == 0, done.stderr
    assert cause not in findings(cluster)


class FailedWorkTest(CrashTest):
    def test_a_crashed_timer_fires_when_doctors_advice_is_followed(self) -> None:
        cluster = self.cluster(1)
        self.assertEqual(set(cluster.crashes()), {'handlers', 'skipped'})
        cluster.bugs['m0'] = ''  # from the next start on
        cluster.call('m0', 'Remind', {'key': 'null'})
        [failed] = wait_until(lambda: cluster.crashes().get('failed'), 'the failed timer')
        self.assertEqual((failed['handler'], failed['key'], failed['cause']), ('reminders', '"null"', 'crash'))
        self.assertRegex(cluster.tool('crashes', 'list').stdout, r'FAILED WORK.*\n\d+ +reminders')
        cluster.wait_until_all_serve()
        follow_advice(cluster, 'work-failed')
        self.assertEqual(value_of(cluster, 'null'), 'fired')
        self.assertEqual(cluster.tool('crashes', 'retry-work', str(failed['id'])).returncode, 1)

    @slow
    def test_a_retry_that_crashes_ends_the_leader_once(self) -> None:
        cluster = self.cluster(3, *FAST_ELECTIONS)
        cluster.call_in_session('Remind', {'key': 'null'})
        [failed] = wait_until(lambda: cluster.crashes().get('failed'), 'the failed timer', interval=0.2)
        self.assert_equal_state(cluster)
        cluster.ends.clear()
        retried = cluster.tool('crashes', 'retry-work', str(failed['id']))
        self.assertEqual(retried.returncode, 3, retried.stderr)
        self.assert_equal_state(cluster)
        self.assertEqual((len(cluster.ends), cluster.crashes()['failed']), (1, [failed]))
        self.assertEqual(cluster.tool('crashes', 'discard-work', str(failed['id']), '--accept-data-loss').returncode, 0)
        self.assertNotIn('failed', cluster.crashes())

    @slow
    def test_work_that_fails_again_stays_until_it_is_discarded(self) -> None:
        cluster = self.cluster(1, bugs={'m0': 'throw'})
        for key in 'ab':
            cluster.call('m0', 'Remind', {'key': key})
        wait_until(lambda: len(cluster.crashes().get('failed', [])) == 2, 'the failed timers')
        retried = cluster.tool('crashes', 'retry-work', '--all')
        self.assertEqual((retried.returncode, retried.stderr.count('no reminders today')), (1, 2))
        for words in ['retry-work', 'retry-work 0', 'retry-work 1 --all', 'discard-work --all']:
            self.assertEqual(cluster.tool('crashes', *words.split()).returncode, 2, words)
        for flag, left in [('--lost', 2), ('--all', 0)]:
            self.assertEqual(cluster.tool('crashes', 'discard-work', flag, '--accept-data-loss').returncode, 0)
            self.assertEqual(len(cluster.crashes().get('failed', [])), left)

    @slow
    def test_doctor_and_the_list_give_an_outboxs_last_error(self) -> None:
        cluster = self.cluster(3, bugs=dict.fromkeys(['m0', 'm1', 'm2'], 'refusal'))
        cluster.call_until_answered('Send', {'key': 'a'})
        wait_until(lambda: 'HTTP status 400' in str(findings(cluster).get('work-in-progress')), 'the finding')
        wait_until(lambda: 'HTTP status 400' in str(cluster.crashes().get('unfinished')), 'the listed error')


class RestoreTest(CrashTest):
    def save(self, cluster: SupervisedCluster, name: str) -> str:
        path = str(Path(self.directory, name))
        self.assertEqual(cluster.tool('snapshot', 'save', path).returncode, 0)
        return path

    def restore(self, cluster: SupervisedCluster, backup: str, *flags: str) -> str:
        """Restarts the only member from the backup and without bugs. Returns what the tool has printed."""
        cluster.take_down('m0')
        directory, url = Path(self.directory, 'm0'), cluster.peer_url('m0')
        shutil.rmtree(directory)
        done = run(LOCKSTEP, 'snapshot', 'restore', backup, '--name=m0', '--data-dir', directory, f'--initial-cluster=m0={url}',
                   '--initial-advertise-peer-urls', url, *flags)
        self.assertEqual(done.returncode, 0, done.stderr)
        cluster.bugs['m0'] = ''
        cluster.bring_up('m0')
        cluster.wait_until_all_serve()
        return str(done.stderr)

    @slow
    def test_pending_work_runs_only_once_it_is_released(self) -> None:
        cluster = self.cluster(1, bugs={'m0': 'refusal'})
        cluster.call('m0', 'Send', {'key': 'request'})
        backup = self.save(cluster, 'first')
        self.assertRegex(self.restore(cluster, backup), 'tasks: none.\n.*snapshot release')
        cluster.call('m0', 'Remind', {'key': 'timer'})
        wait_until(lambda: b'$parked' in Path(self.save(cluster, 'held')).read_bytes(), 'the timer to be due')
        self.assertRegex(self.restore(cluster, self.save(cluster, 'held'), '--hold'), '1 in reminders.\n.*snapshot release')
        self.assert_equal_state(cluster, request='', timer='')
        follow_advice(cluster, 'work-held')
        wait_until(lambda: (value_of(cluster, 'request'), value_of(cluster, 'timer')) == ('sent', 'fired'), 'the released work')

    def test_only_a_service_can_be_held(self) -> None:
        done = run(LOCKSTEP, 'snapshot', 'restore', __file__, '--hold', '--data-dir', Path(self.directory, 'new'))
        self.assertEqual(done.returncode, 128)
        self.assertIn('remove --hold', done.stderr)

    @slow
    def test_a_python_stream_resumes_after_a_restart_but_not_after_a_restore(self) -> None:
        cluster = self.cluster(1)
        cluster.call('m0', 'Put', {'key': 'a', 'value': 'old'})
        backup = self.save(cluster, 'backup')
        with Client('faulty.Rows', [cluster.client_url('m0')]) as client, client.stream('Watch', ROW(key='a'), ROW) as stream:
            self.assertEqual(stream.next(60), ROW(value='old'))
            cluster.take_down('m0')
            cluster.bring_up('m0')
            cluster.call_until_answered('Put', {'key': 'a', 'value': 'new'})
            self.assertEqual(stream.next(60), ROW(value='new'))
            self.restore(cluster, backup)
            with self.assertRaises(Error) as raised:
                stream.next(60)
            self.assertEqual(raised.exception.code(), grpc.StatusCode.FAILED_PRECONDITION)


class DamageTest(CrashTest):
    """A damaged row that is read under `noexcept` ends the process once, and is no crash of the handler."""

    @slow
    def test_in_a_read(self) -> None:
        self.read_damaged_row('Get', 'MARK' * 500)

    @slow
    def test_in_a_timer_on_the_leader(self) -> None:
        self.read_damaged_row('Remind', 'fired')

    def read_damaged_row(self, method: str, expected: str) -> None:
        cluster = self.cluster(3, bugs={'m2': 'noexcept'})
        value = 'MARK' * 500
        # The other rows keep the scrubber and the cleaning of small volumes from finding the damage first.
        # The calls have no session. Its cached responses would become garbage, and cleaning would then read the value.
        with grpc.insecure_channel(cluster.client_url('m2').removeprefix('http://'), [('grpc.enable_http_proxy', 0)]) as channel:
            put = channel.unary_unary('/faulty.Rows/Put', ROW.SerializeToString)
            for number in range(70):
                row = ROW(key=str(number), value=value if number == 60 else 'x' * 1_000_000)
                wait_until(lambda: put.future(row, timeout=20).code() == grpc.StatusCode.OK, 'a put')
        with cluster.lock:
            cluster.down.add('m2')
            cluster.processes['m2'].terminate()
            wait_until(cluster.dead, 'the orderly stop')
        # A repeated put leaves a second copy.
        for volume in Path(self.directory, 'm2').rglob('volume-*'):
            volume.write_bytes(volume.read_bytes().replace(value.encode(), b'L' + value[1:].encode()))
        cluster.bring_up('m2')
        cluster.wait_until_all_serve()

        if method == 'Remind':
            cluster.transfer_leadership('m2')
        cluster.call('m2', method, {'key': '60'})
        wait_until(lambda: (cluster.call('m2', 'Get', {'key': '60'}) or {}).get('value') == expected, 'the repair')
        self.assertEqual((len(cluster.ends), cluster.crashes()['handlers']), (1, []))
        self.assertNotIn('corrupt', findings(cluster))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
