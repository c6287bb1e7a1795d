"""What ./test runs: its build directories, and the stages of each mode. No list depends on the commit, the machine or the time."""
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from builds import ROOT, Build, Test

GCC = Build('build', 'g++')
CLANG = Build('build-clang', 'clang++')
# Only a build file by file finds a missing include (docs/decisions/0007-unity-builds.md). Its programs never run, so it does not optimise.
FILE_BY_FILE = Build('build-file-by-file', 'clang++', ('-Dunity=off', '-Doptimization=0'))

SANITIZER_OPTIONS = ('-Db_lundef=false', '-Doptimization=1')
ASAN_OPTIONS = (*SANITIZER_OPTIONS, '-Db_sanitize=address,undefined', '-Ddassert=true')
ASAN_ENVIRONMENT = ('ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1',
                    'UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1')
ASAN = Build('build-asan', 'clang++', (*ASAN_OPTIONS, '-Dfuzzers=false'), environment=ASAN_ENVIRONMENT, timeout_factor=20)
FUZZERS = Build('build-fuzz', 'clang++', (*ASAN_OPTIONS, '-Dfuzzers=true'), environment=ASAN_ENVIRONMENT, timeout_factor=10)
TSAN = Build('build-tsan', 'clang++', (*SANITIZER_OPTIONS, '-Db_sanitize=thread'), environment=('TSAN_OPTIONS=halt_on_error=1',),
             timeout_factor=10)


def conda_build(folder: str, compiler: str) -> Build:
    """With conda-forge's compiler and libraries. These builds look for changed APIs, so they save the time of optimising."""
    launcher = (str(ROOT / '.ci/conda.sh'), str(ROOT / 'build-conda'), compiler)
    return Build(folder, '', ('-Doptimization=0',), launcher, timeout_factor=20)


GCC_14 = conda_build('build-gcc14', 'gcc')
CLANG_18 = conda_build('build-clang18', 'clang')

# Raft, the WAL, and a real server with real clients and `kill -9`. They need little more than ./run builds.
QUICK_TESTS = ('raft', 'raft_scripts', 'raft_nemesis', 'wal', 'clients', 'watch_clients', 'gateway', 'kill')
# The code that parses bytes from clients, peers and disks, or stores them. ASan finds most here.
ASAN_TESTS = ('base', 'rpc', 'peer', 'node', 'service', 'etcd', 'wal', 'sqlite_backend', 'mvcc', 'bbolt', 'replica', 'io_real')
# Threads exist only in io/real, TLS included, in the store's shared index and in the flight recorder, so only their tests can race.
TSAN_TESTS = ('io_real', 'sqlite_backend', 'worlds_real', 'worlds_tls_real', 'flight')
# What another protobuf could break, beyond the basic tests.
TOOLCHAIN_TESTS = ('own_project', 'service_trace', 'service_drive', 'service_stage')
# One cluster has members from two builds, with different releases of protobuf.
MIXED_PROTOBUF_TESTS = ('catalog_from_gcc', 'catalog_to_gcc')
CATALOGS = ('property_tests/service/catalog_old', 'property_tests/service/catalog_new')
PROGRAMS = ('apps/lockstep/lockstep', 'apps/lockstepd/lockstepd')
SIMULATOR = ('apps/lockstep/lockstep',)
# The manual uses these after ./test, but no fast test does.
EXAMPLES = ('apps/examples/kv/kvd', 'apps/examples/queue/queue', 'apps/examples/seats/seatsd')
EVERYTHING = ('all',)

Selection = Callable[[Test], bool]


def suites(*names: str) -> Selection:
    return lambda test: test.suite in names


def named(*names: str) -> Selection:
    return lambda test: test.name in names


# property_tests/meson.build describes the suites.
is_regular = suites('', 'tree', 'corpus', 'sim', 'process', 'preload')


def is_fast(test: Test) -> bool:
    return is_regular(test) and not test.is_slow


def is_basic(test: Test) -> bool:
    """Most unit tests, the fuzzers' corpora, the checks of the tree, and a few real clients."""
    return test.name == 'clients' or (test.suite in ('', 'tree', 'corpus') and test.name not in ('sim_etcd', 'lint', 'lint_samples'))


def is_toolchain_test(test: Test) -> bool:
    return is_basic(test) or test.name in TOOLCHAIN_TESTS


def is_other_unit_test(test: Test) -> bool:
    return test.suite in ('', 'corpus') and test.name not in ASAN_TESTS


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


FAST = Stage('fast', GCC, is_fast, EXAMPLES, is_short=True, extra_slots=3)
QUICK = Stage('quick', GCC, named(*QUICK_TESTS))
FULL = Stage('full', GCC, is_regular, EVERYTHING, extra_slots=3)

ALL = (
    FULL,
    Stage('promises', GCC, suites('promise')),
    Stage('asan', ASAN, named(*ASAN_TESTS)),
    # One build for two purposes: the digests are Clang's, and the simulator runs under the sanitizers.
    Stage('digests', ASAN, named('digests'), gcc_targets=SIMULATOR),
    Stage('clang-tidy', GCC, suites('clang_tidy'), EVERYTHING),
    Stage('tsan', TSAN, named(*TSAN_TESTS)),
)

NIGHTLY_BUILDS = (
    Stage('asan-unit', ASAN, is_other_unit_test),
    Stage('asan-sim', ASAN, suites('sim')),
    Stage('asan-process', ASAN, suites('process')),
    Stage('fuzzers', FUZZERS, suites('fuzz', 'corpus')),
    Stage('clang-14', CLANG, lambda test: is_basic(test) or test.name == 'digests_long', EVERYTHING, SIMULATOR),
    Stage('file-by-file', FILE_BY_FILE, named('tidy'), PROGRAMS),
    Stage('gcc-14', GCC_14, lambda test: is_toolchain_test(test) or test.name in MIXED_PROTOBUF_TESTS, EVERYTHING, CATALOGS),
    Stage('clang-18', CLANG_18, is_toolchain_test, EVERYTHING),
)


def nightly(tests: Sequence[Test]) -> list[Stage]:
    """One stage for each long test of the GCC build, and then the other builds."""
    return [*(Stage(test.name, GCC, named(test.name)) for test in tests if test.suite == 'long'), *NIGHTLY_BUILDS]


def by_name(known: Sequence[Stage]) -> dict[str, list[Stage]]:
    """What each name on the command line stands for. `long` is all stages of long tests."""
    names = {stage.name: [stage] for stage in known}
    if FULL in known:
        names['fast'] = [FULL]  # its name in release 0.4.0
    if long := [stage for stage in known if stage not in (*ALL, *NIGHTLY_BUILDS)]:
        names['long'] = long
    return names
