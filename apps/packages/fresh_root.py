"""A disposable root file system for installing packages: an overlay on this machine's root that is discarded after the test."""
import os
import subprocess
import tempfile
from pathlib import Path


class FreshRoot:
    """`with FreshRoot() as root:` needs a private mount namespace. Raises OSError if this machine cannot mount the overlay."""

    def __init__(self) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix='lockstep-root-'))
        self.path = self.folder / 'root'

    def __enter__(self) -> 'FreshRoot':
        layer = self.folder / 'layer'
        layer.mkdir()
        self._mount('-t', 'tmpfs', 'tmpfs', layer)
        for name in ('changes', 'work'):
            (layer / name).mkdir()
        self.path.mkdir()
        self._mount('-t', 'overlay', 'overlay', '-o', f'lowerdir=/,upperdir={layer}/changes,workdir={layer}/work', self.path)
        for name in ('dev', 'proc', 'sys'):
            self._mount('--rbind', f'/{name}', self.path / name)
        self._mount('-t', 'tmpfs', 'tmpfs', self.path / 'run')
        return self

    def __exit__(self, *_: object) -> None:
        for path in (self.path, self.folder / 'layer'):
            subprocess.run(['umount', '-R', '-l', path], check=True)
            os.rmdir(path)
        os.rmdir(self.folder)

    def command(self, *words: str | Path, user: str = '') -> list[str]:
        as_user = ['setpriv', f'--reuid={user}', f'--regid={user}', '--init-groups'] if user else []
        return ['chroot', str(self.path), *as_user, *(str(word) for word in words)]

    def run(self, *words: str | Path) -> str:
        """Runs a command in the root and returns its output. Raises RuntimeError with that output if the command fails."""
        environment = {**os.environ, 'DEBIAN_FRONTEND': 'noninteractive', 'PATH': '/usr/sbin:/usr/bin:/sbin:/bin'}
        done = subprocess.run(self.command(*words), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
                              env=environment)
        if done.returncode != 0:
            raise RuntimeError(f'{" ".join(map(str, words))} ended with {done.returncode}:\n{done.stdout}')
        return done.stdout

    @staticmethod
    def _mount(*words: str | Path) -> None:
        done = subprocess.run(['mount', *words], stderr=subprocess.PIPE, text=True, check=False)
        if done.returncode != 0:
            raise OSError(done.stderr.strip())
