#!/usr/bin/python3
"""Tests `PROGRAM dump` with real members, real backups and the real SQLite.

usage: dump_test.py KINDSD QUEUED LOCKSTEP LOCKSTEPD
"""
import hashlib
import json
import os
import resource
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import unittest
from contextlib import closing
from pathlib import Path
from typing import Any
from unittest import mock

from property_tests.process.service.rig import ServiceCluster, environment, run, wait_until
from property_tests.support.certificates import Authority
from property_tests.support.member import free_port

KINDSD, QUEUED, LOCKSTEP, LOCKSTEPD = (os.path.abspath(path) for path in sys.argv[1:5])
LARGE = 'large ' * 50_000  # it is stored in a volume
LAMP = {'displayName': 'lamp', 'balance': str(-2**63), 'serial': str(2**64 - 1), 'weight': 1.5, 'isSold': True, 'photo': '//4=',
        'colour': 'RED', 'tags': ['old'], 'stock': {'oslo': 3}, 'made': '1970-01-02T00:00:00Z'}


def call(cluster: ServiceCluster, method: str, **row: object) -> None:
    response = cluster.post('m0', '/features.Rows/' + method, row)
    assert 'code' not in response, response


def contents_of(directory: Path) -> dict[Path, tuple[int, bytes]]:
    return {path: (path.stat().st_mtime_ns, hashlib.sha256(path.read_bytes() if path.is_file() else b'').digest())
            for path in [directory, *directory.rglob('*')]}


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def dump(self, *arguments: str | Path, **variables: str) -> subprocess.CompletedProcess[str]:
        done: subprocess.CompletedProcess[str] = run(KINDSD, 'dump', *arguments, **variables)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def rows(self, *arguments: str | Path, **variables: str) -> list[Any]:
        return [json.loads(line) for line in self.dump(*arguments, **variables).stdout.splitlines()]

    def assert_fails(self, code: int, text: str, *arguments: str | Path, program: str = KINDSD) -> None:
        done = run(program, 'dump', *arguments)
        self.assertEqual((done.returncode, done.stdout), (code, ''), done.stderr)
        self.assertIn(text, done.stderr)


class SourcesTest(Case):
    """One state as a running cluster, a backup and a stopped member."""
    backup: Path
    directory: Path
    live: subprocess.CompletedProcess[str]
    while_running: subprocess.CompletedProcess[str]

    @classmethod
    def setUpClass(cls) -> None:
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.backup, cls.directory = folder / 'backup', folder / 'm0'
        with ServiceCluster(KINDSD, folder, 1) as cluster:
            cluster.wait_until_serving('m0')
            call(cluster, 'Load', key='k', value='first', count=2000)
            # So few superseded rows all stay in the store, because over 4000 rows and index entries follow each.
            call(cluster, 'Load', key='k', value='second', count=100)
            call(cluster, 'Erase', key='k7')
            call(cluster, 'Erase', key='k1999')
            request = folder / 'request'
            request.write_text(json.dumps({'key': 'large', 'value': LARGE}))
            run('curl', '-s', '--noproxy', '*', '-d', f'@{request}', cluster.client_url('m0') + '/features.Rows/Put')
            call(cluster, 'Send', key='mail')
            assert cluster.post('m0', '/lockstep.Sessions/Open', {})['id']
            assert run(LOCKSTEP, 'snapshot', 'save', cls.backup, '--endpoints', cluster.admin_endpoints).returncode == 0
            cls.live = run(KINDSD, 'dump', '--endpoints', f'127.0.0.1:{free_port()},{cluster.admin_endpoints}')
            cls.while_running = run(KINDSD, 'dump', cls.directory)
            cluster.processes['m0'].terminate()
            cluster.processes['m0'].wait()

    def test_all_sources_give_the_same_lines_and_the_directory_stays_as_it_is(self) -> None:
        before = contents_of(self.directory)
        stopped = self.dump(self.directory)
        self.assertEqual(contents_of(self.directory), before)
        self.assertEqual(self.live.returncode, 0, self.live.stderr)
        self.assertGreater(len(stopped.stdout.splitlines()), 4000)
        self.assertEqual(stopped.stdout, self.live.stdout)
        self.assertEqual(stopped.stdout, self.dump(self.backup).stdout)
        self.assertRegex(stopped.stderr, r'dumped \d+ rows of features.Rows as of log index \d+\n')

    def test_a_restored_directory_that_has_never_run_gives_them_too(self) -> None:
        done = run(LOCKSTEP, 'snapshot', 'restore', self.backup, '--data-dir', self.scratch / 'restored')
        self.assertEqual(done.returncode, 0, done.stderr)
        before = contents_of(self.scratch)
        restored = self.dump(self.scratch / 'restored')
        self.assertEqual((restored.stdout, contents_of(self.scratch)), (self.live.stdout, before))

    def test_it_shows_no_superseded_or_erased_row(self) -> None:
        rows = self.rows(self.backup, '--table', 'rows', '--prefix', 'k')
        expected = {f'k{i}': 'second' if i < 100 else 'first' for i in range(1999) if i != 7}
        self.assertEqual([(row['key'], row['value']['value']) for row in rows], sorted(expected.items()))

    def test_each_kind_of_table_is_decoded(self) -> None:
        done = self.dump(self.backup)
        tables: dict[str, list[Any]] = {}
        for row in map(json.loads, done.stdout.splitlines()):
            tables.setdefault(row.pop('table'), []).append(row)
        self.assertEqual(list(tables), ['alarms', 'by_owner', 'events', 'items', 'misfits', 'names', 'rows', 'sends', 'total'])
        self.assertEqual(tables['alarms'], [{'key': '5', 'value': '3600000s'}])
        self.assertEqual(tables['by_owner'][-1], {'key': ['999', 'k999']})
        self.assertEqual(tables['events'], [{'key': ['1969-12-31T23:59:58.500Z', 'RED'], 'value': [True, 1, '120s']}])
        self.assertEqual([row['key'] for row in tables['items']], [['ann', -7], ['ann', 2], ['anna', 1]])
        self.assertEqual(tables['items'][0]['value'].pop('part')['displayName'], 'bulb')
        self.assertEqual(tables['items'][0]['value'], LAMP)
        self.assertEqual(tables['misfits'], [{'key': 1, 'raw_value': 'AAA='}])
        self.assertIn('cannot decode 1 row of "misfits"', done.stderr)
        self.assertEqual(tables['names'], [{'key': 'plain'}, {'key': {'base64': '/wE='}}])
        self.assertEqual(next(row for row in tables['rows'] if row['key'] == 'large')['value']['value'], LARGE)
        self.assertEqual(tables['sends'][0]['value']['request']['key'], 'mail')
        self.assertTrue(tables['sends'][0]['value']['delivery_key'].endswith('-'.join(tables['sends'][0]['key'])))
        self.assertEqual(tables['total'], [{'value': str(2**64 - 1)}])

    def test_tables_and_prefixes_select_rows(self) -> None:
        self.assertEqual(len(self.rows(self.backup, '--table=items', '--prefix=ann')), 2)
        self.assertEqual([row['key'] for row in self.rows(self.backup, '--table=items', '--prefix=["ann",2]')], [['ann', 2]])
        internal = self.dump(self.backup, '--table=$sessions,$deadlines', '--table=$session_timeouts,$by_owner.state')
        self.assertIn('"timeout":"600s"', internal.stdout)
        self.assertNotIn('raw_', internal.stdout)
        self.assert_fails(2, 'this build has no table "item"; it has rows, sends', self.backup, '--table=item')
        self.assert_fails(2, 'which look like ["text",42]', self.backup, '--table=items', '--prefix=["ann","x"]')
        self.assert_fails(2, '--prefix requires --table', self.backup, '--prefix=k')
        self.assert_fails(2, 'name one source')

    def test_an_earlier_build_shows_the_bytes_of_tables_that_it_lacks(self) -> None:
        done = self.dump(self.backup, KINDS_RELEASE='earlier')
        self.assertIn('{"table":"total","raw_key":"","raw_value":"//////////8="}\n', done.stdout)
        self.assertIn('the data has version 3, but this build has only version 2', done.stderr)
        self.assertIn('3 rows of "items", because this build lacks the table', done.stderr)

    def test_sqlite_can_query_keys_and_fields(self) -> None:
        path = self.scratch / 'tables.db'
        self.assertEqual(self.dump(self.directory, '--sqlite', path).stdout, '')
        self.assertEqual((os.listdir(self.scratch), path.stat().st_mode & 0o777), (['tables.db'], 0o600))
        queries = {
            'PRAGMA integrity_check': [('ok',)],
            "SELECT value, count(*) FROM rows WHERE key LIKE 'k%' GROUP BY 1": [('first', 1899), ('second', 99)],
            "SELECT value_key, count FROM rows WHERE key = 'k5' AND position = 0": [('k5', 100)],
            'SELECT display_name, balance, serial, weight, is_sold, photo, colour, rank FROM items WHERE key_2 < 0':
                [('lamp', -2**63, str(2**64 - 1), 1.5, 1, b'\xff\xfe', 'RED', None)],
            "SELECT json_extract(tags, '$[0]'), json_extract(stock, '$.oslo'), json_extract(part, '$.displayName'), date(made) "
            "FROM items WHERE key_1 = 'ann'": [('old', 3, 'bulb', '1970-01-02'), (None, None, None, None)],
            'SELECT date(key_1), key_2, value_1, value_2, value_3 FROM events': [('1969-12-31', 'RED', 1, 1, 120.0)],
            'SELECT made FROM items WHERE key_2 < 0': [('1970-01-02T00:00:00.000000000Z',)],
            "SELECT weight FROM items WHERE key_1 = 'anna'": [('NaN',)],
            'SELECT key FROM names': [('plain',), (b'\xff\x01',)],
            'SELECT count(*) FROM table_Names': [(0,)],
            'SELECT key, deadline FROM alarms': [(5, 3600000.0)],
            "SELECT key_2 FROM by_owner WHERE key_1 = '999'": [('k999',)],
            'SELECT key FROM sends': [('mail',)],
            'SELECT table_name, value FROM "$undecoded"': [('misfits', b'\0\0')],
            'SELECT service, version, log_index > 0 FROM "$dump"': [('features.Rows', 3, 1)],
            "SELECT name FROM sqlite_master WHERE name LIKE '%session%'": [],
        }
        with closing(sqlite3.connect(path)) as database:
            for query, expected in queries.items():
                self.assertEqual(database.execute(query).fetchall(), expected, query)

    def test_other_data_is_refused(self) -> None:
        self.assertEqual(self.while_running.returncode, 1)
        self.assertIn('is running; stop it, or dump it with --endpoints', self.while_running.stderr)
        for source in (self.backup, self.directory):
            self.assert_fails(1, 'belongs to features.Rows, but this program serves jobs.Queue', source, program=QUEUED)
        self.assert_fails(1, 'No such file', self.scratch / 'missing')
        self.assert_fails(1, 'is not the data directory of a service', self.scratch)
        self.assert_fails(2, '--sqlite would change', self.backup, '--sqlite', self.backup)
        self.assert_fails(2, '--sqlite would change', self.directory, '--sqlite', self.directory / 'tables.db')
        with ServiceCluster(LOCKSTEPD, self.scratch, 1) as etcd:
            etcd.wait_until_serving('m0')
            self.assert_fails(1, 'it runs etcd or lockstepd', '--endpoints', etcd.endpoints)
            self.assertEqual(run(LOCKSTEP, 'snapshot', 'save', self.scratch / 'etcd', '--endpoints', etcd.endpoints).returncode, 0)
        self.assert_fails(1, 'is not the backup of a service', self.scratch / 'etcd')
        self.assert_fails(1, 'is not the data directory of a service', self.scratch / 'm0')

    def test_damage_gives_an_error_and_no_rows(self) -> None:
        def flipped(data: bytes, at: int) -> bytes:
            return data[:at] + bytes([data[at] ^ 1]) + data[at + 1:]

        data = self.backup.read_bytes()
        for content, text in ((data[:-600], 'is truncated'), (flipped(data, len(data) // 2), 'is corrupt'), (b'', 'is not the backup')):
            (self.scratch / 'backup').write_bytes(content)
            self.assert_fails(1, text, self.scratch / 'backup', '--sqlite', self.scratch / 'tables.db')
            self.assertEqual(os.listdir(self.scratch), ['backup'])
        for pattern in ('store-*/volume-*', 'wal/*.log'):
            copy = Path(shutil.copytree(self.directory, self.scratch / pattern[:3], ignore=shutil.ignore_patterns('admin.sock')))
            path = min(copy.glob(pattern))
            path.write_bytes(flipped(path.read_bytes(), 20))
            self.assert_fails(1, 'is damaged, so dump another member', copy)

    def test_a_store_behind_its_wal_is_shown_only_with_a_flag(self) -> None:
        """The store takes a write up to 100 ms after the WAL does, so a kill soon finds it behind."""
        shutil.copytree(self.directory, self.scratch / 'm0', ignore=shutil.ignore_patterns('admin.sock'))
        with ServiceCluster(KINDSD, self.scratch, 1) as cluster:
            cluster.wait_until_serving('m0')

            def is_behind() -> bool:
                call(cluster, 'Put', key='late', value=(value := os.urandom(8).hex()))
                cluster.kill('m0')
                done = self.dump(self.scratch / 'm0', '--table=rows', '--prefix=late', '--allow-stale')
                if value in done.stdout:
                    cluster.start_all()
                    return False
                self.assertRegex(done.stderr, r'the WAL has later entries, up to index \d+')
                return True
            wait_until(is_behind, 'a store that is behind')
        self.assert_fails(1, 'or omit them with --allow-stale', self.scratch / 'm0')

    def test_a_clean_stop_stores_the_last_write(self) -> None:
        with ServiceCluster(KINDSD, self.scratch, 1) as cluster:
            cluster.wait_until_serving('m0')
            call(cluster, 'Put', key='last', value='acknowledged')
            cluster.processes['m0'].terminate()
            cluster.processes['m0'].wait()
        self.assertIn('acknowledged', self.dump(self.scratch / 'm0', '--table=rows').stdout)

    def test_a_full_disk_and_a_closed_pipe_end_it(self) -> None:
        def limit_files() -> None:
            resource.setrlimit(resource.RLIMIT_FSIZE, (100_000, 100_000))

        command: list[str | Path] = [KINDSD, 'dump', self.backup]
        done = subprocess.run([*command, '--sqlite', self.scratch / 'tables.db'], preexec_fn=limit_files, capture_output=True, text=True,
                              check=False)
        self.assertEqual((done.returncode, os.listdir(self.scratch)), (1, []))
        self.assertIn('cannot write', done.stderr)
        with open(self.scratch / 'lines', 'wb') as lines:
            done = subprocess.run(command, preexec_fn=limit_files, stdout=lines, stderr=subprocess.PIPE, text=True, check=False)
        self.assertEqual((done.returncode, done.stderr), (1, 'kindsd: the output is incomplete: file too large\n'))
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment()) as process:
            assert process.stdout and process.stderr
            process.stdout.readline()
            process.stdout.close()
            self.assertEqual((process.stderr.read(), process.wait()), (b'', 128 + signal.SIGPIPE))


class AccessTest(Case):
    def test_a_token_must_be_an_administrator_s(self) -> None:
        with mock.patch.dict(os.environ, KINDS_TOKENS='1'):
            cluster = self.enterContext(ServiceCluster(KINDSD, self.scratch, 1, flags=['--admin-names=root']))
        cluster.wait_until_serving('m0')
        source = ('--endpoints', cluster.endpoints, '--table=total')
        self.assert_fails(1, 'no token; only an administrator may dump it', *source)
        self.assert_fails(1, '--admin-names', *source, '--auth-jwt-token=ann')
        wait_until(lambda: cluster.metric('m0', 'lockstep_service_version') == 3, 'the version')
        self.assertEqual(len(self.rows(*source, '--auth-jwt-token=root')), 1)
        self.assertEqual(len(self.rows(*source, ETCDCTL_AUTH_JWT_TOKEN='root')), 1)

    def test_a_certificate_must_be_an_administrator_s_also_for_the_rows_of_the_page(self) -> None:
        authority = Authority(str(self.scratch), 'ca')
        certificate, key = authority.issue('server')
        flags = [f'--cert-file={certificate}', f'--key-file={key}', '--client-cert-auth', f'--trusted-ca-file={authority.path("crt")}',
                 '--admin-names=admin', '--enable-ui-rows']
        cluster = self.enterContext(ServiceCluster(KINDSD, self.scratch, 1, flags=flags, schemes=('https', 'http')))
        cluster.wait_until_ready()
        admin, worker = (['--cacert', authority.path('crt'), '--cert', files[0], '--key', files[1]]
                         for files in map(authority.issue, ('admin', 'worker')))
        curl = ['curl', '-s', '--noproxy', '*', cluster.client_url('m0') + '/ui/rows?table=total']
        wait_until(lambda: str(2**64 - 1) in run(*curl, *admin).stdout, 'the row')
        self.assertIn('only the clients in --admin-names', run(*curl, *worker).stdout)
        source = ('--endpoints', cluster.endpoints, '--table=total')
        self.assert_fails(1, '--admin-names', *source, *worker)
        self.assert_fails(1, 'certificate', *source, *admin[2:])
        self.assertEqual(len(self.rows(*source, *admin)), 1)
        self.assertEqual(len(self.rows(*source, *admin[2:], '--insecure-skip-tls-verify')), 1)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[5:])
