#!/usr/bin/python3
"""What lockstepd tells of itself: where its log goes, its level, slow requests, profiles, figures and traces.

usage: insight_test.py LOCKSTEPD
"""
import concurrent.futures
import contextlib
import gzip
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request
from typing import Any, Iterator

import grpc
from etcd3 import etcdrpc

from property_tests.support.forms import slow
from property_tests.support.member import Member, ServerProcess, environment, free_port, wait_until

PROGRAM = os.path.abspath(sys.argv[1])
SECONDS_MAX = 30
EXPORT = '/opentelemetry.proto.collector.trace.v1.TraceService/Export'
PARENT = ('traceparent', '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01')


def text_of(path: str) -> str:
    """Of a file; nothing if there is none."""
    if not os.path.exists(path):
        return ''
    with open(path, encoding='utf-8') as file:
        return file.read()


def get(url: str, **more: Any) -> bytes:
    """The page; an error has its code and text."""
    with urllib.request.urlopen(urllib.request.Request(url, **more), timeout=SECONDS_MAX) as answer:
        return bytes(answer.read())


class Case(unittest.TestCase):
    """With a folder of its own."""

    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)

    def path(self, name: str) -> str:
        """Of a file in the folder."""
        return os.path.join(self.folder, name)

    def member(self, *flags: str, **more: Any) -> Member:
        """With its data in the folder. Its log also goes to stderr, so that it is known when it is ready."""
        return Member(PROGRAM, self.path('data'), flags=flags, **more)

    @contextlib.contextmanager
    def keys(self, member: Member) -> Iterator[Any]:
        """Its service KV, on a connection that ends before the member does: that would wait for it."""
        with grpc.insecure_channel(f'127.0.0.1:{member.client_port}') as channel:
            yield etcdrpc.KVStub(channel)


class Outputs(Case):
    """--log-outputs, --log-format and rotation."""

    def test_a_file_that_is_moved_or_deleted_comes_back(self) -> None:
        log = self.path('member.log')
        with self.member('--log-outputs', f'stderr,{log}') as member:
            wait_until(lambda: 'ready to serve client requests' in text_of(log), 'the line in the file')
            os.rename(log, log + '.1')
            member.process.send_signal(signal.SIGHUP)
            wait_until(lambda: os.path.exists(log), 'the new file')
            os.remove(log)

            def has_changed() -> bool:
                member.process.send_signal(signal.SIGUSR1)
                member.process.send_signal(signal.SIGUSR2)
                return 'log level changed' in text_of(log)
            wait_until(has_changed, 'the file after it was deleted')
        self.assertIn('received signal; shutting down', text_of(log))
        for line in text_of(log + '.1').splitlines():
            self.assertEqual(list(json.loads(line))[:4], ['level', 'ts', 'caller', 'msg'])

    @slow
    def test_large_files_are_put_aside_and_packed(self) -> None:
        log = self.path('member.log')
        rotation = json.dumps({'maxsize': 1, 'maxbackups': 2, 'compress': True})
        variables = {'ETCD_ENABLE_LOG_ROTATION': 'true', 'ETCD_LOG_ROTATION_CONFIG_JSON': rotation}
        prefix = ['env', *(f'{name}={value}' for name, value in variables.items())]
        with self.member('--log-outputs', f'stderr,{log}', '--log-level=debug', prefix=prefix) as member, self.keys(member) as keys:
            def packed() -> list[str]:
                for future in [keys.Put.future(etcdrpc.PutRequest(key=b'k' * 900, value=b'v')) for _ in range(300)]:
                    future.result()
                names = os.listdir(self.folder)  # the original is deleted once its compressed copy is complete
                return [name for name in names if name.endswith('.log.gz') and name.removesuffix('.gz') not in names]
            names = wait_until(packed, 'a packed backup')
            member.kill()
        with gzip.open(self.path(names[0]), 'rt', encoding='utf-8') as file:
            self.assertTrue(file.readline().startswith('{"level":'))

    def test_the_console_format_by_a_configuration_file(self) -> None:
        config, log, client = self.path('member.yml'), self.path('member.log'), free_port()
        with open(config, 'w', encoding='utf-8') as file:
            file.write(f'data-dir: {self.path("data")}\nlog-format: console\nlog-outputs: [{log}]\n'
                       f'listen-client-urls: http://127.0.0.1:{client}\nlisten-peer-urls: http://127.0.0.1:{free_port()}\n')
        with ServerProcess([PROGRAM, '--config-file', config]) as process:
            wait_until(lambda: '\tready to serve client requests' in text_of(log), 'the line in the file')
            process.stop()
            self.assertEqual(process.output(), '')
        self.assertRegex(text_of(log), r'(?m)^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z\tinfo\t\S+\t.+')

    def test_what_cannot_be_is_refused_also_by_a_check(self) -> None:
        nowhere = self.path('none/a.log')
        for flags, says in ((['--log-format=xml'], 'unknown log format: xml, supported values json, console'),
                            (['--log-outputs=default,stderr'], 'multi logoutput for "default" is not supported yet'),
                            (['--enable-log-rotation'],
                             '--log-outputs requires a single file path when --log-rotate-config-json is defined'),
                            ([f'--log-outputs={nowhere}'], f'open sink "{nowhere}": open {nowhere}: no such file or directory')):
            command = [PROGRAM, '--data-dir', self.path('data'), *flags]
            for whole in (command, [*command, '--check']):
                done = subprocess.run(whole, capture_output=True, text=True, env=environment(), timeout=SECONDS_MAX, check=False)
                self.assertEqual((done.returncode, done.stderr), (1, f'lockstepd: {says}\n'))

    @slow
    def test_an_unread_log_does_not_block_requests(self) -> None:
        log = self.path('member.log')
        member = self.member('--log-level=debug', '--log-outputs', f'stderr,{log}')
        with subprocess.Popen(member.command(), stderr=subprocess.PIPE, env=environment()) as process:  # its output is never read
            try:
                with self.keys(member) as keys:
                    for _ in range(3):  # each second has its lines
                        request = etcdrpc.PutRequest(key=b'k' * 500)
                        puts = [keys.Put.future(request, wait_for_ready=True, timeout=SECONDS_MAX) for _ in range(300)]
                        self.assertEqual(len([put.result() for put in puts]), 300)
                        time.sleep(0.5)
            finally:
                process.terminate()
                begun = time.monotonic()
                process.wait(SECONDS_MAX)
                self.assertLess(time.monotonic() - begun, 20)


class Levels(Case):
    """Which lines are written."""

    @slow
    def test_signals_change_it(self) -> None:
        with self.member() as member:
            self.assertFalse(any(line['level'] == 'debug' for line in member.log()))
            member.process.send_signal(signal.SIGUSR1)
            wait_until(lambda: any(line['level'] == 'debug' for line in member.log()), 'a line of level debug')
            member.process.send_signal(signal.SIGUSR2)
            changes = wait_until(lambda: [line for line in member.log() if line['msg'] == 'log level changed'][1:], 'the change back')
            self.assertEqual((changes[0]['from'], changes[0]['to']), ('debug', 'info'))

    def test_an_unauthenticated_request_cannot_change_the_log_level(self) -> None:
        with self.member() as member:
            with self.assertRaises(urllib.error.HTTPError) as refused:
                get(member.client_url + '/debug/log-level', data=b'{"level":"debug"}', method='PUT')
            self.assertEqual(refused.exception.code, 403)


class Requests(Case):
    """Slow ones in the log, and traced ones at a collector."""

    def test_a_slow_put_shows_its_way_and_not_its_value(self) -> None:
        with self.member('--warning-apply-duration=1ns', '--warning-unary-request-duration=1ns') as member:
            with self.keys(member) as keys:
                keys.Put(etcdrpc.PutRequest(key=b'some key', value=b'secret'))
            stats = wait_until(lambda: [one for one in member.log() if one['msg'] == 'request stats'], 'the line')
            line = next(one for one in stats if 'some key' in one['request content'])
            self.assertEqual((line['level'], line['response type'], line['request count']), ('warn', '/etcdserverpb.KV/Put', 1))
            self.assertEqual(line['request content'], 'key:"some key" value_size:6 ')
            self.assertRegex(line['steps'], r'^appended .*, synced .*, applied .*, answered ')
            self.assertTrue(any(one['msg'] == 'apply request took too long' for one in member.log()))
            self.assertNotIn('secret', ''.join(member.lines))

    @slow
    def test_traces_reach_a_collector_and_one_that_is_gone_costs_nothing(self) -> None:
        batches: list[bytes] = []

        def export(request: bytes, _: Any) -> bytes:
            batches.append(request)
            return b''

        port = free_port()
        with self.member('--enable-distributed-tracing', f'--distributed-tracing-address=127.0.0.1:{port}',
                         '--distributed-tracing-instance-id=m1') as member, self.keys(member) as keys:
            for number in range(100):  # no collector listens yet
                keys.Put(etcdrpc.PutRequest(key=b'early %d' % number), metadata=[PARENT], timeout=SECONDS_MAX)
            service, method = EXPORT[1:].split('/')
            handler = grpc.method_handlers_generic_handler(service, {method: grpc.unary_unary_rpc_method_handler(export)})
            server = grpc.server(concurrent.futures.ThreadPoolExecutor(2), handlers=[handler])
            self.assertEqual(server.add_insecure_port(f'127.0.0.1:{port}'), port)
            server.start()
            keys.Put(etcdrpc.PutRequest(key=b'late'), metadata=[PARENT])
            keys.Put(etcdrpc.PutRequest(key=b'untraced'))
            wait_until(lambda: any(b'late' in batch for batch in batches), 'the trace')
            server.stop(None)
        said = b''.join(batches)
        trace_id = bytes.fromhex(PARENT[1].split('-')[1])
        for part in (b'early 0', b'early 99', b'etcdserverpb.KV/Put', b'service.instance.id', trace_id, b'synced'):
            self.assertIn(part, said)
        self.assertNotIn(b'untraced', said)


class Pages(Case):
    """Below /debug/."""

    def test_figures_and_profiles(self) -> None:
        with self.member('--enable-pprof') as member, self.keys(member) as keys:
            page = json.loads(get(member.client_url + '/debug/vars'))
            self.assertEqual(page['cmdline'], member.command())
            self.assertGreater(page['file_descriptor_limit'], 0)
            self.assertGreater(page['memstats']['HeapAlloc'], 1 << 20)
            self.assertEqual(page['raft.status']['raftState'], 'StateLeader')
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                folded = pool.submit(get, member.client_url + '/debug/pprof/profile?seconds=2&debug=1')
                slowest = 0.0
                while not folded.done():
                    begun = time.monotonic()
                    keys.Put(etcdrpc.PutRequest(key=b'k', value=bytes(100)))
                    slowest = max(slowest, time.monotonic() - begun)
            stacks = folded.result().decode()
            self.assertIn('io::real::RealLoop::run_turn', stacks)
            self.assertLess(slowest, 5)
            self.assertIn(b'nanoseconds', get(member.client_url + '/debug/pprof/profile?seconds=1'))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
