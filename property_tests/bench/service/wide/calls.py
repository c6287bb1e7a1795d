"""The groups of wide.py that measure calls, streams and outboxes through each interface."""
import itertools
import json
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import grpc

from property_tests import ROOT
from property_tests.bench.service.wide.clients import Http, Resp
from property_tests.bench.service.wide.servers import (BUILD, SHOP, SHOPD, TIMEOUT_SECONDS, Server, compare, cost, messages, query, settle,
                                                       started)
from property_tests.process.service.rig import wait_until
from property_tests.support.member import ServerProcess, free_port

CLIENTS = 16
CALLS = {1: 8000, 100: 320, 1000: 48}  # by the rows in each
FEED_ROWS = 20_000


def per_call(server: Server, path: str, request: bytes, count: int, *, is_json: bool, writes: bool) -> float:
    """Each of the clients has one call in flight."""
    clients = [Http(server.port) if is_json else server.connect() for _ in range(CLIENTS)]

    def call() -> None:
        for _ in range(count // CLIENTS):
            for client in clients:
                client.start(path, request)
            for client in clients:
                if isinstance(client, Http):
                    client.response()
                else:
                    client.receive(1)
    return cost(server.pid, call, writes) / (count // CLIENTS * CLIENTS)


def per_grpc_message(server: Server, rows: int) -> float:
    connection = server.connect()

    def read() -> None:
        connection.start(SHOP + 'Feed', b'')
        connection.receive(rows)
    return cost(server.pid, read) / rows


def per_json_message(server: Server, rows: int) -> float:
    client = Http(server.port)

    def read() -> None:
        client.start(SHOP + 'Feed', b'{}')
        client.headers()
        left = rows
        while left > 0:
            left -= client.chunk().count(b'\n')
    return cost(server.pid, read) / rows


def compare_json(server: Server, rows: int, size: str) -> None:
    def both(name: str, method: str, text: bytes, message: bytes, writes: bool) -> None:
        count = CALLS[rows] // (2 if writes else 1)
        compare(f'JSON {name} of {rows} rows of {size}', lambda: per_call(server, SHOP + method, text, count, is_json=True, writes=writes),
                lambda: per_call(server, SHOP + method, message, count, is_json=False, writes=writes), 'our gRPC')

    request, client = json.dumps({'count': rows}).encode(), Http(server.port)
    client.start(SHOP + 'List', request)
    both('read', 'List', request, query(count=rows), False)
    both('write', 'PutMany', client.response(), server.call('List', query(count=rows)), True)


def json_calls() -> None:
    """Per call, or per message of a cursor."""
    for padding, sizes in (0, (1, 100, 1000)), (900, (1, 100)):
        with started() as server:
            server.write('Fill', FEED_ROWS, padding=padding)
            settle(server.pid)
            for rows in sizes:
                compare_json(server, rows, f'{100 + padding} bytes')
            compare(f'JSON cursor over rows of {100 + padding} bytes', lambda: per_json_message(server, FEED_ROWS),
                    lambda: per_grpc_message(server, FEED_ROWS), 'our gRPC')


def compare_cpp_callers(server: Server, method: str, rows: int) -> None:
    count = CALLS[rows] // 4

    def own_cost(*arguments: str | Path) -> float:
        command = [SHOPD, *arguments, method, str(rows), str(count)]
        return float(subprocess.check_output(command, stderr=subprocess.DEVNULL)) / count

    def embedded() -> float:
        server.stop()
        seconds = own_cost('embedded', server.data)
        server.restart()
        return seconds

    def over_loopback() -> float:
        own: list[float] = []
        return cost(server.pid, lambda: own.append(own_cost('client', server.client_url('m0')))) / count + own[0]
    compare(f'embedded {method} of {rows} rows', embedded, over_loopback, 'lockstep::Client and a daemon')


def compare_python(server: Server) -> None:
    sys.path.insert(0, str(ROOT / 'apps/python'))
    from lockstep_client import Client

    def own_cost(work: Callable[[], object], times: int) -> float:
        before = time.process_time()
        for _ in range(times):
            work()
        return (time.process_time() - before) / times

    def read(stream: Any, close: str) -> None:
        assert sum(1 for _ in itertools.islice(stream, FEED_ROWS)) == FEED_ROWS
        getattr(stream, close)()

    def compare_call(client: Client, channel: grpc.Channel, method: str, request: Any, response: Any, rows: int) -> None:
        plain = channel.unary_unary(SHOP + method, type(request).SerializeToString, response.FromString)
        count = CALLS[rows] // 8
        compare(f"Python client's {method} of {rows} rows", lambda: own_cost(lambda: client.call(method, request, response), count),
                lambda: own_cost(lambda: plain(request, timeout=10), count), 'grpcio')

    with Client('shop.Shop', [server.client_url('m0')]) as client, server.channel('m0') as channel:
        for rows in 1, 1000:
            compare_call(client, channel, 'List', messages.Query(count=rows), messages.Orders, rows)
            compare_call(client, channel, 'PutMany', client.call('List', messages.Query(count=rows), messages.Orders), messages.Count, rows)
        feed = channel.unary_stream(SHOP + 'Feed', response_deserializer=messages.Event.FromString)
        compare("Python client's message of a stream",
                lambda: own_cost(lambda: read(client.stream('Feed', messages.Query(), messages.Event), 'close'), 1) / FEED_ROWS,
                lambda: own_cost(lambda: read(feed(b''), 'cancel'), 1) / FEED_ROWS, 'grpcio')


def clients() -> None:
    """Per call. For Python, only the client's CPU time counts."""
    with started() as server:
        server.write('Fill', FEED_ROWS)
        compare_python(server)
        for method, rows in itertools.product(('List', 'PutMany'), (1, 1000)):
            compare_cpp_callers(server, method, rows)


def compare_outbox(server: Server, size: int, padding: int) -> None:
    server.write('Fill', 1, padding=padding)
    order, connection = server.call('Get', b''), server.connect()

    def deliver() -> None:
        server.write('Send', size, padding=padding)
        wait_until(lambda: server.count('Unsent') == 0, 'the deliveries', TIMEOUT_SECONDS, interval=0.2)

    def put() -> None:
        for _ in range(200):
            assert connection.call(SHOP + 'Put', order, 100)
    compare(f'outbox delivery, {size} requests of {100 + padding} bytes', lambda: cost(server.pid, deliver, writes=True) / size,
            lambda: cost(server.pid, put, writes=True) / 20_000, 'our put, 100 in flight')


def outboxes() -> None:
    """Per request, with the write that adds it."""
    with started() as server:
        for size, padding in (2000, 0), (20_000, 0), (5000, 900):
            compare_outbox(server, size, padding)


def compare_catching_up(size: int, padding: int, redis_server: str) -> None:
    port = free_port()
    with started() as server, ServerProcess([redis_server, '--port', str(port), '--bind', '127.0.0.1', '--save', ''],
                                            Path(server.directory, 'redis.log')) as redis:
        server.write('Fill', size, padding=padding)
        order = server.call('Get', b'')
        redis.wait_for_log('Ready to accept connections')
        client = Resp(port)
        for first in range(0, size, 1000):
            client.calls(('XADD', 'feed', f'{first + i + 1}-1', 'order', order) for i in range(1000))
        settle(server.pid)

        def read_pages() -> None:
            for first in range(0, size, 1000):
                client.calls([('XRANGE', 'feed', first + 1, '+', 'COUNT', 1000)])
        compare(f'cursor that catches up over {size} rows of {100 + padding} bytes', lambda: per_grpc_message(server, size),
                lambda: cost(redis.pid, read_pages) / size, "Redis's XRANGE")


def per_subscriber(server: Server, path: str, request: bytes, publish: Callable[[], object], is_last: bool) -> float:
    """1000 streams share one connection, which leaves out the kernel's cost for each. Each begins with one message."""
    streams, events = 1000, 50
    connection = server.connect()
    connection.start(path, request, streams, is_last)
    connection.receive(streams)

    def follow() -> None:
        for _ in range(events):
            publish()
            connection.receive(streams)
    seconds = cost(server.pid, follow)
    connection.close()
    return seconds / (streams * events)


def cursors() -> None:
    """Per message."""
    if not (redis_server := shutil.which('redis-server')):
        sys.exit('the group "cursors" needs redis-server on the PATH')
    for size, padding in (10_000, 0), (100_000, 0), (20_000, 900):
        compare_catching_up(size, padding, redis_server)
    with started() as shop, started(BUILD / 'apps/lockstepd/lockstepd') as etcd:
        keys, to_shop, to_etcd = itertools.count(), shop.connect(), etcd.connect()

        def add_order() -> int:
            assert to_shop.call(SHOP + 'Fill', query(first=(key := next(keys)), count=1))
            return key
        # These are etcd's requests to watch the key "k", and to put 100 bytes there.
        watch, put = b'\x0a\x03\x0a\x01k', b'\x0a\x01k\x12\x64' + bytes(100)
        compare('1000 cursors that follow', lambda: per_subscriber(shop, SHOP + 'Feed', query(position=add_order()), add_order, True),
                lambda: per_subscriber(etcd, '/etcdserverpb.Watch/Watch', watch, lambda: to_etcd.call('/etcdserverpb.KV/Put', put), False),
                "lockstepd's watch")
