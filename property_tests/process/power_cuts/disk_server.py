"""Serves disks (disk.py) as the files `0`, `1` and so on of a FUSE file system, from a process of its own.

A loop device on such a file forwards each cache flush as an fsync. The server can *stall* at a chosen flush: it then responds to no request
for any disk, until the test chooses a later flush or cuts the power. The messages are those of <linux/fuse.h>, version 7.26.
"""
import ctypes
import enum
import errno
import os
import random
import select
import struct
import subprocess
import sys
from collections import defaultdict
from multiprocessing.connection import Connection, Pipe
from pathlib import Path

from property_tests.process.power_cuts.disk import BLOCK_BYTES, DISK_BYTES, SECTOR_BYTES, WRITE_BYTES_MAX, Disk

LIBC = ctypes.CDLL(None, use_errno=True)
ROOT_NODE = 1
FIRST_DISK_NODE = 2
REQUEST_HEADER = struct.Struct('=4xIQQ16x')  # opcode, request ID, node
RESPONSE_HEADER = struct.Struct('=IiQ')  # length, negated error number, request ID
TRANSFER = struct.Struct('=8xQI20x')  # offset, size
FUSE_BIG_WRITES = 1 << 5
FOPEN_DIRECT_IO = 1
CACHE_SECONDS = 86400
STALLED = 'stalled'


class Opcode(enum.IntEnum):
    LOOKUP = 1
    FORGET = 2
    GETATTR = 3
    SETATTR = 4
    OPEN = 14
    READ = 15
    WRITE = 16
    RELEASE = 18
    FSYNC = 20
    INIT = 26
    INTERRUPT = 36
    BATCH_FORGET = 42


def attributes(node: int) -> bytes:
    """Returns a `fuse_attr`."""
    mode = 0o40700 if node == ROOT_NODE else 0o100600
    return struct.pack('=3Q36x2I12xI4x', node, DISK_BYTES, DISK_BYTES // SECTOR_BYTES, mode, 1, BLOCK_BYTES)


class Server:
    def __init__(self, fuse: int, test: Connection) -> None:
        self.fuse = fuse
        self.test = test
        self.disks: defaultdict[int, Disk] = defaultdict(Disk)
        self.flush_count = 0
        self.stalling_flush: int | None = None

    def run(self) -> None:
        """Ends with EOFError when the test has gone."""
        while True:
            readable, _, _ = select.select([self.fuse, self.test.fileno()], [], [])
            if self.test.fileno() in readable:
                self.serve_command()
            else:
                self.serve_request()

    def serve_command(self) -> None:
        """The methods of DiskServer describe the commands."""
        result = self.flush_count
        match self.test.recv():
            case 'stall_at', count:
                self.stalling_flush = self.flush_count + count if count else None
            case 'ignore_flushes', ignores:
                for disk in self.disks.values():
                    disk.ignores_flushes = ignores
                    disk.flush()  # A clean file system would not repeat the flushes that were ignored.
            case 'power_off', _:
                self.stalling_flush = None
                for disk in self.disks.values():
                    disk.power_off()
            case 'power_on', seed:
                draw = random.Random(seed)
                result = sum(disk.power_on(draw) for disk in self.disks.values())
        self.test.send(result)

    def serve_request(self) -> None:
        try:
            request = os.read(self.fuse, WRITE_BYTES_MAX + BLOCK_BYTES)
        except BlockingIOError:
            return  # The kernel has withdrawn the request.
        opcode, request_id, node = REQUEST_HEADER.unpack_from(request)
        if opcode in (Opcode.FORGET, Opcode.BATCH_FORGET, Opcode.INTERRUPT):
            return  # These have no response.
        body = self.perform(opcode, node, request[REQUEST_HEADER.size:])
        if body is None:
            os.write(self.fuse, RESPONSE_HEADER.pack(RESPONSE_HEADER.size, -errno.ENOSYS, request_id))
        else:
            os.writev(self.fuse, [RESPONSE_HEADER.pack(RESPONSE_HEADER.size + len(body), 0, request_id), body])

    def perform(self, opcode: int, node: int, body: bytes) -> bytes | None:
        """Returns the body of the response, or None if the request is not supported."""
        match opcode:
            case Opcode.WRITE:
                offset, size = TRANSFER.unpack_from(body)
                self.disks[node].write(offset, body[TRANSFER.size:])
                return struct.pack('=I4x', size)
            case Opcode.READ:
                return self.disks[node].read(*TRANSFER.unpack_from(body))
            case Opcode.FSYNC:
                self.flush_count += 1
                if self.flush_count == self.stalling_flush:
                    self.test.send(STALLED)
                    self.serve_command()
                self.disks[node].flush()
                return b''
            case Opcode.INIT:
                return struct.pack('=2I4xI4xI40x', 7, 26, FUSE_BIG_WRITES, WRITE_BYTES_MAX)
            case Opcode.LOOKUP if body[:-1].isdigit():
                found = FIRST_DISK_NODE + int(body[:-1])
                return struct.pack('=Q8x2Q8x', found, CACHE_SECONDS, CACHE_SECONDS) + attributes(found)
            case Opcode.GETATTR | Opcode.SETATTR:
                return struct.pack('=Q8x', CACHE_SECONDS) + attributes(node)
            case Opcode.OPEN:
                return struct.pack('=8xI4x', FOPEN_DIRECT_IO)  # A page cache of the image would outlive the cut.
            case Opcode.RELEASE:
                return b''
        return None


class DiskServer:
    """Starts the server, and controls it. Its files are in `folder` until close()."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        folder.mkdir()
        self.connection, server_end = Pipe()
        with open('/dev/fuse', 'r+b', buffering=0) as fuse, server_end:
            os.set_blocking(fuse.fileno(), False)
            options = b'fd=%d,rootmode=40000,user_id=0,group_id=0' % fuse.fileno()
            if LIBC.mount(b'power-cuts', bytes(folder), b'fuse', ctypes.c_ulong(0), options) != 0:
                raise OSError(f'cannot mount FUSE: {os.strerror(ctypes.get_errno())}')
            # The last process to leave a mount namespace unmounts its file systems, and the server would then wait for itself. So it
            # has another namespace. It also has another session, because the clean-up after Ctrl-C still needs the disks.
            descriptors = (fuse.fileno(), server_end.fileno())
            self.process = subprocess.Popen(['unshare', '--mount', sys.executable, __file__, *map(str, descriptors)],
                                            pass_fds=descriptors, start_new_session=True)

    def stall_at(self, count: int | None) -> int:
        """Ends a stall, and stalls again at the flush with this number, counted from 1 over all disks. Returns the flushes so far."""
        return self._call('stall_at', count)

    def has_stalled(self, timeout: float) -> bool:
        return self.connection.poll(timeout)

    def ignore_flushes(self, ignores: bool) -> None:
        self._call('ignore_flushes', ignores)

    def power_off(self) -> int:
        """Ends a stall. Neither the stalled flush nor any later request has a lasting effect. Returns the flushes so far."""
        return self._call('power_off', None)

    def power_on(self, seed: int) -> int:
        """Returns the number of disks whose cache was torn. Requires: no loop device uses a disk."""
        return self._call('power_on', seed)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
        self.connection.close()
        subprocess.run(['umount', '--no-mtab', '--no-canonicalize', '--lazy', self.folder], check=True)

    def _call(self, command: str, argument: int | None) -> int:
        self.connection.send((command, argument))
        response = self.connection.recv()
        return int(self.connection.recv() if response == STALLED else response)


if __name__ == '__main__':
    try:
        Server(int(sys.argv[1]), Connection(int(sys.argv[2]))).run()
    except (EOFError, ConnectionError):
        pass  # The test was killed. From now on the kernel fails all requests, so it can release the loop devices.
