"""What the tests of the flight recorder share. Each takes LOCKSTEPD LOCKSTEP TROUBLES-LIBRARY as its first arguments."""
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import etcdctl, leader_of, wait_for
from property_tests.support.member import Member, wait_until

__all__ = ['Cluster', 'Member', 'etcdctl', 'leader_of', 'wait_for']

LOCKSTEPD, LOCKSTEP, TROUBLES = (os.path.abspath(path) for path in sys.argv[1:4])
RECORDS = ['--flight-recorder-bytes', '4000000000']
RENEWS = ['--flight-recorder-renew', '--flight-recorder-renew-interval=0s']
PATIENCE = 120


def lockstep(*arguments: str | Path, is_planted: bool = False) -> 'subprocess.CompletedProcess[str]':
    environment = {**os.environ, 'LD_PRELOAD': TROUBLES} if is_planted else None
    return subprocess.run([LOCKSTEP, *arguments], capture_output=True, text=True, errors='replace', timeout=5 * PATIENCE, env=environment,
                          check=False)


def replayed(recording: Path, *flags: str, is_planted: bool = False) -> Any:
    done = lockstep('replay', recording, '--json', *flags, is_planted=is_planted)
    assert done.returncode in (0, 1), done.stderr
    return json.loads(done.stdout)


def listed(directory: Path) -> Any:
    return json.loads(lockstep('flight', 'list', directory, '--json').stdout)


def bench(port: int, load: str, operations: int, *flags: str) -> None:
    done = lockstep('bench', load, '--endpoint', f'127.0.0.1:{port}', '--clients', '30', '--operations', str(operations), *flags)
    assert done.returncode == 0, done.stdout + done.stderr


def http(url: str, body: str | None = None, token: str = '', method: str | None = None) -> str:
    """The body of the answer, also of a refusal."""
    request = urllib.request.Request(url, body.encode() if body else None, {'Authorization': token} if token else {}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
            return str(answer.read().decode(errors='replace'))
    except urllib.error.HTTPError as refusal:
        return refusal.read().decode(errors='replace')


def crash(member: Member, key: str, value: str = 'v') -> int:
    """Returns how the process ended."""
    process: Any = member.process

    def has_ended() -> bool:
        with contextlib.suppress(AssertionError):
            etcdctl(member.client_url, '--command-timeout=1s', 'put', key, value)
        return process.poll() is not None

    wait_until(has_ended, 'the crash', PATIENCE)
    return int(process.returncode)


def renewals(url: str) -> int:
    return int(http(url + '/metrics').split('\nlockstep_flight_recorder_renewals_total ')[1].split()[0])


class FlightTest(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.scratch = Path(scratch.name)
        self.data = self.scratch / 'data'
        self.current = self.data / 'flight/current'

    def member(self, *flags: str, is_planted: bool = False) -> Member:
        prefix = ['prlimit', '--core=0', 'env', f'LD_PRELOAD={TROUBLES}', f'LOCKSTEP_TROUBLES={self.scratch}'] if is_planted else []
        return Member(LOCKSTEPD, str(self.data), [*RECORDS, *flags], prefix)

    def assert_replays(self, recording: Path, recorded_end: str, is_planted: bool = False) -> Any:
        outcome = replayed(recording, is_planted=is_planted)
        self.assertEqual((outcome['end'], outcome['recorded_end']), ('recorded', recorded_end), outcome['message'])
        return outcome

    def assert_done(self, *arguments: str | Path, code: int = 0, is_planted: bool = False) -> str:
        done = lockstep(*arguments, is_planted=is_planted)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr
