"""Members of faulty.cc under a supervisor. Each test program of this folder takes FAULTY and LOCKSTEP as its first arguments."""
import json
import os
import shutil
import signal
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path
from typing import Any

import grpc

from property_tests import ROOT
from property_tests.process.service.rig import ServiceCluster, messages_of, run, wait_until

FAULTY, LOCKSTEP = (str(Path(word).resolve()) for word in sys.argv[1:3])
CHECKS = messages_of(ROOT / 'core/api/checks.proto')
ALL_BUGS = 'null call recursion memory loop trap exit thread greed hang fork signals'
RESOURCE_EXHAUSTED, FAILED_PRECONDITION, INTERNAL, UNAVAILABLE = 8, 9, 13, 14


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
        return json.loads(self.tool('crashes', 'list', '--json').stdout or '{"blocked": []}')

    def wait_until_blocked(self, reason: str) -> int:
        def entries() -> list[int]:
            found = [one['entry'] for one in self.crashes()['blocked'] if reason in one['reason']]
            return found if len(found) == len(self.names) - len(self.down) else []
        return int(wait_until(entries, 'the members to be blocked: ' + reason)[0])

    def state_hash(self, name: str) -> tuple[int, int, int]:
        """The newest index and its hash, as members report them to each other."""
        with grpc.insecure_channel(f'127.0.0.1:{self.peer_ports[name]}', [('grpc.enable_http_proxy', 0)]) as channel:
            sealed = channel.unary_unary('/lockstep.etcd.Peers/State')(b'', timeout=20)
        mark = CHECKS.StateMarks.FromString(sealed[8:]).marks[-1]
        return mark.index, mark.high, mark.low

    def fatal_lines(self, name: str) -> list[Any]:
        return [json.loads(line) for line in self.last_words(name, lines=0).splitlines() if line.startswith('{"level":"fatal"')]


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

    def assert_equal_state(self, cluster: SupervisedCluster, **rows: str) -> None:
        cluster.wait_until_all_serve()
        for name in cluster.names:
            for key, value in rows.items():
                self.assertEqual(cluster.call(name, 'Get', {'key': key}).get('value', ''), value)

        def are_hashes_equal() -> bool:
            return len({cluster.state_hash(name) for name in cluster.names}) == 1
        wait_until(are_hashes_equal, 'equal state hashes')
