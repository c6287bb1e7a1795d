"""What ./test does once the packages are there. ./test has checked the mode, and its --help describes the arguments.

usage: run_tests.py SECONDS [MODE [ARGUMENT...]]

SECONDS have gone by since ./test began; they count towards the deadline.
"""
import io
import math
import os
import signal
import sys
import textwrap
import time
import traceback
from collections.abc import Sequence
from functools import partial

import changes
import stages
from builds import ROOT
from progress import Progress
from runner import DEADLINE_VARIABLE, Ended, Runner
from stages import GCC, Stage

ENDINGS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
DEADLINE_MINUTES = 88  # CI ends the run after 90, without a summary
LINT = (sys.executable, str(ROOT / 'property_tests/lint/lint.py'))
OTHER_MODES = '''These were the fast tests. The other modes add:
  ./test --full     the tests of all other parts, the examples and the linters
  ./test --all      slow tests, the previous release's programs, packages, clang-tidy and the sanitizers, as in CI
  ./test --nightly  long simulations, comparisons with etcd, upgrades, power cuts, fuzzers and other compilers'''


class UsageError(Exception):
    """The text says what to do."""


def deadline_seconds(text: str) -> float:
    if not text:
        return DEADLINE_MINUTES * 60
    if not text.isascii() or not text.isdecimal():
        raise UsageError(f"{DEADLINE_VARIABLE} is '{text}'. Set it to a whole number of minutes, or unset it for {DEADLINE_MINUTES}.")
    return int(text) * 60


def choose(known: Sequence[Stage], names: Sequence[str], mode: str) -> Sequence[Stage]:
    """The stages with these names, or all if there is no name."""
    by_name = stages.by_name(known)
    if unknown := [name for name in names if name not in by_name]:
        raise UsageError(f'./test {mode} has no stage named {unknown[0]}. ./test {mode} --list prints the names.')
    return [stage for name in names for stage in by_name[name]] or known


def print_names(title: str, names: Sequence[str]) -> None:
    if names:
        print(title, textwrap.fill(' '.join(names), 120, initial_indent='    ', subsequent_indent='    ', break_on_hyphens=False), sep='\n')


def run_all(runner: Runner, names: Sequence[str]) -> None:
    for stage in choose(stages.ALL, names, '--all'):
        runner.run(stage)
    runner.repeat_failures()
    runner.print_results()


def run_nightly(runner: Runner, names: Sequence[str]) -> None:
    chosen = choose(stages.nightly(runner.configure(GCC)), names, '--nightly')
    progress = Progress(ROOT, GCC.directory / 'nightly-passed.txt')
    if not names:
        passed = progress.passed()
        print_names('These stages have already passed on this tree:', [stage.name for stage in chosen if stage.name in passed])
        chosen = [stage for stage in chosen if stage.name not in passed]
    for stage in chosen:
        if runner.run(stage):
            progress.note_pass(stage.name)
    runner.repeat_failures()
    runner.print_results()


def run_changed(runner: Runner, since: str) -> None:
    try:
        changed = changes.changed_files(ROOT, since)
        files = changes.git_paths(ROOT, 'ls-files') | changed
    except ValueError as error:
        raise UsageError(f'./test --changed needs a clone and one of its commits. git says: {error}') from None
    if not changed:
        print(f'Nothing has changed since {since}.')
        return
    tests = runner.configure(GCC)
    affected = changes.affected(tests, changes.Dependencies(ROOT, GCC.directory, files), changed)
    # The test `lint` reads all new files. Below, only the changed ones are linted.
    regular = [test for test in affected if stages.is_regular(test) and test.name != 'lint']
    print(f'Changed files: {len(changed)}. They can affect {len(regular)} of {sum(map(stages.is_regular, tests))} test programs.')

    # The parts come in the order in which they are likely to find a bug. Each part runs only if the earlier ones found nothing.
    first = changes.nearest(regular, changed)
    some_cases = changes.case_filter(first, changed)
    others = [test for test in regular if some_cases or test not in first]
    if first:
        runner.run(Stage('nearest', GCC, first.__contains__, test_arguments=some_cases))
    if not runner.failed:
        lint(runner, sorted(path for path in changed if (ROOT / path).is_file()))
    if others and not runner.failed:
        runner.run(Stage('affected', GCC, others.__contains__, extra_slots=stages.REGULAR.extra_slots))

    of_all = [stage for stage in stages.ALL if stage not in stages.REGULAR_STAGES]
    for mode, known in (('--all', of_all), ('--nightly', stages.nightly(tests))):
        covering = [stage.name for stage in known if any(map(stage.selects, affected))]
        print_names(f'These stages of ./test {mode} cover the changes too:', covering)


def lint(runner: Runner, paths: Sequence[str]) -> None:
    modes: dict[str, list[str]] = {'lint': []} if paths else {}
    if any(path.endswith(('.h', '.cc')) for path in paths):
        modes |= {name: [f'--{name}', str(GCC.directory)] for name in ('clang', 'clang-tidy')}
    for name, options in modes.items():
        command = [*LINT, *options, '--only', *paths]
        runner.attempt(name, partial(runner.check, name, command, GCC.directory / f'changed-{name}.log'))


def run_mode(runner: Runner, mode: str, arguments: Sequence[str]) -> None:
    if mode == '--all':
        run_all(runner, arguments)
    elif mode == '--nightly':
        run_nightly(runner, arguments)
    elif mode == '--changed':
        run_changed(runner, arguments[0] if arguments else 'HEAD')
    elif mode == '--quick':
        runner.run(stages.QUICK)
    elif mode == '--full':
        runner.run(stages.FULL)
    else:
        runner.run(stages.FAST)
        print(OTHER_MODES)


def main(spent: str, mode: str = '', *arguments: str) -> int:
    """The exit code of ./test."""
    begin = time.monotonic() - float(spent)
    runner = Runner(is_strict=mode == '--all')
    try:
        if arguments == ('--list',):
            print(*(stage.name for stage in (stages.ALL if mode == '--all' else stages.nightly(runner.configure(GCC)))), sep='\n')
            return 0
        runner.deadline = begin + deadline_seconds(os.environ.get(DEADLINE_VARIABLE, '')) if mode == '--all' else math.inf
        run_mode(runner, mode, arguments)
    except UsageError as error:
        print(error, file=sys.stderr)
        return 2
    except Ended:
        pass  # it has been reported and counted
    except Exception:  # the last line is printed in any case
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
    sys.exit(main(*sys.argv[1:]))
