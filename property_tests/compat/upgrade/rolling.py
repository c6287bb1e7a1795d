"""A rolling upgrade of three members under load, with a rollback."""
import signal
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from property_tests.support.cluster import Cluster, Drive
from property_tests.support.member import WAIT_SECONDS_MAX, Member, metric, wait_until

ENTRIES_PER_STEP = 500
LEVEL = 'lockstep_feature_level'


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


def wait_for_entries(cluster: Cluster) -> None:
    applied = 'etcd_server_proposals_applied_total'
    wanted = max(metric(cluster.client_url(name), applied) for name in cluster.names) + ENTRIES_PER_STEP
    wait_until(lambda: all(metric(cluster.client_url(name), applied) >= wanted for name in cluster.names), 'more entries')


def newest_level(cluster: Cluster, program: Path) -> float:
    """Returns the feature level of a new cluster of this program, with the same flags."""
    with tempfile.TemporaryDirectory() as folder, Member(str(program), f'{folder}/data', cluster.flags) as member:
        return float(metric(member.client_url, LEVEL))


def upgrade(cluster: Cluster, current: Path, tool: Path, before_last_member: Callable[[], None] = lambda: None) -> None:
    """The caller keeps writing meanwhile. `current` may have the feature level of the release, or a higher one.

    With manual finalization all three members are upgraded, and go back to the release. With the defaults two members go back, and then all
    three are upgraded for good. A service then waits for its operator.
    """
    def levels() -> list[float]:
        return [metric(cluster.client_url(name), LEVEL) for name in cluster.names]

    def restart(name: str, program: str | Path) -> None:
        assert levels() == released_levels, levels()
        cluster.processes[name].stop()
        cluster.program = str(program)
        cluster.start(name)
        cluster.wait_until_ready(name)
        wait_for_entries(cluster)

    released, flags = cluster.program, cluster.flags
    wanted_level = newest_level(cluster, current)
    wait_for_entries(cluster)
    released_levels = levels()
    assert 0 < min(released_levels) == max(released_levels) <= wanted_level, (released_levels, wanted_level)

    cluster.flags = [*flags, '--upgrade-finalization=manual']
    for name in cluster.names:
        restart(name, current)
    cluster.flags = flags
    for name in cluster.names:
        restart(name, released)

    for name, program in (('m0', current), ('m1', current), ('m0', released), ('m1', released), ('m2', current), ('m0', current)):
        restart(name, program)
    before_last_member()
    restart('m1', current)
    if metric(cluster.client_url('m1'), 'lockstep_service_version'):
        subprocess.run([tool, 'upgrade', 'finalize', '--endpoints', cluster.admin_endpoint('m1')], check=True)
    wait_until(lambda: levels() == [wanted_level] * 3, f'the feature level {wanted_level}', details=levels)
    wait_for_entries(cluster)
    print(f'{current.name} is at the levels {levels()}')


def upgrade_while_driven(cluster: Cluster, current: Path, tool: Path, driver: Path) -> None:
    """The command `drive` of `driver` runs 16 clients throughout, and then checks their history."""
    drive = Drive(driver, cluster.endpoints, Path(cluster.directory) / 'history.jsonl', 1000, '--rate', '500')
    with drive.process:
        try:
            upgrade(cluster, current, tool)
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
