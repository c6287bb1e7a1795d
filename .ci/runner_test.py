#!/usr/bin/python3
"""Tests of runner.py and progress.py."""
import contextlib
import io
import os
import re
import unittest
from dataclasses import replace
from unittest import mock

from builds import ROOT
from progress import Progress
from runner import Runner
from sample_project import SampleProjectTest
from stages import Stage, named


class Running(SampleProjectTest):
    def setUp(self) -> None:
        super().setUp()
        # The directory has its options already, and keeps its compiler. So the runner does not configure it for the real tree.
        self.enterContext(mock.patch.dict(os.environ, CXX='', LOCKSTEP_PYTHON=''))
        self.write('build/options.txt', '-Dtested_werror=true\n')
        self.build = replace(self.build, folder=os.path.relpath(self.build.directory, ROOT))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def outcome(self, runner: Runner, *names: str) -> tuple[bool, int, int, int]:
        return runner.run(Stage('stage', self.build, named(*names))), runner.passed, runner.failed, runner.skipped

    def test_a_stage_builds_only_what_its_tests_need(self) -> None:
        self.assertEqual(self.outcome(Runner(), 'low', 'tidy'), (True, 2, 0, 0))
        self.assertEqual([path.name for path in self.build.directory.glob('*/*.out')], ['low.out'])

    def test_a_stage_has_not_passed_if_a_test_failed_or_all_were_skipped(self) -> None:
        self.assertEqual(self.outcome(Runner(), 'tidy', 'fails'), (False, 1, 1, 0))
        self.assertEqual(self.outcome(Runner(), 'skips'), (False, 0, 0, 1))
        self.assertEqual(list(self.build.directory.glob('*/*.out')), [])

    def test_only_the_stage_selects_the_short_form(self) -> None:
        self.assertTrue(Runner().run(Stage('stage', self.build, named('short'), is_short=True)))
        with mock.patch.dict(os.environ, SHORT_TESTS='1'):
            self.assertEqual(self.outcome(Runner(), 'short'), (False, 0, 1, 0))

    def test_a_failed_build_is_one_failure(self) -> None:
        (self.root / 'low/low.cc').unlink()
        self.assertEqual(self.outcome(Runner(), 'low', 'tidy'), (False, 0, 1, 0))

    def test_the_summary_names_the_failures_of_earlier_stages(self) -> None:
        runner = Runner()
        (self.root / 'low/low.cc').unlink()
        for name in ('fails', 'low', 'tidy'):
            runner.run(Stage(f'with-{name}', self.build, named(name)))
        with contextlib.redirect_stdout(io.StringIO()) as summary:
            runner.repeat_failures()
        self.assertRegex(summary.getvalue(), r'(?s)--- with-fails: [^\n]*fails: FAIL.*--- with-low: build failed')
        self.assertNotIn('with-tidy', summary.getvalue())

    def test_a_missing_toolchain_skips_the_stage(self) -> None:
        self.build = replace(self.build, launcher=('sh', '-c', 'exit 77'))
        self.assertEqual(self.outcome(Runner(), 'low'), (False, 0, 0, 1))

    def test_a_strict_run_fails_for_a_missing_dependency(self) -> None:
        self.assertEqual(self.outcome(Runner(is_strict=True), 'tidy', 'skips'), (False, 1, 1, 0))
        self.build = replace(self.build, launcher=('sh', '-c', 'exit 77'))
        self.assertEqual(self.outcome(Runner(is_strict=True), 'low'), (False, 0, 1, 0))

    def test_a_stage_after_the_deadline_fails(self) -> None:
        runner = Runner(deadline=0)
        self.assertEqual(self.outcome(runner, 'low'), (False, 0, 1, 0))
        self.assertIn('stage did not finish', runner.failures[0])

    def test_a_stage_that_the_deadline_interrupts_fails(self) -> None:
        runner = Runner()

        def steps() -> None:
            runner.check('first', ['true'], self.root / 'log')
            runner.deadline = 0
            runner.check('second', ['sleep', 'infinity'], self.root / 'log')

        self.assertFalse(runner.attempt('stage', steps))
        self.assertEqual((runner.passed, runner.failed, runner.skipped), (1, 1, 0))

    def test_the_table_has_the_outcome_and_the_time_of_each_stage(self) -> None:
        runner = Runner()
        for name in ('tidy', 'fails', 'skips'):
            runner.run(Stage(name, self.build, named(name)))
        runner.deadline = 0
        runner.run(Stage('late', self.build, named('low')))
        with contextlib.redirect_stdout(io.StringIO()) as table:
            runner.print_results()
        self.assertEqual(re.findall(r'(\w+) +(\w+) +\d+ s +\d+ s of CPU time', table.getvalue()),
                         [('tidy', 'passed'), ('fails', 'FAILED'), ('skips', 'skipped'), ('late', 'UNFINISHED')])


class Continuing(SampleProjectTest):
    def progress(self) -> Progress:
        return Progress(self.root, self.build.directory / 'passed.txt')

    def test_a_pass_holds_for_the_same_files_whether_committed_or_not(self) -> None:
        self.write('new.h', 'one')
        self.progress().note_pass('first')
        self.commit()
        self.assertEqual(self.progress().passed(), {'first'})
        self.write('new.h', 'two')
        self.assertEqual(self.progress().passed(), set())

    def test_a_stage_during_which_a_file_changed_is_not_remembered(self) -> None:
        progress = self.progress()
        self.write('README.md', 'edited')
        progress.note_pass('first')
        self.write('README.md', '')
        self.assertEqual(self.progress().passed(), set())


if __name__ == '__main__':
    unittest.main()
