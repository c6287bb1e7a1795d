"""Runs a real archiver and the commands that read its archive, for the tests and the benchmark in this folder."""
import json
import subprocess
import time
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from property_tests.process.service.rig import OPENER, ServiceCluster, environment, wait_until
from property_tests.support.member import ServerProcess, free_port, retry

__all__ = ['Archiver', 'ServerProcess', 'ServiceCluster', 'applied_index', 'command', 'free_port', 'now_text', 'requests_of', 'retry',
           'wait_until']


def command(*words: object, code: int = 0, **variables: str) -> str:
    """Returns the standard output and the standard error of a command that must exit with `code`."""
    done = subprocess.run([str(word) for word in words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600,
                          check=False, env=environment() | variables)
    assert done.returncode == code, f'{words} exited with {done.returncode}:\n{done.stdout[-3000:]}'
    return done.stdout


def now_text() -> str:
    return datetime.fromtimestamp(time.time(), timezone.utc).isoformat()


def applied_index(cluster: ServiceCluster, name: str) -> int:
    return int(cluster.metric(name, 'etcd_server_proposals_applied_total'))


def requests_of(program: str | Path, directory: Path, *flags: str) -> list[Any]:
    return [json.loads(line) for line in command(program, 'archive', 'list', directory, '--json', *flags).splitlines()]


class Archiver:
    """It is killed at the end of a `with` block."""

    def __init__(self, lockstep: str, directory: Path, endpoints: str, *flags: str) -> None:
        self.directory = directory
        self.port = free_port()
        self.command = [lockstep, 'archive', 'follow', str(directory), '--endpoints', endpoints, f'--listen-metrics=127.0.0.1:{self.port}',
                        *flags]
        self.start()

    def start(self) -> None:
        self.process = ServerProcess(self.command)
        self.process.wait_for_log('serving metrics')

    def metric(self, name: str) -> float:
        assert self.process.poll() is None, self.process.output()
        with OPENER.open(f'http://127.0.0.1:{self.port}/metrics', timeout=30) as response:
            lines = response.read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith('lockstep_archive_' + name))

    def catch_up(self) -> None:
        """Waits until all that is committed now can be restored."""
        began = time.monotonic()

        def has_caught_up() -> bool:
            waited = time.monotonic() - began
            return self.metric('base_timestamp_seconds') > 0 and self.metric('lag_seconds') < waited
        wait_until(has_caught_up, 'the archiver to catch up', details=self.process.output)

    def finish(self) -> None:
        self.catch_up()
        assert self.process.stop() == 0, self.process.output()

    def __enter__(self) -> 'Archiver':
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()
