#!/usr/bin/python3
"""The steps of docs/replace-etcd/standby.md, with real processes.

usage: standby_test.py LOCKSTEPD LOCKSTEP SOURCE [TEST...]

SOURCE is lockstepd, or etcd 3.5 or later with etcdutl beside it.
"""
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import etcd3.etcdrpc as rpc
import grpc

from property_tests import ROOT
from property_tests.support.certificates import Authority
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import etcdctl, leader_of, retry_etcdctl, start_etcdctl, start_watch
from property_tests.support.forms import only_if, slow
from property_tests.support.member import ServerProcess, environment, free_port, metric, wait_until

LOCKSTEPD, LOCKSTEP, SOURCE = (os.path.abspath(path) for path in sys.argv[1:4])
ETCDUTL = LOCKSTEP if SOURCE == LOCKSTEPD else os.path.join(os.path.dirname(SOURCE), 'etcdutl')
SOURCE_VERSION = subprocess.run([SOURCE, '--version'], stdout=subprocess.PIPE, text=True, check=True).stdout
MANUAL = str(ROOT / 'docs/replace-etcd/standby.md')


def run(*command: str) -> 'subprocess.CompletedProcess[str]':
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=200, check=False, env=environment())


def contents(endpoints: str, *flags: str) -> tuple[int, Any]:
    response = json.loads(etcdctl(endpoints, 'get', '', '--prefix', '--consistency=s', '-w', 'json', *flags))
    return response['header']['revision'], response.get('kvs')


class GrpcProxy:
    """Forwards calls to the endpoints in turn, and notes each method. It holds the calls of the method `held` until `fail` is set."""

    def __init__(self, endpoints: str, held: str = '') -> None:
        self.methods: list[str] = []
        self.held = held
        self.fail = threading.Event()
        self.channels = [grpc.insecure_channel(endpoint) for endpoint in endpoints.split(',')]
        self.server = grpc.server(ThreadPoolExecutor(16), handlers=[self])
        self.endpoint = f'127.0.0.1:{self.server.add_insecure_port("127.0.0.1:0")}'
        self.server.start()

    def service(self, details: Any) -> Any:
        def forward(requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
            self.methods.append(details.method.rpartition('/')[2])
            if details.method.endswith('/' + self.held):
                self.fail.wait()
                context.abort(grpc.StatusCode.UNAVAILABLE, 'the call has failed')
            try:
                yield from self.channels[len(self.methods) % len(self.channels)].stream_stream(details.method)(requests)
            except grpc.RpcError as error:
                context.abort(error.code(), error.details())
        return grpc.stream_stream_rpc_method_handler(forward)

    def close(self) -> None:
        self.fail.set()
        self.server.stop(0).wait()
        for channel in self.channels:
            channel.close()


class StandbyTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def start(self, program: str, size: int, *flags: str, **more: Any) -> Cluster:
        cluster = Cluster(program, tempfile.mkdtemp(dir=self.folder), size, flags=flags, **more)
        self.enterContext(cluster)
        cluster.wait_until_ready()
        return cluster

    def start_standby(self, *flags: str, size: int = 1) -> None:
        self.standby = self.start(LOCKSTEPD, size, '--standby-source', self.source.endpoints, '--standby-check-interval=1s', *flags)
        self.url = self.standby.client_url('m0')

    def start_both(self, size: int = 1) -> None:
        self.source = self.start(SOURCE, 1)
        for key in 'abca':
            self.at_source('put', key, 'old')
        self.at_source('del', 'c')
        self.start_standby(size=size)
        self.wait_until_verified()

    def at_source(self, *arguments: str) -> str:
        return etcdctl(self.source.endpoints, *arguments)

    def wait_until_verified(self, *flags: str) -> int:
        revision = int(json.loads(self.at_source('get', 'none', '-w', 'json', *flags))['header']['revision'])
        wait_until(lambda: metric(self.url, 'lockstep_standby_verified_revision') == revision, 'equal hashes',
                   details=lambda: self.standby.last_words('m0'))
        return revision

    def kill_source(self) -> str:
        return 'kill -9 ' + ' '.join(map(str, self.source.pids().values()))

    def promote(self, code: int, text: str, *flags: str) -> None:
        done = run(LOCKSTEP, 'promote', self.url, *flags)
        self.assertEqual(done.returncode, code, done.stdout)
        self.assertIn(text, done.stdout)

    def wait_for_finding(self, cause: str, text: str = '') -> None:
        def is_found() -> bool:
            findings = json.loads(run(LOCKSTEP, 'doctor', self.url, '--json').stdout)['findings']
            return any(one['cause'] == cause and text in one['seen'] for one in findings)
        wait_until(is_found, f'{cause}: {text}')

    def restore_member(self, name: str, backup: str, *flags: str) -> None:
        directory = os.path.join(self.source.directory, name)
        shutil.rmtree(directory)
        peers = ','.join(f'{one}={self.source.peer_url(one)}' for one in self.source.names)
        done = run(ETCDUTL, 'snapshot', 'restore', backup, '--data-dir', directory, '--name', name, '--initial-cluster', peers,
                   '--initial-cluster-token=test', '--initial-advertise-peer-urls', self.source.peer_url(name), *flags)
        self.assertEqual(done.returncode, 0, done.stdout)
        self.source.start(name)

    def restore_source(self, backup: str, *flags: str) -> None:
        """It keeps its cluster ID."""
        self.source.kill('m0')
        self.restore_member('m0', backup, *flags)
        retry_etcdctl(self.source.endpoints, 'get', 'a')

    def test_it_follows_through_a_leader_change_and_is_promoted(self) -> None:
        self.start_both(size=3)
        for refused in (('put', 'a', 'b'), ('get', 'a'), ('lease', 'grant', '5'), ('compact', '2'), ('role', 'add', 'r'), ('lock', 'l')):
            self.assertRaisesRegex(AssertionError, 'this cluster is a standby', etcdctl, self.url, *refused)
        leader = leader_of(self.standby)
        self.standby.kill(leader)
        self.url = self.standby.client_url(next(name for name in self.standby.names if name != leader))
        with start_watch(self.url, 'b', '--rev=1') as events:
            self.assertEqual(events.take(3), ['PUT', 'b', 'old'])
            lease = self.at_source('lease', 'grant', '777').split()[1]
            self.at_source('put', 'b', 'leased', '--lease', lease)
            self.assertEqual(events.take(3), ['PUT', 'b', 'leased'])
            self.at_source('compact', '5')
            wait_until(lambda: metric(self.url, 'etcd_debugging_mvcc_compact_revision') == 5, 'the compaction')
            self.wait_for_finding('standby', 'the hashes were equal at revision 7')
            before = contents(self.source.endpoints)
            self.promote(0, 'Promoted at revision 7', '--exec', self.kill_source())
            self.assertEqual(contents(self.url), before)
            self.assertIn('granted with TTL(777s)', etcdctl(self.url, 'lease', 'timetolive', lease))
            etcdctl(self.url, 'lease', 'revoke', lease)
            self.assertEqual(events.take(2), ['DELETE', 'b'])
        self.promote(0, 'Promoted at revision 7')
        self.promote(1, 'already promoted', '--abort')
        self.source.kill('m0')
        self.source.start('m0')
        retry_etcdctl(self.source.endpoints, 'get', 'a')
        self.assertRaisesRegex(AssertionError, 'corrupt', self.at_source, 'put', 'a', 'b')

    @slow
    def test_a_lock_survives_while_the_standby_takes_over_the_port(self) -> None:
        self.source = self.start(SOURCE, 1)
        old, own = self.source.client_url('m0'), f'http://127.0.0.1:{free_port()}'
        self.start_standby('--listen-client-urls', old, '--advertise-client-urls', old, '--standby-listen-urls', own)
        self.url = own
        with start_etcdctl(old, 'lock', 'mutex', '--ttl=10') as holder:
            key = holder.take(1)[0]
            self.wait_until_verified()
            self.assertNotIn('two-clusters', run(LOCKSTEP, 'doctor', own, '--json').stdout)
            self.promote(0, 'Promoted', '--exec', self.kill_source())
            wait_until(lambda: metric(old, 'etcd_debugging_lease_renewed_total') > 0, "the holder's renewal")
            with start_etcdctl(old, 'lock', 'mutex') as waiter:
                wait_until(lambda: len(contents(old)[1]) == 2, 'the second client to queue')
                self.assertIn(key, etcdctl(old, 'get', key))
                self.assertTrue(waiter.is_silent())
                self.assertEqual(holder.interrupt(), 0)
                self.assertRegex(waiter.take(1)[0], '^mutex/')

    def test_it_takes_a_new_snapshot_after_the_source_has_compacted(self) -> None:
        self.start_both()
        self.standby.kill('m0')
        for change in (('del', 'b'), ('put', 'a', 'new'), ('put', 'a', 'newer'), ('put', 'c', 'new'), ('compact', '10', '--physical')):
            self.at_source(*change)
        self.standby.start('m0')
        self.wait_until_verified()
        self.assertEqual(contents(self.url), contents(self.source.endpoints))

    @slow
    def test_a_revision_may_be_larger_than_a_response_or_an_entry(self) -> None:
        self.start_both()
        with grpc.insecure_channel(self.source.endpoints) as channel:
            for batch in range(10):
                puts = [rpc.RequestOp(request_put=rpc.PutRequest(key=b'%010000d' % (100 * batch + number))) for number in range(100)]
                rpc.KVStub(channel).Txn(rpc.TxnRequest(success=puts), timeout=60)
        self.assertEqual(self.at_source('del', '0', '--prefix'), '1000\n')
        self.wait_until_verified()
        self.assertEqual(self.standby.count_logged('downloads a snapshot'), 1)

    def test_a_failed_promotion_lifts_the_fence_and_a_killed_one_keeps_it(self) -> None:
        self.start_both()
        self.promote(1, 'the command of --exec failed', '--exec', 'false')
        self.at_source('put', 'a', 'after an abort')
        self.promote(-9, 'The source is fenced', '--exec', 'kill -9 $PPID')
        self.assertRaisesRegex(AssertionError, 'corrupt', self.at_source, 'put', 'a', 'b')
        self.wait_for_finding('promotion-unfinished')
        self.promote(0, 'the source is not fenced', '--abort')
        self.at_source('put', 'a', 'after --abort')
        self.promote(1, 'the promotion was aborted', '--exec', f'etcdctl --endpoints {self.source.endpoints} role add late')
        self.promote(1, 'alarm was disarmed', '--exec', f'etcdctl --endpoints {self.source.endpoints} alarm disarm')
        self.promote(-9, 'The source is fenced', '--exec', 'kill -9 $PPID')
        self.source.kill('m0')
        self.promote(0, 'Promoted at revision 8')
        self.assertEqual(etcdctl(self.url, 'role', 'list'), 'late\n')

    @slow
    def test_only_one_of_two_standbys_is_promoted(self) -> None:
        self.start_both()
        self.promote(0, 'Promoted', '--no-wait')
        self.start_standby()
        self.wait_until_verified()
        self.promote(1, 'another standby', '--no-wait')
        self.assertRaisesRegex(AssertionError, 'corrupt', self.at_source, 'put', 'a', 'b')

    @slow
    def test_a_forced_promotion_restarts_the_watchers(self) -> None:
        self.start_both()
        before = contents(self.source.endpoints)[1]
        self.source.kill('m0')
        self.wait_for_finding('standby-lagging', 'refused')
        self.promote(1, 'if the source is gone, use --force')
        with start_watch(self.url, 'b', '--rev=1') as events:
            events.take(3)
            self.promote(0, "the source's data up to revision 6", '--force')
            self.assertIn('compacted', events.take(1)[0])
        self.standby.kill('m0')
        self.standby.start('m0')
        retry_etcdctl(self.url, 'get', 'a')
        self.assertEqual(contents(self.url), (1_000_000_006, before))

    @slow
    def test_it_stops_when_the_source_is_restored(self) -> None:
        self.start_both()
        backup = os.path.join(self.folder, 'backup.db')
        self.at_source('snapshot', 'save', backup)
        for flags, evidence in ((('--bump-revision=1000', '--mark-compacted'), 'Raft index'), ((), 'revision went back')):
            self.at_source('put', 'a', 'after the backup')
            self.wait_until_verified()
            before = contents(self.url)
            self.restore_source(backup, *flags)
            self.wait_for_finding('standby-stopped', evidence)
            self.promote(1, 'the source was restored or replaced')
            self.assertEqual(contents(self.url), before)
            self.start_standby()  # a new one follows the restored source
            self.wait_until_verified()

    def test_a_slow_hash_is_not_accompanied_by_reads_and_a_failed_one_is_not_repeated(self) -> None:
        proxy = GrpcProxy(self.start(SOURCE, 1).endpoints, held='HashKV')
        self.addCleanup(proxy.close)
        self.start(LOCKSTEPD, 1, '--standby-source', proxy.endpoint, '--standby-check-interval=1h')
        wait_until(lambda: 'HashKV' in proxy.methods and proxy.methods[-3:] == ['MemberList'] * 3, 'heartbeats that read no key')
        proxy.methods.clear()
        proxy.fail.set()
        wait_until(lambda: 'AuthStatus' in proxy.methods or 'HashKV' in proxy.methods, 'the next comparison')
        self.assertNotIn('HashKV', proxy.methods)

    @slow
    def test_it_does_not_follow_another_cluster(self) -> None:
        self.start_both()
        self.standby.kill('m0')
        self.standby.flags += ['--standby-source', self.start(SOURCE, 1).endpoints]
        self.standby.start('m0')
        self.wait_for_finding('standby-lagging', 'but this standby follows cluster')

    @slow
    def test_it_does_not_follow_a_new_cluster_with_the_same_ids(self) -> None:
        self.start_both()
        before = contents(self.url)
        for write_count, is_compacted in ((50, False), (150, True)):  # the standby needs a watch, and then a snapshot
            self.standby.kill('m0')
            self.source.kill('m0')
            shutil.rmtree(os.path.join(self.source.directory, 'm0'))
            self.source.start('m0')
            self.source.wait_until_ready()
            with grpc.insecure_channel(self.source.endpoints) as channel:
                # The new cluster overtakes the old one, in its revision and in the lead of its Raft index.
                for number in range(write_count):
                    rpc.KVStub(channel).Put(rpc.PutRequest(key=b'%d' % number, value=b'%d' % write_count), timeout=60)
                    rpc.KVStub(channel).DeleteRange(rpc.DeleteRangeRequest(key=b'none'), timeout=60)
            if is_compacted:
                self.at_source('compact', str(write_count))
            self.standby.start('m0')
            self.wait_for_finding('standby-stopped', 'are not those that the standby has copied')
            self.assertEqual(contents(self.url), before)
            self.start_standby()
            self.wait_until_verified()
            before = contents(self.url)

    def test_a_standby_with_the_ids_and_urls_of_its_source_is_promoted(self) -> None:
        own = f'http://127.0.0.1:{free_port()}'
        self.source = self.start(SOURCE, 1, '--advertise-client-urls', own)
        peer = self.source.peer_url('m0')
        self.at_source('put', 'a', 'b')
        self.start_standby('--listen-client-urls', own, '--initial-advertise-peer-urls', peer, f'--initial-cluster=m0={peer}')
        self.url = own
        self.wait_until_verified()
        self.promote(0, 'Promoted', '--exec', self.kill_source())

    @slow
    def test_a_suspended_source_is_alive(self) -> None:
        self.start_both()
        self.source.pause('m0')
        promote = self.enterContext(ServerProcess([LOCKSTEP, 'promote', self.url, '--force'], os.path.join(self.folder, 'promote.log')))
        self.standby.processes['m0'].wait_for_log('standby waits for a member of its source')
        self.source.kill('m0')
        self.assertEqual(promote.wait(60), 0)

    @slow
    def test_it_refuses_a_balancer_of_calls(self) -> None:
        self.source = self.start(SOURCE, 3)
        proxy = GrpcProxy(self.source.endpoints)
        self.addCleanup(proxy.close)
        self.url = self.start(LOCKSTEPD, 1, '--standby-source', proxy.endpoint).client_url('m0')
        self.wait_for_finding('standby-lagging', "name the members' own addresses")

    @only_if(SOURCE != LOCKSTEPD)  # Lockstep members find a divergence themselves
    def test_a_diverged_member_is_neither_copied_nor_promoted(self) -> None:
        # The members advertise a closed port, so a standby reaches only those that it is given.
        self.source = self.start(SOURCE, 3, f'--advertise-client-urls=http://127.0.0.1:{free_port()}')
        backups = {}
        for value in ('wrong', 'right'):
            single = self.start(LOCKSTEPD, 1)
            etcdctl(single.endpoints, 'put', 'a', value)
            backups[value] = os.path.join(self.folder, value + '.db')
            etcdctl(single.endpoints, 'snapshot', 'save', backups[value])
        for name in self.source.names:
            self.source.kill(name)
        for name in self.source.names:
            self.restore_member(name, backups['wrong' if name == 'm0' else 'right'])
        self.source.wait_until_ready()
        self.start_standby()
        self.wait_until_verified()
        self.assertEqual(etcdctl(self.url, 'get', 'a', '--consistency=s'), 'a\nright\n')

        self.start_standby('--standby-source', self.source.client_url('m0'))
        self.wait_until_verified()
        self.standby.kill('m0')
        self.standby.flags += ['--standby-source', self.source.endpoints]
        self.standby.start('m0')
        self.standby.wait_until_ready()
        self.promote(1, 'source', '--no-wait')
        self.assertEqual(self.standby.count_logged('standby fences its source'), 0)

    def test_a_deletion_at_the_compacted_revision_is_not_lost(self) -> None:
        self.start_both()
        self.standby.kill('m0')
        etcdctl(self.source.endpoints, 'txn', stdin='\ndel b\nput c new\n\n\n')
        self.at_source('compact', '7', '--physical')
        self.standby.start('m0')
        self.wait_until_verified()
        self.assertEqual(contents(self.url), contents(self.source.endpoints))

    @only_if(SOURCE != LOCKSTEPD)
    @unittest.skipUnless('etcd Version: 3.5.' in SOURCE_VERSION, 'needs etcd 3.5, for later releases keep their alarms apart')
    def test_a_nospace_alarm_does_not_replace_the_fence(self) -> None:
        self.start_both()
        self.promote(1, 'the command of --exec failed', '--exec', 'false')
        self.assertEqual(self.at_source('alarm', 'list'), '')
        self.promote(0, 'disarm none of its alarms', '--no-wait')
        with grpc.insecure_channel(self.source.endpoints) as channel:
            for action in (rpc.AlarmRequest.ACTIVATE, rpc.AlarmRequest.DEACTIVATE):
                rpc.MaintenanceStub(channel).Alarm(rpc.AlarmRequest(action=action, memberID=1, alarm=rpc.NOSPACE), timeout=60)
                self.assertRaisesRegex(AssertionError, 'corrupt', self.at_source, 'del', 'a')

    @unittest.skipUnless(shutil.which('haproxy'), 'needs haproxy')
    def test_clients_of_the_manuals_proxy_return_to_the_source(self) -> None:
        self.source = self.start(SOURCE, 1)
        behind, front = f'127.0.0.1:{free_port()}', f'127.0.0.1:{free_port()}'
        self.start_standby('--standby-source', behind)
        with open(MANUAL, encoding='utf-8') as manual:
            config = re.findall(r'^ +listen etcd\n(?: +\S.*\n)+', manual.read(), re.MULTILINE)[0]
        for old, new in (('10.0.0.100:2379', front), ('10.0.0.1:2379', self.source.endpoints), ('10.0.1.1:2379', self.standby.endpoints)):
            config = config.replace(old, new)
        # The standby reaches its source through a second proxy, which accepts connections even after the source has stopped.
        config += f'listen source\n  bind {behind}\n  retries 0\n  server old {self.source.endpoints}\n'
        path = os.path.join(self.folder, 'haproxy.cfg')
        with open(path, 'w', encoding='utf-8') as file:
            file.write(config)
        self.enterContext(ServerProcess(['haproxy', '-db', '-n', '100', '-f', path], os.path.join(self.folder, 'haproxy.log')))
        self.wait_until_verified()
        client = rpc.KVStub(self.enterContext(grpc.insecure_channel(front)))

        def put() -> str:
            try:
                client.Put(rpc.PutRequest(key=b'a'), timeout=5)
            except grpc.RpcError as error:
                return str(error.details())
            return 'ok'
        self.source.kill('m0')
        wait_until(lambda: 'standby' in put(), 'the client to reach the standby')
        self.source.start('m0')
        wait_until(lambda: put() == 'ok', 'the client to return to the source')
        self.wait_until_verified()
        self.promote(0, 'Promoted', '--exec', self.kill_source())
        wait_until(lambda: put() == 'ok', 'the client to reach the promoted cluster')

    def test_a_cluster_with_data_does_not_become_a_standby(self) -> None:
        cluster = self.start(LOCKSTEPD, 1)
        self.url = cluster.client_url('m0')
        etcdctl(self.url, 'put', 'a', 'b')
        self.promote(1, 'this cluster is not a standby')
        cluster.kill('m0')
        done = run(*cluster.command('m0'), '--standby-source', f'127.0.0.1:{free_port()}')
        self.assertEqual(done.returncode, 1)
        self.assertIn('cannot become a standby', done.stdout)

    @slow
    def test_tls_and_users(self) -> None:
        authority = Authority(self.folder)
        ca, (certificate, key) = authority.path('crt'), authority.issue('member')
        self.source = self.start(SOURCE, 1, '--cert-file', certificate, '--key-file', key, '--trusted-ca-file', ca, '--bcrypt-cost=4',
                                 schemes=('https', 'http'))
        tls = ('--cacert', ca, '--cert', certificate, '--key', key)
        for change in (('user', 'add', 'root:secret'), ('user', 'grant-role', 'root', 'root'), ('put', 'a', 'b'), ('auth', 'enable')):
            self.at_source(*tls, *change)
        own = f'http://127.0.0.1:{free_port()}'
        self.start_standby(*(flag.replace('--', '--standby-') for flag in tls), '--standby-listen-urls', own)
        self.url = own
        self.wait_for_finding('standby-lagging', '--standby-user')
        self.assertRaisesRegex(AssertionError, 'has not copied its source', contents, own)
        self.standby.kill('m0')
        self.standby.flags += ['--standby-user=root', '--standby-password=secret']
        self.standby.start('m0')
        self.wait_until_verified(*tls, '--user=root:secret')
        self.assertRaisesRegex(AssertionError, 'user name is empty', contents, own)
        for command in (('role', 'add', 'r'), ('role', 'grant-permission', 'r', 'readwrite', 'a'), ('user', 'add', 'app:word'),
                        ('user', 'grant-role', 'app', 'r')):
            self.at_source(*tls, '--user=root:secret', *command)
        retry_etcdctl(own, '--user=app:word', 'get', 'a', '--consistency=s')
        self.assertRaises(ConnectionRefusedError, socket.create_connection, ('127.0.0.1', self.standby.client_ports['m0']))
        self.promote(1, 'permission denied', '--user=app:word')
        self.promote(0, 'Promoted', '--user=root:secret', '--exec', self.kill_source())
        etcdctl(self.standby.endpoints, '--user=app:word', 'put', 'a', 'c')
        self.assertRaisesRegex(AssertionError, 'permission denied', etcdctl, self.standby.endpoints, '--user=app:word', 'put', 'b', 'c')


if __name__ == '__main__':
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]], verbosity=2)
