#!/usr/bin/python3
"""Three members of the first released version are upgraded one by one, under writes. One goes back before the last has followed.
What that version has left on a full disk goes on.

usage: upgrade_test.py SOURCE LOCKSTEPD

The old program is built from the history of the git repository SOURCE. Without that history the tests are left out.
"""
import base64
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import ClassVar

from property_tests.compat.upgrade.releases import Writer, build_released
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import leader_of, run_etcdctl
from property_tests.support.member import Member, environment, wait_until
from property_tests.support.mounts import IN_NAMESPACE, enter_namespace, fill, mounted

SOURCE, LOCKSTEPD = (Path(argument).resolve() for argument in sys.argv[1:3])
RELEASED = '1778173'
PATIENCE = 60.0
NOT_CAPABLE = 'PreconditionFailedError'  # what python3-etcd3 makes of `etcdserver: not capable`


def unmount(disk: Path) -> None:
    """A lazy unmount: processes that still use the disk keep it."""
    subprocess.run(['umount', '-l', disk], check=False)


def put_until_refused(port: int, value_bytes: int) -> None:
    """Each value once."""
    code = ('import etcd3, os\n'
            f'client = etcd3.client(port={port}, timeout=10)\n'
            'try:\n'
            f'    for number in range(10 ** 9): client.put(str(number), os.urandom({value_bytes}))\n'
            'except Exception as error: print(repr(error))\n')
    subprocess.run([sys.executable, '-c', code], capture_output=True, env=environment(), check=True)


class UpgradeTest(unittest.TestCase):
    """With real processes of both versions."""
    folder: ClassVar[Path]
    released: ClassVar[Path]

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, cls.folder, ignore_errors=True)
        cls.released = build_released(SOURCE, RELEASED, cls.folder)

    def test_one_by_one_and_one_goes_back(self) -> None:
        """No write fails for good, no member ends, and what is new is refused until all members know it."""
        data = self.folder / 'data'
        data.mkdir()
        with Cluster(str(self.released), str(data), 3, flags=['--log-level=debug']) as cluster:
            for name in cluster.names:
                self.wait_until_served(cluster, name)
            writer = Writer(cluster.endpoints)
            self.addCleanup(writer.stop)
            for name, program, is_mixed in (('m0', LOCKSTEPD, True), ('m1', LOCKSTEPD, True), ('m0', self.released, True),
                                            ('m0', LOCKSTEPD, True), ('m2', LOCKSTEPD, False)):
                self.run_program(cluster, name, program)
                if is_mixed:
                    self.wait_for_level_poll(cluster)
                    self.assertIn(NOT_CAPABLE, self.activate(cluster, 'm1' if program == self.released else name))
                self.assertEqual(cluster.dead(), [])
            writer.stop()
            self.assertGreater(len(writer.acknowledged), 20)

            def activate_if_capable() -> list[str]:
                said = self.activate(cluster, 'm2')
                return [] if NOT_CAPABLE in said else [said.strip()]

            self.assertEqual(wait_until(activate_if_capable, 'the new feature level', interval=0.5), ['1 activated'])
            for name in cluster.names:
                self.assertEqual(self.numbers(cluster, name) & set(writer.acknowledged), set(writer.acknowledged))
            self.enable_authentication(cluster)

            # What the versions have made of the same log is the same.
            cluster.wait_for_log('compared state hashes', times=2)
            self.assertNotIn('alarm', run_etcdctl(cluster.endpoints, '--user', 'root:secret', 'alarm', 'list').stdout)

            # From now on the old version refuses these files, and says so at once, whatever a downgrade says. It leaves them as they are.
            self.begin_downgrade(cluster)
            cluster.processes['m0'].send_signal(signal.SIGTERM)
            cluster.processes['m0'].wait(PATIENCE)
            cluster.program = str(self.released)
            cluster.start('m0')
            self.assertNotEqual(cluster.processes['m0'].wait(PATIENCE), 0)
            cluster.program = str(LOCKSTEPD)
            cluster.start('m0')
            wait_until(lambda: run_etcdctl(cluster.client_url('m0'), '--user', 'root:secret', 'get', 'n1').returncode == 0, 'm0 to serve',
                       details=lambda: cluster.last_words('m0'))

    def wait_for_level_poll(self, cluster: Cluster) -> None:
        """Until the leader has had the chance to raise the feature level. A leader of the released version never does."""
        line = '"path":"/lockstep.etcd.Peers/Level"'
        before = cluster.count_logged(line)
        wait_until(lambda: cluster.count_logged(line) >= before + 2 or cluster.processes[leader_of(cluster)].args[0] == str(self.released),
                   'the leader to poll the feature levels')

    def begin_downgrade(self, cluster: Cluster) -> None:
        """As `etcdctl downgrade enable 3.6` does, which Debian's etcdctl does not know."""
        code = ('import grpc, sys\n'
                f"channel = grpc.insecure_channel('127.0.0.1:{cluster.client_ports['m1']}')\n"
                'def ask(path, request, **more): return channel.unary_unary(path)(request, timeout=10, **more)\n'
                "login = ask('/etcdserverpb.Auth/Authenticate', b'\\x0a\\x04root\\x12\\x06secret')\n"
                "token = login[login.rindex(b'\\x12') + 2:].decode()\n"
                "answer = ask('/etcdserverpb.Maintenance/Downgrade', b'\\x08\\x01\\x12\\x033.6', metadata=[('token', token)])\n"
                'print(answer[-3:].decode())\n')
        said = subprocess.run([sys.executable, '-c', code], capture_output=True, text=True, env=environment(), check=False)
        self.assertEqual(said.stdout.strip(), '3.7', said.stderr)

    def test_a_disk_that_it_has_filled(self) -> None:
        """To the last byte: the member starts, a compaction makes room, and writes are taken again."""
        if IN_NAMESPACE not in os.environ:
            self.skipTest('this machine allows no mount namespace')
        for megabytes in (80, 83, 88):  # the log and the store share them in different ways
            with self.subTest(megabytes=megabytes):
                disk = Path(mounted(str(self.folder / f'disk{megabytes}'), megabytes << 20))
                self.addCleanup(unmount, disk)
                old = Member(str(self.released), str(disk / 'data')).start()
                put_until_refused(old.client_port, 100_000)
                old.kill()
                fill(str(disk / 'stranger'))
                self.make_room(str(disk / 'data'))

    def make_room(self, data: str) -> None:
        """All keys go."""
        with Member(str(LOCKSTEPD), data) as member:
            deleted = run_etcdctl(member.client_url, 'del', '', '--prefix', '-w', 'json')
            self.assertEqual(deleted.returncode, 0, deleted.stderr)
            revision = str(json.loads(deleted.stdout)['header']['revision'])
            compacted = run_etcdctl(member.client_url, '--command-timeout=60s', 'compact', revision, '--physical', timeout=120)
            self.assertEqual(compacted.returncode, 0, compacted.stderr)
            wait_until(lambda: run_etcdctl(member.client_url, 'put', 'again', 'x').returncode == 0, 'a write',
                       details=lambda: ''.join(member.lines))

    def enable_authentication(self, cluster: Cluster) -> None:
        """On the keys that the old version wrote."""
        for arguments in (('alarm', 'disarm'), ('user', 'add', 'root:secret'), ('user', 'grant-role', 'root', 'root'), ('auth', 'enable')):
            done = run_etcdctl(cluster.endpoints, *arguments)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn('user name is empty', run_etcdctl(cluster.endpoints, 'get', 'n1').stderr)
        self.assertIn('x', run_etcdctl(cluster.endpoints, '--user', 'root:secret', 'get', 'n1').stdout)

    def wait_until_served(self, cluster: Cluster, name: str) -> None:
        """By this very member."""
        wait_until(lambda: run_etcdctl(cluster.client_url(name), 'get', 'x').returncode == 0, f'{name} to serve',
                   details=lambda: cluster.last_words(name))

    def run_program(self, cluster: Cluster, name: str, program: Path) -> None:
        """Stops the member in good order, and starts it again as another version."""
        cluster.processes[name].send_signal(signal.SIGTERM)
        self.assertIn(cluster.processes[name].wait(PATIENCE), (0, -signal.SIGTERM), cluster.last_words(name))
        cluster.program = str(program)
        cluster.start(name)
        self.wait_until_served(cluster, name)

    def activate(self, cluster: Cluster, name: str) -> str:
        """What the member says to a call that is new, whether it is taken or not. etcdctl can only deactivate, so python3-etcd3 asks."""
        code = ('import etcd3, sys\n'
                f"client = etcd3.client(port={cluster.client_ports[name]}, timeout=5)\n"
                'try: print(len(client.create_alarm()), "activated")\n'
                'except Exception as error: print(repr(error))\n')
        return subprocess.run([sys.executable, '-c', code], capture_output=True, text=True, env=environment(), check=True).stdout

    def numbers(self, cluster: Cluster, name: str) -> set[int]:
        """The writer's keys, as this member has them."""
        said = run_etcdctl(f'127.0.0.1:{cluster.client_ports[name]}', 'get', '--prefix', 'n', '--keys-only', '-w', 'json')
        self.assertEqual(said.returncode, 0, said.stderr)
        return {int(base64.b64decode(kv['key'])[1:]) for kv in json.loads(said.stdout)['kvs']}


if __name__ == '__main__':
    enter_namespace()
    unittest.main(argv=sys.argv[:1], verbosity=2)
