"""Cuts while lockstepd takes over the data directories of etcd (docs/formats/import.md)."""
import filecmp
import json
import shutil
import unittest

from property_tests.process.power_cuts.members import Members, Node
from property_tests.process.power_cuts.rig import IN_RECOVERY, DataLoss, Rig
from property_tests.process.power_cuts.writer import Writer, write_history
from property_tests.support.etcdctl import etcdctl

IN_IMPORT = 'cuts that left an unfinished import'


def check_etcd_files(original: Node, node: Node) -> None:
    """The way back to etcd needs its database and its WAL unchanged."""
    kept = node.data / 'before-import/member'
    kept_wal = node.wal / '.before-import' if node.wal else kept / 'wal'
    pairs = [(segment, kept_wal / segment.name) for segment in (original.wal or original.data / 'member/wal').glob('*.wal')]
    assert pairs, 'etcd has written no WAL'
    pairs.append((original.data / 'member/snap/db', kept / 'snap/db'))
    for before, after in pairs:
        if not after.exists() or not filecmp.cmp(before, after, shallow=False):
            raise DataLoss(f"etcd's file {after} is missing or has changed")


def cut_imports(rig: Rig, size: int = 1, has_wal_disks: bool = False) -> None:
    for program in (str(rig.programs.etcd), 'etcdctl'):
        if not shutil.which(program):
            raise unittest.SkipTest(f'{program} is not installed')
    members = Members(rig, size, has_wal_disks)
    originals = [Node(rig, node.name, rig.folder / f'{node.name}.etcd', rig.folder / f'{node.name}.wal' if has_wal_disks else None)
                 for node in members.nodes]
    rig.start({f'etcd-{node.name}': node.command(rig.programs.etcd, originals) for node in originals})
    members.wait_until_ready()
    revision = write_history(originals[0])
    # The JSON gateway of etcd 3.4 has no path for this hash.
    [hashed] = json.loads(etcdctl(originals[0].client_url, 'endpoint', 'hashkv', f'--rev={revision}', '-w', 'json'))
    expected = originals[0].keys_and_leases(revision) | {'hash': hashed['HashKV']['hash']}
    # etcd is killed right after these writes, so its WAL is usually ahead of its database.
    last_writer = Writer(rig, 'before')
    last_writer.write(originals[0], 5)
    rig.kill()

    def run_round(flush: int | None) -> int:
        members.reset(originals)
        writer = Writer(rig, 'after')

        def write_when_ready() -> None:
            members.wait_until_ready()
            writer.write(members.nodes[0], 1)

        cut = rig.cut(flush, start=members.commands, clients=[write_when_ready])
        is_unfinished = any((node.data / 'unfinished-import').exists() for node in members.nodes)
        rig.counts[IN_IMPORT] += is_unfinished
        # The next start undoes the steps of an unfinished import and repeats them, so it has at least as many flushes.
        members.cut_recovery(cut.flush_count if is_unfinished else 0)
        members.start()
        for original, node in zip(originals, members.nodes):
            node.check_state(revision, expected)
            last_writer.check(node)
            writer.check(node)
            check_etcd_files(original, node)
        return cut.flush_count

    for flush in rig.spread_flushes(run_round(None), IN_IMPORT, IN_RECOVERY):
        run_round(flush)
