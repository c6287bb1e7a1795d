#!/usr/bin/python3
"""Tests of how ./test --all spends its time."""
import os
import signal
import sys
import tempfile
import time
import unittest
from pathlib import Path
from typing import ClassVar

import process
from budget import Budget, Stage, Step, minutes_from, side_by_side, work_through
from builds import Build
from estimates import UNLISTED, Estimates
from planner import Planner
from runner import Runner
from yardstick import Pace, Takes, Yardstick

MINUTE = 60.0


class Minutes(unittest.TestCase):
    """What LOCKSTEP_TEST_MINUTES may say."""

    def test_a_whole_number_is_the_budget(self) -> None:
        self.assertEqual(minutes_from('90'), 90)
        self.assertEqual(minutes_from('0'), 0)

    def test_without_one_it_is_an_hour(self) -> None:
        self.assertEqual(minutes_from(None), 80)
        self.assertEqual(minutes_from(''), 80)

    def test_anything_else_is_refused_with_a_way_out(self) -> None:
        for text in ('an hour', '-5', '1.5', '1e3', 'inf', 'nan', ' 60', '60\n', '٣', '0x10', '9' * 400):
            with self.subTest(text), self.assertRaisesRegex(ValueError, 'LOCKSTEP_TEST_MINUTES=90'):
                minutes_from(text)


class WorkThrough(unittest.TestCase):
    """Stages that are made up, on a clock that only they move."""

    def setUp(self) -> None:
        self.now = 1000.0
        self.ran: list[str] = []

    def step(self, name: str, minutes: float, really: float | None = None, is_good: bool = True) -> Step:
        """One that is expected to take `minutes`, and takes `really`."""
        def run(until: float) -> bool:
            self.ran.append(name)
            end = self.now + (minutes if really is None else really) * MINUTE
            self.now = min(end, until)
            if end > until:
                raise process.Stopped
            return is_good
        return Step(lambda: minutes * MINUTE, run)

    def work_through(self, minutes: float, *stages: Stage, spent: float = 0) -> list[str]:
        return work_through(stages, Budget(minutes, spent, lambda: self.now))

    def test_all_that_fits_runs_in_order(self) -> None:
        self.assertEqual(self.work_through(30, Stage('a', [self.step('a', 10)]), Stage('b', [self.step('b', 20)])), [])
        self.assertEqual(self.ran, ['a', 'b'])

    def test_what_does_not_fit_is_named_and_makes_room_for_what_does(self) -> None:
        stages = [Stage(name, [self.step(name, minutes)]) for name, minutes in (('a', 10), ('b', 21), ('c', 5))]
        left_out = self.work_through(30, *stages)
        self.assertEqual(left_out, ['b: needs about 21 min, 20 min left'])
        self.assertEqual(self.ran, ['a', 'c'])

    def test_a_build_is_not_begun_for_tests_that_do_not_fit_behind_it(self) -> None:
        self.assertEqual(self.work_through(30, Stage('a', [self.step('build', 20), self.step('tests', 15)])),
                         ['a: needs about 35 min, 30 min left'])
        self.assertEqual(self.ran, [])

    def test_after_a_slow_build_the_tests_have_to_fit_anew(self) -> None:
        self.assertEqual(self.work_through(30, Stage('a', [self.step('build', 10, really=25), self.step('tests', 15)])),
                         ['a: needs about 15 min, 5 min left'])
        self.assertEqual(self.ran, ['build'])

    def test_after_a_failed_build_nothing_is_left_out_for_want_of_time(self) -> None:
        self.assertEqual(self.work_through(30, Stage('a', [self.step('build', 10, is_good=False), self.step('tests', 15)])), [])
        self.assertEqual(self.ran, ['build'])

    def test_a_stage_may_run_on_a_little(self) -> None:
        self.assertEqual(self.work_through(30, Stage('a', [self.step('a', 30, really=32)])), [])

    def test_one_that_is_far_too_slow_is_stopped(self) -> None:
        left_out = self.work_through(30, Stage('a', [self.step('a', 25, really=100)]), Stage('b', [self.step('b', 1)]))
        self.assertEqual(left_out, ['a: stopped after 33 min, 25 min were expected', 'b: needs about 1 min, 0 min left'])
        self.assertEqual(self.now, 1000 + 33 * MINUTE)

    def test_a_long_test_is_stopped_when_the_budget_ends(self) -> None:
        self.assertEqual(self.work_through(30, Stage('a', [self.step('a', 29, really=31)], overrun=0)),
                         ['a: stopped after 30 min, 29 min were expected'])

    def test_without_a_budget_nothing_runs(self) -> None:
        self.assertEqual(self.work_through(0, Stage('a', [self.step('a', 0.1)])), ['a: needs about 1 min, 0 min left'])
        self.assertEqual(self.ran, [])

    def test_what_was_spent_before_counts(self) -> None:
        self.assertEqual(self.work_through(30, Stage('a', [self.step('a', 10)]), spent=25 * MINUTE), ['a: needs about 10 min, 5 min left'])
        self.assertEqual(self.work_through(30, Stage('a', [self.step('a', 10)]), spent=99 * MINUTE), ['a: needs about 10 min, 0 min left'])


class SideBySide(unittest.TestCase):
    def test_a_test_starts_when_a_slot_is_free(self) -> None:
        self.assertEqual(side_by_side([10, 3, 4, 5], 2), 12)
        self.assertEqual(side_by_side([], 2), 0)


class Estimating(unittest.TestCase):
    """A machine whose cores compile a yardstick in 4 s; there are two."""

    def setUp(self) -> None:
        self.estimates = Estimates(Yardstick(core_seconds=4, machine_seconds=2),
                                   {'gcc': Takes(300, Pace.ALL_CORES), 'clang': Takes(200, Pace.ALL_CORES), 'one': Takes(10, Pace.ONE_CORE),
                                    'waits': Takes(10, Pace.CLOCK)})

    def test_a_part_takes_what_the_machine_needs_for_it(self) -> None:
        self.assertEqual(self.estimates.seconds('gcc'), 600)
        self.assertEqual(self.estimates.seconds('one'), 40)
        self.assertEqual(self.estimates.seconds('waits'), 10)
        self.assertEqual(self.estimates.seconds('new'), UNLISTED.number)

    def test_two_processes_have_no_more_than_the_machine(self) -> None:
        takes = Takes(10, Pace.TWO_CORES)
        self.assertEqual(Yardstick(core_seconds=4, machine_seconds=0.5).seconds(takes), 20)  # eight cores
        self.assertEqual(Yardstick(core_seconds=4, machine_seconds=4).seconds(takes), 40)  # one

    def test_half_of_a_build_takes_half_of_its_time(self) -> None:
        self.assertEqual(self.estimates.build_seconds('clang', 0.5), 200)

    def test_a_compiler_cache_that_helped_is_expected_to_help_again(self) -> None:
        self.estimates.build_took('gcc', 1, 60)
        self.assertAlmostEqual(self.estimates.build_seconds('clang', 1), 40)
        self.assertEqual(self.estimates.build_seconds_uncached('clang', 1), 400)
        self.estimates.cache_did_not_help()
        self.assertEqual(self.estimates.build_seconds('clang', 1), 400)

    def test_a_build_that_was_nearly_done_says_nothing(self) -> None:
        self.estimates.build_took('gcc', 0.01, 60)
        self.assertEqual(self.estimates.build_seconds('clang', 1), 400)
        self.assertEqual(self.estimates.lines(), [])

    def test_what_was_measured_can_be_copied_into_the_table(self) -> None:
        self.estimates.build_took('gcc', 1, 500)
        self.estimates.took('one', 80)
        self.estimates.took('new', 7)
        self.assertEqual(self.estimates.lines(), ["    'gcc': Takes(250, ALL_CORES),",
                                                  "    'one': Takes(20, ONE_CORE),",
                                                  "    'new': Takes(7, CLOCK),"])


class SlowBuild(Build):
    """One that is never done."""
    asked: ClassVar[list[float]] = []

    def share_left(self) -> float:
        return 1.0

    def make(self, until: float) -> bool:
        self.asked.append(until - time.monotonic())
        raise process.Stopped


class Planning(unittest.TestCase):
    """What the planner makes of a build that fits only if the compiler cache is warm."""

    def test_a_compiler_cache_has_to_show_soon_that_it_helps(self) -> None:
        estimates = Estimates(Yardstick(1, 1), {'gcc': Takes(600, Pace.ALL_CORES), 'clang': Takes(600, Pace.ALL_CORES)})
        estimates.build_took('gcc', 1, 60)
        stage = Planner(Runner(), estimates).suite('tests', SlowBuild('clang', 'build-clang', 'clang++'), [])
        self.assertAlmostEqual(stage.steps[0].seconds(), 60)
        # First it gets three minutes for what should take one. Then the cache counts as cold, and the build fits without it.
        for left, given in ((500, 180), (700, 700)):
            with self.subTest(left), self.assertRaises(process.Stopped):
                stage.steps[0].run(time.monotonic() + left)
            self.assertAlmostEqual(SlowBuild.asked[-1], given, delta=5)
            self.assertAlmostEqual(stage.steps[0].seconds(), 600)


class Processes(unittest.TestCase):
    """Real ones, started here."""

    def setUp(self) -> None:
        self.log = Path(self.enterContext(tempfile.TemporaryDirectory())) / 'log'

    def test_the_exit_code_and_the_output_are_kept(self) -> None:
        self.assertEqual(process.run(['sh', '-c', 'echo "$A"; exit 3'], self.log, environment={'A': 'b'}), 3)
        self.assertEqual(self.log.read_text(encoding='utf-8'), 'b\n')

    def test_who_is_stopped_may_end_in_good_order(self) -> None:
        # SIGTERM waits until the program is ready for it, so its time may be over from the start.
        blocked = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        self.addCleanup(signal.pthread_sigmask, signal.SIG_SETMASK, blocked)
        with self.assertRaises(process.Stopped):
            process.run([sys.executable, '-c', 'import signal, sys, time\n'
                         'signal.signal(signal.SIGTERM, lambda *_: sys.exit(print("good night")))\n'
                         'signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGTERM])\n'
                         'time.sleep(60)'], self.log, until=time.monotonic())
        self.assertEqual(self.log.read_text(encoding='utf-8'), 'good night\n')

    def test_nothing_is_left_running(self) -> None:
        # It has lost its parent, has a session of its own as the tests of `meson test` have, and is deaf to SIGTERM.
        orphan = """(setsid sh -c 'trap "" TERM; echo $$; exec sleep 60' &); until [ -s "$LOG" ]; do sleep 0.01; done; """
        process.run(['sh', '-c', orphan + 'exit 0'], self.log, environment={'LOG': str(self.log)})
        pid = int(self.log.read_text(encoding='utf-8'))
        self.assertRaises(ProcessLookupError, os.kill, pid, 0)
        with self.assertRaises(process.Stopped):
            process.run(['sh', '-c', orphan + 'exec sleep 60'], self.log, time.monotonic() + 0.5, {'LOG': str(self.log)})
        self.assertEqual(process.descendants(os.getpid()), [])


if __name__ == '__main__':
    unittest.main()
