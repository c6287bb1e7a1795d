"""What the tests of lockstepd's archive share. Each takes LOCKSTEPD and LOCKSTEP as its first arguments."""
import base64
import json
import shutil
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path
from typing import Any

from property_tests.process.archive.archive_rig import Archiver, ServiceCluster, command
from property_tests.process.service.rig import OPENER
from property_tests.support.member import Member

LOCKSTEPD, LOCKSTEP = sys.argv[1:3]


def call(url: str, path: str, **request: object) -> Any:
    with OPENER.open(urllib.request.Request(f'{url}/v3/{path}', json.dumps(request).encode()), timeout=30) as response:
        return json.load(response)


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def state_of(url: str) -> dict[str, Any]:
    hashed = call(url, 'maintenance/hashkv')
    users = {name: call(url, 'auth/user/get', name=name).get('roles') for name in call(url, 'auth/user/list').get('users', [])}
    return {'revision': hashed['header']['revision'], 'hash': hashed.get('hash'), 'compacted': hashed['compact_revision'], 'users': users,
            'leases': sorted(lease['ID'] for lease in call(url, 'lease/leases').get('leases', []))}


class ArchiveCase(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.archive = self.folder / 'archive'
        self.backup = self.folder / 'backup.db'

    def start(self, size: int, *flags: str) -> ServiceCluster:
        flags = ('--enable-log-api', '--heartbeat-interval=50', '--election-timeout=500', '--bcrypt-cost=4', *flags)
        cluster: ServiceCluster = self.enterContext(ServiceCluster(LOCKSTEPD, str(self.folder), size, flags=flags))
        cluster.wait_until_ready()
        return cluster

    def follow(self, endpoints: str, *flags: str) -> Archiver:
        archiver = self.enterContext(Archiver(LOCKSTEP, self.archive, endpoints, *flags))
        archiver.catch_up()
        return archiver

    def restore(self, *flags: object, code: int = 0) -> str:
        self.backup.unlink(missing_ok=True)
        output = command(LOCKSTEP, 'archive', 'restore', self.archive, '--output', self.backup, *flags, code=code)
        self.assertEqual([path.name for path in self.folder.glob('backup.db*')], ['backup.db'] if code == 0 else [])
        return output

    def restored_state(self, *flags: object) -> dict[str, Any]:
        self.restore(*flags)
        directory = self.folder / 'restored'
        shutil.rmtree(directory, ignore_errors=True)
        command(LOCKSTEP, 'snapshot', 'restore', self.backup, '--data-dir', directory)
        with Member(LOCKSTEPD, str(directory)) as member:
            return state_of(member.client_url)
