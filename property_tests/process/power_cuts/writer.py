"""A client of the key-value API that knows what the store must contain."""
import random
from typing import NamedTuple

from property_tests.process.power_cuts.members import Node, Unavailable, encoded
from property_tests.process.power_cuts.rig import DataLoss, Rig

KEY_COUNT = 24
SMALL_VALUE_BYTES = 400  # Such a value stays in SQLite, and one of 512 bytes or more goes into a volume.


class Record(NamedTuple):
    value: str
    version: int  # It counts the puts, so the loss of a put shows even after the key was overwritten.
    revision: int


class Writer:
    """Sends one transaction at a time to keys that no other client changes."""

    def __init__(self, rig: Rig, name: str, value_bytes_max: int = 8000) -> None:
        self.name = name
        self.draw = random.Random(rig.draw.random())
        self.value_bytes_max = value_bytes_max
        # Every transaction puts a new large value into the marker, which therefore shows whether it has taken effect.
        self.marker = encoded(f'{name}/marker'.encode())
        self.keys = [encoded(f'{name}/{number}'.encode()) for number in range(KEY_COUNT)]
        self.records: dict[str, Record] = {}
        self.in_flight: dict[str, str | None] = {}  # None stands for a deletion.
        self.revision = 0
        self.acknowledged_count = 0

    def write(self, node: Node, count: int) -> None:
        """Sends this many transactions. After one with an unknown outcome, the writer sends nothing until check() has found it out."""
        for _ in range(count):
            if self.in_flight:
                return
            self.in_flight = {key: self._draw_value() for key in self.draw.sample(self.keys, self.draw.randint(1, 8))}
            self.in_flight[self.marker] = encoded(self.draw.randbytes(1000))
            operations = [{'request_put': {'key': key, 'value': value}} if value else {'request_delete_range': {'key': key}}
                          for key, value in self.in_flight.items()]
            try:
                response = node.call('/v3/kv/txn', success=operations)
            except Unavailable:
                return
            self._apply(int(response['header']['revision']))
            self.acknowledged_count += 1

    def check(self, node: Node) -> None:
        """Requires exactly the acknowledged transactions, and all or nothing of the one that was in flight."""
        response = node.retry('/v3/kv/range', key=encoded(f'{self.name}/'.encode()), range_end=encoded(f'{self.name}0'.encode()))
        stored = {row['key']: Record(row['value'], int(row['version']), int(row['mod_revision'])) for row in response.get('kvs', [])}
        marker = stored.get(self.marker)
        if marker and marker.value == self.in_flight.get(self.marker):
            self._apply(marker.revision)
        self.in_flight = {}
        if differing := [key for key in stored.keys() | self.records.keys() if stored.get(key) != self.records.get(key)]:
            raise DataLoss(f'{len(differing)} keys of {self.name} differ on {node.name}: its last transaction had revision '
                           f'{self.revision}, and the store is at revision {response["header"]["revision"]}')

    def _draw_value(self) -> str | None:
        if self.draw.random() < 0.1:
            return None
        size_max = self.draw.choice([SMALL_VALUE_BYTES, self.value_bytes_max])
        return encoded(self.draw.randbytes(self.draw.randint(1, size_max)))

    def _apply(self, revision: int) -> None:
        for key, value in self.in_flight.items():
            previous = self.records.pop(key, None)
            if value:
                self.records[key] = Record(value, previous.version + 1 if previous else 1, revision)
        self.in_flight = {}
        self.revision = revision


def write_history(node: Node) -> int:
    """Fills a store with a few megabytes, a compaction and a key with a lease. Returns its revision."""
    lease = node.retry('/v3/lease/grant', TTL=360000)['ID']
    writer = Writer(node.rig, 'history', 20_000)
    writer.write(node, 20)
    node.call('/v3/kv/compaction', revision=writer.revision, physical=True)
    writer.write(node, 120)
    return int(node.retry('/v3/kv/put', key=encoded(b'leased'), lease=lease)['header']['revision'])
