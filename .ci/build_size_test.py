#!/usr/bin/python3
"""Limits what ./run and ./test compile, so that a newcomer's first commands stay fast. It counts, and measures no time.

It configures a directory of its own, because an existing one may have other options. docs/decisions/0007-unity-builds.md says what a
unit costs.
"""
import re
import subprocess
import tempfile
import unittest
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import stages
from builds import ROOT, Build

SERVER = 'apps/lockstepd/lockstepd'
ADVICE = 'Add small files to an existing library, or move a test out of FAST_TESTS. Raise the limit only if newcomers need the addition.'


@dataclass(frozen=True)
class Size:
    units: int  # how often the compiler runs
    lines: int  # of the tree's .cc and .proto files; a header is read by many units, so the count of units stands for it


RUN_MAX = Size(units=26, lines=76_000)
RUN_AND_TEST_MAX = Size(units=68, lines=160_000)


def size_of(build: Path, targets: Sequence[str]) -> Size:
    listed = subprocess.check_output(['ninja', '-C', build, '-t', 'inputs', *targets], text=True).splitlines()
    inputs = {(build / name).resolve() for name in listed}
    units = [path for path in inputs if path.suffix == '.o']
    sources = {path for path in inputs if path.suffix in ('.cc', '.proto')}
    for unity_file in (path for path in inputs if re.search(r'-unity\d+\.cpp$', path.name)):
        sources |= {Path(name).resolve() for name in re.findall(r'#include<(.*)>', unity_file.read_text(encoding='utf-8'))}
    # A generated file exists only after a build.
    written = [path for path in sources if path.is_relative_to(ROOT) and not path.is_relative_to(build)]
    return Size(len(units), sum(path.read_bytes().count(b'\n') for path in written))


class BuildSize(unittest.TestCase):
    build: Build

    @classmethod
    def setUpClass(cls) -> None:
        cls.build = Build(cls.enterClassContext(tempfile.TemporaryDirectory()), '')
        subprocess.run(['meson', 'setup', cls.build.directory, ROOT], stdout=subprocess.DEVNULL, check=True)

    def check(self, targets: Sequence[str], limit: Size) -> None:
        size = size_of(self.build.directory, targets)
        print(size)
        self.assertLessEqual(size.units, limit.units, ADVICE)
        self.assertLessEqual(size.lines, limit.lines, ADVICE)
        self.assertGreater(size.lines, limit.lines * 3 // 4, 'Either files were not counted, or the limit should be lowered.')

    def test_run(self) -> None:
        self.check([SERVER], RUN_MAX)

    def test_run_and_test(self) -> None:
        tests = filter(stages.FAST.selects, self.build.tests())
        self.check([SERVER, *(target for test in tests for target in test.targets)], RUN_AND_TEST_MAX)


if __name__ == '__main__':
    unittest.main()
