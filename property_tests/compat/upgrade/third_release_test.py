#!/usr/bin/python3
"""A cluster of the release bbeee1ff is upgraded under load, with a rollback. It then has a lineage, and rejects a restored member.
A service of that release then also has a stored schema.

usage: third_release_test.py SOURCE LOCKSTEPD QUEUED LOCKSTEP JOBS_SIM

The old programs are built from the history of the git repository SOURCE. Without it the tests are skipped.
"""
import json
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any, ClassVar

from property_tests.compat.upgrade.releases import build_released
from property_tests.compat.upgrade.rolling import upgrade_while_driven, wait_for_schema
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import retry_etcdctl
from property_tests.support.member import READY, WAIT_SECONDS_MAX, retry, wait_until

SOURCE, LOCKSTEPD, QUEUED, LOCKSTEP, JOBS_SIM = (Path(argument).resolve() for argument in sys.argv[1:6])
RELEASED_LEVEL = 10


def post(url: str, request: dict[str, Any]) -> Any:
    with urllib.request.urlopen(url, json.dumps(request).encode(), timeout=WAIT_SECONDS_MAX) as response:
        return json.load(response)


def put_key(url: str) -> int:
    """Returns the number of writes so far."""
    return int(post(url + '/v3/kv/put', {'key': 'aw==', 'value': 'dg=='})['header']['revision']) - 1


def put_job(url: str) -> int:
    """Returns the number of writes so far."""
    post(url + '/jobs.Queue/Put', {'body': 'ag=='})
    return int(post(url + '/jobs.Queue/Size', {})['ready'])


class ThirdReleaseTest(unittest.TestCase):
    builds: ClassVar[Path]

    @classmethod
    def setUpClass(cls) -> None:
        cls.builds = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def start(self, released: Path, *flags: str) -> Cluster:
        cluster: Cluster = self.enterContext(Cluster(str(released), self.enterContext(tempfile.TemporaryDirectory()), 3, flags=flags))
        cluster.wait_until_ready()
        return cluster

    def check_lineage(self, cluster: Cluster, write: Callable[[str], int]) -> None:
        folder = Path(cluster.directory)
        count = retry(lambda: write(cluster.client_url('m0')), 'a write', OSError)

        def lineages(name: str) -> list[str]:
            return [path.name for path in (folder / name).glob('lineage/id-*')]

        wait_until(lambda: all(lineages(name) for name in cluster.names), 'a lineage on every member')
        self.assertEqual([lineages('m1'), lineages('m2')], [lineages('m0')] * 2)

        self.restore(cluster, 'm2')
        cluster.processes['m2'].wait_for_log('lineage mismatch')
        self.assertGreater(retry(lambda: write(cluster.client_url('m0')), 'a write beside the restored member', OSError), count)
        self.assertEqual(retry_etcdctl(cluster.client_url('m0'), 'alarm', 'list'), '')
        self.assertNotIn(READY, cluster.processes['m2'].output())

    def restore(self, cluster: Cluster, name: str) -> None:
        """Restores a new backup on this member alone, with its usual flags."""
        backup, directory = Path(cluster.directory) / 'backup', Path(cluster.directory) / name
        subprocess.run([LOCKSTEP, 'snapshot', 'save', backup, '--endpoints', cluster.client_url(name)], check=True, capture_output=True)
        cluster.processes[name].stop()
        shutil.rmtree(directory)
        members = ','.join(f'{one}={cluster.peer_url(one)}' for one in cluster.names)
        subprocess.run([LOCKSTEP, 'snapshot', 'restore', backup, '--name', name, '--data-dir', directory, '--initial-cluster', members,
                        '--initial-cluster-token', 'test', '--initial-advertise-peer-urls', cluster.peer_url(name)],
                       check=True, capture_output=True)
        cluster.start(name)

    def test_lockstepd(self) -> None:
        cluster = self.start(build_released(SOURCE, 'bbeee1ff', self.builds))
        upgrade_while_driven(cluster, LOCKSTEPD, LOCKSTEP, RELEASED_LEVEL)
        self.check_lineage(cluster, put_key)

    def test_a_service(self) -> None:
        cluster = self.start(build_released(SOURCE, 'bbeee1ff', self.builds, 'apps/examples/queue/queued'), '--enable-log-api')
        upgrade_while_driven(cluster, QUEUED, JOBS_SIM, RELEASED_LEVEL)
        wait_for_schema(cluster)
        self.check_lineage(cluster, put_job)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[6:], verbosity=2)
