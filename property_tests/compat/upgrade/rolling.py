"""A rolling upgrade of three members under load, with a rollback."""
import signal
import subprocess
from collections.abc import Callable
from pathlib import Path

from property_tests.support.cluster import Cluster, Drive
from property_tests.support.member import WAIT_SECONDS_MAX, metric, wait_until

ENTRIES_PER_STEP = 500


def wait_for_entries(cluster: Cluster) -> None:
    applied = 'etcd_server_proposals_applied_total'
    wanted = max(metric(cluster.client_url(name), applied) for name in cluster.names) + ENTRIES_PER_STEP
    wait_until(lambda: all(metric(cluster.client_url(name), applied) >= wanted for name in cluster.names), 'more entries')


def upgrade(cluster: Cluster, current: Path, released_level: int, before_last_member: Callable[[], None] = lambda: None) -> None:
    """The caller keeps writing meanwhile. Two members go back to the release, and then all three are upgraded."""
    def levels() -> list[float]:
        return [metric(cluster.client_url(name), 'lockstep_feature_level') for name in cluster.names]

    def restart(name: str, program: str | Path) -> None:
        assert levels() == [released_level] * 3, levels()
        cluster.processes[name].stop()
        cluster.program = str(program)
        cluster.start(name)
        cluster.wait_until_ready(name)
        wait_for_entries(cluster)

    released = cluster.program
    wait_for_entries(cluster)
    for name, program in (('m0', current), ('m1', current), ('m0', released), ('m1', released), ('m2', current), ('m0', current)):
        restart(name, program)
    before_last_member()
    restart('m1', current)
    wait_until(lambda: min(levels()) > released_level, 'a higher feature level')
    wait_for_entries(cluster)
    print(f'{current.name} is at the levels {levels()}')


def upgrade_while_driven(cluster: Cluster, current: Path, driver: Path, released_level: int) -> None:
    """The command `drive` of `driver` runs 16 clients throughout, and then checks their history."""
    drive = Drive(driver, cluster.endpoints, Path(cluster.directory) / 'history.jsonl', 1000, '--rate', '500')
    with drive.process:
        try:
            upgrade(cluster, current, released_level)
            drive.process.send_signal(signal.SIGINT)
            code, output, errors = drive.finish(5 * WAIT_SECONDS_MAX)
        finally:
            drive.process.kill()
    assert code == 0, output + errors
    print(output)


def wait_for_schema(cluster: Cluster) -> None:
    def has_schema(name: str) -> bool:
        return b'this build fits' in subprocess.run([*cluster.command(name), '--check'], capture_output=True, check=True).stdout
    wait_until(lambda: all(has_schema(name) for name in cluster.names), 'a stored schema on every member')
