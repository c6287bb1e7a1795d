"""Runs stages, prints how long each part took, and counts the results."""
import math
import os
import resource
import shlex
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

import process
from builds import Build, Test
from stages import GCC, Stage
from tally import tally

CORES = len(os.sched_getaffinity(0))
# The exit code of a command that needs a program that is not installed.
SKIPPED = 77
# How many lines from the end of a failure's report the summary repeats.
REPEATED_LINES = 25
DEADLINE_VARIABLE = 'LOCKSTEP_TEST_MINUTES'


class Ended(Exception):
    """A step has failed or was skipped, and has been counted. The rest of its stage cannot run."""


@dataclass(frozen=True)
class StageResult:
    """One line of the table at the end of a run."""
    name: str
    outcome: str  # passed, skipped, FAILED or UNFINISHED
    seconds: float
    cpu_seconds: float


def children_cpu_seconds() -> float:
    """The CPU time of all commands that have ended, including the processes that they started."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Runner:
    """What one ./test has done so far."""

    def __init__(self, deadline: float = math.inf, is_strict: bool = False) -> None:
        self.deadline = deadline  # a time of time.monotonic(); a stage that has not ended by then fails
        self.is_strict = is_strict  # a missing dependency fails a test or a stage, instead of skipping it
        self.passed = 0
        self.failed = 0
        self.skipped = 0
        self.results: list[StageResult] = []
        self.failures: list[str] = []  # the report of each failure; its first line names the stage and the test

    def run(self, stage: Stage) -> bool:
        """Returns whether the stage has passed: no test failed, and not all were skipped."""
        return self.attempt(stage.name, lambda: self._run(stage))

    def attempt(self, name: str, steps: Callable[[], object]) -> bool:
        """Like run(), for any steps."""
        passed, failed = self.passed, self.failed
        begin, cpu_begin = time.monotonic(), children_cpu_seconds()
        is_finished = True
        try:
            if time.monotonic() >= self.deadline:
                raise process.Stopped
            steps()
        except Ended:
            pass  # it has been reported and counted
        except process.Stopped:
            is_finished = False
            self.failures.append(f'--- {name} did not finish before the deadline. {DEADLINE_VARIABLE} sets a later one.')
            self.failed += 1

        if not is_finished:
            outcome = 'UNFINISHED'
        elif self.failed > failed:
            outcome = 'FAILED'
        else:
            outcome = 'passed' if self.passed > passed else 'skipped'
        self.results.append(StageResult(name, outcome, time.monotonic() - begin, children_cpu_seconds() - cpu_begin))
        return outcome == 'passed'

    def configure(self, build: Build) -> list[Test]:
        """Returns the build's tests, as today's meson.build files define them."""
        log = build.directory / 'configure.log'
        self._step(f'configure {build.folder}', build.configure_command(), log)
        self._step(f'configure {build.folder}', build.ninja_command(['build.ninja']), log)
        return build.tests()

    def check(self, name: str, command: Sequence[str], log: Path) -> None:
        """Runs a command that counts as one test."""
        begin = time.monotonic()
        self._step(name, command, log)
        self.passed += 1
        print(f'[{name}: {time.monotonic() - begin:.0f} s]')

    def repeat_failures(self) -> None:
        """Later stages print so much that a terminal or the end of a CI log no longer shows an early failure."""
        if self.failures:
            print('Summary of the failures:')
        for report in self.failures:
            title, *lines = report.splitlines()
            print(title, *lines[-REPEATED_LINES:], sep='\n')

    def print_results(self) -> None:
        width = max((len(result.name) for result in self.results), default=0)
        for result in self.results:
            print(f'{result.name:{width}}  {result.outcome:10} {result.seconds:5.0f} s {result.cpu_seconds:6.0f} s of CPU time')

    def _run(self, stage: Stage) -> None:
        if stage.gcc_targets:
            self.configure(GCC)
            self._build(stage.name, GCC, stage.gcc_targets)
        tests = [test for test in self.configure(stage.build) if stage.selects(test)]
        assert tests, f'the stage {stage.name} selects no test'
        self._build(stage.name, stage.build, [*stage.targets, *(target for test in tests for target in test.targets)])
        self._test(stage, tests)

    def _build(self, name: str, build: Build, targets: Iterable[str]) -> None:
        begin = time.monotonic()
        # Without a target, ninja would build everything.
        self._step(f'{name}: build', build.ninja_command(['build.ninja', *sorted(set(targets))]), build.directory / 'build.log')
        print(f'[{name}: built in {build.folder}: {time.monotonic() - begin:.0f} s]')

    def _test(self, stage: Stage, tests: Sequence[Test]) -> None:
        name, build = stage.name, stage.build
        results, log = build.directory / 'meson-logs' / f'{name}.json', build.directory / f'{name}.log'
        results.unlink(missing_ok=True)
        options = ['--num-processes', str(CORES + stage.extra_slots), '--logbase', name, f'--test-args={shlex.join(stage.test_arguments)}']
        form = 'SHORT_TESTS=1' if stage.is_short else '--unset=SHORT_TESTS'
        command = ['env', form, *build.test_command([*options, *(test.name for test in tests)])]
        begin = time.monotonic()
        try:
            status = process.run(command, log, self.deadline)
        finally:
            # The tests that ended before an interruption count too.
            result = tally(results, name, self.is_strict)
            self.passed += result.passed
            self.failed += result.failed
            self.skipped += result.skipped
            self.failures += result.failures
        # The results say more than meson's exit code, unless meson itself has failed.
        if len(result.seconds) != len(tests) or (status != 0 and result.failed == 0):
            self._fail(name, log)
        print(f'[{name}: tested: {time.monotonic() - begin:.0f} s]')

    def _step(self, name: str, command: Sequence[str], log: Path) -> None:
        status = process.run(command, log, self.deadline)
        if status == SKIPPED and not self.is_strict:
            print(f'[{name}: skipped] {log.read_text(errors="replace").strip()}')
            self.skipped += 1
            raise Ended
        if status != 0:
            self._fail(name, log)

    def _fail(self, name: str, log: Path) -> None:
        process.explain(log)
        print(f'[{name}: FAILED]')
        self.failures.append(f'--- {name} failed; see {log}')
        self.failed += 1
        raise Ended
