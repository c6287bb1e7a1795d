#!/usr/bin/python3
"""Limits what ./run and ./test compile, so that a newcomer's first commands stay fast. It counts, and measures no time.

usage: build_size_test.py BUILD

BUILD must be configured, but need not be built. docs/decisions/0007-unity-builds.md says what a unit and a line cost.
"""
import re
import subprocess
import sys
import unittest
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import stages
from builds import ROOT, Build

BUILD = Build(sys.argv[1], '')
SERVER = 'apps/lockstepd/lockstepd'
# The limits hold for the default sizes of units.
DEFAULT_OPTIONS = {'unity': 'on', 'unity_size': 80, 'server_unity_size': 80}
ADVICE = 'Add small files to an existing library, or move a test out of FAST_TESTS. Raise the limit only if newcomers need the addition.'


@dataclass(frozen=True)
class Size:
    units: int  # how often the compiler runs
    lines: int  # of the tree's .cc and .proto files; a header is read by many units, so the count of units stands for it


RUN_MAX = Size(units=25, lines=76_000)
RUN_AND_TEST_MAX = Size(units=66, lines=155_000)


def size_of(targets: Sequence[str]) -> Size:
    listed = subprocess.check_output(['ninja', '-C', BUILD.directory, '-t', 'inputs', *targets], text=True).splitlines()
    inputs = {(BUILD.directory / name).resolve() for name in listed}
    units = [path for path in inputs if path.suffix == '.o']
    sources = {path for path in inputs if path.suffix in ('.cc', '.proto')}
    for unity_file in (path for path in inputs if re.search(r'-unity\d+\.cpp$', path.name)):
        sources |= {Path(name).resolve() for name in re.findall(r'#include<(.*)>', unity_file.read_text(encoding='utf-8'))}
    # A generated file exists only after a build.
    written = [path for path in sources if path.is_relative_to(ROOT) and not path.is_relative_to(BUILD.directory)]
    return Size(len(units), sum(path.read_bytes().count(b'\n') for path in written))


class BuildSize(unittest.TestCase):
    def setUp(self) -> None:
        options = {option['name']: option['value'] for option in BUILD.introspect('buildoptions')}
        if any(options[name] != value for name, value in DEFAULT_OPTIONS.items()):
            self.skipTest('needs a build directory with the default sizes of units')

    def check(self, targets: Sequence[str], limit: Size) -> None:
        size = size_of(targets)
        print(size)
        self.assertLessEqual(size.units, limit.units, ADVICE)
        self.assertLessEqual(size.lines, limit.lines, ADVICE)
        self.assertGreater(size.lines, limit.lines * 3 // 4, 'Either files were not counted, or the limit should be lowered.')

    def test_run(self) -> None:
        self.check([SERVER], RUN_MAX)

    def test_run_and_test(self) -> None:
        self.check([SERVER, *(target for test in BUILD.tests() if stages.FAST.selects(test) for target in test.targets)], RUN_AND_TEST_MAX)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
