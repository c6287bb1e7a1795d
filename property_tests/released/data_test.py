#!/usr/bin/python3
"""Today's programs open the data directories and backups that the releases wrote (traces/released/README.md).

usage: data_test.py DATA LOCKSTEPD LOCKSTEP QUEUED
"""
import json
import lzma
import subprocess
import sys
import tarfile
import tempfile
import unittest
import urllib.request
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / 'interop'))
from etcdctl import etcdctl  # noqa: E402
from member import Member, ServerProcess  # noqa: E402
from nameserver import enter_network  # noqa: E402

DATA, LOCKSTEPD, LOCKSTEP, QUEUED = (Path(path).resolve() for path in sys.argv[1:])
# The client ports of a, b and c. Each peer port is one higher, and is stored in the data.
ETCD_PORTS = (31379, 32379, 33379)
QUEUE_PORTS = (30179, 30279, 30379)
ROOT_USER = ('--user', 'root:root')
TIMEOUT_SECONDS = 60


class ReleasedData(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start_cluster(self, program: Path, release: Path, suffix: str, ports: tuple[int, ...]) -> None:
        with tarfile.open(release / 'three-members.tar.xz') as archive:
            archive.extractall(self.folder)
        members = []
        for name, port in zip('abc', ports):
            client, peer = f'http://127.0.0.1:{port}', f'http://127.0.0.1:{port + 1}'
            members.append(self.enterContext(ServerProcess([
                program, '--name', name, '--data-dir', self.folder / f'{name}.{suffix}', '--listen-client-urls', client,
                '--advertise-client-urls', client, '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer])))
        for member in members:
            member.wait_for_log()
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

    def test_the_second_release(self) -> None:
        self.check_etcd('a10446b', 3474472009, ROOT_USER)

    def test_the_third_release(self) -> None:
        self.check_etcd('bbeee1ff', 1603649190, ROOT_USER)

    def test_a_service_of_the_third_release(self) -> None:
        release = DATA / 'bbeee1ff/queue'
        self.start_cluster(QUEUED, release, 'queue', QUEUE_PORTS)
        restored = self.restore(QUEUED, release / 'backup.xz')
        for url in (*(f'http://127.0.0.1:{port}' for port in QUEUE_PORTS), restored.client_url):
            with urllib.request.urlopen(f'{url}/jobs.Queue/Size', b'{}', timeout=TIMEOUT_SECONDS) as response:
                self.assertEqual(json.load(response), json.loads((release / 'size.json').read_bytes()), url)


if __name__ == '__main__':
    if not enter_network():
        print('SKIP: the stored peer ports need a network namespace, which cannot be created here')
        sys.exit(77)
    unittest.main(argv=sys.argv[:1])
