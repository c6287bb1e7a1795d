"""An emulated machine that runs shell commands. It has one disk, no network card, and no access to the host's files."""
import base64
import shlex
import socket
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from property_tests.support.member import ServerProcess

QEMU = 'qemu-system-x86_64'
TIMEOUT_SECONDS = 600
KERNEL_FLAGS = 'console=ttyS0 root=/dev/nvme0n1 rootwait rw init=/init quiet panic=-1 mitigations=off'


class Guest:
    """The connection to init.sh, which describes the protocol."""

    def __init__(self, connection: socket.socket) -> None:
        self._connection = connection
        self._responses = connection.makefile('rb')

    def run(self, script: str) -> str:
        """Runs the script with `sh -e` as the guest's root, and returns its standard output. The script must succeed."""
        self._connection.sendall(base64.b64encode(script.encode()) + b'\n')
        header = self._responses.readline()
        if not header:
            raise ConnectionError(f'the guest stopped while it ran: {script}')
        *sizes, status = map(int, header.split())
        output, errors = (self._responses.read(size).decode(errors='replace') for size in sizes)
        if status != 0:
            raise AssertionError(f'exit code {status} in the guest: {script}\n{output}{errors}')
        return output

    def write(self, path: str, text: str) -> None:
        """Replaces the file atomically, so that the kubelet never reads half a manifest."""
        self.run(f'mkdir -p {Path(path).parent}; printf %s {shlex.quote(text)} >/tmp/new; mv /tmp/new {path}')


@contextmanager
def boot(kernel: Path, disk: Path) -> Iterator[Guest]:
    """The guest runs until the end of the `with` block. Its socket and the log of its console are stored beside the disk."""
    port = disk.with_name('commands.socket')
    command: list[str | Path] = [
        QEMU, '-nodefaults', '-no-user-config', '-nic', 'none', '-display', 'none', '-serial', 'stdio', '-no-reboot',
        '-accel', 'tcg', '-cpu', 'Nehalem', '-m', '2048',
        # While the guest works, its clock advances by 1 ns for each instruction, so a slow host does not make the probes time out.
        '-icount', 'shift=0',
        '-kernel', kernel, '-append', KERNEL_FLAGS,
        '-drive', f'id=disk,file={disk},format=raw,if=none,cache=unsafe', '-device', 'nvme,drive=disk,serial=1',
        '-chardev', f'socket,id=commands,path={port}', '-device', 'virtio-serial', '-device', 'virtserialport,chardev=commands']
    with socket.create_server(str(port), family=socket.AF_UNIX) as listener, ServerProcess(command, disk.with_name('console.log')) as qemu:
        qemu.wait_for_log('the guest accepts commands', TIMEOUT_SECONDS)
        with listener.accept()[0] as connection:
            connection.settimeout(TIMEOUT_SECONDS)
            yield Guest(connection)
