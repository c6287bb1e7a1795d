"""`campaign`, `merge` and runs that hang, with the simulator of a service that has bugs. All seeds are fixed.

usage: campaign_test.py FAULTY_SIM
"""
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

from property_tests.support.forms import slow
from property_tests.support.member import wait_until

SIMULATOR = Path(sys.argv.pop(1)).resolve()
ALWAYS = '30000'
SMALL = ('--scenario', 'single', '--jobs', '2', '--shrink-limit', '1')


class CampaignTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_simulator(self, *arguments: str, code: int, **bugs: str) -> str:
        done = subprocess.run([SIMULATOR, *arguments], cwd=self.folder, env=os.environ | bugs, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def results(self, seed: int, shard: str = '0-of-1') -> Any:
        return json.loads((self.folder / f'out/campaign-{seed}/shard-{shard}/campaign.json').read_text(encoding='utf-8'))

    def runs(self, seed: int, shard: str = '0-of-1') -> int:
        if not (self.folder / f'out/campaign-{seed}/shard-{shard}/campaign.json').exists():
            return 0
        return sum(search['runs'] for search in self.results(seed, shard)['searches'].values())

    def start_endless_campaign(self, *flags: str) -> subprocess.Popen[bytes]:
        process = subprocess.Popen([SIMULATOR, 'campaign', 'out', '--scenario', 'single', '--jobs', '1', '--time-limit', '1h', *flags],
                                   cwd=self.folder, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    @slow
    def test_a_handler_that_never_returns_fails_sim_with_a_trace_and_a_report(self) -> None:
        output = self.run_simulator('sim', '--scenario', 'single', '--seeds', '1..1000', '--time-limit', '1', '--hang-limit', '2',
                                    code=1, ENDLESS_BUG=ALWAYS)
        self.assertIn('seed 1 failed (liveness, hang): the code under test does not return', output)
        output = self.run_simulator('report', 'single-1.trace.json', '-o', 'page.html', '--hang-limit', '2', code=1, ENDLESS_BUG=ALWAYS)
        self.assertIn('hang: in turn ', output)
        self.run_simulator('replay', 'single-1.trace.json', code=0)

    def test_failures_are_grouped_shrunk_and_replayed_by_the_next_campaign(self) -> None:
        self.run_simulator('campaign', 'out', '--seed', '1', '--runs', '5', *SMALL, code=1, FREQUENT_BUG=ALWAYS)
        (name, finding), = self.results(1)['findings'].items()
        self.assertEqual((finding['oracle'], finding['failures']), ('invariants', {'single': 5}))
        files = self.folder / 'out/campaign-1/shard-0-of-1/findings'
        original, small = (json.loads((files / f'{name}{suffix}').read_text(encoding='utf-8'))
                           for suffix in ('.trace.json', '.small.trace.json'))
        self.assertLess(len(small['operations']), len(original['operations']))
        self.assertIn('no value is empty', (files / f'{name}.html').read_text(encoding='utf-8'))

        output = self.run_simulator('campaign', 'out', '--seed', '2', '--runs', '1', *SMALL, code=1, FREQUENT_BUG=ALWAYS)
        self.assertIn('replayed 2 earlier traces (still fails: 2)', output)
        (self.folder / 'out/broken.trace.json').write_text('{', encoding='utf-8')
        output = self.run_simulator('campaign', 'out', '--seed', '3', '--runs', '1', *SMALL, code=0)
        self.assertRegex(output, r'earlier traces \(cannot be run: 1, passes: \d\)')

    def test_a_killed_shard_is_a_gap_until_it_has_continued(self) -> None:
        killed = self.start_endless_campaign('--seed', '7', '--shard', '1/3')
        wait_until(lambda: self.runs(7, '1-of-3') > 0, 'the shard has saved a run', 300)
        output = self.run_simulator('campaign', 'out', '--seed', '7', '--shard', '1/3', '--runs', '1', code=2)
        self.assertIn('another process is running', output)
        killed.kill()
        killed.wait()
        self.run_simulator('campaign', 'out', '--seed', '7', '--shard', '0/3', '--runs', '2', *SMALL, code=1, RARE_BUG=ALWAYS)

        output = self.run_simulator('merge', 'out', '-o', 'page', code=1)
        page = (self.folder / 'page/index.html').read_text(encoding='utf-8')
        for text in ('shard 1 of 3 did not finish', 'shard 2 of 3 is missing', 'the index of values is corrupt'):
            self.assertIn(text, output)
            self.assertIn(text, page)
        self.assertIn('a client reads', page)
        suite, = ElementTree.parse(self.folder / 'page/junit.xml').getroot()
        self.assertEqual((suite.get('failures'), len(suite.findall('testcase/failure'))), ('3', 3))

        before = self.runs(7, '1-of-3')
        output = self.run_simulator('campaign', 'out', '--seed', '7', '--shard', '1/3', '--runs', str(before + 2), *SMALL, code=0)
        self.assertIn(f'continuing after {before} run', output)
        self.assertEqual(self.runs(7, '1-of-3'), before + 2)
        self.assertNotIn('shard 1 of 3', self.run_simulator('merge', 'out', '-o', 'page', code=1))

    def test_shards_have_different_seeds_and_pass_together(self) -> None:
        for shard in ('0/2', '1/2'):
            self.run_simulator('campaign', 'bad', '--seed', '4', '--shard', shard, '--runs', '1', *SMALL, code=1, RARE_BUG=ALWAYS)
            self.run_simulator('campaign', f'machine-{shard[0]}', '--seed', '4', '--shard', shard, '--runs', '2', *SMALL, code=0)
        seeds = {finding['seed'] for file in self.folder.glob('bad/*/*/campaign.json')
                 for finding in json.loads(file.read_text(encoding='utf-8'))['findings'].values()}
        self.assertEqual(len(seeds), 2)
        self.assertIn('4 runs', self.run_simulator('merge', 'machine-0', 'machine-1', '-o', 'page', code=0))
        self.assertIn('all shards are missing', self.run_simulator('merge', 'machine-0', '--seed', '5', '-o', 'page', code=1))

        damaged, = self.folder.glob('machine-1/*/*/campaign.json')
        damaged.write_bytes(damaged.read_bytes()[:100])
        self.assertIn('cannot be used: it is incomplete', self.run_simulator('merge', 'machine-0', 'machine-1', '-o', 'page', code=1))
        self.assertIn('delete it', self.run_simulator('campaign', 'machine-1', '--seed', '4', '--shard', '1/2', '--runs', '2', code=2))

    def test_bad_command_lines_are_rejected(self) -> None:
        (self.folder / 'file').touch()
        for arguments, message in (
                (['campaign', 'out'], 'give the campaign a budget'),
                (['campaign', '--runs', '1'], 'name one directory'),
                (['campaign', 'out', '--time-limit', '1.5h'], 'a time such as'),
                (['campaign', 'out', '--runs', '1', '--shard', '8/8', '--seed', '1'], 'I from 0 to N-1'),
                (['campaign', 'out', '--runs', '1', '--shard', '0/8'], '--shard needs --seed'),
                (['campaign', 'out', '--runs', '1', '--scenario', 'none'], 'unknown scenario'),
                (['campaign', 'out', '--runs', '1', '--replay', 'missing'], 'that exists'),
                (['campaign', 'file', '--runs', '1'], 'cannot create the directory'),
                (['merge', 'out'], 'name a directory for the page'),
                (['merge', 'out', '-o', 'page'], 'no campaign has left results')):
            self.assertIn(message, self.run_simulator(*arguments, code=2))


if __name__ == '__main__':
    unittest.main()
