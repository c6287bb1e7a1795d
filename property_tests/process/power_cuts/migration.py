"""Cuts while three members migrate the data directories that a release has written (traces/released/README.md).

The members raise the feature level. With the data of the first release they also adopt a lineage, and the first large value creates a
volume and raises the version of the store (docs/formats/store.md).
"""
import json
import lzma
import re

from property_tests import ROOT
from property_tests.process.power_cuts.kernel import run
from property_tests.process.power_cuts.members import Members, Node
from property_tests.process.power_cuts.rig import IN_RECOVERY, Rig
from property_tests.process.power_cuts.writer import Writer
from property_tests.support.member import metric

NEWEST_LEVEL = max(map(int, re.findall(r'= (\d+),', (ROOT / 'core/node/level_list.h').read_text(encoding='utf-8'))))
VERSION_WITH_VOLUMES = 3
BEFORE_LEVEL = 'cuts before all members had the new level'
AFTER_LEVEL = 'cuts between the new level and its checkpoint'


def store_version(node: Node) -> int:
    [database] = node.data.glob('store-*/db')
    return int.from_bytes(database.read_bytes()[60:64], 'big')


class Migration:
    def __init__(self, rig: Rig, commit: str, expected_hash: int, root_password: str) -> None:
        self.rig = rig
        self.root_password = root_password
        self.members = Members(rig, 3)
        self.has_new_level = False

        release = ROOT / 'traces/released' / commit
        run('tar', '-xf', release / 'three-members.tar.xz', '-C', rig.folder)
        self.originals = [Node(rig, node.name, rig.folder / f'{node.name}.etcd') for node in self.members.nodes]
        recorded = json.loads(lzma.decompress((release / 'expected.json.xz').read_bytes()))
        self.revision = recorded['revision']
        # etcdctl has recorded numbers where the JSON gateway sends strings.
        self.expected = {'keys': [{field: str(value) for field, value in row.items()} for row in recorded['kvs']],
                         'hash': expected_hash, 'leases': [str(int((release / 'lease').read_bytes(), 16))]}

    def log_in(self) -> None:
        for node in self.members.nodes if self.root_password else []:
            node.authorization = ''
            node.authorization = node.retry('/v3/auth/authenticate', name='root', password=self.root_password)['token']

    def migrate(self, writer: Writer) -> None:
        nodes = self.members.nodes
        self.members.wait_until_ready()
        self.rig.wait_for(lambda: all(metric(node.client_url, 'lockstep_feature_level') == NEWEST_LEVEL for node in nodes),
                          'the newest feature level')
        self.has_new_level = True
        self.rig.wait_for(lambda: all(list(node.data.glob('lineage/id-*')) for node in nodes), 'the lineage')
        self.log_in()
        writer.write(nodes[0], 2)
        for node in nodes:
            # The linearizable read waits until the member has applied the writes, and the defragmentation forces a checkpoint.
            node.retry('/v3/kv/range', key=writer.marker)
            node.retry('/v3/maintenance/defragment')

    def run_round(self, flush: int | None) -> int:
        self.members.reset(self.originals)
        self.has_new_level = False
        interrupted, later = Writer(self.rig, 'interrupted'), Writer(self.rig, 'later')
        cut = self.rig.cut(flush, start=self.members.commands, clients=[lambda: self.migrate(interrupted)])
        self.rig.counts[AFTER_LEVEL if self.has_new_level else BEFORE_LEVEL] += cut.is_inside
        self.members.cut_recovery()

        self.members.start()
        self.migrate(later)
        for node in self.members.nodes:
            node.check_state(self.revision, self.expected)
            interrupted.check(node)
            if later.acknowledged_count:
                assert store_version(node) >= VERSION_WITH_VOLUMES, f'the store of {node.name} still has its old version'
        return cut.flush_count


def cut_migrations(rig: Rig, commit: str, expected_hash: int, root_password: str = '') -> None:
    migration = Migration(rig, commit, expected_hash, root_password)
    for flush in rig.spread_flushes(migration.run_round(None), BEFORE_LEVEL, AFTER_LEVEL, IN_RECOVERY):
        migration.run_round(flush)
