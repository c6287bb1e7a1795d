"""The disks and processes of one test case, and the power cut that hits them all at once.

A cut has these steps. The disks stall at a flush, the processes are killed, and only then do the disks respond again. So no process sees
the result of a flush that the disk has not performed. The file systems are unmounted, which discards their page caches. Each disk then
goes back to its last flush and a random part of the writes up to the cut, and is mounted again.

While the disks may stall, the main thread must not touch their files, because only that thread ends a stall.
"""
import random
import re
import shutil
import signal
import tempfile
import threading
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from property_tests.process.power_cuts.disk_server import DiskServer
from property_tests.process.power_cuts.kernel import FileSystem, awaited_files, run
from property_tests.support.member import LOG_TAIL_LENGTH, ServerProcess, wait_until

Command = Sequence[str | Path]
IN_RECOVERY = 'cuts in a recovery'
EXTRA_ROUNDS_MAX = 40
WRITEBACK_INTERVAL_SECONDS = 0.05


class DataLoss(AssertionError):
    """Something that was acknowledged is missing or has changed. A control must end with this error, and with no other."""


class ProcessFailed(AssertionError):
    """A process has ended with an error, as a member does that finds its files damaged."""


class PowerIsOff(Exception):
    """Ends a client whose server has lost its power."""


@dataclass(frozen=True)
class Programs:
    lockstepd: Path
    lockstep: Path
    ordersd: Path
    etcd: Path


@dataclass(frozen=True)
class Cut:
    is_inside: bool  # True if the cut interrupted a flush before the clients had finished.
    flush_count: int


class Rig(ExitStack):
    """The end of a `with` block removes all that the rig has created."""

    def __init__(self, programs: Programs, file_system: str, seed: str, round_count: int) -> None:
        super().__init__()
        self.programs = programs
        self.file_system = file_system
        self.draw = random.Random(seed)
        self.round_count = round_count
        self.counts: Counter[str] = Counter()
        self.file_systems: list[FileSystem] = []
        self.processes: dict[str, Any] = {}  # These lose their power at the next cut.
        self.is_off = threading.Event()
        # The controls set one of these two.
        self.ignores_flushes = False
        self.member_flags: list[str] = []

    def set_up(self) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix='power-cuts-')).resolve()
        self.callback(self.folder.rmdir)
        # Everything is below this mount, so even a killed test leaves only an empty directory.
        run('mount', '--no-mtab', '-t', 'tmpfs', 'tmpfs', self.folder)
        self.callback(run, 'umount', '--no-mtab', '--lazy', self.folder)
        self.disks = DiskServer(self.folder / 'images')
        self.callback(self.disks.close)

    def add_disk(self) -> Path:
        """Returns the root of an empty file system on a new disk."""
        number = len(self.file_systems)
        added = FileSystem(self.file_system, self.disks.folder / str(number), self.folder / f'disk-{number}')
        self.callback(lambda: added.unmount() if added.root.is_mount() else None)
        added.mount()
        self.file_systems.append(added)
        self.sync()
        return added.root

    def sync(self) -> None:
        """Makes the files that the test itself has prepared durable, also in a control."""
        self.disks.ignore_flushes(False)
        for file_system in self.file_systems:
            file_system.sync()
        self.disks.ignore_flushes(self.ignores_flushes)

    def start_outside(self, name: str, command: Command) -> Any:
        """Starts a process that cuts do not affect."""
        return self.enter_context(self._spawn(name, command))

    def start(self, commands: dict[str, Command]) -> None:
        for name, command in commands.items():
            assert name not in self.processes
            self.processes[name] = self._spawn(name, command)

    def kill(self) -> None:
        """Kills the processes without a cut, so their unsynced writes stay in the page cache."""
        for process in self.processes.values():
            process.stop(signal.SIGKILL)
        self.processes = {}

    def __exit__(self, *details: Any) -> bool | None:
        self.callback(self.kill)
        return super().__exit__(*details)

    def wait_for(self, condition: Callable[[], Any], what: str) -> Any:
        """Waits like wait_until(), but ends at a cut or when a process fails."""
        def attempt() -> Any:
            if self.is_off.is_set():
                raise PowerIsOff
            self._check_processes()
            return condition()
        return wait_until(attempt, what)

    def cut(self, flush: int | None = None, *, start: dict[str, Command] | None = None, clients: Sequence[Callable[[], object]] = (),
            awaited_file: str = '') -> Cut:
        """Starts these processes, runs each client on a thread, and cuts the power at the flush with this number, counted from 1.

        With `awaited_file`, a regular expression, the cut is delayed until a flush during which a process waits for such a file.
        In any case the power is cut when all clients have returned. Afterwards the file systems are mounted, and no process runs.
        """
        with ThreadPoolExecutor(len(clients) + 1) as threads:
            try:
                flushes_before = self.disks.stall_at(flush)
                self.start(start or {})
                calls = [threads.submit(client) for client in clients]
                writeback = threads.submit(self._write_back, random.Random(self.draw.random()))
                is_inside = self._wait_for_stall(awaited_file, lambda: all(call.done() for call in calls))
                awaited = self._awaited_files()
            finally:
                self.is_off.set()
                for process in self.processes.values():
                    process.kill()
                flushes_after = self.disks.power_off()
        cut = Cut(is_inside, flushes_after - flushes_before)
        for name, process in self.processes.items():
            process.wait()
            with open(self.folder / f'{name}.log', 'a', encoding='utf-8') as log:
                print(f'--- power cut {self.counts["cuts"] + 1}: {cut}, waiting for {awaited}', file=log)
        self._check_processes()
        writeback.result()
        for call in calls:
            if not isinstance(call.exception(), PowerIsOff):
                call.result()
        self._power_on()
        return cut

    def rounds(self, *required: str) -> Iterator[int]:
        """Yields the numbers of the rounds. It adds rounds until each required count is positive, and fails if that does not help."""
        for number in range(self.round_count + EXTRA_ROUNDS_MAX):
            yield number
            missing = [name for name in required if not self.counts[name]]
            if number + 1 >= self.round_count and not missing:
                return
        raise AssertionError(f'the case has missed its target, because there were no {" and no ".join(missing)}')

    def spread_flushes(self, flush_count: int, *required: str) -> Iterator[int]:
        """Divides the flushes of an operation into one part for each round, and yields a random flush of each part."""
        self.counts['flushes in the whole operation'] = flush_count
        for number in self.rounds(*required):
            position = (number % self.round_count + self.draw.random()) / self.round_count
            yield 1 + int(position * flush_count)

    def save_evidence(self, target: Path) -> None:
        """Copies the logs and the files of all disks."""
        self.kill()
        target.mkdir(parents=True, exist_ok=True)
        for log in self.folder.glob('*.log'):
            shutil.copy(log, target)
        if self.file_systems:
            run('tar', '-cSf', target / 'disks.tar', '-C', self.folder, *(file_system.root.name for file_system in self.file_systems))

    def _spawn(self, name: str, command: Command) -> Any:
        """The kernel kills the process when the calling thread ends, so only the main thread may call this."""
        return ServerProcess(['setpriv', '--pdeathsig=KILL', *command], self.folder / f'{name}.log')

    def _wait_for_stall(self, awaited_file: str, has_finished: Callable[[], bool]) -> bool:
        """Returns whether the disks have stalled at a suitable flush before the clients finished."""
        def is_due() -> bool:
            if self.disks.has_stalled(timeout=0.01):
                if not awaited_file or any(re.search(awaited_file, path) for path in self._awaited_files()):
                    return True
                self.disks.stall_at(1)
            return has_finished()
        wait_until(is_due, 'the moment of the cut', timeout=300, interval=0)
        return not has_finished()

    def _awaited_files(self) -> list[str]:
        return [path for process in self.processes.values() if process.poll() is None for path in awaited_files(process.pid)]

    def _write_back(self, draw: random.Random) -> None:
        """Before half of the cuts, unsynced data reaches the disks early. Before the others it stays in the page cache."""
        is_eager = draw.random() < 0.5
        while is_eager and not self.is_off.wait(WRITEBACK_INTERVAL_SECONDS):
            draw.choice(self.file_systems).start_writeback(draw)

    def _check_processes(self) -> None:
        for name, process in self.processes.items():
            code = process.poll()
            if code and not (code == -signal.SIGKILL and self.is_off.is_set()):
                raise ProcessFailed(f'{name} exited with {code}:\n{process.output()[-LOG_TAIL_LENGTH:]}')

    def _power_on(self) -> None:
        self.processes = {}
        for file_system in self.file_systems:
            file_system.unmount()
        self.counts['cuts'] += 1
        self.counts['torn caches'] += self.disks.power_on(self.draw.getrandbits(64))
        for file_system in self.file_systems:
            file_system.mount()
        self.is_off.clear()
