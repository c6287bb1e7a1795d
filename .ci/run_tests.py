"""What ./test does once Debian's packages are there.

usage: run_tests.py SECONDS [--quick | --all]

SECONDS have gone by since ./test began; they count as time of the budget, too.
"""
import io
import os
import signal
import sys
import time
import traceback

from budget import VARIABLE, Budget, minutes_from, work_through
from durations import TAKES
from estimates import Estimates
from planner import Planner
from runner import Runner
from stages import FAST_TESTS, GCC, commit_number, quick_tests, read_tests, stages
from yardstick import measure

ENDINGS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def everyday_tests(runner: Runner, is_quick: bool) -> None:
    if not runner.make(GCC):
        return
    tests = read_tests()
    chosen = quick_tests(tests) if is_quick else [test.name for test in tests if test.suite != 'long']
    runner.suite('quick tests' if is_quick else 'fast tests', GCC, chosen if is_quick else FAST_TESTS, {})
    print(f'{len(tests) - len(chosen)} more test programs belong to {"./test and " if is_quick else ""}./test --all')


def all_tests(runner: Runner, budget: Budget) -> None:
    """The fast tests, however long they take, and then the stages that fit into the budget."""
    estimates = Estimates(measure(), TAKES)
    planner = Planner(runner, estimates)
    if planner.make(GCC):
        runner.suite('fast tests', GCC, FAST_TESTS, {})
    planned = stages(planner, read_tests(), commit_number())
    left_out = work_through(planned, budget)
    runner.skipped += sum(name not in runner.took for stage in planned for name in stage.tests or [stage.name])
    if measured := estimates.lines():
        print('Measured, as lines of .ci/durations.py:', *measured, sep='\n')
    if left_out:
        print(f'Skipped for lack of time ({VARIABLE} sets the budget):', *left_out, sep='\n    ')


def main(spent: float, *options: str) -> int:
    """The exit code of ./test."""
    begin = time.monotonic() - spent
    is_all = '--all' in options
    try:
        minutes = minutes_from(os.environ.get(VARIABLE) if is_all else None)
    except ValueError as error:
        print(error, file=sys.stderr)
        return 2
    runner = Runner()
    try:
        if is_all:
            all_tests(runner, Budget(minutes, spent))
        else:
            everyday_tests(runner, '--quick' in options)
    except Exception:  # pylint: disable=broad-exception-caught  # the last line is printed in any case
        traceback.print_exc()
        runner.failed += 1
    print(f'[all: {time.monotonic() - begin:.0f} s]')
    print(f'{runner.passed} passed, {runner.failed} failed, {runner.skipped} skipped')
    return 1 if runner.failed else 0


def end(number: int, _: object) -> None:
    """Ends this program in good order: process.run() ends what it has started when SystemExit passes through it."""
    for other in ENDINGS:
        signal.signal(other, signal.SIG_IGN)
    sys.exit(128 + number)


if __name__ == '__main__':
    for ending in ENDINGS:
        if signal.getsignal(ending) != signal.SIG_IGN:  # as nohup has it
            signal.signal(ending, end)
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)
    sys.exit(main(float(sys.argv[1]), *sys.argv[2:]))
