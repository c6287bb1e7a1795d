#!/usr/bin/python3
"""The JSON gateway, as people use it from scripts: the same requests to lockstepd and to etcd 3.7.1, where one is given.

usage: gateway_test.py LOCKSTEPD [ETCD]
"""
import base64
import json
import os
import socket
import sys
import tempfile
import threading
import unittest
import urllib.error
import urllib.request
from typing import Any

from property_tests.support.member import Member

SECONDS_MAX = 30
SERVERS = [os.path.abspath(path) for path in sys.argv[1:3]]


def text(value: str) -> str:
    """As JSON has keys and values."""
    return base64.b64encode(value.encode()).decode()


def ask(url: str, path: str, body: str, method: str = 'POST', **headers: str) -> tuple[int, str, dict[str, str]]:
    """Status, body and headers."""
    names = {name.replace('_', '-'): value for name, value in headers.items()}
    request = urllib.request.Request(url + path, body.encode(), names, method=method)
    try:
        with urllib.request.urlopen(request, timeout=SECONDS_MAX) as answer:
            return answer.status, answer.read().decode(), dict(answer.headers)
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode(), dict(error.headers)


def plain(body: str) -> Any:
    """What two servers have in common: no ids, and nothing of what one of them calls its state. Some builds of etcd write another blank."""
    body = body.replace('\u00a0', ' ')
    try:
        page = json.loads(body)
    except ValueError:
        return [plain(line) for line in body.splitlines()] if body.count('\n') > 1 else body

    def strip(value: Any) -> Any:
        if isinstance(value, list):
            return [strip(each) for each in value]
        if not isinstance(value, dict):
            return value
        return {name: strip(each) for name, each in value.items()
                if name not in ('cluster_id', 'member_id', 'raft_term', 'memberID', 'ID', 'hash', 'token', 'leader', 'raftIndex',
                                'raftAppliedIndex', 'raftTerm', 'dbSize', 'dbSizeInUse', 'peerURLs', 'clientURLs', 'lease')}
    return strip(page)


PUT = json.dumps({'key': text('a'), 'value': text('1')})
REQUESTS = [
    ('/v3/kv/put', PUT),
    ('/v3/kv/put', '{"key":"Zm8","value":"YmE","prev_kv":true}'),
    ('/v3/kv/put', '{"key":"_-8=","value":""}'),
    ('/v3beta/kv/put', PUT),
    ('/v3/kv/range', '{"key":"YQ==","limit":"1e3"}'),
    ('/v3/kv/range', '{"key":"AA==","range_end":"AA==","sort_order":"DESCEND","sort_target":"VALUE"}'),
    ('/v3/kv/range', '{"key":"YQ==","limit":1.5}'),
    ('/v3/kv/range', '{"key":"YQ==","limit":5.0}'),
    ('/v3/kv/range', '{"key":"YQ==","keysOnly":true,"nosuch":1}'),
    ('/v3/kv/range', '{"key":"YQ==","key":"YQ=="}'),
    ('/v3/kv/range', '{"key":null}'),
    ('/v3/kv/range', 'x'),
    ('/v3/kv/range', ''),
    ('/v3/kv/range', '{"key":"YQ==","sort_order":"UP"}'),
    ('/v3/kv/range', '{"key":"YQ=="} trailing'),
    ('/v3/kv/range', '{"key":"!!"}'),
    ('/v3/kv/range', '{"key":"YQ==","revision":"100"}'),
    *(('/v3/kv/range', body) for body in (
        '[]', '5', 'null', 'tru', '{"limit":[1]}', '{"limit":{"a":1}}', '{"keys_only":"true"}', '{"key":"YQ==","nosuch":1,"nosuch":2}',
        '{"key":null,"key":"YQ=="}', '{"key":"YQ==","keys_only":true,"keysOnly":true}', '{"key":"YQ==",\n "sort_order":1.5}',
        '{"key":"YQ==","limit":1.50}', '{"key":"YQ==","limit":"01"}', '{"key":"YQ==","limit":-0}', '{"key":"YQ==",}', '{key:"YQ=="}',
        "{'key':'YQ=='}", '{"key":"YQ=="]', '{"key":"YQ==" "limit":1}',
        '{"key":"\x01"}', '{"key":tru}', '{"key":"YWI_/+-"}', '{"KEY":"YQ=="}')),
    ('/v3/kv/txn', '{"success":{"request_put":{}}}'),
    ('/v3/kv/txn', '{"success":[null]}'),
    *(('/v3/kv/range', json.dumps({'key': key})) for key in ('YWJj\n', 'YQ\n', 'YQ==\n', 'YQ=\r\n=\r\n', 'YWI\n', 'Y Q')),
    *(('/v3/kv/range', '{"key":"YQ==","limit":"' + limit + '"}') for limit in ('\\u0031', '1 2', '1 ', '1x')),
    *(('/v3/kv/txn', '{"success":[{"request_txn":' * depth + '{}' + '}]}' * depth) for depth in (60, 128, 129)),
    ('/v3/lease/keepalive', '{"ID":"1"}' + ' ' * 30_000 + '{"ID":"2"}'),
    ('/v3/election/observe', '{"name":1}'),
    ('/v3/auth/user/add', '{"name":"<a&b>\\u2028\\u007f\\"é😀\\\\/\\b\\t","options":{"no_password":true}}'),
    ('/v3/auth/user/list', '{}'),
    ('/v3/auth/user/add', '{"name":{}}'),
    ('/v3/cluster/member/add', '{"peerURLs":"a"}'),
    ('/v3/kv/txn', json.dumps({'compare': [{'target': 'MOD', 'key': text('a'), 'mod_revision': '5', 'result': 'EQUAL'}],
                               'success': [{'request_put': {'key': text('a'), 'value': text('2')}}, {'requestRange': {'key': text('a')}}],
                               'failure': [{'request_delete_range': {'key': text('a'), 'prev_kv': True}}]})),
    ('/v3/kv/txn', '{"compare":[{"mod_revision":"1","version":"2"}]}'),
    ('/v3/kv/deleterange', '{"key":"Zm8=","prev_kv":true}'),
    ('/v3/kv/compaction', '{"revision":"3"}'),
    ('/v3/kv/compaction', '{"revision":"3"}'),
    ('/v3/lease/grant', '{"ID":"7","TTL":200}'),
    ('/v3/lease/grant', '{"ID":"7","TTL":200}'),
    ('/v3/kv/put', '{"key":"bGVhc2U=","lease":"7"}'),
    ('/v3/lease/timetolive', '{"ID":"7","keys":true}'),
    ('/v3/kv/lease/leases', '{}'),
    ('/v3/lease/keepalive', '{"ID":"7"}'),
    ('/v3/lease/keepalive', '{"ID":"7"}{"ID":"9"}'),
    ('/v3/lease/keepalive', ''),
    ('/v3/lease/revoke', '{"ID":"7"}'),
    ('/v3/lease/revoke', '{"ID":"8"}'),
    ('/v3/cluster/member/list', '{}'),
    ('/v3/cluster/member/remove', '{"ID":"1"}'),
    ('/v3/maintenance/alarm', '{"action":"GET"}'),
    ('/v3/maintenance/hashkv', '{}'),
    ('/v3/maintenance/nosuch', '{}'),
    ('/v3/election/proclaim', '{}'),
    ('/v3/election/leader', '{"name":"bm9ib2R5"}'),
    ('/v3/auth/enable', '{}'),
    ('/v3/auth/status', '{}'),
    ('/v3/auth/user/add', '{"name":"root","password":"secret"}'),
    ('/v3/auth/user/grant', '{"user":"root","role":"root"}'),
    ('/v3/auth/user/list', '{}'),
    ('/v3/auth/role/list', '{}'),
    ('/v3/auth/enable', '{}'),
    ('/v3/kv/range', '{"key":"YQ=="}'),
    ('/v3/auth/authenticate', '{"name":"root","password":"wrong"}'),
    ('/v3/auth/authenticate', '{"name":"root","password":"secret"}'),
]


class WebSocket:
    """As a browser opens it; short messages alone."""

    def __init__(self, port: int, path: str, **headers: str) -> None:
        self.stream = socket.create_connection(('127.0.0.1', port), SECONDS_MAX)
        self.file = self.stream.makefile('rb')
        wanted = {'Host': 'a', 'Upgrade': 'websocket', 'Connection': 'Upgrade', 'Sec-WebSocket-Version': '13',
                  'Sec-WebSocket-Key': 'dGhlIHNhbXBsZSBub25jZQ==', **{name.replace('_', '-'): value for name, value in headers.items()}}
        lines = [f'GET {path} HTTP/1.1', *(f'{name}: {value}' for name, value in wanted.items()), '', '']
        self.stream.sendall('\r\n'.join(lines).encode())
        self.head = ''.join(iter(lambda: self.file.readline().decode(), '\r\n'))

    def __enter__(self) -> 'WebSocket':
        return self

    def __exit__(self, *_: object) -> None:
        self.file.close()
        self.stream.close()

    def send_message(self, message: str) -> None:
        mask = b'\x01\x02\x03\x04'
        masked = bytes(byte ^ mask[i % 4] for i, byte in enumerate(message.encode()))
        self.stream.sendall(bytes((0x81, 0x80 | len(masked))) + mask + masked)

    def receive_message(self) -> Any:
        """The next message; None when there is no other."""
        head = self.file.read(2)
        if len(head) < 2 or head[0] != 0x81:
            return None
        size = head[1] if head[1] < 126 else int.from_bytes(self.file.read(2), 'big')
        return plain(self.file.read(size).decode())


class Gateway(unittest.TestCase):
    """Each on a member without data."""

    def setUp(self) -> None:
        self.members: list[Member] = []
        for server in SERVERS:
            folder = tempfile.TemporaryDirectory()
            self.addCleanup(folder.cleanup)
            member = Member(server, os.path.join(folder.name, 'data'))
            self.addCleanup(member.__exit__, None, None, None)
            member.__enter__()
            self.members.append(member)

    def test_the_same_requests_get_the_same_answers(self) -> None:
        """One after the other, on both."""
        for path, body in REQUESTS:
            with self.subTest(path=path, body=body):
                answers = [ask(member.client_url, path, body) for member in self.members]
                seen = [(status, plain(said)) for status, said, _ in answers]
                self.assertIn(seen[0][0], (200, 400, 404, 500, 401, 409))
                if len(seen) == 2:
                    self.assertEqual(seen[0], seen[1])
                    self.assertEqual(answers[0][2].get('Content-Type'), answers[1][2].get('Content-Type'))

    def test_a_watcher_receives_one_response_per_line(self) -> None:
        """While others write."""
        for member in self.members:
            with socket.create_connection(('127.0.0.1', member.client_port), SECONDS_MAX) as stream:
                body = '{"create_request":{"key":"YQ=="}}'
                stream.sendall(f'POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())
                file = stream.makefile('rb')
                while b'"created":true}}' not in file.readline():
                    pass
                writer = threading.Thread(target=ask, args=(member.client_url, '/v3/kv/put', PUT))
                writer.start()
                line = file.readline()
                while b'"events"' not in line:
                    line = file.readline()
                self.assertEqual(json.loads(line)['result']['events'][0]['kv']['value'], text('1'))
                writer.join()

    def test_pages_talk_by_websocket(self) -> None:
        """Both ways while it lasts, or with one question and its answer."""
        told: list[list[Any]] = []
        for member in self.members:
            heard: list[Any] = []
            with WebSocket(member.client_port, '/v3/watch', Sec_WebSocket_Protocol='Bearer, invalid') as watch:
                self.assertIn(' 101 ', watch.head)
                self.assertIn('s3pPLMBiTxaQ9kYGzzhZRbK+xOo=', watch.head)
                self.assertIn('bearer\r\n', watch.head.lower())
                for key in 'ab':
                    watch.send_message(json.dumps({'create_request': {'key': text(key)}}))
                    heard.append(watch.receive_message())
                ask(member.client_url, '/v3/kv/put', PUT)
                heard.append(watch.receive_message())
            told.append(heard)
        self.assertEqual(told[0][2]['result']['events'][0]['kv']['value'], text('1'))
        self.assertEqual(told[0], told[-1])
        # etcd waits for the end of what the client says, which is the end of the WebSocket, and so never answers these.
        for path, body in (('/v3/kv/range', '{"key":"YQ=="}'), ('/v3/kv/range', '{}'), ('/v3/nothing', '{}')):
            with WebSocket(self.members[0].client_port, path) as question:
                question.send_message(body)
                self.assertEqual(question.receive_message(), plain(ask(self.members[0].client_url, path, body)[1]))
                self.assertIsNone(question.receive_message())

    def test_probes_have_the_same_form(self) -> None:
        """Whose lines come in any order."""
        for path in ('/livez', '/livez?verbose', '/readyz', '/readyz?verbose&exclude=non_learner', '/readyz/data_corruption',
                     '/livez/nothing'):
            with self.subTest(path=path):
                answers = [ask(member.client_url, path, '', 'GET') for member in self.members]
                seen = [(status, sorted(said.splitlines()), headers.get('X-Content-Type-Options')) for status, said, headers in answers]
                self.assertEqual(seen[0], seen[-1])

    def test_a_lock_is_held(self) -> None:
        """Until it is given back."""
        for member in self.members:
            held = json.loads(ask(member.client_url, '/v3/lock/lock', json.dumps({'name': text('lock')}))[1])['key']
            self.assertTrue(base64.b64decode(held).startswith(b'lock/'))
            self.assertEqual(ask(member.client_url, '/v3/lock/unlock', json.dumps({'key': held}))[0], 200)

    def test_a_token_opens_what_others_may_not_have(self) -> None:
        """With `Authorization`, as scripts send it."""
        for member in self.members:
            steps = (('user/add', '{"name":"root","password":"s"}'), ('user/grant', '{"user":"root","role":"root"}'), ('enable', '{}'))
            for path, body in steps:
                ask(member.client_url, '/v3/auth/' + path, body)
            token = json.loads(ask(member.client_url, '/v3/auth/authenticate', '{"name":"root","password":"s"}')[1])['token']
            self.assertEqual(ask(member.client_url, '/v3/kv/put', PUT)[0], 400)
            self.assertEqual(ask(member.client_url, '/v3/kv/put', PUT, Authorization=token)[0], 200)
            self.assertEqual(ask(member.client_url, '/v3/kv/put', PUT, Authorization='x.1')[0], 401)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
