"""Makes stages of builds and tests: what the runner runs, with what the estimates expect of it."""
import math
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from pathlib import Path

from budget import Stage, Step, side_by_side
from builds import Build
from estimates import Estimates
from process import Stopped
from runner import SLOTS, Runner


class Planner:
    """The stages that it makes tell the estimates how long they really took."""

    def __init__(self, runner: Runner, estimates: Estimates) -> None:
        self._runner = runner
        self._estimates = estimates

    def make(self, build: Build, until: float = math.inf) -> bool:
        """Builds it, unless that has been tried before. False: it cannot be built."""
        if self._runner.is_decided(build):
            return self._runner.make(build)
        share, begin = build.share_left(), time.monotonic()
        # If only a warm compiler cache lets it end in time, it has to show soon that there is one.
        if begin + self._estimates.build_seconds_uncached(build.name, share) > until:
            until = min(until, begin + 2 * self._estimates.build_seconds(build.name, share) + 60)
        try:
            is_made = self._runner.make(build, until)
        except Stopped:
            self._estimates.cache_did_not_help()
            raise
        if is_made:
            self._estimates.build_took(build.name, share, time.monotonic() - begin)
        return is_made

    def suite(self, name: str, build: Build, arguments: Sequence[str], environment: Mapping[str, str] | None = None) -> Stage:
        """Tests that are worth something together. `arguments` are those of `meson test`."""
        return self._stage(name, [build], partial(self._runner.suite, name, build, arguments, environment or {}))

    def program(self, name: str, builds: Sequence[Build], command: Sequence[str], log: Path) -> Stage:
        """A program that needs several builds, and counts its tests itself."""
        return self._stage(name, builds, partial(self._runner.program, name, command, log))

    def long_tests(self, tests: Sequence[str], build: Build) -> Stage:
        """Tests that run side by side, or a single one. Each counts for itself, so they end with the budget."""
        name = ', '.join(tests)

        def run(until: float) -> bool:
            try:
                self._runner.suite(name, build, tests, {}, until)
            except Stopped:
                unfinished = [test for test in tests if test not in self._runner.took]
                raise Stopped(f'without a result: {", ".join(unfinished)}' if len(tests) > 1 else '') from None
            finally:
                for test in tests:
                    if test in self._runner.took:
                        self._estimates.took(test, self._runner.took[test])
            return True

        def seconds() -> float:
            return side_by_side(map(self._estimates.seconds, tests), SLOTS)
        return Stage(name, [self._build_step(build), Step(seconds, run)], overrun=0, tests=tests)

    def _stage(self, name: str, builds: Iterable[Build], run: Callable[[float], None]) -> Stage:
        """`run` is one of the runner's, which notes under `name` how long it took."""
        def run_and_learn(until: float) -> bool:
            run(until)
            self._estimates.took(name, self._runner.took[name])
            return True
        return Stage(name, [*map(self._build_step, builds), Step(partial(self._estimates.seconds, name), run_and_learn)])

    def _build_step(self, build: Build) -> Step:
        def seconds() -> float:
            return 0.0 if self._runner.is_decided(build) else self._estimates.build_seconds(build.name, build.share_left())
        return Step(seconds, partial(self.make, build))
