"""What the upgrade tests share: the daemon of a release, and a client that keeps writing."""
import os
import subprocess
import threading
import unittest
from pathlib import Path

from property_tests.support.etcdctl import run_etcdctl

# The releases were written for Debian's compiler, so it comes before a later one in PATH.
ENVIRONMENT = os.environ | {'PATH': f'/usr/bin:{os.environ["PATH"]}'}


def build_released(source: Path, commit: str, folder: Path, target: str = 'apps/lockstepd/lockstepd') -> Path:
    """Builds a program of this commit, unless a variable such as LOCKSTEPD_<commit> names it. Raises SkipTest without the commit."""
    if built := os.environ.get(f'{Path(target).name.upper()}_{commit}'):
        return Path(built)
    tree = folder / 'released'
    if not tree.exists():
        configure_released(source, commit, tree)
    # The tree has a new path each time. With these settings, ccache finds what another test has compiled of this release.
    environment = ENVIRONMENT | {'CCACHE_BASEDIR': str(tree), 'CCACHE_NOHASHDIR': '1'}
    subprocess.run(['ninja', '-C', 'build', target], cwd=tree, env=environment, check=True, stdout=subprocess.DEVNULL)
    return tree / 'build' / target


def configure_released(source: Path, commit: str, tree: Path) -> None:
    archive = tree.with_suffix('.tar')
    if subprocess.run(['git', '-C', source, 'archive', '-o', archive, commit], capture_output=True, check=False).returncode != 0:
        raise unittest.SkipTest(f'the history of this clone does not have {commit}')
    tree.mkdir()
    subprocess.run(['tar', '-xf', archive, '-C', tree], check=True)
    # Without optimisation it is built in half the time, and is fast enough.
    subprocess.run(['meson', 'setup', 'build', '-Doptimization=0'], cwd=tree, env=ENVIRONMENT, check=True, stdout=subprocess.DEVNULL)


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
