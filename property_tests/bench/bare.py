"""A minimal gRPC client over HTTP/2 for these benchmarks. It costs little, and its caller controls how fast it reads."""
import multiprocessing
import socket
import struct
import threading
import time
from collections.abc import Iterable, Sequence
from multiprocessing.connection import Connection as Connector

from property_tests.bench.servers import field, framed

Pairs = list[tuple[float, float]]

DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
WINDOW_MAX = 0x7fffffff
FRAME_BYTES = 16384


def frame(kind: int, flags: int, stream: int, payload: bytes = b'') -> bytes:
    return struct.pack('>I', len(payload))[1:] + bytes([kind, flags]) + struct.pack('>I', stream) + payload


def head(path: str) -> bytes:
    """The headers of a call, none of them compressed."""
    out = b''
    for name, value in ((':method', 'POST'), (':scheme', 'http'), (':path', path), (':authority', 'bench'),
                        ('content-type', 'application/grpc'), ('te', 'trailers')):
        out += b'\0' + bytes([len(name)]) + name.encode() + bytes([len(value)]) + value.encode()
    return out


class Connection:
    """Answers are read by a thread and thrown away, but for their bytes, and whether they are over. `window`: what a stream may bring
    before the caller opens it further.
    Without `is_read` that is the caller's matter, and so are all frames."""

    def __init__(self, port: int, window: int = WINDOW_MAX, is_read: bool = True) -> None:
        self.socket = socket.create_connection(('127.0.0.1', port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.news = threading.Condition()
        self.writing = threading.Lock()
        self.next = 1
        self.received: dict[int, int] = {}  # bytes, by stream
        self.ended: dict[int, float] = {}  # when, by stream
        self.is_closed = False
        self.room = {0: 65535}  # what may be sent, by stream; 0: on the whole connection
        self.first_room = 65535
        settings = frame(SETTINGS, 0, 0, struct.pack('>HI', 4, window))
        self.write(b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n' + settings + self.opened(0, WINDOW_MAX - 65535))
        if is_read:
            threading.Thread(target=self.read, daemon=True).start()

    @staticmethod
    def opened(stream: int, count: int) -> bytes:
        return frame(WINDOW_UPDATE, 0, stream, struct.pack('>I', count))

    def write(self, data: bytes) -> None:
        with self.writing:
            try:
                self.socket.sendall(data)
            except OSError:  # the reader finds out as well
                self.is_closed = True

    def read(self) -> None:
        buffer = bytearray()
        untold = 0
        while True:
            try:
                got = self.socket.recv(1 << 20)
            except OSError:
                got = b''
            if not got:
                with self.news:
                    self.is_closed = True
                    self.news.notify_all()
                return
            buffer += got
            at = 0
            with self.news:
                while len(buffer) - at >= 9 and len(buffer) - at - 9 >= (size := int.from_bytes(buffer[at:at + 3], 'big')):
                    kind, flags, stream = buffer[at + 3], buffer[at + 4], int.from_bytes(buffer[at + 5:at + 9], 'big')
                    if kind == DATA:
                        self.received[stream] = self.received.get(stream, 0) + size
                        untold += size
                    else:
                        self.take(kind, flags, stream, bytes(buffer[at + 9:at + 9 + size]))
                    if kind == RESET or (kind in (DATA, HEADERS) and flags & END_STREAM):
                        self.ended[stream] = time.monotonic()
                    at += 9 + size
                self.news.notify_all()
            del buffer[:at]
            if untold > 1 << 26:
                self.write(self.opened(0, untold))
                untold = 0

    def take(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        if kind == WINDOW_UPDATE:
            self.room[stream] = self.room.get(stream, self.first_room) + struct.unpack('>I', payload)[0]
        elif kind == SETTINGS and not flags & ACK:
            for at in range(0, len(payload), 6):
                name, value = struct.unpack('>HI', payload[at:at + 6])
                if name == 4:
                    self.room = {each: room + (value - self.first_room if each else 0) for each, room in self.room.items()}
                    self.first_room = value
            self.write(frame(SETTINGS, ACK, 0))
        elif kind == PING and not flags & ACK:
            self.write(frame(PING, ACK, 0, payload))

    def begin(self, path: str, message: bytes | None = None) -> int:
        """A stream, and its only message unless it goes on."""
        stream = self.next
        self.next += 2
        self.room.setdefault(stream, self.first_room)
        self.write(frame(HEADERS, END_HEADERS, stream, head(path)))
        if message is not None:
            self.send(stream, [message], True)
        return stream

    def send(self, stream: int, messages: Sequence[bytes], is_last: bool = False) -> None:
        data = b''.join(map(framed, messages))
        at = 0
        while at < len(data):
            with self.news:
                self.news.wait_for(lambda: self.is_closed or min(self.room[0], self.room[stream]) > 0)
                if self.is_closed:
                    raise ConnectionError('the server has closed it')
                size = min(FRAME_BYTES, len(data) - at, self.room[0], self.room[stream])
                self.room[0] -= size
                self.room[stream] -= size
            self.write(frame(DATA, END_STREAM if is_last and at + size == len(data) else 0, stream, data[at:at + size]))
            at += size

    def wait(self, streams: Sequence[int], seconds: float = 600) -> None:
        """Until these are over."""
        with self.news:
            if not self.news.wait_for(lambda: self.is_closed or self.ended.keys() >= set(streams), seconds):
                raise TimeoutError(f'no answer after {seconds} s')
            if not self.ended.keys() >= set(streams):
                raise ConnectionError('the server has closed it')

    def call(self, path: str, *messages: bytes) -> None:
        """All at once. Who gets no message has been refused."""
        streams = [self.begin(path, message) for message in messages]
        self.wait(streams)
        refused = sum(1 for stream in streams if stream not in self.received)
        if refused > 0:
            raise RuntimeError(f'{path}: {refused} of {len(streams)} calls were refused')

    def close(self) -> None:
        try:
            self.socket.shutdown(socket.SHUT_RDWR)  # the reader's thread would keep it open
        except OSError:
            pass
        self.socket.close()


def watch_request(key: bytes, end: bytes = b'', start: int = 0) -> bytes:
    return bytes(field(1, field(1, key) + (field(2, end) if end else b'') + (field(3, start) if start else b'')))


class Others:
    """Measures from a separate process what other clients see: the latency of GET /version, and of small puts at a fixed rate."""
    RATE = 500

    def __init__(self, version_port: int, put_port: int) -> None:
        self.pipe, theirs = multiprocessing.Pipe()
        self.process = multiprocessing.Process(target=self.observe, args=(theirs, version_port, put_port), daemon=True)
        self.process.start()

    @classmethod
    def observe(cls, pipe: Connector, version_port: int, put_port: int) -> None:
        waits: Pairs = []
        puts: Pairs = []
        is_over = threading.Event()
        threads = [threading.Thread(target=cls.ask, args=(version_port, waits, is_over)),
                   threading.Thread(target=cls.put, args=(put_port, puts, is_over))]
        for thread in threads:
            thread.start()
        pipe.recv()
        is_over.set()
        for thread in threads:
            thread.join()
        pipe.send((waits, puts))

    @staticmethod
    def ask(port: int, waits: Pairs, is_over: threading.Event) -> None:
        with socket.create_connection(('127.0.0.1', port)) as connection:
            while not is_over.is_set():
                begin = time.monotonic()
                connection.sendall(b'GET /version HTTP/1.1\r\nHost: bench\r\n\r\n')
                answer = b''
                while not answer.rstrip().endswith(b'}'):
                    got = connection.recv(4096)
                    if not got:
                        return
                    answer += got
                waits.append((begin, time.monotonic() - begin))
                time.sleep(0.002)

    @classmethod
    def put(cls, port: int, puts: Pairs, is_over: threading.Event) -> None:
        """None waits for the one before. Latency counts from when a put was due."""
        connection = Connection(port)
        due = time.monotonic()
        begun: dict[int, float] = {}
        while not is_over.is_set():
            due += 1 / cls.RATE
            time.sleep(max(0.0, due - time.monotonic()))
            begun[connection.begin('/etcdserverpb.KV/Put', field(1, b'!small') + field(2, b'x' * 100))] = due
        connection.wait(list(begun))
        puts.extend((due, connection.ended[stream] - due) for stream, due in begun.items())

    def end(self) -> tuple[Pairs, Pairs]:
        """Pairs of when and how long, in seconds: of GET /version, and of puts."""
        self.pipe.send(None)
        waits, puts = self.pipe.recv()
        self.process.join()
        return waits, puts


def percentile(values: Iterable[float], share: float) -> float:
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, int(len(ordered) * share))] if ordered else float('nan')
