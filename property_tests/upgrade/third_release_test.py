#!/usr/bin/python3
"""A cluster of the release bbeee1ff is upgraded under load, with a rollback. It then has a lineage, and rejects a restored member.
A service of that release, or of d22e892d, then also has a stored schema.

usage: third_release_test.py SOURCE LOCKSTEPD QUEUED LOCKSTEP JOBS_SIM

The old programs are built from the history of the git repository SOURCE. Without it the tests are skipped.
"""
import json
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any, ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / 'interop'))
from cluster import Cluster, Drive  # noqa: E402
from etcdctl import retry_etcdctl  # noqa: E402
from member import READY, WAIT_SECONDS_MAX, metric, retry, wait_until  # noqa: E402
from releases import build_released  # noqa: E402

SOURCE, LOCKSTEPD, QUEUED, LOCKSTEP, JOBS_SIM = (Path(argument).resolve() for argument in sys.argv[1:6])
ENTRIES_PER_STEP = 500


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

    def upgrade_under_load(self, cluster: Cluster, current: Path, driver: Path, released_level: int = 10) -> None:
        """The command `drive` of `driver` runs 16 clients throughout, and then checks their history."""
        def levels() -> list[float]:
            return [metric(cluster.client_url(name), 'lockstep_feature_level') for name in cluster.names]

        def wait_for_entries() -> None:
            applied = 'etcd_server_proposals_applied_total'
            wanted = max(metric(cluster.client_url(name), applied) for name in cluster.names) + ENTRIES_PER_STEP
            wait_until(lambda: all(metric(cluster.client_url(name), applied) >= wanted for name in cluster.names), 'more entries')

        released = cluster.program
        drive = Drive(driver, cluster.endpoints, Path(cluster.directory) / 'history.jsonl', 1000, '--rate', '500')
        self.enterContext(drive.process)
        self.addCleanup(drive.process.kill)
        wait_for_entries()
        # Two members go back before the last one has followed.
        for name, program in (('m0', current), ('m1', current), ('m0', released), ('m1', released), ('m2', current), ('m0', current),
                              ('m1', current)):
            self.assertEqual(levels(), [released_level] * 3)
            cluster.processes[name].stop()
            cluster.program = str(program)
            cluster.start(name)
            cluster.wait_until_ready(name)
            wait_for_entries()
        wait_until(lambda: min(levels()) > released_level, 'a higher feature level')
        wait_for_entries()
        drive.process.send_signal(signal.SIGINT)
        code, output, errors = drive.finish(5 * WAIT_SECONDS_MAX)
        self.assertEqual(code, 0, output + errors)
        print(f'{current.name} at level {levels()}: {output}')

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
        self.upgrade_under_load(cluster, LOCKSTEPD, LOCKSTEP)
        self.check_lineage(cluster, put_key)

    def test_a_service(self) -> None:
        cluster = self.start(build_released(SOURCE, 'bbeee1ff', self.builds, 'apps/examples/queue/queued'), '--enable-log-api')
        self.upgrade_under_load(cluster, QUEUED, JOBS_SIM)
        self.check_schema(cluster)
        self.check_lineage(cluster, put_job)

    def test_a_service_of_the_fourth_release(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        cluster = self.start(build_released(SOURCE, 'd22e892d', folder, 'apps/examples/queue/queued'), '--enable-log-api')
        self.upgrade_under_load(cluster, QUEUED, JOBS_SIM, 15)
        self.check_schema(cluster)

    def check_schema(self, cluster: Cluster) -> None:
        def has_schema(name: str) -> bool:
            return b'this build fits' in subprocess.run([*cluster.command(name), '--check'], capture_output=True, check=True).stdout
        wait_until(lambda: all(has_schema(name) for name in cluster.names), 'a stored schema on every member')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[6:], verbosity=2)
