#!/usr/bin/env python3
"""Checks that including lockstep/*.h claims only the namespace `lockstep` and macros that begin with LOCKSTEP_.

usage: public_headers_test.py COMPILER...
"""
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from property_tests import ROOT
from property_tests.lint.source import bare_code

HEADERS = sorted(ROOT.glob('lockstep/*.h'))
PUBLIC = ''.join(f'#include <lockstep/{path.name}>\n' for path in HEADERS)


def compiled(text: str, *flags: str) -> str:
    """Runs the compiler with an include directory that has only lockstep/, as in the installed package."""
    protobuf = subprocess.check_output(['pkg-config', '--cflags', 'protobuf'], text=True).split()
    with tempfile.TemporaryDirectory() as folder:
        (Path(folder) / 'lockstep').symlink_to(ROOT / 'lockstep')
        command = [*sys.argv[1:], '-std=c++23', f'-I{folder}', *protobuf, *flags, '-xc++', '-']
        return subprocess.check_output(command, input=text, text=True, cwd=folder)


class PublicHeadersTest(unittest.TestCase):
    def test_a_program_may_use_the_names_of_the_lower_layers(self) -> None:
        names = 'base, io, sim, service, node, client, hosting, rpc, peer, raft, replica, runs, detail, rc, ASSERT, DASSERT'
        if 'namespace absl' not in compiled('#include <google/protobuf/message.h>\n', '-E'):  # since release 22 protobuf declares it
            names += ', absl'
        compiled(f'{PUBLIC}int {names};\n#if defined(ASSERT) || defined(DASSERT)\n#error\n#endif\n', '-fsyntax-only')

    def test_only_standard_and_protobuf_headers_define_macros(self) -> None:
        others = {name for path in HEADERS for name in re.findall(r'#include <(.+)>', path.read_text(encoding='utf-8'))}
        self.assertEqual([name for name in others if not re.fullmatch(r'\w+|google/protobuf/.+', name)], [])
        theirs, ours = (set(re.findall(r'^#define (\w+)', compiled(text, '-dM', '-E'), re.MULTILINE))
                        for text in (''.join(f'#include <{name}>\n' for name in sorted(others)), PUBLIC))
        self.assertIn('GOOGLE_PROTOBUF_VERSION', ours)
        self.assertEqual([name for name in ours ^ theirs if not name.startswith('LOCKSTEP_')], [])

    def test_an_older_standard_gets_one_error(self) -> None:
        command = [*sys.argv[1:], '-std=c++20', f'-I{ROOT}', '-fsyntax-only', '-xc++', '-']
        done = subprocess.run(command, input='#include <lockstep/result.h>\n', capture_output=True, text=True, check=False)
        [error] = re.findall(r': error: .*', done.stderr)
        self.assertIn('Lockstep needs -std=c++23 and GCC 16', error)

    def test_every_declaration_is_in_the_namespace(self) -> None:
        for path in HEADERS:
            code, count = re.sub(r'^#.*', '', bare_code(path.read_text(encoding='utf-8')), flags=re.MULTILINE), 1
            while count > 0:
                code, count = re.subn(r'\{[^{}]*\}', ' BODY ', code)
            self.assertRegex(' '.join(code.split()), r'^(namespace lockstep(::\w+)* BODY ?)+$', path)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
