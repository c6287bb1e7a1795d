"""What ./test runs: its build directories, and the stages of each mode. No list depends on the commit, the machine or the time."""
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from builds import ROOT, Build, Test

GCC = Build('build', '')
# Only a build file by file finds a missing include (docs/decisions/0007-unity-builds.md). Its programs never run, so it does not optimise.
FILE_BY_FILE = Build('build-file-by-file', 'clang', ('-Dunity=off', '-Doptimization=0'))

SANITIZER_OPTIONS = ('-Db_lundef=false', '-Doptimization=1')
ASAN_OPTIONS = (*SANITIZER_OPTIONS, '-Db_sanitize=address,undefined', '-Ddassert=true')
ASAN_ENVIRONMENT = ('ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1',
                    'UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1')
ASAN = Build('build-asan', 'clang', (*ASAN_OPTIONS, '-Dfuzzers=false'), environment=ASAN_ENVIRONMENT, timeout_factor=20)
FUZZERS = Build('build-fuzz', 'clang', (*ASAN_OPTIONS, '-Dfuzzers=true'), environment=ASAN_ENVIRONMENT, timeout_factor=10)
TSAN = Build('build-tsan', 'clang', (*SANITIZER_OPTIONS, '-Db_sanitize=thread'), environment=('TSAN_OPTIONS=halt_on_error=1',),
             timeout_factor=10)


def conda_build(folder: str, compiler: str) -> Build:
    """With conda-forge's compiler and libraries. These builds look for changed APIs, so they save the time of optimising."""
    launcher = (str(ROOT / '.ci/conda.sh'), str(ROOT / 'build-conda'), compiler)
    return Build(folder, '', ('-Doptimization=0',), launcher, timeout_factor=20)


CONDA_GCC = conda_build('build-conda-gcc', 'gcc')
CONDA_CLANG = conda_build('build-conda-clang', 'clang')

# Raft, the WAL, and a real server with real clients and `kill -9`. They need little more than ./run builds.
QUICK_TESTS = ('raft', 'raft_scripts', 'raft_nemesis', 'wal', 'clients', 'watch_clients', 'gateway', 'kill')
# A newcomer's first tests. Each layer has one, and together they compile little (build_size_test.py).
FAST_TESTS = (*QUICK_TESTS, 'replica', 'service', 'lease_clients', 'lock_clients', 'small_etcd_sim', 'jobs_sim', 'jobs_property',
              'service_trace', 'readme_commands')
# The code that parses bytes from clients, peers and disks, or stores them. ASan finds most here. `etcd` would add half to the
# time of the stage, so it runs only in `asan-unit`.
ASAN_TESTS = ('base', 'rpc', 'peer', 'node', 'service', 'service_member', 'wal', 'sqlite_backend', 'mvcc', 'bbolt', 'replica', 'io_real')
# Threads exist only in io/real, TLS included, in the store's shared index and in the flight recorder, so only their tests can race.
# An embedded member has threads too, but needs most of the framework, so the nightly stage `tsan-embedded` builds it.
TSAN_TESTS = ('io_real', 'sqlite_threads', 'worlds_real', 'worlds_tls_real', 'flight')
# These tests repeat one check with many seeds or rounds. CI runs their short form, and ./test --nightly the full one.
SLOWEST_TESTS = ('sim_etcd', 'single', 'cluster', 'membership', 'checks', 'sim_life', 'sim_renewal', 'sim_sparse', 'sim_standby',
                 'small_etcd_sim', 'sim_preload', 'service_preload', 'features_sim', 'crashes_sim', 'jobs_sim', 'orders_sim', 'ledger_sim',
                 'people_life', 'profiles_life', 'last_profiles_life', 'stock_life', 'totals_life', 'archive_sim_etcd', 'lock_sim',
                 'service_migrations', 'embedded_processes')
# What another protobuf could break, beyond the basic tests.
TOOLCHAIN_TESTS = ('own_project', 'service_trace', 'service_drive', 'service_stage')
# One cluster has members from two builds, with different releases of protobuf.
MIXED_PROTOBUF_TESTS = ('catalog_from_gcc', 'catalog_to_gcc')
CATALOGS = ('property_tests/process/service/catalog_old', 'property_tests/process/service/catalog_new')
PROGRAMS = ('apps/lockstep/lockstep', 'apps/lockstepd/lockstepd')
SIMULATOR = ('apps/lockstep/lockstep',)
EVERYTHING = ('all',)
LONG_PARTS = 4

Selection = Callable[[Test], bool]


def suites(*names: str) -> Selection:
    return lambda test: test.suite in names


def named(*names: str) -> Selection:
    return lambda test: test.name in names


# property_tests/meson.build describes the suites.
is_regular = suites('', 'tree', 'corpus', 'sim', 'process', 'preload')


def is_check(test: Test) -> bool:
    """It reads the tree, and needs no program of ours."""
    return test.suite == 'tree' and not test.targets


def is_other_regular_test(test: Test) -> bool:
    return is_regular(test) and not is_check(test) and test.name not in SLOWEST_TESTS


def is_basic(test: Test) -> bool:
    """Most unit tests, the fuzzers' corpora, the checks of the tree, and a few real clients."""
    return test.name == 'clients' or (test.suite in ('', 'tree', 'corpus') and test.name not in ('sim_etcd', 'lint', 'lint_samples'))


def is_toolchain_test(test: Test) -> bool:
    return is_basic(test) or test.name in TOOLCHAIN_TESTS


@dataclass(frozen=True)
class Stage:
    """Tests of one build directory. The stage first builds what they need."""
    name: str
    build: Build
    selects: Selection
    targets: tuple[str, ...] = ()  # built in addition
    gcc_targets: tuple[str, ...] = ()  # what the tests use from the GCC build
    test_arguments: tuple[str, ...] = ()  # for each test program
    is_short: bool = False  # it runs the short form of each test
    extra_slots: int = 1  # how many more tests run at once than there are cores; those of real processes mostly wait


QUICK = Stage('quick', GCC, named(*QUICK_TESTS))
FAST = Stage('fast', GCC, named(*FAST_TESTS), is_short=True, extra_slots=3)
FULL = Stage('full', GCC, lambda test: is_regular(test) and not test.is_slow, is_short=True, extra_slots=3)

TREE = Stage('tree', GCC, is_check)
REGULAR = Stage('gcc', GCC, is_other_regular_test, EVERYTHING, extra_slots=3)
SLOWEST = Stage('slowest', GCC, named(*SLOWEST_TESTS), is_short=True)
# Together they have the tests of ./test --full, and the suite `slow`.
REGULAR_STAGES = (TREE, REGULAR, SLOWEST)
# The cheap stages come first. The last two use what `gcc` has built.
ALL = (
    TREE,
    Stage('clang-tidy', GCC, suites('clang_tidy')),
    Stage('tsan', TSAN, named(*TSAN_TESTS)),
    Stage('asan', ASAN, named(*ASAN_TESTS), is_short=True),  # `asan-unit` has the full forms
    REGULAR,
    SLOWEST,
    Stage('promises', GCC, suites('promise')),
)

OTHER_NIGHTLY = (
    Stage('slowest-full', GCC, named(*SLOWEST_TESTS)),
    # One build for two purposes: the digests are Clang's, and the simulator runs under the sanitizers.
    Stage('digests', ASAN, named('digests', 'digests_long'), gcc_targets=SIMULATOR),
    Stage('asan-unit', ASAN, suites('', 'corpus')),
    Stage('asan-sim', ASAN, suites('sim')),
    Stage('asan-process', ASAN, suites('process')),
    Stage('tsan-embedded', TSAN, named('embedded', 'embedded_processes')),
    Stage('fuzzers', FUZZERS, suites('fuzz', 'corpus')),
    Stage('file-by-file', FILE_BY_FILE, named('tidy'), PROGRAMS),
    Stage('conda-gcc', CONDA_GCC, lambda test: is_toolchain_test(test) or test.name in MIXED_PROTOBUF_TESTS, EVERYTHING, CATALOGS),
    Stage('conda-clang', CONDA_CLANG, is_toolchain_test, EVERYTHING),
)


def nightly(tests: Sequence[Test]) -> list[Stage]:
    """One stage for each long test, and then the other stages."""
    long = [test.name for test in tests if test.suite == 'long']
    return [*(Stage(name, GCC, named(name)) for name in long), *OTHER_NIGHTLY]


def by_name(known: Sequence[Stage]) -> dict[str, list[Stage]]:
    """What each name on the command line stands for. `long` is all stages of long tests, and `long-1` is their first part."""
    names = {stage.name: [stage] for stage in known}
    if long := [stage for stage in known if stage not in (*ALL, *OTHER_NIGHTLY)]:
        names['long'] = long
        names |= {f'long-{part + 1}': long[part::LONG_PARTS] for part in range(LONG_PARTS)}
    return names
