#!/usr/bin/python3
"""`lockstep snapshot restore`, `status` and `hashkv`, with files that etcd wrote: those of docs/etcd/vectors, and new ones.

usage: restore_test.py LOCKSTEP LOCKSTEPD VECTORS/hashes.json [ETCD...]

ETCD: programs to take new backups from, each with the `etcdctl` that stands beside it, or Debian's.
"""
import gzip
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Iterator

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import etcdctl, start_watch, wait_for
from property_tests.support.forms import slow
from property_tests.support.member import Member, environment

LOCKSTEP, LOCKSTEPD = (os.path.abspath(path) for path in sys.argv[1:3])
VECTORS = os.path.dirname(os.path.abspath(sys.argv[3]))
ETCDS = [os.path.abspath(path) for path in sys.argv[4:]]
with open(os.path.join(VECTORS, 'hashes.json'), encoding='utf-8') as hashes:
    HASHES = json.load(hashes)
CHECKSUM_BYTES = 32


def snapshot(*arguments: str) -> tuple[int, str, str]:
    """(exit code, stdout, stderr)"""
    done = subprocess.run([LOCKSTEP, 'snapshot', *arguments], capture_output=True, text=True, timeout=120, check=False, env=environment())
    return done.returncode, done.stdout, done.stderr


class Restoring(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def path(self, name: str) -> str:
        return os.path.join(self.folder, name)

    def vector(self, name: str) -> str:
        """A copy that may be changed."""
        source = os.path.join(VECTORS, name)
        if os.path.exists(source):
            shutil.copyfile(source, self.path(name))
        else:
            with gzip.open(source + '.gz') as packed, open(self.path(name), 'wb') as file:
                shutil.copyfileobj(packed, file)
        return self.path(name)

    def read(self, path: str) -> bytes:
        with open(path, 'rb') as file:
            return file.read()

    def write(self, name: str, content: bytes) -> str:
        with open(self.path(name), 'wb') as file:
            file.write(content)
        return self.path(name)

    def restored(self, file: str, *flags: str) -> Member:
        """A member that can be started."""
        member = Member(LOCKSTEPD, self.path('data'))
        peer = f'http://127.0.0.1:{member.peer_port}'
        code, out, err = snapshot('restore', file, '--data-dir', member.data_directory, '--name', member.name,
                                  '--initial-cluster', f'{member.name}={peer}', '--initial-advertise-peer-urls', peer, *flags)
        self.assertEqual((code, out), (0, ''), err)
        self.assertIn('added member', err)
        return member

    def refused(self, *arguments: str, code: int = 1) -> str:
        got, out, err = snapshot(*arguments)
        self.assertEqual((got, out), (code, ''), err)
        self.assertTrue(err.startswith('Error: '), err)
        return err[len('Error: '):].rstrip('\n')


class Vectors(Restoring):
    """What etcd 3.7.1 wrote once, and what its own tools say of that."""

    def test_status_and_hashes_are_those_of_etcd(self) -> None:
        for name, expected in HASHES.items():
            file = self.vector(name)
            before = self.read(file)
            code, out, err = snapshot('status', file, '-w', 'json')
            self.assertEqual((code, err), (0, ''))
            self.assertEqual(json.loads(out), expected['snapshot status'])
            for revision, number in expected['hashkv by revision'].items():
                with self.subTest(file=name, revision=revision):
                    code, out, err = snapshot('hashkv', file, '--rev', revision, '-w', 'json')
                    if isinstance(number, str):
                        self.assertEqual((code, err), (1, number + '\n'))
                    else:
                        self.assertEqual((code, json.loads(out)['hash']), (0, number))
            self.assertEqual(self.read(file), before)

    def test_forms(self) -> None:
        file = self.vector('small.snapshot.db')
        self.assertEqual(snapshot('status', file)[1], '6384e1d4, 11, 8, 20 kB, 3.7.0\n')
        self.assertEqual(snapshot('status', file, '-w', 'fields')[1],
                         '"Hash" : 1669652948\n"Revision" : 11\n"Keys" : 8\n"Size" : 20480\n"Version" : 3.7.0\n')
        self.assertEqual(snapshot('status', file, '--write-out=table')[1], '''\
┌──────────┬──────────┬────────────┬────────────┬─────────┐
│   HASH   │ REVISION │ TOTAL KEYS │ TOTAL SIZE │ VERSION │
├──────────┼──────────┼────────────┼────────────┼─────────┤
│ 6384e1d4 │       11 │          8 │      20 kB │   3.7.0 │
└──────────┴──────────┴────────────┴────────────┴─────────┘
''')
        self.assertEqual(snapshot('hashkv', file)[1], '3842061107, 11, 5\n')
        self.refused('status', file, '-w', 'protobuf', code=4)

    def test_a_member_has_the_hashes_of_the_backup(self) -> None:
        files: dict[str, list[str]] = {'small.snapshot.db': [], 'pages.snapshot.db': [], 'freelist.db': ['--skip-hash-check']}
        for name, flags in files.items():
            with self.subTest(file=name):
                shutil.rmtree(self.path('data'), ignore_errors=True)
                user = [] if name == 'small.snapshot.db' else ['--user', 'root:rootpw']
                with self.restored(self.vector(name), *flags) as member:
                    for revision, number in HASHES[name]['hashkv by revision'].items():
                        if isinstance(number, int):
                            said = json.loads(etcdctl(member.client_url, *user, 'endpoint', 'hashkv', '--rev', revision, '-w', 'json'))
                            self.assertEqual(said[0]['HashKV']['hash'], number, revision)

    def test_users_and_leases(self) -> None:
        with self.restored(self.vector('pages.snapshot.db')) as member:
            with self.assertRaisesRegex(AssertionError, 'user name is empty'):
                etcdctl(member.client_url, 'get', 'key/1')
            root = ['--user', 'root:rootpw']
            self.assertEqual(etcdctl(member.client_url, *root, 'user', 'list'), 'cert-only\nroot\n')
            self.assertIn('[key/, key0) (prefix key/)', etcdctl(member.client_url, *root, 'role', 'get', 'ops'))
            self.assertIn('18eaa2909259b70c', etcdctl(member.client_url, *root, 'lease', 'list'))
            self.assertIn('NOSPACE', etcdctl(member.client_url, *root, 'alarm', 'list'))

    def test_a_bump_tells_old_watchers(self) -> None:
        with self.restored(self.vector('small.snapshot.db'), '--bump-revision', '10000', '--mark-compacted') as member:
            with start_watch(member.client_url, '', '--prefix', '--rev', '10010') as told:
                self.assertIn('required revision has been compacted', ' '.join(told.take(1)))
            with start_watch(member.client_url, '', '--prefix', '--rev', '10012') as told:
                etcdctl(member.client_url, 'put', 'next', 'one')
                self.assertEqual(told.take(3), ['PUT', 'next', 'one'])
            self.assertEqual(etcdctl(member.client_url, 'get', 'b/two'), 'b/two\ny\n')


class Mistakes(Restoring):
    """Files and directories as people have them."""

    def restore(self, file: str, *flags: str, code: int = 1) -> str:
        why = self.refused('restore', file, '--data-dir', self.path('data'), *flags, code=code)
        self.assertFalse(os.path.exists(self.path('data')))
        return why

    def test_files(self) -> None:
        whole = self.read(self.vector('small.snapshot.db'))
        bare = self.write('db', whole[:-CHECKSUM_BYTES])
        self.assertIn('snapshot missing hash but --skip-hash-check=false', self.restore(bare))
        changed = bytearray(whole)
        changed[5000] ^= 1
        self.assertRegex(self.restore(self.write('changed', bytes(changed))), r'expected sha256 \[\d+( \d+){31}\], got \[')
        self.assertIn('truncated', self.restore(self.write('cut', whole[:8192])))
        self.assertIn('gunzip', self.restore(self.write('backup.db', gzip.compress(whole))))
        self.assertIn('empty', self.restore(self.write('nothing', b'')))
        self.assertIn('zeros', self.restore(self.write('zeros', bytes(8192))))
        self.assertIn('No such file', self.restore(self.path('nowhere')))
        self.assertIn('member/snap/db', self.restore(self.folder))
        self.assertIn('integrity check failed', self.refused('status', self.write('cut', whole[:8192])))
        with self.restored(bare, '--skip-hash-check') as member:
            self.assertEqual(etcdctl(member.client_url, 'get', 'b/two'), 'b/two\ny\n')

    def test_arguments(self) -> None:
        file = self.vector('small.snapshot.db')
        for flags in (['--bump-revision', '5'], ['--mark-compacted']):
            self.assertEqual(self.restore(file, *flags, code=128), '--mark-compacted required if --revision-bump > 0')
        self.assertIn('couldn\'t find local name "m1" in the initial cluster configuration', self.restore(file, '--name', 'm1'))
        self.assertIn('has different URLs', self.restore(file, '--initial-advertise-peer-urls', 'http://127.0.0.1:1,http://127.0.0.1:2'))
        self.assertIn('unknown flag', self.restore(file, '--no-such-flag', code=128))

    def test_what_is_there_stays(self) -> None:
        file = self.vector('small.snapshot.db')
        with self.restored(file) as member:
            why = self.refused('restore', file, '--data-dir', member.data_directory)
            self.assertEqual(why, f'data-dir "{member.data_directory}" not empty or could not be read: a running member uses it')
            etcdctl(member.client_url, 'put', 'still', 'here')
        self.assertIn('not empty', self.refused('restore', file, '--data-dir', member.data_directory))
        with member:
            self.assertEqual(etcdctl(member.client_url, 'get', 'still'), 'still\nhere\n')
        os.mkdir(self.path('log'))
        self.assertEqual(self.restore_elsewhere(file), f'wal-dir "{self.path("log")}" exists')

    def restore_elsewhere(self, file: str) -> str:
        return self.refused('restore', file, '--data-dir', self.path('other'), '--wal-dir', self.path('log'))

    def test_the_log_may_stand_elsewhere(self) -> None:
        with self.restored(self.vector('small.snapshot.db'), '--wal-dir', self.path('log')) as member:
            self.assertTrue(os.listdir(self.path('log')))
            etcdctl(member.client_url, 'put', 'still', 'here')
        member.flags += ['--wal-dir', self.path('log')]  # as etcd needs it
        with member:
            self.assertEqual(etcdctl(member.client_url, 'get', 'still'), 'still\nhere\n')

    def test_a_restore_that_was_killed_is_refused(self) -> None:
        """At several moments of it: afterwards there is nothing, or no member, or all of it."""
        file = self.vector('pages.snapshot.db')
        ends = set()
        for milliseconds in (0, 5, 10, 20, 40, 80, 160, 2000):
            data = self.path(f'data-{milliseconds}')
            process = subprocess.Popen([LOCKSTEP, 'snapshot', 'restore', file, '--data-dir', data], stderr=subprocess.DEVNULL)
            time.sleep(milliseconds / 1000)
            process.kill()
            process.wait()
            names = set(os.listdir(data)) if os.path.exists(data) else set()
            if 'wal' in names:
                with Member(LOCKSTEPD, data) as member:
                    self.assertIn('root', etcdctl(member.client_url, '--user', 'root:rootpw', 'user', 'list'))
                ends.add('whole')
            elif 'unfinished-restore' in names:
                start = subprocess.run([LOCKSTEPD, '--data-dir', data], capture_output=True, text=True, timeout=30, check=False,
                                       env=environment())
                self.assertEqual(start.returncode, 1)
                self.assertIn('a restore was interrupted', start.stderr)
                ends.add('refused')
            else:
                self.assertLessEqual(names, {'LOCK'})
                ends.add('nothing')
        self.assertIn('whole', ends)


class Clusters(Restoring):
    def test_three_members_from_one_file(self) -> None:
        file = self.vector('small.snapshot.db')
        cluster = Cluster(LOCKSTEPD, self.folder, 3)
        everybody = ','.join(f'{name}={cluster.peer_url(name)}' for name in cluster.names)
        for name in cluster.names:
            code, _, err = snapshot('restore', file, '--name', name, '--data-dir', self.path(name), '--initial-cluster', everybody,
                                    '--initial-cluster-token', 'other', '--initial-advertise-peer-urls', cluster.peer_url(name))
            self.assertEqual(code, 0, err)
        cluster.states['m1'] = 'existing'
        with cluster:
            wait_for(cluster)
            for name in cluster.names:
                self.assertEqual(etcdctl(f'127.0.0.1:{cluster.client_ports[name]}', 'get', 'b/two'), 'b/two\ny\n')
            self.assertEqual(len(etcdctl(cluster.endpoints, 'member', 'list').splitlines()), 3)


class Moves(Restoring):
    """Migration: the restored member gives the same responses as the member that was saved."""

    def questions(self, client_url: str, revisions: range) -> Iterator[object]:
        user = ['--user', 'root:secret']
        yield etcdctl(client_url, *user, 'user', 'list')
        yield etcdctl(client_url, *user, 'user', 'get', 'ann', '--detail')
        yield etcdctl(client_url, *user, 'role', 'get', 'reader')
        yield sorted(etcdctl(client_url, *user, 'lease', 'list').split())
        yield etcdctl(client_url, '--user', 'ann:ann', 'get', 'open/1')
        for revision in revisions:
            said = json.loads(etcdctl(client_url, *user, 'get', '', '--prefix', '--rev', str(revision), '-w', 'json'))
            yield revision, said.get('kvs'), said['header']['revision']
            if revision > revisions[0]:  # exactly at the compacted revision etcd 3.4 refuses
                said = json.loads(etcdctl(client_url, *user, 'endpoint', 'hashkv', '--rev', str(revision), '-w', 'json'))
                yield said[0]['HashKV']['hash']

    def fill(self, client_url: str) -> range:
        """Some of everything; returns the revisions that can be read."""
        lease = etcdctl(client_url, 'lease', 'grant', '6000').split()[1]
        for i in range(60):
            more = ['--lease', lease] if i % 7 == 0 else []
            etcdctl(client_url, 'put', f'open/{i % 13}', f'{i}' * (i * 50 % 3000 + 1), *more)
            if i % 9 == 5:
                etcdctl(client_url, 'del', f'open/{(i - 2) % 13}')
        etcdctl(client_url, 'compact', '30')
        etcdctl(client_url, 'role', 'add', 'reader')
        etcdctl(client_url, 'role', 'grant-permission', 'reader', 'read', 'open/', '--prefix')
        for user in ('root:secret', 'ann:ann'):
            etcdctl(client_url, 'user', 'add', user)
        etcdctl(client_url, 'user', 'grant-role', 'ann', 'reader')
        etcdctl(client_url, 'user', 'grant-role', 'root', 'root')
        newest = json.loads(etcdctl(client_url, 'get', 'open/1', '-w', 'json'))['header']['revision']
        etcdctl(client_url, 'auth', 'enable')
        return range(30, newest + 1, 5)

    @slow
    def test_everything_is_there(self) -> None:
        for program in [LOCKSTEPD, *ETCDS]:
            with self.subTest(source=program):
                shutil.rmtree(self.path('data'), ignore_errors=True)
                file = self.path('backup.db')
                with Member(program, self.path('theirs')) as theirs:
                    revisions = self.fill(theirs.client_url)
                    etcdctl(theirs.client_url, '--user', 'root:secret', 'snapshot', 'save', file)
                    expected = list(self.questions(theirs.client_url, revisions))
                with self.restored(file) as ours:
                    self.assertEqual(list(self.questions(ours.client_url, revisions)), expected)
                stopped = os.path.join(self.path('theirs'), 'member/snap/db')
                if os.path.exists(stopped):  # etcd's
                    shutil.rmtree(self.path('data'))
                    with self.restored(stopped, '--skip-hash-check') as ours:
                        self.assertEqual(list(self.questions(ours.client_url, revisions)), expected)
                shutil.rmtree(self.path('theirs'))

    def test_a_bumped_member_can_be_saved(self) -> None:
        with self.restored(self.vector('small.snapshot.db'), '--bump-revision', '100', '--mark-compacted') as member:
            etcdctl(member.client_url, 'snapshot', 'save', self.path('again.db'))
            said = json.loads(etcdctl(member.client_url, 'endpoint', 'hashkv', '-w', 'json'))
        self.assertEqual(json.loads(snapshot('hashkv', self.path('again.db'), '-w', 'json')[1]),
                         {'hash': said[0]['HashKV']['hash'], 'hashRevision': 111, 'compactRevision': 111})
        shutil.rmtree(self.path('data'))
        with self.restored(self.path('again.db')) as member:
            self.assertIn('"revision":111', etcdctl(member.client_url, 'get', 'b/two', '-w', 'json'))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=1)
