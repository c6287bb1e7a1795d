"""What the upgrade tests share: the daemon of a release, and a client that keeps writing."""
import os
import subprocess
import threading
import unittest
from pathlib import Path

from etcdctl import run_etcdctl


def build_released(source: Path, commit: str, folder: Path) -> Path:
    """Builds the daemon of this commit, unless LOCKSTEPD_<commit> names it. Raises SkipTest if the repository lacks the commit."""
    if built := os.environ.get(f'LOCKSTEPD_{commit}'):
        return Path(built)
    tree, archive = folder / 'released', folder / 'released.tar'
    if subprocess.run(['git', '-C', source, 'archive', '-o', archive, commit], capture_output=True, check=False).returncode != 0:
        raise unittest.SkipTest(f'the history of this clone does not have {commit}')
    tree.mkdir()
    subprocess.run(['tar', '-xf', archive, '-C', tree], check=True)
    # Without optimisation it is built in half the time, and is fast enough.
    subprocess.run(['meson', 'setup', 'build', '-Doptimization=0'], cwd=tree, check=True, stdout=subprocess.DEVNULL)
    subprocess.run(['ninja', '-C', 'build', 'apps/lockstepd/lockstepd'], cwd=tree, check=True, stdout=subprocess.DEVNULL)
    return tree / 'build/apps/lockstepd/lockstepd'


class Writer:
    """Puts numbers, one after the other, at whichever member takes them, and remembers those that were acknowledged."""

    def __init__(self, endpoints: str) -> None:
        self.endpoints = endpoints
        self.acknowledged: list[int] = []
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._run)
        self._thread.start()

    def _run(self) -> None:
        number = 0
        while not self._is_over.is_set():
            number += 1
            if run_etcdctl(self.endpoints, 'put', f'n{number}', 'x').returncode == 0:
                self.acknowledged.append(number)

    def stop(self) -> None:
        """Ends after the put under way."""
        self._is_over.set()
        self._thread.join()
