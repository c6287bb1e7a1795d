"""`lockstep sim --guided` varies half of the seeds after the first round, and makes the same runs with any number of jobs.

usage: guided_test.py LOCKSTEP
"""
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

LOCKSTEP = sys.argv.pop(1)


def search(*flags: str) -> tuple[int, list[str]]:
    """Returns how many plans were varied, and the line with the digest of each seed."""
    with tempfile.TemporaryDirectory() as folder:
        digests = Path(folder, 'digests')
        out = subprocess.check_output([LOCKSTEP, 'sim', '--json', '--digests', str(digests), '--traces', folder, *flags])
        return json.loads(out).get('varied', 0), digests.read_text().splitlines()


class Guided(unittest.TestCase):
    def test_the_runs_follow_from_the_first_seed(self) -> None:
        varied, digests = search('--guided', '--seeds', '1..28', '--jobs', '2')
        self.assertEqual((varied, len(digests)), (4, 28))
        self.assertEqual(search('--guided', '--seeds', '1..27', '--jobs', '3'), (3, digests[:27]))
        _, plain = search('--seeds', '24..25')
        self.assertEqual(plain[0], digests[23])
        self.assertNotEqual(plain[1], digests[24])


if __name__ == '__main__':
    unittest.main()
