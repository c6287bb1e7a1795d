#!/usr/bin/python3
"""A crowd of clients that take much, or take nothing: what small puts feel of it, and what memory the server needs.

usage: crowd.py LOCKSTEPD [--limit-mebibytes 2048] [--readers 50] [--mebibytes 1024] [--watchers 10000] [--apart]

Each reader reads everything once, all at the same time, and throws it away as it comes: first by RangeStream, then by Range. Then come
watchers, ten on a connection, that never read, while a key that all of them watch gets 20 values of 10 kB a second. Puts of 100 bytes come
500 times a second meanwhile, as they do for some seconds before. Memory is the server's anonymous memory. Not part of any test.

With --apart the readers have a server of their own: what puts feel then is the machine, whose processors are taken.
"""
import argparse
import os
import selectors
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from bare import DATA, END_HEADERS, END_STREAM, HEADERS, WINDOW_MAX  # noqa: E402
from bare import Connection, Others, frame, head, percentile, watch_request  # noqa: E402
from servers import PeakMemory, Server, field, framed  # noqa: E402

KV = '/etcdserverpb.KV/'
VALUE_BYTES = 10_000
QUIET_SECONDS = 5
WATCH_SECONDS = 20


def open_raw(port: int, window: int, path: str, message: bytes, is_last: bool) -> Connection:
    """A call on a connection that is never read."""
    connection = Connection(port, window, is_read=False)
    connection.write(frame(HEADERS, END_HEADERS, 1, head(path)) + frame(DATA, END_STREAM if is_last else 0, 1, message))
    return connection


def read_all(port: int, method: str, readers: int, expected: int) -> None:
    """Until each has so many bytes."""
    message = framed(field(1, b'0') + field(2, b':'))
    selector = selectors.DefaultSelector()
    for _ in range(readers):
        connection = open_raw(port, WINDOW_MAX, KV + method, message, True)
        selector.register(connection.socket, selectors.EVENT_READ, [connection, 0])
    buffer = bytearray(1 << 20)
    while selector.get_map():
        for key, _ in selector.select():
            count = key.data[0].socket.recv_into(buffer)
            key.data[1] += count
            if count == 0:
                sys.exit(f'a reader was turned away after {key.data[1]} of {expected} bytes')
            if key.data[1] >= expected:
                selector.unregister(key.fileobj)
                key.data[0].close()


def measure(server: Server, name: str, work: Callable[[], None]) -> None:
    others = Others(server.client_port, server.client_port)
    time.sleep(QUIET_SECONDS)
    before = server.memory_bytes()
    begin = time.monotonic()
    with PeakMemory(server) as peak:
        work()
    end = time.monotonic()
    time.sleep(1)
    _, puts = others.end()
    quiet = [took * 1000 for due, took in puts if begin - QUIET_SECONDS + 1 <= due < begin]
    during = [took * 1000 for due, took in puts if begin <= due <= end]
    print(f'{name}: {end - begin:.1f} s; puts p50 {percentile(during, 0.5):.1f} p99 {percentile(during, 0.99):.1f} ms, before that '
          f'p50 {percentile(quiet, 0.5):.1f} p99 {percentile(quiet, 0.99):.1f} ms; anonymous memory at most {peak.bytes >> 20} MiB, '
          f'before that {before >> 20}', flush=True)


def watch(server: Server, watchers: int) -> None:
    messages = b''.join([framed(watch_request(b'~hot'))] * 10)
    idle = [open_raw(server.client_port, 0, '/etcdserverpb.Watch/Watch', messages, False) for _ in range(watchers // 10)]
    writer = Connection(server.client_port)
    end = time.monotonic() + WATCH_SECONDS
    while time.monotonic() < end:
        writer.call(KV + 'Put', field(1, b'~hot') + field(2, b'v' * VALUE_BYTES))
        time.sleep(0.05)
    for connection in idle:
        connection.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('lockstepd')
    parser.add_argument('--limit-mebibytes', type=int, default=2048)
    parser.add_argument('--readers', type=int, default=50)
    parser.add_argument('--mebibytes', type=int, default=1024)
    parser.add_argument('--watchers', type=int, default=10000)
    parser.add_argument('--apart', action='store_true')
    args = parser.parse_args()
    os.environ['ETCD_MEMORY_LIMIT'] = str(args.limit_mebibytes << 20)
    expected = args.mebibytes << 20
    with tempfile.NamedTemporaryFile('w', prefix='lockstep-crowd-', suffix='.log', delete=False) as log:
        server = Server('lockstepd', args.lockstepd, log.file)
        read = Server('lockstepd', args.lockstepd, log.file) if args.apart else server
        try:
            writer = Connection(read.client_port)
            count = expected // VALUE_BYTES + 1
            for first in range(0, count, 100):
                puts = [field(1, b'%09d' % key) + field(2, b'v' * VALUE_BYTES) for key in range(first, min(count, first + 100))]
                writer.call(KV + 'Put', *puts)
            time.sleep(5)
            for method in ('RangeStream', 'Range'):
                measure(server, f'{args.readers} readers of {args.mebibytes} MiB by {method}',
                        partial(read_all, read.client_port, method, args.readers, expected))
            if not args.apart:
                measure(server, f'{args.watchers} watchers that do not read', partial(watch, server, args.watchers))
        finally:
            for one in {server, read}:
                one.stop()


if __name__ == '__main__':
    main()
