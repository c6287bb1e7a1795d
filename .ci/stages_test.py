#!/usr/bin/python3
"""Tests of stages.py: what every commit runs, and that all other stages get their turn."""
import unittest

from durations import TAKES
from estimates import Estimates
from planner import Planner
from runner import Runner
from stages import Test, quick_tests, stages
from yardstick import Yardstick

LONG = [Test(f'long{number}', 'long', number % 4 != 0) for number in range(80)]


def planned(commit: int) -> list[str]:
    return [stage.name for stage in stages(Planner(Runner(), Estimates(Yardstick(1, 1), TAKES)), LONG, commit)]


class Stages(unittest.TestCase):
    def test_asan_and_the_digests_come_before_any_long_test(self) -> None:
        for commit in range(50):
            self.assertEqual(planned(commit)[:2], ['inner tests with ASan and UBSan', 'digests of GCC and Clang'])

    def test_every_long_test_is_planned_once(self) -> None:
        names = [name for stage in planned(7) for name in stage.split(', ') if name.startswith('long')]
        self.assertCountEqual(names, [test.name for test in LONG])

    def test_every_other_stage_comes_first_regularly(self) -> None:
        others = set(planned(0)[2:])
        for start in (0, 1000, 54321):
            self.assertEqual({planned(commit)[2] for commit in range(start, start + 2 * len(others))}, others)

    def test_quick_leaves_the_slow_suites_out(self) -> None:
        tests = [Test('base', '', True), Test('sim_etcd', '', True), Test('tidy', 'tree', True), Test('clients', 'process', True),
                 Test('kill', 'process', True), Test('cluster', 'sim', False), *LONG]
        self.assertEqual(quick_tests(tests), ['base', 'tidy', 'clients'])


if __name__ == '__main__':
    unittest.main()
