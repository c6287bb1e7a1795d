"""Runs builds and tests, says how long each took, and counts the results."""
import math
import re
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

import process
from builds import Build
from tally import count, tally
from yardstick import core_count

# One test more at a time than there are cores: those of real processes mostly wait.
SLOTS = core_count() + 1


class Runner:
    """What one ./test has done so far."""

    def __init__(self) -> None:
        self.passed = 0
        self.failed = 0
        self.skipped = 0
        self.took: dict[str, float] = {}  # seconds, by the name of a build, a suite or a single test program
        self._made: dict[Build, bool] = {}

    def is_decided(self, build: Build) -> bool:
        """Whether it stands built, or cannot be."""
        return build in self._made

    def make(self, build: Build, until: float = math.inf) -> bool:
        """Builds it, unless that has been tried before: a failure is counted once."""
        if build not in self._made:
            begin = time.monotonic()
            self._made[build] = build.make(until)
            self._ended(build.name, begin, self._made[build])
        return self._made[build]

    def suite(self, name: str, build: Build, arguments: Sequence[str], environment: Mapping[str, str], until: float = math.inf) -> None:
        """Runs tests that stand built. `arguments` are options of `meson test`, or names of tests."""
        file = re.sub('[^A-Za-z0-9]+', '-', name)[:100]
        programs, log = build.directory / 'meson-logs' / f'{file}.json', build.directory / f'{file}.log'
        programs.unlink(missing_ok=True)
        # Time limits are for what hangs, not for a busy machine.
        command = ['meson', 'test', '-t', '4', '--num-processes', str(SLOTS), '-C', str(build.directory), '--no-rebuild',
                   '--logbase', file, *arguments]
        begin = time.monotonic()
        try:
            status = process.run(command, log, until, environment)
        finally:
            # What has ended before it was stopped counts, too.
            result = tally(programs, name)
            self.passed += result.passed
            self.failed += result.failed
            self.skipped += result.skipped
            self.took.update(result.seconds)
        # meson's exit code says less than its log, but for one thing: that meson itself has failed.
        is_complete = bool(result.seconds) and (status == 0 or result.failed > 0)
        if not is_complete:
            process.explain(log)
        self._ended(name, begin, is_complete)

    def program(self, name: str, command: Sequence[str], log: Path, until: float = math.inf) -> None:
        """Runs a program that counts its tests itself, as Python's unittest does."""
        begin = time.monotonic()
        status = process.run(command, log, until)
        passed, failed, skipped = count('OK' if status == 0 else 'FAIL', log.read_text(errors='replace'))
        if failed:
            process.explain(log)
        print(f'{name}: {passed} passed, {failed} failed, {skipped} skipped')
        self.passed += passed
        self.failed += failed
        self.skipped += skipped
        self._ended(name, begin, True)

    def _ended(self, name: str, begin: float, is_good: bool) -> None:
        self.took[name] = time.monotonic() - begin
        if is_good:
            print(f'[{name}: {self.took[name]:.0f} s]', flush=True)
        else:
            print(f'[{name}: FAILED after {self.took[name]:.0f} s]', flush=True)
            self.failed += 1
