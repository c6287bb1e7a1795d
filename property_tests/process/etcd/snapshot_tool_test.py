#!/usr/bin/python3
"""`lockstep snapshot` and the other clients: `status`, `export`, etcdctl's global flags and variables, and when TLS is used.

usage: snapshot_tool_test.py LOCKSTEPD LOCKSTEP
"""
import base64
import json
import os
import socket
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from property_tests.support.certificates import Authority
from property_tests.support.etcdctl import etcdctl, run_etcdctl
from property_tests.support.member import START_SECONDS_MAX, Member, ServerProcess, environment, free_port, wait_until

LOCKSTEPD, LOCKSTEP = (os.path.abspath(path) for path in sys.argv[1:3])


class Tool(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)
        authority = Authority(os.path.abspath('tls'))
        certificate, key = authority.issue('member')
        self.member = Member(LOCKSTEPD, 'data')
        self.plain, self.secure = f'127.0.0.1:{self.member.client_port}', f'127.0.0.1:{free_port()}'
        self.member.flags = ['--listen-client-urls', f'http://{self.plain},https://{self.secure}', '--cert-file', certificate,
                             '--key-file', key, '--heartbeat-interval', '10', '--election-timeout', '100']
        self.enterContext(self.member)
        etcdctl(self.plain, 'put', 'a', 'precious')

    def tool(self, line: str, code: int = 0, **variables: str) -> str:
        """Returns stdout, or stderr where it is expected to fail."""
        done = subprocess.run([LOCKSTEP, *line.split()], capture_output=True, text=True, errors='replace', timeout=START_SECONDS_MAX,
                              check=False, env=environment(**variables))
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout if code == 0 else done.stderr

    def test_status_refuses_what_a_restore_refuses(self) -> None:
        self.tool(f'snapshot save good --endpoints {self.plain}')
        good = Path('good').read_bytes()
        for damaged in (good.replace(b'precious', b'precioux'), good[:-1] + bytes([good[-1] ^ 1]), good[:-1], good + b'\n', good[:-32]):
            Path('bad').write_bytes(damaged)
            why = self.tool('snapshot restore bad --data-dir restored', 1).removeprefix('Error: ')
            self.assertIn(why, self.tool('snapshot status bad', 1))
        self.assertEqual(self.tool('snapshot status bad --skip-hash-check'), self.tool('snapshot status good'))
        os.rename('bad', 'db')  # as in a data directory of etcd
        self.tool('snapshot status db')
        Path('db').write_bytes(good[:-32].replace(b'\x18\x02\x20\x01\x2a\x08precious', b'\x18\x03\x20\x01\x2a\x08precious'))
        self.assertIn('revision 2/0', self.tool('snapshot status db', 1))

    def test_a_member_that_the_corrupt_alarm_names_is_saved_only_with_a_flag(self) -> None:
        member_id = json.loads(etcdctl(self.plain, 'endpoint', 'status', '-w', 'json'))[0]['Status']['header']['member_id']
        alarm = json.dumps({'action': 'ACTIVATE', 'alarm': 'CORRUPT', 'memberID': str(member_id)})
        subprocess.check_output(['curl', '-fs', '--noproxy', '*', '-d', alarm, f'{self.plain}/v3/maintenance/alarm'])
        save = f'snapshot save file --endpoints {self.plain}'
        for flags in ('', '--allow-stale'):
            self.assertIn('--allow-corrupt', self.tool(f'{save} {flags}', 5))
        self.assertFalse(os.path.exists('file'))
        self.tool(f'{save} --allow-corrupt')
        etcdctl(self.plain, 'snapshot', 'save', 'of-etcdctl')

    def test_a_member_without_a_quorum_is_saved_only_with_a_flag(self) -> None:
        etcdctl(self.plain, 'member', 'add', 'absent', '--peer-urls', f'http://127.0.0.1:{free_port()}')
        save = f'snapshot save file --endpoints {self.plain}'
        self.assertIn('--allow-stale', self.tool(save, 5))
        self.tool(f'{save} --allow-stale')
        self.assertIn(b'precious', Path('file').read_bytes())

    def flip(self, files: str, value: bytes) -> None:
        """Flips one bit in each copy of the value in those files of the store."""
        paths = [path for path in Path('data').glob(f'store-*/{files}') if value in path.read_bytes()]
        self.assertTrue(paths)
        for path in paths:
            path.write_bytes(path.read_bytes().replace(value, bytes([value[0] ^ 1]) + value[1:]))

    def serve_export(self) -> dict[bytes, bytes]:
        """Starts the member on the restored backup, and returns its keys."""
        os.rename('data', 'damaged')
        url = f'http://127.0.0.1:{self.member.peer_port}'
        self.tool(f'snapshot restore backup --data-dir data --name first --initial-cluster first={url} --initial-advertise-peer-urls {url}')
        self.member.start()
        pairs = json.loads(etcdctl(self.plain, 'get', '', '--prefix', '-w', 'json'))['kvs']
        return {base64.b64decode(pair['key']): base64.b64decode(pair['value']) for pair in pairs}

    def test_an_export_skips_damaged_values_on_request(self) -> None:
        wait_until(lambda: etcdctl(self.plain, 'put', 'b', 'x' * 600) and any(Path('data').glob('store-*/volume-*')), 'a volume')
        for key, value in (('old', '<superseded>' + 'x' * 600), ('old', 'new'), ('lost', 'stale'), ('lost', '<current>' + 'x' * 600)):
            etcdctl(self.plain, 'put', key, value)
        etcdctl(self.plain, 'defrag')  # now the database has all rows too
        self.member.stop()
        self.flip('volume-*', b'<superseded>')
        self.flip('volume-*', b'<current>')
        self.flip('db*', b'precious')
        with ServerProcess(self.member.command(), 'refusal') as refused:
            self.assertEqual(refused.wait(START_SECONDS_MAX), 1)
            self.assertIn('`lockstep snapshot export FILE --skip-damaged --data-dir data`', refused.output())
        self.assertIn('Add --skip-damaged', self.tool('snapshot export backup --data-dir data', 1))
        said = self.tool('snapshot export backup --skip-damaged --data-dir data')
        self.assertRegex(said, r'key "lost" at revision \d+; it was the current value.*\n.*key "old" at revision \d+; it was no longer')
        self.assertEqual(self.serve_export(), {b'a': b'precious', b'b': b'x' * 600, b'old': b'new'})
        self.assertIn('has been compacted', run_etcdctl(self.plain, 'get', 'old', '--rev', '3').stderr)

    def test_an_export_only_reads_the_directory(self) -> None:
        self.assertIn('its member is running', self.tool('snapshot export backup --data-dir data', 1))
        self.member.stop()
        os.remove('data/LOCK')
        paths = [Path('data'), *Path('data').rglob('*')]
        for path in paths:
            path.chmod(0o500 if path.is_dir() else 0o400)
        self.tool('snapshot export backup --data-dir data')
        self.assertCountEqual(Path('data').rglob('*'), paths[1:])  # root could write in spite of the modes
        for path in paths:
            path.chmod(0o700)
        self.assertEqual(self.serve_export(), {b'a': b'precious'})

    def test_global_flags_stand_anywhere(self) -> None:
        self.tool(f'--endpoints {self.plain} --debug snapshot --dial-timeout=30s save file --command-timeout 1m -w table')
        expected = self.tool('snapshot status file -w json')
        for line in ('--write-out=json snapshot status file', 'snapshot -wjson status file', '--cacert no -w json snapshot status file'):
            self.assertEqual(self.tool(line), expected)
        self.assertEqual(self.tool('snapshot status file', ETCDCTL_WRITE_OUT='json'), expected)
        self.assertIn('hashRevision', self.tool('-w json snapshot hashkv file'))
        self.tool(f'--endpoints {self.plain} snapshot --data-dir restored restore file')
        for flag in ('--name=z\udcfc', '--initial-cluster=default=http://z\udcfc:1'):
            self.assertIn('is not valid UTF-8', self.tool(f'snapshot restore file --data-dir other {flag}', 128))

    def test_tls_settings_turn_tls_on(self) -> None:
        self.tool('snapshot save file', ETCDCTL_ENDPOINTS=self.secure, ETCDCTL_CACERT='tls/ca.crt')
        self.tool(f'snapshot save file --endpoints {self.secure} --insecure-skip-tls-verify', ETCDCTL_ENDPOINTS=self.plain)
        self.assertIn('cannot connect', self.tool(f'snapshot save file --endpoints {self.plain} --cacert tls/ca.crt', 5))
        self.assertIn('cannot connect', self.tool(f'snapshot save file --endpoints {self.secure} --insecure-transport=false', 5))
        json.loads(self.tool('--json doctor', ETCDCTL_ENDPOINTS=self.secure, ETCDCTL_CACERT='tls/ca.crt'))
        self.tool(f'bench put --operations 3 --endpoint {self.secure} --cacert tls/ca.crt')
        self.tool(f'drive --endpoints {self.secure} --cacert tls/ca.crt --clients 1 --seconds 0.1 --timeout 30 -o history')

    def test_logins(self) -> None:
        etcdctl(self.plain, 'user', 'add', 'root:secret')
        etcdctl(self.plain, 'user', 'grant-role', 'root', 'root')
        etcdctl(self.plain, 'auth', 'enable')
        save = f'snapshot save file --endpoints {self.plain}'
        self.tool(save, 5)
        self.tool(save, ETCDCTL_USER='root', ETCDCTL_PASSWORD='secret')
        self.assertIn('invalid auth token', self.tool(f'{save} --auth-jwt-token wrong', 5))

    def test_a_silent_server_runs_into_the_dial_timeout(self) -> None:
        with socket.create_server(('127.0.0.1', 0)) as silent:
            endpoint = f'https://127.0.0.1:{silent.getsockname()[1]}'
            self.assertIn('--dial-timeout', self.tool(f'snapshot save file --endpoints {endpoint} --dial-timeout 10ms', 5))

    def test_a_server_that_never_responds_runs_into_the_command_timeout(self) -> None:
        with socket.create_server(('127.0.0.1', 0)) as server, ThreadPoolExecutor() as pool:
            server.settimeout(START_SECONDS_MAX)
            error = pool.submit(self.tool, f'snapshot save file --endpoints 127.0.0.1:{server.getsockname()[1]} --command-timeout 10ms', 5)
            with server.accept()[0] as connection:
                connection.sendall(b'\0\0\0\x04\0\0\0\0\0')  # an empty SETTINGS frame completes the HTTP/2 handshake
                self.assertIn('--command-timeout', error.result())


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=1)
