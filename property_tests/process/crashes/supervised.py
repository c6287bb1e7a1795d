"""Members of faulty.cc under a supervisor. Each test program of this folder takes FAULTY and LOCKSTEP as its first arguments."""
import itertools
import json
import os
import shutil
import signal
import sys
import tempfile
import threading
import time
import unittest
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import grpc

from apps.python.lockstep_client import Client, Error
from property_tests import ROOT
from property_tests.process.service.rig import ServiceCluster, messages_of, run, wait_until
from property_tests.support.member import retry

FAULTY, LOCKSTEP = (str(Path(word).resolve()) for word in sys.argv[1:3])
CHECKS = messages_of(ROOT / 'core/api/checks.proto')
ROW = messages_of(Path(__file__).with_name('faulty.proto')).Row
ALL_BUGS = 'null call recursion memory loop trap abort exit thread greed hang fork signals'
RESOURCE_EXHAUSTED, FAILED_PRECONDITION, UNAVAILABLE = 8, 9, 14
FAST_ELECTIONS = ('--heartbeat-interval=50', '--election-timeout=500')


def another_build(directory: str) -> str:
    """A copy of the program with another build ID."""
    path = shutil.copy(FAULTY, os.path.join(directory, 'faulty'))
    with open(path, 'r+b') as file:
        file.seek(file.read(4096).index(b'\3\0\0\0GNU\0') + 8)
        file.write(b'next')
    return str(path)


class SupervisedCluster(ServiceCluster):
    """Starts a member again as soon as it ends, unless the test has taken it down. It kills one that exceeds `memory_limit`."""

    def __init__(self, directory: str, size: int, *flags: str) -> None:
        super().__init__(FAULTY, directory, size, flags=flags)
        self.bugs = dict.fromkeys(self.names, ALL_BUGS)
        self.memory_limit = 4 << 30
        self.variables: list[str] = []  # for `env`, so a wrapping command may follow them
        self.down: set[str] = set()
        self.ends: list[float] = []
        self.lock = threading.Lock()
        self.is_over = threading.Event()
        self.supervisor = threading.Thread(target=self.supervise)

    def command(self, name: str) -> list[str]:
        return ['prlimit', '--core=0', 'env', 'FAULTY_BUGS=' + self.bugs[name], *self.variables, *super().command(name)]

    def memory(self, name: str) -> int:
        try:
            return int(Path(f'/proc/{self.processes[name].pid}/statm').read_text(encoding='ascii').split()[1]) * os.sysconf('SC_PAGE_SIZE')
        except OSError:
            return 0

    def records(self, name: str) -> list[Path]:
        return list(Path(self.directory, name, 'crashes').glob('1-*'))

    def supervise(self) -> None:
        while not self.is_over.wait(0.01):
            with self.lock:
                for name in self.pids():
                    if self.memory(name) > self.memory_limit:
                        self.kill(name)
                for name in set(self.dead()) - self.down:
                    self.ends.append(time.monotonic())
                    self.start(name)

    def take_down(self, *names: str) -> None:
        with self.lock:
            self.down.update(names)
            for name in names:
                self.processes[name].send_signal(signal.SIGKILL)
            for name in names:
                self.kill(name)

    def bring_up(self, *names: str) -> None:
        with self.lock:
            for name in names:
                self.start(name)
                self.down.discard(name)

    def serves(self, name: str) -> bool:
        return bool(self.page(name, '/readyz') == 'ok\n')

    def wait_until_all_serve(self) -> None:
        wait_until(lambda: all(self.serves(name) for name in self.names if name not in self.down), 'all members to serve')

    def call(self, name: str, method: str, body: object, *headers: str) -> Any:
        """Returns None if the connection fails, or if the member is repairing itself."""
        output = run(*self.curl(name, '/faulty.Rows/' + method, body, *headers), '--max-time', '20').stdout
        return json.loads(output) if output.startswith('{') else None

    def call_until_answered(self, method: str, body: object, *headers: str) -> Any:
        """As a client that fails over."""
        names = [name for name in self.names if name not in self.down]

        def attempt() -> list[Any]:
            names.append(names.pop(0))
            response = self.call(names[0], method, body, *headers)
            return [] if response is None or response.get('code') == UNAVAILABLE else [response]
        return wait_until(attempt, 'a response')[0]

    def tool(self, *words: str) -> Any:
        return run(LOCKSTEP, *words, '--endpoints', self.admin_endpoints)

    def crashes(self) -> Any:
        return json.loads(self.tool('crashes', 'list', '--json').stdout or '{}')

    def members(self) -> Any:
        return json.loads(self.tool('status', '--json').stdout)['members']

    def transfer_leadership(self, name: str) -> None:
        request = json.dumps({'targetID': next(int(one['id'], 16) for one in self.members() if one['name'] == name)})

        def leads() -> bool:
            socket = Path(self.admin_endpoint(self.leader()), 'admin.sock')
            run('curl', '--unix-socket', socket, '--noproxy', '*', '-d', request, 'http://localhost/v3/maintenance/transfer-leadership')
            return self.leader() == name
        wait_until(leads, f'{name} to lead', interval=0.2)

    def call_in_session(self, method: str, body: object) -> Any:
        """The member that has such a call sends it to each new leader."""
        def open_session() -> Any:
            output = run(*self.curl(self.names[0], '/lockstep.Sessions/Open', {})).stdout
            return json.loads(output).get('id') if output.startswith('{') else None
        session = wait_until(open_session, 'a session')
        return self.call_until_answered(method, body, f'lockstep-session: {session}', 'lockstep-sequence: 1')

    def values(self, name: str, keys: Iterable[str]) -> dict[str, str]:
        """The member's own rows with these keys, as far as they exist."""
        with self.channel(name) as channel:
            get = channel.unary_unary('/faulty.Rows/Get', ROW.SerializeToString, ROW.FromString)
            rows = {key: retry(partial(get, ROW(key=key), timeout=20), 'a read', grpc.RpcError).value for key in keys}
        return {key: value for key, value in rows.items() if value}

    def deploy(self, name: str, program: str, bugs: str) -> None:
        """Restarts the member. Any other member that starts later gets this program too."""
        self.take_down(name)
        self.program, self.bugs[name] = program, bugs
        self.bring_up(name)
        self.wait_until_all_serve()

    def state_hash(self, name: str) -> tuple[int, int, int]:
        """The newest index and its hash, as members report them to each other."""
        with grpc.insecure_channel(f'127.0.0.1:{self.peer_ports[name]}', [('grpc.enable_http_proxy', 0)]) as channel:
            sealed = channel.unary_unary('/lockstep.etcd.Peers/State')(b'', timeout=20)
        mark = CHECKS.StateMarks.FromString(sealed[8:]).marks[-1]
        return mark.index, mark.high, mark.low

    def fatal_lines(self, name: str) -> list[Any]:
        return [json.loads(line) for line in self.last_words(name, lines=0).splitlines() if line.startswith('{"level":"fatal"')]


class Load:
    """Calls a write method, each time with a new key: at each member without a session, and through one client that fails over."""

    def __init__(self, cluster: SupervisedCluster, method: str, pause: float) -> None:
        self.cluster, self.method, self.pause = cluster, method, pause
        self.acknowledged: dict[str, str] = {}  # the value of each response
        self.errors: dict[str, grpc.StatusCode] = {}
        self.is_over = threading.Event()
        self._numbers = itertools.count()

    def write_at(self, name: str) -> None:
        while not self.is_over.wait(0.05):
            with self.cluster.channel(name) as channel:
                call = channel.unary_unary('/faulty.Rows/' + self.method, ROW.SerializeToString, ROW.FromString)
                self._write_until_error(partial(call, timeout=2))

    def write_in_session(self) -> None:
        with Client('faulty.Rows', self.cluster.endpoints.split(','), timeout=5) as client:
            while not self.is_over.wait(0.05):
                self._write_until_error(partial(client.call, self.method, response_type=ROW))

    def _write_until_error(self, call: Callable[[Any], Any]) -> None:
        while not self.is_over.wait(self.pause):
            key = f'key{next(self._numbers)}'
            try:
                self.acknowledged[key] = call(ROW(key=key, value=key)).value
            except (grpc.RpcError, Error) as error:
                self.errors[key] = error.code()
                return

    def wait_for_writes(self, count: int) -> None:
        total = len(self.acknowledged) + count
        wait_until(lambda: len(self.acknowledged) >= total, 'writes')


class CrashTest(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = self.enterContext(tempfile.TemporaryDirectory())

    def cluster(self, size: int, *flags: str, bugs: dict[str, str] | None = None) -> SupervisedCluster:
        cluster = SupervisedCluster(self.directory, size, *flags)
        cluster.bugs |= bugs or {}
        self.enterContext(cluster)
        cluster.supervisor.start()
        self.addCleanup(cluster.supervisor.join)
        self.addCleanup(cluster.is_over.set)
        cluster.wait_until_all_serve()
        return cluster

    @contextmanager
    def load(self, cluster: SupervisedCluster, method: str = 'Put', pause: float = 0.05) -> Iterator[Load]:
        """At its end, each member must have the row of each response."""
        load = Load(cluster, method, pause)
        with ThreadPoolExecutor(len(cluster.names) + 1) as pool:
            writers = [pool.submit(load.write_in_session), *(pool.submit(load.write_at, name) for name in cluster.names)]
            try:
                load.wait_for_writes(10)
                yield load
                load.wait_for_writes(10)
            finally:
                load.is_over.set()
        for writer in writers:
            writer.result()
        self.assert_equal_state(cluster)
        for name in cluster.names:
            self.assertEqual(cluster.values(name, load.acknowledged), load.acknowledged, name)

    def assert_equal_state(self, cluster: SupervisedCluster, **rows: str) -> None:
        cluster.wait_until_all_serve()
        for name in cluster.names:
            for key, value in rows.items():
                self.assertEqual(cluster.call(name, 'Get', {'key': key}).get('value', ''), value)

        def are_hashes_equal() -> bool:
            return len({cluster.state_hash(name) for name in cluster.names}) == 1
        wait_until(are_hashes_equal, 'equal state hashes')
