"""Real servers as child processes of a test, on free loopback ports, and the loop that waits for them."""
import ctypes
import io
import json
import os
import random
import signal
import socket
import subprocess
import time
import urllib.request
import weakref
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

READY = 'ready to serve client requests'
# Generous: the machine may be busy with other tests.
START_SECONDS_MAX = 60
# Descriptors of abstract sockets that are named after the newest ports given out. They end with the process.
PORT_CLAIMS = []
PORT_CLAIMS_MAX = 100
WAIT_SECONDS_MAX = 60
LOG_TAIL_LENGTH = 10_000  # characters of a log in a failure message


def free_port():
    """A port that nobody listens on at this moment, and that no connection is given meanwhile: those begin at 32768.
    Neither this test nor one beside it gets the port again while its server is still to start, or is down."""
    while True:
        port = random.randrange(10_000, 32_768)
        with socket.socket() as probe, socket.socket(socket.AF_UNIX) as claim:
            try:
                claim.bind(f'\0lockstep-test-port-{port}')
                probe.bind(('127.0.0.1', port))
            except OSError:
                continue  # somebody has it
            PORT_CLAIMS.append(claim.detach())
        if len(PORT_CLAIMS) > PORT_CLAIMS_MAX:
            os.close(PORT_CLAIMS.pop(0))
        return port


def wait_until(condition: Callable[[], Any], what: str, timeout: float = WAIT_SECONDS_MAX, *, interval: float = 0.02,
               details: Callable[[], object] = str) -> Any:
    """Calls `condition` until it returns a true value, and returns that value. This is the only polling loop of the tests.

    It sleeps for `interval` seconds between two calls. After `timeout` seconds it fails with "timed out waiting for `what`" and the
    result of `details()`, such as the end of a log. An exception from `condition` ends the wait.
    """
    deadline = time.monotonic() + timeout
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f'timed out waiting for {what}\n{details()}'.rstrip())
        time.sleep(interval)
    return value


def retry(call: Callable[[], Any], what: str, errors: type[Exception] = AssertionError, timeout: float = WAIT_SECONDS_MAX, *,
          interval: float = 0.1) -> Any:
    """Repeats `call` until it no longer raises `errors`, and returns its result. A timeout reports the last error."""
    last_error = ''

    def attempt() -> tuple[Any] | None:
        nonlocal last_error
        try:
            return (call(),)  # a tuple is true even if the result is not
        except errors as error:
            last_error = str(error)
            return None

    return wait_until(attempt, what, timeout, interval=interval, details=lambda: last_error)[0]


def metric(client_url, name):
    """The value of a metric without labels; 0 while the member does not serve it."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(client_url + '/metrics', timeout=10) as response:
            lines = response.read().decode().splitlines()
    except OSError:
        return 0
    return next((float(line.split()[1]) for line in lines if line.startswith(name + ' ')), 0)


def environment(**more):
    """Ours without what would configure a server or a client."""
    if 'LOCKSTEP_NEW_ETCDCTL' in os.environ:
        more.pop('ETCDCTL_API', None)  # etcdctl 3.6 and later warn of it
    kept = {name: value for name, value in os.environ.items() if not name.startswith(('ETCD', 'NOTIFY_'))}
    kept.update(more)
    return kept


def memory_file() -> int:
    """Returns a descriptor. conda-forge's Python has no os.memfd_create()."""
    close_on_exec = 1
    return int(ctypes.CDLL(None).memfd_create(b'stderr', close_on_exec))


class ServerProcess(subprocess.Popen[bytes]):
    """A running server. The tests start all their servers with this class. The end of a `with` block kills the process.

    If `log` names a file, stdout and stderr are appended to it. Otherwise stderr is kept in memory. The process has the variables of
    environment(), and `variables`.
    """

    def __init__(self, command: Sequence[str | Path], log: str | Path | None = None, *, cwd: str | Path | None = None,
                 variables: dict[str, str] | None = None) -> None:
        self._log = os.open(log, os.O_RDWR | os.O_APPEND | os.O_CREAT, 0o666) if log else memory_file()
        weakref.finalize(self, os.close, self._log)  # the output stays readable after the process has exited
        self._log_start = os.fstat(self._log).st_size
        super().__init__(command, stdin=subprocess.DEVNULL, stdout=self._log if log else None, stderr=self._log, cwd=cwd,
                         env=environment(**(variables or {})))

    def output(self) -> str:
        """Returns the log from the start of this process on. While it runs, an incomplete last line is left out."""
        is_running = self.poll() is None
        text = os.pread(self._log, os.fstat(self._log).st_size, self._log_start).decode(errors='replace')
        return text[:text.rfind('\n') + 1] if is_running else text

    def logs_before_exit(self, text: str, timeout: float = WAIT_SECONDS_MAX) -> bool:
        """Waits until the process logs `text` or exits, and returns whether it has logged it."""
        wait_until(lambda: self.poll() is not None or text in self.output(), f'the log line "{text}"', timeout, interval=0.01,
                   details=lambda: self.output()[-LOG_TAIL_LENGTH:])
        return text in self.output()

    def wait_for_log(self, text: str = READY, timeout: float = WAIT_SECONDS_MAX) -> None:
        """Waits until the process logs `text`, by default that it is ready. Fails at once if it exits without doing so."""
        if not self.logs_before_exit(text, timeout):
            raise AssertionError(f'{self.args!r} exited with {self.returncode} before it logged "{text}":\n'
                                 + self.output()[-LOG_TAIL_LENGTH:])

    def stop(self, how: int = signal.SIGTERM) -> int:
        """Sends the signal unless the process has exited, waits for the exit, and returns `returncode`."""
        self.send_signal(how)
        return self.wait(START_SECONDS_MAX)

    def __exit__(self, *_: object) -> None:
        self.kill()
        self.wait()


class Member:
    """`with Member(program, directory) as member:` is ready when the body begins, and stopped gracefully behind it."""

    def __init__(self, program, data_directory, flags=(), prefix=(), name='first'):
        self.program, self.data_directory, self.name = program, data_directory, name
        self.flags, self.prefix = list(flags), list(prefix)
        self.client_port, self.peer_port = free_port(), free_port()
        self.process = None
        self.start_seconds = None

    @property
    def client_url(self):
        return f'http://127.0.0.1:{self.client_port}'

    def command(self):
        peer = f'http://127.0.0.1:{self.peer_port}'
        return self.prefix + [
            self.program, '--name', self.name, '--data-dir', self.data_directory,
            '--listen-client-urls', self.client_url, '--advertise-client-urls', self.client_url,
            '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, *self.flags]

    def start(self):
        """Starts it and waits until it serves."""
        begin = time.monotonic()
        self.process = ServerProcess(self.command())
        try:
            self.process.wait_for_log(READY, START_SECONDS_MAX)
        except AssertionError:
            self.kill()
            raise
        self.start_seconds = time.monotonic() - begin
        return self

    @property
    def lines(self):
        """Of stderr, since the last start."""
        return io.StringIO(self.process.output()).readlines() if self.process else []

    def log(self):
        """The log lines as objects; a line that is no JSON fails."""
        return [json.loads(line) for line in self.lines]

    def stop(self, how=signal.SIGTERM):
        """Asks it to stop; returns how it ended, as subprocess tells it."""
        return self.process.stop(how)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.stop()
        else:
            self.kill()
