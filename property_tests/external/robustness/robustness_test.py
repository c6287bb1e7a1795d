"""Runs etcd's robustness suite against clusters of lockstepd, with controls that must fail (README.md).

usage: robustness_test.py LOCKSTEPD WORK_DIRECTORY [PATTERN...]

A PATTERN selects scenarios by name, such as Kubernetes-KillAll, '*-Snapshot*' or 'Control-*'.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from fnmatch import fnmatchcase
from pathlib import Path

from property_tests.support.certificates import Authority

SOURCE = Path(__file__).resolve().parent

TRAFFICS = ('EtcdPut', 'EtcdPutDeleteLease', 'EtcdDelete', 'Kubernetes', 'KubernetesCreateDelete', 'LargeValues')
FAULTS = ('Kill', 'MemberReplace', 'Blackhole', 'BlackholeLong', 'Delay', 'Drop',
          'KillLeader', 'KillAll', 'PauseLeader', 'Defragment', 'SnapshotAfterKill', 'SnapshotAfterPause')
# Each control has a fault, and the words with which its verdict must begin.
CONTROLS = {
    'StaleRead': ('Delay', 'linearization: illegal'),
    'WrongPastRead': ('None', "serializable: response didn't match"),
    'WrongHash': ('None', 'HashKV: hash mismatch'),
    'WrongLog': ('None', 'log: members differ'),
    'ForeignEvent': ('None', 'watch: event not matching watch filter'),
    'SwappedEvents': ('None', 'watch: broke Ordered'),
    'RepeatedEvent': ('None', 'watch: broke Unique'),
    'SplitRevision': ('None', 'watch: broke Atomic'),
    'EarlyProgress': ('None', 'watch: broke Bookmarkable'),
    'LostFirstEvent': ('None', 'watch: broke Resumable'),
    'LostEvent': ('None', 'watch: broke Reliable'),
    'WrongCreate': ('None', 'watch: incorrect event IsCreate'),
    'WrongPrevious': ('None', 'watch: incorrect event prevValue'),
    'NoSnapshot': ('Kill', 'snapshots: 0 sent, 0 received'),
    'NoLog': ('None', 'watch: the validator did not run'),
    'NoTime': ('None', 'undecided'),
}
UNDECIDED_SHARE_MAX = 0.05
SHOWN_LINES = 30
# A command with this prefix has only a loopback interface, and all its child processes end with it.
IN_NAMESPACES = ('unshare', '--map-root-user', '--net', '--pid', '--kill-child', '--mount-proc',
                 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh')


def missing_prerequisite() -> str | None:
    for program in ('go', 'unshare', 'ip', 'openssl'):
        if not shutil.which(program):
            return f'{program} is not installed'
    # In the module's directory, Go switches to the toolchain that go.mod requires, if its settings allow that.
    version = subprocess.run(['go', 'env', 'GOVERSION'], cwd=SOURCE, capture_output=True, text=True, check=False).stdout
    minor = re.search(r'go1\.(\d+)', version)
    if not minor or int(minor[1]) < 27:
        return "etcd's robustness suite needs Go 1.27 or newer"
    if subprocess.run([*IN_NAMESPACES, 'true'], capture_output=True, check=False).returncode != 0:
        return 'this user cannot create network and PID namespaces'
    return None


class Driver:
    """The Go program that runs one scenario."""

    def __init__(self, lockstepd: Path, work: Path) -> None:
        self.lockstepd, self.work, self.program = lockstepd, work, work / 'scenario.test'

    def build(self) -> None:
        self.work.mkdir(parents=True, exist_ok=True)
        subprocess.run(['go', 'test', '-c', '-vet=off', '-ldflags=-s -w', '-o', self.program], cwd=SOURCE,
                       env=os.environ | {'CGO_ENABLED': '0'}, check=True)

    def run(self, folder: Path, flags: list[str]) -> list[str]:
        """Returns the verdict and a line of counts. A scenario that ends without a verdict fails the test, even if it is a control."""
        _, key = Authority(str(folder / 'tls')).issue('server')
        os.rename(key, key + '.insecure')  # etcd's framework expects this name.
        command = [*IN_NAMESPACES, str(self.program), '-test.v', '-test.timeout=6m', f'-lockstepd={self.lockstepd}', f'-folder={folder}',
                   f'-cert-dir={folder}/tls', *flags]
        log = folder / 'scenario.log'
        with log.open('wb') as output:
            # The members would take settings from the caller's ETCD_ variables.
            done = subprocess.run(command, stdout=output, stderr=output, cwd=folder, env={'PATH': os.environ['PATH']}, check=False)
        if done.returncode != 0:
            tail = log.read_text(encoding='utf-8', errors='replace').splitlines()[-SHOWN_LINES:]
            raise AssertionError('\n'.join([f'the scenario did not finish; {log} ends with:', *tail]))
        return (folder / 'verdict.txt').read_text(encoding='utf-8').rstrip().rsplit('\n', 1)


class Scenario(unittest.TestCase):
    """One run on a new cluster. Its directory is kept unless it gets the expected verdict."""

    def __init__(self, driver: Driver, name: str, flags: list[str], expected: str) -> None:
        super().__init__()
        self.driver, self.name, self.flags, self.expected = driver, name, flags, expected

    def __str__(self) -> str:
        return self.name

    def runTest(self) -> None:
        folder = Path(tempfile.mkdtemp(prefix=self.name + '-', dir=self.driver.work))
        verdict, counts = self.driver.run(folder, self.flags)
        print(f'{verdict:.50} ({counts})', end=' ', file=sys.stderr)
        # The scenario is not repeated: a wrong history takes longer to decide than a correct one, so a retry could hide a violation.
        if verdict == 'undecided' and self.expected == 'passed':
            self.skipTest(f'undecided, because Porcupine timed out on the history in {folder}')
        if not verdict.startswith(self.expected):
            self.fail(f'expected "{self.expected}", but got "{verdict}"; the evidence is in {folder}')
        shutil.rmtree(folder)


def all_scenarios(driver: Driver) -> list[Scenario]:
    controls = [Scenario(driver, f'Control-{control}', ['-traffic=EtcdPut', f'-fault={fault}', f'-control={control}'], verdict)
                for control, (fault, verdict) in CONTROLS.items()]
    return controls + [Scenario(driver, f'{traffic}-{fault}', [f'-traffic={traffic}', f'-fault={fault}'], 'passed')
                       for traffic in TRAFFICS for fault in FAULTS]


def main(lockstepd: str, work: str, *patterns: str) -> int:
    driver = Driver(Path(lockstepd).resolve(), Path(work).resolve())
    scenarios = [each for each in all_scenarios(driver) if any(fnmatchcase(each.name, pattern) for pattern in patterns or ['*'])]
    if not scenarios:
        print('No scenario matches. Their names are:', *all_scenarios(driver), sep='\n', file=sys.stderr)
        return 2
    if reason := missing_prerequisite():
        print(f'SKIP: {reason}')
        return 77
    driver.build()
    result = unittest.TextTestRunner(verbosity=2).run(unittest.TestSuite(scenarios))
    if len(result.skipped) > UNDECIDED_SHARE_MAX * len(scenarios):
        print(f'The test fails, because more than {UNDECIDED_SHARE_MAX:.0%} of its scenarios are undecided.', file=sys.stderr)
        return 1
    return 0 if result.wasSuccessful() else 1


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) >= 3 else __doc__)
