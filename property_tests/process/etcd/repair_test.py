#!/usr/bin/python3
"""Damages the files of real members, which must repair themselves while `lockstep drive` checks the history.

usage: repair_test.py LOCKSTEPD LOCKSTEP [CORRUPTIONS WIPES [SEED [MEGABYTES]]]

With the numbers it runs only the random cases, each in a fresh cluster, and prints their counts and the longest pause in writes.
With MEGABYTES it only measures the time to full redundancy with that much data.
"""
import collections
import concurrent.futures
import contextlib
import hashlib
import json
import math
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from property_tests.support.cluster import Cluster, Drive
from property_tests.support.forms import slow
from property_tests.support.member import wait_until

LOCKSTEPD, LOCKSTEP = (str(Path(argument).resolve()) for argument in sys.argv[1:3])
CORRUPTIONS, WIPES, SEED, MEGABYTES = [int(number) for number in sys.argv[3:]] + [2, 1, 1, 0][len(sys.argv) - 3:]
VALUE = 'easyToFindInAFile123'  # in base64


def fetch(cluster: Cluster, name: str, path: str, request: object = None) -> tuple[int, str]:
    """The HTTP status and the body; status 0 if the member does not respond."""
    body = None if request is None else json.dumps(request).encode()
    try:
        with urllib.request.urlopen(cluster.client_url(name) + path, body, timeout=10) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except (OSError, ValueError):
        return 0, ''


def voters(cluster: Cluster, name: str) -> dict[str, str]:
    """The IDs of the voters by name, as this member lists them."""
    status, body = fetch(cluster, name, '/v3/cluster/member/list', {'linearizable': True})
    members: list[dict[str, Any]] = json.loads(body)['members'] if status == 200 else []
    return {one.get('name', ''): one['ID'] for one in members if not one.get('isLearner')}


def is_redundant(cluster: Cluster) -> bool:
    """All members serve as voters."""
    return all(sorted(voters(cluster, name)) == cluster.names for name in cluster.names)


def repairs(cluster: Cluster, name: str) -> list[str]:
    """The causes in the member's metrics."""
    lines = fetch(cluster, name, '/metrics')[1].splitlines()
    return [line.split('"')[1] for line in lines if line.startswith('lockstep_repairs_total') and not line.endswith(' 0')]


def doctor(cluster: Cluster) -> str:
    """The report of `lockstep doctor`."""
    return subprocess.run([LOCKSTEP, 'doctor', '--endpoints', cluster.endpoints], capture_output=True, text=True, check=False).stdout


def flip(path: Path, offset: int, bit: int = 2) -> None:
    """Changes one bit in place."""
    with path.open('r+b') as file:
        byte = os.pread(file.fileno(), 1, offset) or b'\0'
        os.pwrite(file.fileno(), bytes([byte[0] ^ (1 << bit)]), offset)


def store_of(cluster: Cluster, name: str) -> Path:
    """The newest database file."""
    return sorted((Path(cluster.directory) / name).glob('store-*/db'))[-1]


@contextlib.contextmanager
def running(*flags: str) -> Iterator[Cluster]:
    """Three members that serve."""
    with tempfile.TemporaryDirectory() as folder, Cluster(LOCKSTEPD, folder, 3, flags=flags) as cluster:
        wait_until(lambda: is_redundant(cluster), 'a cluster')
        yield cluster


def damage_at_random(cluster: Cluster, name: str, chance: random.Random) -> str:
    """Flips a bit, overwrites a sector or truncates. Trailing zeros are spared, since most of a WAL segment is unused."""
    path = chance.choice(sorted(one for one in (Path(cluster.directory) / name).rglob('*') if one.is_file() and one.stat().st_size > 0))
    offset = chance.randrange(max(len(path.read_bytes().rstrip(b'\0')), 1))
    kind = chance.choice(['bit', 'bit', 'sector', 'truncation'])
    if kind == 'bit':
        flip(path, offset, chance.randrange(8))
    elif kind == 'sector':
        with path.open('r+b') as file:
            os.pwrite(file.fileno(), chance.randbytes(512), offset // 512 * 512)
    else:
        os.truncate(path, offset)
    return f'{kind} at {offset} of {path.relative_to(cluster.directory)}'


def run_case(seed: int, is_wipe: bool) -> tuple[str, float, bool]:
    """The outcome, the longest pause in writes, and whether the member was killed under load."""
    chance = random.Random(seed)
    with running('--self-repair=all') as cluster:
        drive = Drive(LOCKSTEP, cluster.endpoints, os.path.join(cluster.directory, 'history'), 7, '--seed', str(seed), '--rate', '150',
                      '--clients', '9', '--timeout', '0.5')
        try:
            cluster.wait_for_writes(chance.randrange(5, 40))
            victim = chance.choice(cluster.names)
            is_killed = is_wipe or chance.random() < 0.5
            if is_killed:
                cluster.kill(victim)
            what = 'wipe' if is_wipe else damage_at_random(cluster, victim, chance)
            if is_wipe:
                shutil.rmtree(Path(cluster.directory) / victim)
            if is_killed:
                cluster.start(victim)
            code, out, err = drive.finish(120)
        finally:
            drive.process.kill()
        assert code == 0, f'seed {seed}, {what}: {out}{err}{cluster.last_words(victim)}'
        if not is_killed and not cluster.dead():  # a start reads every file
            cluster.kill(victim)
            cluster.start(victim)
        wait_until(lambda: bool(cluster.dead()) or is_redundant(cluster), f'the repair of seed {seed}, {what}')
        if cluster.dead():
            print(f'seed {seed}, {what}: {cluster.last_words(victim, 1)}', file=sys.stderr)
        causes = repairs(cluster, victim)
        outcome = 'refused' if cluster.dead() else 'repaired: ' + ', '.join(causes) if causes else 'harmless'
        return outcome, max([gap['seconds'] for gap in json.loads(out)['longest_gaps']], default=0.0), is_killed


class RandomTest(unittest.TestCase):
    """Each case has a cluster of its own."""

    @slow
    def test_random_damage(self) -> None:
        """No case is refused, and every history is strictly serializable."""
        cases = [(SEED + number, number >= CORRUPTIONS) for number in range(CORRUPTIONS + WIPES)]
        with concurrent.futures.ThreadPoolExecutor(int(os.environ.get('CLUSTERS', 3))) as pool:
            results = list(pool.map(lambda case: run_case(*case), cases))
        counts = collections.Counter(outcome for outcome, _, _ in results)
        pauses = {'killed' if killed else 'running': max(one[1] for one in results if one[2] == killed) for _, _, killed in results}
        print(dict(counts), 'longest pause in writes:', pauses, file=sys.stderr)
        self.assertEqual(counts['refused'], 0)


class CasesTest(unittest.TestCase):
    """With the default flags, unless a case says otherwise."""

    def corrupt_store(self, cluster: Cluster, name: str) -> None:
        """Stops the member, and destroys its store's header."""
        cluster.kill(name)
        flip(store_of(cluster, name), 0)

    def test_a_store_that_rots_under_a_running_member(self) -> None:
        """The process keeps running and keeps its ID. The repair shows in the quarantine, the metrics and the doctor's report."""
        with running() as cluster:
            before = voters(cluster, 'm0')
            self.assertEqual(fetch(cluster, 'm0', '/v3/kv/put', {'key': VALUE, 'value': VALUE})[0], 200)
            store = store_of(cluster, 'm1')
            wait_until(lambda: store.stat().st_size > 8192, 'a checkpoint')
            flip(store, 5000)
            wait_until(lambda: repairs(cluster, 'm1') == ['store'] and is_redundant(cluster), 'the repair')
            self.assertIn(VALUE, fetch(cluster, 'm1', '/v3/kv/range', {'key': VALUE})[1])
            self.assertEqual((cluster.dead(), voters(cluster, 'm1')), ([], before))
            self.assertNotIn('CORRUPT', fetch(cluster, 'm0', '/v3/maintenance/alarm', {})[1])
            self.assertTrue(list((Path(cluster.directory) / 'm1' / 'quarantine').glob('*/store-1-db')))
            self.assertIn('m1 has repaired itself', doctor(cluster))

    @slow
    def test_a_fenced_member_votes_and_waits_for_a_sound_quorum(self) -> None:
        """Meanwhile it is alive but not ready, and its store stays where it is."""
        with running() as cluster:
            cluster.kill('m2')
            self.corrupt_store(cluster, 'm1')
            cluster.start('m1')
            wait_until(lambda: 'lockstep_repair_in_progress 1' in fetch(cluster, 'm1', '/metrics')[1], 'the fence')
            wait_until(lambda: fetch(cluster, 'm0', '/v3/kv/put', {'key': VALUE})[0] == 200, 'a write')
            self.assertEqual([fetch(cluster, 'm1', path)[0] for path in ('/livez', '/readyz')], [200, 503])
            self.assertIn('m1 is repairing itself', doctor(cluster))
            self.assertTrue(store_of(cluster, 'm1').exists())
            cluster.start('m2')
            wait_until(lambda: is_redundant(cluster), 'the repair')

    @slow
    def test_a_failed_start_leaves_no_volume_open(self) -> None:
        """The repair may have to delete them, and an open file would keep its disk space."""
        with running() as cluster:
            self.assertEqual(fetch(cluster, 'm1', '/v3/kv/put', {'key': VALUE, 'value': 200 * VALUE})[0], 200)
            store = store_of(cluster, 'm1').parent
            wait_until(lambda: any(one.stat().st_size > 0 for one in store.glob('volume-*')), 'a volume')
            cluster.processes['m1'].terminate()
            cluster.processes['m1'].wait()
            cluster.kill('m2')
            os.truncate(store / 'volume-1', 10)
            cluster.start('m1')
            wait_until(lambda: 'does not respond, so start it' in cluster.last_words('m1'), 'the wait for m2')
            descriptors = f'/proc/{cluster.pids()["m1"]}/fd'
            open_files = subprocess.run(['ls', '-l', descriptors], capture_output=True, text=True, check=False).stdout
            self.assertIn('/wal/', open_files)
            self.assertNotIn('/volume-', open_files)

    @slow
    def test_two_of_three_damaged(self) -> None:
        """Both refuse, say what to do, and keep their stores."""
        with running('--self-repair=all') as cluster:
            for name in ('m1', 'm2'):
                self.corrupt_store(cluster, name)
            before = [hashlib.sha256(store_of(cluster, name).read_bytes()).digest() for name in ('m1', 'm2')]
            for name in ('m1', 'm2'):
                cluster.start(name)
            wait_until(lambda: cluster.dead() == ['m1', 'm2'], 'two refusals')
            for name in ('m1', 'm2'):
                self.assertRegex(cluster.last_words(name, 1), '2 of 3 voters are damaged.*--force-new-cluster')
            self.assertEqual([hashlib.sha256(store_of(cluster, name).read_bytes()).digest() for name in ('m1', 'm2')], before)

    @slow
    def test_a_third_repair_is_refused(self) -> None:
        """That disk is bad."""
        with running() as cluster:
            for _ in range(3):
                wait_until(lambda: is_redundant(cluster), 'a repair')
                self.corrupt_store(cluster, 'm1')
                cluster.start('m1')
            wait_until(lambda: cluster.dead() == ['m1'], 'the refusal')
            self.assertIn('too many repairs within 24 hours', cluster.last_words('m1', 1))

    @slow
    def test_a_fenced_store_is_not_exported(self) -> None:
        """A diverged store has valid checksums, so only its fence shows that it is wrong."""
        with running() as cluster:
            member, directory = int(voters(cluster, 'm0')['m1']), Path(cluster.directory) / 'm1'
            cluster.kill('m1')
            (directory / 'repairs').mkdir()
            (directory / 'repairs' / f'1-1-divergence-{member:x}-1').write_text('another hash')
            export = subprocess.run([LOCKSTEP, 'snapshot', 'export', directory.with_name('backup'), '--data-dir', directory],
                                    capture_output=True, text=True, check=False)
            self.assertEqual(export.returncode, 1)
            self.assertIn('fenced its store (another hash)', export.stderr)

    @slow
    def test_a_lost_disk_needs_the_flag(self) -> None:
        """With it, the member returns under a new ID."""
        with running() as cluster:
            before = voters(cluster, 'm0')
            cluster.kill('m1')
            shutil.rmtree(Path(cluster.directory) / 'm1')
            cluster.start('m1')
            wait_until(lambda: cluster.dead() == ['m1'], 'the refusal')
            self.assertIn('--self-repair=all', cluster.last_words('m1', 1))
            cluster.flags = ['--self-repair=all']
            cluster.start('m1')
            wait_until(lambda: is_redundant(cluster), 'the repair')
            self.assertEqual([name for name, member in voters(cluster, 'm0').items() if member != before[name]], ['m1'])


class Measurement(unittest.TestCase):
    """Only with MEGABYTES."""

    def test_time_to_redundancy(self) -> None:
        """From the start of the damaged member."""
        with running('--self-repair=all') as cluster:
            for number in range(MEGABYTES * 10):
                request = {'key': f'k{number:07}', 'value': os.urandom(69_906).hex()}  # 0.1 MiB when decoded as base64
                wait_until(lambda: fetch(cluster, 'm0', '/v3/kv/put', request)[0] == 200, 'a write')
            for cause in ('store', 'empty'):
                cluster.kill('m1')
                if cause == 'store':
                    flip(store_of(cluster, 'm1'), 0)
                else:
                    shutil.rmtree(Path(cluster.directory) / 'm1')
                begin = time.monotonic()
                cluster.start('m1')
                wait_until(lambda: cluster.dead() or is_redundant(cluster), 'the repair', math.inf, interval=0.2)
                self.assertEqual(cluster.dead(), [])
                print(f'{cause}: {time.monotonic() - begin:.1f} s', file=sys.stderr)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + (['Measurement'] if MEGABYTES else ['RandomTest'] + (['CasesTest'] if len(sys.argv) == 3 else [])))
