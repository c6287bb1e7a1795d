"""How long the parts of ./test --all take. `Takes` counts yardsticks (yardstick.py), so the numbers hold on machines of any speed.

To measure them again, run this in a fresh clone on a machine that does nothing else, and copy the lines that it prints at its end:

    CCACHE_RECACHE=1 LOCKSTEP_TEST_MINUTES=600 ./test --all

Most are measured. The tests and the build of everything with ASan and UBSan, and the fuzzers, are extrapolated from samples.
"""
from yardstick import Pace, Takes

ALL_CORES, TWO_CORES, ONE_CORE, CLOCK = Pace.ALL_CORES, Pace.TWO_CORES, Pace.ONE_CORE, Pace.CLOCK

TAKES: dict[str, Takes] = {
    'build with GCC': Takes(610, ALL_CORES),
    'cluster_long': Takes(352, TWO_CORES),
    'membership_long': Takes(256, TWO_CORES),
    'build of the inner tests with ASan and UBSan': Takes(1057, ALL_CORES),
    'inner tests with ASan and UBSan': Takes(381, ALL_CORES),
    'build with Clang': Takes(1256, ALL_CORES),
    'digests of GCC and Clang': Takes(254, TWO_CORES),
    'build with TSan': Takes(108, ALL_CORES),
    'tests with TSan': Takes(90, ALL_CORES),
    'cluster_faults_long': Takes(134, CLOCK),
    'kill_100': Takes(96, CLOCK),
    'differential_50000': Takes(142, CLOCK),
    'differential_watches_8000': Takes(68, CLOCK),
    'differential_members_26': Takes(72, CLOCK),
    'bank_processes_60': Takes(65, CLOCK),
    'raft_nemesis_long': Takes(7, ONE_CORE),
    'flight_lives_90': Takes(110, CLOCK),
    'flight_page': Takes(13, CLOCK),
    'report_page': Takes(8, CLOCK),
    'serializability_search_million': Takes(18, ONE_CORE),
    'compare': Takes(149, ONE_CORE),
    'cluster_faults_etcd': Takes(75, CLOCK),
    'membership_under_load_etcd': Takes(76, CLOCK),
    'rot': Takes(60, TWO_CORES),
    'queue_sim_long': Takes(69, TWO_CORES),
    'tickets_sim_long': Takes(58, TWO_CORES),
    'lock_sim_long': Takes(111, TWO_CORES),
    'single_long': Takes(310, TWO_CORES),
    'bank_sim_long': Takes(216, TWO_CORES),
    'packages': Takes(45, CLOCK),
    'clang_tidy_samples': Takes(3, CLOCK),
    'differential_3_7': Takes(52, CLOCK),
    'differential_watches_3_7': Takes(39, CLOCK),
    'differential_members_3_7': Takes(41, CLOCK),
    'differential_auth_3_7': Takes(15, CLOCK),
    'differential_signed_auth_3_7': Takes(5, CLOCK),
    'ui_page': Takes(17, CLOCK),
    'alarm_etcdctl_3_7': Takes(5, CLOCK),
    'checks_long': Takes(66, CLOCK),
    'sim_discovery_long': Takes(6, CLOCK),
    'released': Takes(39, CLOCK),
    'upgrade': Takes(110, CLOCK),
    'second_release': Takes(220, CLOCK),
    'auth_etcdctl_3_7': Takes(18, CLOCK),
    'clients_etcdctl_3_7': Takes(4, CLOCK),
    'watch_etcdctl_3_7': Takes(8, CLOCK),
    'lease_etcdctl_3_7': Takes(16, CLOCK),
    'lock_etcdctl_3_7': Takes(4, CLOCK),
    'mirror_etcdctl_3_7': Takes(1, CLOCK),
    'room_etcdctl_3_7': Takes(6, CLOCK),
    'tls_etcdctl_3_7': Takes(22, CLOCK),
    'checks_etcdctl_3_7': Takes(36, CLOCK),
    'bench_users_etcd': Takes(27, CLOCK),
    'source': Takes(400, TWO_CORES),
    'build with ASan and UBSan': Takes(1342, ALL_CORES),
    'tests with ASan and UBSan': Takes(1000, ALL_CORES),
    'fuzzers': Takes(100, ALL_CORES),
    'headers by themselves': Takes(205, ALL_CORES),
}
