#!/usr/bin/python3
"""Kills a loaded etcd cluster and starts lockstepd on its directories, while `lockstep drive` checks the history across the swap.

usage: swap_test.py LOCKSTEPD LOCKSTEP ETCD SWAPS [SEED]

The members are killed in a random order, at once or with writes in between. In some swaps a lockstepd is killed too, during its import.
"""
import collections
import json
import os
import random
import re
import sys
import tempfile
import time
import unittest

from property_tests.support.cluster import Cluster, Drive
from property_tests.support.member import metric, wait_until

LOCKSTEPD, LOCKSTEP, ETCD = (os.path.abspath(path) for path in sys.argv[1:4])
SWAPS = int(sys.argv[4])
SEED = int(sys.argv[5]) if len(sys.argv) > 5 else random.SystemRandom().randrange(1 << 32)
DRIVE_SECONDS = 2.5


class SwapTest(unittest.TestCase):
    def swap(self, seed: int, folder: str, counts: collections.Counter[str]) -> None:
        chance = random.Random(seed)
        flags = ['--heartbeat-interval=30', '--election-timeout=300', f'--snapshot-count={chance.choice([50, 100000])}']
        with Cluster(ETCD, folder, chance.choice([1, 3, 3, 3]), flags=flags) as cluster:
            wait_until(lambda: all(metric(cluster.client_url(name), 'etcd_server_has_leader') for name in cluster.names), 'a leader')
            drive = Drive(LOCKSTEP, cluster.endpoints, os.path.join(folder, 'history'), DRIVE_SECONDS, '--seed', str(seed),
                          '--rate', '2000', '--timeout', '0.5')
            self.addCleanup(drive.process.kill)
            wanted = chance.randrange(20, 200)
            wait_until(lambda: metric(cluster.client_url('m0'), 'etcd_server_proposals_applied_total') > wanted, 'writes')
            gap = chance.choice([0, 0, 0.01, 0.3])
            for name in chance.sample(cluster.names, len(cluster.names)):
                cluster.processes[name].kill()
                time.sleep(chance.uniform(0, gap))
            cluster.program = LOCKSTEPD
            for name in cluster.names:
                cluster.kill(name)
                cluster.start(name)
            if chance.random() < 0.3:
                time.sleep(chance.uniform(0, 0.4))
                name = chance.choice(cluster.names)
                cluster.kill(name)
                cluster.start(name)
                counts['killed again'] += 1
            code, out, err = drive.finish(120)
            refusals = [cluster.last_words(name, 1) for name in cluster.dead()]
            logs = ''.join(cluster.last_words(name, lines=0) for name in cluster.names)
        self.assertEqual(refusals, [])
        self.assertEqual(code, 0, out + err + logs[-3000:])
        report = json.loads(out)
        self.assertEqual(report['notes'], [])
        positions = {(int(last), int(applied)) for last, applied in re.findall(r'"last-index":(\d+),"database-index":(\d+)', logs)}
        self.assertTrue(positions)
        counts.update({'swaps': 1, 'acknowledged': report['check']['acknowledged'],
                       'WAL ahead of the database': int(max(positions)[0] > max(positions)[1]),
                       'members at different indexes': int(len({last for last, _ in positions}) > 1)})

    def test_no_acknowledged_write_is_lost(self) -> None:
        counts: collections.Counter[str] = collections.Counter()
        for seed in range(SEED, SEED + SWAPS):
            with self.subTest(seed=seed), tempfile.TemporaryDirectory() as folder:
                self.swap(seed, folder, counts)
        print(dict(counts), file=sys.stderr)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
