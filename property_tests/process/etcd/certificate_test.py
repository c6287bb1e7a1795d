#!/usr/bin/python3
"""Which certificates, keys and CRLs a server accepts.

usage: certificate_test.py LOCKSTEPD [ETCD [SEED [COUNT]]]

The fixed cases have known verdicts. With etcd 3.7, the test checks those verdicts against it too, and compares both servers on COUNT
random hierarchies (default 600). It exits with 77 if ETCD is named but missing.
"""
import collections
import contextlib
import functools
import os
import select
import shutil
import socket
import ssl
import sys
import tempfile
import unittest
from collections.abc import Iterator
from unittest import mock

from property_tests.process.etcd.certificate_cases import HERE, ROLES, Case, authority, fixed_cases, random_cases
from property_tests.support.cluster import Cluster
from property_tests.support.forms import only_if, slow
from property_tests.support.member import wait_until
from property_tests.support.x509_builder import Certificate, bundle, crl, key_der, key_usage, names, oid, pem, seq, tlv

PROGRAMS = [os.path.abspath(path) for path in sys.argv[1:3]]
SEED = int(sys.argv[3]) if len(sys.argv) > 3 else 1
COUNT = int(sys.argv[4]) if len(sys.argv) > 4 else 600
TIMEOUT = 60  # seconds
BATCH = 300  # cases per CA file: the names of all CAs must fit into one handshake message
FAKE_PEERS = 24  # a server waits before it dials the same peer again
CA = authority('ca', 'p256 root')
OWN = Certificate('own', 'p256 leaf', CA).add(names(HERE))
BOM = b'\xef\xbb\xbf'


@functools.cache
def key_pem(key: str) -> bytes:
    return pem('PRIVATE KEY', key_der(key))


def responds(port: int, context: ssl.SSLContext, source: str = '127.0.0.1') -> bool:
    with socket.create_connection(('127.0.0.1', port), TIMEOUT, (source, 0)) as plain:
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        try:
            with context.wrap_socket(plain) as secure:
                secure.sendall(b'GET /version HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n')
                return secure.recv(4096).startswith(b'HTTP/1.1 200')
        except (ssl.SSLError, ConnectionError):
            return False


def is_accepted_by_dialler(listener: socket.socket, context: ssl.SSLContext) -> bool | None:
    """None: the dialler gave up without a verdict."""
    with listener.accept()[0] as plain:
        plain.settimeout(TIMEOUT)
        try:
            context.wrap_socket(plain, server_side=True).close()
            return True
        except ssl.SSLError as error:
            return None if 'EOF' in str(error) else False
        except ConnectionError:
            return None


class ServerTest(unittest.TestCase):
    """Starts servers with TLS, and presents certificates to them."""

    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)

    def write(self, name: str, content: bytes) -> str:
        """As a new file, so that a running server sees the change."""
        path = os.path.join(self.folder, name)
        with open(path + '.new', 'wb') as file:
            file.write(content)
        os.replace(path + '.new', path)
        return path

    def context(self, leaf: Certificate, *sent: Certificate, is_server: bool = False, is_1_2: bool = False) -> ssl.SSLContext:
        """Presents any chain, and verifies nothing."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if is_server else ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        context.options |= ssl.OP_NO_TICKET
        context.set_ciphers('DEFAULT:@SECLEVEL=0')
        context.maximum_version = ssl.TLSVersion.TLSv1_2 if is_1_2 else ssl.TLSVersion.TLSv1_3

        def load(first: Certificate) -> None:
            context.load_cert_chain(self.write('presented', bundle(first, *sent) + key_pem(leaf.key)))

        try:
            load(leaf)
        except ssl.SSLError:
            # OpenSSL installs a leaf that it finds invalid, but then fails before it reads the chain and the key. So those go first.
            load(leaf.copy(extensions={}))
            with contextlib.suppress(ssl.SSLError):
                load(leaf)
        if is_server:
            setattr(context, 'num_tickets', 0)  # the type stubs lack it
        return context

    @contextlib.contextmanager
    def server(self, program: str, *flags: str, peers: int = 0, **files: bytes) -> Iterator[Cluster]:
        """Member m0, with the same files on both ports. `cert`, `key` and `ca` replace their contents; an empty one is left out."""
        files = {'cert': bundle(OWN), 'key': key_pem(OWN.key), 'ca': bundle(CA), **files}
        paths = {flag: self.write(name, files[name]) for flag, name in (('cert', 'cert'), ('key', 'key'), ('trusted-ca', 'ca'))}
        flags += tuple(f'--{side}{flag}-file={path}' for side in ('', 'peer-') for flag, path in paths.items() if os.path.getsize(path))
        flags += ('--enable-grpc-gateway=false', '--heartbeat-interval=10', '--election-timeout=100')
        cluster = Cluster(program, tempfile.mkdtemp(dir=self.folder), 1 + peers, flags=flags, schemes=('https', 'https'))
        try:
            cluster.start('m0')
            yield cluster
        finally:
            cluster.__exit__()

    def starts(self, cluster: Cluster) -> bool:
        process = cluster.processes['m0']
        if process.logs_before_exit('serving client traffic'):
            return True
        self.assertEqual(process.returncode, 1, cluster.last_words('m0'))
        return False


class CertificateTest(ServerTest):
    def verdicts(self, program: str, cases: list[Case]) -> list[str]:
        """For each case, the roles in which the program accepts it."""
        def context(case: Case, is_server: bool) -> ssl.SSLContext:
            # Go fails to put a long chain into a session ticket, and only with TLS 1.2 can Python's client do without one.
            is_long = sum(len(one.der) for one in (case.leaf, *case.sent)) > 50_000
            is_1_2 = case.uses_tls_1_2 and case.serves_tls_1_2 if is_server else case.uses_tls_1_2 or is_long
            return self.context(case.leaf, *case.sent, is_server=is_server, is_1_2=is_1_2)

        accepted: dict[tuple[Case, str], bool | None] = {}
        trusted = bundle(CA, *(one for case in cases for one in case.trusted))
        with self.server(program, ca=trusted) as cluster:
            self.assertTrue(self.starts(cluster), cluster.last_words('m0'))
            for case in cases:
                calling = context(case, False)
                accepted[case, 'client'] = responds(cluster.client_ports['m0'], calling)
                accepted[case, 'caller'] = responds(cluster.peer_ports['m0'], calling)
        with self.server(program, peers=FAKE_PEERS, ca=trusted) as cluster, contextlib.ExitStack() as stack:
            listeners = [stack.enter_context(socket.create_server(('127.0.0.1', cluster.peer_ports[name]))) for name in cluster.names[1:]]
            for case in cases:
                accepted[case, 'dialled'] = self.verdict_of_dialler(cluster, listeners, context(case, True), case.label)
        return [' '.join(role for role in ROLES if accepted[case, role]) for case in cases]

    def verdict_of_dialler(self, cluster: Cluster, listeners: list[socket.socket], serving: ssl.SSLContext, label: str) -> bool:
        """Accepts the member's connections until it accepts or rejects the certificate."""
        def verdicts() -> list[bool]:
            found = [is_accepted_by_dialler(listener, serving) for listener in select.select(listeners, [], [], 1)[0][:1]]
            return [verdict for verdict in found if verdict is not None]

        return bool(wait_until(verdicts, f'a verdict on {label}', interval=0, details=lambda: cluster.last_words('m0'))[0])

    def compare(self, program: str, cases: list[Case], expected: list[str]) -> list[str]:
        return [f'{program} accepts "{case.label}" as [{got}], not as [{wanted}]'
                for case, got, wanted in zip(cases, self.verdicts(program, cases), expected) if got != wanted]

    @slow
    def test_fixed_hierarchies(self) -> None:
        cases = fixed_cases()
        differences = [line for program in PROGRAMS for line in self.compare(program, cases, [case.accepted or '' for case in cases])]
        print(f'{len(cases)} fixed hierarchies')
        self.assertFalse(differences, '\n' + '\n'.join(differences))

    @only_if(len(PROGRAMS) == 2)  # etcd gives the verdicts
    def test_random_hierarchies(self) -> None:
        cases, differences = random_cases(SEED, COUNT), []
        counts: collections.Counter[str] = collections.Counter()
        for at in range(0, COUNT, BATCH):
            expected = self.verdicts(PROGRAMS[1], cases[at:at + BATCH])
            counts.update(' '.join(expected).split())
            differences += self.compare(PROGRAMS[0], cases[at:at + BATCH], expected)
        print(f'seed {SEED}, {COUNT} hierarchies, {len(differences)} differences; accepted/refused by etcd:',
              ', '.join(f'{role} {counts[role]}/{COUNT - counts[role]}' for role in ROLES))
        self.assertFalse(differences, '\n' + '\n'.join(differences))

    def test_allowed_host_names(self) -> None:
        allowed = '--client-cert-allowed-hostname=a.b.test,dot.test.,*.star.test,1234,[2001:DB8:0::1],::ffff:10.0.0.1'
        cases = {'DNS:A.b.test': True, 'DNS:*.b.test': True, 'DNS:dot.test': True, 'DNS:dot.test.': True, 'DNS:*.star.test': True,
                 'DNS:1234': True, 'IP:2001:db8::1': True, 'IP:10.0.0.1': True, 'DNS:a.b.test.': False, 'DNS:*.b.test.': False,
                 'DNS:a*.b.test': False, 'DNS:*.*.test': False, 'DNS:x.star.test': False, 'DNS:*': False, 'DNS:10.0.0.1': False,
                 'DNS:a.b.test\0.other': False, 'URI:https://a.b.test': False}
        for program in PROGRAMS:
            with self.subTest(program), self.server(program, allowed) as cluster:
                self.assertTrue(self.starts(cluster), cluster.last_words('m0'))
                contexts = {name: self.context(OWN.copy(common_name='a.b.test').add(names(name))) for name in cases}
                self.assertEqual({name: responds(cluster.client_ports['m0'], context) for name, context in contexts.items()}, cases)

    def test_system_roots(self) -> None:
        distrusted = authority('distrusted', 'p256 other')
        settings = seq(tlv(0xa0, oid('2.5.29.37.0')))  # rejected for any usage
        roots = self.write('roots', bundle(CA.copy(key='p256 other'), CA) + pem('TRUSTED CERTIFICATE', distrusted.der + settings))
        contexts = [self.context(OWN.copy(issuer=issuer)) for issuer in (CA, distrusted, authority('unknown', 'p256 root'))]
        for program in PROGRAMS:
            with mock.patch.dict(os.environ, SSL_CERT_FILE=roots), self.server(program, '--client-cert-auth', ca=b'') as cluster:
                self.assertTrue(self.starts(cluster), cluster.last_words('m0'))
                self.assertEqual([responds(cluster.client_ports['m0'], one) for one in contexts], [True, False, False], program)

    def test_revocation_lists(self) -> None:
        """The revoked certificate is always refused. The other one is accepted if the file can be read as a whole."""
        good, revoked = self.context(OWN), self.context(OWN.copy(serial=7))
        first, second = crl(CA, 5), crl(authority('other', 'p256 other'), 6, 7)
        one, two = pem('X509 CRL', first), pem('X509 CRL', second)
        cases = [  # the label, the file, whether Lockstep reads it, and whether etcd does the same
            ('DER', second, True, True), ('DER and a newline', second + b'\n', True, True), ('negative serial', crl(CA, -7), True, True),
            ('empty', b'', False, True), ('DER cut off', second[:-1], False, True),
            ('two in DER', first + second, True, False), ('two in DER, as lines', first + b'\n' + second + b'\n', True, False),
            ('DER and PEM', first + two, True, False), ('two in PEM', b'text\n' + one + bundle(CA) + two, True, False),
            ('byte order marks', BOM + one + BOM + two.replace(b'\n', b'\r\n'), True, False),
            ('UTF-16', (one + two).decode().encode('utf-16'), True, False),
            ('second DER cut off', first + second[:2], False, False), ('second PEM cut off', one + two[:-40], False, True),
            ('cut off in a BEGIN line', one + two[:14], False, True), ('no newline between', one[:-1] + two, False, True),
            ('BEGIN line damaged', one + two[1:], False, True), ('PEM and DER', one + second, False, True),
            ('UTF-8 and UTF-16', one + two.decode().encode('utf-16'), False, True),
            ('UTF-16 and UTF-8', one.decode().encode('utf-16') + two + b'\n' * (len(two) % 2), False, True)]
        for program in PROGRAMS:
            path = self.write('crl', first)
            with self.server(program, f'--client-crl-file={path}', f'--peer-crl-file={path}') as cluster:
                self.assertTrue(self.starts(cluster), cluster.last_words('m0'))
                for label, content, is_read, is_like_etcd in cases:
                    self.write('crl', content)
                    for port in (cluster.client_ports['m0'], cluster.peer_ports['m0']) if is_like_etcd or program == PROGRAMS[0] else ():
                        with self.subTest(label, program=program):
                            self.assertEqual((responds(port, good), responds(port, revoked)), (is_read, False))

    def test_key_and_certificate_files(self) -> None:
        def pair(key: str, label: str = 'PRIVATE KEY', is_pkcs8: bool = True) -> dict[str, bytes]:
            return {'cert': bundle(OWN.copy(key=key)), 'key': pem(label, key_der(key, is_pkcs8))}

        def each(width: int, old: bytes = b'', new: bytes = b'') -> dict[str, bytes]:
            blocks = {'cert': ('CERTIFICATE', OWN.der), 'key': ('PRIVATE KEY', key_der(OWN.key)), 'ca': ('CERTIFICATE', CA.der)}
            return {name: pem(*block, width).replace(old, new, 1) for name, block in blocks.items()}

        key, parameters = key_pem(OWN.key), pem('EC PARAMETERS', oid('1.2.840.10045.3.1.7'))
        cases: list[tuple[str, bool, dict[str, bytes]]] = [
            *((f'{kind} in PKCS #8', True, pair(kind)) for kind in ('rsa1024', 'rsa2048', 'p384', 'p521', 'ed25519')),
            *((f'{kind} in PKCS #8', False, pair(kind)) for kind in ('rsa512', 'k256', 'ed448', 'dsa', 'compressed')),
            *((f'{kind} as {label}, PKCS #8 {is_pkcs8}', True, pair(kind, label, is_pkcs8)) for kind in ('rsa2048', 'p256')
              for label, is_pkcs8 in (('RSA PRIVATE KEY', False), ('EC PRIVATE KEY', False), ('PRIVATE KEY', False),
                                      ('RSA PRIVATE KEY', True))),
            ('EC PARAMETERS first', True, {'key': parameters + pem('EC PRIVATE KEY', key_der(OWN.key, False))}),
            ('one file', True, {'cert': key + bundle(OWN, CA), 'key': bundle(OWN, CA) + key}),
            ('another key first', False, {'key': key_pem('p256 other') + key}),
            ('encrypted key', False, {'key': pem('ENCRYPTED PRIVATE KEY', seq())}),
            ('CA before the leaf', False, {'cert': bundle(CA, OWN)}),
            ('SHA-1 and a short key in the own chain', True, {'cert': bundle(OWN, CA.copy(issuer=OWN, key='rsa512', digest='sha1'))}),
            ('own leaf for encipherment', True,
             {'cert': bundle(OWN.copy(key='rsa2048').add(key_usage('encipher'))), 'key': key_pem('rsa2048')}),
            ('own leaf with a negative serial number', False, {'cert': bundle(OWN.copy(serial=-1))}),
            ('CA with a negative serial number', False, {'ca': bundle(CA, CA.copy(serial=-1))}),
            ('CA as TRUSTED CERTIFICATE', True, {'ca': pem('TRUSTED CERTIFICATE', CA.der)}),
            ('CA with trust settings', False, {'ca': pem('TRUSTED CERTIFICATE', CA.der + seq())}),
            ('CA commented out', False, {'ca': b'#' + bundle(CA)}),
            ('one long line', True, each(9999)), ('short lines', True, each(7)), ('spaces in base64', True, each(64, b'\nM', b'\nM \t')),
            ('headers', True, each(64, b'-----\n', b'-----\nComment: a\n\n'))]
        contexts = [self.context(OWN, is_1_2=is_1_2) for is_1_2 in (False, True)]
        for program in PROGRAMS:
            for label, works, files in cases:
                with self.subTest(label, program=program), self.server(program, peers=0, **files) as cluster:
                    has_started = self.starts(cluster)
                    self.assertEqual([has_started and responds(cluster.client_ports['m0'], one) for one in contexts], [works, works])
        print(f'{len(cases)} sets of files')


if __name__ == '__main__':
    if not all(map(os.path.exists, PROGRAMS[1:])):
        print(f'SKIP: {PROGRAMS[1]} is not installed')
        sys.exit(77)
    unittest.main(argv=sys.argv[:1], verbosity=2)
