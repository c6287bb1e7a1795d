#!/usr/bin/python3
"""Flags, variables and configuration files: what they mean, which of them end a start, and extreme values.

usage: settings_test.py LOCKSTEPD [ETCD]

With ETCD, the tables run against etcd 3.7 instead, which shows that they state etcd's behaviour.
"""
import contextlib
import http.client
import json
import os
import re
import ssl
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Iterator, Mapping

from property_tests.support.certificates import Authority
from property_tests.support.forms import only_if
from property_tests.support.member import READY, ServerProcess, environment, free_port

IS_ETCD = len(sys.argv) > 2
PROGRAM = os.path.abspath(sys.argv[2 if IS_ETCD else 1])
SECONDS_MAX = 60
TOKEN, QUOTA, ADVANCE = 'initial-cluster-token', 'quota-backend-bytes', 'initial-election-tick-advance'
DEFAULTS = {TOKEN: 'etcd-cluster', QUOTA: str(2 << 30), ADVANCE: 'true'}

# A file's text behind the addresses, and what it sets. None: the file is refused.
MEANINGS: list[tuple[str, Mapping[str, object] | None]] = [
    *((f'{QUOTA}: {text}', {QUOTA: value}) for text, value in (
        ('8.589934592e+09', 8589934592), ('1e9', 10**9), ('+1_000__000_', 10**6), ('0x4000_0000', 1 << 30), ('010000000', 8**7),
        ('09000000', 9 * 10**6), ('01000000.0', 10**6), ('.5e7', 5 * 10**6), ('!!float 7000000', 7 * 10**6),
        ('!!int "7000000"', 7 * 10**6))),
    *((f'{QUOTA}: {text}', None) for text in ('1.5', '1e19', '.inf', '.nan', '1:30', '2GB')),
    *((f'{ADVANCE}: {text}', {ADVANCE: 'false'}) for text in ('n', 'Off', 'NO', '!!bool "no"')),
    *((f'{TOKEN}: {text}', DEFAULTS) for text in ('', '~', 'NULL', '!!null ""')),
    *((f'{TOKEN}: {text}', {TOKEN: value}) for text, value in (
        ('""', ''), ('"null"', 'null'), ('!!str ~', '~'), ('! null', 'null'), ('!local a', 'a'), ('!!binary YWJj', 'abc'),
        ('2001-01-01', '2001-01-01'), ('O\u2019Brien', 'O\u2019Brien'), ('"\u201ca\u201d\u00a0"', '\u201ca\u201d\u00a0'),
        (r'"\xfc\_\'"', "\u00fc\u00a0'"), ('>-\n  a\n  b', 'a b'))),
    (f'x: &x {{{TOKEN}: a}}\n<<: *x', {TOKEN: 'a'}),
    (f'<<: {{{TOKEN}: a}}\n{TOKEN}: b', {TOKEN: 'b'}),
    (f'{TOKEN}: b\n<<: {{{TOKEN}: a}}', {TOKEN: 'a'}),
    (f'<<: [{{{TOKEN}: a}}, {{{TOKEN}: b, {ADVANCE}: no}}]', {TOKEN: 'a', ADVANCE: 'false'}),
    (f'<<: {{{TOKEN}: a}}\n<<: {{{TOKEN}: b}}', {TOKEN: 'b'}),
    (f'<<: {{<<: {{{TOKEN}: a}}}}', {TOKEN: 'a'}),
    (f'<<: {{{TOKEN}: a}}\n{TOKEN}:', {}),
    (f'"<<": {{{TOKEN}: a}}', {}),
    (f'!!merge "<<": {{{TOKEN}: a}}', {TOKEN: 'a'}),
    (f'x: &x a\ny: &x b\n{TOKEN}: *x', {TOKEN: 'b'}),
    (f'x: &x [&x a]\n{TOKEN}: *x', {TOKEN: 'a'}),
    (f'x: &x {TOKEN}\n*x : a', {TOKEN: 'a'}),
    *((text, None) for text in ('<<: a', '<<:', '<<: [[]]', 'x: &x {<<: *x}', 'x: *y', '[a]: b', '~: a', 'x: !!null a', 'x: !!binary "*"')),
    (f'{TOKEN}: a\n{TOKEN}: b', {TOKEN: 'b'}),
    (f'{QUOTA}: many\n{QUOTA}: 7000000', {QUOTA: 7000000}),
    (f'{TOKEN}: a\n{TOKEN}:', {}),
    (f'{TOKEN}: a\n{TOKEN.upper()}: b', {TOKEN: 'a'}),
    (f'{TOKEN}:\n{TOKEN.upper()}: b', {TOKEN: 'b'}),
    (f'{TOKEN}: a\n---\n{TOKEN}: b', {TOKEN: 'a'}),
    (f'{TOKEN}: a\n...\n---\n[', {TOKEN: 'a'}),
    ('v2-deprecation: not-yet\nexperimental-max-learners: many', {}),
]


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.renew()

    def renew(self) -> None:
        """A new working directory, and new ports."""
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder, self.port, self.peer_port = folder.name, free_port(), free_port()

    def base(self, client: str = 'http', peer: str = 'http') -> dict[str, str | int]:
        client_url, peer_url = f'{client}://127.0.0.1:{self.port}', f'{peer}://127.0.0.1:{self.peer_port}'
        return {'name': 'a', 'data-dir': 'data', 'listen-client-urls': client_url, 'advertise-client-urls': client_url,
                'listen-peer-urls': peer_url, 'initial-advertise-peer-urls': peer_url, 'initial-cluster': 'a=' + peer_url,
                'heartbeat-interval': 10, 'election-timeout': 100}

    def flags(self, client: str = 'http', peer: str = 'http') -> list[str]:
        return [f'--{name}={value}' for name, value in self.base(client, peer).items()]

    def write(self, text: str) -> str:
        with open(os.path.join(self.folder, 'c.yml'), 'w', encoding='utf-8') as file:
            file.write(text + '\n')
        return '--config-file=c.yml'

    def file(self, text: str, client: str = 'http') -> str:
        return self.write(''.join(f'{name}: {value}\n' for name, value in self.base(client).items()) + text)

    def run_to_end(self, *flags: str, stdin: str = '') -> 'subprocess.CompletedProcess[str]':
        return subprocess.run([PROGRAM, *flags], cwd=self.folder, env=environment(), input=stdin, capture_output=True, encoding='utf-8',
                              errors='replace', timeout=SECONDS_MAX, check=False)

    @contextlib.contextmanager
    def started(self, flags: list[str], until: str = READY, **variables: str) -> Iterator[str]:
        """Yields the log up to the line with `until`, or to the end of the process."""
        with ServerProcess([PROGRAM, *flags], cwd=self.folder, variables=variables) as process:
            process.logs_before_exit(until)
            before, found, after = process.output().partition(until)
            yield before + found + after.partition('\n')[0]

    def assert_starts(self, flags: list[str], **variables: str) -> None:
        with self.started(flags, READY, **variables) as log:
            self.assertIn(READY, log)

    def status(self, connection: http.client.HTTPConnection, path: str, body: str | None = None) -> int | None:
        try:
            connection.request('POST' if body else 'GET', path, body)
            return connection.getresponse().status
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()


class AsInEtcd(Case):
    def parsed_settings(self, flag: str) -> dict[str, str] | None:
        found: dict[str, str]
        if IS_ETCD:
            with self.started([flag], 'starting an etcd server') as log:
                if 'starting an etcd server' not in log:
                    return None
            found = json.loads(log.splitlines()[-1], parse_int=str)
            found[ADVANCE] = str(found[ADVANCE]).lower()
        else:
            text = self.run_to_end('--check', flag).stdout
            if not text:
                return None
            found = dict(re.findall(r'^  --([a-z-]+)=(.*)  \(c.yml:\d+\)$', text, re.MULTILINE))
        return {name: found.get(name, default) for name, default in DEFAULTS.items()}

    def test_meaning_of_a_file(self) -> None:
        for text, values in MEANINGS:
            with self.subTest(text):
                self.renew()
                expected = None if values is None else DEFAULTS | {name: str(value) for name, value in values.items()}
                self.assertEqual(self.parsed_settings(self.file(text)), expected)

    def test_comma_behind_json(self) -> None:
        self.assertEqual(self.parsed_settings(self.write(json.dumps(self.base() | {TOKEN: 'a'}) + ',')), DEFAULTS | {TOKEN: 'a'})

    def test_merged_tls_settings_and_a_name_with_a_comma(self) -> None:
        authority = Authority(os.path.join(self.folder, 'tls'))
        certificate, key = authority.issue('server')
        flag = self.file(f'x-tls: &tls {{trusted-ca-file: {authority.path("crt")}, allowed-cn: ["Doe, John"]}}\n'
                         f'client-transport-security: {{<<: *tls, cert-file: {certificate}, key-file: {key}}}', 'https')
        with self.started([flag], 'serving client traffic'):
            for name, expected in (('Doe, John', 200), ('Doe', None), ('', None)):
                context = ssl.create_default_context(cafile=authority.path('crt'))
                if name:
                    context.load_cert_chain(*authority.issue(name))
                connection = http.client.HTTPSConnection('127.0.0.1', self.port, timeout=SECONDS_MAX, context=context)
                self.assertEqual(self.status(connection, '/version'), expected, name)

    def test_unused_settings(self) -> None:
        certificate, key = Authority(os.path.join(self.folder, 'tls')).issue('server')
        own, peer = [f'--cert-file={certificate}', f'--key-file={key}'], [f'--peer-cert-file={certificate}', f'--peer-key-file={key}']
        suite = '--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384'
        both_names = ['--peer-cert-allowed-cn=a', '--peer-cert-allowed-hostname=a']
        for client_scheme, peer_scheme, flags in (
                ('http', 'http', ['--cert-file=no', '--key-file=no', '--trusted-ca-file=no', '--client-crl-file=no', suite]),
                ('http', 'http', ['--key-file=no', '--client-cert-file=no', '--peer-client-key-file=no', *both_names]),
                ('http', 'http', ['--peer-client-cert-file=no', '--peer-client-key-file=no', '--discovery-srv-name=a']),
                ('http', 'http', [*peer, '--peer-crl-file=no']),
                ('http', 'http', ['--peer-auto-tls', '--peer-trusted-ca-file=no']),
                ('https', 'https', ['--auto-tls', '--client-key-file=no', '--peer-auto-tls', *both_names]),
                ('http', 'https', [*peer, suite]),
                ('http', 'http', [*own, suite, f'--listen-metrics-urls=https://127.0.0.1:{free_port()}']),
                ('https', 'http', [*own, suite, f'--listen-client-http-urls=http://127.0.0.1:{free_port()}']),
                ('http', 'http', ['--initial-cluster=default=http://localhost:2380'])):
            with self.subTest(flags):
                self.renew()
                self.assert_starts(self.flags(client_scheme, peer_scheme) + flags)

    def test_unused_variables(self) -> None:
        self.assert_starts([*self.flags(), '--watch-progress-notify-interval=5s'], ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL='5s')
        self.assert_starts([self.file(''), '--name=b', '--log-level=loud'], ETCD_NAME='c', ETCD_MAX_WALS='many', ETCD_CONFIG_FILE='no')

    def test_settings_of_the_first_start_at_a_restart(self) -> None:
        self.assert_starts(self.flags())
        self.assert_starts([*self.flags(), '--initial-cluster=a='])
        self.assert_starts([*self.flags(), '--initial-cluster=', '--discovery-token=a', '--discovery-cacert=no',
                            f'--discovery-endpoints=https://127.0.0.1:{free_port()}'])


@only_if(not IS_ETCD)  # etcd has no such limits
class Limits(Case):
    def assert_refused(self, flags: list[str], says: str) -> None:
        done = self.run_to_end(*flags)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(says, done.stderr)
        self.assertFalse(os.path.exists(os.path.join(self.folder, 'data')))

    def test_text_that_is_not_utf8(self) -> None:
        latin = os.fsdecode(b'z\xfcrich')
        for flag, value in (('name', latin), ('advertise-client-urls', f'unix://{latin}'),
                            ('initial-advertise-peer-urls', f'unix://{latin}'),
                            ('initial-cluster', f'{latin}=http://127.0.0.1:{self.peer_port}')):
            for check in ('--check', '--check=false'):
                self.assert_refused([*self.flags(), f'--{flag}={value}', check], f'--{flag} is not valid UTF-8')
        self.assert_refused([self.file('name: !!binary /A==')], 'c.yml:10: --name is not valid UTF-8')

    def test_files_without_an_end(self) -> None:
        os.mkfifo(os.path.join(self.folder, 'fifo'))
        self.assert_refused(['--check', '--config-file=/dev/zero'], 'the file is larger than 1 MiB')
        self.assert_refused(['--check', '--config-file=fifo'], 'the input did not end')
        self.assert_refused(['--check', '--auth-token=jwt,sign-method=HS256,priv-key=/dev/zero'], 'the file is larger than 1 MiB')
        self.assertIn('member: piped\n', self.run_to_end('--check', '--config-file=/dev/stdin', stdin='name: piped').stdout)
        self.assert_starts([*self.flags(), '--log-outputs=fifo,stderr'])

    def test_a_member_serves_with_extreme_numbers(self) -> None:
        counts = 'max-txn-ops memory-limit auth-token-ttl bcrypt-cost self-signed-cert-validity'.split()
        numbers = 'quota-backend-bytes max-learners compaction-batch-limit'.split()
        durations = ('grpc-keepalive-min-time grpc-keepalive-interval grpc-keepalive-timeout compaction-sleep-interval corrupt-check-time '
                     'watch-progress-notify-interval downgrade-check-time warning-apply-duration warning-unary-request-duration').split()
        for count, number, duration in ((0, 0, '0'), (0, -2**63, '-2562047h'), (2**63, -1, '1ns'), (2**64 - 1, 2**63 - 1, '2562047h')):
            with self.subTest(duration):
                self.renew()
                positive = duration.lstrip('-') if duration != '0' else '1ms'
                flags = [*(f'--{name}={count}' for name in counts), *(f'--{name}={number}' for name in numbers),
                         *(f'--{name}={duration}' for name in durations), f'--compact-hash-check-time={positive}',
                         f'--auto-compaction-retention={positive}', '--feature-gates=AllAlpha=true']
                with self.started(self.flags() + flags, 'serving client traffic') as log:
                    for path, body in (('/v3/kv/put', '{"key": "YQ=="}'), ('/v3/kv/range', '{"key": "YQ=="}'), ('/metrics', None)):
                        connection = http.client.HTTPConnection('127.0.0.1', self.port, timeout=SECONDS_MAX)
                        self.assertEqual(self.status(connection, path, body), 200, log)


if __name__ == '__main__':
    if IS_ETCD and not os.path.exists(PROGRAM):
        print(f'SKIP: {PROGRAM} is not installed')
        sys.exit(77)
    unittest.main(argv=sys.argv[:1], verbosity=2)
