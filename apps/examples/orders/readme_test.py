#!/usr/bin/python3
"""The README's commands find the planted bug, shrink it, and draw what the README says.

usage: readme_test.py README DOUBLE_CHARGE_SIM
"""
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

README, PROGRAM = (Path(argument).resolve() for argument in sys.argv[1:3])


class ReadmeTest(unittest.TestCase):
    def test_the_commands_end_with_a_report_of_the_double_charge(self) -> None:
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        folder = root / 'build/apps/examples/orders'
        folder.mkdir(parents=True)
        (folder / PROGRAM.name).symlink_to(PROGRAM)
        [(build, script)] = re.findall(r'(?ms)^```sh\n(.*?)\n(.*?)^```$', README.read_text(encoding='utf-8'))
        self.assertEqual(build, f'./run --build {folder.relative_to(root / "build") / PROGRAM.name}')

        # `sim` and `report` exit with 1, because the run fails.
        done = subprocess.run(['sh', '-c', script], cwd=root, capture_output=True, text=True, check=False)
        output = done.stdout + done.stderr
        self.assertIn('"each order is charged once" does not hold', output)
        self.assertRegex(output, r'\d{2,} -> \d operations?')
        self.assertIn("the request of an outbox's delivery is delayed", output)
        self.assertIn('each order is charged once', (folder / 'report.html').read_text(encoding='utf-8'))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
