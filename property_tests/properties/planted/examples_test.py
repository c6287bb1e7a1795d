#!/usr/bin/python3
"""Each planted bug of the queue, the bank and the orders is found by the expected oracle, and shrunk to a few operations.

usage: examples_test.py PLANTED_SIM FOLDER_OF_PATCHES [TEST...]
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from property_tests.properties.planted.patch_header import header_of
from property_tests.support.forms import IS_SHORT

PROGRAM = Path(sys.argv[1]).resolve()
OPERATIONS_MAX = 10
# `Checks: none` says that the oracle needs neither the user's model nor its predicates.
BUGS = {patch.stem: header_of(patch) for patch in sorted(Path(sys.argv[2]).glob('*.patch'))}


def run(bug: str, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
    variables = {'LOCKSTEP_BUG': bug, 'LOCKSTEP_CHECKS': BUGS[bug].get('Checks', 'all'), 'RC_PARAMS': 'seed=1'}
    return subprocess.run([PROGRAM, *arguments], env=os.environ | variables, capture_output=True, text=True, check=False)


class PropertyTest(unittest.TestCase):
    def test_each_bug_has_a_short_counterexample(self) -> None:
        step = 4 if IS_SHORT else 1
        for bug, header in list(BUGS.items())[::step]:
            with self.subTest(bug):
                done = run(bug, 'property')
                text = done.stdout
                self.assertRegex(done.stderr, r'(?m)^\w[\w ]*: .*\n.*RC_PARAMS.*\nShrinking')
                self.assertTrue(text.startswith(header['Oracle'] + ': '), text)
                self.assertIn(text.count(', client '), range(1, OPERATIONS_MAX + 1), text)


class FindingsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def report(self, bug: str) -> tuple[str, str]:
        """Returns a failing trace, and its report as text."""
        done = run(bug, 'sim', '--scenario', 'single', '--seeds', '1..50', '--stop-at-failure', '--traces', self.folder, '--json')
        trace = json.loads(done.stdout)['failures'][0]['trace']
        return trace, run(bug, 'report', trace, '-o', self.folder / 'page.html').stdout

    def test_a_report_has_calls_rows_deliveries_and_their_faults(self) -> None:
        self.report('orders-no-key')
        page = (self.folder / 'page.html').read_text(encoding='utf-8')
        steps = '\n'.join(f'{step[1]} {step[2]}' for step in json.loads(re.findall(r'id="story">(.*)</script>', page)[0])['service_steps'])
        self.assertRegex(steps, r'entry \d+: Place \{cents: \d+\} by "customer\d" -> .*orders\[\d+\] = ')
        self.assertRegex(steps, r'the outbox charges delivers \{id: .*\(attempt 1, key ')
        self.assertRegex(steps, r'fault: .*outbox.* is (lost|delayed)')

    def test_an_outbox_that_never_delivers_is_named_without_a_check_of_the_user(self) -> None:
        variables = os.environ | {'LOCKSTEP_BUG': 'orders-declined-for-ever', 'LOCKSTEP_CHECKS': 'none'}
        summary = subprocess.check_output([PROGRAM, 'sim', '--scenario', 'single', '--seeds', '1..3'], env=variables, text=True)
        self.assertIn('warning: the outbox "charges" never delivers', summary)

    @unittest.skipUnless(shutil.which('gdb'), 'gdb is not installed')
    def test_gdb_stops_once_in_the_chosen_handler(self) -> None:
        trace, text = self.report('timer-stays')
        entry = re.findall(r'entry ([\d.]+): the timer', text)[-1]
        variables = os.environ | {'LOCKSTEP_BUG': 'timer-stays', 'LOCKSTEP_CHECKS': 'none', 'DEBUGINFOD_URLS': ''}
        shown = subprocess.check_output([PROGRAM, 'debug', trace, '--entry', entry], input='frame\ncontinue\n', env=variables, text=True)
        self.assertRegex(shown, r'(?s)#0 [^\n]*jobs::Queue::make_ready.*exited with code 01')
        self.assertIn('runs no handler', run('timer-stays', 'debug', trace, '--entry', '99999', '--no-gdb').stderr)


class SimulationTest(unittest.TestCase):
    def test_each_bug_is_found_and_shrunk(self) -> None:
        for bug, header in BUGS.items():
            oracle = header['Oracle']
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
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
