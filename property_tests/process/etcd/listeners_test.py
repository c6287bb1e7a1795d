#!/usr/bin/python3
"""A server's listeners for HTTP, metrics and unix sockets, who may use them, and a WAL on a separate disk.

What both can do lockstepd does as etcd 3.7.1 does it, where one is given.

usage: listeners_test.py LOCKSTEPD [ETCD]
"""
import http.client
import os
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest

from property_tests.support.certificates import Authority
from property_tests.support.etcdctl import etcdctl
from property_tests.support.member import Member, environment, free_port

SECONDS_MAX = 30
LOCKSTEPD = os.path.abspath(sys.argv[1])
SERVERS = [os.path.abspath(path) for path in sys.argv[1:3]]
ALL_METRICS = ('/health', '/livez', '/readyz', '/metrics')


class UnixConnection(http.client.HTTPConnection):
    """HTTP by way of a socket in the file system."""

    def __init__(self, path: str) -> None:
        super().__init__('localhost', timeout=SECONDS_MAX)
        self.path = path

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(self.path)


def ask(connection: http.client.HTTPConnection, path: str, method: str = 'GET', body: str = '',
        **headers: str) -> tuple[int, str, dict[str, str]]:
    """Status, body and headers; 0 from who speaks no HTTP."""
    try:
        connection.request(method, path, body or None, {name.replace('_', '-'): value for name, value in headers.items()})
        answer = connection.getresponse()
        return answer.status, answer.read().decode(), {name.lower(): value for name, value in answer.getheaders()}
    except (http.client.BadStatusLine, ConnectionError, ssl.SSLError):
        return 0, '', {}
    finally:
        connection.close()


def at(port: int) -> http.client.HTTPConnection:
    return http.client.HTTPConnection('127.0.0.1', port, timeout=SECONDS_MAX)


class Listeners(unittest.TestCase):
    """Each on servers without data."""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def path(self, *names: str) -> str:
        return os.path.join(self.folder, *names)

    def refusal(self, *flags: str) -> str:
        """What lockstepd says instead of starting, after its name; --check says the same."""
        texts = []
        for more in ((), ('--check',)):
            result = subprocess.run([LOCKSTEPD, '--data-dir', self.path('refused'), *flags, *more], capture_output=True, text=True,
                                    timeout=SECONDS_MAX, check=False, env=environment())
            self.assertNotEqual(result.returncode, 0, result.stdout)
            texts.append(result.stderr.splitlines()[-1].removeprefix('lockstepd: '))
        self.assertEqual(texts[0], texts[1])
        return texts[0]

    def test_http_grpc_and_metrics_have_their_own_listeners(self) -> None:
        """With and without TLS."""
        cert, key = Authority(self.path('ca')).issue('server')
        for number, (server, scheme) in enumerate((server, scheme) for server in SERVERS for scheme in ('http', 'https')):
            with self.subTest(server=server, scheme=scheme):
                pages, metrics = free_port(), free_port()
                flags = [f'--listen-client-http-urls={scheme}://127.0.0.1:{pages}', f'--listen-metrics-urls={scheme}://127.0.0.1:{metrics}',
                         '--cert-file', cert, '--key-file', key]

                def connect(port: int, is_secure: bool = scheme == 'https') -> http.client.HTTPConnection:
                    if not is_secure:
                        return at(port)
                    trusting = ssl.create_default_context(cafile=self.path('ca', 'ca.crt'))
                    return http.client.HTTPSConnection('127.0.0.1', port, timeout=SECONDS_MAX, context=trusting)

                with Member(server, self.path(f'data{number}'), flags) as member:
                    etcdctl(member.client_url, 'put', 'a', '1')
                    self.assertEqual(ask(at(member.client_port), '/health')[0], 0)
                    self.assertEqual(ask(connect(pages), '/health')[0], 200)
                    self.assertIn('"count":"1"', ask(connect(pages), '/v3/kv/range', 'POST', '{"key":"YQ=="}')[1].replace(' ', ''))
                    for path in ALL_METRICS:
                        self.assertEqual(ask(connect(metrics), path)[0], 200, path)
                    self.assertEqual(ask(connect(metrics), '/version')[0], 404)
                    self.assertEqual(ask(connect(metrics), '/v3/kv/range', 'POST', '{}')[0], 404)
                    self.assertEqual(ask(connect(metrics), '/health', 'OPTIONS')[0], 405)

    def test_a_metrics_client_must_connect_from_an_address_in_its_certificate(self) -> None:
        """Clients may come from anywhere."""
        authority = Authority(self.path('ca'))
        here, elsewhere = authority.issue('here'), authority.issue('elsewhere', 'IP:10.1.1.1')
        for number, server in enumerate(SERVERS):
            with self.subTest(server=server):
                pages, metrics = free_port(), free_port()
                flags = [f'--listen-client-http-urls=https://127.0.0.1:{pages}', f'--listen-metrics-urls=https://127.0.0.1:{metrics}',
                         '--cert-file', here[0], '--key-file', here[1], '--trusted-ca-file', self.path('ca', 'ca.crt')]
                with Member(server, self.path(f'data{number}'), flags):
                    statuses = []
                    for port in (pages, metrics):
                        for certificate in (here, elsewhere):
                            trusting = ssl.create_default_context(cafile=self.path('ca', 'ca.crt'))
                            trusting.load_cert_chain(*certificate)
                            connection = http.client.HTTPSConnection('127.0.0.1', port, timeout=SECONDS_MAX, context=trusting)
                            statuses.append(ask(connection, '/health')[0])
                    self.assertEqual(statuses, [200, 200, 200, 0])

    def test_host_and_origin_are_checked_before_any_endpoint(self) -> None:
        """In the same order."""
        origin = 'http://a.example:80'
        paths = ('/version', '/v3/kv/range', '/v3beta/kv/range', '/nowhere')
        requests = [(method, path, host, asking) for method in ('GET', 'OPTIONS') for path in paths
                    for host in ('known.example:1', 'other.example', '[::1]:2379') for asking in (origin, 'http://b.example:80', '')]
        seen = []
        for number, server in enumerate(SERVERS):
            with Member(server, self.path(f'data{number}'), ['--cors', origin, '--host-whitelist', 'known.example,::1']) as member:
                answers = []
                for method, path, host, asking in requests:
                    more = {'Origin': asking} if asking else {}
                    status, body, headers = ask(at(member.client_port), path, method, '', Host=host, **more)
                    allowed = sorted((name, value) for name, value in headers.items() if name.startswith('access-control'))
                    answers.append((method, path, host, asking, status, allowed, '--host-whitelist' in body))
                seen.append(answers)
        for one in seen[0]:
            self.assertEqual(one[4] == 421, one[2] == 'other.example', one)
            self.assertEqual(bool(one[5]), one[3] == origin and one[4] != 421, one)
        self.assertEqual(seen[0], seen[-1])

    def test_clients_come_by_a_socket_in_the_file_system(self) -> None:
        """It goes with the server, and one that a killed server has left is no hindrance."""
        for number, server in enumerate(SERVERS):
            with self.subTest(server=server):
                place = self.path(f'etcd{number}.sock')
                url = 'unix://' + place
                member = Member(server, self.path(f'data{number}'), [f'--listen-client-urls={url}', f'--advertise-client-urls={url}'])
                for how in (signal.SIGKILL, signal.SIGTERM):
                    with member:
                        etcdctl(url, 'put', 'a', '1')
                        self.assertIn('a\n1\n', etcdctl(url, 'get', 'a'))
                        self.assertEqual(ask(UnixConnection(place), '/health')[0], 200)
                        self.assertIn(url, etcdctl(url, 'member', 'list'))
                        member.stop(how)
                    self.assertEqual(os.path.exists(place), how == signal.SIGKILL)

    def test_a_socket_over_which_tls_is_spoken(self) -> None:
        """By `unixs://`."""
        cert, key = Authority(self.path('ca')).issue('server')
        place = self.path('etcd.sock')
        url = 'unixs://' + place
        flags = ['--listen-client-urls', url, '--advertise-client-urls', url, '--cert-file', cert, '--key-file', key]
        with Member(LOCKSTEPD, self.path('data'), flags):
            trusting = ssl.create_default_context(cafile=self.path('ca', 'ca.crt'))
            connection = UnixConnection(place)
            connection.connect()
            connection.sock = trusting.wrap_socket(connection.sock, server_hostname='localhost')
            self.assertEqual(ask(connection, '/health')[0], 200)

    def test_the_log_has_a_disk_of_its_own(self) -> None:
        """From the first start on, and for a member that exists; nothing is lost on the way."""
        for number, server in enumerate(SERVERS):
            with self.subTest(server=server):
                member = Member(server, self.path(f'data{number}'), ['--wal-dir', self.path(f'log{number}')])
                with member:
                    etcdctl(member.client_url, 'put', 'a', '1')
                self.assertTrue(os.listdir(self.path(f'log{number}')))
                with member:
                    self.assertIn('a\n1\n', etcdctl(member.client_url, 'get', 'a'))
        # What follows is ours.
        data, log = self.path('data0'), self.path('other disk')
        with Member(LOCKSTEPD, data) as member:  # it finds the log without the flag
            self.assertIn('a\n1\n', etcdctl(member.client_url, 'get', 'a'))
        refused = self.refusal('--data-dir', data, '--wal-dir', log)
        self.assertIn(f'the WAL of this member is in {self.path("log0")}; stop the member, run `mv', refused)
        os.rename(self.path('log0'), log)
        with Member(LOCKSTEPD, data, ['--wal-dir', log]) as member:
            self.assertIn('a\n1\n', etcdctl(member.client_url, 'get', 'a'))
            second = subprocess.run([LOCKSTEPD, '--data-dir', self.path('second'), '--wal-dir', log], capture_output=True, text=True,
                                    timeout=SECONDS_MAX, check=False, env=environment())
            self.assertIn('contains the WAL of another member', second.stderr)
        self.assertFalse(os.path.exists(self.path('second', 'wal')))

    def test_a_port_may_be_shared_and_syncs_given_up(self) -> None:
        """As flags, which all start."""
        for number, server in enumerate(SERVERS):
            with self.subTest(server=server):
                first = Member(server, self.path(f'first{number}'), ['--socket-reuse-port', '--unsafe-no-fsync'])
                second = Member(server, self.path(f'second{number}'), ['--socket-reuse-port', '--unsafe-no-fsync'])
                second.client_port = first.client_port
                with first, second:
                    etcdctl(first.client_url, 'put', 'a', '1')

    def test_memory_may_be_locked(self) -> None:
        """The kernel reports locked pages."""
        with open(LOCKSTEPD, 'rb') as program:
            if b'__asan_init' in program.read():
                self.skipTest('AddressSanitizer replaces mlockall() with a function that does nothing')
        with Member(LOCKSTEPD, self.path('locked'), ['--memory-mlock']) as member:
            with open(f'/proc/{member.process.pid}/status', encoding='utf-8') as status:
                locked = [int(line.split()[1]) for line in status if line.startswith('VmLck:')]
            self.assertGreater(locked[0], 1000)

    def test_bad_values_get_a_line_that_says_what_to_do(self) -> None:
        """Before anything is written."""
        cases = (
            (['--cors', 'a.example'],
             'invalid value "a.example" for flag -cors: URL scheme must be http, https, unix, or unixs: a.example'),
            (['--listen-metrics-urls', 'http://a.example:1'],
             '--listen-metrics-urls: expected IP in URL for binding (http://a.example:1)'),
            (['--listen-metrics-urls', 'https://127.0.0.1:1'],
             'client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url'),
            (['--listen-client-http-urls', 'http://127.0.0.1:2379'],
             '--listen-client-urls and --listen-client-http-urls both name 127.0.0.1:2379: give one of them another port'),
            (['--listen-peer-urls', 'unix://a'],
             '--listen-peer-urls: peer URLs must use http or https, not unix://a'),
            (['--listen-client-urls', 'unix://', '--advertise-client-urls', 'http://a:1'],
             '--listen-client-urls: URL has no file name for the unix socket: unix://'),
        )
        for flags, text in cases:
            with self.subTest(flags=flags):
                self.assertEqual(self.refusal(*flags).removesuffix('; see lockstepd --help'), text)
        self.assertFalse(os.path.exists(self.path('refused')))

    def test_flags_variables_and_files_say_the_same(self) -> None:
        """As --check has it."""
        settings = {'listen-client-http-urls': 'http://127.0.0.1:1', 'listen-metrics-urls': 'http://127.0.0.1:2,http://127.0.0.1:3',
                    'cors': 'http://a.example:80', 'host-whitelist': 'a.example,b.example', 'wal-dir': self.path('log'),
                    'unsafe-no-fsync': 'true',
                    'memory-mlock': 'true', 'socket-reuse-port': 'true', 'data-dir': self.path('data')}
        flags = [f'--{name}={value}' for name, value in settings.items()]
        variables = {'ETCD_' + name.upper().replace('-', '_'): value for name, value in settings.items()}
        with open(self.path('file.yml'), 'w', encoding='utf-8') as file:
            for name, value in settings.items():
                file.write('socket-options:\n  reuse-port: true\n' if name == 'socket-reuse-port' else f'{name}: {value}\n')
        said = []
        ways: list[tuple[list[str], dict[str, str]]] = [(flags, {}), ([], variables), (['--config-file', self.path('file.yml')], {})]
        for arguments, more in ways:
            result = subprocess.run([LOCKSTEPD, '--check', *arguments], capture_output=True, text=True, timeout=SECONDS_MAX, check=False,
                                    env=environment(**more))
            self.assertEqual(result.returncode, 0, result.stderr)
            said.append([line.partition('  (')[0] for line in result.stdout.splitlines()])
        self.assertIn('client HTTP URLs: http://127.0.0.1:1', said[0])
        self.assertIn('metrics URLs: http://127.0.0.1:2,http://127.0.0.1:3', said[0])
        self.assertIn('WAL directory: ' + self.path('log'), said[0])
        self.assertEqual(said[0], said[1])
        self.assertEqual(said[0], [line for line in said[2] if 'config-file' not in line])
        self.assertFalse(os.path.exists(self.path('data')))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
