#!/usr/bin/env python3
"""Checks the help of every command, and the completion, man pages and reference that from_help.py generates from it.

usage: from_help_test.py LOCKSTEP LOCKSTEPD
"""
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from apps.packages import from_help

LOCKSTEP, LOCKSTEPD = (str(Path(path).resolve()) for path in sys.argv[1:])
HERE = Path(__file__).resolve().parent
COMMANDS = from_help.commands_of(LOCKSTEP)


def run(*arguments: str) -> tuple[int, str, str]:
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run([LOCKSTEP, *arguments], capture_output=True, text=True, check=False, cwd=folder)
    return done.returncode, done.stdout, done.stderr


class Help(unittest.TestCase):
    def test_every_command_has_help(self) -> None:
        self.assertLessEqual({'sim', 'bench', 'snapshot save', 'flight list', 'faults'}, {command.name for command in COMMANDS})
        for command in COMMANDS:
            with self.subTest(command.synopsis):
                words = command.name.split()
                code, text, errors = run(*words, '--help')
                self.assertEqual((code, errors), (0, ''))
                self.assertEqual(run(*words, '-h'), (0, text, ''))
                self.assertEqual(run('help', *words), (0, text, ''))
                self.assertLessEqual(max(map(len, text.splitlines())), 120)
                self.assertTrue(command.synopsis.startswith(f'lockstep {command.name} '))
                self.assertTrue(command.flags)
                self.assertTrue(command.block('Exit codes: 0'))

    def test_examples_use_only_documented_flags(self) -> None:
        for command in COMMANDS:
            example = command.block('Example:').strip()
            self.assertTrue(example.startswith(f'lockstep {command.name}'), example)
            self.assertLessEqual(set(from_help.FLAG.findall(example)), set(command.flags), example)

    def test_an_error_is_one_line_with_a_hint(self) -> None:
        for line, code, hint in (('', 2, '`lockstep --help`'), ('shrnk', 2, 'did you mean `shrink`?'),
                                 ('flight', 2, '`lockstep flight --help`'), ('snapshot restor', 128, 'did you mean `restore`?'),
                                 ('sim --sedes 1', 2, 'did you mean `--seed'), ('sim --jobs 0', 2, 'not `0` (see `lockstep sim --help`)'),
                                 ('snapshot status --what', 128, '`lockstep snapshot status --help`')):
            with self.subTest(line):
                status, text, errors = run(*line.split())
                self.assertEqual((status, text, errors.count('\n')), (code, '', 1))
                self.assertIn(hint, errors)

    def test_a_passing_simulation_prints_a_short_summary(self) -> None:
        short, verbose = (run('sim', '--seed', '1', *flags)[1].splitlines() for flags in ((), ('--verbose',)))
        self.assertEqual(short[0], '1 run of single: 1 pass')
        self.assertLessEqual(len(short), 4)
        self.assertGreater(len(verbose), 10)
        self.assertLessEqual(max(map(len, short + verbose)), 120)


class Generated(unittest.TestCase):
    def test_completion(self) -> None:
        scripts = from_help.completion(LOCKSTEP) + from_help.completion(LOCKSTEPD)
        cases = [('lockstep sn', 'snapshot'), ('lockstep snapshot s', 'save status'), ('lockstep help flight e', 'export'),
                 ('lockstep bench f', 'footprint'), ('lockstep bench put --value', '--value-bytes'),
                 ('lockstep sim --scenario cl', 'cluster'),
                 ('lockstep replay x --g', '--gdb'), ('lockstep replay ', ''), ('lockstepd --name a --data', '--data-dir')]
        cases += [(f'lockstep {command.name} --hel', '--help') for command in COMMANDS]
        for line, expected in cases:
            words = line.split(' ')
            call = f'COMP_WORDS=({shlex.join(words)}); COMP_CWORD={len(words) - 1}; _{words[0]}; echo "${{COMPREPLY[*]}}"'
            self.assertEqual(subprocess.check_output(['bash', '-c', scripts + call], text=True).strip(), expected, line)

    def test_man_pages_have_every_flag(self) -> None:
        for program, template, names in (
                (LOCKSTEP, 'lockstep.1.in', [name for command in COMMANDS for name in (command.synopsis, *command.flags)]),
                (LOCKSTEPD, 'lockstepd.8.in', from_help.FLAG.findall(from_help.help_of(LOCKSTEPD)))):
            page = from_help.man_page(program, '1.0', (HERE / template).read_text(encoding='utf-8'))
            self.assertEqual([name for name in names if from_help.roff(name) not in page], [])

    @unittest.skipUnless(shutil.which('groff'), 'groff is not installed')
    def test_groff_accepts_the_man_pages(self) -> None:
        for program, template in ((LOCKSTEP, 'lockstep.1.in'), (LOCKSTEPD, 'lockstepd.8.in')):
            page = from_help.man_page(program, '1.0', (HERE / template).read_text(encoding='utf-8'))
            groff = ['groff', '-man', '-Tutf8', '-z', '-wall', '-Wbreak']
            done = subprocess.run(groff, input=page, capture_output=True, text=True, check=True)
            self.assertEqual(done.stderr, '')

    def test_the_reference_is_current(self) -> None:
        self.assertEqual((HERE / '../../docs/reference/cli.md').read_text(encoding='utf-8'), from_help.reference(LOCKSTEP),
                         'docs/reference/cli.md is outdated: run `ninja -C build cli-reference`')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
