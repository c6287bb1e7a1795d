"""What the test needs from Linux: file systems on loop devices, writeback, and the files that a process waits for."""
import ctypes
import os
import random
import subprocess
from contextlib import suppress
from pathlib import Path

from property_tests.process.power_cuts.disk_server import LIBC
from property_tests.support.member import WAIT_SECONDS_MAX, environment, wait_until

# A new disk contains zeros, and does not support discards.
MKFS_FLAGS = {
    'ext4': ['-q', '-b4096', '-Enodiscard,assume_storage_prezeroed=1'],
    'xfs': ['-q', '-K'],
    'btrfs': ['-q', '-K'],
}
SYNC_FILE_RANGE_WRITE = 2


class CommandFailed(AssertionError):
    pass


def run(*command: str | Path) -> str:
    """Returns the standard output of a command that must succeed."""
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=WAIT_SECONDS_MAX, env=environment())
    if done.returncode != 0:
        raise CommandFailed(f'`{" ".join(map(str, command))}` exited with {done.returncode}: {done.stderr}{done.stdout}')
    return done.stdout


class FileSystem:
    def __init__(self, kind: str, image: Path, root: Path) -> None:
        self.kind = kind
        self.image = image
        self.root = root
        root.mkdir()
        run(f'mkfs.{kind}', *MKFS_FLAGS[kind], image)

    def mount(self) -> None:
        """The kernel releases the loop device when the file system is unmounted, also if the test is killed."""
        run('mount', '--no-mtab', '-t', self.kind, '-o', 'loop', self.image, self.root)

    def unmount(self) -> None:
        """Discards the page cache of the file system, and that of its loop device."""
        run('umount', '--no-mtab', self.root)
        wait_until(lambda: not run('losetup', '--associated', self.image), 'the release of the loop device')

    def sync(self) -> None:
        run('sync', '--file-system', self.root)

    def start_writeback(self, draw: random.Random) -> None:
        """Sends a random range of each file to the disk without a flush, as the kernel may do at any time."""
        for folder, _, names in os.walk(self.root):
            for name in (name for name in names if name != 'admin.sock'):
                with suppress(FileNotFoundError), open(Path(folder, name), 'rb') as file:
                    size = os.fstat(file.fileno()).st_size
                    offset, length = (ctypes.c_int64(draw.randint(0, size)) for _ in range(2))
                    LIBC.sync_file_range(file.fileno(), offset, length, SYNC_FILE_RANGE_WRITE)


def awaited_files(pid: int) -> list[str]:
    """Returns the paths of the files for which threads of this process wait in a call such as fsync(). This reads no disk."""
    paths = []
    for thread in Path(f'/proc/{pid}/task').glob('*'):
        # The thread may end or wake meanwhile, and the first argument of its call may be no descriptor.
        with suppress(FileNotFoundError, ProcessLookupError, IndexError):
            state = (thread / 'stat').read_text().rpartition(') ')[2][0]
            if state == 'D':
                descriptor = int((thread / 'syscall').read_text().split()[1], 16)
                paths.append(os.readlink(f'/proc/{pid}/fd/{descriptor}'))
    return paths
