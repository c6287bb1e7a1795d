#!/usr/bin/python3
"""`lockstep status`, `member` and `alarm` at real clusters. Each command that the tool prints is pasted into a shell.

usage: admin_test.py LOCKSTEP SERVER [TEST...]

SERVER is lockstepd, etcd, queued or ordersd. Only ordersd has an authenticator.
"""
import http.client
import json
import os
import re
import shlex
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import unittest
from contextlib import closing
from pathlib import Path
from typing import Any

import etcd3.etcdrpc as rpc
import grpc

from apps.examples.orders.demo import make_token
from property_tests.support.certificates import Authority
from property_tests.support.cluster import Cluster
from property_tests.support.forms import only_if, slow
from property_tests.support.member import WAIT_SECONDS_MAX, ServerProcess, environment, free_port, retry, wait_until

LOCKSTEP, SERVER = (Path(path).absolute() for path in sys.argv[1:3])
IS_SERVICE = SERVER.name in ('queued', 'ordersd')
HAS_AUTHENTICATOR = SERVER.name == 'ordersd'
PATH = f'{LOCKSTEP.parent}:{SERVER.parent}:{os.environ["PATH"]}'
SECRET = b'the secret of this test, which signs its tokens'
OPEN = "may change the cluster's members"
EXIT_CODES = {'healthy': 0, 'degraded': 1, 'unavailable': 3}
Done = subprocess.CompletedProcess[str]


def local_url(scheme: str = 'http') -> str:
    return f'{scheme}://127.0.0.1:{free_port()}'


class AdminTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.variables = {'PATH': PATH}
        self.shared_flags: list[str] = []
        self.credentials: list[str] = []
        self.endpoints = ''
        self.endpoint_of: dict[str, str] = {}  # where an administrator reaches each member

    def start(self, size: int, *flags: str, scheme: str = 'http') -> Cluster:
        self.shared_flags += flags
        cluster: Cluster = self.enterContext(Cluster(SERVER, self.folder, size, flags=self.shared_flags, schemes=(scheme, 'http')))
        cluster.wait_until_ready()
        uses_sockets = IS_SERVICE and not any(flag.startswith('--admin-names') for flag in flags)
        self.endpoint_of = {name: (cluster.admin_endpoint if uses_sockets else cluster.client_url)(name) for name in cluster.names}
        self.endpoints = ','.join(self.endpoint_of.values())
        return cluster

    def shell(self, command: str) -> Done:
        return subprocess.run(command, shell=True, capture_output=True, text=True, timeout=2 * WAIT_SECONDS_MAX, check=False,
                              cwd=self.folder, env=environment(**self.variables))

    def attempt(self, words: str) -> Done:
        return self.shell(f'lockstep {words} --endpoints={self.endpoints} {shlex.join(self.credentials)}')

    def succeeded(self, done: Done) -> str:
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def tool(self, words: str) -> str:
        return self.succeeded(self.attempt(words))

    def refused(self, words: str, text: str, code: int = 1) -> None:
        done = self.attempt(words)
        self.assertEqual((done.returncode, done.stdout), (code, ''), done.stderr)
        self.assertIn(text, done.stderr)

    def status(self, verdict: str) -> dict[str, Any]:
        """Waits for the verdict, and returns the members by name."""
        def check() -> dict[str, Any]:
            done = self.attempt('status --json')
            report = json.loads(done.stdout)
            self.assertEqual((report['verdict'], done.returncode), (verdict, EXIT_CODES[verdict]), report)
            return {member['name']: member for member in report['members']}
        members: dict[str, Any] = retry(check, f'the verdict {verdict}')
        return members

    def paste(self, printed: str, directory: str = '') -> ServerProcess:
        """Starts a member with the command that `member add` has printed, and what it says to append."""
        command = printed.split('\n\n')[1].strip()
        self.assertEqual(command.splitlines()[-1], SERVER.name)
        self.assertEqual(set(re.findall('^[A-Z]+_', command, re.MULTILINE)), {'LOCKSTEP_' if IS_SERVICE else 'ETCD_'})
        flags = shlex.join(['--data-dir', directory or tempfile.mkdtemp(dir=self.folder), *self.shared_flags])
        # Bash replaces itself with a single command, so the process is the member's.
        process = self.enterContext(ServerProcess(['bash', '-c', f'{command} {flags}'], variables=self.variables))
        process.wait_for_log()
        return process

    def grow(self, name: str, scheme: str = 'http') -> ServerProcess:
        client_url = local_url(scheme)
        printed = self.tool(f'member add {name} --learner --peer-urls={local_url()} --client-urls={client_url}')
        self.assertEqual(self.status('degraded')['']['state'], 'not started')
        directory = tempfile.mkdtemp(dir=self.folder)
        process = self.paste(printed, directory)
        self.assertEqual(self.status('healthy')[name]['role'], 'learner')
        self.assertIn(f'Member {name} (', self.succeeded(self.shell(printed.splitlines()[-1])))
        self.endpoint_of[name] = client_url if '://' in self.endpoint_of['m0'] else directory
        self.endpoints = f'{self.endpoint_of[name]},{self.endpoints}'
        return process

    def check(self, *flags: str) -> str:
        """The warning of --check about open administration, if any."""
        command = [str(SERVER), '--check', f'--data-dir={self.folder}/checked', *self.shared_flags, *flags]
        return ''.join(line for line in self.succeeded(self.shell(shlex.join(command))).splitlines() if OPEN in line)

    def tls_flags(self) -> list[str]:
        self.authority = Authority(str(self.folder / 'pki'))
        certificate, key = self.authority.issue('server')
        return ['--cert-file', certificate, '--key-file', key, '--client-cert-auth', '--trusted-ca-file', self.authority.path('crt')]

    def present(self, name: str) -> None:
        certificate, key = self.authority.issue(name)
        self.credentials = ['--cacert', self.authority.path('crt'), '--cert', certificate, '--key', key]


@only_if(not HAS_AUTHENTICATOR)  # these commands have no credentials
class Members(AdminTest):
    @slow
    def test_grow_from_one_to_three_then_remove_the_leader_then_lose_the_quorum(self) -> None:
        processes = dict(self.start(1).processes)
        self.refused('member remove m0', 'add another voter')
        self.refused(f'member add m1 --peer-urls={local_url()}', '--client-urls')
        self.endpoints = f'{local_url()},{self.endpoints}'  # every command has to fail over
        for name in ('m1', 'm2'):
            processes[name] = self.grow(name)
        self.assertRegex(self.tool('member list'), r'\ANAME +ID +ROLE.*\n(m\d +[0-9a-f]+ +voter +yes +http\S+ +http\S+\n){3}\Z')
        self.assertIn('is a voter', self.tool('member promote m1'))
        self.refused('member remove m9', 'its members are')
        self.refused(f'member add m1 --peer-urls={local_url()}', 'already has a member named m1')

        leader = next(member for member in self.status('healthy').values() if member['role'] == 'leader')
        self.endpoints = f'{self.endpoint_of[leader["name"]]},{self.endpoints}'
        removed = json.loads(self.tool(f'member remove {leader["name"]} --json --command-timeout=60s'))
        self.assertEqual((removed['member']['id'], len(removed['members'])), (leader['id'], 2))
        processes.pop(leader['name']).wait(WAIT_SECONDS_MAX)
        self.assertEqual(set(self.status('healthy')), set(processes))

        name, process = processes.popitem()
        process.kill()
        self.assertEqual(self.status('unavailable')[name]['state'], 'unreachable')
        listed = self.attempt('member list -w json --command-timeout=3s')
        self.assertEqual(len(json.loads(self.succeeded(listed))['members']), 2)
        self.assertIn('may be outdated', listed.stderr)
        self.refused(f'member remove {name} --command-timeout=1s', 'connection refused')

    @slow
    def test_a_second_voter_gets_its_settings_again_without_a_quorum(self) -> None:
        self.start(1)
        add = f'member add m1 --peer-urls=http://localhost:{free_port()} --client-urls={local_url()}'
        printed = self.tool(add)
        self.assertIn('accepts no writes until this member runs', printed)
        self.status('unavailable')
        self.assertEqual(self.tool(add), printed)
        self.assertIn(json.loads(self.tool(add + ' --json'))['environment'].popitem()[1], printed)
        self.paste(printed)
        self.status('healthy')

    def test_a_learner_that_never_starts(self) -> None:
        self.start(1)
        add = f'member add m1 --learner --json --peer-urls={local_url()} --client-urls={local_url()}'
        learner = json.loads(self.tool(add))['member']['id']
        self.assertEqual(json.loads(self.tool(add))['member']['id'], learner)
        self.refused('member promote m1', 'pass its ID')
        self.refused(f'member promote {learner} --command-timeout=2s', 'start the learner')
        self.refused(f'member add m2 --learner --peer-urls={local_url()} --client-urls={local_url()}', 'promote or remove a learner')
        self.tool(f'member remove {learner}')
        self.status('healthy')

    def test_a_member_that_hangs_and_one_that_is_dead(self) -> None:
        cluster = self.start(3)
        self.status('healthy')
        cluster.pause('m0')
        retry(lambda: self.assertEqual(self.attempt('member list --dial-timeout=500ms').stderr, ''), 'a list from the quorum')
        cluster.kill('m0')
        self.assertEqual(self.status('degraded')['m0']['state'], 'unreachable')
        self.tool('member remove m0 --command-timeout=60s')
        self.assertEqual(set(self.status('healthy')), {'m1', 'm2'})

    def test_a_wrong_command_line_or_endpoint(self) -> None:
        self.refused('member list', '--endpoints', 2)
        self.endpoints = local_url()
        for words, text in (('member remove', 'name or ID'), ('member list m1', 'unexpected argument'), ('member add m1', '--peer-urls'),
                            (f'member add a=b --peer-urls={local_url()}', "member's name"), ('status -w fields', 'table or json'),
                            ('member update m1 --peer-urls=host', 'http://HOST:PORT'), ('status --cacert=absent', 'absent'),
                            ('alarm disarm --cacert=absent', 'absent')):
            self.refused(words, text, 2)
        for words in ('member list', 'member remove m1', f'member add m1 --peer-urls={local_url()}'):
            self.refused(words, 'check that --endpoints names running members')
        self.assertEqual(self.status('unavailable'), {})
        self.assertNotRegex(self.attempt('doctor').stdout, 'lockstepd|etcd')


@only_if(not HAS_AUTHENTICATOR)  # these commands have no credentials
class Advice(AdminTest):
    def raise_alarm(self, endpoint: str, member: str, alarm: int) -> None:
        with grpc.insecure_channel(f'unix:{endpoint}/admin.sock' if IS_SERVICE else endpoint.removeprefix('http://')) as channel:
            request = rpc.AlarmRequest(action=rpc.AlarmRequest.ACTIVATE, memberID=int(member, 16), alarm=alarm)
            retry(lambda: rpc.MaintenanceStub(channel).Alarm(request, timeout=WAIT_SECONDS_MAX), 'the alarm', grpc.RpcError)

    def advice(self, cause: str) -> list[str]:
        """The commands of this tool that the doctor suggests."""
        def find() -> list[str]:
            report = self.attempt('doctor --json').stdout
            self.assertNotRegex(report, 'etcdctl|lockstepd')
            findings = json.loads(report)['findings']
            return [line for one in findings if one['cause'] == cause for line in one['commands'] if line.startswith('lockstep ')]
        commands: list[str] = wait_until(find, f'the finding {cause}', interval=0.2)
        return commands

    def test_an_alarm_is_shown_and_disarmed(self) -> None:
        self.start(1)
        member = self.status('healthy')['m0']['id']
        self.raise_alarm(self.endpoints, member, rpc.NOSPACE)
        self.status('degraded')
        self.assertIn(f'Alarm NOSPACE on m0 ({member})', self.attempt('status').stdout)
        disarmed = self.succeeded(self.shell(self.advice('no-space')[0])) if IS_SERVICE else self.tool('alarm disarm')
        self.assertEqual(disarmed, f'Disarmed NOSPACE on m0 ({member}).\n')
        self.status('healthy')
        self.assertEqual(json.loads(self.tool('alarm disarm --json')), {'disarmed': []})

    @slow
    @only_if(IS_SERVICE)  # the doctor suggests etcdctl for a key-value store
    def test_the_doctor_replaces_a_corrupt_member(self) -> None:
        cluster = self.start(3)
        self.raise_alarm(self.endpoint_of['m1'], self.status('healthy')['m0']['id'], rpc.CORRUPT)
        remove, add, disarm = self.advice('corrupt')
        self.succeeded(self.shell(remove))
        cluster.processes['m0'].wait(WAIT_SECONDS_MAX)
        self.paste(self.succeeded(self.shell(add)))
        self.succeeded(self.shell(disarm))
        self.assertEqual(set(self.status('healthy')), {'m0', 'm1', 'm2'})

    @slow
    @only_if(SERVER.name != 'etcd')  # etcd does not report it
    def test_a_member_names_the_command_that_corrects_its_peer_url(self) -> None:
        cluster = self.start(3)
        cluster.kill('m2')
        cluster.advertised_ports = dict(cluster.peer_ports)  # only the listener moves
        cluster.peer_ports['m2'] = free_port()
        cluster.start('m2')
        advice = re.compile('`lockstep (member update .*?)=URL`')
        found = wait_until(lambda: advice.search(self.attempt('status').stdout), 'the advice', interval=0.2)
        self.tool(f'{found[1]}=http://127.0.0.1:{cluster.peer_ports["m2"]}')
        self.status('healthy')


class Rights(AdminTest):
    @only_if(IS_SERVICE and not HAS_AUTHENTICATOR)  # etcd checks a certificate only in the handshake
    def test_a_connection_ends_when_its_certificate_expires(self) -> None:
        authority = Authority(str(self.folder / 'pki'))
        cert, key = authority.issue('server')
        ca = authority.path('crt')
        cluster = self.start(1, f'--cert-file={cert}', f'--key-file={key}', f'--trusted-ca-file={ca}', scheme='https')
        context = ssl.create_default_context(cafile=ca)
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        context.load_cert_chain(*authority.issue('ann', days=(-1, 5 / 86400)))
        connection = self.enterContext(closing(http.client.HTTPSConnection('127.0.0.1', cluster.client_ports['m0'], context=context)))
        connection.request('GET', '/livez')
        self.assertEqual(connection.getresponse().read(), b'ok\n')
        connection.sock.settimeout(20)
        self.assertEqual(connection.sock.recv(1), b'', 'the member closes the idle connection')

    def assert_denied(self, text: str) -> None:
        for words in ('member remove m0', f'member add m1 --learner --peer-urls={local_url()} --client-urls={local_url()}'):
            self.refused(words, text)

    @only_if(not IS_SERVICE)  # a service has no users
    def test_users(self) -> None:
        self.start(1)
        with grpc.insecure_channel(self.endpoints.removeprefix('http://')) as channel:
            auth = rpc.AuthStub(channel)
            retry(lambda: auth.UserAdd(rpc.AuthUserAddRequest(name='root', password='secret')), 'a user', grpc.RpcError)
            auth.UserAdd(rpc.AuthUserAddRequest(name='ann', password='secret'))
            auth.UserGrantRole(rpc.AuthUserGrantRoleRequest(user='root', role='root'))
            auth.AuthEnable(rpc.AuthEnableRequest())
        self.assert_denied('pass --user')
        self.credentials = ['--user=root:wrong']
        self.assert_denied('check --user and --password')
        self.credentials = ['--user=ann:secret']
        self.assert_denied('the role root')
        self.credentials = ['--user=root:secret']
        self.variables['PASSWORD'] = 'secret'
        self.grow('m1')

    @only_if(not HAS_AUTHENTICATOR)  # that server needs more flags
    def test_certificates(self) -> None:
        self.start(1, *self.tls_flags(), *(['--admin-names=operator'] if IS_SERVICE else []), scheme='https')
        self.refused('member list', '--cacert')
        self.credentials = ['--cacert', self.authority.path('crt')]
        self.refused('member list', '--cert')
        if IS_SERVICE:
            self.present('ann')
            self.status('healthy')
            self.assert_denied('--admin-names')
        self.present('operator')
        self.grow('m1', 'https')

    @only_if(IS_SERVICE and not HAS_AUTHENTICATOR)
    def test_by_default_only_the_data_directory_gives_a_backup(self) -> None:
        """The directory's path is too long for a socket address, and the client's certificate is valid."""
        directory, client = self.folder / ('d' * 200), local_url('https')
        command = [str(SERVER), f'--data-dir={directory}', f'--listen-peer-urls={local_url()}', f'--listen-client-urls={client}',
                   '--flight-recorder-bytes=16MiB', *self.tls_flags()]
        self.present('customer')
        for how in (signal.SIGKILL, signal.SIGTERM):
            with ServerProcess(command) as process:
                process.wait_for_log()
                self.assertEqual((directory / 'admin.sock').stat().st_mode & 0o777, 0o600)
                self.endpoints = client
                self.assertIn("use the member's data directory", self.attempt('snapshot save stolen').stderr)
                for self.endpoints in (str(directory), directory.name, f'{directory.name}/admin.sock'):
                    self.assertIn('Snapshot saved', self.tool('snapshot save backup'))
                process.stop(how)
            self.assertEqual((directory / 'admin.sock').exists(), how == signal.SIGKILL)
        self.succeeded(self.shell(f'{SERVER} replay {directory}/flight/current'))

    @only_if(IS_SERVICE and not HAS_AUTHENTICATOR)
    def test_a_member_that_restarts_without_a_quorum_gives_a_stale_backup(self) -> None:
        cluster = self.start(2, '--heartbeat-interval=50', '--election-timeout=250')
        self.endpoints = self.endpoint_of['m0']
        self.assertIn('Only 1 of 2 members', self.tool('crashes list'))
        for process in cluster.processes.values():
            process.stop()
        cluster.start('m0')
        cluster.processes['m0'].wait_for_log('serving administrators')
        self.assertIn('Snapshot saved', self.tool('snapshot save backup --allow-stale'))

    @only_if(IS_SERVICE and not HAS_AUTHENTICATOR)
    def test_a_member_serves_if_it_cannot_make_its_socket(self) -> None:
        (self.folder / 'm0/admin.sock').mkdir(parents=True)
        self.assertIn('has no administration socket', self.start(1).processes['m0'].output())

    @only_if(IS_SERVICE and not HAS_AUTHENTICATOR)
    def test_a_unix_socket_for_administrators(self) -> None:
        client, socket = local_url(), f'unix://{self.folder}/admin.sock'
        flags = [f'--data-dir={self.folder}/data', f'--listen-peer-urls={local_url()}', f'--advertise-client-urls={client}',
                 '--admin-names=unix:']
        self.assertIn('add a unix:// URL', self.shell(shlex.join([str(SERVER), *flags, f'--listen-client-urls={client}'])).stderr)
        with ServerProcess([str(SERVER), *flags, f'--listen-client-urls={client},{socket}']) as process:
            process.wait_for_log()
            save = shlex.join([str(LOCKSTEP), 'snapshot', 'save', f'{self.folder}/backup', '--endpoints'])
            self.assertIn('permission denied', self.shell(f'{save} {client}').stderr)
            self.assertIn('Snapshot saved', self.shell(f'{save} {socket}').stdout)

    @only_if(HAS_AUTHENTICATOR)
    def test_bearer_tokens(self) -> None:
        (self.folder / 'key').write_bytes(SECRET)
        self.shared_flags = [f'--payment-url={local_url()}', f'--jwt-key-file={self.folder}/key', '--jwt-sign-method=HS256']
        self.start(1, '--admin-names=root')
        self.assert_denied('--auth-jwt-token that the service accepts')
        self.assertIn('--auth-jwt-token', self.attempt('status').stdout)
        self.credentials = ['--auth-jwt-token', make_token(SECRET, 'ann')]
        self.assertIn('m0', self.tool('member list'))
        self.assert_denied('--admin-names')
        self.variables['TOKEN'] = make_token(SECRET, 'root')
        self.credentials = ['--auth-jwt-token', self.variables['TOKEN']]
        self.grow('m1')

    @only_if(SERVER.name == 'lockstepd')  # the other servers have no such warning
    def test_a_check_warns_of_open_administration_until_its_advice_is_followed(self) -> None:
        def listening(url: str, *flags: str) -> str:
            return self.check(f'--listen-client-urls={url}', '--advertise-client-urls=http://localhost:1', *flags)

        for url in ('http://localhost:1', 'http://127.0.0.2:1', 'http://[::1]:1', 'unix://socket:1'):
            self.assertEqual(listening(url), '', url)
        for url in ('http://0.0.0.0:1', 'http://[::]:1', 'http://192.0.2.1:1'):
            self.assertIn(f'warning: every client that reaches {url} may', listening(url + ',http://localhost:2'))
        self.assertIn('0.0.0.0:2', listening('http://localhost:1', '--listen-client-http-urls=http://0.0.0.0:2'))
        self.assertIn('0.0.0.0:1', listening('https://0.0.0.0:1', '--auto-tls'))
        self.assertEqual(listening('https://0.0.0.0:1', *self.tls_flags()), '')

    @only_if(SERVER.name == 'lockstepd')  # the other servers have no such warning
    @unittest.skipUnless(shutil.which('ip'), 'iproute2 is not installed')
    def test_each_start_logs_that_warning_once(self) -> None:
        if self.shell('unshare -rn ip link set lo up').returncode != 0:
            self.skipTest('this machine allows no network namespace')
        command = ['unshare', '-rn', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh', str(SERVER), f'--data-dir={self.folder}/data',
                   '--listen-client-urls=http://0.0.0.0:2379', '--advertise-client-urls=http://localhost:2379',
                   '--flight-recorder-bytes=16MiB']

        def warnings(*etcdctl_commands: str) -> list[str]:
            with ServerProcess(command) as process:
                process.wait_for_log()
                etcdctl = f'ETCDCTL_API=3 nsenter -t {process.pid} -U -n --preserve-credentials etcdctl --endpoints=127.0.0.1:2379'
                for words in etcdctl_commands:
                    retry(lambda: self.succeeded(self.shell(f'{etcdctl} {words}')), words)
                process.stop()
                return [json.loads(line)['level'] for line in process.output().splitlines() if OPEN in line]

        self.assertEqual([warnings(), warnings()], [['warn'], ['warn']])
        self.succeeded(self.shell('lockstep replay data/flight/current'))  # which compares the log lines
        self.assertEqual(warnings('user add root:secret', 'user grant-role root root', 'auth enable'), ['warn'])
        self.assertEqual(warnings(), [])


if __name__ == '__main__':
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]], verbosity=2)
