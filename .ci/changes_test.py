#!/usr/bin/python3
"""Tests of changes.py."""
import unittest

import changes
from builds import Test
from sample_project import FILES, SampleProjectTest


class Changes(SampleProjectTest):
    def test_a_change_affects_the_tests_that_depend_on_it_and_no_others(self) -> None:
        dependencies = changes.Dependencies(self.root, self.build.directory, FILES)
        for path, expected in {
            'low/low.cc': 'low high script tidy',
            'low/deep.h': 'low high script tidy',
            'high/inner/beside.h': 'high script tidy',
            'helper.py': 'script tidy',
            'expected.txt': 'script tidy',
            'traces/one.json': 'replay tidy',
            'README.md': 'tidy',
            'high/meson.build': 'low high script replay tidy fails short skips',
        }.items():
            with self.subTest(path):
                self.assertCountEqual([test.name for test in changes.affected(self.build.tests(), dependencies, {path})], expected.split())

    def test_a_generated_source_leads_to_the_files_that_it_includes(self) -> None:
        self.write('low/low.cc', f'#include<{self.root}/build/generated.cc>\n')
        self.write('build/generated.cc', '#include "low/deep.h"\n')
        dependencies = changes.Dependencies(self.root, self.build.directory, FILES)
        self.assertIn('low', [test.name for test in changes.affected(self.build.tests(), dependencies, {'low/deep.h'})])

    def test_the_nearest_tests_are_those_of_the_closest_folder_above(self) -> None:
        programs = [Test(name, '', (f'{name}/{name}_test',), (f'{name}/{name}_test',)) for name in ('low', 'high')]
        script = Test('script', '', ('python3', 'script.py', 'high/tool'), ('high/tool',))
        for changed, expected in (({'high/inner/high.cc'}, ['high']), ({'low/low.h', 'README.md'}, ['low']), ({'README.md'}, [])):
            self.assertEqual([test.name for test in changes.nearest([*programs, script], changed)], expected)
        self.assertEqual(changes.case_filter(programs, {'high/inner/high.cc'}), ('--source-file=*/high/inner/*',))
        self.assertEqual(changes.case_filter(programs, {'high/inner/high.cc', 'low/low.h'}), ())

    def test_edited_new_deleted_and_moved_files_have_changed(self) -> None:
        self.assertEqual(changes.changed_files(self.root, 'HEAD'), set())
        self.write('README.md', 'edited')
        self.commit()
        self.write('new file.h', '')
        (self.root / 'helper.py').unlink()
        self.run_command('git', 'mv', 'low/low.h', 'low/moved.h')
        uncommitted = {'new file.h', 'helper.py', 'low/low.h', 'low/moved.h'}
        self.assertEqual(changes.changed_files(self.root, 'HEAD'), uncommitted)
        self.assertEqual(changes.changed_files(self.root, 'HEAD~'), uncommitted | {'README.md'})
        self.assertRaisesRegex(ValueError, 'no-such-commit', changes.changed_files, self.root, 'no-such-commit')


if __name__ == '__main__':
    unittest.main()
