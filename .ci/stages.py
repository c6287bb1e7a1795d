"""What ./test runs: its build directories, and the stages of ./test --all from the most valuable on."""
import json
import sys
from collections.abc import Iterator
from pathlib import Path

from budget import Budget, Stage
from builds import Build
from planner import Planner

GCC = Build('build with GCC', 'build', 'g++')
FAST_TESTS = ('--no-suite', 'long')

# What takes bytes from strangers and disks, or keeps them. A sanitizer finds most here, and the simulator's half of the build waits.
ASAN_INNER_TESTS = {'tls': 'io/real/tls/tls_test', 'rpc': 'core/rpc/rpc_test', 'peer': 'core/peer/peer_test', 'etcd': 'core/etcd/etcd_test',
                    'wal': 'storage/wal/wal_test', 'sqlite_backend': 'storage/sqlite/sqlite_backend_test', 'mvcc': 'storage/mvcc/mvcc_test',
                    'replica': 'core/replica/replica_test', 'io_real': 'io/real/io_real_test',
                    'redaction': 'core/etcd/redaction/redaction_test'}
ASAN_OPTIONS = ('-Db_sanitize=address,undefined', '-Db_lundef=false', '-Ddassert=true', '-Doptimization=1', '-Dfuzzers=true')
ASAN_INNER = Build('build of the inner tests with ASan and UBSan', 'build-asan', 'clang++', ASAN_OPTIONS, tuple(ASAN_INNER_TESTS.values()))
ASAN = Build('build with ASan and UBSan', 'build-asan', 'clang++', ASAN_OPTIONS)
# Tests that take 30 s at most may take ten minutes here: two of them at a time on a slow machine did take five.
ASAN_LIMITS = ('-t', '20')
ASAN_TESTS = (*ASAN_LIMITS, '--no-suite', 'long', '--no-suite', 'tree', '--no-suite', 'preload', '--no-suite', 'fuzz')
ASAN_ENVIRONMENT = {'ASAN_OPTIONS': 'detect_stack_use_after_return=1:strict_string_checks=1',
                    'UBSAN_OPTIONS': 'halt_on_error=1:print_stacktrace=1'}

# Clang compiles and runs every test in the sanitizer build; here it makes the programs as they are shipped, and file by file
# (docs/decisions/0007-unity-builds.md).
CLANG = Build('build with Clang', 'build-clang', 'clang++', ('-Dunity=off',), ('apps/lockstep/lockstep', 'apps/lockstepd/lockstepd'))
DIGESTS = Path(__file__).resolve().with_name('digests.py')

# Threads exist only in io/real, TLS included, in the store's shared index and in the flight recorder, so only their tests can race.
TSAN = Build('build with TSan', 'build-tsan', 'clang++', ('-Db_sanitize=thread', '-Db_lundef=false', '-Doptimization=1'),
             ('io/real/io_real_test', 'storage/sqlite/sqlite_backend_test', 'storage/sqlite/sqlite_shm_stress_test',
              'property_tests/worlds/worlds_real_test', 'property_tests/worlds/worlds_tls_real_test', 'apps/flight/flight_test'))
TSAN_TESTS = ('-t', '10', 'io_real', 'sqlite_backend', 'sqlite_shm_stress', 'worlds_real', 'worlds_tls_real', 'flight')

# Tests of the suite `long`, from the most valuable on. One that is not named here comes after them.
LONG_GROUPS = ('cluster_long', 'membership_long')
LONG_OTHERS = (
    # Real servers under faults, and beside a real etcd.
    'cluster_faults_long', 'kill_100', 'differential_50000', 'differential_watches_8000', 'differential_members_26', 'bank_processes_60',
    'flight_lives_90', 'flight_page',
    'raft_nemesis_long', 'report_page', 'serializability_search_million', 'compare', 'cluster_faults_etcd', 'membership_under_load_etcd',
    # Simulations of what hardly changes any more.
    'rot', 'queue_sim_long', 'tickets_sim_long', 'lock_sim_long', 'single_long', 'bank_sim_long')


def stages(planner: Planner, budget: Budget) -> Iterator[Stage]:
    """The stages that follow the fast tests. Each is made when its turn has come.

    The long simulations of groups have found most, and need no other build. The sanitizers come next, first with the code that strangers
    and disks talk to. The digests need two programs only, and guard the promise that a seed is a run. Few files have threads that could
    race. Then come the other long tests, and everything else with sanitizers, which takes as long as all before it. Fuzzers cost little
    once that build stands. A header that needs its neighbours harms nobody who runs a server.
    """
    long_tests = read_long_tests()
    yield from (planner.long_tests([name], GCC) for name in LONG_GROUPS if name in long_tests)
    yield planner.suite('inner tests with ASan and UBSan', ASAN_INNER, (*ASAN_LIMITS, *ASAN_INNER_TESTS), ASAN_ENVIRONMENT)
    compare_digests = [sys.executable, str(DIGESTS), str(GCC.directory), str(CLANG.directory)]
    yield planner.program('digests of GCC and Clang', [GCC, CLANG], compare_digests, CLANG.directory / 'digests.log')
    yield planner.suite('tests with TSan', TSAN, TSAN_TESTS, {'TSAN_OPTIONS': 'halt_on_error=1'})
    others = [name for name in dict.fromkeys((*LONG_OTHERS, *long_tests)) if name in long_tests and name not in LONG_GROUPS]
    # Those that do not need the machine for themselves run side by side, as many as fit. Then the rest has its turn, one by one.
    together = planner.those_that_fit((name for name in others if long_tests[name]), budget.left())
    if together:
        yield planner.long_tests(together, GCC)
    yield from (planner.long_tests([name], GCC) for name in others if name not in together)
    yield planner.suite('tests with ASan and UBSan', ASAN, ASAN_TESTS, ASAN_ENVIRONMENT)
    yield planner.suite('fuzzers', ASAN, ('-t', '10', '--suite', 'fuzz'), ASAN_ENVIRONMENT)
    yield planner.suite('headers by themselves', CLANG, ('tidy',))


def read_long_tests() -> dict[str, bool]:
    """The suite `long` of the GCC build; and of each test whether it may run beside others."""
    file = GCC.directory / 'meson-info/intro-tests.json'
    tests = json.loads(file.read_text(encoding='utf-8')) if file.exists() else []
    return {test['name']: test['is_parallel'] for test in tests if any(suite.endswith(':long') for suite in test['suite'])}
