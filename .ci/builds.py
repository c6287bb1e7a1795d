"""A build directory: how it is configured and built, and which tests it has."""
import json
import os
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
JOBS = os.environ.get('BUILD_JOBS', '1')  # prepare.sh sets it
CONFIGURE = 'root=$1; . "$root/.ci/prepare.sh"; configure "${@:2}"'


@dataclass(frozen=True)
class Test:
    """A test program, as meson knows it."""
    name: str
    suite: str  # empty for unit tests
    command: tuple[str, ...] = ()
    targets: tuple[str, ...] = ()  # what it needs built, as paths in the build directory
    is_slow: bool = False  # it has `slow` as its second suite


@dataclass(frozen=True)
class Build:
    """A folder in the root of the tree. Several stages share one, and each builds only what it lacks."""
    folder: str
    compiler: str  # `clang`, or empty for $CXX or GCC
    options: tuple[str, ...] = ()  # the options for `meson setup`
    launcher: tuple[str, ...] = ()  # precedes every command, to provide another toolchain
    environment: tuple[str, ...] = ()  # NAME=VALUE, for the tests
    timeout_factor: int = 4  # timeouts are meant for tests that hang, not for a busy machine

    @property
    def directory(self) -> Path:
        return (ROOT / self.folder).resolve()

    def configure_command(self) -> list[str]:
        return [*self.launcher, 'bash', '-euo', 'pipefail', '-c', CONFIGURE, 'configure', str(ROOT), self.folder, self.compiler,
                '-Dtested_werror=true', *self.options]

    def ninja_command(self, arguments: Iterable[str]) -> list[str]:
        return [*self.launcher, 'ninja', '-j', JOBS, '-C', str(self.directory), *arguments]

    def test_command(self, arguments: Sequence[str]) -> list[str]:
        python_path = os.pathsep.join(filter(None, (str(ROOT / '.ci/absent'), os.environ.get('PYTHONPATH'))))
        return [*self.launcher, 'env', f'PYTHONPATH={python_path}', *self.environment,
                'meson', 'test', '-C', str(self.directory), '--no-rebuild', '-t', str(self.timeout_factor), *arguments]

    def introspect(self, what: str) -> Any:
        """Requires: the directory is configured."""
        return json.loads((self.directory / f'meson-info/intro-{what}.json').read_text(encoding='utf-8'))

    def tests(self) -> list[Test]:
        """Requires: the directory is configured."""
        outputs = {target['id']: [str(Path(name).relative_to(self.directory)) for name in target['filename']]
                   for target in self.introspect('targets')}
        return [Test(test['name'], test['suite'][0].partition(':')[2], tuple(test['cmd']),
                     tuple(output for target in test['depends'] for output in outputs[target]), test['suite'][-1].endswith(':slow'))
                for test in self.introspect('tests')]
