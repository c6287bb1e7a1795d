#!/usr/bin/python3
"""Cuts the power of disks under real file systems, and requires that nothing acknowledged is lost (README.md)."""
import argparse
import fnmatch
import os
import random
import shlex
import shutil
import signal
import sys
import tempfile
import unittest
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache, partial
from pathlib import Path

from property_tests.process.power_cuts.archiver import cut_archiver
from property_tests.process.power_cuts.etcd_import import cut_imports
from property_tests.process.power_cuts.kernel import MKFS_FLAGS, CommandFailed
from property_tests.process.power_cuts.load import cut_first_starts, cut_under_load
from property_tests.process.power_cuts.migration import cut_migrations
from property_tests.process.power_cuts.outbox import cut_outbox
from property_tests.process.power_cuts.restore import cut_restores
from property_tests.process.power_cuts.rig import DataLoss, ProcessFailed, Programs, Rig
from property_tests.support.nameserver import enter_network

SCENARIOS: dict[str, Callable[[Rig], None]] = {
    'first_start': cut_first_starts,
    'first_start_wal_dir': partial(cut_first_starts, has_wal_disks=True),
    'load': cut_under_load,
    'load_wal_dir': partial(cut_under_load, has_wal_disks=True),
    'load_cluster': partial(cut_under_load, size=3),
    'outbox': cut_outbox,
    'archiver': cut_archiver,
    'import': cut_imports,
    'import_wal_dir': partial(cut_imports, has_wal_disks=True),
    'import_cluster': partial(cut_imports, size=3),
    'restore': cut_restores,
    'restore_wal_dir': partial(cut_restores, has_wal_disks=True),
    'migration_1778173': partial(cut_migrations, commit='1778173', expected_hash=246941534),
    'migration_d22e892d': partial(cut_migrations, commit='d22e892d', expected_hash=733208883, root_password='root'),
}
# The first control shows that a cut loses unsynced data, and the second that the checks of each scenario notice a loss.
CONTROLS = {
    'no_fsync': ['load', 'outbox'],
    'no_flush': ['load', 'outbox', 'archiver', 'import', 'restore', 'migration_1778173'],
}
CONTROL_ATTEMPTS_MAX = 10
SKIPPED = 77


@cache
def obstacle(programs: Programs, file_system: str) -> str:
    """Returns why this machine cannot mount the file system on a disk of the test, or nothing if it can."""
    if not shutil.which(f'mkfs.{file_system}'):
        return f'mkfs.{file_system} is not installed'
    with Rig(programs, file_system, seed='', round_count=0) as rig:
        try:
            rig.set_up()
            rig.add_disk()
        except (OSError, CommandFailed) as error:
            return f'{file_system} cannot be mounted on a loop device over FUSE: {" ".join(str(error).split())}'
    return ''


class Case(unittest.TestCase):
    def __init__(self, options: argparse.Namespace, file_system: str, scenario: str, control: str = '') -> None:
        super().__init__('run_control' if control else 'run_scenario')
        self.options = options
        self.programs = Programs(options.lockstepd, options.lockstep, options.ordersd, options.etcd)
        self.file_system = file_system
        self.scenario = scenario
        self.control = control

    def __str__(self) -> str:
        return '.'.join(filter(None, (self.file_system, self.scenario, self.control)))

    def setUp(self) -> None:
        if reason := obstacle(self.programs, self.file_system):
            self.skipTest(reason)

    @contextmanager
    def new_rig(self, attempt: int = 0) -> Iterator[Rig]:
        options = self.options
        with Rig(self.programs, self.file_system, f'{options.seed} {self} {attempt}', options.rounds) as rig:
            rig.set_up()
            try:
                yield rig
            except unittest.SkipTest:
                raise
            except Exception as error:
                evidence = Path(tempfile.mkdtemp(prefix=f'failed-{self}-', dir=options.evidence))
                rig.save_evidence(evidence)
                again = [sys.argv[0], *map(str, vars(self.programs).values()), f'--seed={options.seed}', f'--rounds={options.rounds}']
                error.add_note(f'The logs and files are in {evidence}. To repeat the case: {shlex.join(again)} --only {self}')
                raise

    def run_scenario(self) -> None:
        with self.new_rig() as rig:
            SCENARIOS[self.scenario](rig)
            report('; '.join(f'{name}: {count}' for name, count in sorted(rig.counts.items())))

    def run_control(self) -> None:
        for attempt in range(CONTROL_ATTEMPTS_MAX):
            with self.new_rig(attempt) as rig:
                rig.ignores_flushes = self.control == 'no_flush'
                rig.member_flags = ['--unsafe-no-fsync'] if self.control == 'no_fsync' else []
                try:
                    SCENARIOS[self.scenario](rig)
                except DataLoss as loss:
                    report(f'lost data as required, by cut {rig.counts["cuts"]}: {loss}')
                    return
                except ProcessFailed:
                    # A member that refuses its damaged files shows nothing about the checks, so the control begins again.
                    if attempt + 1 == CONTROL_ATTEMPTS_MAX:
                        raise
                else:
                    self.fail('the control has lost no data, so the other cases prove nothing')


def report(text: str) -> None:
    """Adds text to the line that unittest prints for the current case."""
    print(text, end=' ... ', file=sys.stderr, flush=True)


def isolate() -> str:
    """Starts this program again in mount and network namespaces of its own. Returns why that is impossible, or nothing."""
    if os.geteuid() != 0:
        return 'only root can mount file systems on loop devices'
    for program in ('unshare', 'setpriv', 'losetup', 'mount', 'ip'):
        if not shutil.which(program):
            return f'{program} is not installed'
    for path in ('/dev/fuse', '/dev/loop-control', '/proc/self/syscall'):
        if not os.path.exists(path):
            return f'{path} does not exist'
    if not enter_network():
        return 'mount and network namespaces cannot be created here'
    try:
        # This setting belongs to the new namespace. It keeps outgoing connections off the members' fixed ports.
        Path('/proc/sys/net/ipv4/ip_local_port_range').write_text('34000 65000', encoding='ascii')
    except OSError as error:
        return f'the network namespace cannot be configured: {error}'
    return ''


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    for program in ('lockstepd', 'lockstep', 'ordersd', 'etcd'):
        parser.add_argument(program, type=Path, help=f'the path of {program}')
    parser.add_argument('--only', nargs='+', default=['*'], metavar='PATTERN', help="the cases to run, such as xfs.load or '*.restore'")
    parser.add_argument('--rounds', type=int, default=5, help='the least number of rounds in each case (default: %(default)s)')
    parser.add_argument('--seed', type=int, default=random.getrandbits(32), help='the seed of all draws (default: a new one)')
    parser.add_argument('--evidence', type=Path, default=Path(tempfile.gettempdir()), metavar='DIR',
                        help='where a failed case leaves its logs and files (default: %(default)s)')
    options = parser.parse_args()

    variants = [(scenario, control) for control, scenarios in CONTROLS.items() for scenario in scenarios]
    variants += [(scenario, '') for scenario in SCENARIOS]
    cases = [Case(options, file_system, *variant) for file_system in MKFS_FLAGS for variant in variants]
    cases = [case for case in cases if any(fnmatch.fnmatch(str(case), pattern) for pattern in options.only)]
    if not cases:
        parser.error(f'--only matches no case; a name is FILE_SYSTEM.SCENARIO, and the scenarios are {", ".join(SCENARIOS)}')
    if options.rounds < 1:
        parser.error('--rounds must be at least 1')
    if not options.evidence.is_dir():
        parser.error('--evidence must be an existing directory')
    if reason := isolate():
        print(f'SKIP: {reason}')
        return SKIPPED

    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    print(f'seed {options.seed}', flush=True)
    return 0 if unittest.TextTestRunner(verbosity=2).run(unittest.TestSuite(cases)).wasSuccessful() else 1


if __name__ == '__main__':
    sys.exit(main())
