"""Counts what a `meson test` run passed and failed, case by case, and shows the output of what failed.

A doctest program counts with its cases, a Python unittest program with its tests, anything else as one. A program that says all is well
and yet ends badly (a crash after the summary, a sanitizer report) counts one failure more; one that crashed or timed out before its
summary counts as one failure. One that was interrupted, because there was no time left for it, counts only if it had found something.

A skipped case must say why, or it counts as a failure. A program prints `SKIP: REASON` before it exits with 77, a doctest case calls
MESSAGE("SKIP: REASON") before it returns, and unittest prints its reasons with `verbosity=2`.

In a strict run a skipped case counts as a failure, unless its reason begins with `this machine`. Those words are for what no package can
supply, such as the privilege to mount a file system. A program that ran no case fails there too.
"""
import json
import re
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

DOCTEST = re.compile(r'\[doctest\] test cases:\s*(\d+)\s*\|\s*(\d+) passed\s*\|\s*(\d+) failed')
UNITTEST_RAN = re.compile(r'^Ran (\d+) tests? in ', re.MULTILINE)
UNITTEST_BAD = re.compile(r'^FAILED \((.*)\)$', re.MULTILINE)
UNITTEST_SKIPPED = re.compile(r'skipped=(\d+)')
SKIP_REASON = re.compile(r'''SKIP: (.+)|\bskipped ['"](.+)['"]''')
# A simulation says so at once, and goes on.
SEED_FAILED = re.compile(r'^seed \d+ (?:failed|is not deterministic)', re.MULTILINE)
SHOWN_LINES = 120
MACHINE_LIMIT = 'this machine '


def count(result: str, output: str) -> tuple[int, int, int]:
    """(passed, failed, skipped) of one program; `result` is meson's word for how it ended."""
    if result == 'SKIP':
        return 0, 0, 1
    if result == 'INTERRUPT':
        return 0, 1 if SEED_FAILED.search(output) else 0, 0
    passed = failed = skipped = 0
    counted = False
    for match in DOCTEST.finditer(output):
        passed += int(match.group(2))
        failed += int(match.group(3))
        counted = True
    if counted:
        skipped = output.count('MESSAGE: SKIP: ')
        passed -= skipped
    for match in UNITTEST_RAN.finditer(output):
        rest = UNITTEST_RAN.split(output[match.end():], maxsplit=1)[0]  # a script may run several programs
        bad_match = UNITTEST_BAD.search(rest)
        bad = 0
        if bad_match:
            bad = sum(int(n) for n in re.findall(r'(?:failures|errors)=(\d+)', bad_match.group(1)))
        skip_match = UNITTEST_SKIPPED.search(rest)
        skip = int(skip_match.group(1)) if skip_match else 0
        # A set-up that failed for a whole class is a failure without a test that ran.
        passed += max(0, int(match.group(1)) - bad - skip)
        failed += bad
        skipped += skip
        counted = True
    if not counted:
        return (1, 0, 0) if result == 'OK' else (0, 1, 0)
    if result != 'OK' and failed == 0:
        failed = 1
    return passed, failed, skipped


@dataclass
class Tally:
    """What the programs of one run of `meson test` add up to."""
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    seconds: dict[str, float] = field(default_factory=dict)  # of each program that was not interrupted
    failures: list[str] = field(default_factory=list, compare=False)  # a report for each program that failed

    def report_failure(self, report: str) -> None:
        print(report)
        self.failures.append(report)

    def add_skipped(self, program: str, cases: int, output: str, is_strict: bool) -> None:
        """Counts the skipped cases of one program, whose output has their reasons."""
        reasons = Counter(''.join(groups) for groups in SKIP_REASON.findall(output))
        refused = [reason for reason in reasons if is_strict and not reason.startswith(MACHINE_LIMIT)]
        for reason, times in reasons.items():
            if reason in refused:
                self.report_failure(f'--- {program} lacks a dependency, which this run requires: {reason}')
            else:
                print(f'    {min(times, cases)} skipped in {program}: {reason}')
        # A program that exits with 77 is one case, but may give several reasons.
        failed = min(cases, sum(reasons[reason] for reason in refused))
        self.failed += failed
        self.skipped += cases - failed
        if reasons.total() < cases:
            self.report_failure(f'--- {program} skipped a case without a reason. .ci/tally.py describes how to give one.')
            self.failed += 1


def tally(log: Path, label: str, is_strict: bool = False) -> Tally:
    """Reads the log that meson wrote, one JSON object per test program, and prints what a reader of ./test wants to know of it."""
    total = Tally()
    text = log.read_text(encoding='utf-8') if log.exists() else ''
    for line in text.split('\n')[:-1]:  # a last line without its end is one that meson was killed in
        program = json.loads(line)
        name, result = program['name'], program['result']
        output = (program.get('stdout') or '') + '\n' + (program.get('stderr') or '')
        passed, failed, skipped = count(result, output)
        total.passed += passed
        total.failed += failed
        if result != 'INTERRUPT':
            total.seconds[name.rpartition(' / ')[2]] = program['duration']  # without its suites
        if failed:
            title = f'--- {label}: {name}: {result}, exit {program.get("returncode")}, {failed} failed'
            total.report_failure('\n    '.join([title, *output.strip().splitlines()[-SHOWN_LINES:]]))
        if is_strict and result == 'OK' and passed + skipped == 0:
            total.report_failure(f'--- {label}: {name} ran no case. Check the names or filters in its arguments.')
            total.failed += 1
        if skipped:
            total.add_skipped(f'{label}: {name}', skipped, output, is_strict)
    print(f'{label}: {total.passed} passed, {total.failed} failed, {total.skipped} skipped in {len(total.seconds)} programs')
    return total
