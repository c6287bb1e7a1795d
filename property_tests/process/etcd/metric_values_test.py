#!/usr/bin/python3
"""Runs one workload on lockstepd and on etcd 3.7.1, and compares the value of every metric on every member after each step.

Values must be equal unless DIFFERENCES has a rule for them. An absent series counts as 0.
docs/replace-etcd/compatibility.md has the same list.

usage: metric_values_test.py LOCKSTEPD ETCD        exits with 77 if ETCD is missing
"""
import os
import re
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from typing import NamedTuple

from property_tests.process.etcd.metric_shapes import Family, parse
from property_tests.process.etcd.metric_workload import FLAGS, TIMEOUT, Workload
from property_tests.support.cluster import Cluster
from property_tests.support.member import retry

Check = Callable[[float, float], bool]  # compares our value with etcd's


def anything(ours: float, _theirs: float) -> bool:
    return ours >= 0


def at_most(ours: float, theirs: float) -> bool:
    return 0 <= ours <= theirs


def both_or_neither(ours: float, theirs: float) -> bool:
    return (ours > 0) == (theirs > 0)


def within(distance: float) -> Check:
    return lambda ours, theirs: abs(ours - theirs) <= distance


def within_factor(factor: float, slack: float = 0) -> Check:
    return lambda ours, theirs: max(ours, theirs) <= factor * min(ours, theirs) + slack


class Difference(NamedTuple):
    series: str  # a regular expression for the beginning of a name with its labels
    check: Check
    reason: str
    from_step: str = 'start'  # before that step the values are equal


DIFFERENCES = [
    # Another design.
    Difference('go_|etcd_server_go_version', anything, 'there is no Go runtime'),
    Difference('etcd_mvcc_range_total', at_most, 'etcd also counts reads for compaction, health checks, compares and prev_kv', 'compact'),
    Difference('etcd_mvcc_txn_total', at_most, 'etcd counts the read for prev_kv as a second operation', 'implicit_reads'),
    Difference(r'etcd_server_range_duration_seconds|etcd_server_request_duration_seconds.*"Range"', at_most,
               'the health checks of etcd count as Range requests', 'health'),
    Difference(r'etcd_server_request_duration_seconds.*"Cluster\w+Set"', at_most, 'only requests of clients count'),
    Difference(r'etcd_server_request_duration_seconds.*"LeaseRevoke"', within(1), 'only requests of clients count', 'end_leases'),
    Difference(r'etcd_server_\w+_duration_seconds.*"AuthUserList"', at_most, 'reads of users and roles are not log entries'),
    Difference(r'etcd_server_apply_duration_seconds.*"FeatureLevelSet"', anything, 'etcd has no feature level'),
    Difference(r'etcd_server_apply_duration_seconds.*"(unknown|Cluster\w+Set)"', at_most,
               'after a restart etcd counts the entries that it had applied before', 'restart'),
    Difference('etcd_server_proposals_(applied|committed)_total', within(8), 'each server has log entries that the other lacks'),
    Difference('etcd_mvcc_db_open_read_transactions', at_most, 'etcd always keeps one open'),
    Difference('etcd_debugging_disk_backend_commit_(rebalance|spill)', at_most, 'phases of bbolt'),
    Difference('etcd_snap_fsync|etcd_debugging_snap_save_total', anything, 'checkpoints of the store, which are more frequent'),
    Difference(r'etcd_network_peer_received_bytes_total\{From="0"', at_most, 'etcd counts keepalives under member 0'),
    # Sizes.
    Difference('etcd_mvcc_db_total_size', within_factor(4), 'another file format'),
    Difference('etcd_disk_wal_write_bytes_total', within_factor(4, 4096), 'another format, padded to sectors'),
    Difference('etcd_network_peer_(sent|received)_bytes_total', within_factor(3, 4096), 'another protocol'),
    Difference('etcd_network_client_grpc_sent_bytes_total', within_factor(2), 'ids and backups have other sizes'),
    Difference('etcd_network_client_grpc_received_bytes_total', within(20), 'member ids have other sizes', 'raise_alarm'),
    Difference('grpc_server_msg_sent_total.*"Snapshot"', within_factor(3), 'backups have other sizes'),
    Difference('process_(resident_memory|open_fds)|os_fd_used', within_factor(20, 100), 'another program'),
    Difference('process_(virtual_memory_bytes|network)', both_or_neither, 'another program'),
    # Timing.
    Difference('process_start_time_seconds|etcd_debugging_mvcc_db_compaction_last', within(600), 'seconds since 1970'),
    Difference('process_cpu_seconds_total', within(600), 'seconds'),
    Difference('os_fd_limit', lambda ours, theirs: theirs in (0, ours), 'etcd samples it every ten minutes'),
    Difference(r'etcd_disk_wal_(fsync|write)_duration|etcd_disk_backend_commit|etcd_debugging_disk_backend_commit_write',
               both_or_neither, 'writes are batched'),
    Difference('etcd_debugging_server_watch_send_loop', both_or_neither, 'responses are batched'),
    Difference('etcd_network_peer_(round_trip|sent_failures)', anything, 'depends on when members probe and send'),
    Difference(r'etcd_network_active_peers.*Remote="learner"', lambda ours, theirs: (ours, theirs) == (0, 1),
               'etcd still counts a removed member as active, unless a connection to it has failed first', 'remove_member'),
    Difference(r'etcd_network_disconnected_peers_total.*Remote="learner"', lambda ours, theirs: (ours, theirs) == (1, 0),
               'etcd counts no disconnection in that case', 'remove_member'),
    Difference('etcd_server_(slow_apply|slow_read_indexes|heartbeat_send_failures)', anything, 'depends on the load of the machine'),
    Difference('promhttp_metric_handler_requests_total', anything, 'this test polls'),
]


def families_of(workload: Workload, role: str) -> dict[str, Family]:
    """With roles in place of member ids."""
    page = workload.page(workload.running[role])
    for name, member in workload.ids.items():
        page = page.replace(f'"{member}"', f'"{name}"')
    return parse(page)


def comparable(families: dict[str, Family]) -> dict[str, float]:
    """Of a histogram of durations only the count."""
    return {series: value for name, family in families.items() for series, value in family.samples.items()
            if not name.startswith('lockstep_') and not (is_duration(name, family) and not series.startswith(name + '_count'))}


def is_duration(name: str, family: Family) -> bool:
    return family.kind == 'histogram' and name.endswith('seconds')


def wrong_units(families: dict[str, Family], elapsed: float) -> list[str]:
    """No duration is longer than the test, and each mean lies between the bounds of the buckets in use."""
    wrong = []
    for name, family in families.items():
        if not is_duration(name, family):
            continue
        buckets: list[tuple[float, float]] = []
        for series, value in family.samples.items():
            if bound := re.search(r'\ble="([^"]+)"', series):
                buckets.append((float(bound[1]), value))
            elif series.startswith(name + '_sum'):
                count = buckets[-1][1]
                low = max([0, *(bound for bound, below in buckets if below == 0)])
                high = min(bound for bound, below in buckets if below == count)
                if count > 0 and not low <= value / count <= min(high, elapsed * (1000 if name.endswith('milliseconds') else 1)):
                    wrong.append(f'{series} is {value} for {count} observations')
                buckets = []
    return wrong


def differences(ours: Workload, theirs: Workload, steps: list[str], began: float) -> list[str]:
    rules = [rule for rule in DIFFERENCES if rule.from_step in steps]
    found = []
    for role in ours.running:
        families = families_of(ours, role)
        found += wrong_units(families, time.monotonic() - began)
        our_values, their_values = comparable(families), comparable(families_of(theirs, role))
        for series in sorted(our_values.keys() | their_values.keys()):
            pair = our_values.get(series, 0), their_values.get(series, 0)
            if pair[0] != pair[1] and not any(re.match(rule.series, series) and rule.check(*pair) for rule in rules):
                found.append(f'{role}: {series} is {pair[0]}, and {pair[1]} on etcd')
    return found


class MetricValuesTest(unittest.TestCase):
    program = ''
    etcd = ''

    def compare(self, size: int) -> None:
        began = time.monotonic()
        with (tempfile.TemporaryDirectory() as our_folder, Cluster(self.program, our_folder, size, flags=FLAGS) as our_cluster,
              tempfile.TemporaryDirectory() as their_folder, Cluster(self.etcd, their_folder, size, flags=FLAGS) as their_cluster):
            ours, theirs = Workload(our_cluster), Workload(their_cluster)
            steps: list[str] = []

            def check_values() -> None:
                found = differences(ours, theirs, steps, began)
                self.assertFalse(found, '\n'.join(found))

            for our_step, their_step in zip(ours.steps(), theirs.steps()):
                steps.append(our_step.__name__)
                our_step()
                their_step()
                ours.wait_for_followers()
                theirs.wait_for_followers()
                # Some values change after the response.
                retry(check_values, f'equal values after the step {steps[-1]}', timeout=TIMEOUT / 2, interval=0.5)

    def test_one_member(self) -> None:
        self.compare(1)

    def test_three_members(self) -> None:
        self.compare(3)


if __name__ == '__main__':
    if len(sys.argv) < 3 or not os.access(sys.argv[2], os.X_OK):
        print('SKIP: etcd 3.7.1 is missing')
        sys.exit(77)
    MetricValuesTest.program, MetricValuesTest.etcd = (os.path.abspath(path) for path in sys.argv[1:3])
    unittest.main(argv=sys.argv[:1])
