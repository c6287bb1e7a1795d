#!/usr/bin/python3
"""Each bug that plant.py plants in the queue, the bank or the orders is found by the expected oracle, and shrunk to a few operations.

usage: service_bugs_test.py PLANTED_SIM [TEST...]
"""
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAM = Path(sys.argv[1]).resolve()
OPERATIONS_MAX = 10
# The oracle that must find each bug, and whether it needs the user's model or predicates.
BUGS = {
    'timer-stays': ('handlers', False),
    'one-timer': ('model', True),
    'timer-from-zero': ('model', True),
    'waits-for-time': ('waiting calls', False),
    'late-ack': ('model', True),
    'bank-reopen': ('invariants', True),
    'id-in-memory': ('determinism', False),
    'random-jitter': ('determinism', False),
    'bank-clock': ('determinism', False),
    'bank-cache': ('determinism', False),
    'bank-oneself': ('invariants', True),
    'bank-overdraft': ('invariants', True),
    'orders-no-key': ('fakes', False),
    'orders-declined-for-ever': ('eventually', True),
    'orders-changes-copy': ('eventually', True),
    'orders-event-behind-cursor': ('streams', False),
    'orders-endless-task': ('tasks', False),
    'orders-index-too-early': ('handlers', False),
}


def run(bug: str, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
    variables = {'LOCKSTEP_BUG': bug, 'LOCKSTEP_CHECKS': 'all' if BUGS[bug][1] else 'none', 'RC_PARAMS': 'seed=1'}
    return subprocess.run([PROGRAM, *arguments], env=os.environ | variables, capture_output=True, text=True, check=False)


class PropertyTest(unittest.TestCase):
    def test_each_bug_has_a_short_counterexample(self) -> None:
        for bug, (oracle, _) in BUGS.items():
            with self.subTest(bug):
                text = run(bug, 'property').stdout
                self.assertTrue(text.startswith(oracle + ': '), text)
                self.assertIn(text.count(', client '), range(1, OPERATIONS_MAX + 1), text)


class SimulationTest(unittest.TestCase):
    def test_each_bug_is_found_and_shrunk(self) -> None:
        for bug, (oracle, _) in BUGS.items():
            with self.subTest(bug), tempfile.TemporaryDirectory() as folder:
                summary = json.loads(run(bug, 'sim', '--seeds', '1..100', '--stop-at-failure', '--traces', folder, '--json').stdout)
                self.assertEqual([failure['oracle'] for failure in summary['failures']], [oracle], summary['failures'])
                small = Path(folder, 'small.json')
                self.assertEqual(run(bug, 'shrink', summary['failures'][0]['trace'], '-o', small).returncode, 0)
                trace = json.loads(small.read_text(encoding='utf-8'))
                print(f'{bug}: {oracle}, {summary["cpu_seconds"]:.1f} CPU-s, {len(trace["operations"])} operations', flush=True)
                self.assertLessEqual(len(trace['operations']), OPERATIONS_MAX)
                self.assertIn(f'replayed: safety ({oracle})', run(bug, 'replay', small).stdout)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
