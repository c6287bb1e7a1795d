#!/usr/bin/python3
"""The job queue as real processes with mutual TLS, driven by grpcio, curl, etcdctl and the tool.

usage: queue_test.py QUEUED QUEUED_VERSION_2 LOCKSTEP [TEST...]

QUEUE_TEST_MEGABYTES sets the size of the state that a new member receives.
"""
import importlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from typing import Any

import grpc
from google.protobuf.wrappers_pb2 import StringValue

from property_tests import ROOT
from property_tests.support.certificates import Authority
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import etcdctl_error, retry_etcdctl
from property_tests.support.forms import slow
from property_tests.support.member import environment, wait_until

QUEUED, QUEUED_2, LOCKSTEP = sys.argv[1:4]
with tempfile.TemporaryDirectory() as generated:
    subprocess.run(['protoc', '-I', ROOT / 'apps/examples/queue', '--python_out', generated, 'jobs.proto'], check=True)
    sys.path.insert(0, generated)
    jobs = importlib.import_module('jobs_pb2')


def run(*command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, capture_output=True, text=True, timeout=300, check=False, env=environment())


class QueueTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)
        authority = Authority(os.path.join(self.folder, 'pki'))
        self.ca = authority.path('crt')
        self.certificates = {name: authority.issue(name) for name in ('server', 'admin', 'worker')}
        self.channels: dict[tuple[int, str], grpc.Channel] = {}

    def tearDown(self) -> None:
        for channel in self.channels.values():
            channel.close()

    def prepare(self, size: int, *flags: str, program: str = QUEUED) -> Cluster:
        certificate, key = self.certificates['server']
        tls = [flag for side in ('--', '--peer-') for flag in (f'{side}cert-file={certificate}', f'{side}key-file={key}',
                                                               f'{side}trusted-ca-file={self.ca}', f'{side}client-cert-auth')]
        self.cluster = Cluster(program, tempfile.mkdtemp(dir=self.folder), size, flags=[*tls, '--admin-names=admin', *flags],
                               schemes=('https', 'https'))
        self.addCleanup(self.cluster.__exit__)
        return self.cluster

    def start(self, *names: str) -> None:
        for name in names or self.cluster.names:
            self.cluster.start(name)
        for name in names or self.cluster.names:
            self.wait_until_ready(name)

    def wait_until_ready(self, name: str) -> None:
        def is_ready() -> bool:
            self.assertNotIn(name, self.cluster.dead(), self.cluster.last_words(name))
            return self.curl(name, '/readyz', '--max-time', '2') == 'ok\n'
        wait_until(is_ready, f'{name} to be ready')

    def tls_flags(self, user: str = 'admin') -> list[str]:
        return ['--cacert', self.ca, '--cert', self.certificates[user][0], '--key', self.certificates[user][1]]

    def curl(self, name: str, path: str, *arguments: str, user: str = 'worker') -> str:
        return run('curl', '-s', '--noproxy', '*', *self.tls_flags(user), *arguments, self.cluster.client_url(name) + path).stdout

    def post(self, name: str, path: str, body: object, *headers: str, user: str = 'worker') -> Any:
        arguments = [word for header in headers for word in ('-H', header)]
        return json.loads(self.curl(name, path, '-d', json.dumps(body), *arguments, user=user))

    def metric(self, name: str, metric: str) -> float:
        return sum(float(line.split()[-1]) for line in self.curl(name, '/metrics').splitlines() if line.startswith(metric))

    def leader(self) -> str:
        return str(wait_until(lambda: [name for name in self.cluster.pids() if self.metric(name, 'etcd_server_is_leader')], 'a leader')[0])

    def change_members(self, name: str, *arguments: str) -> None:
        """The cluster refuses a change until its members have been connected for five seconds."""
        retry_etcdctl(self.cluster.client_url(name), *self.tls_flags(), 'member', *arguments)

    def method(self, name: str, path: str, response: Any, user: str = 'worker') -> Any:
        key = (self.cluster.processes[name].pid, user)
        if key not in self.channels:
            files = (self.ca, *reversed(self.certificates[user]))
            credentials = grpc.ssl_channel_credentials(*(Path(file).read_bytes() for file in files))
            address = f'127.0.0.1:{self.cluster.client_ports[name]}'
            self.channels[key] = grpc.secure_channel(address, credentials, [('grpc.enable_http_proxy', 0)])
        return self.channels[key].unary_unary(path, lambda request: request.SerializeToString(), response.FromString)

    def call(self, name: str, method: str, session: tuple[str, int] | None = None, user: str = 'worker', **fields: Any) -> Any:
        """Returns a future."""
        metadata = [('lockstep-session', session[0]), ('lockstep-sequence', str(session[1]))] if session else []
        stub = self.method(name, f'/jobs.Queue/{method}', getattr(jobs, method + 'Response'), user)
        return stub.future(getattr(jobs, method + 'Request')(**fields), metadata=metadata, timeout=120)

    def open_session(self, name: str) -> str:
        return str(self.method(name, '/lockstep.Sessions/Open', StringValue)(StringValue()).value)

    def size(self, name: str) -> tuple[int, int]:
        size = self.call(name, 'Size').result()
        return size.ready, size.taken

    def test_waiting_takes_and_retries_when_the_leader_is_killed(self) -> None:
        self.prepare(3)
        self.start()
        leader = self.leader()
        first, second = (name for name in self.cluster.names if name != leader)
        session, producer = self.open_session(leader), self.open_session(leader)
        on_leader = self.call(leader, 'Take', (session, 1))
        on_follower = self.call(first, 'Take', visibility_timeout_ms=600_000)
        wait_until(lambda: all(self.metric(name, 'lockstep_service_waiting_calls') for name in (leader, first)), 'the takes to wait')
        self.cluster.kill(leader)
        self.assertEqual(on_leader.exception().code(), grpc.StatusCode.UNAVAILABLE)

        # The put is sent while there is no leader, and then again through another member and through curl.
        job = self.call(second, 'Put', (producer, 1), body='a').result()
        self.assertEqual((on_follower.result().id, on_follower.result().body), (job.id, 'a'))
        self.assertEqual(self.call(first, 'Put', (producer, 1), body='a').result().id, job.id)
        again = self.post(first, '/jobs.Queue/Put', {'body': 'a'}, f'Lockstep-Session: {producer}', 'Lockstep-Sequence: 1')
        self.assertEqual(again, {'id': str(job.id)})
        self.assertEqual(self.size(second), (0, 1))
        self.assertIn('did not open it', self.call(first, 'Put', (producer, 1), user='admin', body='a').exception().details())

        retried = self.call(second, 'Take', (session, 1), visibility_timeout_ms=300)
        self.post(first, '/jobs.Queue/Put', {'body': 'b'})
        self.assertEqual((retried.result().body, retried.result().attempt), ('b', 1))
        returned = self.post(first, '/jobs.Queue/Take', {})
        self.assertEqual((returned['body'], returned['attempt']), ('b', 2))
        self.assertEqual(self.call(first, 'Ack', id=retried.result().id, attempt=1).exception().code(), grpc.StatusCode.FAILED_PRECONDITION)
        self.assertEqual(self.post(first, '/jobs.Queue/Ack', {'id': returned['id'], 'attempt': 2}), {})

        self.start(leader)
        doctor = run(LOCKSTEP, 'doctor', *self.tls_flags(), *map(self.cluster.client_url, self.cluster.names))
        self.assertIn('jobs.Queue', doctor.stdout, doctor.stderr)

    def test_bad_requests_and_clients(self) -> None:
        self.prepare(1)
        self.start()
        self.assertIn('bodyy', self.post('m0', '/jobs.Queue/Put', {'bodyy': 'a'})['message'])
        self.assertEqual(json.loads(self.curl('m0', '/jobs.Queue/Put', '-d', '{"body":'))['code'], 3)
        self.assertEqual(self.post('m0', '/jobs.Queue/Pop', {})['code'], 5)
        self.assertEqual(self.post('m0', '/jobs.Queue/Ack', {'id': 7}), {'code': 5, 'message': 'there is no job 7'})
        self.assertEqual(json.loads(self.curl('m0', '/jobs.Queue/Take', '-d', '', '-H', 'grpc-timeout: 50m'))['code'], 4)
        without_certificate = run('curl', '-s', '--noproxy', '*', '--cacert', self.ca, self.cluster.client_url('m0') + '/livez')
        self.assertNotEqual(without_certificate.returncode, 0)
        member = {'peerURLs': ['https://127.0.0.1:1'], 'isLearner': True}
        self.assertIn('permission denied', self.post('m0', '/v3/cluster/member/add', member)['message'])
        backup = os.path.join(self.folder, 'backup')
        refused = etcdctl_error(self.cluster.client_url('m0'), *self.tls_flags('worker'), 'snapshot', 'save', backup)
        self.assertIn('permission denied', refused)
        self.assertIn('member', self.post('m0', '/v3/cluster/member/add', member, user='admin'))

        large = 'é' * 50_000  # a worker converts it, in both directions
        self.curl('m0', '/jobs.Queue/Put', '-d', json.dumps({'body': large}, ensure_ascii=False))
        self.assertEqual(self.post('m0', '/jobs.Queue/Take', {})['body'], large)
        self.assertEqual(self.size('m0'), (0, 1))

    def restore(self, backup: str, size: int) -> None:
        cluster = self.prepare(size)
        peers = ','.join(f'{name}={cluster.peer_url(name)}' for name in cluster.names)
        for name in cluster.names:
            done = run(LOCKSTEP, 'snapshot', 'restore', backup, '--name', name, '--data-dir', os.path.join(cluster.directory, name),
                       '--initial-cluster', peers, '--initial-advertise-peer-urls', cluster.peer_url(name))
            self.assertEqual(done.returncode, 0, done.stderr)
        self.start()

    @slow
    def test_backup_and_restore_then_a_fourth_member_and_a_wiped_one(self) -> None:
        self.prepare(1)
        self.start()
        count = 4 * int(os.environ.get('QUEUE_TEST_MEGABYTES', '4'))
        for _ in range(count // 4):
            for put in [self.call('m0', 'Put', body='x' * (256 << 10)) for _ in range(4)]:
                put.result()
        backup = os.path.join(self.folder, 'backup')
        saved = run(LOCKSTEP, 'snapshot', 'save', backup, '--endpoints', self.cluster.client_url('m0'), *self.tls_flags())
        self.assertEqual(saved.returncode, 0, saved.stderr)
        self.cluster.kill('m0')

        # A restored cluster has no log from before its backup, so a new member needs a snapshot.
        self.restore(backup, 3)
        self.cluster.expect('m3')
        self.change_members('m0', 'add', 'm3', '--peer-urls', self.cluster.peer_url('m3'))
        began = time.monotonic()
        self.cluster.join('m3')
        self.wait_until_ready('m3')
        print(f'joined by a snapshot of {os.path.getsize(backup) >> 20} MiB in {time.monotonic() - began:.1f} s', file=sys.stderr)
        self.assertEqual(self.metric('m3', 'etcd_network_snapshot_receive_success'), 1)
        self.assertEqual(self.size('m3'), (count, 0))

        wiped = self.post('m1', '/v3/maintenance/status', {})['header']['member_id']
        self.cluster.kill('m1')
        shutil.rmtree(os.path.join(self.cluster.directory, 'm1'))
        self.cluster.join('m1')
        self.assertEqual(self.cluster.processes['m1'].wait(60), 1)
        self.assertIn('already been bootstrapped', self.cluster.last_words('m1'))
        self.change_members('m0', 'remove', f'{int(wiped):x}')
        self.change_members('m0', 'add', 'm1', '--peer-urls', self.cluster.peer_url('m1'))
        self.start('m1')
        self.assertEqual(len(self.call('m1', 'Take').result().body), 256 << 10)
        self.assertEqual(self.size('m3'), (count - 1, 1))

    def test_a_backup_of_the_first_release_has_its_rows_timers_and_sessions(self) -> None:
        """traces/formats/README.md describes the file."""
        self.restore(str(ROOT / 'traces/formats/service-backup-v1.bin'), 1)
        self.assertEqual(run(LOCKSTEP, 'snapshot', 'release', '--endpoints', self.cluster.admin_endpoint('m0')).returncode, 0)
        self.assertEqual(self.call('m0', 'Put', ('517fd3018fecb794', 1), body='second').result().id, 4)
        takes = [self.call('m0', 'Take').result() for _ in range(2)]
        self.assertEqual(sorted((take.body, take.attempt) for take in takes), [('first', 2), ('second', 1)])
        self.assertEqual(self.size('m0'), (0, 2))

    @slow
    def test_a_rolling_upgrade_adds_a_method(self) -> None:
        self.prepare(3)
        self.start()
        self.cluster.program = QUEUED_2
        for number, name in enumerate(self.cluster.names):
            self.call(name, 'Put', body=name).result()
            self.assertIn(self.post('m0', '/jobs.Queue/Peek', {})['code'], (5, 12))
            self.cluster.processes[name].terminate()
            self.assertEqual(self.cluster.processes[name].wait(60), -signal.SIGTERM)
            self.start(name)
            self.assertEqual(self.size(name), (number + 1, 0))
        self.assertEqual(self.post('m0', '/jobs.Queue/Peek', {})['code'], 12)
        finalized = run(LOCKSTEP, 'upgrade', 'finalize', '--endpoints', self.cluster.admin_endpoint('m1'))
        self.assertEqual(finalized.returncode, 0, finalized.stderr)
        wait_until(lambda: self.post('m0', '/jobs.Queue/Peek', {}).get('body') == 'm0', 'the new method')
        self.cluster.kill('m0')
        self.cluster.program = QUEUED
        self.cluster.start('m0')
        self.assertEqual(self.cluster.processes['m0'].wait(60), 1)
        self.assertIn('has version 2 of jobs.Queue, but this build has only version 1', self.cluster.last_words('m0'))

    @slow
    def test_a_crash_is_replayed_from_a_renewed_recording(self) -> None:
        self.prepare(3, '--flight-recorder-bytes=4MiB', '--flight-recorder-renew', '--flight-recorder-renew-interval=0s', program=QUEUED_2)
        self.start()
        while self.metric('m0', 'lockstep_flight_recorder_renewals_total') == 0:
            self.curl('m0', '/version', '-d', 'x' * 100_000)
        self.call('m1', 'Put', (self.open_session('m0'), 1), body='a').result()
        self.assertEqual(self.post('m0', '/jobs.Queue/Peek', {})['body'], 'a')
        self.call('m0', 'Take').result()
        self.curl('m0', '/jobs.Queue/Peek', '-d', '')
        self.assertEqual(self.cluster.processes['m0'].wait(60), -signal.SIGABRT)
        replay = run(QUEUED_2, 'replay', os.path.join(self.cluster.directory, 'm0'))
        self.assertEqual(replay.returncode, 0, replay.stdout + replay.stderr)
        self.assertRegex(replay.stdout, 'the same signal, turn [0-9]+: SIGABRT')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[4:])
