#!/usr/bin/python3
"""Whatever a handler computes, an acknowledged write stays. NONDETERMINISM_TEST_SECONDS sets the duration of the load.

usage: nondeterminism_test.py FAULTY LOCKSTEP
"""
import os
import random
import string
import sys
import time
import unittest
from collections import defaultdict
from pathlib import Path

import grpc

from property_tests.process.crashes.supervised import FAST_ELECTIONS, CrashTest

SECONDS = float(os.environ.get('NONDETERMINISM_TEST_SECONDS', '6'))


class NondeterminismTest(CrashTest):
    def test_handlers_use_the_clock_rand_and_the_order_of_a_hash_table_while_members_are_killed(self) -> None:
        cluster = self.cluster(3, *FAST_ELECTIONS)
        chance = random.Random(0)
        end = time.monotonic() + SECONDS
        leader_kills = 0
        with self.load(cluster, 'Draw', pause=0.1) as load:
            while time.monotonic() < end or leader_kills == 0:
                # In a long run, some processes live long enough for the leader to compare the members' hashes.
                is_long_life = len(cluster.ends) % 4 == 3 and end - time.monotonic() > 20
                load.wait_for_writes(chance.randrange(1, 400 if is_long_life else 40))
                leader = cluster.leader()
                names = chance.choice([[leader], [leader], [chance.choice(cluster.names)], cluster.names])
                leader_kills += leader in names
                with cluster.lock:
                    for name in names:
                        cluster.kill(name)

        # A call that has timed out may have a row too.
        rows = load.acknowledged | cluster.values('m0', load.errors)
        failed = [key for key, code in load.errors.items() if code == grpc.StatusCode.ABORTED]
        self.assertEqual([key for key in failed if key in rows], [])
        counts = defaultdict(list)
        for value in rows.values():
            counter, count, _, _ = value.split()
            counts[counter].append(int(count))
        for counter, total in cluster.values('m0', string.ascii_lowercase).items():
            self.assertEqual(sorted(counts[counter]), list(range(1, int(total) + 1)), counter)

        self.assertEqual(cluster.count_logged('CORRUPT') + cluster.count_logged('different state'), 0)
        self.assertEqual(list(Path(self.directory).glob('*/quarantine/*')), [])
        self.assertEqual([line for name in cluster.names for line in cluster.fatal_lines(name)], [])
        self.assertEqual(cluster.crashes()['handlers'], [])
        print(f'{len(load.acknowledged)} acknowledged writes, {len(failed)} errors of the handler, {len(load.errors) - len(failed)} '
              f'unknown outcomes, {len(counts)} counters, {len(cluster.ends)} kills, {leader_kills} of them of the leader')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
