"""Cuts in the first start of lockstepd, and while it serves transactions with large values, compacts and defragments."""
import shutil
from collections.abc import Sequence
from contextlib import suppress
from functools import partial

from property_tests.process.power_cuts.members import Members, Node, Rejected, Unavailable, encoded
from property_tests.process.power_cuts.rig import IN_RECOVERY, DataLoss, Rig
from property_tests.process.power_cuts.writer import Writer

IN_FIRST_START = 'cuts in a first start'
AFTER_TRUNCATION = 'cuts after a truncation of the WAL'
# Most flushes are those of the WAL, so each round aims at one kind of file. Only the space reclaimer syncs a deleted file.
TARGETS = {
    'cuts at the WAL': r'/wal/\w+\.log$',
    'cuts at a volume': r'/volume-\d+$',
    'cuts at the database': r'/db$',
    'cuts at db-wal': r'/db-wal$',
    'cuts at the space reclaimer': r' \(deleted\)$',
}
FREE_BYTES_MIN = 1300 << 20
VALUE_BYTES_MAX = 128 << 10
TRANSACTIONS_PER_COMPACTION = 25
COMPACTIONS_PER_ROUND = 4


class Load:
    def __init__(self, rig: Rig, members: Members) -> None:
        self.rig = rig
        self.members = members
        self.writers = [Writer(rig, f'writer-{number}', VALUE_BYTES_MAX) for number in range(3)]
        self.compacted = 0

    def write_and_compact(self, node: Node) -> None:
        writer = self.writers[0]
        for _ in range(COMPACTIONS_PER_ROUND):
            writer.write(node, TRANSACTIONS_PER_COMPACTION)
            if writer.in_flight:
                return
            with suppress(Unavailable):
                node.call('/v3/kv/compaction', revision=writer.revision)
                self.compacted = writer.revision
                self.rig.counts['compactions'] += 1
                if writer.draw.random() < 0.5:
                    node.call('/v3/maintenance/defragment')

    def cut_at(self, target: str) -> None:
        nodes, draw = self.members.nodes, self.rig.draw
        assert all(shutil.disk_usage(node.data).free > FREE_BYTES_MIN for node in nodes), 'the space reclaimer needs more free space'
        count = TRANSACTIONS_PER_COMPACTION * COMPACTIONS_PER_ROUND
        clients = [partial(writer.write, draw.choice(nodes), count) for writer in self.writers[1:]]
        clients.append(partial(self.write_and_compact, draw.choice(nodes)))
        cut = self.rig.cut(draw.randint(1, 80 * len(nodes)), clients=clients, awaited_file=TARGETS[target])
        self.rig.counts[target] += cut.is_inside

    def check(self, nodes: Sequence[Node]) -> None:
        revision = nodes[0].retry('/v3/kv/put', key=encoded(b'still writable'))['header']['revision']
        for node in nodes:
            for writer in self.writers:
                writer.check(node)
            if self.compacted:
                self.check_compaction(node)
        hashes = {node.name: node.retry('/v3/maintenance/hashkv', revision=revision)['hash'] for node in nodes}
        assert len(set(hashes.values())) == 1, f'the hashes at revision {revision} differ: {hashes}'
        alarms = nodes[0].retry('/v3/maintenance/alarm').get('alarms')
        assert not alarms, f'alarms are active: {alarms}'

    def check_compaction(self, node: Node) -> None:
        try:
            node.retry('/v3/kv/range', key=encoded(b'any'), revision=self.compacted - 1)
        except Rejected as error:
            assert 'has been compacted' in str(error), error
        else:
            raise DataLoss(f'{node.name} has lost the compaction at revision {self.compacted}')

    def recover(self) -> None:
        """Any majority must have every acknowledged write, so the last member starts only after a first check."""
        nodes = self.members.nodes
        if len(nodes) > 1:
            majority = self.rig.draw.sample(nodes, len(nodes) // 2 + 1)
            self.members.start(majority)
            self.check(majority)
        self.members.start()
        self.check(nodes)


def cut_under_load(rig: Rig, size: int = 1, has_wal_disks: bool = False) -> None:
    members = Members(rig, size, has_wal_disks)
    load = Load(rig, members)
    members.start()
    first_segment = min(members.nodes[0].data.glob('wal/*.log'))
    required = [*TARGETS, IN_RECOVERY, 'compactions']
    if size == 1:
        required.append(AFTER_TRUNCATION)  # It takes over 128 MiB of writes, which would be slow with three members.
    for _ in rig.rounds(*required):
        rig.counts[AFTER_TRUNCATION] += not first_segment.exists()
        load.cut_at(min(TARGETS, key=lambda target: rig.counts[target]))
        if rig.draw.random() < 0.5:
            members.cut_recovery()
        load.recover()

    # After a kill, a member reads unsynced data from the page cache. It must not rely on that data before it has synced it.
    load.writers[0].write(members.nodes[0], 10)
    rig.kill()
    members.cut_recovery()
    load.recover()
    rig.counts['acknowledged transactions'] = sum(writer.acknowledged_count for writer in load.writers)


def cut_first_starts(rig: Rig, has_wal_disks: bool = False) -> None:
    members = Members(rig, 1, has_wal_disks)
    [node] = members.nodes

    def run_round(flush: int | None) -> int:
        members.reset()
        writer = Writer(rig, 'first')

        def write_when_ready() -> None:
            members.wait_until_ready()
            writer.write(node, 1)

        cut = rig.cut(flush, start=members.commands, clients=[write_when_ready])
        rig.counts[IN_FIRST_START] += cut.is_inside
        members.cut_recovery()
        members.start()
        writer.check(node)
        return cut.flush_count

    for flush in rig.spread_flushes(run_round(None), IN_FIRST_START, IN_RECOVERY):
        run_round(flush)
