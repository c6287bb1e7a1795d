#!/usr/bin/python3
"""The archive of a real service: restore, rehearse and bisect (docs/operating/archive.md).

usage: service_test.py FAULTY LOCKSTEP POINTS REQUESTS [TEST...]
"""
import itertools
import random
import re
import sys
import tempfile
import time
import unittest
from pathlib import Path

from property_tests.process.archive.archive_rig import Archiver, ServiceCluster, applied_index, command, requests_of, retry, wait_until
from property_tests.process.crashes.supervised import ROW, another_build
from property_tests.process.service.bare_grpc import Connection
from property_tests.support.certificates import Authority
from property_tests.support.forms import slow

FAULTY, LOCKSTEP = sys.argv[1:3]
POINTS, REQUESTS = map(int, sys.argv[3:5])
TABLES = '--table=rows,reminders,$sessions,$deadlines,$parked'
AGREEMENT = "This build gives the members' changes and responses for all"


class ServiceTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.archive = self.folder / 'archive'

    def start(self, size: int, *archiver_flags: str) -> tuple[ServiceCluster, Archiver]:
        flags = ('--enable-log-api', '--heartbeat-interval=50', '--election-timeout=500')
        cluster = self.enterContext(ServiceCluster(FAULTY, str(self.folder), size, flags=flags))
        cluster.wait_until_ready()
        archiver = self.enterContext(Archiver(LOCKSTEP, self.archive, cluster.admin_endpoints, *archiver_flags))
        archiver.catch_up()
        return cluster, archiver

    def dump(self, *source: object) -> tuple[int, list[str]]:
        output = command(FAULTY, 'dump', *source, TABLES)
        return int(re.findall(r'as of log index (\d+)', output)[0]), re.findall(r'(?m)^{.*', output)

    def restored_dump(self, *point: object) -> tuple[int, list[str]]:
        backup = self.folder / 'backup'
        backup.unlink(missing_ok=True)
        self.assertIn("has reached a state with a member's hash", command(FAULTY, 'archive', 'restore', self.archive, '-o', backup, *point))
        return self.dump(backup)

    def test_random_points_equal_the_states_that_the_cluster_had(self) -> None:
        cluster, archiver = self.start(3, '--file-time=1s', '--base-interval=3s')
        chance = random.Random(POINTS)
        points = []
        for _ in range(3):
            leader = cluster.leader()
            session = retry(lambda: cluster.post(leader, '/lockstep.Sessions/Open', {})['id'], 'a session', KeyError)
            for sequence in range(1, POINTS // 2 + 1):
                method = chance.choice(['Put', 'Remind'])
                request = {'key': f'key{chance.randrange(50)}', 'value': str(sequence)}
                cluster.post(leader, f'/faulty.Rows/{method}', request, f'lockstep-session: {session}', f'lockstep-sequence: {sequence}')
                points.append(self.dump('--endpoints', cluster.admin_endpoint(leader)))
            cluster.kill(leader)
            cluster.start_all(leader)
        archiver.finish()
        self.assertTrue(all(any(f'"{table}"' in row for _, rows in points for row in rows) for table in ('reminders', '$sessions')))
        self.assertIn('The state equals the members', command(FAULTY, 'archive', 'verify', self.archive))
        for point in chance.sample(points, POINTS):
            self.assertEqual(self.restored_dump('--index', point[0]), point)
        self.assertIn("that service's own program", command(LOCKSTEP, 'archive', 'verify', self.archive, code=1))
        self.assertIn('faulty.Rows', command(LOCKSTEP, 'archive', 'status', self.archive))
        print(f'{POINTS} of {len(points)} recorded points were restored, and are equal')

    def test_a_rehearsal_does_not_run_a_request_that_a_crash_has_refused(self) -> None:
        cluster, archiver = self.start(1)
        cluster.kill('m0')
        plain_command = cluster.command
        cluster.command = lambda name: ['prlimit', '--core=0', 'env', 'FAULTY_BUGS=null',  # type: ignore[method-assign]
                                        *plain_command(name)]
        cluster.start_all()
        command(*cluster.curl('m0', '/faulty.Rows/Put', {'key': 'null'}), code=52)
        cluster.processes['m0'].wait()
        cluster.start_all()
        self.assertIn('which has crashed it', cluster.post('m0', '/faulty.Rows/Put', {'key': 'null'})['message'])
        archiver.finish()
        # The attempt that has crashed never reached the log.
        self.assertEqual([request['changes'] for request in requests_of(FAULTY, self.archive, '--changes')], [[]])
        self.assertIn(AGREEMENT, command(FAULTY, 'archive', 'rehearse', self.archive, FAULTY_BUGS='null'))

    def test_the_list_shows_the_changed_rows(self) -> None:
        cluster, archiver = self.start(1)
        session = cluster.post('m0', '/lockstep.Sessions/Open', {})['id']
        cluster.post('m0', '/faulty.Rows/Put', {'key': 'a', 'value': 'secret'}, f'lockstep-session: {session}', 'lockstep-sequence: 1')
        cluster.post('m0', '/faulty.Rows/Remind', {'key': 'b'})
        wait_until(lambda: cluster.post('m0', '/faulty.Rows/Get', {'key': 'b'}).get('value'), 'the timer')
        archiver.finish()

        self.assertEqual([request['method'] for request in requests_of(FAULTY, self.archive) if 'changes' not in request],
                         ['Put', 'Remind'])
        self.assertEqual([(request['method'], request['changes']) for request in requests_of(FAULTY, self.archive, '--changes')], [
            ('Put', [{'table': 'rows', 'key': 'a'}]),
            ('Remind', [{'table': 'reminders', 'key': 'b'}]),
            ('(timers)', [{'table': 'reminders', 'key': 'b', 'erase': True}, {'table': 'rows', 'key': 'b'}])])
        self.assertRegex(command(FAULTY, 'archive', 'list', self.archive, '--changes', '--values', '--method=Put'),
                         r'^\d+ .* Put {key: "a" value: "secret"}\n    {"table":"rows","key":"a","value":"secret"}\n$')
        self.assertIn('--changes', command(LOCKSTEP, 'archive', 'list', self.archive, '--changes', code=2))

    def test_a_rehearsal_reports_each_difference_and_continues_from_the_archive(self) -> None:
        cluster, archiver = self.start(1)
        session = cluster.post('m0', '/lockstep.Sessions/Open', {})['id']
        for sequence, key in ((1, 'random'), (1, 'random'), (2, 'a'), (3, 'random')):
            cluster.post('m0', '/faulty.Rows/Put', {'key': key, 'value': f'v{sequence}'}, f'lockstep-session: {session}',
                         f'lockstep-sequence: {sequence}')
        cluster.post('m0', '/faulty.Rows/Remind', {'key': 'b'})
        wait_until(lambda: cluster.post('m0', '/faulty.Rows/Get', {'key': 'b'}).get('value'), 'the timer')
        archiver.finish()
        rehearse = (FAULTY, 'archive', 'rehearse', self.archive)
        self.assertIn(AGREEMENT, command(*rehearse))
        self.assertIn(AGREEMENT, command(*rehearse, '--against', self.folder / 'not needed'))

        # The retry gets the recorded response, so it does not differ.
        indexes = [request['index'] for request in requests_of(FAULTY, self.archive)]
        expected = ''.join(f'entry {index}, Put {{key: "random" value: "{value}"}}:\n'
                           f'  the members: {{"table":"rows","key":"random","value":"{value}"}}\n'
                           f'  this build:  {{"table":"rows","key":"random","value":"{value}x.*\n'
                           f'  the members: responds {{value: "{value}"}}\n'
                           f'  this build:  responds {{value: "{value}x.*\n' for index, value in ((indexes[0], 'v1'), (indexes[-2], 'v3')))
        self.assertRegex(command(*rehearse, code=3, FAULTY_BUGS='random'),
                         '^' + expected + r"This build differs from the members' in 2 of \d+ commands.\n$")

        output = command(*rehearse, code=3, FAULTY_BUGS='throw')
        self.assertRegex(output, '(?s)runs timers:.*the members: does not change that row\n  this build:  {"table":"[$]parked".* in 1 of')
        self.assertIn('"value":"fired"}\n  this build:  does not change that row', output)

    def test_a_failure_of_work_and_a_lack_of_space_are_no_differences(self) -> None:
        cluster, archiver = self.start(1)
        cluster.kill('m0')
        plain_command = cluster.command
        cluster.command = lambda name: ['env', 'FAULTY_BUGS=throw', *plain_command(name),  # type: ignore[method-assign]
                                        f'--quota-backend-bytes={4 << 20}']
        cluster.start_all()
        cluster.post('m0', '/faulty.Rows/Remind', {'key': 'b'})
        cluster.processes['m0'].wait_for_log("parked a handler's work")
        keys = map(str, itertools.count())
        wait_until(lambda: cluster.post('m0', '/faulty.Rows/Put', {'key': next(keys), 'value': 'v' * 100_000}).get('code') == 8,
                   'a refusal')
        archiver.finish()
        self.assertEqual(requests_of(FAULTY, self.archive, '--changes')[-1]['changes'], [])
        self.assertIn(AGREEMENT, command(another_build(str(self.folder)), 'archive', 'rehearse', self.archive, FAULTY_BUGS='throw'))

    def test_a_slow_timer_in_a_rehearsal_is_no_difference(self) -> None:
        """After such a timer an evaluation ends each tick at its first timer, although the members have fired several."""
        cluster, archiver = self.start(1)
        channel = self.enterContext(cluster.channel('m0'))
        remind = channel.unary_unary('/faulty.Rows/Remind', ROW.SerializeToString)
        remind(ROW(key='patient'), timeout=60)

        def has_tick_of_several_timers() -> bool:
            for call in [remind.future(ROW(key=str(number)), timeout=60) for number in range(50)]:
                call.result()
            ticks = requests_of(FAULTY, self.archive, '--changes', '--method=(timers)')
            return any(len(tick['changes']) > 2 for tick in ticks[1:])
        wait_until(has_tick_of_several_timers, 'a tick with several timers', interval=0.5)
        archiver.finish()
        self.assertIn(AGREEMENT, command(FAULTY, 'archive', 'rehearse', self.archive, FAULTY_BUGS='patient'))

    def test_a_restore_runs_no_handler(self) -> None:
        cluster, archiver = self.start(1)
        cluster.post('m0', '/faulty.Rows/Put', {'key': 'null'})
        cluster.post('m0', '/faulty.Rows/Put', {'key': 'random'})
        cluster.post('m0', '/faulty.Rows/Remind', {'key': 'abort'})
        cluster.post('m0', '/faulty.Rows/Send', {'key': 'trap'})
        wait_until(lambda: all(cluster.post('m0', '/faulty.Rows/Get', {'key': key}).get('value') for key in ('abort', 'trap')), 'the work')
        point = self.dump('--endpoints', cluster.admin_endpoints)
        archiver.finish()
        backup = self.folder / 'backup'
        bugs = 'null random abort trap'
        output = command(FAULTY, 'archive', 'restore', self.archive, '-o', backup, '--index', point[0], FAULTY_BUGS=bugs)
        self.assertIn("has reached a state with a member's hash", output)
        self.assertNotIn('unconfirmed', output)
        self.assertEqual(self.dump(backup), point)
        self.assertIn('The state equals the members', command(FAULTY, 'archive', 'verify', self.archive, FAULTY_BUGS=bugs))

    def test_only_an_administrator_may_follow_and_callers_are_named(self) -> None:
        authority = Authority(str(self.folder / 'pki'))
        certificate, key = authority.issue('server')
        flags = ('--enable-log-api', f'--cert-file={certificate}', f'--key-file={key}', '--client-cert-auth', '--admin-names=admin',
                 f'--trusted-ca-file={authority.path("crt")}')
        cluster = self.enterContext(ServiceCluster(FAULTY, str(self.folder), 1, flags=flags, schemes=('https', 'http')))
        cluster.wait_until_ready()

        def flags_of(user: str) -> list[str]:
            certificate, key = authority.issue(user)
            return ['--cacert', authority.path('crt'), '--cert', certificate, '--key', key]

        refusal = command(LOCKSTEP, 'archive', 'follow', self.archive, '--endpoints', cluster.endpoints, *flags_of('ann'), code=1)
        self.assertIn("needs an administrator's", refusal)
        archiver = self.enterContext(Archiver(LOCKSTEP, self.archive, cluster.endpoints, *flags_of('admin')))
        archiver.catch_up()
        command(*cluster.curl('m0', '/faulty.Rows/Put', {'key': 'a', 'value': 'poison'}), *flags_of('ann'))
        archiver.finish()
        self.assertEqual([(one['caller'], one['method'], one['request']) for one in requests_of(FAULTY, self.archive)],
                         [('ann', 'Put', '(11 bytes)')])
        self.assertIn('called by ann', command(FAULTY, 'simulator', 'archive', 'bisect', self.archive, code=3))
        self.assertIn('a positive number', command(FAULTY, 'simulator', 'archive', 'bisect', self.archive, '--step', '0', code=2))

    @slow
    def test_rehearse_and_bisect_name_the_request(self) -> None:
        cluster, archiver = self.start(1)
        connection = Connection(cluster.client_ports['m0'])
        self.addCleanup(connection.socket.close)

        def put_many(count: int) -> None:
            for number in range(count // 500):
                self.assertTrue(connection.call('/faulty.Rows/Put', b'\x0a\x06' + b'%06d' % number, 500))
                # A member without peers keeps few entries.
                wait_until(lambda: applied_index(cluster, 'm0') - archiver.metric('last_index') < 4000, 'the archiver', interval=0.005)

        indexes: list[int] = []
        for request in ({'key': 'random', 'value': 'v'}, {'key': 'a', 'value': 'poison'}, {'key': 'b', 'value': 'poison'}):
            put_many(REQUESTS * 9 // 10 if not indexes else REQUESTS // 20)
            cluster.post('m0', '/faulty.Rows/Put', request)
            indexes.append(applied_index(cluster, 'm0'))
        archiver.finish()

        # The variable makes the same file behave like another build.
        began = time.monotonic()
        output = command(FAULTY, 'archive', 'rehearse', self.archive, code=3, FAULTY_BUGS='random')
        print(f'{output}({time.monotonic() - began:.1f} s)')
        self.assertEqual(re.findall(r'(?m)^entry .*', output), [f'entry {indexes[0]}, Put {{key: "random" value: "v"}}:'])

        began = time.monotonic()
        output = command(FAULTY, 'simulator', 'archive', 'bisect', self.archive, code=3)
        print(f'{output}({time.monotonic() - began:.1f} s)')
        self.assertIn(f'"no row is poison" is broken by entry {indexes[1]}, Put {{key: "a" value: "poison"}}', output)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[5:])
