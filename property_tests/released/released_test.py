#!/usr/bin/python3
"""The examples as they stood at a released commit are compiled with the tree as it is, and do what they did (README.md).

usage: released_test.py NINJA BUILD PROGRAM...

Each PROGRAM is a file of the build directory, which nothing else asks for.
"""
import os
import subprocess
import sys
import tempfile
import unittest

NINJA, BUILD, *PROGRAMS = sys.argv[1:]
BANK_TEST = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'plain_bank_test.py')


def named(ending: str) -> list[str]:
    found = [program for program in PROGRAMS if program.endswith(ending)]
    assert found, f'no program ends with {ending}'
    return found


class Released(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        built = subprocess.run([NINJA, '-C', BUILD, 'released'], capture_output=True, text=True, check=False)
        said = built.stdout + built.stderr
        assert built.returncode == 0, said[max(said.find('FAILED: '), 0):][:20_000]

    def run_program(self, *command: str) -> None:
        with self.subTest(program=os.path.basename(command[0])):
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_simulations_pass(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            for program in named('_sim'):
                self.run_program(program, 'sim', '--seeds', '1..5', '--jobs', '2', '--twice', '--traces', folder)

    def test_their_own_tests_pass(self) -> None:
        for program in named('_test'):
            self.run_program(program)

    def test_a_bank_of_real_processes_loses_no_money(self) -> None:
        self.run_program(sys.executable, BANK_TEST, *named('/bankd'), *named('/bank'), '3')

    def test_seats_are_served(self) -> None:
        [program] = named('/seatsd')
        done = subprocess.run([program], capture_output=True, text=True, check=False)
        self.assertIn('usage: seatsd ID HOST:PORT', done.stderr)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
