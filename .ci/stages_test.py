#!/usr/bin/python3
"""Tests of stages.py, against the tests of a real build directory.

usage: stages_test.py BUILD
"""
import os
import re
import sys
import unittest
from collections import Counter

import stages
from builds import ROOT, Build, Test

TESTS = Build(sys.argv[1], '').tests()
NIGHTLY = stages.nightly(TESTS)


class Stages(unittest.TestCase):
    def test_every_test_belongs_to_a_stage(self) -> None:
        self.assertEqual([test.name for test in TESTS if not any(stage.selects(test) for stage in (*stages.ALL, *NIGHTLY))], [])

    def test_no_test_of_the_gcc_build_runs_twice_in_one_form(self) -> None:
        gcc_stages = [stage for stage in (*stages.ALL, *NIGHTLY) if stage.build == stages.GCC]
        runs = Counter((test.name, stage.is_short) for stage in gcc_stages for test in TESTS if stage.selects(test))
        self.assertEqual([name for name, count in runs.items() if count > 1], [])

    def test_names_are_unique_because_tests_and_stages_are_chosen_by_name(self) -> None:
        for names in ([test.name for test in TESTS], [stage.name for stage in (*stages.ALL, *NIGHTLY)]):
            self.assertEqual([name for name, count in Counter(names).items() if count > 1], [])

    def test_the_tests_that_stages_name_exist(self) -> None:
        self.assertLessEqual({*stages.FAST_TESTS, *stages.ASAN_TESTS, *stages.TSAN_TESTS, *stages.TOOLCHAIN_TESTS, *stages.SLOWEST_TESTS},
                             {test.name for test in TESTS})

    def test_each_tier_is_part_of_the_next(self) -> None:
        quick, fast, full = (set(filter(stage.selects, TESTS)) for stage in (stages.QUICK, stages.FAST, stages.FULL))
        self.assertEqual({test.name for test in quick}, set(stages.QUICK_TESTS))
        self.assertLess(quick, fast)
        self.assertLess(fast, full)

    def test_ci_runs_each_slow_test(self) -> None:
        in_ci = {test for test in TESTS for stage in stages.ALL if stage.build == stages.GCC and stage.selects(test)}
        self.assertEqual([test.name for test in TESTS if (test.is_slow or stages.FULL.selects(test)) and test not in in_ci], [])

    def test_each_short_form_in_ci_has_a_nightly_full_form_in_the_same_build(self) -> None:
        short = {(stage.build, test) for stage in stages.ALL if stage.is_short for test in filter(stage.selects, TESTS)}
        full = {(stage.build, test) for stage in NIGHTLY if not stage.is_short for test in filter(stage.selects, TESTS)}
        self.assertEqual([test.name for _, test in short - full], [])

    def test_each_simulation_has_a_short_form_or_is_slow(self) -> None:
        fixed = [test.name for test in TESTS if stages.FULL.selects(test) and '--seeds' in test.command]
        self.assertEqual(fixed, [], 'Run these tests through `simulate`, or add them to the suite `slow`.')

    def test_no_test_vanishes_with_an_optional_library(self) -> None:
        files = [path for folder in ROOT.iterdir() if not folder.name.startswith('build') for path in folder.rglob('meson.build')]
        self.assertTrue(files)
        disabling = [str(path) for path in files if 'disabler' in path.read_text(encoding='utf-8')]
        self.assertEqual(disabling, [], 'A disabler removes tests silently. Run them through needs.sh instead.')

    def test_other_compilers_leave_the_slow_suites_out(self) -> None:
        tests = [Test('base', ''), Test('sim_etcd', ''), Test('tidy', 'tree'), Test('clients', 'process'), Test('kill', 'process'),
                 Test('cluster', 'sim'), Test('rot', 'long')]
        self.assertEqual([test.name for test in tests if stages.is_basic(test)], ['base', 'tidy', 'clients'])


class Workflows(unittest.TestCase):
    def test_the_jobs_run_each_stage_once(self) -> None:
        for file, known in (('tests.yml', stages.ALL), ('nightly.yml', NIGHTLY)):
            [jobs] = re.findall(r'stages: \[(.*)\]', (ROOT / '.github/workflows' / file).read_text(encoding='utf-8'))
            run = [stage.name for name in jobs.replace(',', ' ').split() for stage in stages.by_name(known)[name]]
            self.assertCountEqual(run, [stage.name for stage in known], file)

    def test_each_step_calls_a_script_of_the_tree(self) -> None:
        texts = [path.read_text(encoding='utf-8') for path in ROOT.glob('.github/**/*.yml')]
        programs = {program for text in texts for program in re.findall(r'\brun: (\S+)', text)}
        self.assertIn('./test', programs)
        self.assertEqual([program for program in programs if not os.access(ROOT / program, os.X_OK)], [])


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
