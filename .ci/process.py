"""Runs a command until it ends or its time is over, and leaves nothing running that it has started.

`meson test` gives every test a session of its own, so ending a process group would miss the tests. Instead this process adopts whatever
loses its parent (PR_SET_CHILD_SUBREAPER), and ends all that descends from it.
"""
import ctypes
import math
import os
import shutil
import signal
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
# ninja removes half-written files meanwhile, and meson writes down which tests it has interrupted.
SECONDS_TO_END = 10.0
FAILED_LINES = 80
LAST_LINES = 40
PROGRESS_SECONDS = 15.0


class Stopped(Exception):
    """The command was still running when its time was over. The text says how far it had come, if that is known."""


def run(command: Sequence[str], log: Path, until: float = math.inf, environment: Mapping[str, str] | None = None) -> int:
    """Returns the exit code. The output goes to `log`, whose newest line is shown in place on a terminal, and else at intervals.

    Raises Stopped if the command still runs at `until`, a time of time.monotonic().
    """
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    log.parent.mkdir(parents=True, exist_ok=True)
    on_terminal = sys.stdout.isatty()
    begin = time.monotonic()
    # The intervals do not begin with the command, so that a series of short commands shows progress too.
    shown = begin // PROGRESS_SECONDS
    with open(log, 'wb') as output, \
            subprocess.Popen(command, stdout=output, stderr=subprocess.STDOUT, env={**os.environ, **(environment or {})}) as child:
        try:
            while True:
                with suppress(subprocess.TimeoutExpired):
                    return child.wait(max(0.0, min(0.5, until - time.monotonic())))
                if time.monotonic() >= until:
                    raise Stopped
                now = time.monotonic()
                progress = f'{log.stem}, {now - begin:.0f} s: {_newest_line(log)}'
                if on_terminal:
                    print(f'\r\033[K{progress[:shutil.get_terminal_size().columns - 1]}', end='', flush=True)
                elif now // PROGRESS_SECONDS != shown:
                    shown = now // PROGRESS_SECONDS
                    print(f'  {progress[:120]}', flush=True)
        finally:
            if on_terminal:
                print('\r\033[K', end='', flush=True)
            _end(child)


def explain(log: Path) -> None:
    """Prints what the log of a command says about its failure."""
    lines = log.read_text(errors='replace').splitlines()
    # What ninja says about a failure begins with the first FAILED line.
    failed = next((number for number, line in enumerate(lines) if line.startswith('FAILED: ')), None)
    print('\n'.join(lines[-LAST_LINES:] if failed is None else lines[failed:failed + FAILED_LINES]))
    print(f'the full log is in {log}')


def _newest_line(log: Path) -> str:
    with open(log, 'rb') as file:
        file.seek(max(0, log.stat().st_size - 4096))
        lines = file.read().decode(errors='replace').splitlines()
    return ' '.join(lines[-1].split()) if lines else 'working'


def _end(child: 'subprocess.Popen[bytes]') -> None:
    """Ends `child` in good order, and then whatever is left of what it has started."""
    if child.poll() is None:
        child.terminate()
        with suppress(subprocess.TimeoutExpired):
            child.wait(SECONDS_TO_END)
    give_up = time.monotonic() + SECONDS_TO_END
    # What is killed may have started something a moment before, so this looks again until no process is left.
    while (left := descendants(os.getpid())) and time.monotonic() < give_up:
        for pid in left:
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        child.poll()
        for pid in left:
            if pid != child.pid:
                with suppress(ChildProcessError):  # it is the child of another one that is about to end
                    os.waitpid(pid, os.WNOHANG)
        time.sleep(0.01)


def descendants(ancestor: int) -> list[int]:
    """The processes that `ancestor` has started, those that they have started, and so on."""
    children = defaultdict(list)
    for entry in Path('/proc').iterdir():
        if entry.name.isdecimal():
            with suppress(OSError):  # it has ended meanwhile
                # `pid (name) state parent …`, and the name may hold anything.
                parent = (entry / 'stat').read_text(errors='replace').rpartition(')')[2].split()[1]
                children[int(parent)].append(int(entry.name))
    found: list[int] = []
    waiting = [ancestor]
    while waiting:
        below = children[waiting.pop()]
        found += below
        waiting += below
    return found
