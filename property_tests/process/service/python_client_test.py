#!/usr/bin/python3
"""The Python client against real members. python_install_test.py installs it, and runs this file.

usage: python_client_test.py FEATURESD ORDERSD [TEST...]
"""
import importlib
import math
import re
import shutil
import sys
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from importlib.machinery import PathFinder
from pathlib import Path
from typing import Any
from unittest import mock

from grpc import StatusCode
from lockstep_client import Client, Error, _stream_reader

from apps.examples.orders.demo import Payments, make_token
from property_tests import ROOT
from property_tests.process.service.rig import ServiceCluster, messages_of, run, wait_until
from property_tests.support.certificates import Authority
from property_tests.support.forms import slow
from property_tests.support.member import Member

FEATURESD, ORDERSD = sys.argv[1:3]
Row: Any = messages_of(ROOT / 'core/service/testing/features.proto').Row
TIMEOUT = 60


class PythonClientTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, size: int, *flags: str, program: str = FEATURESD) -> ServiceCluster:
        self.cluster = ServiceCluster(program, self.folder, size, flags=['--election-timeout=500', '--heartbeat-interval=50', *flags])
        self.addCleanup(self.cluster.__exit__)
        self.cluster.start_all()
        return self.cluster

    def client(self, first: str = 'm0') -> Any:
        names = sorted(self.cluster.names, key=lambda name: bool(name != first))
        return self.enterContext(Client('features.Rows', [self.cluster.client_url(name) for name in names], timeout=TIMEOUT))

    def check_fails(self, code: StatusCode, text: str, function: Any, *arguments: object, **options: object) -> None:
        with self.assertRaises(Error) as raised:
            function(*arguments, **options)
        self.assertEqual(raised.exception.code(), code, raised.exception)
        self.assertRegex(raised.exception.details(), text)

    @slow
    def test_each_write_takes_effect_once_through_five_leader_kills(self) -> None:
        cluster = self.start(3)
        acknowledged: list[list[str]] = [[] for _ in range(9)]
        stop = threading.Event()

        def write(number: int, client: Any) -> None:
            while not stop.is_set():
                value = f'{number}-{len(acknowledged[number])}'
                client.call('Put', Row(key='a', value=value, owner=str(number)), Row)
                acknowledged[number].append(value)

        def wait_for_writes() -> None:
            wanted = [len(values) + 10 for values in acknowledged]
            wait_until(lambda: all(len(values) >= count or writer.done() for values, count, writer in zip(acknowledged, wanted, writers)),
                       'writes')

        # The feed has one message for each time that Put has run. It is read during the kills, so it must resume too.
        feed = self.enterContext(self.client(cluster.leader()).stream('Feed', Row(), Row))

        def read_feed() -> list[str]:
            values = []
            while (row := feed.next(TIMEOUT)).value != 'end':
                values.append(row.value)
            return values

        with ThreadPoolExecutor(len(acknowledged) + 1) as pool:
            try:
                reader = pool.submit(read_feed)
                writers = [pool.submit(write, number, self.client(f'm{number % 3}')) for number in range(len(acknowledged))]
                for _ in range(5):
                    wait_for_writes()
                    leader = cluster.leader()
                    cluster.kill(leader)
                    wait_for_writes()
                    cluster.start_all(leader)
            finally:
                stop.set()
            for writer in writers:
                writer.result()
            self.client().call('Put', Row(value='end', owner='test'), Row)
            applied = reader.result()
        for number, values in enumerate(acknowledged):
            self.assertEqual([value for value in applied if value.startswith(f'{number}-')], values)
        print(f'{len(applied)} writes through five leader kills, each applied once', file=sys.stderr)

    def test_streams_resume_after_a_kill_and_leave_a_member_that_hangs(self) -> None:
        self.enterContext(mock.patch.object(_stream_reader, 'PROBE_INTERVAL', 0.5))
        cluster = self.start(3)
        writer, reader = self.client('m2'), self.client('m0')
        streams = [self.enterContext(reader.stream(method, Row(key='a'), Row)) for method in ('Watch', 'Feed')]

        def check_next(value: str) -> None:
            writer.call('Put', Row(key='a', value=value, owner='ann'), Row)
            self.assertEqual([stream.next(TIMEOUT).value for stream in streams], [value, value])

        self.check_fails(StatusCode.DEADLINE_EXCEEDED, 'no message has arrived', streams[0].next, 0.1)
        check_next('one')
        cluster.kill('m0')
        cluster.start_all('m0')
        check_next('two')
        cluster.pause('m1')
        check_next('three')
        writer.call('Put', Row(key='a', value='secret'), Row)
        for _ in range(2):
            self.check_fails(StatusCode.PERMISSION_DENIED, '^it is secret$', streams[0].next, TIMEOUT)

    def test_stale_reads_see_the_own_writes_and_need_no_quorum(self) -> None:
        cluster = self.start(3)
        client = self.client()
        client.call('Put', Row(key='a', value='one'), Row)
        cluster.kill('m0')
        self.assertEqual(client.call_stale('Get', Row(key='a'), Row).value, 'one')
        wait_until(lambda: cluster.post('m2', '/features.Rows/Get', {'key': 'a'}).get('value'), 'the last member to have the row')
        cluster.kill('m1')
        self.assertEqual(client.call_stale('Get', Row(key='a'), Row).value, 'one')
        self.check_fails(StatusCode.DEADLINE_EXCEEDED, '^lockstep: the deadline passed', client.call, 'Get', Row(key='a'), Row, timeout=0.3)

        # A cluster that is founded again has another lineage, as a restored one has.
        cluster.kill('m2')
        for name in cluster.names:
            shutil.rmtree(self.folder / name)
        cluster.processes.clear()
        cluster.awaits_founding = True
        cluster.start_all()
        self.client().call('Put', Row(key='b'), Row)
        self.check_fails(StatusCode.FAILED_PRECONDITION, 'from another cluster', client.call_stale, 'Get', Row(key='a'), Row)
        self.check_fails(StatusCode.NOT_FOUND, 'no such row', client.call_stale, 'Get', Row(key='a'), Row)
        client.call('Put', Row(key='a'), Row)  # The cluster does not know its session.

    def test_errors_waiting_calls_and_threads(self) -> None:
        self.start(1)
        client = self.client()
        self.check_fails(StatusCode.ABORTED, '^failed$', client.call, 'Put', Row(value='fail'), Row)
        self.check_fails(StatusCode.INVALID_ARGUMENT, 'max-request-bytes', client.call, 'Put', Row(value='x' * 1_600_000), Row)
        self.check_fails(StatusCode.DEADLINE_EXCEEDED, 'without a response from', client.call, 'Take', Row(key='job'), Row, timeout=0.2)
        with ThreadPoolExecutor(1) as pool:
            taken = pool.submit(client.call, 'Take', Row(key='job'), Row, timeout=math.inf)
            try:
                wait_until(client._busy.locked, 'the call to begin')
                self.check_fails(StatusCode.FAILED_PRECONDITION, 'one for each thread', client.call, 'Get', Row(), Row)
            finally:
                self.client().call('Put', Row(key='job1', value='work'), Row)
            self.assertEqual(taken.result().value, 'work')

    def test_a_cursor_with_its_own_position_field_resumes_and_ends(self) -> None:
        cluster = self.start(1)
        client = self.client()
        keys = [f'k{number:03}' for number in range(100)]
        for key in keys:  # These exceed all buffers between the member and the reader.
            client.call('Put', Row(key=key, owner='ann', value='x' * 200_000), Row)
        stream = client.stream('Owned', Row(owner='ann'), Row)
        first = next(stream)
        cluster.kill('m0')
        cluster.start_all()
        self.assertEqual([row.key for row in (first, *stream)], keys)
        self.assertIsNone(stream.next())

    def test_tls_names_the_caller_and_a_wrong_ca_is_reported(self) -> None:
        authority, other = (Authority(str(self.folder / name)) for name in ('ours', 'other'))
        (server_cert, server_key), (cert, key) = authority.issue('server'), authority.issue('ann')
        cluster = ServiceCluster(FEATURESD, self.folder, 1, schemes=('https', 'http'), flags=[
            f'--cert-file={server_cert}', f'--key-file={server_key}', f'--trusted-ca-file={authority.path("crt")}', '--client-cert-auth'])
        self.enterContext(cluster).wait_until_ready()
        ca = shutil.copy(other.path('crt'), self.folder / 'ca.pem')
        with Client('features.Rows', [cluster.endpoints], ca_file=ca, cert_file=cert, key_file=key, timeout=TIMEOUT) as client:
            self.check_fails(StatusCode.DEADLINE_EXCEEDED, 'last failure was .*cannot connect', client.call, 'Put', Row(), Row, timeout=1)
            shutil.copy(authority.path('crt'), ca)
            self.assertEqual(client.call('Put', Row(key='a'), Row).owner, 'ann')
            self.assertEqual(client.stream('Watch', Row(key='a'), Row).next(TIMEOUT).key, 'a')

    def test_a_unix_socket(self) -> None:
        endpoint = f'unix://{self.folder}/socket'
        self.enterContext(Member(FEATURESD, self.folder / 'data', [f'--listen-client-urls={endpoint}']))
        with Client('features.Rows', [endpoint], timeout=TIMEOUT) as client:
            self.check_fails(StatusCode.NOT_FOUND, '^no such row$', client.call, 'Get', Row(key='a'), Row)

    @unittest.skipUnless(PathFinder.find_spec('grpc_tools'), 'needs grpcio-tools')
    def test_a_generated_stub(self) -> None:
        protos = ROOT / 'core/service/testing'
        run(sys.executable, '-m', 'grpc_tools.protoc', f'-I{protos}', f'--grpc_python_out={self.folder}', 'features.proto')
        sys.path.insert(0, str(self.folder))
        self.start(1)
        stub = self.client().stub(importlib.import_module('features_pb2_grpc').RowsStub)
        stub.Put(Row(key='a', value='one'), timeout=TIMEOUT)
        self.assertEqual(next(stub.Watch(Row(key='a'))).value, 'one')

    def test_the_example_of_the_manual(self) -> None:
        payments = self.enterContext(Payments(0))
        threading.Thread(target=payments.serve_forever, daemon=True).start()
        self.addCleanup(payments.shutdown)
        secret = b'the secret of this test, which signs its tokens'
        (self.folder / 'key').write_bytes(secret)
        cluster = self.start(1, f'--payment-url=http://127.0.0.1:{payments.server_port}/charges', f'--jwt-key-file={self.folder / "key"}',
                             '--jwt-sign-method=HS256', program=ORDERSD)
        page = (ROOT / 'docs/reference/python-client.md').read_text(encoding='utf-8')
        [example] = re.findall(r'```python\n(.*?)```', page, re.DOTALL)
        (self.folder / 'example.py').write_text(example, encoding='utf-8')
        run('protoc', '-I', ROOT / 'apps/examples/orders', f'--python_out={self.folder}', 'orders.proto')
        done = run(sys.executable, self.folder / 'example.py', make_token(secret, 'ann'), cluster.client_url('m0'))
        self.assertEqual((done.returncode, done.stdout.split()), (0, re.findall(r'  # (\w+)', example)), done.stderr)
        refused = run(sys.executable, self.folder / 'example.py', make_token(b'wrong', 'ann'), cluster.client_url('m0'))
        self.assertIn('Error: UNAUTHENTICATED', refused.stderr)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
