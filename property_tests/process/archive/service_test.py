#!/usr/bin/python3
"""The archive of a real service: restore, rehearse and bisect (docs/operating/archive.md).

usage: service_test.py FAULTY LOCKSTEP POINTS REQUESTS [TEST...]
"""
import random
import re
import signal
import sys
import tempfile
import time
import unittest
from pathlib import Path

from property_tests.process.archive.archive_rig import Archiver, ServiceCluster, applied_index, command, requests_of, retry, wait_until
from property_tests.process.service.bare_grpc import Connection
from property_tests.support.certificates import Authority
from property_tests.support.forms import slow

FAULTY, LOCKSTEP = sys.argv[1:3]
POINTS, REQUESTS = map(int, sys.argv[3:5])
TABLES = '--table=rows,reminders,$sessions,$deadlines,$skipped'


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

    def test_a_restore_between_an_entry_and_its_skip_has_the_skip(self) -> None:
        cluster, archiver = self.start(1)
        cluster.kill('m0')
        plain_command = cluster.command
        cluster.command = lambda name: ['env', 'FAULTY_BUGS=null', FAULTY, *plain_command(name)[1:]]  # type: ignore[method-assign]
        cluster.start_all()
        command(*cluster.curl('m0', '/faulty.Rows/Put', {'key': 'null'}), code=52)
        cluster.processes['m0'].wait()
        cluster.start_all()
        archiver.finish()
        index = requests_of(FAULTY, self.archive)[0]['index']
        self.assertEqual([re.findall('"table":"([^"]*)"', row) for row in self.restored_dump('--index', index)[1]], [['$skipped']])

    def diverge(self, *flags: str) -> tuple[ServiceCluster, str]:
        """Returns a cluster whose first member has another row than the others, and the endpoints of those."""
        cluster = ServiceCluster(FAULTY, str(self.folder), 3, flags=('--enable-log-api', *flags))
        plain_command = cluster.command
        bugs = {'m0': 'changed'}
        cluster.command = lambda name: ['env', f'FAULTY_BUGS={bugs.get(name, "")}', *plain_command(name)]  # type: ignore[method-assign]
        self.enterContext(cluster).wait_until_ready()
        cluster.post('m1', '/faulty.Rows/Put', {'key': 'random', 'value': 'sound'})
        return cluster, cluster.admin_endpoint('m1')

    @slow
    def test_the_archiver_replaces_the_base_of_a_member_that_repairs_itself(self) -> None:
        cluster, sound = self.diverge()
        archiver = self.enterContext(Archiver(LOCKSTEP, self.archive, cluster.admin_endpoints))
        archiver.catch_up()
        wait_until(lambda: 'may differ' in command(LOCKSTEP, 'archive', 'status', self.archive), 'the report of the divergence')
        archiver.finish()
        self.assertEqual(self.restored_dump('--latest')[1], self.dump('--endpoints', sound)[1])

    @slow
    def test_a_corrupt_member_gives_a_backup_only_to_an_operator_who_insists(self) -> None:
        cluster, _ = self.diverge('--self-repair=off')
        wait_until(lambda: 'CORRUPT' in str(cluster.post('m0', '/faulty.Rows/Get', {})), 'the alarm')
        backup = self.folder / 'backup'
        save = (LOCKSTEP, 'snapshot', 'save', backup, '--endpoints', cluster.admin_endpoint('m0'))
        restore = (LOCKSTEP, 'snapshot', 'restore', backup, '--data-dir', self.folder / 'restored')
        self.assertIn('--allow-corrupt', command(*save, code=5))
        self.assertIn('Warning: the backup was saved during the CORRUPT alarm', command(*save, '--allow-corrupt'))
        self.assertIn('Warning: the backup was saved during the CORRUPT alarm', command(LOCKSTEP, 'snapshot', 'status', backup))
        self.assertIn('--allow-corrupt', command(*restore, code=1))
        command(*restore, '--allow-corrupt')

    def test_a_crash_after_the_point_does_not_lose_the_backup(self) -> None:
        cluster, archiver = self.start(1)
        archiver.finish()  # so no hash lies between the two writes
        cluster.post('m0', '/faulty.Rows/Put', {'key': 'a'})
        point = self.dump('--endpoints', cluster.admin_endpoints)
        cluster.post('m0', '/faulty.Rows/Put', {'key': 'null'})
        archiver.start()
        archiver.finish()
        backup = self.folder / 'backup'
        output = command('prlimit', '--core=0', FAULTY, 'archive', 'restore', self.archive, '-o', backup, '--index', point[0],
                         code=-signal.SIGSEGV, FAULTY_BUGS='null', TMPDIR=str(self.folder))
        self.assertIn('is complete but unconfirmed', output)
        self.assertEqual(self.dump(backup), point)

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
        released = self.folder / 'released build'
        released.write_text(f'#!/bin/sh\nexec env -u FAULTY_BUGS "{FAULTY}" "$@"\n', encoding='utf-8')
        released.chmod(0o700)
        rehearse = (FAULTY, 'archive', 'rehearse', self.archive, '--against')
        self.assertIn('Both builds make the same changes', command(*rehearse, released))
        began = time.monotonic()
        output = command(*rehearse, released, code=3, FAULTY_BUGS='changed')
        print(f'{output}({time.monotonic() - began:.1f} s)')
        self.assertIn(f'differ in entry {indexes[0]}, Put {{key: "random" value: "v"}}:', output)
        self.assertRegex(output, 'this build puts .*"v!".* table rows\n.*the other one puts .*"v".* table rows')
        self.assertIn('differs from the member', command(FAULTY, 'archive', 'verify', self.archive, code=1, FAULTY_BUGS='changed'))
        self.assertIn('use the build that the members ran', command(*rehearse, FAULTY, code=1, FAULTY_BUGS='changed'))
        self.assertIn('--against must name the build', command(*rehearse, self.folder / 'none', code=1))

        began = time.monotonic()
        output = command(FAULTY, 'simulator', 'archive', 'bisect', self.archive, code=3)
        print(f'{output}({time.monotonic() - began:.1f} s)')
        self.assertIn(f'"no row is poison" is broken by entry {indexes[1]}, Put {{key: "a" value: "poison"}}', output)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[5:])
