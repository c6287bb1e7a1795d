#!/usr/bin/python3
"""Members of real clusters meet one trouble after the other. Every life has to replay to its last turn, and every fifth as an export too.

usage: lives_test.py LOCKSTEPD LOCKSTEP TROUBLES-LIBRARY LIVES [SEED]

The disk is full only where the test may mount a file system. A recording that does not replay is kept, and named.
"""
import collections
import contextlib
import os
import random
import resource
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Iterator
from pathlib import Path

from property_tests.process.flight.rig import (LOCKSTEP, LOCKSTEPD, PATIENCE, RECORDS, TROUBLES, Cluster, FlightTest, bench, listed,
                                               lockstep, replayed)
from property_tests.support import mounts
from property_tests.support.etcdctl import start_etcdctl
from property_tests.support.forms import slow
from property_tests.support.member import wait_until

KINDS = ['kill -9', 'SIGSTOP', 'full disk', 'descriptors', 'failing syncs', 'overload']
SMALL = 'm2'  # has a file system of its own, and records elsewhere


class Troubled(Cluster):
    def __init__(self, directory: Path, chance: random.Random) -> None:
        super().__init__(LOCKSTEPD, str(directory), 3, flags=[*RECORDS, '--heartbeat-interval', '30', '--election-timeout', '300',
                                                              '--auto-compaction-mode', 'periodic', '--auto-compaction-retention', '1s'])
        self.root, self.chance = directory, chance

    def recordings(self, name: str) -> Path:
        return self.root / ('elsewhere' if name == SMALL else f'{name}/flight')

    def command(self, name: str) -> list[str]:
        return ['env', f'LD_PRELOAD={TROUBLES}', f'LOCKSTEP_TROUBLES={self.root / name}', *super().command(name),
                '--flight-recorder-dir', str(self.recordings(name))]

    def linger(self) -> None:
        time.sleep(self.chance.uniform(0.2, 0.7))

    @contextlib.contextmanager
    def running(self, *command: str) -> Iterator[None]:
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as client:
            try:
                yield
            finally:
                client.kill()

    def load(self, name: str, *what: str) -> contextlib.AbstractContextManager[None]:
        return self.running(LOCKSTEP, 'bench', *what, '--endpoint', self.client_url(name), '--seconds', '60', '--key-space', '2000')

    def inject_fault(self, kind: str, name: str, undo: contextlib.ExitStack) -> None:
        if kind == 'kill -9':
            self.kill(name)
        elif kind == 'SIGSTOP':
            self.pause(name)
            undo.callback(self.resume, name)
        elif kind == 'full disk':
            mounts.fill(str(self.root / SMALL / 'ballast'))
            undo.callback((self.root / SMALL / 'ballast').unlink)
        elif kind == 'descriptors':
            resource.prlimit(self.processes[name].pid, resource.RLIMIT_NOFILE, (100, 100))
            for _ in range(110):
                undo.enter_context(socket.create_connection(('127.0.0.1', self.client_ports[name])))
        elif kind == 'failing syncs':
            (self.root / name / 'syncs-fail').touch()
            undo.callback((self.root / name / 'syncs-fail').unlink)
        else:
            undo.enter_context(self.load(name, 'mixed', '--clients', '2000', '--reads', '50', '--value-bytes', '1000'))

    def live(self, kind: str) -> None:
        """One life of each member."""
        for name in self.names:
            (self.root / f'{name}.log').unlink(missing_ok=True)
        with self:
            self.wait_until_ready(timeout=PATIENCE)
            victim = SMALL if kind == 'full disk' else self.chance.choice(self.names)
            chore = self.chance.choice([['defrag'], ['snapshot', 'save', str(self.root / 'backup')], ['endpoint', 'hashkv']])
            with (self.load(victim, 'mixed', '--clients', '20', '--rate', '2000', '--reads', '60'),
                  self.load(self.chance.choice(self.names), self.chance.choice(['watch', 'txn']), '--clients', '4', '--rate', '200')):
                self.linger()
                with contextlib.ExitStack() as undo:
                    self.inject_fault(kind, victim, undo)
                    undo.enter_context(start_etcdctl(self.client_url(victim), *chore))
                    self.linger()
                self.linger()
            stopped = self.processes[self.chance.choice(self.names)]
            stopped.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                stopped.wait(0.5)


class Lives(FlightTest):
    def judge(self, recording: Path, kind: str, counts: collections.Counter[str]) -> None:
        outcome = replayed(recording)
        counts.update({'lives': 1, 'turns': outcome['turn'], f'ended: {outcome["recorded_end"]}': 1, f'in a cluster with {kind}': 1})
        wrong = '' if outcome['end'] == 'recorded' and outcome['turn'] > 0 else outcome['message']
        if not wrong and counts['lives'] % 5 == 0:
            done = lockstep('flight', 'export', recording, '-o', self.scratch / 'export')
            shutil.rmtree(self.scratch / 'export', ignore_errors=True)
            wrong = done.stdout + done.stderr if done.returncode else ''
            counts['exports'] += 1
        if wrong:
            counts['not replayed'] += 1
            kept = Path(tempfile.mkdtemp(prefix='lockstep-life-')) / 'recording'
            lockstep('flight', 'save', recording, '-o', kept)
            print(f'{kept} ({kind}): {wrong}', flush=True)

    def test_a_recording_on_the_members_disk_gives_way(self) -> None:
        if mounts.IN_NAMESPACE not in os.environ:
            self.skipTest('this machine allows no mount namespace')
        self.addCleanup(subprocess.check_call, ['umount', mounts.mounted(str(self.data), 360 << 20)])
        with self.member() as member:
            bench(member.client_port, 'put', 400, '--value-bytes', '100000')
            wait_until(lambda: [(one['end'], one['tape_bytes']) for one in listed(self.data)] == [('discarded', 0)],
                       'the recording to be discarded', PATIENCE)
            bench(member.client_port, 'put', 100)
        self.assertIn('its disk is nearly full', self.assert_done('replay', self.current, code=2))

    @slow
    def test_every_life_replays(self) -> None:
        chance = random.Random(SEED)
        may_mount = mounts.IN_NAMESPACE in os.environ
        counts: collections.Counter[str] = collections.Counter()
        while counts['lives'] < LIVES:
            with contextlib.ExitStack() as undo:
                cluster = Troubled(Path(undo.enter_context(tempfile.TemporaryDirectory(dir=self.scratch))), chance)
                if may_mount:
                    undo.callback(subprocess.check_call, ['umount', mounts.mounted(str(cluster.root / SMALL), 400 << 20)], timeout=PATIENCE)
                for kind in chance.sample(KINDS, len(KINDS)):
                    if kind != 'full disk' or may_mount:
                        cluster.live(kind)
                        for name in cluster.names:
                            self.judge(cluster.recordings(name) / 'current', kind, counts)
        print(dict(sorted(counts.items())))
        self.assertEqual(counts['not replayed'], 0)


if __name__ == '__main__':
    mounts.enter_namespace()
    LIVES, SEED = int(sys.argv[4]), int((sys.argv[5:] or ['1'])[0])
    unittest.main(argv=sys.argv[:1], verbosity=2)
