#!/usr/bin/python3
"""Tests of words.py: prose with a rejected word is found, and names that contain one are not."""
import unittest

import words
from source import Source


def findings(path: str, text: str, is_new: bool = True) -> list[str]:
    return [str(finding) for finding in words.check(Source(path, text), {path} if is_new else set())]


class Words(unittest.TestCase):
    def test_a_finding_has_the_line_and_the_standard_term(self) -> None:
        self.assertEqual(findings('docs/a.md', '```\nx\n```\nOpen the Door.\n'), ['docs/a.md:4: `Door`: write listener'])

    def test_comments_and_literals_of_new_files_are_read(self) -> None:
        for path, text in (('core/a.h', 'int a;  // whoever asks\n'), ('core/a_test.cc', 'TEST_CASE("it is told") {}\n'),
                           ('a.py', '"""Nobody waits."""\n'), ('a.py', 'a = 1  # his key\n'), ('a.js', "show('in the calm');\n"),
                           ('sim/bugs/a.patch', 'Bug: A small mistake.\nOracle: log\n')):
            self.assertEqual(len(findings(path, text)), 1, text)

    def test_of_old_files_only_the_messages_are_read(self) -> None:
        self.assertEqual(len(findings('apps/flags.cc', '// whoever\nhelp("for whoever runs it");\n', is_new=False)), 1)
        self.assertEqual(findings('core/a_test.cc', 'TEST_CASE("it is told") {}\n', is_new=False), [])
        self.assertEqual(findings('a.py', '"""Nobody waits."""\n', is_new=False), [])

    def test_names_are_not_prose(self) -> None:
        self.assertEqual(findings('docs/a.md', 'See sim/tenant.h, sim::Tenant, `calm`, calm_at and --until-told in the header.\n'), [])
        self.assertEqual(findings('sim/a.cc', 'Tenant& tenant = draw("drill");\n'), [])


if __name__ == '__main__':
    unittest.main()
