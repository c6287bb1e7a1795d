#!/usr/bin/python3
"""Accidents of an archive and of its cluster, after which a restore must not guess. The simulator has the archiver's jumping clock.

usage: accidents_test.py LOCKSTEPD LOCKSTEP [TEST...]
"""
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from property_tests.process.archive.archive_rig import Archiver, ServerProcess, command, now_text, requests_of, wait_until
from property_tests.process.archive.etcd_case import LOCKSTEP, LOCKSTEPD, ArchiveCase, state_of
from property_tests.support.etcdctl import etcdctl, retry_etcdctl
from property_tests.support.forms import slow
from property_tests.support.member import Member


class AccidentsTest(ArchiveCase):
    def test_a_history_that_began_empty_is_not_taken_for_the_latest(self) -> None:
        cluster = self.start(1)
        etcdctl(cluster.endpoints, 'put', 'a', '1')
        archiver = self.follow(cluster.endpoints)
        quiet_time = now_text()
        archiver.catch_up()
        cluster.kill('m0')
        shutil.rmtree(self.folder / 'm0')
        cluster.start_all()
        wait_until(lambda: archiver.metric('history') >= 2, 'a new history')
        archiver.finish()
        self.assertRegex(self.restore('--latest', code=1), '(?s)began empty.*--history.*\n  1 .*\n  2 ')
        self.assertIn('began empty', command(LOCKSTEP, 'archive', 'verify', self.archive, code=1))
        status = command(LOCKSTEP, 'archive', 'status', self.archive)
        named = re.findall(r'never expires. To remove it, delete (base\S+) and', status)
        self.assertEqual([list(self.archive.glob(one)) for one in named], [sorted(self.archive.glob('base-*'))[:1]])
        self.assertRegex(self.restore('--latest', '--history=1'), '(?s)also has --history 2.*revision 2.*from history 1')
        self.assertIn(', revision 2.', self.restore('--time', quiet_time))

    @slow
    def test_a_history_that_began_with_an_older_disk_is_not_taken_for_the_latest(self) -> None:
        cluster = self.start(1)
        archiver = self.follow(cluster.endpoints)
        cluster.kill('m0')
        shutil.copytree(self.folder / 'm0', self.folder / 'copy')
        cluster.start_all()
        for _ in range(5):
            retry_etcdctl(cluster.endpoints, 'put', 'a', 'precious')
        archiver.catch_up()
        cluster.kill('m0')
        shutil.rmtree(self.folder / 'm0')
        (self.folder / 'copy').rename(self.folder / 'm0')
        cluster.start_all()
        wait_until(lambda: archiver.metric('history') >= 2, 'a new history')
        archiver.finish()
        self.assertRegex(self.restore('--latest', code=1), 'gone back to an earlier state.*--history')

    def test_a_bucket_keeps_the_archives_of_two_clusters_apart(self) -> None:
        states = {}
        for name in ('accident', 'restored'):
            directory = self.folder / f'{name}.archive'
            with Member(LOCKSTEPD, str(self.folder / name), ['--enable-log-api']) as member:
                etcdctl(member.client_url, 'put', name, '1')
                with Archiver(LOCKSTEP, directory, member.client_url) as archiver:
                    archiver.finish()
                states[next(directory.glob('base-*')).name.split('-')[1]] = state_of(member.client_url)
            shutil.copytree(directory, self.archive, dirs_exist_ok=True, ignore=shutil.ignore_patterns('*.part', 'LOCK'))
        self.assertEqual(len(states), 2)
        self.assertIn('several archives', self.restore('--latest', code=1))
        for history, state in states.items():
            self.assertEqual(self.restored_state('--latest', '--history', history), state)
            self.assertRegex(self.restore('--latest', '--history', history), '(?s)has no log files.*The archive ends at 2')

    def test_a_damaged_base_of_an_idle_cluster_is_replaced(self) -> None:
        url = self.start(1).client_url('m0')
        etcdctl(url, 'put', 'a', 'precious')
        archiver = self.follow(url)
        archiver.finish()
        base = next(self.archive.glob('base-*'))
        base.write_bytes(base.read_bytes().replace(b'precious', b'Precious'))
        archiver.start()
        wait_until(lambda: len(list(self.archive.glob('base-*'))) == 2, 'a new base', details=archiver.process.output)
        self.assertGreater(archiver.metric('damaged_files_total'), 0)
        archiver.finish()
        self.assertEqual(self.restored_state('--latest'), state_of(url))

    def test_the_archiver_ends_when_its_directory_is_replaced(self) -> None:
        archiver = self.follow(self.start(1).endpoints)
        self.archive.rename(self.folder / 'old')
        self.archive.mkdir()
        self.assertEqual(archiver.process.wait(60), 1)
        self.assertIn('moved, removed or replaced', archiver.process.output())

    @slow
    def test_a_standby_without_its_first_copy_gives_no_empty_backup(self) -> None:
        with Member(LOCKSTEPD, str(self.folder / 'source')) as source:
            pass
        standby = Member(LOCKSTEPD, str(self.folder / 'standby'), ['--enable-log-api', '--standby-source', source.client_url])
        self.enterContext(ServerProcess(standby.command()))
        self.follow(standby.client_url)
        self.assertIn('a standby that has not loaded', self.restore('--latest', code=1))
        self.assertIn('no data for a backup', command(LOCKSTEP, 'snapshot', 'save', self.backup, '--endpoints', standby.client_url, code=5))

    def test_a_bucket_loses_only_files_that_a_base_in_it_replaces(self) -> None:
        cluster = self.start(1)
        archiver = self.follow(cluster.endpoints, '--base-interval=1s')

        def bases_after_a_write() -> list[Path]:
            etcdctl(cluster.endpoints, 'put', 'a', '1')
            return sorted(self.archive.glob('base-*'))
        wait_until(lambda: len(bases_after_a_write()) >= 3, 'three bases')
        archiver.finish()
        bases = sorted(self.archive.glob('base-*'))
        bucket = '\r\n'.join(path.name for path in bases)

        def expired(names: str, retention: str) -> list[str]:
            words = [LOCKSTEP, 'archive', 'expired', str(self.archive), '--retention', retention]
            return subprocess.run(words, input=names, capture_output=True, text=True, check=True).stdout.split()
        self.assertEqual(expired(bucket, '1ms'), [])
        bases[0].unlink()
        self.assertEqual([expired(bucket, '1ms'), expired(bucket, '1h'), expired(bases[0].name, '1ms')], [[bases[0].name], [], []])

    def test_the_writes_of_a_standby_are_listed(self) -> None:
        source = self.enterContext(Member(LOCKSTEPD, str(self.folder / 'source')))
        etcdctl(source.client_url, 'put', 'a', '1')
        standby = self.start(1, '--standby-source', source.client_url)
        wait_until(lambda: 'a' in retry_etcdctl(standby.endpoints, 'get', 'a', '--consistency=s'), 'the copy')
        self.follow(standby.endpoints)
        etcdctl(source.client_url, 'del', 'a')
        found = wait_until(lambda: requests_of(LOCKSTEP, self.archive, '--prefix=a'), 'the deletion')
        self.assertEqual(found[-1]['request'], 'revision 3 delete "a"')

    @slow
    def test_a_member_whose_majority_has_gone_back_exits_with_advice(self) -> None:
        # The pauses must cause no election, or both sides could have the same terms.
        cluster = self.start(3, '--self-repair=off', '--election-timeout=4000')
        for name in ('m0', 'm1'):
            cluster.pause(name)
            shutil.copytree(self.folder / name, self.folder / f'{name}.copy')
            cluster.resume(name)
        for number in range(10):
            retry_etcdctl(cluster.client_url('m2'), 'put', 'a', str(number))
        cluster.kill('m0')
        cluster.kill('m1')
        cluster.processes['m2'].stop()
        for name in ('m0', 'm1'):
            shutil.rmtree(self.folder / name)
            (self.folder / f'{name}.copy').rename(self.folder / name)
        cluster.start_all('m0', 'm1')
        for number in range(15):
            retry_etcdctl(cluster.client_url('m0'), 'put', 'b', str(number))
        cluster.start('m2')
        self.assertEqual(cluster.processes['m2'].wait(60), 1)
        self.assertRegex(cluster.last_words('m2'), 'has committed other entries.*--force-new-cluster')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
