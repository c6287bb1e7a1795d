"""What ./test runs: its build directories, the tests of --quick, and the stages of --all."""
import json
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from budget import Stage
from builds import ROOT, Build
from planner import Planner

GCC = Build('build with GCC', 'build', 'g++')
FAST_TESTS = ('--no-suite', 'long')

# --quick runs the unit tests, the fuzzers' corpora and the checks of the tree, except for these. It adds a few seeds and real processes.
QUICK_SUITES = ('', 'tree', 'corpus')
NOT_QUICK = ('sim_etcd', 'lint', 'lint_samples')
ALSO_QUICK = ('clients',)

# The code that parses bytes from clients, peers and disks, or stores them. ASan finds most here.
ASAN_INNER_TESTS = {'base': 'core/base/base_test', 'tls': 'io/real/tls/tls_test', 'rpc': 'core/rpc/rpc_test', 'peer': 'core/peer/peer_test',
                    'node': 'core/node/node_test', 'service': 'core/service/service_test', 'etcd': 'core/etcd/etcd_test',
                    'redaction': 'core/etcd/redaction/redaction_test', 'wal': 'storage/wal/wal_test',
                    'sqlite_backend': 'storage/sqlite/sqlite_backend_test', 'mvcc': 'storage/mvcc/mvcc_test',
                    'bbolt': 'storage/bbolt/bbolt_test', 'replica': 'core/replica/replica_test', 'io_real': 'io/real/io_real_test'}
ASAN_OPTIONS = ('-Db_sanitize=address,undefined', '-Db_lundef=false', '-Ddassert=true', '-Doptimization=1', '-Dfuzzers=true')
ASAN_INNER = Build('build of the inner tests with ASan and UBSan', 'build-asan', 'clang++', ASAN_OPTIONS, tuple(ASAN_INNER_TESTS.values()))
ASAN = Build('build with ASan and UBSan', 'build-asan', 'clang++', ASAN_OPTIONS)
# Tests that take 30 s at most may take ten minutes here: two of them at a time on a slow machine did take five.
ASAN_LIMITS = ('-t', '20')
ASAN_SUITES = {'unit': ('--no-suite', 'long', '--no-suite', 'tree', '--no-suite', 'preload', '--no-suite', 'fuzz', '--no-suite', 'sim',
                        '--no-suite', 'process'),
               'simulation': ('--suite', 'sim'), 'process': ('--suite', 'process')}
ASAN_ENVIRONMENT = {'ASAN_OPTIONS': 'detect_stack_use_after_return=1:strict_string_checks=1',
                    'UBSAN_OPTIONS': 'halt_on_error=1:print_stacktrace=1'}

CLANG = Build('build with Clang', 'build-clang', 'clang++', (), ('apps/lockstep/lockstep',))
DIGESTS = Path(__file__).resolve().with_name('digests.py')
# Only a build file by file finds a missing include (docs/decisions/0007-unity-builds.md). Its programs never run, so it does not optimise.
FILE_BY_FILE = Build('build file by file', 'build-file-by-file', 'clang++', ('-Dunity=off', '-Doptimization=0'),
                     ('apps/lockstep/lockstep', 'apps/lockstepd/lockstepd'))

# Threads exist only in io/real, TLS included, in the store's shared index and in the flight recorder, so only their tests can race.
TSAN = Build('build with TSan', 'build-tsan', 'clang++', ('-Db_sanitize=thread', '-Db_lundef=false', '-Doptimization=1'),
             ('io/real/io_real_test', 'storage/sqlite/sqlite_backend_test', 'storage/sqlite/sqlite_shm_stress_test',
              'property_tests/worlds/worlds_real_test', 'property_tests/worlds/worlds_tls_real_test', 'apps/flight/flight_test'))
TSAN_TESTS = ('-t', '10', 'io_real', 'sqlite_backend', 'sqlite_shm_stress', 'worlds_real', 'worlds_tls_real', 'flight')

# Long tests that can share the machine run in groups of this size.
GROUP_SIZE = 6


@dataclass(frozen=True)
class Test:
    name: str
    suite: str  # empty for unit tests
    is_parallel: bool


def read_tests() -> list[Test]:
    """The test programs of the GCC build."""
    file = GCC.directory / 'meson-info/intro-tests.json'
    tests = json.loads(file.read_text(encoding='utf-8')) if file.exists() else []
    return [Test(test['name'], test['suite'][0].partition(':')[2], test['is_parallel']) for test in tests]


def quick_tests(tests: Sequence[Test]) -> list[str]:
    return [test.name for test in tests if test.name in ALSO_QUICK or (test.suite in QUICK_SUITES and test.name not in NOT_QUICK)]


def commit_number() -> int:
    """How many commits lead to this one. In a shallow clone the commit's id serves, and without git it is 0."""
    def git(*arguments: str) -> str:
        return subprocess.run(['git', *arguments], cwd=ROOT, capture_output=True, text=True, check=True).stdout.strip()
    try:
        is_shallow = git('rev-parse', '--is-shallow-repository') == 'true'
        return int(git('rev-parse', 'HEAD')[:6], 16) if is_shallow else int(git('rev-list', '--count', 'HEAD'))
    except (OSError, subprocess.CalledProcessError):
        return 0


def stages(planner: Planner, tests: Sequence[Test], commit: int) -> list[Stage]:
    """The stages that follow the fast tests: two that every commit runs, and then the others, starting at one that depends on `commit`."""
    compare_digests = [sys.executable, str(DIGESTS), str(GCC.directory), str(CLANG.directory)]
    always = [planner.suite('inner tests with ASan and UBSan', ASAN_INNER, (*ASAN_LIMITS, *ASAN_INNER_TESTS), ASAN_ENVIRONMENT),
              planner.program('digests of GCC and Clang', [GCC, CLANG], compare_digests, CLANG.directory / 'digests.log')]
    alone = [test.name for test in tests if test.suite == 'long' and not test.is_parallel]
    shared = [test.name for test in tests if test.suite == 'long' and test.is_parallel]
    others = [*(planner.long_tests([name], GCC) for name in alone),
              planner.suite('tests with TSan', TSAN, TSAN_TESTS, {'TSAN_OPTIONS': 'halt_on_error=1'}),
              *(planner.long_tests(shared[at:at + GROUP_SIZE], GCC) for at in range(0, len(shared), GROUP_SIZE)),
              *(planner.suite(f'{kind} tests with ASan and UBSan', ASAN, (*ASAN_LIMITS, *suites), ASAN_ENVIRONMENT)
                for kind, suites in ASAN_SUITES.items()),
              planner.suite('fuzzers', ASAN, ('-t', '10', '--suite', 'fuzz'), ASAN_ENVIRONMENT),
              planner.suite('headers by themselves', FILE_BY_FILE, ('tidy',))]
    # Steps of the golden ratio spread the starts evenly, so a few commits in a row already run different stages.
    first = int(commit * 0.6180339887 % 1 * len(others))
    return always + others[first:] + others[:first]
