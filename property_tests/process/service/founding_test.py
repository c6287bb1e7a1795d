#!/usr/bin/python3
"""Real members of the job queue, with default settings: founding, the loss of a majority's data, and the ways back.

usage: founding_test.py QUEUED LOCKSTEP [TEST...]
"""
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from property_tests.process.service.rig import ServiceCluster, run, wait_until

QUEUED, LOCKSTEP = (str(Path(argument).resolve()) for argument in sys.argv[1:3])
WAITING = 'run `lockstep found'


class FoundingTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cluster = ServiceCluster(QUEUED, str(self.folder), 3, flags=['--heartbeat-interval=30', '--election-timeout=300'])
        self.cluster.awaits_founding = False
        self.enterContext(self.cluster)

    def tool(self, name: str, *words: str | Path) -> subprocess.CompletedProcess[str]:
        return run(LOCKSTEP, *words, '--endpoints', self.cluster.admin_endpoint(name))

    def put(self, name: str) -> int:
        return int(self.cluster.post(name, '/jobs.Queue/Put', {})['id'])

    def found(self) -> None:
        self.assertEqual(self.tool('m1', 'found').stdout, 'Founded a cluster of 3 members.\n')
        self.cluster.wait_until_ready()

    def check_refuses_founding(self, name: str, reason: str) -> None:
        done = self.tool(name, 'found', '--command-timeout=1s')
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, f'nothing was founded: .*{reason}')

    def stop_and_empty(self, *names: str) -> None:
        for name in self.cluster.names:
            self.cluster.kill(name)
        for name in names:
            shutil.rmtree(self.folder / name)

    def start_waiting(self, *names: str) -> None:
        for name in names:
            self.cluster.start(name)
        for name in names:
            self.cluster.processes[name].wait_for_log(WAITING)

    def restore(self, name: str) -> None:
        members = ','.join(f'{one}={self.cluster.peer_url(one)}' for one in self.cluster.names)
        subprocess.run([LOCKSTEP, 'snapshot', 'restore', self.folder / 'backup', '--name', name, '--data-dir', self.folder / name,
                        '--initial-cluster', members, '--initial-cluster-token=test', '--initial-advertise-peer-urls',
                        self.cluster.peer_url(name)], check=True, capture_output=True)
        self.cluster.start(name)

    def check_holds_until_released(self, name: str) -> None:
        held = 'lockstep_service_unfinished_work{kind="held"'
        self.assertEqual(self.cluster.metric(name, held), 1)
        self.assertIn('`lockstep snapshot release`', self.tool(name, 'status').stdout)
        self.assertEqual(self.tool(name, 'snapshot', 'release').returncode, 0)
        self.assertEqual(self.cluster.metric(name, held), 0)

    def test_a_new_cluster_says_what_it_waits_for_and_is_founded_once(self) -> None:
        self.cluster.processes['m0'].wait_for_log(WAITING)
        self.assertIn(WAITING, run(*self.cluster.curl('m0', '/jobs.Queue/Put', {})).stdout)
        # On a busy machine the tool may need more than that second to connect.
        wait_until(lambda: WAITING in self.tool('m0', 'member', 'list', '--command-timeout=1s').stderr, 'the advice for a read')
        wait_until(lambda: WAITING in self.tool('m0', 'snapshot', 'release', '--command-timeout=1s').stderr, 'the advice for a change')
        self.assertIn('If the cluster is new, start all members', run(LOCKSTEP, 'doctor', '--endpoints', self.cluster.endpoints).stdout)
        self.assertEqual(run(LOCKSTEP, 'found', '--endpoints', self.cluster.endpoints).returncode, 2)
        self.found()
        self.put('m0')
        self.check_refuses_founding('m2', 'already belongs to a cluster')

    def test_an_empty_majority_waits_and_the_survivor_repeats_no_id(self) -> None:
        self.found()
        self.put('m2')
        self.cluster.kill('m2')
        lost_id = max(self.put('m0') for _ in range(3))
        self.stop_and_empty('m0', 'm1')
        self.start_waiting('m0', 'm1')
        self.check_refuses_founding('m0', f'127.0.0.1:{self.cluster.peer_ports["m2"]}')

        self.cluster.flags.append('--force-new-cluster')
        self.cluster.start_all('m2')
        self.assertEqual(self.cluster.post('m2', '/jobs.Queue/Size', {})['ready'], '1')
        self.assertGreater(self.put('m2'), lost_id)
        self.check_holds_until_released('m2')
        wait_until(lambda: sorted(self.cluster.dead()) == ['m0', 'm1'], 'the empty members to be refused')

        self.cluster.kill('m2')
        self.cluster.start('m2')
        self.cluster.processes['m2'].wait(60)
        self.assertIn('the previous start already had --force-new-cluster', self.cluster.last_words('m2'))
        self.cluster.flags.pop()
        self.cluster.start_all('m2')

    def test_a_forced_start_that_is_interrupted_still_resumes(self) -> None:
        self.found()
        used_id = self.put('m0')
        self.stop_and_empty('m1', 'm2')
        self.cluster.flags.append('--force-new-cluster')
        self.cluster.start('m1')
        self.assertEqual(self.cluster.processes['m1'].wait(60), 1)
        self.assertIn('this data directory has none', self.cluster.last_words('m1'))
        self.cluster.start('m0')
        self.cluster.processes['m0'].wait_for_log('restarting local member')
        self.cluster.kill('m0')
        self.cluster.flags.pop()
        self.cluster.start_all('m0')
        self.assertGreater(self.put('m0'), used_id + 10**15)
        self.check_holds_until_released('m0')

    def test_empty_members_wait_for_a_restored_majority_and_two_restores_repeat_no_id(self) -> None:
        self.found()
        self.put('m0')
        self.assertEqual(self.tool('m0', 'snapshot', 'save', self.folder / 'backup').returncode, 0)
        used_id = self.put('m0')
        for _ in range(2):
            self.stop_and_empty(*self.cluster.names)
            self.restore('m0')
            self.start_waiting('m1', 'm2')
            self.check_refuses_founding('m1', 'has data')

            self.cluster.kill('m1')
            shutil.rmtree(self.folder / 'm1')
            self.restore('m1')
            self.cluster.wait_until_ready()
            self.assertEqual(self.cluster.post('m2', '/jobs.Queue/Size', {})['ready'], '1')
            self.assertTrue(used_id < (used_id := self.put('m2')) < 2**53)
            self.check_holds_until_released('m2')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
