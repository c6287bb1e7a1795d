#!/usr/bin/python3
"""lockstepd starts on the data directories of real etcd members, and gives them back.

usage: import_test.py LOCKSTEPD LOCKSTEP ETCD [TEST...]

ETCD is any release from 3.4 on. An `etcdutl` beside it restores backups; otherwise `etcdctl` does.
"""
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path
from typing import Any

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import etcdctl, retry_etcdctl, run_etcdctl, wait_for
from property_tests.support.forms import slow
from property_tests.support.member import environment, free_port, wait_until

LOCKSTEPD, LOCKSTEP, ETCD = (os.path.abspath(path) for path in sys.argv[1:4])
ETCDUTL = shutil.which('etcdutl', path=os.path.dirname(ETCD)) or 'etcdctl'
FAST = ('--heartbeat-interval=50', '--election-timeout=500', '--bcrypt-cost=4')
# etcd then commits its database only at a snapshot, a compaction or a deletion, so that its WAL is ahead when it is killed.
LAZY_DATABASE = ('--backend-batch-interval=1h',)


def run(*command: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, input='', capture_output=True, text=True, timeout=60, check=False, env=environment(ETCDCTL_API='3'))


def files_in(*directories: Path) -> dict[Path, str]:
    return {path: hashlib.md5(path.read_bytes()).hexdigest() if path.is_file() else '' for top in directories for path in top.rglob('*')}


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.login: tuple[str, ...] = ()

    def create(self, size: int, *flags: str) -> None:
        self.cluster = self.enterContext(Cluster(ETCD, str(self.folder), size, flags=(*FAST, *flags)))
        wait_for(self.cluster)

    def ctl(self, *words: str) -> str:
        return etcdctl(self.cluster.endpoints, *self.login, *words)

    def wait_until_committed(self, value: bytes) -> None:
        """Until each etcd has the value in its database. It writes a page before it commits it, and a defragmentation waits for that."""
        databases = [self.folder / name / 'member/snap/db' for name in self.cluster.names]
        wait_until(lambda: all(value in path.read_bytes() for path in databases), 'the value in the databases')
        self.ctl('defrag')

    def query(self, *words: str) -> Any:
        return json.loads(self.ctl(*words, '-w', 'json'))

    def kill_all(self) -> None:
        for name in self.cluster.names:
            self.cluster.kill(name)

    def start_all(self, program: str) -> None:
        self.cluster.program = program
        for name in self.cluster.names:
            self.cluster.start(name)
        self.cluster.wait_until_ready()
        self.assertFalse(self.cluster.dead(), ''.join(self.cluster.last_words(name, 3) for name in self.cluster.dead()))

    def restore_all(self, backup: Path) -> None:
        peers = ','.join(f'{name}={self.cluster.peer_url(name)}' for name in self.cluster.names)
        for name in self.cluster.names:
            shutil.rmtree(self.folder / name)
            done = run(ETCDUTL, 'snapshot', 'restore', backup, '--data-dir', self.folder / name, '--name', name, '--initial-cluster', peers,
                       '--initial-cluster-token', 'test', '--initial-advertise-peer-urls', self.cluster.peer_url(name))
            self.assertEqual(done.returncode, 0, done.stderr)

    def state(self) -> dict[str, Any]:
        """What a swap must keep. Each member reports its own IDs, revision and hash."""
        state: dict[str, Any] = {words: sorted(self.ctl(*words.split()).splitlines()) for words in ('lease list', 'user list', 'role list')}
        for name in self.cluster.names:
            endpoint = self.cluster.client_url(name)
            keys = json.loads(etcdctl(endpoint, *self.login, 'get', '', '--prefix', '-w', 'json'))
            hashed = json.loads(etcdctl(endpoint, *self.login, 'endpoint', 'hashkv', '-w', 'json'))[0]['HashKV']
            state[name] = [keys.get('kvs'), hashed['hash'], *(keys['header'][field] for field in ('cluster_id', 'member_id', 'revision'))]
        return state

    def members(self) -> list[tuple[int, list[str], bool]]:
        return sorted((one['ID'], one['peerURLs'], one.get('isLearner', False)) for one in self.query('member', 'list')['members'])

    def run_lockstepd(self, *flags: str) -> subprocess.CompletedProcess[str]:
        return run(LOCKSTEPD, *self.cluster.command('m0')[1:], *flags)


class Swap(Case):
    def write_every_kind(self) -> None:
        self.ctl('put', 'compacted', '1')
        self.ctl('del', 'compacted')
        self.ctl('compaction', '--physical', str(self.query('put', 'kept', '1')['header']['revision']))
        for lease in ('revoked', 'kept'):
            number = format(self.query('lease', 'grant', '900')['ID'], 'x')
            self.ctl('put', f'on-{lease}', '1', '--lease', number)
            if lease == 'revoked':
                self.ctl('lease', 'revoke', number)
        for words in ('user add root:secret', 'user grant-role root root', 'role add reader', 'role grant-permission reader read kept',
                      'user add alice:secret', 'user grant-role alice reader', 'auth enable'):
            self.ctl(*words.split())
        self.login = ('--user', 'root:secret')
        done = run_etcdctl(self.cluster.endpoints, *self.login, 'txn', stdin='value("kept") = "1"\n\nput kept 2\n\n\n')
        self.assertIn('SUCCESS', done.stdout, done.stderr)
        # This write is in every WAL, and has no effect.
        with self.assertRaisesRegex(AssertionError, 'permission denied'):
            etcdctl(self.cluster.endpoints, '--user', 'alice:secret', 'put', 'kept', '3')

    @slow
    def test_a_killed_cluster_goes_on_and_comes_back(self) -> None:
        self.create(3, *LAZY_DATABASE)
        self.write_every_kind()
        before = self.state()
        term = self.query('get', 'kept')['header']['raft_term']
        self.kill_all()
        self.assertRegex(self.run_lockstepd('--check').stdout, r'(?s)imports etcd.s data.*waits for voting member')
        self.start_all(LOCKSTEPD)
        self.assertEqual(self.state(), before)
        self.assertGreater(self.query('get', 'kept')['header']['raft_term'], term)
        self.assertEqual(etcdctl(self.cluster.endpoints, '--user', 'alice:secret', 'get', 'kept', '--print-value-only'), '2\n')

        export: list[str | Path] = [LOCKSTEP, 'snapshot', 'export', self.folder / 'back.db', '--data-dir', self.folder / 'm0']
        self.assertIn('its member is running', run(*export).stderr)
        self.ctl('put', 'newer', '1')
        newer = self.state()
        self.kill_all()
        files = files_in(self.folder / 'm0')
        done = run(*export)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(files_in(self.folder / 'm0'), files)
        status = run(LOCKSTEP, 'snapshot', 'status', self.folder / 'back.db', '-w', 'json')
        self.assertEqual(json.loads(status.stdout)['version'], '3.6.0')  # etcd 3.6 does not start on 3.7.0
        self.restore_all(self.folder / 'back.db')
        self.start_all(ETCD)
        self.assertEqual(self.state(), newer)

    @slow
    def test_a_changed_membership_and_a_lagging_member(self) -> None:
        self.create(3, '--snapshot-count=10')
        self.ctl('member', 'remove', format(self.add_learner(), 'x'))
        self.add_learner()
        members = self.members()
        self.cluster.kill('m2')
        others = ','.join(map(self.cluster.client_url, ('m0', 'm1')))
        retry_etcdctl(others, '--command-timeout=1s', 'put', 'key', '0')
        for number in range(12):
            etcdctl(others, 'put', 'key', str(number))
        self.kill_all()
        self.assertTrue(list(self.folder.glob('m0/member/snap/*.snap')))
        self.start_all(LOCKSTEPD)
        self.assertEqual(self.members(), members)
        self.assertEqual(etcdctl(self.cluster.client_url('m2'), 'get', 'key', '--consistency=s', '--print-value-only'), '11\n')

    def add_learner(self) -> int:
        """etcd refuses until its members have been connected for some seconds."""
        retry_etcdctl(self.cluster.endpoints, 'member', 'add', 'extra', '--learner', '--peer-urls', f'http://127.0.0.1:{free_port()}')
        wait_until(lambda: any(is_learner for _, _, is_learner in self.members()), 'the learner in the member list')
        return next(number for number, _, is_learner in self.members() if is_learner)

    @slow
    def test_a_member_waits_for_peers_that_run_etcd_and_the_files_are_the_way_back(self) -> None:
        self.create(3)
        before = self.state()
        self.cluster.kill('m0')
        files = files_in(self.folder / 'm0')
        self.cluster.program = LOCKSTEPD
        self.cluster.start('m0')
        wait_until(lambda: self.cluster.last_words('m0', lines=1).count('still runs etcd') == 2, 'the warning')
        self.cluster.processes['m0'].terminate()
        self.cluster.processes['m0'].wait()
        self.assertEqual(files_in(self.folder / 'm0'), files)
        self.assertEqual(self.cluster.dead(), ['m0'])

        self.kill_all()
        self.start_all(LOCKSTEPD)
        self.assertEqual(self.state(), before)
        self.kill_all()
        self.assertNotEqual(run(ETCD, *self.cluster.command('m0')[1:]).returncode, 0)
        for name in self.cluster.names:
            (self.folder / name / 'member').unlink()
            (self.folder / name / 'before-import/member').rename(self.folder / name / 'member')
        self.assertIn("lockstepd's files lie beside it (before-import, lineage, seen-peers, store-", self.run_lockstepd().stderr)
        self.start_all(ETCD)
        self.assertEqual(self.state(), before)

    @slow
    def test_the_majority_outvotes_a_diverged_member_and_one_member_cannot_be_dialled(self) -> None:
        self.create(3)
        self.ctl('put', 'account', 'balance=100')
        before = self.state()
        # The lowest ID wins among equal logs.
        first, second, _ = (one['name'] for one in sorted(self.query('member', 'list')['members'], key=lambda one: int(one['ID'])))
        databases = {name: self.folder / name / 'member/snap/db' for name in self.cluster.names}
        self.wait_until_committed(b'balance=100')
        self.kill_all()
        databases[first].write_bytes(databases[first].read_bytes().replace(b'balance=100', b'balance=900'))
        self.cluster.peer_ports = {**self.cluster.peer_ports, second: free_port()}
        self.start_all(LOCKSTEPD)
        self.assertEqual(self.state(), before)
        self.assertTrue(self.cluster.count_logged('differs from the majority in its keys'))

    @slow
    def test_two_members_that_differ_refuse_until_one_is_chosen(self) -> None:
        self.create(2)
        self.ctl('put', 'account', 'balance=100')
        databases = [self.folder / name / 'member/snap/db' for name in self.cluster.names]
        self.wait_until_committed(b'balance=100')
        self.kill_all()
        databases[1].write_bytes(databases[1].read_bytes().replace(b'balance=100', b'balance=900'))
        self.cluster.program = LOCKSTEPD
        for name in self.cluster.names:
            self.cluster.start(name)
        wait_until(lambda: len(self.cluster.dead()) == 2, 'both refusals')
        for name in self.cluster.names:
            self.assertRegex(self.cluster.last_words(name, 3), 'have different keys.*--force-new-cluster')
        self.cluster.names = ['m0']
        self.cluster.processes = {}
        self.cluster.flags.append('--force-new-cluster')
        self.start_all(LOCKSTEPD)
        self.assertEqual(self.ctl('get', 'account', '--print-value-only'), 'balance=100\n')

    @slow
    def test_a_restore_with_two_tools_is_explained(self) -> None:
        self.create(3)
        backup = self.folder / 'backup.db'
        etcdctl(self.cluster.client_url('m0'), 'snapshot', 'save', str(backup))
        self.kill_all()
        self.restore_all(backup)
        shutil.rmtree(self.folder / 'm2')
        peers = ','.join(f'{name}={self.cluster.peer_url(name)}' for name in self.cluster.names)
        restored = run(LOCKSTEP, 'snapshot', 'restore', backup, '--name=m2', '--data-dir', self.folder / 'm2', '--initial-cluster', peers,
                       '--initial-advertise-peer-urls', self.cluster.peer_url('m2'), '--initial-cluster-token=test')
        self.assertEqual(restored.returncode, 0, restored.stderr)
        self.cluster.program = LOCKSTEPD
        self.cluster.heal()
        self.cluster.wait_for_log('use the same tool on every member')

    @slow
    def test_the_standard_restore(self) -> None:
        self.create(3)
        before = self.state()
        etcdctl(self.cluster.client_url('m0'), 'snapshot', 'save', str(self.folder / 'backup.db'))
        self.kill_all()
        self.restore_all(self.folder / 'backup.db')
        self.start_all(LOCKSTEPD)
        self.assertEqual(self.state(), before)
        self.kill_all()
        self.cluster.names = ['m0']
        self.cluster.processes = {}
        self.restore_all(self.folder / 'backup.db')
        self.start_all(LOCKSTEPD)
        self.assertEqual(self.state()['m0'][:2], before['m0'][:2])


class OneMember(Case):
    @slow
    def test_a_separate_wal_directory(self) -> None:
        for wal in ('elsewhere', 'm0/wal', 'm0/member/wal'):
            with self.subTest(wal=wal):
                (self.folder / 'm0').mkdir()
                self.create(1, '--wal-dir', str(self.folder / wal), *LAZY_DATABASE)
                self.ctl('put', 'key', wal)
                self.kill_all()
                for _ in range(2):
                    self.start_all(LOCKSTEPD)
                    self.assertEqual(self.ctl('get', 'key', '--print-value-only'), wal + '\n')
                    self.kill_all()
                self.assertEqual(any((self.folder / 'elsewhere').glob('*.log')), wal == 'elsewhere')
                self.assertNotIn('did not create', self.cluster.last_words('m0', lines=0))
            for name in ('m0', 'elsewhere'):
                shutil.rmtree(self.folder / name, ignore_errors=True)

    def test_a_linked_wal_stays_on_its_disk_by_the_advice(self) -> None:
        self.create(1)
        self.ctl('put', 'key', '1')
        self.kill_all()
        wal = self.folder / 'm0/member/wal'
        wal.symlink_to(wal.rename(self.folder / 'fast-disk'))
        advice = re.search(r'warning: .*member/wal is a link.* pass (--wal-dir \S+)', self.run_lockstepd('--check').stdout)
        assert advice is not None
        self.cluster.flags += advice[1].split()
        self.assertNotIn('is a link', self.run_lockstepd('--check').stdout)
        self.start_all(LOCKSTEPD)
        self.assertEqual(self.ctl('get', 'key', '--print-value-only'), '1\n')
        self.assertTrue(any((self.folder / 'fast-disk').glob('*.log')))

    def test_an_interrupted_import_keeps_a_relative_link(self) -> None:
        self.create(1)
        self.ctl('put', 'key', '1')
        self.kill_all()
        # The import has moved `member`, which was a link, and was then killed.
        (self.folder / 'm0/member').rename(self.folder / 'disk')
        (self.folder / 'm0/unfinished-import').mkdir()
        (self.folder / 'm0/unfinished-import/member').symlink_to('../disk')
        (self.folder / 'm0/proxy').touch()
        self.start_all(LOCKSTEPD)
        self.assertEqual(self.ctl('get', 'key', '--print-value-only'), '1\n')

    def test_a_mount_point_is_refused(self) -> None:
        if run('unshare', '-rm', 'true').returncode != 0:
            self.skipTest('this machine allows no mount namespace')
        self.create(1)
        for path in (self.folder / 'm0/member', self.folder / 'm0/member/wal'):
            script = 'mount --bind "$0" "$0" && exec "$@"'
            done = run('unshare', '-rm', 'sh', '-c', script, path, LOCKSTEPD, *self.cluster.command('m0')[1:], '--check')
            self.assertIn(f'{path} is a mount point', done.stderr)

    def test_keys_of_the_v2_api_are_reported(self) -> None:
        if '--enable-v2' not in (usage := run(ETCD, '--help')).stdout + usage.stderr:
            self.skipTest('this etcd has no v2 API')
        self.create(1, '--enable-v2=true', '--snapshot-count=10')
        self.assertNotIn('v2 API', self.run_lockstepd('--check').stdout)
        request = urllib.request.Request(self.cluster.client_url('m0') + '/v2/keys/service/config', b'value=1', method='PUT')
        urllib.request.urlopen(request, timeout=60).close()
        self.assertIn('v2 API, such as "/service', self.run_lockstepd('--check').stdout)
        for number in range(12):
            self.ctl('put', 'key', str(number))
        wait_until(lambda: 'v2 API, such as "/service"' in self.run_lockstepd('--check').stdout, 'a snapshot with the key')
        self.kill_all()
        self.start_all(LOCKSTEPD)
        self.assertTrue(self.cluster.count_logged("with etcd's v2 API"))

    @slow
    def test_requests_of_other_users_than_root_in_the_wal(self) -> None:
        self.create(1, *LAZY_DATABASE)
        for words in ('user add root:secret', 'user grant-role root root', 'role add app', 'role grant-permission app readwrite mine',
                      'user add app:secret', 'user grant-role app app', 'auth enable'):
            self.ctl(*words.split())
        self.login = ('--user', 'root:secret')
        lease = format(self.query('lease', 'grant', '900')['ID'], 'x')
        self.ctl('put', 'foreign', '1', '--lease', lease)
        # Every release checks these two as lockstepd does.
        for words in (f'lease revoke {lease}', f'put mine 1 --lease {lease}'):
            with self.assertRaisesRegex(AssertionError, 'permission denied'):
                etcdctl(self.cluster.endpoints, '--user', 'app:secret', *words.split())
        self.assertNotIn('check failed', self.run_lockstepd('--check').stdout)
        # Only some releases check the lease of a transaction.
        run_etcdctl(self.cluster.endpoints, '--user', 'app:secret', 'txn', stdin=f'value("mine") = "x"\n\nput mine 1 --lease={lease}\n\n\n')
        before = self.state()['m0'][0]
        self.kill_all()
        if 'write any key' in self.run_lockstepd('--check').stderr:
            self.start_all(ETCD)
            self.ctl('put', 'other', '1')
            before = self.state()['m0'][0]
            self.cluster.processes['m0'].terminate()
            self.cluster.processes['m0'].wait()
        self.start_all(LOCKSTEPD)
        self.assertEqual(self.state()['m0'][0], before)

    def test_a_refusal_and_a_check_change_nothing(self) -> None:
        self.create(1, *LAZY_DATABASE)
        self.ctl('put', 'key', 'only in the WAL')
        self.assertIn('probably etcd, is using it', self.run_lockstepd().stderr)
        self.assertIn('etcd is running on this directory', self.run_lockstepd('--check').stdout)
        self.kill_all()
        files = files_in(self.folder / 'm0')
        self.assertRegex(self.run_lockstepd('--check').stdout, r'[1-9] requests are not in the database')
        self.assertEqual(files_in(self.folder / 'm0'), files)
        wal = next(self.folder.glob('m0/member/wal/*.wal'))
        wal.write_bytes(wal.read_bytes().replace(b'only in', b'Only in'))
        files = files_in(self.folder / 'm0')
        for flags in ((), ('--check',)):
            done = self.run_lockstepd(*flags)
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr, r'\.wal: the record at offset \d+ is corrupt; start etcd')
        self.assertEqual(files_in(self.folder / 'm0'), files)


if __name__ == '__main__':
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]], verbosity=2)
