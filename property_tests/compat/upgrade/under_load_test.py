#!/usr/bin/python3
"""Clusters of the last release are upgraded under load, with a rollback: lockstepd, the job queue, and the orders with their archiver.

usage: under_load_test.py SOURCE LOCKSTEPD LOCKSTEP QUEUED JOBS_SIM ORDERSD [TEST...]

The old programs are built from the history of the git repository SOURCE. Without it the tests are skipped.
"""
import contextlib
import http.client
import itertools
import json
import sys
import tempfile
import threading
import unittest
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, ClassVar

from apps.examples.orders.demo import Payments, make_token
from property_tests.compat.upgrade.releases import build_released
from property_tests.compat.upgrade.rolling import upgrade, upgrade_while_driven, wait_for_entries, wait_for_schema
from property_tests.process.archive.archive_rig import Archiver, command, wait_until
from property_tests.process.service.rig import OPENER
from property_tests.support.cluster import Cluster

SOURCE, LOCKSTEPD, LOCKSTEP, QUEUED, JOBS_SIM, ORDERSD = (Path(argument).resolve() for argument in sys.argv[1:7])

RELEASE = '2f2f7b1f'
SECRET = b'the secret of this test, which signs its tokens'
AS_ADMIN = f'--auth-jwt-token={make_token(SECRET, "admin")}'


@contextlib.contextmanager
def placing_orders(cluster: Cluster) -> Iterator[dict[str, str]]:
    """Sends orders to each member in turn. Yields the amounts of the acknowledged ones, by their IDs."""
    acknowledged: dict[str, str] = {}
    is_over = threading.Event()

    def place() -> None:
        headers = {'Authorization': f'Bearer {make_token(SECRET, "ann")}'}
        for cents, name in zip(itertools.count(10, 10), itertools.cycle(cluster.names)):
            if is_over.is_set():
                return
            body = json.dumps({'cents': cents}).encode()
            request = urllib.request.Request(cluster.client_url(name) + '/shop.Orders/Place', body, headers)
            with contextlib.suppress(OSError, http.client.HTTPException), OPENER.open(request, timeout=5) as response:
                acknowledged[json.load(response)['id']] = str(cents)

    with ThreadPoolExecutor() as pool:
        placing = pool.submit(place)
        try:
            yield acknowledged
        finally:
            is_over.set()
            placing.result()


def orders_in(*source: object) -> list[Any]:
    lines = command(ORDERSD, 'dump', *source, '--table=orders').splitlines()
    return [json.loads(line)['value'] for line in lines if line.startswith('{')]


class SocketCluster(Cluster):
    """Its members admit administrators on a socket of their own, which a release without `admin.sock` can do too."""

    def socket_url(self, name: str) -> str:
        return f'unix://{self.directory}/{name}.sock'

    def command(self, name: str) -> list[str]:
        command: list[str] = super().command(name)
        command[command.index('--listen-client-urls') + 1] += ',' + self.socket_url(name)
        return [*command, '--admin-names=unix:']

    @property
    def endpoints(self) -> str:
        return ','.join(map(self.socket_url, self.names))


class UpgradeUnderLoadTest(unittest.TestCase):
    builds: ClassVar[Path]

    @classmethod
    def setUpClass(cls) -> None:
        cls.builds = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, target: str, *flags: str, kind: type[Cluster] = Cluster) -> Cluster:
        released = build_released(SOURCE, RELEASE, self.builds, target)
        cluster: Cluster = self.enterContext(kind(str(released), str(self.folder), 3, flags=flags))
        cluster.wait_until_ready()
        return cluster

    def test_lockstepd(self) -> None:
        upgrade_while_driven(self.start('apps/lockstepd/lockstepd'), LOCKSTEPD, LOCKSTEP, LOCKSTEP)

    def test_the_job_queue(self) -> None:
        cluster = self.start('apps/examples/queue/queued', '--enable-log-api', kind=SocketCluster)
        upgrade_while_driven(cluster, QUEUED, LOCKSTEP, JOBS_SIM)
        wait_for_schema(cluster)

    def test_the_orders_with_their_archiver(self) -> None:
        released_tool = build_released(SOURCE, RELEASE, self.builds, 'apps/lockstep/lockstep')
        payments = self.enterContext(Payments(0))
        threading.Thread(target=payments.serve_forever, daemon=True).start()
        self.addCleanup(payments.shutdown)
        (self.folder / 'key').write_bytes(SECRET)
        flags = (f'--payment-url=http://127.0.0.1:{payments.server_port}/charges', f'--jwt-key-file={self.folder / "key"}',
                 '--jwt-sign-method=HS256')
        cluster = self.start('apps/examples/orders/ordersd', '--enable-log-api', '--admin-names=admin', *flags)
        archiver = self.enterContext(Archiver(str(released_tool), self.folder / 'archive', cluster.endpoints, '--file-time=1s', AS_ADMIN))
        archiver.catch_up()

        def upgrade_archiver() -> None:
            """It is rolled back once, too."""
            for tool in (LOCKSTEP, released_tool, LOCKSTEP):
                archiver.finish()
                archiver.command[0] = str(tool)
                archiver.start()
                wait_for_entries(cluster)

        with placing_orders(cluster) as acknowledged:
            upgrade(cluster, ORDERSD, LOCKSTEP, upgrade_archiver)
        wait_for_schema(cluster)
        wait_until(lambda: all(order['status'] == 'PAID' for order in orders_in('--endpoints', cluster.endpoints, AS_ADMIN)),
                   'all payments')
        archiver.finish()

        orders = orders_in('--endpoints', cluster.endpoints, AS_ADMIN)
        self.assertTrue(acknowledged)
        self.assertLessEqual(acknowledged.items(), {order['id']: order['cents'] for order in orders}.items())
        self.assertCountEqual(payments.charged, [f'order={order["id"]}&cents={order["cents"]}' for order in orders])
        self.assertIn('The state equals the members', command(ORDERSD, 'archive', 'verify', archiver.directory))
        command(ORDERSD, 'archive', 'restore', archiver.directory, '--latest', '-o', self.folder / 'backup')
        self.assertEqual(orders_in(self.folder / 'backup'), orders)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[7:], verbosity=2, buffer=True)
