#!/usr/bin/python3
"""The archive of a service that is not finalized yet, so that every member still runs its handlers.

usage: before_switch_test.py PAYMENTSD LOCKSTEP [TEST...]

A new or restored cluster begins at the newest feature level. So these grow from the data directory of one member, which the paymentsd of
2f2f7b1f has founded and then stopped, without any payment.
"""
import re
import signal
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

from property_tests.compat.upgrade.payments import RELEASED_LEVEL, PaymentsCluster, payments_in
from property_tests.process.archive.archive_rig import Archiver, command, requests_of, wait_until
from property_tests.support.forms import slow

PAYMENTSD, LOCKSTEP = (Path(argument).resolve() for argument in sys.argv[1:3])
RELEASED_MEMBER = Path(__file__).with_name('paymentsd-2f2f7b1f.tar.xz')


class BeforeSwitchTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.archive, self.backup = self.folder / 'archive', self.folder / 'backup'

    def start(self, size: int, *flags: str, first_variables: tuple[str, ...] = ()) -> PaymentsCluster:
        with tarfile.open(RELEASED_MEMBER) as packed:
            packed.extractall(self.folder)
        cluster = PaymentsCluster(PAYMENTSD, self.folder, *first_variables, size=1)
        cluster.flags += flags
        self.enterContext(cluster).wait_until_ready()
        command(LOCKSTEP, 'member', 'update', 'm0', '--peer-urls', cluster.peer_url('m0'), '--endpoints', cluster.endpoints)
        cluster.variables = ()
        while len(cluster.names) < size:
            cluster.add_member(LOCKSTEP)
        self.assertEqual(cluster.levels(), {RELEASED_LEVEL})
        return cluster

    def follow(self, cluster: PaymentsCluster) -> Archiver:
        archiver = self.enterContext(Archiver(str(LOCKSTEP), self.archive, cluster.endpoints))
        archiver.catch_up()
        return archiver

    def test_only_the_entries_before_the_switch_need_the_build_of_their_time(self) -> None:
        cluster = self.start(1)
        archiver = self.follow(cluster)
        self.assertEqual(cluster.pay('m0', 'before'), '')
        command(LOCKSTEP, 'upgrade', 'finalize', '--endpoints', cluster.endpoints, '--command-timeout=60s')
        wait_until(lambda: len(list(self.archive.glob('base-*'))) == 2, 'a base after the switch')
        self.assertEqual(cluster.pay('m0', 'after'), '')
        archiver.finish()

        before, after = requests_of(PAYMENTSD, self.archive, '--changes')
        self.assertEqual((before['changes'], after['changes'][0]), (None, {'table': 'payments', 'key': 'after'}))
        command(PAYMENTSD, 'archive', 'restore', self.archive, '--latest', '-o', self.backup, PAYMENTS_FIXED='1')
        self.assertEqual([payment['fee'] for payment in payments_in(PAYMENTSD, self.backup).values()], [1, 1])
        self.assertIn('use the build that the members ran',
                      command(PAYMENTSD, 'archive', 'verify', self.archive, code=1, PAYMENTS_FIXED='1'))

        # The variable makes the same file behave like another build.
        unfixed = self.folder / 'unfixed build'
        unfixed.write_text(f'#!/bin/sh\nexec env -u PAYMENTS_FIXED "{PAYMENTSD}" "$@"\n', encoding='utf-8')
        unfixed.chmod(0o700)
        rehearse = (PAYMENTSD, 'archive', 'rehearse', self.archive)
        self.assertRegex(command(*rehearse, '--against', unfixed), "^This build gives the members' changes and responses for all")
        self.assertRegex(command(*rehearse, '--against', unfixed, code=3, PAYMENTS_FIXED='1'),
                         f'^entry {before["index"]}, Pay .*\n  the members: .*"fee":1.*\n  this build:  .*"fee":2(.*\n)*.*has stopped at')
        self.assertIn('use the build that the members ran', command(*rehearse, '--against', PAYMENTSD, code=1, PAYMENTS_FIXED='1'))
        self.assertRegex(command(*rehearse, '--against', self.folder / 'none', code=1), '--against must name the build.*\n.*not found')

        [later_base] = re.findall(r'has no outcome.*--against PROGRAM.*--from (\d+)', command(*rehearse, code=1))
        output = command(*rehearse, '--from', later_base, code=3, PAYMENTS_FIXED='1')
        self.assertEqual(re.findall(r'(?m)^entry (\d+)', output), [str(after['index'])])

    def test_a_crash_after_the_point_does_not_lose_the_backup(self) -> None:
        cluster = self.start(1)
        archiver = self.follow(cluster)
        archiver.finish()  # so no hash lies between the two writes
        self.assertEqual([cluster.pay('m0', payment) for payment in ('first', 'second')], ['', ''])
        archiver.start()
        archiver.finish()
        index = requests_of(PAYMENTSD, self.archive)[0]['index']
        output = command('prlimit', '--core=0', PAYMENTSD, 'archive', 'restore', self.archive, '-o', self.backup, '--index', index,
                         code=-signal.SIGABRT, PAYMENTS_CRASH='second', TMPDIR=str(self.folder))
        self.assertIn('is complete but unconfirmed', output)
        self.assertEqual(list(payments_in(PAYMENTSD, self.backup)), ['first'])

    def diverge(self, *flags: str) -> PaymentsCluster:
        """Returns a cluster whose first member has another row than the others."""
        cluster = self.start(3, *flags, first_variables=('PAYMENTS_FIXED=1',))
        self.assertEqual(cluster.pay('m1', 'disputed'), '')
        return cluster

    @slow
    def test_the_archiver_replaces_the_base_of_a_member_that_repairs_itself(self) -> None:
        archiver = self.follow(self.diverge())
        wait_until(lambda: 'may differ' in command(LOCKSTEP, 'archive', 'status', self.archive), 'the report of the divergence')
        archiver.finish()
        self.assertIn("has reached a state with a member's hash",
                      command(PAYMENTSD, 'archive', 'restore', self.archive, '--latest', '-o', self.backup))
        self.assertEqual(payments_in(PAYMENTSD, self.backup)['disputed']['fee'], 1)

    @slow
    def test_a_corrupt_member_gives_a_backup_only_to_an_operator_who_insists(self) -> None:
        cluster = self.diverge('--self-repair=off')
        wait_until(lambda: 'CORRUPT' in cluster.pay('m0', 'disputed'), 'the alarm')
        save = (LOCKSTEP, 'snapshot', 'save', self.backup, '--endpoints', cluster.admin_endpoint('m0'))
        restore = (LOCKSTEP, 'snapshot', 'restore', self.backup, '--data-dir', self.folder / 'restored')
        self.assertIn('--allow-corrupt', command(*save, code=5))
        self.assertIn('Warning: the backup was saved during the CORRUPT alarm', command(*save, '--allow-corrupt'))
        self.assertIn('Warning: the backup was saved during the CORRUPT alarm', command(LOCKSTEP, 'snapshot', 'status', self.backup))
        self.assertIn('--allow-corrupt', command(*restore, code=1))
        command(*restore, '--allow-corrupt')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
