#!/usr/bin/python3
"""Tests of tally.py: a count that flatters is worse than none."""
import contextlib
import io
import json
import tempfile
import unittest
from pathlib import Path

from tally import Tally, count, tally

GOOD = '[doctest] test cases: 12 | 12 passed | 0 failed | 0 skipped\n[doctest] Status: SUCCESS!\n'
BAD = '[doctest] test cases: 12 | 10 passed |  2 failed | 3 skipped\n[doctest] Status: FAILURE!\n'


class Count(unittest.TestCase):
    """One program."""

    def test_doctest_cases_are_counted(self) -> None:
        self.assertEqual(count('OK', GOOD), (12, 0, 0))
        self.assertEqual(count('FAIL', BAD), (10, 2, 0))

    def test_a_crash_before_the_summary_is_one_failure(self) -> None:
        self.assertEqual(count('FAIL', 'ASSERT(x)'), (0, 1, 0))
        self.assertEqual(count('TIMEOUT', ''), (0, 1, 0))

    def test_a_bad_end_after_a_good_summary_is_a_failure(self) -> None:
        self.assertEqual(count('FAIL', GOOD + 'LeakSanitizer: detected memory leaks'), (12, 1, 0))

    def test_unittest_programs_are_counted(self) -> None:
        self.assertEqual(count('OK', 'Ran 7 tests in 0.1s\n\nOK\n'), (7, 0, 0))
        self.assertEqual(count('OK', 'Ran 7 tests in 0.1s\n\nOK (skipped=2)\n'), (5, 0, 2))
        self.assertEqual(count('FAIL', 'Ran 7 tests in 0.1s\n\nFAILED (failures=1, errors=2)\n'), (4, 3, 0))

    def test_a_set_up_that_failed_is_a_failure(self) -> None:
        self.assertEqual(count('FAIL', 'Ran 0 tests in 0.1s\n\nFAILED (errors=3)\n'), (0, 3, 0))

    def test_a_program_without_a_summary_counts_as_one(self) -> None:
        self.assertEqual(count('OK', 'fine'), (1, 0, 0))
        self.assertEqual(count('SKIP', 'SKIP: no such thing here'), (0, 0, 1))

    def test_an_interrupted_program_counts_only_what_it_had_found(self) -> None:
        self.assertEqual(count('INTERRUPT', '40 of 400 seeds, 0 failed, 812 simulated seconds per wall second\n'), (0, 0, 0))
        self.assertEqual(count('INTERRUPT', '40 of 400 seeds\nseed 1041 failed (violation, leases): ended early\n'), (0, 1, 0))
        self.assertEqual(count('INTERRUPT', 'seed 1041 is not deterministic: 1, then 2\n'), (0, 1, 0))


class Log(unittest.TestCase):
    """What meson writes about all of them."""

    def setUp(self) -> None:
        self.printed = io.StringIO()

    def tally(self, *programs: dict[str, object], end: str = '', is_strict: bool = False) -> Tally:
        """The log has one line for each of `programs`, and then `end`."""
        with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(self.printed):
            log = Path(folder) / 'testlog.json'
            log.write_text(''.join(json.dumps(program) + '\n' for program in programs) + end, encoding='utf-8')
            return tally(log, 'tests', is_strict)

    def test_programs_add_up(self) -> None:
        total = self.tally({'name': 'lockstep:long / a', 'result': 'OK', 'duration': 1.5, 'stdout': GOOD},
                           {'name': 'b', 'result': 'FAIL', 'duration': 2, 'stdout': BAD})
        self.assertEqual(total, Tally(passed=22, failed=2, seconds={'a': 1.5, 'b': 2}))

    def test_each_kind_of_skipped_case_is_printed_with_its_reason(self) -> None:
        python = "test_a (A.test_a) ... skipped 'needs root'\nRan 2 tests in 0.1s\n\nOK (skipped=1)\n"
        total = self.tally({'name': 'a', 'result': 'OK', 'duration': 1, 'stderr': 'Ran 3 tests in 0.1s\n\nOK\n' + python},
                           {'name': 'b', 'result': 'OK', 'duration': 1, 'stdout': 'b.cc:7: MESSAGE: SKIP: needs a disk\n' + GOOD},
                           {'name': 'c', 'result': 'SKIP', 'duration': 1, 'stdout': 'SKIP: needs etcd\n'})
        self.assertEqual((total.passed, total.failed, total.skipped), (15, 0, 3))
        self.assertEqual(self.printed.getvalue().splitlines()[:3],
                         ['    1 skipped in tests: a: needs root', '    1 skipped in tests: b: needs a disk',
                          '    1 skipped in tests: c: needs etcd'])

    def test_a_strict_run_skips_only_what_the_machine_does_not_allow(self) -> None:
        python = "a ... skipped 'this machine allows no mounts'\nb ... skipped 'needs gdb'\nRan 3 tests in 0.1s\n\nOK (skipped=2)\n"
        total = self.tally({'name': 'a', 'result': 'OK', 'duration': 1, 'stderr': python},
                           {'name': 'b', 'result': 'SKIP', 'duration': 1, 'stdout': 'SKIP: needs flake8\nSKIP: needs mypy\n'},
                           is_strict=True)
        self.assertEqual((total.passed, total.failed, total.skipped), (1, 2, 1))
        self.assertEqual([report.rpartition(': ')[2] for report in total.failures], ['needs gdb', 'needs flake8', 'needs mypy'])

    def test_a_strict_run_fails_for_a_program_whose_filter_selects_no_case(self) -> None:
        none = '[doctest] test cases: 0 | 0 passed | 0 failed | 12 skipped\n'
        program = {'name': 'a', 'result': 'OK', 'duration': 1, 'stdout': none}
        self.assertEqual((self.tally(program).failed, self.tally(program, is_strict=True).failed), (0, 1))

    def test_a_skipped_case_without_a_reason_is_a_failure(self) -> None:
        total = self.tally({'name': 'a', 'result': 'OK', 'duration': 1, 'stderr': 'Ran 2 tests in 0.1s\n\nOK (skipped=1)\n'},
                           {'name': 'b', 'result': 'SKIP', 'duration': 1, 'stdout': ''})
        self.assertEqual(total.failed, 2)

    def test_an_interrupted_program_has_no_time(self) -> None:
        self.assertEqual(self.tally({'name': 'a', 'result': 'INTERRUPT', 'duration': 1.5, 'stdout': ''}), Tally())

    def test_a_line_that_was_cut_off_is_no_program(self) -> None:
        total = self.tally({'name': 'a', 'result': 'OK', 'duration': 1, 'stdout': ''}, end='{"name": "b", "res')
        self.assertEqual(total, Tally(passed=1, seconds={'a': 1}))

    def test_without_a_log_nothing_has_run(self) -> None:
        with contextlib.redirect_stdout(io.StringIO()):
            self.assertEqual(tally(Path('/nonexistent/testlog.json'), 'tests'), Tally())


if __name__ == '__main__':
    unittest.main()
