"""Real members that run the releases of profiles.h. The programs PROFILESD and LOCKSTEP are the first two arguments."""
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

from property_tests import ROOT
from property_tests.process.service.rig import ServiceCluster, messages_of, run, wait_until

__all__ = ['LOCKSTEP', 'ROOT', 'Row', 'ProfilesCluster', 'messages_of', 'run', 'wait_until']
PROFILESD, LOCKSTEP = (Path(argument).resolve() for argument in sys.argv[1:3])
Row = messages_of(ROOT / 'core/service/testing/features.proto').Row


class ProfilesCluster(ServiceCluster):
    def __init__(self, directory: str, size: int, *flags: str) -> None:
        super().__init__('', directory, size, flags=['--heartbeat-interval=30', '--election-timeout=300', *flags])
        self.folder = Path(directory)
        self.program = self.build('1')

    def build(self, release: str) -> str:
        """The program of a release such as `3` or `3-type`."""
        path = self.folder / f'profiles{release}'
        if not path.exists():
            path.symlink_to(PROFILESD)
        return str(path)

    def launch(self, name: str, release: str) -> None:
        if name in self.pids():
            self.processes[name].stop()
        self.program = self.build(release)
        self.start(name)

    def deploy(self, release: str, *names: str) -> None:
        for name in names or self.names:
            self.launch(name, release)
            self.wait_until_ready(name)

    def finalize(self) -> None:
        done = run(LOCKSTEP, 'upgrade', 'finalize', '--endpoints', self.admin_endpoint('m0'), '--command-timeout=60s')
        assert done.returncode == 0, done.stderr

    def refusal(self, name: str, release: str) -> str:
        self.launch(name, release)
        assert self.processes[name].wait(60) == 1, self.last_words(name)
        return str(self.last_words(name, 1))

    def wait_for_version(self, version: int, timeout: float = 60) -> None:
        wait_until(lambda: all(self.metric(name, 'lockstep_service_version') == version for name in self.names), 'the version', timeout)

    def rows(self, table: str) -> int:
        return int(self.metric('m0', f'lockstep_service_table_rows{{table="{table}"}}'))

    def call(self, method: str, **row: object) -> Any:
        return self.post('m0', '/features.Rows/' + method, row)

    def backup(self) -> Path:
        path = self.folder / 'backup'
        subprocess.run([LOCKSTEP, 'snapshot', 'save', path, '--endpoints', self.admin_endpoint('m0')], check=True, capture_output=True)
        return path

    def restore(self, backup: Path, *flags: str) -> None:
        """Leaves all members stopped."""
        members = ','.join(f'{name}={self.peer_url(name)}' for name in self.names)
        for name in self.names:
            self.kill(name)
            shutil.rmtree(self.folder / name)
            subprocess.run([LOCKSTEP, 'snapshot', 'restore', backup, '--name', name, '--data-dir', self.folder / name, '--initial-cluster',
                            members, '--initial-advertise-peer-urls', self.peer_url(name), *flags], check=True, capture_output=True)
