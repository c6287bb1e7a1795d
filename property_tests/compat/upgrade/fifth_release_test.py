#!/usr/bin/python3
"""Clusters of the release 0.5.0 are upgraded and rolled back. They lose no failed, parked or held work, and no write.

usage: fifth_release_test.py FAULTY LOCKSTEP SOURCE LOCKSTEPD [TEST...]

The old programs are built from the history of the git repository SOURCE. Without it the test is skipped.
"""
import shutil
import sys
import tempfile
import threading
import unittest
from pathlib import Path

from property_tests.compat.upgrade.releases import Writer, build_released
from property_tests.process.archive.archive_rig import Archiver, command, wait_until
from property_tests.process.crashes.supervised import FAULTY, LOCKSTEP, CrashTest, SupervisedCluster
from property_tests.support.etcdctl import run_etcdctl
from property_tests.support.member import Member, metric

SOURCE = Path(sys.argv[3]).resolve()

RELEASE = 'c1a1efbd'
RELEASED_LEVEL = 19
MANUAL = '--upgrade-finalization=manual'
BUILDS = tempfile.TemporaryDirectory()


def released(target: str) -> Path:
    return Path(build_released(SOURCE, RELEASE, Path(BUILDS.name), target))


class MixedCluster(SupervisedCluster):
    def __init__(self, directory: str, program: Path) -> None:
        super().__init__(directory, 3, '--enable-log-api')
        self.programs = dict.fromkeys(self.names, str(program))
        self.bugs = dict.fromkeys(self.names, 'null trap refusal')
        self.new_flags: list[str] = []

    def command(self, name: str) -> list[str]:
        words = [self.programs[name] if word == FAULTY else word for word in super().command(name)]
        return words + (self.new_flags if self.programs[name] == FAULTY else [])

    def deploy(self, name: str, program: object) -> None:
        self.take_down(name)
        self.programs[name] = str(program)
        self.bring_up(name)
        self.wait_until_all_serve()

    def levels(self) -> set[float]:
        return {self.metric(name, 'lockstep_feature_level') for name in self.names}

    def value_of(self, key: str) -> str:
        return str(self.call_until_answered('Get', {'key': key}).get('value', ''))


class FifthReleaseTest(CrashTest):
    def archive(self, tool: Path, name: str, cluster: MixedCluster) -> Archiver:
        archiver = self.enterContext(Archiver(str(tool), Path(self.directory, name), cluster.endpoints, '--file-time=1s'))
        archiver.catch_up()
        return archiver

    def restore_held(self, tool: Path, cluster: MixedCluster) -> None:
        backup = Path(self.directory, 'backup')
        command(tool, 'snapshot', 'save', backup, '--endpoints', cluster.client_url('m0'))
        cluster.take_down(*cluster.names)
        members = ','.join(f'{name}={cluster.peer_url(name)}' for name in cluster.names)
        for name in cluster.names:
            shutil.rmtree(Path(self.directory, name))
            command(tool, 'snapshot', 'restore', backup, '--hold', '--name', name, '--data-dir', Path(self.directory, name),
                    '--initial-cluster', members, '--initial-advertise-peer-urls', cluster.peer_url(name))
        cluster.bring_up(*cluster.names)
        cluster.wait_until_all_serve()

    def old_cluster(self, old: Path) -> MixedCluster:
        cluster: MixedCluster = self.enterContext(MixedCluster(self.directory, old))
        cluster.supervisor.start()
        self.addCleanup(cluster.supervisor.join)
        self.addCleanup(cluster.is_over.set)
        cluster.wait_until_all_serve()
        return cluster

    def test_work_survives_the_upgrade(self) -> None:
        old, old_tool = released('property_tests/crashes/faulty'), released('apps/lockstep/lockstep')
        cluster = self.old_cluster(old)

        # Two timers crash and fail. That disables their handler, so the third is parked.
        first_archiver = self.archive(old_tool, 'first', cluster)
        for count, key in enumerate(['null', 'trap'], 1):
            cluster.call_until_answered('Remind', {'key': key})
            wait_until(lambda: len(cluster.crashes().get('failed', [])) == count, 'the failed timer')
            cluster.wait_until_all_serve()
        cluster.call_until_answered('Remind', {'key': 'parked'})
        cluster.call_until_answered('Send', {'key': 'request'})
        wait_until(lambda: all(cluster.metric(name, 'lockstep_service_unfinished_work{kind="timers",name="reminders"}') == 1
                               for name in cluster.names), 'the parked timer')
        first_archiver.catch_up()
        first_archiver.finish()

        self.restore_held(old_tool, cluster)
        second_archiver = self.archive(old_tool, 'second', cluster)
        cluster.call_until_answered('Remind', {'key': 'held'})
        failed = cluster.crashes()['failed']

        cluster.bugs = dict.fromkeys(cluster.names, '')
        steps = [('m0', FAULTY), ('m1', FAULTY), ('m0', old), ('m1', old), ('m2', FAULTY), ('m1', FAULTY), ('m0', FAULTY)]
        for number, (name, program) in enumerate(steps):
            self.assertEqual(cluster.levels(), {RELEASED_LEVEL})
            cluster.deploy(name, program)
            cluster.call_until_answered('Remind', {'key': f'step{number}'})
            self.assertEqual(cluster.crashes()['failed'], failed)
        wait_until(lambda: min(cluster.levels()) > RELEASED_LEVEL and not cluster.crashes()['handlers'], 'the new level, and the handler')
        self.assertEqual((cluster.crashes()['failed'], cluster.value_of('parked')), (failed, ''))

        for words in ('snapshot release', 'crashes retry-work --all'):
            command(LOCKSTEP, *words.split(), '--endpoints', cluster.endpoints)
        done = {key: 'fired' for key in ['null', 'trap', 'parked', 'held', *(f'step{number}' for number in range(len(steps)))]}
        done['request'] = 'sent'
        wait_until(lambda: {key: cluster.value_of(key) for key in done} == done, 'all work')
        self.assert_equal_state(cluster, **done)

        second_archiver.catch_up()
        second_archiver.finish()
        for archiver in (first_archiver, second_archiver):
            self.assertIn('The state equals the members', command(FAULTY, 'archive', 'verify', archiver.directory))

    def test_the_archiver_leaves_a_diverged_member_of_that_release(self) -> None:
        cluster = self.old_cluster(released('property_tests/crashes/faulty'))
        cluster.bugs['m0'] = 'changed'
        cluster.deploy('m1', FAULTY)  # with mixed builds the leader raises the alarm, and repairs nothing
        cluster.deploy('m0', cluster.programs['m0'])
        cluster.call_until_answered('Put', {'key': 'random', 'value': 'sound'})
        archiver = self.archive(Path(LOCKSTEP), 'archive', cluster)
        wait_until(lambda: 'may differ' in command(LOCKSTEP, 'archive', 'status', archiver.directory), 'the report of the divergence')
        archiver.finish()
        backup = Path(self.directory, 'backup')
        command(FAULTY, 'archive', 'restore', archiver.directory, '--latest', '--output', backup)
        self.assertIn('"sound"', command(FAULTY, 'dump', backup, '--table=rows'))

    def test_all_members_roll_back_under_load_until_the_upgrade_is_finalized(self) -> None:
        old = released('property_tests/crashes/faulty')
        cluster = self.old_cluster(old)
        cluster.new_flags = [MANUAL]
        written: list[str] = []
        is_over = threading.Event()

        def write() -> None:
            while not is_over.is_set():
                key = f'key{len(written)}'
                if 'code' not in cluster.call_until_answered('Put', {'key': key, 'value': key}):
                    written.append(key)
        writer = threading.Thread(target=write)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(is_over.set)

        for program in (FAULTY, old, FAULTY):
            for name in cluster.names:
                cluster.deploy(name, program)
            # A new leader polls the members at once.
            cluster.deploy(cluster.leader(), program)
            count = len(written)
            wait_until(lambda: len(written) > count + 50, 'more writes')
            self.assertEqual(cluster.levels(), {RELEASED_LEVEL})

        command(LOCKSTEP, 'upgrade', 'finalize', '--endpoints', cluster.endpoints)
        self.assertGreater(min(cluster.levels()), RELEASED_LEVEL)
        is_over.set()
        writer.join()
        self.assertEqual([cluster.value_of(key) for key in written], written)

    def test_one_member_of_lockstepd_rolls_back_until_the_upgrade_is_finalized(self) -> None:
        old, new = str(released('apps/lockstepd/lockstepd')), sys.argv[4]
        member = Member(old, str(Path(self.directory, 'data')))
        writer = Writer(member.client_url)
        self.addCleanup(writer.stop)
        for program in old, new, old, new:
            member.program, member.flags = program, [MANUAL] if program == new else []
            with member:
                count = len(writer.acknowledged)
                wait_until(lambda: len(writer.acknowledged) > count + 20, 'more writes')
                self.assertEqual(metric(member.client_url, 'lockstep_feature_level'), RELEASED_LEVEL)

        with member:
            command(LOCKSTEP, 'upgrade', 'finalize', '--endpoints', member.client_url)
            self.assertGreater(metric(member.client_url, 'lockstep_feature_level'), RELEASED_LEVEL)
            writer.stop()
            keys = set(run_etcdctl(member.client_url, 'get', 'n', '--prefix', '--keys-only').stdout.split())
            self.assertLessEqual({f'n{number}' for number in writer.acknowledged}, keys)


if __name__ == '__main__':
    with BUILDS:
        unittest.main(argv=sys.argv[:1] + sys.argv[5:], verbosity=2)
