"""Cuts while the order service (apps/examples/orders) takes orders, and its outbox charges them at a payment service that keeps running.

Every acknowledged order must survive. Every stored order is charged under exactly one idempotency key, and nothing else is ever charged.
"""
import http.server
import itertools
import json
import threading
import urllib.parse
from collections import defaultdict
from contextlib import suppress
from typing import Any

from apps.examples.orders.demo import make_token
from property_tests.process.power_cuts.kernel import run
from property_tests.process.power_cuts.members import Members, Unavailable
from property_tests.process.power_cuts.rig import IN_RECOVERY, DataLoss, Rig

IN_ORDERS = 'cuts among orders'
REPEATED = 'repeated deliveries'
JWT_KEY = b'the key that signs the tokens of this test'
ORDERS_PER_CLIENT = 100
Order = tuple[int, int]  # An order has an ID and an amount. No amount is used twice, whereas the ID of a lost order would be.


class Payments(http.server.ThreadingHTTPServer):
    """Accepts every charge, and records the idempotency key of each delivery."""
    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(('127.0.0.1', 0), PaymentHandler)
        self.lock = threading.Lock()
        self.keys: defaultdict[Order, list[str]] = defaultdict(list)


class PaymentHandler(http.server.BaseHTTPRequestHandler):
    server: Payments

    def handle(self) -> None:
        with suppress(ConnectionError):
            super().handle()

    def do_POST(self) -> None:
        size = int(self.headers['Content-Length'])
        body = self.rfile.read(size)
        if len(body) < size:
            return  # The member lost its power while it sent the request.
        form = dict(urllib.parse.parse_qsl(body.decode()))
        with self.server.lock:
            self.server.keys[int(form['order']), int(form['cents'])].append(self.headers['Idempotency-Key'])
        self.send_response_only(200)
        self.end_headers()


class Shop:
    def __init__(self, rig: Rig) -> None:
        self.rig = rig
        self.payments = rig.enter_context(Payments())
        threading.Thread(target=self.payments.serve_forever, daemon=True).start()
        rig.callback(self.payments.shutdown)
        key_file = rig.folder / 'jwt.key'
        key_file.write_bytes(JWT_KEY)
        self.members = Members(rig, program=rig.programs.ordersd, flags=[
            f'--payment-url=http://127.0.0.1:{self.payments.server_port}/', f'--jwt-key-file={key_file}', '--jwt-sign-method=HS256',
            '--admin-names=admin'])
        [self.node] = self.members.nodes
        self.token = make_token(JWT_KEY, 'admin')
        self.node.authorization = f'Bearer {self.token}'
        self.amounts = itertools.count(1)
        self.acknowledged: set[Order] = set()

    def place_orders(self) -> None:
        with suppress(Unavailable):
            for cents in itertools.islice(self.amounts, ORDERS_PER_CLIENT):
                self.acknowledged.add((int(self.node.call('/shop.Orders/Place', cents=cents)['id']), cents))

    def rows_once_delivered(self) -> list[Any]:
        """Returns the rows of all tables, or none while the outbox has requests."""
        dump = run(self.rig.programs.ordersd, 'dump', '--endpoints', self.node.client_url, '--auth-jwt-token', self.token)
        rows = [json.loads(line) for line in dump.splitlines()]
        return [] if any(row['table'] == 'charges' for row in rows) else rows

    def check(self) -> None:
        rows = self.rig.wait_for(self.rows_once_delivered, 'the delivery of all charges')
        statuses = {(int(row['key']), int(row['value']['cents'])): row['value']['status'] for row in rows if row['table'] == 'orders'}
        if lost := self.acknowledged - statuses.keys():
            raise DataLoss(f'{len(lost)} acknowledged orders are missing, such as {min(lost)}')
        with self.payments.lock:
            keys = self.payments.keys
            if lost := keys.keys() - statuses.keys():
                raise DataLoss(f'{len(lost)} charged orders are missing, such as {min(lost)}')
            for order, status in statuses.items():
                assert status == 'PAID' and len(set(keys[order])) == 1, f'order {order} is {status}, and has the keys {keys[order]}'
            assert len({used[0] for used in keys.values()}) == len(keys), 'two orders have the same idempotency key'
            self.rig.counts[REPEATED] = sum(len(used) - 1 for used in keys.values())
        # The placement adds one event, and so does each run of the outbox's result handler.
        event_count = sum(row['table'] == 'events' for row in rows)
        assert event_count == 2 * len(statuses), f'{len(statuses)} orders have {event_count} events'


def cut_outbox(rig: Rig) -> None:
    shop = Shop(rig)
    shop.members.start()
    # A repeated delivery shows that a cut fell between a charge and the commit of its result.
    for _ in rig.rounds(IN_ORDERS, REPEATED, IN_RECOVERY):
        rig.counts[IN_ORDERS] += rig.cut(rig.draw.randint(1, 80), clients=[shop.place_orders] * 3).is_inside
        if rig.draw.random() < 0.5:
            shop.members.cut_recovery()
        shop.members.start()
        shop.check()
    rig.counts['acknowledged orders'] = len(shop.acknowledged)
