#!/usr/bin/python3
"""Three members renew their recordings again and again, under `lockstep drive` and etcd's Go client.

usage: renewal_drive_test.py LOCKSTEPD LOCKSTEP TROUBLES-LIBRARY GO-MODULE SECONDS

GO-MODULE is the directory of a Go module that requires etcd's client. The test is skipped without it, or without Go.
"""
import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from property_tests.process.flight.rig import LOCKSTEP, LOCKSTEPD, PATIENCE, RENEWS, Cluster, FlightTest, renewals, wait_for
from property_tests.support.cluster import Drive
from property_tests.support.member import wait_until

MODULE, SECONDS = Path(sys.argv[4]), int(sys.argv[5])


class Renewals(FlightTest):
    def test_clients_notice_nothing(self) -> None:
        program = self.scratch / 'stock_clients'
        subprocess.run(['go', 'build', '-o', program, Path(__file__).resolve().with_name('stock_clients.go')], cwd=MODULE, check=True,
                       env={**os.environ, 'CGO_ENABLED': '0'})
        with Cluster(LOCKSTEPD, str(self.scratch), 3, flags=['--flight-recorder-bytes=1MiB', *RENEWS]) as cluster:
            wait_for(cluster)
            urls = [cluster.client_url(name) for name in cluster.names]
            clients = subprocess.Popen([program, cluster.endpoints], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
            self.addCleanup(clients.kill)
            drive = Drive(LOCKSTEP, cluster.endpoints, str(self.scratch / 'history'), SECONDS, '--rate', '500')
            code, out, err = drive.finish(SECONDS + 5 * PATIENCE)
            self.assertEqual(code, 0, out + err)
            wait_until(lambda: clients.poll() is not None or all(renewals(url) >= 2 for url in urls),
                       'two renewals of each member', PATIENCE)
            figures = clients.communicate(timeout=PATIENCE)[0]
            self.assertEqual(clients.returncode, 0)
            self.assertEqual(cluster.dead(), [])
            print(f'{sum(map(renewals, urls)):.0f} renewals, {cluster.count_logged("became leader")} leaders\n{out}{figures}')


if __name__ == '__main__':
    if shutil.which('go') is None or not (MODULE / 'go.mod').exists():
        print('SKIP: needs Go and a module with etcd\'s client')
        sys.exit(77)
    unittest.main(argv=sys.argv[:1], verbosity=2)
