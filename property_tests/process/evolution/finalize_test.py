#!/usr/bin/python3
"""An operator rolls an upgrade back from all members, and then upgrades again and finalizes.

usage: finalize_test.py PROFILESD LOCKSTEP [TEST...]
"""
import json
import sys
import tempfile
import unittest
from typing import Any

from property_tests.process.evolution.profiles_cluster import LOCKSTEP, ProfilesCluster, run, wait_until


class FinalizeTest(unittest.TestCase):
    def setUp(self) -> None:
        directory = self.enterContext(tempfile.TemporaryDirectory())
        self.cluster = self.enterContext(ProfilesCluster(directory, 3))
        self.cluster.wait_for_version(1)

    def tool(self, *words: str) -> Any:
        return run(LOCKSTEP, *words, '--endpoints', self.cluster.admin_endpoint('m1'))

    def test_all_members_roll_back_until_the_upgrade_is_finalized(self) -> None:
        cluster = self.cluster
        self.assertIn('No upgrade is pending.', self.tool('upgrade', 'status').stdout)
        cluster.deploy('3', 'm0')
        refused = self.tool('upgrade', 'finalize')
        self.assertEqual(refused.returncode, 1)
        self.assertRegex(refused.stderr, 'm[12] runs another build')

        cluster.deploy('3', 'm1', 'm2')
        cluster.call('Put', count=7, value='written by version 3')
        status = self.tool('upgrade', 'status').stdout
        self.assertIn("will raise the service's version from 1 to 3", status)
        self.assertIn('It waits for `lockstep upgrade finalize`', status)
        self.assertIn('An upgrade is not finalized', self.tool('doctor').stdout)
        self.assertIn('An upgrade waits for `lockstep upgrade finalize`', self.tool('status').stdout)
        self.assertIn('permission denied', run(LOCKSTEP, 'upgrade', 'finalize', '--endpoints', cluster.endpoints).stderr)
        cluster.processes['m2'].stop()
        self.assertIn('nothing was finalized, because m2 does not respond', self.tool('upgrade', 'finalize').stderr)

        cluster.deploy('1', 'm2', 'm1', 'm0')
        self.assertEqual(cluster.call('Get', count=7)['value'], 'written by version 3')

        cluster.deploy('3')
        finalized = self.tool('upgrade', 'finalize')
        self.assertEqual(finalized.returncode, 0, finalized.stderr)
        cluster.wait_for_version(3)
        self.assertEqual(cluster.call('Get', count=7)['value'], 'written by version 3')
        self.assertFalse(json.loads(self.tool('upgrade', 'status', '--json').stdout)['is_pending'])
        self.assertIn('run a later build', cluster.refusal('m0', '1'))

    def test_an_operator_lets_the_next_version_begin_despite_a_task(self) -> None:
        cluster = self.cluster
        cluster.call('Put', count=7, value='never ends')
        cluster.deploy('3')
        self.assertIn('follows the work', self.tool('upgrade', 'finalize').stdout)
        wait_until(lambda: 'waits for the tasks copies' in self.tool('doctor').stdout, 'the wait')
        self.assertEqual(self.tool('upgrade', 'ignore-tasks', 'copies').returncode, 2)
        self.assertIn('no version waits', self.tool('upgrade', 'ignore-tasks', 'others', '--accept-data-loss').stderr)
        self.assertEqual(self.tool('upgrade', 'ignore-tasks', 'copies', '--accept-data-loss').returncode, 0)
        wait_until(lambda: 'waits for the tasks copies' not in self.tool('doctor').stdout, 'the end of the wait')
        self.assertIn('waits until users can be dropped', self.tool('doctor').stdout)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
