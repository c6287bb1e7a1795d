"""`lockstep sim --sweep` aims faults after its first round, and makes the same runs with any number of jobs.

usage: sweep_test.py LOCKSTEP
"""
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

LOCKSTEP = sys.argv.pop(1)


class Sweep(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def search(self, *flags: str) -> Any:
        return json.loads(subprocess.check_output([LOCKSTEP, 'sim', '--scenario', 'cluster', '--json', '--all-traces', '--traces',
                                                   self.folder, *flags]))

    def test_the_runs_follow_from_the_first_seed_and_replay(self) -> None:
        sweep = self.search('--sweep', '--seeds', '1..24', '--jobs', '2')
        self.assertEqual((sweep['runs'], sweep['varied']), (24, 7))
        digests = {run['seed']: run['digest'] for run in sweep['passed']}
        guided = self.search('--guided', '--seeds', '1..20', '--jobs', '3')
        self.assertLess({run['seed']: run['digest'] for run in guided['passed']}.items(), digests.items())

        trace = Path(self.folder, 'cluster-sweep-1-20.trace.json')
        self.assertEqual(json.loads(subprocess.check_output([LOCKSTEP, 'replay', '--json', trace]))['digest'], digests[20])
        plan = json.loads(trace.read_text(encoding='utf-8'))
        self.assertIn('aim', plan['actions'].pop(0))
        trace.write_text(json.dumps(plan), encoding='utf-8')
        self.assertEqual(json.loads(subprocess.check_output([LOCKSTEP, 'replay', '--json', trace]))['digest'], digests[plan['seed']])
        self.assertNotEqual(digests[20], digests[plan['seed']])


if __name__ == '__main__':
    unittest.main()
