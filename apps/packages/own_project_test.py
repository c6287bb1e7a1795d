#!/usr/bin/env python3
"""A new project builds against the installed framework with CMake and with Meson, though it uses the names of our internal classes.

usage: own_project_test.py BUILD PREFIX

It needs no Debian packages, and takes the compiler from $CXX, so it also runs with other toolchains. Without $CXX, Meson's
project uses Clang if that is installed.
"""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from apps.packages.own_project import check_new_project
from property_tests import ROOT

BUILD, PREFIX = sys.argv[1:]

# Each of these functions has the name that one of the library's would have outside of `lockstep_internal`. The linker would then
# give the library the user's function, or refuse both.
OWN_CLASSES = '''
#include <cstdlib>
#include <string>

namespace node {
struct Config {
  Config();
  ~Config();
  std::string owner = "user";
};
Config::Config() = default;
Config::~Config() {
  if (owner != "user") std::abort();
}
}  // namespace node

namespace raft {
struct Raft {
  void check_invariants() const;
};
void Raft::check_invariants() const { std::abort(); }
}  // namespace raft

namespace base {
struct Result {
  ~Result();
};
Result::~Result() = default;
}  // namespace base

const node::Config own_config;
const base::Result own_result;
'''


class OwnProjectTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.project = folder / 'hit-count'
        self.environment = dict(os.environ)
        self.run_in(folder, 'meson', 'install', '-C', BUILD, '--no-rebuild', '--destdir', folder / 'root')
        prefix = folder / 'root' / PREFIX.lstrip('/')
        modules = list(prefix.rglob('*.pc'))
        for module in modules:
            module.write_text(module.read_text(encoding='utf-8').replace(f'prefix={PREFIX}', f'prefix={prefix}'), encoding='utf-8')
        for name, path in (('CMAKE_PREFIX_PATH', prefix), ('PKG_CONFIG_PATH', modules[0].parent)):
            self.environment[name] = os.pathsep.join(filter(None, (str(path), os.environ.get(name))))
        self.environment['Lockstep_DIR'] = str(next(prefix.rglob('LockstepConfig.cmake')).parent)

        self.run_in(folder, prefix / 'bin/lockstep', 'new', 'hit-count')
        for name in ('main.cc', 'simulation_main.cc'):
            with open(self.project / name, 'a', encoding='utf-8') as file:
                file.write(OWN_CLASSES)

    def run_in(self, folder: Path, *command: str | Path) -> None:
        done = subprocess.run(command, cwd=folder, env=self.environment, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, (done.stdout + done.stderr)[-10_000:])

    # Without optimisation the project builds faster, and no function of the user's is inlined.
    def test_with_cmake(self) -> None:
        self.run_in(self.project, 'cmake', '-B', 'build', '-G', 'Ninja', '-DCMAKE_BUILD_TYPE=None')
        self.run_in(self.project, 'cmake', '--build', 'build')
        check_new_project(self, self.project, lambda *words: list(words))

    def test_with_meson(self) -> None:
        clang = subprocess.check_output(ROOT / '.ci/clang.sh', text=True).strip()
        if shutil.which(clang.split()[0]):
            self.environment.setdefault('CXX', clang)
        self.run_in(self.project, 'meson', 'setup', 'build', '-Doptimization=0', '-Ddebug=false')
        self.run_in(self.project, 'meson', 'compile', '-C', 'build')
        check_new_project(self, self.project, lambda *words: list(words))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
