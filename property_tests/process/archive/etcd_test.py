#!/usr/bin/python3
"""The archive of a real lockstepd cluster (docs/operating/archive.md).

usage: etcd_test.py LOCKSTEPD LOCKSTEP POINTS [TEST...]
"""
import gzip
import json
import random
import re
import shutil
import signal
import sys
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

from property_tests.process.archive.archive_rig import Archiver, command, free_port, now_text, requests_of, wait_until
from property_tests.process.archive.etcd_case import LOCKSTEP, LOCKSTEPD, ArchiveCase, call, encoded, state_of
from property_tests.support.etcdctl import etcdctl, retry_etcdctl
from property_tests.support.forms import slow
from property_tests.support.member import Member

POINTS = int(sys.argv[3])


class PointsTest(ArchiveCase):
    def write_at_random(self, url: str, chance: random.Random, number: int) -> None:
        key = encoded(f'key{chance.randrange(40)}')
        choice = chance.randrange(10)
        if choice == 0:
            call(url, 'kv/deleterange', key=key, range_end=encoded('key3'))
        elif choice == 1:
            call(url, 'kv/put', key=key, lease=call(url, 'lease/grant', TTL=chance.choice([2, 3, 500]))['ID'])
        elif choice == 2:
            revision = int(call(url, 'kv/put', key=key)['header']['revision'])
            call(url, 'kv/compaction', revision=revision)
        elif choice == 3:
            users = call(url, 'auth/user/list').get('users', [])
            call(url, 'auth/user/add', name=f'user{number}', password='secret')
            if users:
                call(url, chance.choice(['auth/user/delete', 'auth/user/grant']), name=users[0], user=users[0], role='root')
        else:
            call(url, 'kv/put', key=key, value=encoded('v' * chance.randrange(2000)))

    def record_point(self, url: str) -> tuple[int, dict[str, Any]]:
        """A lease may expire at any time, so it reads until no entry has come in between."""
        def attempt() -> tuple[int, dict[str, Any]] | None:
            before = call(url, 'maintenance/status')['raftAppliedIndex']
            state = state_of(url)
            return (int(before), state) if call(url, 'maintenance/status')['raftAppliedIndex'] == before else None
        point: tuple[int, dict[str, Any]] = wait_until(attempt, 'a quiet moment')
        return point

    def test_random_points_equal_the_states_that_the_cluster_had(self) -> None:
        cluster = self.start(3)
        archiver = self.follow(cluster.endpoints, '--file-time=1s', '--base-interval=4s')
        chance = random.Random(POINTS)
        points: list[tuple[int, dict[str, Any]]] = []

        def work(count: int) -> None:
            retry_etcdctl(cluster.endpoints, 'put', 'ready', 'yes')
            url = cluster.client_url(cluster.leader())
            for _ in range(count):
                for number in range(5):
                    self.write_at_random(url, chance, 5 * len(points) + number)
                points.append(self.record_point(url))

        def wait_for_expiry() -> None:
            url = cluster.client_url(cluster.leader())
            lease = call(url, 'lease/grant', TTL=1)['ID']
            call(url, 'kv/put', key=encoded('short'), lease=lease)
            wait_until(lambda: lease not in state_of(url)['leases'], 'the lease to expire')

        def kill_leader() -> None:
            leader = cluster.leader()
            cluster.kill(leader)
            cluster.start_all(leader)

        def kill_archiver() -> None:
            archiver.process.stop(signal.SIGKILL)
            work(1)
            archiver.start()

        def add_member() -> None:
            cluster.expect('m3')
            retry_etcdctl(','.join(cluster.endpoints.split(',')[:3]), 'member', 'add', 'm3', '--peer-urls', cluster.peer_url('m3'))
            cluster.join('m3')
            cluster.wait_until_serving('m3')

        events: list[Callable[[], None]] = [kill_leader, wait_for_expiry, kill_archiver, kill_leader, add_member]
        for event in events:
            work(POINTS // 2)
            event()
        work(POINTS // 2)
        archiver.finish()

        self.assertIn('The state equals the members', command(LOCKSTEP, 'archive', 'verify', self.archive))
        self.assertGreater(len(list(self.archive.glob('base-*'))), 1)
        for number, (index, state) in enumerate(chance.sample(points, POINTS)):
            self.assertEqual(self.restored_state('--index', index), state, f'at index {index}')
            if number % 4 == 0:
                self.assertIn(f', revision {state["revision"]}.', self.restore('--revision', state['revision']))
        print(f'{POINTS} of {len(points)} recorded points were restored, and are equal')


class OperatorTest(ArchiveCase):
    def test_a_deletion_is_found_and_undone(self) -> None:
        cluster = self.start(1)
        url = cluster.client_url('m0')
        for words in ('user add root:secret', 'user grant-role root root', 'user add ann:hidden', 'auth enable'):
            etcdctl(url, *words.split())
        for flags in ((), ('--user=ann:hidden',), ('--user=root:wrong',)):
            refusal = command(LOCKSTEP, 'archive', 'follow', self.archive, '--endpoints', url, *flags, code=1)
            self.assertRegex(refusal, "needs an administrator's|cannot log in as root")
        archiver = self.follow(url, '--user=root:secret')
        for words in ('put /a/1 confidential', 'put /b/1 two', 'user add bob:hidden'):
            etcdctl(url, '--user=root:secret', *words.split())
        archiver.catch_up()
        before = now_text()
        archiver.catch_up()
        etcdctl(url, '--user=root:secret', 'del', '--prefix', '/')
        archiver.catch_up()

        # The archiver still runs, so all this is in its open file.
        found = requests_of(LOCKSTEP, self.archive, '--prefix=/a/', '--caller=root')
        self.assertEqual([one['request'] for one in found], ['put "/a/1" (12 bytes)', 'delete "/" to "0"'])
        self.assertEqual(requests_of(LOCKSTEP, self.archive, '--since', before, '--method=deleterange'), found[1:])
        self.assertEqual(requests_of(LOCKSTEP, self.archive, '--until', before, '--prefix=/a/'), found[:1])
        self.assertEqual(requests_of(LOCKSTEP, self.archive, '--caller=ann'), [])
        values = command(LOCKSTEP, 'archive', 'list', self.archive, '--values')
        self.assertIn('"confidential"', values)
        self.assertRegex(values, r'(?m)  root  \w+ "bob"$')
        for point in (('--index', found[1]['index'] - 1), ('--time', before), ('--revision', 3)):
            self.assertIn(', revision 3.', self.restore(*point))
            self.assertEqual(json.loads(command(LOCKSTEP, 'snapshot', 'status', self.backup, '-w', 'json'))['totalKey'], 2)
        self.assertIn('has no later entry', self.restore('--revision', 99, code=1))
        self.assertIn('does not show what was committed', self.restore('--time', '2100-01-01 00:00:00+01:00', code=1))
        self.assertIn('no readable log from before', self.restore('--time', '2001-01-01T00:00:00Z', code=1))
        self.assertIn('a time with its zone', self.restore('--time', '2026-03-01 12:00:00', code=2))
        self.assertEqual({path.stat().st_mode & 0o077 for path in (self.archive, *self.archive.iterdir())}, {0})

    def test_a_time_within_an_outage_of_the_archiver_is_refused(self) -> None:
        url = self.start(1).client_url('m0')
        archiver = self.follow(url)
        archiver.finish()
        etcdctl(url, 'put', 'a', '1')
        lease = call(url, 'lease/grant', TTL=2)['ID']
        wait_until(lambda: lease not in state_of(url)['leases'], 'two seconds to pass')
        within = now_text()
        etcdctl(url, 'put', 'a', '2')
        archiver.start()
        archiver.finish()
        self.assertRegex(self.restore('--time', within, code=1), r'is ambiguous: .*\(revision 1\) up to .*\(revision 3\)')

    def test_mistakes_at_the_start_are_explained(self) -> None:
        follow = (LOCKSTEP, 'archive', 'follow', self.archive, '--endpoints')
        with Member(LOCKSTEPD, str(self.folder / 'closed')) as member:
            self.assertIn('--enable-log-api', command(*follow, member.client_url, code=1))
        self.assertIn('has no file of an archive', command(LOCKSTEP, 'archive', 'status', self.archive, code=1))
        url = self.start(1).client_url('m0')
        archiver = self.follow(url)
        self.assertIn('another process', command(*follow, url, code=1))
        archiver.finish()
        with Member(LOCKSTEPD, str(self.folder / 'other'), ['--enable-log-api']) as member:
            self.assertIn('use a new directory', command(*follow, member.client_url, code=1))

    def test_a_restored_cluster_gets_a_new_history(self) -> None:
        cluster = self.start(1)
        url = cluster.client_url('m0')
        archiver = self.follow(url)
        etcdctl(url, 'put', 'a', '1')
        etcdctl(url, 'put', 'a', '2')
        archiver.catch_up()
        self.restore('--revision', 2)
        cluster.kill('m0')
        shutil.rmtree(self.folder / 'm0')
        peer = cluster.peer_url('m0')
        command(LOCKSTEP, 'snapshot', 'restore', self.backup, '--data-dir', self.folder / 'm0', '--name=m0', f'--initial-cluster=m0={peer}',
                f'--initial-advertise-peer-urls={peer}', '--initial-cluster-token=test', '--bump-revision=1000', '--mark-compacted')
        cluster.start_all()
        wait_until(lambda: archiver.metric('history') == 2, 'a new history', details=archiver.process.output)
        archiver.finish()
        self.assertIn(', revision 1002.', self.restore('--latest'))
        self.assertIn(', revision 3.', self.restore('--latest', '--history', 1))

    @slow
    def test_a_gap_is_recorded(self) -> None:
        url = self.start(1).client_url('m0')
        archiver = self.follow(url)
        etcdctl(url, 'put', 'a', '1')
        archiver.finish()
        command(LOCKSTEP, 'bench', 'put', '--endpoint', url, '--clients=50', '--operations=8000')

        def has_dropped_entries() -> bool:
            # A member without peers keeps the last 5000 entries that are in its store.
            shutil.copytree(self.archive, probe := self.folder / f'probe{free_port()}')
            with Archiver(LOCKSTEP, probe, url) as other:
                other.catch_up()
                return other.metric('gaps_total') == 1
        wait_until(has_dropped_entries, 'the member to drop entries', interval=1)
        archiver.start()
        etcdctl(url, 'put', 'a', '2')
        archiver.finish()
        self.assertIn('the archive has a gap', command(LOCKSTEP, 'archive', 'verify', self.archive))
        self.assertRegex(self.restore('--revision', 100, code=1), r'has a gap.*\(revision 2\), and the first one after it is --rev')
        self.assertEqual(self.restored_state('--latest'), state_of(url))


class DamageTest(ArchiveCase):
    def fill(self, directory: Path) -> list[Path]:
        """Makes an archive with three log files, and returns those."""
        with Member(LOCKSTEPD, str(directory) + '.data', ['--enable-log-api']) as member:
            for number in range(3):
                with Archiver(LOCKSTEP, directory, member.client_url) as archiver:
                    archiver.catch_up()
                    for _ in range(2):
                        etcdctl(member.client_url, 'put', f'key{number}', 'line\n' * 100)
                        archiver.catch_up()
                    archiver.finish()
        return sorted(directory.glob('log-*'))

    def test_a_bad_file_is_named_with_the_last_restorable_point(self) -> None:
        first, middle, last = self.fill(self.archive)
        foreign = self.fill(self.folder / 'other')[1].read_bytes()
        good = middle.read_bytes()
        before = int(first.name.split('-')[3])
        changes: dict[str, tuple[bytes | None, int]] = {
            'is missing': (None, before),
            'is truncated: it ends after 0 bytes': (b'', before),
            'is truncated: it ends after': (good[:good.rindex(b'key1')], before + 1),
            'is truncated, or is damaged at its end': (good + b'\n', before + 2),
            'has a wrong checksum': (good[:good.rindex(b'key1')] + b'K' + good[good.rindex(b'key1') + 1:], before + 1),
            'has the content of another': (foreign, before),
            'has the content of another file': (last.read_bytes(), before),
            'converted as text': (good.replace(b'\n', b'\r\n'), before),
            'was compressed': (gzip.compress(good), before),
            'has format version 2': (good[:17] + b'\2' + good[18:], before),
        }
        for problem, (content, point) in changes.items():
            with self.subTest(problem):
                middle.unlink() if content is None else middle.write_bytes(content)
                for output in (self.restore('--latest', code=1), command(LOCKSTEP, 'archive', 'verify', self.archive, code=1)):
                    self.assertRegex(output, f'{middle.name} .*{re.escape(problem)}.*can be restored is --index {point}\\b')
                self.restore('--index', point)
                self.assertIn(middle.name, command(LOCKSTEP, 'archive', 'list', self.archive, code=1))
        middle.write_bytes(good)
        for name in ('.DS_Store', middle.name + ' (1)', middle.name + '.partial'):
            (self.archive / name).write_bytes(b'other')
        self.assertIn(', revision 7.', self.restore('--latest'))
        base = next(self.archive.glob('base-*'))
        base.write_bytes(base.read_bytes()[:-1])
        self.assertRegex(self.restore('--latest', code=1), f'{base.name} is truncated.*no point of this history can be restored')
        base.unlink()
        self.assertIn(f'no sound base ({base.name[:-14]}*) precedes', self.restore('--latest', code=1))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[4:])
