#!/usr/bin/python3
"""One seed is one run, whichever compiler: the digests of simulated runs, compared between two builds.

usage: digests_test.py SIMULATOR SIMULATOR SEEDS
"""
import subprocess
import sys
import unittest
from pathlib import Path

PROGRAMS = [Path(name).resolve() for name in sys.argv[1:3]]
SEEDS = int(sys.argv[3])


class Digests(unittest.TestCase):
    """One test per scenario."""

    def compare(self, scenario: str, seeds: int) -> None:
        """Runs the seeds with each simulator."""
        digests = []
        for program in PROGRAMS:
            file = program.with_name('digests.txt')
            file.unlink(missing_ok=True)
            subprocess.run([program, 'sim', '--scenario', scenario, '--seeds', f'1..{seeds}', '--jobs', '2',
                            '--traces', program.parent, '--digests', file], check=True)
            digests.append(file.read_text(encoding='utf-8').splitlines())
        self.assertTrue(digests[0])
        for others in digests[1:]:
            self.assertEqual(digests[0], others)

    def test_one_member(self) -> None:
        """The cheapest runs, so there are more of them."""
        self.compare('single', 2 * SEEDS)

    def test_groups(self) -> None:
        """One to seven members."""
        self.compare('cluster', SEEDS)

    def test_groups_that_grow_and_shrink(self) -> None:
        """Members come and go."""
        self.compare('membership', SEEDS)


if __name__ == '__main__':
    # A difference ends the program at once. If it went on and ran out of time, the difference would go unreported.
    unittest.main(argv=sys.argv[:1], failfast=True)
