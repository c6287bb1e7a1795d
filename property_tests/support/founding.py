"""Founds a service's cluster as `lockstep found` does, for the tests that have neither that tool nor grpcio."""
import os
import socket
from collections.abc import Callable
from pathlib import Path

from property_tests.support.member import wait_until

DATA, HEADERS, SETTINGS = 0, 1, 4
END_STREAM, END_HEADERS = 1, 4
REQUEST_HEADERS = {':method': 'POST', ':scheme': 'http', ':path': '/lockstep.Founding/Found', ':authority': 'localhost',
                   'content-type': 'application/grpc', 'te': 'trailers'}


def frame(kind: int, flags: int, stream: int, payload: bytes = b'') -> bytes:
    return len(payload).to_bytes(3) + bytes([kind, flags]) + stream.to_bytes(4) + payload


def request_founding(data_directory: str | Path) -> bool:
    """Makes one attempt over HTTP/2. Only a call that succeeds has a message in its response."""
    headers = b''.join(bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode()
                       for name, value in REQUEST_HEADERS.items())
    request = (b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n' + frame(SETTINGS, 0, 0) + frame(HEADERS, END_HEADERS, 1, headers)
               + frame(DATA, END_STREAM, 1, bytes(5)))
    try:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(5)
            directory = os.open(data_directory, os.O_PATH)  # its path may be too long for a socket's address
            try:
                connection.connect(f'/proc/self/fd/{directory}/admin.sock')
            finally:
                os.close(directory)
            connection.sendall(request)
            with connection.makefile('rb') as responses:
                while len(head := responses.read(9)) == 9:
                    responses.read(int.from_bytes(head[:3]))
                    if head[3] == DATA or (head[3] == HEADERS and head[4] & END_STREAM):
                        return head[3] == DATA
    except OSError:
        pass
    return False


def found(data_directory: str | Path, has_failed: Callable[[], object] = bool) -> None:
    """Returns once this member has a WAL, or `has_failed()`. A member that does not await founding gets its WAL by itself."""
    def is_done() -> object:
        return any(Path(data_directory, 'wal').glob('*')) or has_failed() or request_founding(data_directory)
    wait_until(is_done, f'the founding at {data_directory}')
