#!/usr/bin/python3
"""Two builds of the service in catalog.proto keep equal state hashes in one cluster, during a rolling upgrade and a rollback.

usage: catalog_test.py CATALOG_OLD CATALOG_NEW

The two programs may come from different build directories, such as two with different releases of protobuf. The test encodes its requests
by hand, so that they have orders and explicit defaults that a protobuf library would not write.
"""
import json
import random
import struct
import sys
import tempfile
import unittest
import urllib.request

import grpc

from property_tests.support.cluster import Cluster
from property_tests.support.member import WAIT_SECONDS_MAX, metric, wait_until

OLD, NEW = sys.argv[1:3]
Metadata = list[tuple[str, str]]


def varint(number: int) -> bytes:
    number &= (1 << 64) - 1
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, value: int | float | bytes) -> bytes:
    if isinstance(value, bytes):
        return varint(number << 3 | 2) + varint(len(value)) + value
    if isinstance(value, float):
        return varint(number << 3 | 1) + struct.pack('<d', value)
    return varint(number << 3) + varint(value)


def string_map(number: int, dice: random.Random) -> list[bytes]:
    keys = dice.sample(['', 'a', 'ab', 'b', 'z', 'é', '\uffff', '😀'], dice.randrange(9))
    return [field(number, field(2, dice.choice([b'', b'v'])) + field(1, key.encode())) for key in keys]


def any_of(name: str, value: bytes) -> bytes:
    return field(1, f'type.googleapis.com/catalog.{name}'.encode()) + field(2, value)


def random_item(dice: random.Random, depth: int) -> bytes:
    """An Item without its name. Field 15 is in neither release."""
    fields = [field(2, dice.choice([0, 7])), *string_map(3, dice), field(6, varint(-1) + varint(3)), field(6, 5), field(7, 2),
              field(7, varint(1) + varint(9)), dice.choice([field(9, 0.0), field(10, b'')]), field(13, 0),
              field(14, dice.choice([0.0, -0.0, float('nan'), 1.5])), field(15, b'\xff')]
    fields += [field(number, any_of('Review', b''.join(string_map(1, dice)))) for number in (11, 12)]
    if depth > 0:
        for number in (4, 5):
            fields += [field(number, field(1, key) + field(2, random_item(dice, depth - 1))) for key in (0, -1, 200)]
        fields += [field(8, random_item(dice, depth - 1)), field(12, any_of('Item', random_item(dice, 0)))]
    return b''.join(dice.sample(fields, dice.randrange(len(fields) // 2, len(fields) + 1)))


class CatalogTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.cluster = Cluster(OLD, folder, 3, flags=['--log-level=debug', '--self-repair=off'])
        self.addCleanup(self.cluster.__exit__)
        self.dice = random.Random(1)
        self.sequence = 0

    def start(self, name: str, program: str) -> None:
        self.cluster.program = program
        self.cluster.start(name)

    def restart(self, name: str, program: str) -> None:
        self.cluster.processes[name].stop()
        self.start(name, program)
        self.cluster.wait_until_ready(name)

    def call(self, name: str, path: str, request: bytes, metadata: Metadata | None = None) -> bytes:
        with grpc.insecure_channel(f'127.0.0.1:{self.cluster.client_ports[name]}', [('grpc.enable_http_proxy', 0)]) as channel:
            return bytes(channel.unary_unary(path)(request, metadata=metadata, timeout=WAIT_SECONDS_MAX))

    def post(self, name: str, path: str, body: object) -> dict[str, str]:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(self.cluster.client_url(name) + path, json.dumps(body).encode(), WAIT_SECONDS_MAX) as response:
            return dict(json.load(response))

    def write_at_every_member(self, session: str) -> None:
        """Each write is retried at all members, whose stored responses must have the same bytes."""
        for first in self.cluster.names * 4:
            self.sequence += 1
            metadata = [('lockstep-session', session), ('lockstep-sequence', str(self.sequence))]
            request = random_item(self.dice, 2) + field(1, f'item {self.sequence % 5}'.encode())
            response = self.call(first, '/catalog.Catalog/Put', request, metadata)
            for name in self.cluster.names:
                self.assertEqual(self.call(name, '/catalog.Catalog/Put', request, metadata), response, f'{first}, then {name}')
        labels = {key: 'v' for key in 'hgfedcba'}
        for name in self.cluster.names:
            item = {'name': 'json', 'labels': labels, 'extra': {'@type': 'type.googleapis.com/catalog.Labels', 'labels': labels}}
            self.assertEqual(self.post(name, '/catalog.Catalog/Put', item)['labelNames'], 'abcdefgh')
        for name in self.cluster.names:
            wait_until(lambda: metric(self.cluster.client_url(name), 'catalog_pending') == 0, 'the timers to fire')

    def check_hashes(self) -> None:
        """A hash covers all earlier changes. The first comparison may have begun before the last write, so this waits for two."""
        def comparisons() -> int:
            lines = [line for name in self.cluster.names for line in self.cluster.last_words(name, lines=0).splitlines()]
            return sum('compared state hashes' in line and json.loads(line)['members'] == 3 for line in lines)
        wanted = comparisons() + 2
        wait_until(lambda: comparisons() >= wanted, 'the leader to compare the hashes')
        self.assertEqual(self.cluster.count_logged('members have different states'), 0)

    def test_an_upgrade_and_a_rollback(self) -> None:
        for name, program in zip(self.cluster.names, (NEW, OLD, OLD)):
            self.start(name, program)
        self.cluster.wait_until_ready()
        session = self.post('m0', '/lockstep.Sessions/Open', {})['id']
        self.write_at_every_member(session)
        for name, program in (('m1', NEW), ('m2', NEW), ('m0', OLD)):
            self.restart(name, program)
            self.write_at_every_member(session)
        self.check_hashes()


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
