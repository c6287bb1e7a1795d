#!/usr/bin/python3
"""`lockstep doctor` at clusters that are ill, each in one way: it names the cause first.

usage: doctor_test.py LOCKSTEP SERVER [few]

With `few` only the quick ones. SERVER is lockstepd or etcd.
"""
import json
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
from collections.abc import Callable
from typing import Any

import etcd3.etcdrpc as rpc
import grpc

from property_tests.support.certificates import Authority
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import etcdctl, retry_etcdctl, wait_for
from property_tests.support.forms import only_if
from property_tests.support.member import environment, free_port, retry, wait_until
from property_tests.support.mounts import IN_NAMESPACE, enter_namespace, mounted

LOCKSTEP, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
IS_SHORT = 'few' in sys.argv[3:]
IS_ETCD = 'lockstepd' not in os.path.basename(SERVER)
PATIENCE = 60
QUOTA = 16 << 20
VALUE_PAGES_BYTES = 26 << 12  # what a value of 100000 bytes takes
# Generous: the machine may be busy with other tests.
TIMES = ('--dial-timeout', '5s', '--command-timeout', '20s')


class Limited(Cluster):
    """Its members may open few files."""

    def command(self, name: str) -> list[str]:
        return ['prlimit', '--nofile=200:200', *super().command(name)]


def doctor(*arguments: str) -> 'subprocess.CompletedProcess[str]':
    return subprocess.run([LOCKSTEP, 'doctor', *arguments], capture_output=True, text=True, timeout=PATIENCE, check=False)


class DoctorTest(unittest.TestCase):
    """With a cluster of its own."""

    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)

    def start(self, size: int, *flags: str, kind: type[Cluster] = Cluster, **more: Any) -> Cluster:
        cluster = kind(SERVER, self.folder, size, flags=('--quota-backend-bytes', str(QUOTA), *flags), **more)
        self.addCleanup(cluster.__exit__)
        cluster.__enter__()
        return cluster

    def start_ready(self, size: int, *flags: str, **more: Any) -> Cluster:
        cluster = self.start(size, *flags, **more)
        cluster.wait_until_ready()
        wait_for(cluster)
        return cluster

    def findings(self, endpoints: str, *flags: str) -> list[dict[str, Any]]:
        """What is wrong, without advice. The exit code fits."""
        done = doctor(endpoints, '--json', *TIMES, *flags)
        self.assertEqual(done.stderr, '')
        report = json.loads(done.stdout)
        wrong = [one for one in report['findings'] if one['severity'] != 'advice']
        self.assertEqual(done.returncode, 1 if wrong else 0, done.stdout)
        self.assertEqual(report['verdict'], wrong[0]['severity'] if wrong else 'healthy')
        return wrong

    def first(self, endpoints: str, *flags: str) -> tuple[str, list[str]]:
        """The first cause in the report, and the members that it names."""
        wrong = self.findings(endpoints, *flags)
        self.assertTrue(wrong, 'nothing was found')
        return wrong[0]['cause'], sorted(wrong[0]['members'])

    def wait_for_findings(self, condition: Callable[[list[dict[str, Any]]], Any], what: str, *arguments: str) -> list[dict[str, Any]]:
        """Runs the doctor with these arguments until its findings meet the condition, and returns them."""
        wrong: list[dict[str, Any]] = []

        def holds() -> object:
            wrong[:] = self.findings(*arguments)
            return condition(wrong)

        wait_until(holds, what, interval=0.2, details=lambda: wrong)
        return wrong

    def wait_for_first(self, endpoints: str, cause: str) -> list[str]:
        """The members that `cause` names, once it is the first in the report. Until then the report may also be empty."""
        return sorted(self.wait_for_findings(lambda wrong: wrong and wrong[0]['cause'] == cause, cause, endpoints)[0]['members'])

    def one(self, cluster: Cluster, name: str = 'm0') -> str:
        return f'127.0.0.1:{cluster.client_ports[name]}'

    def fill(self, cluster: Cluster, share: float) -> None:
        """Writes about so much of the quota, or until nothing more is taken; returns when the member says so."""
        with grpc.insecure_channel(self.one(cluster)) as channel:
            keys, maintenance = rpc.KVStub(channel), rpc.MaintenanceStub(channel)
            try:
                for number in range(int(share * QUOTA / VALUE_PAGES_BYTES)):
                    keys.Put(rpc.PutRequest(key=b'%d' % number, value=b'v' * 100_000), timeout=PATIENCE)
            except grpc.RpcError as error:
                self.assertIn('database space exceeded', error.details())
            wait_until(lambda: maintenance.Status(rpc.StatusRequest(), timeout=PATIENCE).dbSize >= 0.81 * QUOTA, 'a large database')


class Quick(DoctorTest):
    """A few incidents, what it takes, and what it leaves behind."""

    def test_a_healthy_cluster_then_a_dead_member_then_no_majority(self) -> None:
        cluster = self.start_ready(3)
        self.wait_for_findings(lambda wrong: not wrong, 'a healthy cluster', self.one(cluster))  # the last one may still be on its way
        said = doctor(self.one(cluster), *TIMES)
        self.assertRegex(said.stdout, r'\Ahealthy: 3 members, the leader is m\d\n')
        self.assertNotIn('\x1b', said.stdout)
        for name in ('m1', 'm2'):
            self.assertIn(self.one(cluster, name), said.stdout)
        cluster.kill('m2')
        self.assertEqual(self.first(self.one(cluster)), ('member-silent', ['m2']))
        cluster.kill('m1')
        # Also when most of those that were named are dead.
        self.assertEqual(self.first(cluster.endpoints), ('no-quorum', ['m1', 'm2']))
        cluster.kill('m0')
        self.assertEqual(self.first('--endpoints=' + self.one(cluster)), ('nobody-answers', []))

    def test_a_bundle_has_no_secrets_and_takes_no_place(self) -> None:
        cluster = self.start_ready(1, '--initial-cluster-token', 'planted-token')
        etcdctl(self.one(cluster), 'put', 'planted-key', 'planted-value')
        for command in (['user', 'add', 'root:planted-password'], ['user', 'grant-role', 'root', 'root'], ['auth', 'enable']):
            etcdctl(self.one(cluster), *command)
        user = ('--user', 'root:planted-password')
        etcdctl(self.one(cluster), *user, 'get', 'planted-key')
        file = os.path.join(self.folder, 'bundle.tar.gz')
        done = doctor(self.one(cluster), *TIMES, *user, '--bundle', file)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(os.stat(file).st_mode & 0o777, 0o600)
        with tarfile.open(file) as bundle:
            names = bundle.getnames()
            texts = {name: self.text_in(bundle, name) for name in names}
        self.assertEqual([name.rpartition('/')[2] for name in names], ['report.txt', 'report.json', 'metrics.txt', 'flags.txt'])
        self.assertIn('etcd_server_has_leader 1\n', texts[names[2]])
        self.assertIn(f'--quota-backend-bytes={QUOTA}\n', texts[names[3]])
        self.assertEqual(json.loads(texts['report.json'])['verdict'], 'healthy')
        for text in (*texts.values(), done.stdout):
            self.assertNotIn('planted', text)
        before = os.stat(file).st_mtime_ns, os.path.getsize(file)
        again = doctor(self.one(cluster), '--bundle', file)
        self.assertEqual((again.returncode, again.stdout), (2, ''))
        self.assertIn('the file already exists', again.stderr)
        self.assertEqual((os.stat(file).st_mtime_ns, os.path.getsize(file)), before)

    def text_in(self, bundle: tarfile.TarFile, name: str) -> str:
        file = bundle.extractfile(name)
        assert file is not None
        with file:
            return file.read().decode()

    def test_a_wrong_command_line(self) -> None:
        here = f'127.0.0.1:{free_port()}'
        missing = os.path.join(self.folder, 'missing')
        cases: list[tuple[list[str], str]] = [
            ([], 'name a member'), (['nowhere'], 'an endpoint must be HOST:PORT, not `nowhere`'),
            ([here, '--cert', 'x'], '--cert and --key must be given together'), ([here, '--user', 'ann'], 'a user and a password'),
            ([here, '--dial-timeout', 'soon'], 'takes a time such as 2s'), ([here, '--what'], 'unknown flag: --what'),
            ([here, '--bundle', missing], 'ends with .tar.gz'), ([here, '--cacert', missing], missing)]
        for arguments, says in cases:
            done = doctor(*arguments)
            self.assertEqual((done.returncode, done.stdout), (2, ''), arguments)
            self.assertIn(says, done.stderr)
        self.assertEqual(os.listdir(self.folder), [])
        self.assertIn('Exit codes: 0', doctor('--help').stdout)


class Incidents(DoctorTest):
    """The others."""

    def test_the_store_is_full(self) -> None:
        cluster = self.start_ready(1)
        self.fill(cluster, 2)
        self.assertEqual(self.first(self.one(cluster)), ('no-space', ['m0']))
        for command in self.findings(self.one(cluster))[0]['commands']:  # as they are printed
            subprocess.run(command, shell=True, check=True, capture_output=True, timeout=PATIENCE, env=environment(ETCDCTL_API='3'))

    def test_the_store_is_nearly_full(self) -> None:
        cluster = self.start_ready(3)
        self.fill(cluster, 0.88)
        self.assertEqual(self.first(self.one(cluster))[0], 'quota-nearly-full')

    def test_a_member_is_stopped(self) -> None:
        cluster = self.start_ready(3)
        cluster.pause('m1')
        wrong = self.findings(self.one(cluster))
        self.assertEqual((wrong[0]['cause'], wrong[0]['members']), ('member-silent', ['m1']))
        self.assertIn('accepts connections but does not respond', wrong[0]['seen'])

    def test_a_member_is_cut_off_from_the_others(self) -> None:
        cluster = self.start_ready(3, is_proxied=True)
        assert cluster.proxy is not None
        for name in ('m0', 'm1'):
            cluster.proxy.cut(name, 'm2')
        self.wait_for_findings(lambda wrong: [(one['cause'], one['members']) for one in wrong] == [('cut-off', ['m2'])],
                               'm2 to notice', self.one(cluster))

    def secure(self, days: tuple[int, int]) -> Cluster:
        self.authority = Authority(os.path.join(self.folder, 'pki'))
        certificate, key = self.authority.issue('server', days=days)
        return self.start(1, '--cert-file', certificate, '--key-file', key, schemes=('https', 'http'))

    def wait_for_listener(self, cluster: Cluster) -> list[dict[str, Any]]:
        """The findings, once a member responds or refuses the connection."""
        return self.wait_for_findings(lambda wrong: not wrong or wrong[0]['cause'] not in ('nobody-answers', 'no-leader'), 'the listener',
                                      'https://' + self.one(cluster), '--cacert', self.authority.path('crt'))

    def test_a_certificate_ends_soon(self) -> None:
        wrong = self.wait_for_listener(self.secure((-300, 5)))
        self.assertEqual((wrong[0]['cause'], wrong[0]['members']), ('certificate-ends', ['m0']))
        self.assertRegex(wrong[0]['what'], 'expires in [45] days')

    def test_a_certificate_has_ended(self) -> None:
        self.assertEqual(self.wait_for_listener(self.secure((-300, -1)))[0]['cause'], 'certificate-ended')

    def test_a_learner_is_forgotten(self) -> None:
        cluster = self.start_ready(1)
        cluster.expect('m1')
        retry_etcdctl(self.one(cluster), 'member', 'add', 'm1', '--learner', '--peer-urls=' + cluster.peer_url('m1'))
        self.assertEqual(self.first(self.one(cluster))[0], 'never-started')
        cluster.join('m1')
        # A learner that responds but has not caught up yet is no finding.
        self.assertEqual(self.wait_for_first(self.one(cluster), 'learner-waits'), ['m1'])

    def test_there_are_two_voters(self) -> None:
        cluster = self.start_ready(2)
        self.wait_for_first(self.one(cluster), 'two-voters')  # the other one may still be on its way

    def test_a_member_is_corrupt(self) -> None:
        cluster = self.start_ready(3)
        with grpc.insecure_channel(self.one(cluster)) as channel:
            maintenance = rpc.MaintenanceStub(channel)
            member = maintenance.Status(rpc.StatusRequest(), timeout=PATIENCE).header.member_id
            request = rpc.AlarmRequest(action=rpc.AlarmRequest.ACTIVATE, memberID=member, alarm=rpc.CORRUPT)
            retry(lambda: maintenance.Alarm(request, timeout=PATIENCE), 'the alarm', grpc.RpcError)
        self.assertEqual(self.first(self.one(cluster)), ('corrupt', ['m0']))

    def test_a_member_may_open_few_files(self) -> None:
        cluster = self.start_ready(1, kind=Limited)
        self.assertEqual(self.first(self.one(cluster)), ('few-descriptors', ['m0']))

    @only_if(not IS_ETCD)  # etcd does not report its free disk space
    @unittest.skipIf(IN_NAMESPACE not in os.environ, 'this machine allows no mount namespace')
    def test_a_disk_is_nearly_full(self) -> None:
        self.folder = mounted(os.path.join(self.folder, 'disk'), 300 << 20)
        self.addCleanup(os.system, f'umount -l {self.folder}')
        cluster = self.start_ready(1)
        self.assertEqual(self.first(self.one(cluster)), ('disk-nearly-full', ['m0']))


if __name__ == '__main__':
    if not IS_ETCD and not IS_SHORT:
        enter_namespace()
    unittest.main(argv=sys.argv[:1], defaultTest=['Quick'] if IS_SHORT else None, verbosity=2)
