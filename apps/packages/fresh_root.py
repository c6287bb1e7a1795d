"""Disposable root file systems for installing packages: an overlay on this machine's root, or a minimal Debian."""
import os
import shutil
import subprocess
import sys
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
        self._mount_kernel_directories()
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

    def share(self, directory: Path, inside: str) -> None:
        """Makes a directory of this machine appear in the root."""
        target = self.path / inside.lstrip('/')
        for path in (directory, target):
            path.mkdir(parents=True, exist_ok=True)
        self._mount('--bind', directory, target)

    def _mount_kernel_directories(self) -> None:
        for name in ('dev', 'proc', 'sys'):
            self._mount('--rbind', f'/{name}', self.path / name)
        self._mount('-t', 'tmpfs', 'tmpfs', self.path / 'run')

    @staticmethod
    def _mount(*words: str | Path) -> None:
        done = subprocess.run(['mount', *words], stderr=subprocess.PIPE, text=True, check=False)
        if done.returncode != 0:
            raise OSError(done.stderr.strip())


class DebianRoot(FreshRoot):
    """A minimal system of a Debian release, with git and nothing else. It needs root, a private mount namespace and Debian's archive."""

    def __init__(self, release: str) -> None:
        super().__init__()
        self.release = release

    def __enter__(self) -> 'DebianRoot':
        subprocess.run(['debootstrap', '--variant=minbase', '--include=git,ca-certificates', self.release, self.path],
                       stdout=subprocess.DEVNULL, check=True)
        # The root reaches the network as this machine does, also through a proxy with a CA of its own.
        for name in ('etc/hosts', 'etc/ssl/certs/ca-certificates.crt'):
            shutil.copyfile(Path('/', name), self.path / name)
        # No package may start a service.
        (self.path / 'usr/sbin/policy-rc.d').write_text('#!/bin/sh\nexit 101\n', encoding='utf-8')
        (self.path / 'usr/sbin/policy-rc.d').chmod(0o755)
        # Tests can create mount namespaces only if their root is a mount point.
        self._mount('--bind', self.path, self.path)
        self._mount_kernel_directories()
        return self

    def __exit__(self, *_: object) -> None:
        subprocess.run(['umount', '-R', '-l', self.path], check=True)
        subprocess.run(['rm', '-rf', '--one-file-system', self.folder], check=True)


def skip_without_debootstrap() -> None:
    if os.geteuid() != 0 or not shutil.which('debootstrap'):
        print('SKIP: needs root and debootstrap')
        sys.exit(77)
