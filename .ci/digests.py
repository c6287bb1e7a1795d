#!/usr/bin/python3
"""One seed is one run, whichever compiler: the digests of simulated runs, compared between build directories.

usage: digests.py BUILD BUILD
"""
import subprocess
import sys
import unittest
from pathlib import Path

BUILDS = [Path(name) for name in sys.argv[1:]]


class Digests(unittest.TestCase):
    """One test per scenario."""

    def compare(self, scenario: str, seeds: str) -> None:
        """Runs the seeds with the simulator of each build directory."""
        digests = []
        for build in BUILDS:
            file = build / 'digests'
            file.unlink(missing_ok=True)
            subprocess.run([build / 'apps/lockstep/lockstep', 'sim', '--scenario', scenario, '--seeds', seeds, '--jobs', '2',
                            '--traces', build, '--digests', file], check=True)
            digests.append(file.read_text(encoding='utf-8').splitlines())
        self.assertTrue(digests[0])
        for others in digests[1:]:
            self.assertEqual(digests[0], others)

    def test_one_member(self) -> None:
        """The cheapest runs, so there are more of them."""
        self.compare('single', '1..200')

    def test_groups(self) -> None:
        """One to seven members."""
        self.compare('cluster', '1..100')

    def test_groups_that_grow_and_shrink(self) -> None:
        """Members come and go."""
        self.compare('membership', '1..100')


if __name__ == '__main__':
    # A difference ends the program at once. If it went on and ran out of time, the difference would go unreported.
    unittest.main(argv=sys.argv[:1], failfast=True)
