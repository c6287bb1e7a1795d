"""A gRPC client on a plain socket, for benchmarks. It can have thousands of streams, and reads only when it is asked to."""
import socket
from collections.abc import Iterator

DATA, HEADERS, RST_STREAM, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 3, 4, 6, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
WINDOW_MAX = 2**31 - 1
FRAME_BYTES_MAX = 16384


def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    return len(payload).to_bytes(3, 'big') + bytes([kind, flags]) + stream.to_bytes(4, 'big') + payload


class Connection:
    """It never returns credit, so it receives at most 2 GiB. A request must fit into the server's window."""

    def __init__(self, port: int, stream_window: int = WINDOW_MAX) -> None:
        self.socket = socket.create_connection(('127.0.0.1', port), timeout=60)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.sendall(b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n' + frame(SETTINGS, 0, 0, b'\0\4' + stream_window.to_bytes(4, 'big')) +
                            frame(WINDOW_UPDATE, 0, 0, (WINDOW_MAX - 65535).to_bytes(4, 'big')))
        self.last_stream = -1
        self.known_headers: list[tuple[str, str]] = []
        self.frames = self.read_frames()
        self.missing: dict[int, int] = {}  # by stream: the bytes that its current message lacks

    def close(self) -> None:
        self.socket.shutdown(socket.SHUT_RDWR)

    def header_block(self, path: str) -> bytes:
        """Like stock clients, it keeps the headers in HPACK's table. They must all fit there."""
        block = b'\x83\x86'  # POST and http
        for name, value in (':path', path), (':authority', 'a'), ('content-type', 'application/grpc'):
            if (name, value) in self.known_headers:
                block += bytes([0x80 | 62 + self.known_headers.index((name, value))])
            else:
                self.known_headers.insert(0, (name, value))
                block += bytes([0x40, len(name)]) + name.encode() + bytes([len(value)]) + value.encode()
        return block

    def start(self, path: str, request: bytes, count: int = 1, is_last: bool = True) -> None:
        """Starts `count` equal calls."""
        message = b'\0' + len(request).to_bytes(4, 'big') + request
        output = []
        for _ in range(count):
            self.last_stream += 2
            output.append(frame(HEADERS, END_HEADERS, self.last_stream, self.header_block(path)))
            for at in range(0, len(message), FRAME_BYTES_MAX):
                ends = is_last and at + FRAME_BYTES_MAX >= len(message)
                output.append(frame(DATA, END_STREAM if ends else 0, self.last_stream, message[at:at + FRAME_BYTES_MAX]))
        self.socket.sendall(b''.join(output))

    def read_frames(self) -> Iterator[tuple[int, int, int, bytes]]:
        with self.socket.makefile('rb', 1 << 16) as source:
            while header := source.read(9):
                kind, flags, payload = header[3], header[4], source.read(int.from_bytes(header[:3], 'big'))
                if kind in (SETTINGS, PING) and not flags & ACK:
                    self.socket.sendall(frame(kind, ACK, 0, payload if kind == PING else b''))
                yield kind, flags, int.from_bytes(header[5:], 'big'), payload
        raise ConnectionError('the server has closed the connection')

    def receive(self, count: int) -> None:
        """Waits for this many messages, on any streams."""
        while count > 0:
            _, _, stream, payload = next(one for one in self.frames if one[0] == DATA)
            at = self.missing.pop(stream, 0)
            count -= 0 < at <= len(payload)
            while at < len(payload):
                at += 5 + int.from_bytes(payload[at + 1:at + 5], 'big')
                count -= at <= len(payload)
            if at > len(payload):
                self.missing[stream] = at - len(payload)

    def call(self, path: str, request: bytes, count: int = 1) -> bool:
        """Makes `count` equal unary calls at once, and returns whether each had a response."""
        self.start(path, request, count)
        responses = ends = 0
        while ends < count:
            kind, flags, _, payload = next(self.frames)
            responses += kind == DATA and len(payload) > 0
            ends += kind == RST_STREAM or (kind == HEADERS and bool(flags & END_STREAM))
        return responses == count
