#!/usr/bin/python3
"""One service goes through five releases on real members, with a migration that is made of a hook and a task.

usage: five_releases_test.py PROFILESD LOCKSTEP PROFILES_SIM
"""
import contextlib
import itertools
import json
import sys
import tempfile
import threading
import unittest
from pathlib import Path

import grpc

from property_tests.process.archive.archive_rig import Archiver, requests_of
from property_tests.process.evolution.profiles_cluster import LOCKSTEP, ProfilesCluster, Row, run, wait_until
from property_tests.support.forms import slow

HERE = Path(__file__).resolve().parent


class Load(threading.Thread):
    """Puts new profiles at one member after the other."""

    def __init__(self, cluster: ProfilesCluster) -> None:
        super().__init__()
        self.cluster = cluster
        self.acknowledged: list[int] = []
        self.is_over = threading.Event()
        self.start()

    def run(self) -> None:
        numbers = itertools.count(10_000)
        names = itertools.cycle(self.cluster.names)
        while not self.is_over.is_set():
            with self.cluster.channel(next(names)) as channel, contextlib.suppress(grpc.RpcError):
                for number in itertools.islice(numbers, 20):
                    row = Row(count=number, value=str(number), name='ann', owner='red', position=3_600_000 if number % 50 == 0 else 0)
                    channel.unary_unary('/features.Rows/Put')(row.SerializeToString(), timeout=0.5)
                    self.acknowledged.append(number)

    def wait_for_more(self) -> None:
        count = len(self.acknowledged)
        wait_until(lambda: len(self.acknowledged) > count + 50, 'more writes')

    def stop(self) -> None:
        self.is_over.set()
        self.join()


class ReleasesTest(unittest.TestCase):
    def start(self, size: int, *flags: str) -> ProfilesCluster:
        cluster: ProfilesCluster = self.enterContext(ProfilesCluster(self.enterContext(tempfile.TemporaryDirectory()), size, *flags))
        cluster.wait_until_ready()
        wait_until(lambda: 'code' not in cluster.call('Load', position=1000, value='first'), 'the first rows')
        return cluster

    @slow
    def test_five_releases_under_load(self) -> None:
        cluster = self.start(3)
        cluster.call('Send', count=1)
        first_backup = cluster.backup()
        load = Load(cluster)
        self.addCleanup(load.stop)
        wrong_builds = {2: {'2-type': 'the value "count" has changed its value from uint64 to int64', '5': 'run the release of version 4'},
                        3: {'3-rename': 'the value "count" is missing'},
                        4: {'4-method': 'the write method Put is missing'},
                        5: {'5-index': 'the index "by_owner" does not match|gives another state'}}
        for release, mistakes in wrong_builds.items():
            for build, refusal in mistakes.items():
                load.wait_for_more()
                self.assertRegex(cluster.refusal('m1', build), refusal)
                cluster.deploy(str(release - 1), 'm1')
            cluster.deploy(str(release))
            cluster.finalize()
            cluster.wait_for_version(release)
            if release == 3:
                wait_until(lambda: 'has retired the method Send' in str(cluster.call('Send')), 'the refusal')
        load.wait_for_more()
        load.stop()

        self.join_fourth_member(cluster)
        for name in cluster.names:
            dumped = run(cluster.program, 'dump', '--endpoints', cluster.admin_endpoint(name), '--table', 'people').stdout.splitlines()
            values = {int(row['key']): row['value']['value'] for row in map(json.loads, dumped)}
            self.assertEqual([number for number in load.acknowledged if values.get(number) != str(number)], [])
            self.assertEqual([values[number] for number in range(1000)], ['first'] * 1000)
        wait_until(lambda: not any(map(cluster.rows, ('users', 'by_name', 'copies', 'mails', 'reminders'))), 'the dropped rows to go')
        self.assertEqual(cluster.count_logged('different states'), 0)
        self.assertNotIn('at.version', (HERE / 'last_profiles.h').read_text())
        print(f'{len(load.acknowledged)} acknowledged writes')
        self.upgrade_backup(first_backup)

    def join_fourth_member(self, cluster: ProfilesCluster) -> None:
        """The leader's log still begins with version 1, which the last release cannot apply."""
        cluster.expect('m3')
        member = {'peerURLs': [cluster.peer_url('m3')]}
        add = [*cluster.curl('m0', '/v3/cluster/member/add', member), '--unix-socket', cluster.admin_endpoint('m0') + '/admin.sock']
        wait_until(lambda: json.loads(run(*add).stdout).get('code') in (None, 9), 'the new member', interval=0.3)
        cluster.join('m3')
        cluster.wait_until_ready('m3')

    def upgrade_backup(self, backup: Path) -> None:
        cluster = self.start(1)
        cluster.restore(backup)
        self.assertIn('first run the release of version 4', cluster.refusal('m0', '5'))
        self.assertIn('the value "count" is missing', cluster.refusal('m0', '4-rename'))
        cluster.deploy('4')
        cluster.finalize()
        # The version drops an outbox that has a pending request.
        self.assertEqual(run(LOCKSTEP, 'snapshot', 'release', '--endpoints', cluster.admin_endpoint('m0')).returncode, 0)
        cluster.wait_for_version(4)
        self.assertEqual(run(cluster.build('5'), 'upgrade', 'check', cluster.backup()).returncode, 0)
        cluster.deploy('5')
        cluster.finalize()
        cluster.wait_for_version(5)
        self.assertEqual((cluster.rows('people'), cluster.call('Get', count=999)['value']), (1000, 'first'))

    def test_the_archive_lists_a_drop_as_one_change(self) -> None:
        cluster = self.start(1, '--enable-log-api')
        archiver = self.enterContext(Archiver(str(LOCKSTEP), cluster.folder / 'archive', cluster.admin_endpoints))
        archiver.catch_up()
        cluster.deploy('4')
        cluster.finalize()
        cluster.wait_for_version(4)
        wait_until(lambda: cluster.rows('users') == 0, 'the drop')
        archiver.finish()
        requests = requests_of(cluster.program, archiver.directory, '--changes')
        changes = [change for request in requests for change in request['changes'] or [] if change['table'] == 'users']
        self.assertEqual(changes, [{'table': 'users', 'drop': True}])

    def test_schema_and_check_compare_a_build_without_starting_it(self) -> None:
        cluster = self.start(1)
        wait_until(lambda: 'this build fits' in run(*cluster.command('m0'), '--check').stdout, "the member's copy of its schema")
        self.assertIn('from uint64 to int64', run(cluster.build('2-type'), *cluster.command('m0')[1:], '--check').stderr)

        file = cluster.folder / 'schema.txt'
        file.write_text(run(cluster.program, 'schema').stdout, encoding='utf-16', newline='\r\n')
        for release in '2345':
            refused = run(cluster.build(release + '-method'), 'schema', '--update', file)
            self.assertEqual(refused.returncode, 1)
            self.assertIn(f'.until({release})', refused.stdout)
            self.assertEqual(run(cluster.build(release), 'schema', '--update', file).returncode, 0)
        self.assertIn('table users key=uint32 value=.features.Row', file.read_text())
        self.assertEqual(run(cluster.build('5'), 'schema', '--check', file).stdout, f'this build fits {file}\n')

    def test_upgrade_check_names_the_odd_row(self) -> None:
        cluster = self.start(1)
        scratch = cluster.folder / 'scratch'
        scratch.mkdir()

        def check(program: str, *flags: str) -> str:
            done = run(program, 'upgrade', 'check', cluster.backup(), *flags, TMPDIR=str(scratch))
            self.assertEqual(list(scratch.iterdir()), [])
            return f'exit {done.returncode}\n{done.stdout}{done.stderr}'

        cluster.call('Send', value='undeliverable')
        self.assertRegex(check(cluster.build('4')), r'(?s)^exit 0.*until "mails" is empty.*people +0 +1000.*users +1000 +dropped.*MiB')
        self.assertRegex(check(sys.argv[3]), '(?s)^exit 0.*"no profile is lost" holds')
        self.assertRegex(check(cluster.build('1-index')), '(?s)^exit 1.*wrong entry for the row users.*1000 problems')
        self.assertRegex(check(cluster.build('5')), '(?s)^exit 1.*first run the release of version 4')
        for value, problem in (('throws', 'an odd profile'), ('crashes', 'has crashed')):
            cluster.call('Put', count=617, value=value)
            self.assertRegex(check(cluster.build('4')), f'(?s)^exit 1.*{problem}\n  last read: {{"table":"users","key":617}}')
        cluster.call('Put', count=617, value='never ends')
        self.assertRegex(check(cluster.build('4'), '--time-limit=500ms'), '(?s)^exit 1.*has not ended')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[4:], verbosity=2)
