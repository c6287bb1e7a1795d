#!/usr/bin/python3
"""Peak memory of lockstepd under --memory-limit, for large and unfinished requests and unread responses on each route.

usage: memory.py LOCKSTEPD [--limit 268435456] [--only TEXT]

Each row starts a fresh member on the loopback, applies one load, and prints the resident memory before it and at its peak (VmHWM). While
the load's connections are still open, a new gRPC client puts a small and a large value and reads the large one; the last column says which
of these were served. Exits 1 if a peak is above the limit. Needs the program openssl. Not part of any test.
"""
import argparse
import base64
import contextlib
import gzip
import resource
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from typing import Callable, NamedTuple

from property_tests.bench.servers import field, framed
from property_tests.support.member import ServerProcess, free_port, wait_until

MIB = 1 << 20
VALUE = b'v' * 1_000_000
STORED_VALUES = 40
DATA, HEADERS, RESET, SETTINGS, WINDOW_UPDATE = 0, 1, 3, 4, 8
PUT, RANGE, TXN = (f'/etcdserverpb.KV/{name}' for name in ('Put', 'Range', 'Txn'))
WATCH = '/etcdserverpb.Watch/Watch'

# --- bytes on the wire ---


def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    """One frame of HTTP/2."""
    return len(payload).to_bytes(3, 'big') + bytes([kind, flags]) + stream.to_bytes(4, 'big') + payload


def preface(window: int = 0) -> bytes:
    """With a window of 0 the server cannot send any body. The early acknowledgement lets requests use the server's larger windows."""
    return (b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n' + frame(SETTINGS, 0, 0, b'\0\4' + window.to_bytes(4, 'big')) +
            frame(SETTINGS, 1, 0, b'') + frame(WINDOW_UPDATE, 0, 0, (1 << 30).to_bytes(4, 'big')))


def http2(stream: int, path: str, body: bytes, ends: bool = True, more: bytes = b'') -> bytes:
    """A request of gRPC, or of the gateway if the path is one of its."""
    kind = 'application/json' if path.startswith('/v3/') else 'application/grpc'
    block = b''.join(header(*one) for one in ((':method', 'POST'), (':scheme', 'http'), (':path', path), ('content-type', kind)))
    data = (frame(DATA, 0, stream, body[at:at + 16384]) for at in range(0, len(body), 16384))
    return frame(HEADERS, 4, stream, block + more) + b''.join(data) + (frame(DATA, 1, stream, b'') if ends else b'')


def header(name: str, value: str) -> bytes:
    """In HPACK, for less than 127 bytes."""
    return bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode()


def streams(count: int, path: str, body: bytes, ends: bool = True, more: bytes = b'') -> bytes:
    """A connection with so many equal requests."""
    return preface() + b''.join(http2(2 * i + 1, path, body, ends, more) for i in range(count))


def repeated_headers(count: int) -> bytes:
    """Open watch streams whose headers repeat one entry of 4000 bytes from the HPACK table."""
    entry = b'\x40\x01x\x7f' + bytes([(4000 - 127) % 128 | 128, (4000 - 127) // 128]) + b'h' * 4000
    return preface() + b''.join(http2(2 * i + 1, WATCH, b'', False, b'\xbe' * 15 if i else entry) for i in range(count))


def post(path: str, body: bytes, missing: int = 0) -> bytes:
    """A request of HTTP/1.1 that may lack its last bytes."""
    return f'POST {path} HTTP/1.1\r\nHost: a\r\nContent-Length: {len(body) + missing}\r\n\r\n'.encode() + body


def get(path: str) -> bytes:
    """Likewise, without a body."""
    return f'GET {path} HTTP/1.1\r\nHost: a\r\n\r\n'.encode()


def web_socket(path: str, *frames: tuple[int, bytes]) -> bytes:
    """The upgrade, and frames by their first byte and payload."""
    upgrade = (f'GET {path} HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n'
               'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n')
    return upgrade.encode() + b''.join(bytes([first, 0xFF]) + len(data).to_bytes(8, 'big') + bytes(4) + data for first, data in frames)


# --- the member and its clients ---


class Member:
    """One member with a listener of each kind."""

    def __init__(self, binary: str, limit: int, directory: str, keys: str) -> None:
        self.ports = {name: free_port() for name in ('client', 'tls', 'peer', 'metrics')}
        url = {name: f'{"https" if name == "tls" else "http"}://127.0.0.1:{port}' for name, port in self.ports.items()}
        self.process = ServerProcess(
            [binary, f'--data-dir={directory}/data', f'--memory-limit={limit}', f'--listen-client-urls={url["client"]},{url["tls"]}',
             f'--advertise-client-urls={url["client"]}', f'--listen-peer-urls={url["peer"]}', f'--initial-cluster=default={url["peer"]}',
             f'--initial-advertise-peer-urls={url["peer"]}', f'--listen-metrics-urls={url["metrics"]}', f'--cert-file={keys}/cert',
             f'--key-file={keys}/key'])

    def await_start(self) -> None:
        """Until it serves."""
        self.process.wait_for_log()
        wait_until(lambda: self.call(PUT, field(1, b'first')), 'the first put', interval=0.05)

    def mib(self, what: str) -> int:
        """A line of its status."""
        with open(f'/proc/{self.process.pid}/status', encoding='ascii') as status:
            return next((int(line.split()[1]) >> 10 for line in status if line.startswith(what + ':')), sys.maxsize)

    def connect(self, listener: str) -> socket.socket:
        """With a small receive buffer, so that the kernel hides little of what a client leaves unread."""
        connection = socket.socket()
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        connection.settimeout(20)
        connection.connect(('127.0.0.1', self.ports[listener]))
        if listener != 'tls':
            return connection
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.set_alpn_protocols(['h2'])
        return context.wrap_socket(connection)

    def call(self, path: str, message: bytes, seconds: float = 3) -> bool:
        """Whether a gRPC call on a new connection gets a response message."""
        with contextlib.suppress(OSError), socket.create_connection(('127.0.0.1', self.ports['client']), seconds) as connection:
            connection.sendall(preface(1 << 30) + http2(1, path, framed(message)))
            with connection.makefile('rb') as reader:
                while head := reader.read(9):
                    reader.read(int.from_bytes(head[:3], 'big'))
                    if head[3] == DATA:
                        return True
                    if head[3] == RESET or (head[3] == HEADERS and head[4] & 1):
                        break
        return False


def send_all(connections: list[socket.socket], data: bytes) -> None:
    """On all connections side by side, for at most four seconds, and until none has taken anything for half a second."""
    rests = {connection: memoryview(data) for connection in connections}
    for connection in connections:
        connection.setblocking(False)
    began = progressed = time.monotonic()
    while rests and time.monotonic() < min(progressed + 0.5, began + 4):
        for connection, rest in list(rests.items()):
            try:
                rests[connection] = rest[connection.send(rest[:16384 if isinstance(connection, ssl.SSLSocket) else MIB]):]
                progressed = time.monotonic()
            except (BlockingIOError, ssl.SSLWantWriteError, ssl.SSLWantReadError):
                continue
            except OSError:  # refused
                rests[connection] = rest[:0]
            if not rests[connection]:
                del rests[connection]
        time.sleep(0.001)


class Load(NamedTuple):
    """So many connections to a listener send the same bytes, and read nothing."""
    route: str
    title: str
    listener: str
    connections: int
    data: Callable[[], bytes]
    reads_store: bool = False


JSON_PUT = b'{"key":"YQ==","value":"' + base64.b64encode(VALUE) + b'"}'
JSON_ALL = b'{"key":"aw==","range_end":"bA=="}'
JSON_ONE = b'{"key":"azA="}'
JSON_WATCH = b'{"create_request":{"key":"aw==","range_end":"bA==","start_revision":1}}'
GRPC_PUT = field(1, b'a') + field(2, VALUE)
GRPC_ALL = field(1, b'k') + field(2, b'l')
GRPC_WATCH = framed(field(1, GRPC_ALL + field(3, 1)))
BLANKS = b' ' * 3_000_000
CHUNKED_HEAD = b'POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n'
GZIP = header('grpc-encoding', 'gzip')


def packed(message: bytes) -> bytes:
    """As a compressed message of gRPC."""
    return b'\1' + bytes(framed(gzip.compress(message))[1:])


LOADS = [
    Load('gRPC', 'unfinished requests of 2 MB', 'client', 200, lambda: streams(1, PUT, framed(bytes(2_000_000))[:-1], False)),
    Load('gRPC', 'puts of 1 MB', 'client', 40, lambda: streams(1, PUT, framed(GRPC_PUT))),
    Load('gRPC', 'gzip, 2 MB each when unpacked', 'client', 20, lambda: streams(20, RANGE, packed(field(1, bytes(2_000_000))), more=GZIP)),
    Load('gRPC', 'streams with 60 kB of headers', 'client', 4, lambda: repeated_headers(2000)),
    Load('gRPC', 'unread small responses', 'client', 4, lambda: streams(60_000, RANGE, framed(field(1, b'a') + field(7, 1)))),
    Load('gRPC', 'unread values of 1 MB', 'client', 100, lambda: streams(5, RANGE, framed(field(1, b'k0'))), True),
    Load('gRPC', 'unread ranges of 40 MB', 'client', 20, lambda: streams(1, RANGE, framed(GRPC_ALL)), True),
    Load('gRPC', 'unread transactions of 40 MB', 'client', 10, lambda: streams(1, TXN, framed(field(2, field(1, GRPC_ALL)))), True),
    Load('gRPC', 'unread watches', 'client', 100, lambda: streams(1, WATCH, GRPC_WATCH, False), True),
    Load('HTTP/1.1', 'unfinished bodies of 3 MB', 'client', 120, lambda: post('/v3/kv/put', BLANKS, 1)),
    Load('HTTP/1.1', 'unfinished chunks of 3 MB', 'client', 120,
         lambda: CHUNKED_HEAD + (b'7530\r\n' + BLANKS[:30_000] + b'\r\n') * 100),
    Load('HTTP/1.1', 'unfinished heads of 16 kB', 'client', 900, lambda: b'GET / HTTP/1.1\r\nX: ' + BLANKS[:16_000]),
    Load('HTTP/1.1', 'whole bodies of 3 MB, then idle', 'client', 120, lambda: post('/v3/kv/range', JSON_ONE + BLANKS)),
    Load('HTTP/1.1', 'puts of 1 MB', 'client', 40, lambda: post('/v3/kv/put', JSON_PUT)),
    Load('HTTP/1.1', 'a million empty conditions', 'client', 4, lambda: post('/v3/kv/txn', b'{"compare":[' + b'{},' * 999_999 + b'{}]}')),
    Load('HTTP/1.1', 'pipelined requests', 'client', 900, lambda: get('/version') * 10_000),
    Load('HTTP/1.1', 'unread values of 1 MB', 'client', 300, lambda: post('/v3/kv/range', JSON_ONE) * 5, True),
    Load('HTTP/1.1', 'unread ranges of 40 MB', 'client', 20, lambda: post('/v3/kv/range', JSON_ALL), True),
    Load('HTTP/1.1', 'unread transactions of 40 MB', 'client', 10,
         lambda: post('/v3/kv/txn', b'{"success":[{"request_range":' + JSON_ALL + b'}]}'), True),
    Load('HTTP/1.1', 'unread watches', 'client', 100, lambda: post('/v3/watch', JSON_WATCH), True),
    Load('HTTP/2', 'unfinished bodies of 3 MB', 'tls', 120, lambda: streams(1, '/v3/kv/put', BLANKS, False)),
    Load('HTTP/2', 'unread ranges of 40 MB', 'tls', 10, lambda: streams(2, '/v3/kv/range', JSON_ALL), True),
    Load('HTTP/2', 'unread watches', 'tls', 10, lambda: streams(10, '/v3/watch', JSON_WATCH), True),
    Load('WebSocket', 'unfinished frames of 3 MB', 'client', 120, lambda: web_socket('/v3/watch', (0x81, BLANKS))[:-1]),
    Load('WebSocket', 'unfinished fragments of 3 MB', 'client', 120,
         lambda: web_socket('/v3/watch', (0x01, b''), *[(0x00, BLANKS[:30_000])] * 100)),
    Load('WebSocket', 'unread ranges of 40 MB', 'client', 20, lambda: web_socket('/v3/kv/range', (0x81, JSON_ALL)), True),
    Load('WebSocket', 'unread watches', 'client', 100, lambda: web_socket('/v3/watch', (0x81, JSON_WATCH)), True),
    Load('metrics', 'unfinished bodies of 64 kB', 'metrics', 900, lambda: post('/metrics', BLANKS[:65_000], 1)),
    Load('metrics', 'unread /metrics', 'metrics', 50, lambda: get('/metrics') * 100),
    Load('peer HTTP', 'unfinished bodies of 64 kB', 'peer', 900, lambda: post('/members', BLANKS[:65_000], 1)),
    Load('peer HTTP', 'pipelined requests', 'peer', 900, lambda: get('/members') * 10_000),
]


def measure(load: Load, member: Member, seconds: float) -> int:
    """Prints a row, and returns its peak in MiB."""
    member.await_start()
    for i in range(STORED_VALUES if load.reads_store else 0):
        if not member.call(PUT, field(1, b'k%d' % i) + field(2, VALUE), 30):
            sys.exit('the member does not store the values')
    before = member.mib('VmRSS')
    with contextlib.ExitStack() as stack:
        send_all([stack.enter_context(member.connect(load.listener)) for _ in range(load.connections)], load.data())
        time.sleep(seconds)
        probes = (('small put', PUT, field(1, b'b')), ('large put', PUT, GRPC_PUT), ('large get', RANGE, field(1, b'a')))
        failed = [name for name, path, message in probes if not member.call(path, message, 2 * seconds)]
        peak = member.mib('VmHWM')
    served = 'all' if not failed else 'not: ' + ', '.join(failed)
    print(f'| {load.route} | {load.title} | {load.connections} | {before} | {peak} | {served} |', flush=True)
    return peak


def main() -> None:
    """All rows."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('lockstepd')
    parser.add_argument('--limit', type=int, default=256 * MIB)
    parser.add_argument('--only', default='', help='rows whose route and load contain this text')
    parser.add_argument('--seconds', type=float, default=1, help='for the member to work on each load')
    arguments = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    print('| route | load | connections | MiB before | peak MiB | gRPC calls served meanwhile |\n' + '| --- ' * 6 + '|')
    highest = 0
    with tempfile.TemporaryDirectory() as keys:
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=member',
                        '-keyout', f'{keys}/key', '-out', f'{keys}/cert'], check=True, capture_output=True)
        for load in (one for one in LOADS if arguments.only in f'{one.route} {one.title}'):
            with tempfile.TemporaryDirectory() as directory:
                member = Member(arguments.lockstepd, arguments.limit, directory, keys)
                try:
                    highest = max(highest, measure(load, member, arguments.seconds))
                finally:
                    member.process.kill()
                    member.process.wait()
    sys.exit(1 if highest * MIB > arguments.limit else 0)


if __name__ == '__main__':
    main()
