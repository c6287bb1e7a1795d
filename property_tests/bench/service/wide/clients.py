"""Clients of HTTP/1.1 and of Redis on plain sockets. Like bare_grpc.py, they can send a request without waiting for its response."""
import socket
from collections.abc import Iterable

Word = bytes | str | int


class Lines:
    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(('127.0.0.1', port), timeout=60)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.source = self.socket.makefile('rb', 1 << 16)

    def line(self) -> bytes:
        if not (line := self.source.readline()):
            raise ConnectionError('the server has closed the connection')
        return line.removesuffix(b'\r\n')

    def block(self, size: int) -> bytes:
        """Reads that many bytes and the end of their line."""
        return self.source.read(size + 2)[:-2]


class Http(Lines):
    def start(self, path: str, body: bytes) -> None:
        head = f'POST {path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n'
        self.socket.sendall(head.encode() + body)

    def headers(self) -> dict[bytes, bytes]:
        status = self.line()
        assert status.split()[1] == b'200', status
        return dict(line.lower().split(b': ', 1) for line in iter(self.line, b''))

    def chunk(self) -> bytes:
        return self.block(int(self.line(), 16))

    def response(self) -> bytes:
        size = self.headers().get(b'content-length')
        return self.source.read(int(size)) if size else b''.join(iter(self.chunk, b''))


class Resp(Lines):
    def calls(self, commands: Iterable[Iterable[Word]]) -> None:
        """Sends all commands at once, and skips their responses."""
        encoded = [[word if isinstance(word, bytes) else str(word).encode() for word in command] for command in commands]
        self.socket.sendall(b''.join(b'*%d\r\n' % len(words) + b''.join(b'$%d\r\n%s\r\n' % (len(word), word) for word in words)
                                     for words in encoded))
        left = len(encoded)
        while left > 0:
            line = self.line()
            assert not line.startswith(b'-'), line
            left += int(line[1:]) - 1 if line.startswith(b'*') else -1
            if line.startswith(b'$'):
                self.block(int(line[1:]))
