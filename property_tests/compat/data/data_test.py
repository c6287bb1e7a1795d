#!/usr/bin/python3
"""Today's programs open the data directories and backups that the releases wrote (traces/released/README.md).

usage: data_test.py DATA LOCKSTEPD LOCKSTEP QUEUED COUNTERD ORDERSD
"""
import json
import lzma
import subprocess
import sys
import tarfile
import tempfile
import threading
import unittest
import urllib.request
from pathlib import Path
from typing import Any

from apps.examples.orders.demo import Payments
from property_tests.support.etcdctl import etcdctl
from property_tests.support.member import Member, ServerProcess, wait_until
from property_tests.support.mounts import fill, mounted
from property_tests.support.nameserver import enter_network

DATA, LOCKSTEPD, LOCKSTEP, QUEUED, COUNTERD, ORDERSD = (Path(path).resolve() for path in sys.argv[1:])
# The client ports of a, b and c. Each peer port is one higher, and is stored in the data.
ETCD_PORTS = (31379, 32379, 33379)
QUEUE_PORTS = (30179, 30279, 30379)
ORDERS_PORT = 30479
COUNTER_PORT = 30579
WITHOUT_LINEAGE = ('1778173', 'a10446b', 'bbeee1ff')
ROOT_USER = ('--user', 'root:root')
TIMEOUT_SECONDS = 60
FULL_DISK_BYTES = 256 << 20


class ReleasedData(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start_member(self, program: Path, name: str, suffix: str, port: int, *flags: str) -> Any:
        client, peer = f'http://127.0.0.1:{port}', f'http://127.0.0.1:{port + 1}'
        return self.enterContext(ServerProcess([
            program, '--name', name, '--data-dir', self.folder / f'{name}.{suffix}', '--listen-client-urls', client,
            '--advertise-client-urls', client, '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, *flags]))

    def finalize(self, directory: str) -> None:
        """A service of a release before 0.6.0 serves only its administrator until then."""
        def succeeds() -> bool:
            return subprocess.run([LOCKSTEP, 'upgrade', 'finalize', '--endpoints', self.folder / directory], check=False).returncode == 0
        wait_until(succeeds, 'the finalization', interval=0.5)

    def start_cluster(self, program: Path, release: Path, suffix: str, ports: tuple[int, ...], fills_disk: bool = False) -> None:
        with tarfile.open(release / 'three-members.tar.xz') as archive:
            archive.extractall(self.folder)
        if fills_disk:
            fill(str(self.folder / 'other data'))
        members = [self.start_member(program, name, suffix, port) for name, port in zip('abc', ports)]
        if program != LOCKSTEPD:
            self.finalize(f'a.{suffix}')
        for member in members:
            member.wait_for_log()
        if release.relative_to(DATA).parts[0] in WITHOUT_LINEAGE:
            for member in members:
                member.wait_for_log("adopted the cluster's lineage")

    def restore(self, program: Path, backup: Path) -> Any:
        """Returns a running member with the state of the backup."""
        (self.folder / 'backup').write_bytes(lzma.decompress(backup.read_bytes()))
        member = Member(str(program), str(self.folder / 'restored'))
        peer = f'http://127.0.0.1:{member.peer_port}'
        subprocess.run([LOCKSTEP, 'snapshot', 'restore', self.folder / 'backup', '--data-dir', member.data_directory, '--name', member.name,
                        '--initial-cluster', f'{member.name}={peer}', '--initial-advertise-peer-urls', peer], check=True)
        return self.enterContext(member)

    def check_keys(self, endpoint: str, release: Path, user: tuple[str, ...]) -> int:
        """Returns the revision."""
        expected = json.loads(lzma.decompress((release / 'expected.json.xz').read_bytes()))
        found = json.loads(etcdctl(endpoint, *user, 'get', '', '--prefix', '-w', 'json'))
        self.assertEqual(found['header']['revision'], expected['revision'])
        self.assertEqual(found['kvs'], expected['kvs'])
        lease = (release / 'lease').read_text(encoding='ascii').strip()
        self.assertRegex(etcdctl(endpoint, *user, 'lease', 'timetolive', '--keys', lease), r'TTL\(360000s\).*attached keys\(\[.+\]\)')
        return int(expected['revision'])

    def check_etcd(self, commit: str, expected_hash: int, user: tuple[str, ...] = ()) -> None:
        release = DATA / commit
        self.start_cluster(LOCKSTEPD, release, 'etcd', ETCD_PORTS)
        endpoints = [f'127.0.0.1:{port}' for port in ETCD_PORTS]
        if (release / 'backup.db.xz').exists():
            endpoints.append(self.restore(LOCKSTEPD, release / 'backup.db.xz').client_url)
        for endpoint in endpoints:
            revision = self.check_keys(endpoint, release, user)
            [hashed] = json.loads(etcdctl(endpoint, *user, 'endpoint', 'hashkv', f'--rev={revision}', '-w', 'json'))
            self.assertEqual(hashed['HashKV']['hash'], expected_hash, endpoint)
        etcdctl(endpoints[0], *user, 'put', 'after', 'the upgrade')

    def test_the_first_release(self) -> None:
        self.check_etcd('1778173', 246941534)

    def test_the_first_release_on_a_full_disk(self) -> None:
        """The members start without a free byte, serve the keys, and accept a deletion."""
        release = DATA / '1778173'
        self.folder = Path(mounted(str(self.folder / 'disk'), FULL_DISK_BYTES))
        self.addCleanup(lambda: subprocess.run(['umount', self.folder], check=True))
        self.start_cluster(LOCKSTEPD, release, 'etcd', ETCD_PORTS, fills_disk=True)
        endpoint = f'127.0.0.1:{ETCD_PORTS[0]}'
        self.check_keys(endpoint, release, ())
        etcdctl(endpoint, 'del', '', '--prefix')

    def test_the_second_release(self) -> None:
        self.check_etcd('a10446b', 3474472009, ROOT_USER)

    def test_the_third_release(self) -> None:
        self.check_etcd('bbeee1ff', 1603649190, ROOT_USER)

    def test_the_fourth_release(self) -> None:
        self.check_etcd('d22e892d', 733208883, ROOT_USER)

    def test_the_fifth_release(self) -> None:
        self.check_etcd('c1a1efbd', 1458813270, ROOT_USER)

    def test_the_sixth_release(self) -> None:
        self.check_etcd('2f2f7b1f', 1922911293, ROOT_USER)

    def check_queue(self, release: Path) -> None:
        self.start_cluster(QUEUED, release, 'queue', QUEUE_PORTS)
        restored = self.restore(QUEUED, release / 'backup.xz')
        for url in (*(f'http://127.0.0.1:{port}' for port in QUEUE_PORTS), restored.client_url):
            with urllib.request.urlopen(f'{url}/jobs.Queue/Size', b'{}', timeout=TIMEOUT_SECONDS) as response:
                self.assertEqual(json.load(response), json.loads((release / 'size.json').read_bytes()), url)

    def test_a_service_of_the_third_release(self) -> None:
        self.check_queue(DATA / 'bbeee1ff/queue')

    def test_a_service_of_the_fourth_release(self) -> None:
        self.check_queue(DATA / 'd22e892d/queue')

    def test_a_service_of_the_fifth_release(self) -> None:
        self.check_queue(DATA / 'c1a1efbd/queue')

    def test_a_service_of_the_sixth_release(self) -> None:
        self.check_queue(DATA / '2f2f7b1f/queue')

    def check_idempotency_keys(self, commit: str) -> None:
        with tarfile.open(DATA / commit / 'counter/member.tar.xz') as archive:
            archive.extractall(self.folder)
        member = self.start_member(COUNTERD, 'a', 'counter', COUNTER_PORT, '--key-lifetime=1000h')
        self.finalize('a.counter')
        member.wait_for_log()

        def call(method: str, headers: dict[str, str]) -> int:
            request = urllib.request.Request(f'http://127.0.0.1:{COUNTER_PORT}/counter.Counters/{method}', b'{"name": "visits"}', headers)
            with urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS) as response:
                return int(json.load(response)['value'])

        # The release has used twenty keys. Their retries get the stored responses, and only the next key increments the counter.
        self.assertEqual(call('Get', {}), 20)
        numbers = [*range(20, 0, -1), 21]
        self.assertEqual([call('Increment', {'Idempotency-Key': f'key-{number}'}) for number in numbers], numbers)
        self.assertEqual(call('Get', {}), 21)

    def test_idempotency_keys_of_the_fifth_release(self) -> None:
        self.check_idempotency_keys('c1a1efbd')

    def test_idempotency_keys_of_the_sixth_release(self) -> None:
        self.check_idempotency_keys('2f2f7b1f')

    def check_orders(self, commit: str) -> None:
        if not ORDERSD.exists():
            self.skipTest(f'{ORDERSD.name} is not installed')
        with tarfile.open(DATA / commit / 'orders/member-and-archive.tar.xz') as archive:
            archive.extractall(self.folder)
        rows = [json.loads(line) for line in (self.folder / 'rows.json').read_bytes().splitlines()]
        subprocess.run([ORDERSD, 'archive', 'restore', 'archive', '--latest', '--output', 'backup'], cwd=self.folder, check=True)
        for source in ('a.orders', 'backup'):
            dumped = subprocess.check_output([ORDERSD, 'dump', source], cwd=self.folder)
            self.assertEqual([json.loads(line) for line in dumped.splitlines()], rows, source)

        payments = self.enterContext(Payments(0))
        threading.Thread(target=payments.serve_forever, daemon=True).start()
        self.addCleanup(payments.shutdown)
        member = self.start_member(ORDERSD, 'a', 'orders', ORDERS_PORT, f'--payment-url=http://127.0.0.1:{payments.server_port}/',
                                   f'--jwt-key-file={self.folder / "jwt.key"}', '--jwt-sign-method=HS256')
        self.finalize('a.orders')
        undelivered = {row['value']['delivery_key'] for row in rows if row['table'] == 'charges'}
        self.assertEqual(len(undelivered), 10)
        wait_until(lambda: set(payments.statuses) == undelivered, 'the delivery of each charge with its key', details=member.output)

    def test_an_archive_and_an_outbox_of_the_fourth_release(self) -> None:
        self.check_orders('d22e892d')

    def test_an_archive_and_an_outbox_of_the_fifth_release(self) -> None:
        self.check_orders('c1a1efbd')

    def test_an_archive_and_an_outbox_of_the_sixth_release(self) -> None:
        self.check_orders('2f2f7b1f')


if __name__ == '__main__':
    if not enter_network():
        print('SKIP: this machine allows no network namespace, which the stored peer ports need')
        sys.exit(77)
    unittest.main(argv=sys.argv[:1], verbosity=2)
