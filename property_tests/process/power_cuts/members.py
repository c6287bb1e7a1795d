"""The members of a cluster on the disks of a rig, and requests to them as JSON over HTTP."""
import base64
import http.client
import json
import shutil
from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from property_tests.process.power_cuts.kernel import run
from property_tests.process.power_cuts.rig import IN_RECOVERY, Command, DataLoss, PowerIsOff, Rig
from property_tests.support.member import READY, WAIT_SECONDS_MAX

# The released data has these names and ports, and each peer port is one higher. They are free in the test's network namespace.
CLIENT_PORTS = {'a': 31379, 'b': 32379, 'c': 33379}
ALL_KEYS = {'key': 'AA==', 'range_end': 'AA=='}
# Until a recovery has been measured, its cut is drawn from this many flushes for each member.
RECOVERY_FLUSHES_MAX = 40


class Unavailable(Exception):
    """The request has no definite response, so it may or may not take effect."""


class Rejected(AssertionError):
    """The member has refused the request."""


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


@dataclass
class Node:
    """One member, which may or may not be running."""
    rig: Rig
    name: str
    data: Path
    wal: Path | None = None
    authorization: str = ''

    @property
    def client_url(self) -> str:
        return f'http://127.0.0.1:{CLIENT_PORTS[self.name]}'

    @property
    def peer_url(self) -> str:
        return f'http://127.0.0.1:{CLIENT_PORTS[self.name] + 1}'

    @property
    def directories(self) -> list[Path]:
        return [self.data, self.wal] if self.wal else [self.data]

    def identity_flags(self, cluster: Sequence['Node']) -> list[str]:
        """Returns the flags that a start and a restore have in common."""
        peers = ','.join(f'{node.name}={node.peer_url}' for node in cluster)
        return [f'--name={self.name}', f'--data-dir={self.data}', *([f'--wal-dir={self.wal}'] if self.wal else []),
                f'--initial-cluster={peers}', f'--initial-advertise-peer-urls={self.peer_url}']

    def command(self, program: Path, cluster: Sequence['Node'], *flags: str) -> Command:
        return [program, *self.identity_flags(cluster), f'--listen-peer-urls={self.peer_url}', f'--listen-client-urls={self.client_url}',
                f'--advertise-client-urls={self.client_url}', '--heartbeat-interval=50', '--election-timeout=500', *flags]

    def call(self, path: str, **request: object) -> Any:
        """Sends a request once, and returns the response."""
        if self.rig.is_off.is_set():
            raise PowerIsOff
        headers = {'Authorization': self.authorization} if self.authorization else {}
        try:
            with closing(http.client.HTTPConnection('127.0.0.1', CLIENT_PORTS[self.name], timeout=WAIT_SECONDS_MAX)) as connection:
                connection.request('POST', path, json.dumps(request).encode(), headers)
                response = connection.getresponse()
                body = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise Unavailable(error) from error
        if response.status >= 500 or response.status == http.HTTPStatus.TOO_MANY_REQUESTS:
            raise Unavailable(body)
        if response.status != http.HTTPStatus.OK:
            raise Rejected(f'{self.name} refused {path}: {body.decode()}')
        return json.loads(body)

    def retry(self, path: str, **request: object) -> Any:
        """Repeats a request until it has a definite response."""
        def attempt() -> list[Any]:
            try:
                return [self.call(path, **request)]
            except Unavailable:
                return []
        return self.rig.wait_for(attempt, f'a response of {self.name} to {path}')[0]

    def keys_and_leases(self, revision: int) -> dict[str, Any]:
        try:
            keys = self.retry('/v3/kv/range', revision=revision, **ALL_KEYS).get('kvs', [])
        except Rejected as error:
            raise DataLoss(f'revision {revision} is missing: {error}') from error
        return {'keys': keys, 'leases': sorted(lease['ID'] for lease in self.retry('/v3/lease/leases').get('leases', []))}

    def state_at(self, revision: int) -> dict[str, Any]:
        """Returns what an import, a restore or a migration must preserve."""
        return self.keys_and_leases(revision) | {'hash': self.retry('/v3/maintenance/hashkv', revision=revision)['hash']}

    def check_state(self, revision: int, expected: dict[str, Any]) -> None:
        found = self.state_at(revision)
        if differing := [part for part in expected if found[part] != expected[part]]:
            raise DataLoss(f'at revision {revision}, {self.name} differs from the original in its {" and ".join(differing)}')


class Members:
    """Each member has a disk of its own, and with `has_wal_disks` a second one for its WAL."""

    def __init__(self, rig: Rig, size: int = 1, has_wal_disks: bool = False, *, program: Path | None = None,
                 flags: Sequence[str] = ()) -> None:
        self.rig = rig
        # The programs must also make the parents of their directories durable, so those do not exist yet.
        self.nodes = [Node(rig, name, rig.add_disk() / 'new/data', rig.add_disk() / 'new/wal' if has_wal_disks else None)
                      for name in list(CLIENT_PORTS)[:size]]
        # A repair from the peers would hide damage.
        flags = ['--self-repair=off', *flags, *rig.member_flags]
        self.commands = {node.name: node.command(program or rig.programs.lockstepd, self.nodes, *flags) for node in self.nodes}
        self.recovery_flushes = RECOVERY_FLUSHES_MAX * size

    def reset(self, originals: Sequence[Node] = ()) -> None:
        """Deletes the members' directories, and puts copies of those of `originals` in their place."""
        self.rig.kill()
        for node in self.nodes:
            for directory in node.directories:
                if directory.parent.exists():
                    shutil.rmtree(directory.parent)
        for original, node in zip(originals, self.nodes):
            for source, target in zip(original.directories, node.directories):
                target.parent.mkdir()
                run('cp', '--recursive', '--sparse=always', source, target)
        self.rig.sync()

    def start(self, nodes: Sequence[Node] = ()) -> None:
        """Starts these members, or all that are not running, and waits until they serve."""
        self.rig.start({node.name: self.commands[node.name] for node in nodes or self.nodes if node.name not in self.rig.processes})
        self.wait_until_ready()

    def wait_until_ready(self) -> None:
        self.rig.wait_for(lambda: all(READY in process.output() for process in self.rig.processes.values()), 'the members to serve')

    def cut_recovery(self, flushes_max: int = 0) -> None:
        """Starts the members after a cut, and cuts the power again, at the latest when they all serve."""
        flush = self.rig.draw.randint(1, flushes_max or self.recovery_flushes)
        cut = self.rig.cut(flush, start=self.commands, clients=[self.wait_until_ready])
        self.rig.counts[IN_RECOVERY] += cut.is_inside
        if not cut.is_inside:
            # The length of a recovery depends on the file system, so later draws use the one that was measured.
            self.recovery_flushes = cut.flush_count + 1
