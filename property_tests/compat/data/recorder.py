"""Runs releases of workd so that all their entries stay in the WAL, and packs the result.

A member's store becomes durable at a checkpoint, which begins five seconds after its first write. So no process runs for that long: it is
killed, and loses the store's unsynced file as in a power cut. Each next process applies the whole log again, and so will work_test.py.
"""
import contextlib
import json
import shutil
import sqlite3
import tarfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import grpc

from property_tests.compat.data.work_member import CRASHES, WorkMember, call, step
from property_tests.process.archive.archive_rig import Archiver, command
from property_tests.support.member import LOG_TAIL_LENGTH, READY, ServerProcess, metric, wait_until

PROCESS_SECONDS_MAX = 2
FOUNDING_ENTRY_COUNT = 4  # these may be in the store
LAST_HASH_COUNT = 8
HASH_STRIDE = 64  # a member remembers its older hashes only at multiples of this
LISTS_FAILED_WORK = 17
SKIPS_CRASHES = 14


class Recorder(WorkMember):
    program: Path
    flags: tuple[str, ...]
    process: ServerProcess
    level: int

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        folder.mkdir()
        self.version = 1
        self.started_at = 0.0
        self.fence_count = 0
        self.processes = contextlib.ExitStack()

    def __enter__(self) -> 'Recorder':
        return self

    def __exit__(self, error_type: object, *_: object) -> None:
        self.processes.close()
        if error_type is not None and self.started_at:
            print(self.process.output()[-LOG_TAIL_LENGTH:])

    # --- processes ---

    def start(self, program: Path, *flags: str) -> None:
        """Replaces the running process, if any."""
        self.program, self.flags = program, flags
        self.restart()

    def restart(self) -> None:
        """It is ready afterwards, even if a planned crash has intervened."""
        while True:
            if self.started_at:
                self.cut_power()
            crash_count = len(list(self.folder.glob('crash-*')))
            (self.folder / 'version').write_text(f'{self.version}\n', encoding='ascii')
            self.started_at = time.monotonic()
            self.process = self.processes.enter_context(self.spawn(self.program, '--enable-log-api', *self.flags))
            if self.process.logs_before_exit(READY):
                break
            assert len(list(self.folder.glob('crash-*'))) < crash_count, 'the member has exited'
        self.level = int(metric(self.client_url, 'lockstep_feature_level')) or self.level

    def cut_power(self) -> None:
        self.process.kill()
        self.process.wait()
        for unsynced in self.folder.glob('member/store-*/db-*'):
            unsynced.unlink()

    def keep_young(self) -> None:
        if self.process.poll() is not None or time.monotonic() - self.started_at > PROCESS_SECONDS_MAX:
            self.restart()

    def wait_for(self, condition: Callable[[], Any], what: str) -> None:
        def holds() -> bool:
            self.keep_young()
            with contextlib.suppress(grpc.RpcError):
                return bool(condition())
            return False
        wait_until(holds, what)

    # --- calls ---

    def write(self, *steps: Any) -> None:
        self.keep_young()
        self.run(*steps)

    def attempt(self, action: Callable[[], object]) -> bool:
        """Returns whether the call has succeeded."""
        self.keep_young()
        with contextlib.suppress(grpc.RpcError):
            action()
            return True
        return False

    def administer(self, method: str, request: Any) -> bool:
        return self.attempt(lambda: call(self.client_port, '/lockstep.Crashes/' + method, request.SerializeToString()))

    def fence(self, delay_ms: int = 0) -> Any:
        """Returns a step for pass_fence()."""
        self.fence_count += 1
        return step('FENCE', f'fence {self.folder.name} {self.fence_count}', delay_ms=delay_ms)

    def pass_fence(self, fence: Any) -> None:
        """Waits until all timers and tasks with earlier deadlines have had their turn."""
        self.wait_for(lambda: fence.name in self.state().rows, fence.name)

    def settle(self, delay_ms: int = 0) -> None:
        fence = self.fence(delay_ms)
        self.wait_for(lambda: self.attempt(lambda: self.run(fence)), 'a write')
        self.pass_fence(fence)

    def failed(self, handler: str = '') -> list[Any]:
        self.keep_young()
        return [work for work in self.crashes().failed if handler in ('', work.handler)]

    def enable_handlers(self) -> None:
        self.keep_young()
        for handler in self.crashes().handlers:
            assert self.administer('Enable', CRASHES.EnableHandlerRequest(name=handler.name))

    @contextlib.contextmanager
    def crash_in(self, name: str) -> Iterator[None]:
        """The body causes the work or the index `name` to run. It crashes, and the cluster skips it."""
        self.keep_young()
        skipped_count = len(self.crashes().skipped)
        (self.folder / f'crash-{name}').touch()
        with contextlib.suppress(grpc.RpcError):
            yield
        self.wait_for(lambda: len(self.crashes().skipped) > skipped_count and self.state(), f'the skip of {name}')

    def raise_version(self) -> None:
        self.version += 1
        self.restart()
        self.wait_for(lambda: metric(self.client_url, 'lockstep_service_version') == self.version, f'version {self.version}')

    # --- archives and backups ---

    @contextlib.contextmanager
    def archived(self, tool: Path) -> Iterator[None]:
        with Archiver(str(tool), self.folder / 'archive', self.client_url) as archiver:
            self.wait_for(lambda: archiver.metric('base_timestamp_seconds') > 0, 'a base')
            yield
            began = time.monotonic()
            self.wait_for(lambda: archiver.metric('lag_seconds') < time.monotonic() - began - 0.1, 'the archiver')
            assert archiver.process.stop() == 0, archiver.process.output()

    def save(self, tool: Path, backup: Path) -> None:
        self.restart()
        command(tool, 'snapshot', 'save', backup, '--endpoints', self.client_url)

    # --- the result ---

    def pack(self, output: Path) -> None:
        self.keep_young()
        rows = dict(sorted(self.state().rows.items()))
        failed = [[work.id, work.handler] for work in self.failed()] if self.level >= LISTS_FAILED_WORK else []
        hashes = self.hashes()
        self.cut_power()

        indexes = sorted(map(int, hashes))
        [store] = self.folder.glob('member/store-*/db')
        with contextlib.closing(sqlite3.connect(f'file:{store}?immutable=1', uri=True)) as database:
            [(stored_index,)] = database.execute('SELECT applied_index FROM meta')
        assert stored_index <= FOUNDING_ENTRY_COUNT, f'a checkpoint has stored entry {stored_index}; record again on an idle machine'
        kept = [index for index in indexes if index % HASH_STRIDE == 0 or index in indexes[-LAST_HASH_COUNT:]]
        expected = {'hashes': {index: hashes[str(index)] for index in kept}, 'rows': rows, 'failed': failed}
        (self.folder / 'expected.json').write_text(json.dumps(expected, indent=1) + '\n', encoding='ascii')

        shutil.rmtree(self.folder / 'member/flight', ignore_errors=True)
        output.parent.mkdir(parents=True, exist_ok=True)
        with tarfile.open(output, 'w:xz') as packed:
            for path in sorted(self.folder.iterdir()):
                packed.add(path, path.name)
        print(f'{output}: {indexes[-1]} entries at level {self.level}, {output.stat().st_size} bytes')
