#!/usr/bin/python3
"""Data directories and --wal-dir: what a start, `--check` and a restore accept, and that etcd and lockstepd refuse each other's data.

usage: directories_test.py LOCKSTEPD LOCKSTEP BACKUP [ETCD...]

BACKUP is docs/etcd/vectors/small.snapshot.db. Without ETCD the tests that start etcd are skipped.
"""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from property_tests.support.certificates import Authority
from property_tests.support.etcdctl import etcdctl
from property_tests.support.forms import slow
from property_tests.support.member import START_SECONDS_MAX, Member, environment, free_port

LOCKSTEPD, LOCKSTEP, BACKUP, *ETCDS = (os.path.abspath(path) for path in sys.argv[1:])
ETCD_WAL = '0000000000000000-0000000000000000.wal'
QUICK = ['--heartbeat-interval', '10', '--election-timeout', '100']


def run(*command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, capture_output=True, text=True, timeout=START_SECONDS_MAX, check=False, env=environment())


def create(path: str, source: str | None = None) -> None:
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_bytes(Path(source).read_bytes() if source else b'text')


def tree() -> list[Path]:
    return sorted(Path().rglob('*'))


class Case(unittest.TestCase):
    """Each test runs in an empty working directory. The data directory is `data`."""

    def setUp(self) -> None:
        self.addCleanup(os.chdir, os.getcwd())
        self.begin_anew()

    def begin_anew(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        os.chdir(folder.name)

    def assert_starts(self, *flags: str, data: str = 'data', has_key: bool = False) -> None:
        """Leaves a key behind, which `has_key` expects."""
        member = Member(LOCKSTEPD, data, [*QUICK, *flags])
        checked = run(*member.command(), '--check')
        self.assertEqual(checked.returncode, 0, checked.stderr)
        self.assertIn('(has data' if has_key else '(new)', checked.stdout)
        with member:
            self.assertEqual(etcdctl(member.client_url, 'put', 'b/two', 'y', '--prev-kv'), 'OK\nb/two\ny\n' if has_key else 'OK\n')

    def assert_refused(self, says: str, *flags: str, data: str = 'data') -> None:
        before = tree()
        command = Member(LOCKSTEPD, data, flags).command()
        for done in (run(*command, '--check'), run(*command)):
            self.assertEqual(done.returncode, 1)
            self.assertIn(says, done.stderr)
        self.assertEqual(tree(), before)

    def restore(self, *flags: str, data: str = 'data', file: str = BACKUP) -> subprocess.CompletedProcess[str]:
        peer = f'http://127.0.0.1:{free_port()}'
        return run(LOCKSTEP, 'snapshot', 'restore', file, '--data-dir', data, '--name', 'first', '--initial-cluster', f'first={peer}',
                   '--initial-advertise-peer-urls', peer, *flags)


class Marker(Case):
    def test_new_restored_and_earlier_directories_get_it(self) -> None:
        self.assertEqual(self.restore(data='restored').returncode, 0)
        self.assertTrue(os.path.isfile('restored/member'))
        self.assert_starts()
        os.remove('data/member')  # as earlier versions left it
        self.assert_starts(has_key=True)
        self.assertTrue(os.path.isfile('data/member'))
        self.assertEqual(run(LOCKSTEP, 'replay', 'data').returncode, 0)

    def test_a_crash_may_leave_it_empty_and_alone(self) -> None:
        for data in ('data', 'restored'):
            os.mkdir(data)
            Path(data, 'member').touch()
        self.assertIn('is empty', run(LOCKSTEP, 'replay', 'data').stderr)
        self.assert_starts()
        self.assertEqual(self.restore(data='restored').returncode, 0)

    @unittest.skipUnless(ETCDS, 'no etcd')
    def test_etcd_refuses_our_directories(self) -> None:
        cases: tuple[list[str], ...] = ([], ['--wal-dir', 'log'], ['--wal-dir', 'data/wal'], ['--wal-dir', 'data/member/wal'])
        for flags in cases:
            for is_restored in (False, True):
                with self.subTest(flags=flags, is_restored=is_restored):
                    self.begin_anew()
                    if is_restored:
                        self.assertEqual(self.restore(*flags).returncode, 0)
                    else:
                        self.assert_starts(*flags)
                    before = tree()
                    for etcd in ETCDS:
                        member = Member(etcd, 'data', flags)
                        done = run(*member.command(), '--initial-cluster', f'first=http://127.0.0.1:{member.peer_port}')
                        self.assertNotEqual(done.returncode, 0)
                        self.assertRegex(done.stderr, 'data/member.*not a directory|member and proxy directories exist')
                    self.assertEqual(tree(), before)
                    self.assert_starts(*flags, has_key=True)


class EtcdData(Case):
    def test_it_is_refused_in_any_layout(self) -> None:
        self.assert_starts(data='ours')
        layouts = ['member/snap/db', f'member/wal/{ETCD_WAL}', 'member', 'snap/db', f'wal/{ETCD_WAL}', 'db', ETCD_WAL,
                   'snap/0000000000000001-0000000000000001.snap', 'restored/member/snap/db', f'default.etcd/member/wal/{ETCD_WAL}',
                   'var/lib/etcd/member/snap/db']
        for layout in layouts:
            for has_ours in (False, True):
                with self.subTest(layout=layout, has_ours=has_ours):
                    shutil.rmtree('data', ignore_errors=True)
                    if has_ours:
                        shutil.copytree('ours', 'data', ignore=shutil.ignore_patterns('member'))
                    create(f'data/{layout}', BACKUP)
                    self.assert_refused("looks like etcd's own")
        self.assertIn("looks like etcd's own", run(LOCKSTEP, 'replay', 'data').stderr)

    def test_it_is_refused_behind_links_and_in_the_wal_directory(self) -> None:
        self.assert_starts('--wal-dir', 'log')
        create('theirs/member/snap/db', BACKUP)
        os.remove('data/member')
        for name, target in (('member', '../theirs/member'), ('member', 'nowhere'), ('old', '../theirs')):
            os.symlink(target, f'data/{name}')
            self.assert_refused("looks like etcd's own")
            os.remove(f'data/{name}')
        create(f'log/{ETCD_WAL}')
        self.assert_refused("looks like etcd's own")
        self.assert_refused("looks like etcd's own", '--wal-dir', 'log', data='new')

    def test_a_backup_stops_only_a_new_member(self) -> None:
        create('new/backup.db', BACKUP)
        self.assert_refused('looks like a backup', '--flight-recorder-dir', 'new/recordings', data='new')
        self.assert_starts()
        create('data/backup.db', BACKUP)
        self.assert_starts(has_key=True)


class WalDirectory(Case):
    def begin_anew(self) -> None:
        super().begin_anew()
        os.symlink('data', 'alias')
        os.symlink('data/wal', 'wal-alias')

    @slow
    def test_it_may_be_in_the_data_directory(self) -> None:
        for log in ('data/wal', '{}/data/wal/', './data/../data//wal', 'alias/wal', 'wal-alias', 'data', 'alias/', 'data/wal/below',
                    'data/log/', 'data/a/b', 'data/member/wal'):
            for is_restored in (False, True):
                with self.subTest(log=log, is_restored=is_restored):
                    self.begin_anew()
                    flags = ['--wal-dir', log.format(os.getcwd())]
                    if is_restored:
                        self.assertEqual(self.restore(*flags, data='data/').returncode, 0)
                    else:
                        self.assert_starts(*flags, data='data/')
                    self.assertEqual(os.stat('data').st_mode & 0o777, 0o700)
                    self.assert_starts(*flags, has_key=True)
        self.assert_starts(has_key=True)

    def test_the_default_of_etcd_may_be_named_later(self) -> None:
        self.assertEqual(self.restore().returncode, 0)
        self.assert_starts('--wal-dir', 'data/member/wal', has_key=True)

    def test_a_link_to_itself_is_repaired(self) -> None:
        cases: tuple[list[str], ...] = ([], ['--wal-dir', 'data/wal'], ['--wal-dir', 'log'])
        for flags in cases:
            self.begin_anew()
            create('data/LOCK')
            os.symlink(os.path.abspath('data/wal'), 'data/wal')
            self.assert_starts(*flags)
            self.assert_starts(*flags, has_key=True)

    def test_what_cannot_work_is_refused_by_all(self) -> None:
        for log, says in (('.', 'contains the data directory'), ('alias/..', 'contains the data directory'),
                          ('data/store-2', 'another purpose'), ('alias/LOCK/x', 'another purpose')):
            self.assert_refused(says, '--wal-dir', log)
            self.assertIn(says, self.restore('--wal-dir', log).stderr)
        self.assertFalse(os.path.exists('data'))
        create('file')
        self.assert_refused('data directory file/below', data='file/below')
        os.mkdir('data')
        create('data/LOCK')
        os.symlink('unmounted', 'dangling')
        for log in ('file/below', 'dangling'):
            self.assert_refused('--wal-dir', '--wal-dir', log)

    def test_a_failed_restore_leaves_nothing(self) -> None:
        create('bad')
        before = tree()
        for log in ('log', 'data/wal', 'data/a/b', 'data/member/wal'):
            self.assertIn('not an etcd snapshot', self.restore('--wal-dir', log, file='bad').stderr)
            self.assertEqual(tree(), before)

    def test_a_missing_or_foreign_log_is_refused(self) -> None:
        self.assert_starts('--wal-dir', 'log')
        create('log/server.log')
        self.assert_refused('server.log: not a WAL file')
        os.rename('log', 'unmounted')
        self.assert_refused('the WAL of this member is missing')
        self.assert_refused('the WAL of this member is missing', '--wal-dir', 'data/wal')
        os.remove('data/wal')  # a new log would replace the store with an empty one
        self.assert_refused('the WAL of this member is missing')


class OwnFiles(Case):
    def test_log_files(self) -> None:
        create('data/server-2026-01-01T00-00-00.000.log.gz')
        os.mkdir('data/lost+found')
        self.assert_starts('--log-outputs', 'stderr,data/server.log')

    def test_certificates(self) -> None:
        certificate, key = Authority(os.path.abspath('data/tls')).issue('member')
        self.assert_refused('contains "tls"')
        self.assert_starts('--peer-cert-file', certificate, '--peer-key-file', key)

    def test_configuration(self) -> None:
        member = Member(LOCKSTEPD, 'data')
        words = member.command()[1:]
        create('data/name')  # RKE2 writes both files
        Path('data/config').write_text(''.join(f'{flag[2:]}: {value}\n' for flag, value in zip(words[::2], words[1::2])), encoding='utf-8')
        member.flags = ['--config-file', 'data/config']
        self.assertEqual(run(*member.command(), '--check').returncode, 0)
        with member:
            etcdctl(member.client_url, 'put', 'a', '1')

    def test_a_home_stays_refused(self) -> None:
        create('data/server.log')
        for name in ('.bashrc', 'letters/first', 'unfinished-restore/x'):
            create(f'data/{name}')
            self.assert_refused(f'contains "{name.split("/")[0]}"', '--log-outputs', 'data/server.log')
            shutil.rmtree('data')
            create('data/server.log')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
