#!/usr/bin/python3
"""The Python client's retry rules, against scripted members, and its checks of options. python_install_test.py runs this file.

usage: python_rules_test.py [TEST...]
"""
import os
import re
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from unittest import mock

import grpc
from grpc import StatusCode
from lockstep_client import Client, Error, _caller, _connection, _failover, _stream_reader

from property_tests import ROOT
from property_tests.process.service.rig import messages_of, wait_until
from property_tests.support.certificates import Authority

features: Any = messages_of(ROOT / 'core/service/testing/features.proto')
sessions: Any = messages_of(ROOT / 'lockstep/sessions.proto')
Row = features.Row
TIMEOUT = 60

NO_LEADER = (StatusCode.UNAVAILABLE, 'lockstep: this member has no leader; try another')
EXPIRED = (StatusCode.FAILED_PRECONDITION, _caller.SESSION_EXPIRED)
OF_PROXY = (StatusCode.UNAVAILABLE, 'no healthy upstream')
HANG, STOP = 'hang', 'stop'


class ScriptedMembers:
    """Two members. Each call of features.Rows takes the next step of `script`: a status, HANG, STOP, or for a stream a list of rows."""

    def __init__(self) -> None:
        self.script: list[Any] = []
        self.session_timeout_ms = 600_000
        self.session_count = 0
        self.calls: list[str] = []  # the member's number, the method, and the session and sequence number
        self.metadata: dict[str, str] = {}  # the metadata of the last call
        self.origin = [('lockstep-origin', 'member')]
        self.open_streams = 0
        self.servers = [grpc.server(ThreadPoolExecutor(4), [self.handler(number)]) for number in range(2)]
        self.endpoints = [f'127.0.0.1:{server.add_insecure_port("127.0.0.1:0")}' for server in self.servers]
        for server in self.servers:
            server.start()

    def stop(self) -> None:
        for server in self.servers:
            server.stop(None).wait()

    def handler(self, number: int) -> Any:
        def service(details: Any) -> Any:
            method = details.method.rpartition('/')[2]
            if method == 'Check':
                return grpc.unary_unary_rpc_method_handler(lambda _request, _context: b'')
            if method == 'Watch':
                return grpc.unary_stream_rpc_method_handler(lambda _, context: self._stream(number, context))
            return grpc.unary_unary_rpc_method_handler(lambda _, context: self._unary(number, method, context))
        return mock.Mock(spec=['service'], service=service)

    def _unary(self, number: int, method: str, context: Any) -> bytes:
        self.metadata = dict(context.invocation_metadata())
        session = self.metadata.get('lockstep-session', '').lstrip('0')
        self.calls.append(f'm{number} {method}' + (session and f' {session}/{self.metadata["lockstep-sequence"]}'))
        if method == 'Open':
            self.session_count += 1
            response = sessions.OpenSessionResponse(id=f'{self.session_count:016x}', timeout_ms=self.session_timeout_ms)
            return bytes(response.SerializeToString())
        if method != 'Close' and self.script:
            self._fail(number, context)
        context.send_initial_metadata([('lockstep-position', f'ab-{len(self.calls)}')])
        return b''

    def _stream(self, number: int, context: Any) -> Any:
        self.open_streams += 1
        self.metadata = dict(context.invocation_metadata())
        try:
            yield from (row.SerializeToString() for row in self.script.pop(0))
            if self.script:
                self._fail(number, context)
        finally:
            self.open_streams -= 1

    def _fail(self, number: int, context: Any) -> None:
        step = self.script.pop(0)
        if step not in (HANG, STOP):
            context.set_trailing_metadata([] if step == OF_PROXY else self.origin)
            context.abort(*step)
        ended = threading.Event()
        if step == STOP:
            self.servers[number].stop(None)
        if context.add_callback(ended.set):
            ended.wait()


class RulesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.members = ScriptedMembers()
        self.addCleanup(self.members.stop)
        self.client = self.enterContext(Client(features.DESCRIPTOR.services_by_name['Rows'], self.members.endpoints, timeout=TIMEOUT))

    def put(self, *script: object, timeout: float | None = None) -> tuple[Any, list[str]]:
        """Returns the error's code and text, if any, and the calls that the members have seen."""
        self.members.script, self.members.calls = list(script), []
        try:
            self.client.call('Put', Row(), Row, timeout=timeout)
        except Error as error:
            return (error.code(), error.details()), self.members.calls
        return None, self.members.calls

    def test_every_attempt_has_the_same_sequence_number(self) -> None:
        self.assertEqual(self.put(NO_LEADER, NO_LEADER), (None, ['m0 Open', 'm0 Put 1/1', 'm1 Put 1/1', 'm0 Put 1/1']))
        self.assertEqual(self.put(), (None, ['m0 Put 1/2']))
        self.client.close()
        self.assertEqual(self.members.calls[-1], 'm0 Close')
        self.assertEqual(self.put(), (None, ['m0 Open', 'm0 Put 2/1']))

    def test_a_handlers_error_is_not_retried_whatever_its_code(self) -> None:
        self.put()
        for sequence, code in enumerate(set(StatusCode) - {StatusCode.OK}, 2):
            self.assertEqual(self.put((code, 'mine')), ((code, 'mine'), [f'm0 Put 1/{sequence}']))

    def test_an_unmarked_error_is_a_proxys_and_a_marked_one_is_a_handlers(self) -> None:
        self.assertEqual(self.put(OF_PROXY), (None, ['m0 Open', 'm0 Put 1/1', 'm1 Put 1/1']))
        of_handler = (StatusCode.UNAVAILABLE, 'Socket closed')
        self.assertEqual(self.put(of_handler), (of_handler, ['m1 Put 1/2']))

    def test_a_rejected_stream_resumes_with_the_current_metadata(self) -> None:
        self.members.script = [[], (StatusCode.UNAUTHENTICATED, 'expired'), [Row(value='one')]]
        stream = self.client.stream('Watch', Row(), Row)
        self.client.set_metadata('x-token', 'new')
        self.assertEqual(list(stream), [Row(value='one')])
        self.assertEqual(self.members.metadata['x-token'], 'new')

    def test_tls_on_a_unix_socket_expects_localhost(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        authority = Authority(folder + '/pki')
        certificate, key = (Path(path).read_bytes() for path in authority.issue('server'))
        server = grpc.server(ThreadPoolExecutor(1), [self.members.handler(2)])
        server.add_secure_port(f'unix:{folder}/socket', grpc.ssl_server_credentials([(key, certificate)]))
        server.start()
        self.members.servers.append(server)
        with Client('features.Rows', [f'unixs://{folder}/socket'], ca_file=authority.path('crt'), timeout=TIMEOUT) as client:
            self.assertEqual(client.call('Put', Row(), Row), Row())

    def test_a_broken_connection_is_retried_whatever_grpcio_calls_it(self) -> None:
        with mock.patch.object(_connection, '_BROKEN', re.compile('words of another release')):
            self.assertEqual(self.put(STOP), (None, ['m0 Open', 'm0 Put 1/1', 'm1 Put 1/1']))

    def test_a_call_in_an_expired_session_is_repeated_only_if_it_cannot_have_had_an_effect(self) -> None:
        self.assertEqual(self.put(EXPIRED), (None, ['m0 Open', 'm0 Put 1/1', 'm0 Open', 'm0 Put 2/1']))
        self.assertEqual(self.put(NO_LEADER, EXPIRED), (EXPIRED, ['m0 Put 2/2', 'm1 Put 2/2']))
        self.assertEqual(self.put(), (None, ['m1 Open', 'm1 Put 3/1']))
        self.assertEqual(self.put(STOP, EXPIRED), (EXPIRED, ['m1 Put 3/2', 'm0 Put 3/2']))

    def test_an_old_session_is_closed_before_the_next_write(self) -> None:
        self.members.session_timeout_ms = 1
        self.put()
        wait_until(lambda: self.put()[1][:2] == ['m0 Close', 'm0 Open'], 'a new session')

    def test_an_attempt_that_times_out_goes_to_the_next_member_and_leaves_doubt(self) -> None:
        self.members.session_timeout_ms = 4000  # An attempt then has one second.
        self.assertEqual(self.put(HANG, EXPIRED), (EXPIRED, ['m0 Open', 'm0 Put 1/1', 'm1 Put 1/1']))

    def test_calls_with_short_timeouts_leave_a_member_that_hangs(self) -> None:
        self.put()
        with mock.patch.object(_caller, 'ATTEMPT_TIMEOUT_MIN', 0.3):
            wait_until(lambda: self.put(HANG, HANG, timeout=0.1)[0][1].endswith(self.members.endpoints[1]), 'a call to the other member')

    def test_the_error_after_a_timeout_has_the_last_failure(self) -> None:
        self.put()
        self.assertRegex(self.put(*[NO_LEADER] * 1000, timeout=1)[0][1], 'the deadline passed.*the last failure was .* no leader')

    def test_a_stale_read_has_the_last_position_and_the_newest_metadata_but_no_session(self) -> None:
        self.put()
        self.client.set_metadata('x-token', 'new')
        self.client.call_stale('Get', Row(), Row)
        del self.members.metadata['user-agent']
        self.assertEqual(self.members.metadata,
                         {'lockstep-stale': 'true', 'lockstep-position': 'ab-2', 'lockstep-brief': 'true', 'x-token': 'new'})

    def test_a_long_read_is_sent_again_to_the_same_member_with_its_whole_deadline(self) -> None:
        too_brief = (StatusCode.FAILED_PRECONDITION, _caller.ATTEMPT_TOO_BRIEF)
        self.assertEqual(self.put(too_brief), (None, ['m0 Open', 'm0 Put 1/1', 'm0 Put 1/1']))
        self.assertNotIn('lockstep-brief', self.members.metadata)

    def test_another_process_has_another_session(self) -> None:
        self.put()
        with mock.patch.object(os, 'getpid', return_value=-1):
            self.assertEqual(self.put(), (None, ['m0 Open', 'm0 Put 2/1']))

    def test_a_resumed_live_query_does_not_repeat_its_response(self) -> None:
        one, two = Row(value='one'), Row(value='two')
        self.members.script = [[one], NO_LEADER, [one, two]]
        self.assertEqual(list(self.client.stream('Watch', Row(), Row)), [one, two])

    def test_a_stream_that_is_closed_or_dropped_ends_its_call_and_its_threads(self) -> None:
        for end in (lambda streams: streams[0].close(), list.clear):
            self.members.script = [[Row(count=count) for count in range(100)], HANG]
            streams = [self.client.stream('Watch', Row(), Row)]
            streams[0].next(TIMEOUT)
            end(streams)
            wait_until(lambda: not any(thread.name.startswith('lockstep') for thread in threading.enumerate()), 'the threads to end')
            wait_until(lambda: self.members.open_streams == 0, 'the call to end')

    def test_a_stub_uses_the_session(self) -> None:
        def stub(channel: Any) -> Any:
            return channel.unary_unary('/features.Rows/Put', request_serializer=Row.SerializeToString, response_deserializer=Row.FromString)
        self.assertEqual(self.client.stub(stub)(Row()), Row())
        self.assertEqual(self.members.calls, ['m0 Open', 'm0 Put 1/1'])

    def test_bad_use_is_named(self) -> None:
        def client(*endpoints: str, **options: Any) -> Any:
            return lambda: Client('features.Rows', endpoints, **options)
        cases = {
            'import its _pb2 module': lambda: Client('Rows', ['a:1']), 'a list of endpoints': lambda: Client('features.Rows', 'a:1'),
            'not "a"': client('a'), 'not "ftp://a:1"': client('ftp://a:1'), 'not "a:65536"': client('a:65536'),
            'given together': client('a:1', cert_file='c'), 'cannot read a PEM certificate': client('a:1', ca_file=__file__),
            'lower-case': client('a:1', metadata={'Authorization': 'a'}), 'reserved': client('a:1', metadata={'lockstep-session': 'a'}),
            'remove any newline': lambda: self.client.set_metadata('authorization', 'secret\n'),
            'its methods are Put, Erase': lambda: self.client.call('put', Row(), Row),
            'use stream()': lambda: self.client.call('Watch', Row(), Row), 'use call()': lambda: self.client.stream('Put', Row(), Row),
            'takes a features.Row, not a dict': lambda: self.client.call('Put', {}, Row),
            'returns a features.Row': lambda: self.client.call('Put', Row(), sessions.OpenSessionResponse)}
        for text, function in cases.items():
            with self.subTest(text), self.assertRaisesRegex(Error, f'^INVALID_ARGUMENT: lockstep: (?!.*secret).*{re.escape(text)}'):
                function()
        self.assertEqual(self.members.calls, [])


class SameRulesTest(unittest.TestCase):
    """A change to the C++ client's rules fails here until the Python client has it too."""

    def setUp(self) -> None:
        names = ('client/client.h', 'client/failover.h', 'client/failover.cc', 'client/stream_client.h', 'protocol.cc')
        self.source = ''.join((ROOT / 'core/service' / name).read_text(encoding='utf-8') for name in names)

    def test_the_retryable_errors(self) -> None:
        rows = [(StatusCode[code.upper()], text) for code, text in re.findall(r'(?m)^ +\{StatusCode::(\w+), "(.*?)"\},', self.source)]
        of_transport = ('server closed the stream without sending trailers', 'stream terminated by RST_STREAM')  # grpcio has its own
        self.assertEqual(tuple(row for row in rows if row[1] not in of_transport), _connection.RETRYABLE)
        for text in (_caller.SESSION_EXPIRED, _caller.FOREIGN_POSITION):
            self.assertTrue(f'"{text.removeprefix("lockstep: ")}"' in self.source, text)

    def test_the_durations(self) -> None:
        found = re.findall(r'Duration (k\w+) = std::chrono::(milli)?seconds\((\d+)\)', self.source)
        self.assertEqual({name: int(count) / (1000 if milli else 1) for name, milli, count in found}, {
            'kAttemptTimeoutMin': _caller.ATTEMPT_TIMEOUT_MIN, 'kAttemptTimeoutMax': _caller.ATTEMPT_TIMEOUT_MAX,
            'kRetryPause': _failover.RETRY_PAUSE, 'kConnectTimeout': _failover.CONNECT_TIMEOUT,
            'kProbeInterval': _stream_reader.PROBE_INTERVAL})
        self.assertTrue(f'kRoundsMax = {_failover.ROUNDS_MAX};' in self.source)


if __name__ == '__main__':
    unittest.main()
