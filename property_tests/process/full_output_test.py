"""A program that cannot write its standard output says so, and fails.

usage: full_output_test.py LOCKSTEP LOCKSTEPD
"""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

LOCKSTEP, LOCKSTEPD = (str(Path(sys.argv.pop(1)).resolve()) for _ in range(2))


class FullOutput(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def assert_reports_full_output(self, *command: str) -> None:
        """The command must succeed and print something, so that only /dev/full makes it fail."""
        self.assertTrue(subprocess.check_output(command, cwd=self.folder))
        with open('/dev/full', 'w') as full:
            done = subprocess.run(command, cwd=self.folder, stdout=full, stderr=subprocess.PIPE, text=True)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertEqual(done.stderr.count(f'{Path(command[0]).name}: cannot write the standard output'), 1, done.stderr)

    def test_tool(self) -> None:
        for arguments in ('--help', '--version', 'snapshot save --help', 'check --generate 10', 'sim --seed 1 --all-traces'):
            with self.subTest(arguments):
                self.assert_reports_full_output(LOCKSTEP, *arguments.split())
        [trace] = self.folder.glob('*.trace.json')
        self.assert_reports_full_output(LOCKSTEP, 'replay', str(trace), '--until', '10')  # a child process prints

    def test_daemon(self) -> None:
        for flag in ('--help', '--version', '--check'):
            with self.subTest(flag):
                self.assert_reports_full_output(LOCKSTEPD, flag)

    def test_digests(self) -> None:
        done = subprocess.run([LOCKSTEP, 'sim', '--digests', '/dev/full'], cwd=self.folder, capture_output=True, text=True)
        self.assertEqual((done.returncode, done.stderr), (2, 'lockstep: cannot write /dev/full: no space left on device\n'))


if __name__ == '__main__':
    unittest.main()
