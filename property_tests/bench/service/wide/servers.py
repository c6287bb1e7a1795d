"""The processes that wide.py measures, their meters, and the rows of its table."""
import contextlib
import os
import resource
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import grpc

from property_tests.process.service.bare_grpc import Connection
from property_tests.process.service.rig import ServiceCluster, messages_of, wait_until
from property_tests.support.member import ServerProcess

BUILD = Path(sys.argv[1]).absolute()
SHOPD, LOCKSTEP = BUILD / 'property_tests/bench/service/wide/shopd', BUILD / 'apps/lockstep/lockstep'
SHOP = '/shop.Shop/'
ROWS_PER_WRITE = 1000
PAIRS = 3
TIMEOUT_SECONDS = 900
messages: Any = messages_of(Path(__file__).with_name('shop.proto'))
Measure = Callable[[], float]


def query(**fields: object) -> bytes:
    return bytes(messages.Query(**fields).SerializeToString())


def print_row(name: str, ours: float, baseline: float, what: str) -> None:
    print(f'| {name} | {ours * 1e6:.2f} | {what} | {baseline * 1e6:.2f} | {ours / baseline:.2f} |', flush=True)


def compare(name: str, ours: Measure, baseline: Measure, what: str) -> None:
    first, second = zip(*((ours(), baseline()) for _ in range(PAIRS)))
    print_row(name, statistics.median(first), statistics.median(second), what)


def cpu_seconds(pid: int) -> float:
    """It includes the threads that have ended. The clock's number is what clock_getcpuclockid() returns."""
    return time.clock_gettime(~pid << 3 | 2)


def settle(pid: int) -> None:
    """Waits until the process has done its deferred work."""
    def is_idle() -> bool:
        before = cpu_seconds(pid)
        time.sleep(0.7)
        return cpu_seconds(pid) - before < 0.007
    wait_until(is_idle, 'an idle server', TIMEOUT_SECONDS)


def cost(pid: int, work: Callable[[], object], writes: bool = False) -> float:
    before = cpu_seconds(pid)
    work()
    if writes:
        settle(pid)
    return cpu_seconds(pid) - before


def cost_of_command(*command: str | Path) -> float:
    def total() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime
    before = total()
    done = subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return total() - before


def cost_of_sql(path: Path, *statements: str) -> float:
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
        before = time.thread_time()
        for statement in 'PRAGMA secure_delete=OFF', 'PRAGMA cache_size=-65536', *statements:
            database.execute(statement).fetchall()
        return time.thread_time() - before


class Server(ServiceCluster):
    """One member of shopd or lockstepd."""

    def __init__(self, program: Path, directory: str) -> None:
        super().__init__(program, directory, 1)
        self.variables: dict[str, str] = {}
        self.port: int = self.client_ports['m0']
        self.data = Path(directory, 'm0')

    @property
    def pid(self) -> int:
        return int(self.processes['m0'].pid)

    def start(self, name: str) -> None:
        self.processes[name] = ServerProcess(self.command(name), Path(self.directory, name + '.log'), variables=self.variables)
        self.wait_until_serving(name)

    def stop(self) -> None:
        self.processes['m0'].stop()

    def restart(self, **variables: str) -> None:
        self.stop()
        self.variables = variables
        self.start('m0')
        settle(self.pid)

    def connect(self) -> Connection:
        connection = Connection(self.port)
        connection.call(SHOP + 'Unsent', b'')  # Large requests need the windows that the server announces.
        return connection

    def call(self, method: str, request: bytes) -> bytes:
        options = [('grpc.enable_http_proxy', 0), ('grpc.max_receive_message_length', -1)]
        with grpc.insecure_channel(f'127.0.0.1:{self.port}', options) as channel:
            return bytes(channel.unary_unary(SHOP + method)(request, timeout=TIMEOUT_SECONDS))

    def count(self, method: str, **fields: object) -> int:
        return int(messages.Count.FromString(self.call(method, query(**fields))).count)

    def write(self, method: str, rows: int, **fields: object) -> None:
        connection = self.connect()
        for first in range(0, rows, ROWS_PER_WRITE):
            assert connection.call(SHOP + method, query(first=first, count=min(ROWS_PER_WRITE, rows - first), **fields))


@contextlib.contextmanager
def started(program: Path = SHOPD) -> Iterator[Server]:
    with tempfile.TemporaryDirectory(dir=os.environ.get('TMPDIR', '/var/tmp')) as directory, Server(program, directory) as server:
        yield server


class PlainSqlite:
    """See plain_sqlite.h. Its file lies beside the member's data."""

    def __init__(self, beside: Server) -> None:
        self.path = Path(beside.directory, 'plain.db')

    def per_row(self, method: str, queries: list[dict[str, object]], warm_ups: int = 0) -> float:
        """Returns the CPU seconds per row. Each call has a new process, which first does the same work `warm_ups` times."""
        lines = [method + ''.join(f' {name}: {value}' for name, value in fields.items()) + '\n' for fields in queries]
        output = subprocess.check_output([SHOPD, 'sqlite', self.path], input=''.join(lines * (warm_ups + 1)), text=True)
        seconds, rows = zip(*(map(float, line.split()) for line in output.splitlines()[-len(lines):]))
        return float(sum(seconds) / sum(rows))

    def fill(self, rows: int, **fields: object) -> float:
        return self.per_row('Fill', [{'first': first, 'count': min(50_000, rows - first), **fields} for first in range(0, rows, 50_000)])
