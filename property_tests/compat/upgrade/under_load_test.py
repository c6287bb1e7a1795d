#!/usr/bin/python3
"""Clusters of the last release are upgraded under load, with a rollback: lockstepd, the job queue, the orders and the payments.

usage: under_load_test.py SOURCE LOCKSTEPD LOCKSTEP QUEUED JOBS_SIM ORDERSD PAYMENTSD [TEST...]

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
from property_tests.compat.upgrade.payments import RELEASED_LEVEL, PaymentsCluster, payments_in
from property_tests.compat.upgrade.releases import build_released
from property_tests.compat.upgrade.rolling import SocketCluster, upgrade, upgrade_while_driven, wait_for_entries, wait_for_schema
from property_tests.process.archive.archive_rig import Archiver, command, requests_of, wait_until
from property_tests.process.service.rig import OPENER
from property_tests.support.cluster import Cluster
from property_tests.support.member import metric

SOURCE, LOCKSTEPD, LOCKSTEP, QUEUED, JOBS_SIM, ORDERSD, PAYMENTSD = (Path(argument).resolve() for argument in sys.argv[1:8])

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


class UpgradeUnderLoadTest(unittest.TestCase):
    builds: ClassVar[Path]

    @classmethod
    def setUpClass(cls) -> None:
        cls.builds = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def released(self, target: str) -> Path:
        return build_released(SOURCE, RELEASE, self.builds, target, Path(__file__).with_name('paymentsd'))

    def start(self, target: str, *flags: str, kind: type[Cluster] = Cluster) -> Cluster:
        cluster: Cluster = self.enterContext(kind(str(self.released(target)), str(self.folder), 3, flags=flags))
        cluster.wait_until_ready()
        return cluster

    def test_lockstepd(self) -> None:
        upgrade_while_driven(self.start('apps/lockstepd/lockstepd'), LOCKSTEPD, LOCKSTEP, LOCKSTEP)

    def test_the_job_queue(self) -> None:
        cluster = self.start('apps/examples/queue/queued', '--enable-log-api', kind=SocketCluster)
        upgrade_while_driven(cluster, QUEUED, LOCKSTEP, JOBS_SIM)
        wait_for_schema(cluster)

    def test_the_orders_with_their_archiver(self) -> None:
        released_tool = self.released('apps/lockstep/lockstep')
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

    def test_the_payments_with_crashes_a_fix_and_a_new_member(self) -> None:
        released = self.released('paymentsd/paymentsd')
        cluster = self.enterContext(PaymentsCluster(released, self.folder, 'PAYMENTS_CRASH=skipped'))
        cluster.wait_until_ready()
        archiver = self.enterContext(Archiver(str(LOCKSTEP), self.folder / 'archive', cluster.endpoints, '--file-time=1s'))
        archiver.catch_up()

        with cluster.paying():
            cluster.wait_for_payments()
            self.crash_in_the_release(cluster)
            self.crash_before_finalization_and_go_back(cluster, released)
            self.finalize_and_crash(cluster)
            cluster.deploy(PAYMENTSD, 'PAYMENTS_FIXED=1')
            self.add_member(cluster)

        def payments_of(name: str) -> dict[str, Any]:
            return payments_in(PAYMENTSD, '--endpoints', cluster.socket_url(name))
        wait_until(lambda: all(payment.get('isSettled') for payment in payments_of('m0').values()), 'all timers')
        archiver.finish()

        payments = payments_of('m0')
        self.assertEqual(set(cluster.acknowledged.values()), {1, 2})
        self.assertLessEqual(cluster.acknowledged.items(), {key: payment['fee'] for key, payment in payments.items()}.items())
        self.assertEqual(payments.keys() & {'skipped', 'rolled back', 'refused'}, {'rolled back'})
        for name in cluster.names:
            self.assertEqual(payments_of(name), payments)
            with OPENER.open(cluster.client_url(name) + '/metrics', timeout=60) as page:
                self.assertNotRegex(page.read().decode(), r'(?m)^(etcd_debugging_server_alarms|lockstep_repairs_total)\S* [1-9]')
        self.assertEqual(cluster.count_logged('different states'), 0)
        self.check_archive(archiver.directory, released, payments)
        print(f'{len(cluster.acknowledged)} acknowledged payments')

    def crash_in_the_release(self, cluster: PaymentsCluster) -> None:
        """That leaves an amendment in the log and in the archive."""
        cluster.crash('skipped')
        cluster.supervise_until(lambda: all(metric(cluster.client_url(name), 'lockstep_service_skipped_entries_total')
                                            for name in cluster.names), 'the skip')
        cluster.wait_for_payments()

    def crash_before_finalization_and_go_back(self, cluster: PaymentsCluster, released: Path) -> None:
        """The entry is committed, so it ends every member that applies it, until a build without the bug does."""
        cluster.deploy(PAYMENTSD, 'PAYMENTS_CRASH=rolled back')
        self.assertEqual(cluster.levels(), {RELEASED_LEVEL})
        cluster.crash('rolled back')
        cluster.supervise_until(lambda: all(cluster.last_words(name, 0).count('a handler has crashed') >= 3 for name in cluster.names),
                                'each member to crash twice in that entry')
        for name in cluster.names:
            cluster.kill(name)
        cluster.program, cluster.variables = str(released), ()
        cluster.heal()
        cluster.wait_until_ready()
        cluster.wait_for_payments()

    def finalize_and_crash(self, cluster: PaymentsCluster) -> None:
        """Afterwards the same kind of crash needs no operator."""
        cluster.deploy(PAYMENTSD, 'PAYMENTS_CRASH=refused')
        self.assertEqual(cluster.levels(), {RELEASED_LEVEL})
        command(LOCKSTEP, 'upgrade', 'finalize', '--endpoints', cluster.socket_url('m1'), '--command-timeout=60s')
        wait_until(lambda: min(cluster.levels()) > RELEASED_LEVEL, 'the new feature level')
        cluster.wait_for_payments()
        cluster.crash('refused')
        cluster.supervise_until(lambda: 'which has crashed it' in cluster.pay('m0', 'refused') and not cluster.dead(), 'the refusal')
        cluster.wait_until_ready()
        cluster.wait_for_payments()

    def add_member(self, cluster: PaymentsCluster) -> None:
        """It has the fix, so it would compute other fees from the entries of the release."""
        cluster.add_member(LOCKSTEP)
        self.assertIn('incoming-leader-snapshot-index', cluster.processes['m3'].output())
        cluster.wait_for_payments()

    def check_archive(self, archive: Path, released: Path, payments: dict[str, Any]) -> None:
        def restored(**variables: str) -> dict[str, Any]:
            backup = self.folder / 'backup'
            backup.unlink(missing_ok=True)
            output = command(PAYMENTSD, 'archive', 'restore', archive, '--latest', '-o', backup, code=0, **variables)
            self.assertIn("has reached a state with a member's hash", output)
            return payments_in(PAYMENTSD, backup)

        # The archiver has taken a base after the switch, so the build with the fix runs no entry of the release.
        self.assertEqual(restored(PAYMENTS_FIXED='1'), payments)
        self.assertIn('use the build that the members ran', command(PAYMENTSD, 'archive', 'verify', archive, code=1, PAYMENTS_FIXED='1'))
        self.assertEqual(command(PAYMENTSD, 'archive', 'verify', archive).count('The state equals the members'), 1)
        has_outcome = [request['changes'] is not None for request in requests_of(PAYMENTSD, archive, '--changes', '--method=Pay')]
        self.assertEqual([key for key, _ in itertools.groupby(has_outcome)], [False, True])

        # A build without the fix differs in exactly the payments that have got it.
        fixed_count = sum(payment['fee'] == 2 for payment in payments.values())
        self.assertRegex(command(PAYMENTSD, 'archive', 'rehearse', archive, '--against', released, code=3)[-200:],
                         rf"differs from the members' in {fixed_count} of \d+ commands.\n$")

        # From the first base, a restore passes the amendment, the rollback, the switch and the fix.
        for base in sorted(archive.glob('base-*'))[1:]:
            base.unlink()
        self.assertEqual(restored(), payments)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[8:], verbosity=2, buffer=True)
