#!/usr/bin/python3
"""The order service as real processes, driven by grpcio and curl, with a payment service that honours idempotency keys.

usage: orders_test.py ORDERSD LOCKSTEP [TEST...]
"""
import base64
import hmac
import json
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path
from typing import Any

import grpc

from apps.examples.orders.demo import PaymentHandler, Payments, make_token
from property_tests import ROOT
from property_tests.process.service.rig import ServiceCluster, messages_of, run, wait_until

ORDERSD, LOCKSTEP = sys.argv[1:3]
SECRET = b'the secret of this test, which signs its tokens'
API_KEY = 'sk-payments-41d9'
shop: Any = messages_of(ROOT / 'apps/examples/orders/orders.proto')


class QuietHandler(PaymentHandler):
    def log_message(self, *_: object) -> None:
        pass


class HeldPayments(Payments):
    """While `responds` is clear, it charges, but keeps the response back."""

    def __init__(self) -> None:
        super().__init__(0)
        self.RequestHandlerClass = QuietHandler
        self.responds = threading.Event()
        self.responds.set()
        self.calls: list[str] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def charge(self, key: str, form: str) -> int:
        status: int = super().charge(key, form)
        self.calls.append(key)
        self.responds.wait()
        return status

    def handle_error(self, *_: object) -> None:
        """The caller has been killed."""


def bearer(token: str) -> str:
    return f'Authorization: Bearer {token}'


class OrdersTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder, True)
        (self.folder / 'key').write_bytes(SECRET)
        self.payments = HeldPayments()
        self.addCleanup(self.payments.server_close)
        self.addCleanup(self.payments.shutdown)
        self.addCleanup(self.payments.responds.set)
        self.flags = [f'--payment-url=http://127.0.0.1:{self.payments.server_port}/charges', f'--payment-key={API_KEY}',
                      f'--jwt-key-file={self.folder / "key"}', '--jwt-sign-method=HS256']
        self.token = make_token(SECRET, 'ann')

    def start(self, size: int, *flags: str) -> ServiceCluster:
        self.cluster = ServiceCluster(ORDERSD, tempfile.mkdtemp(dir=self.folder), size, flags=[*self.flags, *flags])
        self.addCleanup(self.cluster.__exit__)
        self.cluster.start_all()
        return self.cluster

    def place(self, name: str, cents: int) -> int:
        return int(self.cluster.post(name, '/shop.Orders/Place', {'cents': cents}, bearer(self.token))['id'])

    def events(self, name: str, position: int) -> Any:
        channel = self.cluster.channel(name)
        self.addCleanup(channel.close)
        stub = channel.unary_stream('/shop.Orders/Events', shop.EventsRequest.SerializeToString, shop.Event.FromString)
        return stub(shop.EventsRequest(position=position), metadata=[('authorization', f'Bearer {self.token}')], timeout=60)

    def curl_stream(self, name: str, method: str, body: object) -> 'subprocess.Popen[str]':
        command = self.cluster.curl(name, f'/shop.Orders/{method}', body, bearer(self.token))
        process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    @staticmethod
    def lines(process: 'subprocess.Popen[str]', count: int) -> list[Any]:
        assert process.stdout is not None
        return [json.loads(process.stdout.readline())['result'] for _ in range(count)]

    def files(self) -> bytes:
        return b''.join(path.read_bytes() for path in self.folder.glob('*/**/*') if path.is_file())

    def test_the_leader_is_killed_during_streams_and_deliveries(self) -> None:
        cluster = self.start(3)
        leader = cluster.leader()
        first, second = (name for name in cluster.names if name != leader)
        by_grpc, by_curl = self.events(leader, 0), self.curl_stream(leader, 'Events', {})
        on_follower = self.events(first, 0)
        ids = [self.place(first, cents) for cents in (100, 107, 110)]
        grpc_events = [next(by_grpc) for _ in range(6)]

        # The payment service has charged these five when their leader dies, but has not responded.
        self.payments.responds.clear()
        ids += [self.place(second, cents) for cents in (200, 210, 220, 230, 240)]
        wait_until(lambda: len(self.payments.calls) == 8, 'the deliveries')
        watch = self.curl_stream(second, 'Watch', {'id': ids[-1]})
        self.assertEqual(self.lines(watch, 1)[0]['status'], 'PENDING')
        curl_events = self.lines(by_curl, 9)
        cluster.kill(leader)
        with self.assertRaises(grpc.RpcError) as failure:
            grpc_events.extend(by_grpc)
        self.assertEqual(failure.exception.code(), grpc.StatusCode.UNAVAILABLE)
        wait_until(lambda: len(self.payments.calls) == 13, 'the new leader to deliver again')
        self.payments.responds.set()

        resumed = self.events(second, grpc_events[-1].position)
        grpc_events += [next(resumed) for _ in range(16 - len(grpc_events))]
        curl_events += self.lines(self.curl_stream(first, 'Events', {'position': curl_events[-1]['position']}), 7)
        seen = [(event.position, event.order.id, shop.Status.Name(event.order.status)) for event in grpc_events]
        self.assertEqual([(int(one['position']), int(one['order']['id']), one['order']['status']) for one in curl_events], seen)
        self.assertEqual([next(on_follower) for _ in range(16)], grpc_events)
        self.assertEqual(seen, sorted(set(seen)))
        for order in ids:
            self.assertEqual([status for _, its, status in seen if its == order], ['PENDING', 'DECLINED' if order == ids[1] else 'PAID'])
        self.assertEqual(self.lines(watch, 1)[0]['status'], 'PAID')
        self.assertEqual(sorted(int(form.split('&')[0][6:]) for form in self.payments.charged), [order for order in ids if order != ids[1]])
        self.assertEqual(len(set(self.payments.calls)), 8)
        self.assertEqual(cluster.count_logged('"charged an order"'), 8)
        self.assertEqual(sum(cluster.metric(name, 'shop_order_cents_count{status="PAID"}') for name in (first, second)), 5)

    def test_credentials_reach_no_file_and_a_replay_needs_none(self) -> None:
        cluster = self.start(1, '--flight-recorder-bytes=67108864', '--log-level=debug', '--admin-names=root')
        name = cluster.names[0]
        order = self.place(name, 100)
        self.assertEqual([event.order.id for event, _ in zip(self.events(name, 0), range(1))], [order])
        wait_until(lambda: cluster.count_logged('"charged an order"'), 'the result')
        wrong = [make_token(b'another secret', 'mallory'), make_token(SECRET, 'mallory', exp=1), make_token(SECRET, 'mallory', aud='other'),
                 make_token(SECRET, ''), make_token(SECRET, 'mallory').rpartition('.')[0] + '.']
        applied = cluster.metric(name, 'etcd_server_proposals_applied_total')
        with cluster.channel(name) as channel:
            for token in wrong:
                self.assertEqual(cluster.post(name, '/shop.Orders/Place', {'cents': 5}, bearer(token))['code'], 16)
                with self.assertRaises(grpc.RpcError) as failure:
                    channel.unary_unary('/shop.Orders/Place')(b'\x08\x05', metadata=[('authorization', f'Bearer {token}')])
                self.assertEqual(failure.exception.code(), grpc.StatusCode.UNAUTHENTICATED)
        self.assertEqual(cluster.metric(name, 'etcd_server_proposals_applied_total'), applied)
        words = json.loads(cluster.page(name, '/debug/vars'))['cmdline']
        self.assertIn('--payment-url=…', words)
        self.assertEqual([word for word in words[1:] if not word.endswith('=…') and not word.startswith('--heartbeat-interval=')], [])

        root = make_token(SECRET, 'root')
        save = [LOCKSTEP, 'snapshot', 'save', str(self.folder / 'backup'), '--endpoints', cluster.client_url(name), '--auth-jwt-token']
        self.assertIn('permission denied', run(*save, self.token).stderr)
        self.assertEqual(run(*save, root).returncode, 0)
        doctor = [LOCKSTEP, 'doctor', cluster.client_url(name)]
        self.assertIn('ENDPOINTS --auth-jwt-token TOKEN', run(*doctor).stdout)
        examined = run(*doctor, '--auth-jwt-token', root)
        self.assertEqual(examined.returncode, 0, examined.stdout + examined.stderr)

        cluster.processes[name].send_signal(signal.SIGTERM)
        cluster.processes[name].wait()
        files = self.files()
        self.assertIn(b'/shop.Orders/Place', files)  # in the recording
        for secret in (API_KEY, 'mallory', *(token.split('.')[1] for token in (self.token, root, *wrong))):
            self.assertFalse(secret.encode() in files, secret)
        (self.folder / 'key').unlink()
        directory = next(self.folder.glob('*/*/flight')).parent
        replayed = run(ORDERSD, 'replay', directory)
        self.assertEqual(replayed.returncode, 0, replayed.stdout + replayed.stderr)
        self.assertEqual(len(self.payments.calls), 1)

    def test_a_restored_backup_delivers_its_pending_request_again_and_new_requests_have_new_keys(self) -> None:
        cluster = self.start(1, '--admin-names=ann')
        name = cluster.names[0]
        self.payments.responds.clear()
        self.place(name, 100)
        backup = str(self.folder / 'backup')
        saved = run(LOCKSTEP, 'snapshot', 'save', backup, '--endpoints', cluster.client_url(name), '--auth-jwt-token', self.token)
        self.assertEqual(saved.returncode, 0, saved.stderr)
        lost = self.place(name, 200)
        wait_until(lambda: len(self.payments.calls) == 2, 'the deliveries')
        cluster.kill(name)
        directory = next(word for word in cluster.command(name) if word.startswith(str(self.folder)) and Path(word).is_dir())
        shutil.rmtree(directory)
        restored = run(LOCKSTEP, 'snapshot', 'restore', backup, '--data-dir', directory, '--name', name,
                       '--initial-advertise-peer-urls', cluster.peer_url(name), '--initial-cluster', f'{name}={cluster.peer_url(name)}')
        self.assertEqual(restored.returncode, 0, restored.stderr)
        cluster.start_all()
        self.assertGreater(self.place(name, 300), lost)
        self.assertEqual(len(self.payments.calls), 2)
        self.assertEqual(run(LOCKSTEP, 'snapshot', 'release', '--endpoints', directory).returncode, 0)
        wait_until(lambda: len(self.payments.calls) == 4, 'the deliveries')
        self.assertEqual(sorted(form.split('=')[-1] for form in self.payments.charged), ['100', '200', '300'])

    def test_a_blank_secret_is_refused_and_a_short_one_is_reported(self) -> None:
        check = [ORDERSD, '--check', f'--data-dir={self.folder / "data"}', *self.flags]
        self.assertIn('has only white space', run(*check, '--payment-key= ').stderr)
        (self.folder / 'key').write_bytes(b'\n')
        done = run(*check)
        self.assertEqual(done.returncode, 1)
        self.assertIn('has only white space', done.stderr)
        (self.folder / 'key').write_bytes(b'short\n')
        cluster = self.start(1)
        wait_until(lambda: cluster.count_logged('shorter than 32 bytes'), 'the warning')

    def test_unusual_tokens(self) -> None:
        cluster = self.start(1, '--admin-names=ann')
        text = base64.urlsafe_b64encode(b'{"alg":"HS256","crit":["x"],"x":1}').rstrip(b'=') + b'.' + self.token.split('.')[1].encode()
        critical = text + b'.' + base64.urlsafe_b64encode(hmac.digest(SECRET, text, 'sha256')).rstrip(b'=')
        for token in (make_token(SECRET, 'ann', exp=0), critical.decode()):
            self.assertEqual(cluster.post('m0', '/shop.Orders/Place', {'cents': 5}, bearer(token))['code'], 16)
        for command in ([LOCKSTEP, 'crashes', 'list'], [ORDERSD, 'dump']):
            command += ['--endpoints', cluster.endpoints, '--auth-jwt-token']
            self.assertEqual(run(*command, f'\ufeff{self.token}\r').returncode, 0)
            self.assertIn('has a line break', run(*command, 'one\ntwo').stderr)

    def test_a_cursor_without_messages_sends_its_headers(self) -> None:
        self.start(1)
        events = self.events('m0', 0)
        self.assertIn('lockstep-cursor', dict(events.initial_metadata()))
        self.assertTrue(events.is_active())

    def open_web_socket(self, name: str, method: str, token: str) -> Any:
        """Sends an empty request, and returns the connection as a file."""
        connection = self.enterContext(socket.create_connection(('127.0.0.1', self.cluster.client_ports[name]), 60))
        lines = [f'GET /shop.Orders/{method} HTTP/1.1', 'Host: 127.0.0.1', 'Upgrade: websocket', 'Connection: Upgrade',
                 'Sec-WebSocket-Version: 13', 'Sec-WebSocket-Key: ' + 'a' * 22 + '==', f'Sec-WebSocket-Protocol: Bearer, {token}', '', '']
        connection.sendall('\r\n'.join(lines).encode())
        file = self.enterContext(connection.makefile('rb'))
        self.assertIn(b' 101 ', b''.join(iter(file.readline, b'\r\n')))
        connection.sendall(b'\x81\x82\0\0\0\0{}')  # a text frame with a mask of zeros
        return file

    @staticmethod
    def next_message(web_socket: Any) -> Any:
        size = web_socket.read(2)[1]
        return json.loads(web_socket.read(size if size < 126 else int.from_bytes(web_socket.read(2))))

    def test_a_stream_of_any_transport_ends_when_its_token_expires(self) -> None:
        self.start(1)
        self.place('m0', 100)
        # The token outlives the first check, which shows that each transport still has its headers then.
        self.token = make_token(SECRET, 'ann', exp=int(time.time()) + 9)
        events = self.events('m0', 0)
        curl = self.curl_stream('m0', 'Events', {})
        web_socket = self.open_web_socket('m0', 'Events', self.token)
        assert curl.stdout is not None

        self.assertEqual(next(events).order.cents, 100)
        with self.assertRaises(grpc.RpcError) as failure:
            list(events)
        self.assertEqual(failure.exception.code(), grpc.StatusCode.UNAUTHENTICATED)
        self.assertIn('expired', failure.exception.details())

        for messages in (map(json.loads, curl.stdout), iter(lambda: self.next_message(web_socket), None)):
            self.assertIn('result', next(messages))
            error = next(message['error'] for message in messages if 'error' in message)
            self.assertEqual((error['code'], error['message']), (16, failure.exception.details()))

    def test_flags_come_from_three_places_and_wrong_ones_are_named(self) -> None:
        self.assertRegex(run(ORDERSD, '--help').stdout, r"--jwt-sign-method 'RS256' +algorithm")
        self.assertIn('--cert-file', run(ORDERSD, '--help-all').stdout)
        check = [ORDERSD, '--check', f'--data-dir={self.folder / "data"}']
        self.assertIn('--payment-url is required', run(*check).stderr)
        for flag, error in ((f'--jwt-key-file={self.folder / "none"}', 'none: '), ('--jwt-sign-method=none', 'use one of RS256'),
                            ('--jwt-sign-method=RS256', 'has no PEM block')):
            done = run(*check, *self.flags, flag)
            self.assertEqual(done.returncode, 1)
            self.assertIn(error, done.stderr)
        done = run(*check, *self.flags, LOCKSTEP_PAYMENTKEY=API_KEY)
        self.assertEqual(done.returncode, 1)
        self.assertIn('did you mean LOCKSTEP_PAYMENT_KEY?', done.stderr)
        self.assertNotIn(API_KEY, done.stdout + done.stderr)
        done = run(*check, *self.flags[2:], LOCKSTEP_PAYMENT_URL='http://a.invalid', LOCKSTEP_PAYMENT_KEY=API_KEY)
        self.assertIn('--payment-url=http://a.invalid', done.stdout)
        self.assertNotIn(API_KEY, done.stdout + done.stderr)
        lines = [flag[2:].replace('=', ': ', 1) for flag in (*self.flags, check[2])]
        (self.folder / 'orders.yml').write_text('\n'.join(lines), encoding='utf-8')
        done = run(ORDERSD, '--check', f'--config-file={self.folder / "orders.yml"}')
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn('--jwt-sign-method=HS256', done.stdout)
        self.assertNotIn(API_KEY, done.stdout + done.stderr)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
