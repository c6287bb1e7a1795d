#!/usr/bin/env python3
"""Runs the programs of the tarball in a root that has nothing else, and checks the tarball's notices.

usage: static_test.py LOCKSTEPD LOCKSTEP

It runs in a network of its own, with its own name server.
"""
import json
import re
import shutil
import ssl
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

from apps.packages.tarball import add_programs
from property_tests.support.certificates import Authority
from property_tests.support.member import ServerProcess, free_port
from property_tests.support.nameserver import NameServer, enter_network

PROGRAMS = [Path(program).resolve() for program in sys.argv[1:3]]
HOST = 'member.cluster.test'
TIMEOUT_SECONDS = 60


class StaticTest(unittest.TestCase):
    unpacked: Path
    names: NameServer

    @classmethod
    def setUpClass(cls) -> None:
        cls.unpacked = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        add_programs(PROGRAMS, cls.unpacked)
        cls.names = NameServer()

    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(self.unpacked / 'bin', self.root / 'bin')
        self.ca = Authority(str(self.root / 'tls'))
        self.ca.issue('member', f'DNS:{HOST},IP:127.0.0.1')
        self.port = free_port()
        self.names.hosts.clear()

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text, encoding='utf-8')

    def in_root(self, program: str, *arguments: str, variables: tuple[str, ...] = ()) -> list[str]:
        return ['env', '-i', *variables, shutil.which('chroot') or '/usr/sbin/chroot', str(self.root), f'/bin/{program}', *arguments]

    def tool(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.in_root('lockstep', *arguments), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=TIMEOUT_SECONDS, check=False)

    def start(self) -> ServerProcess:
        peer = f'http://127.0.0.1:{free_port()}'
        server = self.enterContext(ServerProcess(self.in_root(
            'lockstepd', '--data-dir=/data', f'--listen-client-urls=https://127.0.0.1:{self.port}', f'--listen-peer-urls={peer}',
            f'--advertise-client-urls=https://{HOST}:{self.port}', '--cert-file=/tls/member.crt', '--key-file=/tls/member.key')))
        server.wait_for_log()
        return server

    def request(self, path: str, body: bytes) -> str:
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.ca.path('crt')))
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)
        with opener.open(f'https://127.0.0.1:{self.port}/v3/{path}', body, timeout=TIMEOUT_SECONDS) as response:
            return json.dumps(json.load(response))

    def check_backup_by_name(self, *flags: str) -> None:
        done = self.tool('snapshot', 'save', '/backup', f'--endpoints=https://{HOST}:{self.port}', *flags)
        self.assertIn('Snapshot saved', done.stdout)

    def test_a_member_serves_with_tls_and_keeps_its_data(self) -> None:
        server = self.start()
        self.request('kv/put', b'{"key": "Zm9v", "value": "YmFy"}')
        self.request('auth/user/add', b'{"name": "root", "password": "bcrypt is static too"}')
        server.stop()
        self.start()
        self.assertIn('"value": "YmFy"', self.request('kv/range', b'{"key": "Zm9v"}'))

    def test_members_find_each_other_by_name_with_tls(self) -> None:
        self.names.hosts[HOST] = '127.0.0.1'
        peer_ports = {'first': free_port(), 'second': free_port()}
        cluster = ','.join(f'{name}=https://{HOST}:{port}' for name, port in peer_ports.items())
        members = [self.enterContext(ServerProcess(self.in_root(
            'lockstepd', f'--name={name}', f'--data-dir=/{name}', f'--initial-cluster={cluster}',
            f'--listen-client-urls=http://127.0.0.1:{free_port()}', f'--advertise-client-urls=http://{HOST}:2379',
            f'--listen-peer-urls=https://127.0.0.1:{port}', f'--initial-advertise-peer-urls=https://{HOST}:{port}',
            '--peer-cert-file=/tls/member.crt', '--peer-key-file=/tls/member.key', '--peer-trusted-ca-file=/tls/ca.crt')))
            for name, port in peer_ports.items()]
        for member in members:
            member.wait_for_log()  # neither has a quorum alone

    def test_names_come_from_the_hosts_file_whatever_nsswitch_says(self) -> None:
        self.write('etc/hosts', f'127.0.0.1 {HOST}\n')
        self.write('etc/nsswitch.conf', 'hosts: myhostname resolve [!UNAVAIL=return]\n')
        self.start()
        self.check_backup_by_name('--cacert=/tls/ca.crt')

    def test_the_machines_ca_bundle_is_found_and_its_openssl_settings_are_not_read(self) -> None:
        self.names.hosts[HOST] = '127.0.0.1'
        self.write('usr/lib/ssl/openssl.cnf', 'openssl_conf = a\n[a]\nproviders = b\n[b]\nfips = c\n[c]\nactivate = 1\n')
        self.start()
        refused = self.tool('snapshot', 'save', '/backup', f'--endpoints=https://{HOST}:{self.port}')
        self.assertRegex(refused.stdout, 'certificate')
        self.assertNotEqual(refused.returncode, 0)

        self.write('etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem', Path(self.ca.path('crt')).read_text(encoding='utf-8'))
        self.check_backup_by_name()

    def test_the_server_has_jemalloc_and_the_vector_instructions_of_the_hash(self) -> None:
        command = self.in_root('lockstepd', '--version', variables=('MALLOC_CONF=confirm_conf:true',))
        self.assertIn('<jemalloc>', subprocess.run(command, capture_output=True, text=True, check=True).stderr)
        symbols = subprocess.check_output(['nm', '--demangle', PROGRAMS[0]], text=True)
        if 'x86-64' in subprocess.check_output(['objdump', '-f', PROGRAMS[0]], text=True):
            self.assertRegex(symbols, 'kXxh3Avx2')

    def test_the_tool_simulates_and_knows_the_names_of_the_c_library(self) -> None:
        self.assertIn('2 pass', self.tool('sim', '--seeds', '1..2').stdout)
        self.assertIn('a system library uses that name', self.tool('new', 'time').stdout)

    def test_each_library_has_its_notice_and_licence(self) -> None:
        notice = (self.unpacked / 'NOTICE').read_text(encoding='utf-8')
        sources = dict(re.findall(r'(?m)^    (\S+) +(\S+) +\d\S+$', notice))
        self.assertLessEqual({'glibc', 'libxcrypt', 'openssl', 'jemalloc', 'sqlite3', 'protobuf', 'abseil', 'xxhash'}, {*sources.values()})
        for package in sources:
            self.assertGreater((self.unpacked / 'share/doc' / package / 'copyright').stat().st_size, 0)
        for name in ('Apache-2.0', 'GPL-3', 'LGPL-2.1'):  # the copyright files only refer to these
            self.assertGreater((self.unpacked / 'share/common-licenses' / name).stat().st_size, 0)


if __name__ == '__main__':
    if not enter_network():
        print('SKIP: this machine allows no network namespace')
        sys.exit(77)
    unittest.main(argv=sys.argv[:1], verbosity=2)
