#!/usr/bin/python3
"""The declared migrations of apps/examples/profiles on real members, as docs/service/changing.md describes them.

usage: migrations_test.py PEOPLED LOCKSTEP [TEST...]
"""
import json
import re
import sys
import tempfile
import unittest

from property_tests import ROOT
from property_tests.process.evolution.people_cluster import PeopleCluster
from property_tests.process.evolution.profiles_cluster import LOCKSTEP, run, wait_until


class MigrationsTest(unittest.TestCase):
    def start(self, size: int, rows: int) -> PeopleCluster:
        cluster: PeopleCluster = self.enterContext(PeopleCluster(self.enterContext(tempfile.TemporaryDirectory()), size, '--enable-edit'))
        cluster.wait_for_version(1)
        cluster.wait_until_ready()
        cluster.load(rows)
        return cluster

    def balances(self, cluster: PeopleCluster, member: str) -> dict[str, int]:
        dumped = run(cluster.program, 'dump', '--endpoints', cluster.admin_endpoint(member), '--table', 'people').stdout.splitlines()
        return {row['key']: int(row['value'].get('cents', 0)) for row in map(json.loads, dumped)}

    def test_one_upgrade_and_a_restore_pass_all_versions(self) -> None:
        cluster = self.start(3, 2000)
        backup = cluster.backup()
        checked = run(cluster.build('5'), 'upgrade', 'check', backup)
        self.assertRegex(checked.stdout, '(?s)text_keys has finished: 2000 rows read, 2000 written.*"no profile is lost" holds.*passed')
        expected = {f'person/{number}': 100 * (number % 1000) for number in range(2000)}

        def upgrade() -> None:
            cluster.program = cluster.build('5')
            cluster.start_all()
            cluster.finalize()
            wait_until(lambda: all(cluster.migrated(name, 'cents') == 2000 for name in cluster.names), 'the last migration')
            for name in cluster.names:
                self.assertEqual(self.balances(cluster, name), expected)

        for name in cluster.names:
            cluster.kill(name)
        upgrade()
        cluster.restore(backup)
        upgrade()
        self.assertEqual(cluster.count_logged('different states'), 0)

    def test_the_odd_row_is_named_before_the_release_and_after_it(self) -> None:
        cluster = self.start(1, 1000)
        cluster.call('Put', profiles=[{'id': 617, 'euros': 'plenty'}])
        odd_row = r'cannot take the row people\["person/617"\]'
        checked = run(cluster.build('5'), 'upgrade', 'check', cluster.backup())
        self.assertEqual(checked.returncode, 1)
        self.assertRegex(checked.stdout, odd_row)

        cluster.deploy('5')
        cluster.finalize()
        wait_until(lambda: re.search(odd_row, cluster.tool('doctor').stdout), "doctor's finding")
        self.assertIn("crashes enable '$cents.fill'", cluster.tool('doctor').stdout)
        self.assertIn('has rows in their old form', run(cluster.program, 'dump', cluster.backup()).stderr)
        self.assertEqual(cluster.call('Get', id=999)['cents'], '99900')

        file = cluster.folder / 'rows.jsonl'
        file.write_text(json.dumps({'table': 'people', 'key': 'person/617', 'value': {'id': 617, 'euros': '5'}}), encoding='utf-8')
        edit = cluster.program, 'edit', file, '--endpoints', cluster.admin_endpoints
        self.assertEqual(run(*edit, *run(*edit).stdout.split()[-3:]).returncode, 0)
        self.assertEqual(cluster.tool('crashes', 'enable', '$cents.fill').returncode, 0)
        wait_until(lambda: cluster.migrated('m0', 'cents') == 1000, 'the end of the migration')
        self.assertEqual(self.balances(cluster, 'm0')['person/617'], 500)

    def test_a_staging_copy_keeps_holding_its_outboxes(self) -> None:
        cluster = self.start(1, 10)
        self.assertIn('is not held', cluster.tool('snapshot', 'release', '--keep-outboxes').stderr)
        cluster.restore(cluster.backup())
        cluster.deploy('2')
        cluster.call('Send', id=1)
        cluster.call('Put', profiles=[{'id': 2}], remind_after_ms=1)
        self.assertIn('still holds its outboxes', cluster.tool('snapshot', 'release', '--keep-outboxes').stdout)
        wait_until(lambda: cluster.rows('notified') == 1, 'the reminder')
        self.assertEqual(cluster.rows('mails'), 1)
        self.assertIn('holds all outboxes', cluster.tool('doctor').stdout)
        restored = run(LOCKSTEP, 'snapshot', 'restore', cluster.backup(), '--data-dir', cluster.folder / 'again')
        self.assertIn('will hold its timers, tasks and outboxes', restored.stderr)

    def test_the_manual_quotes_this_service(self) -> None:
        source = (ROOT / 'apps/examples/profiles/profiles.h').read_text(encoding='utf-8')
        blocks = re.findall(r'```cpp\n(.*?)```', (ROOT / 'docs/service/changing.md').read_text(encoding='utf-8'), re.S)
        self.assertTrue(blocks)
        self.assertEqual([line for line in ''.join(blocks).splitlines() if line.split('//')[0].strip() not in source], [])


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
