#!/usr/bin/python3
"""Tests of packages.sh and of the choice of the compiler, on a system whose package managers are scripts that only record their calls."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from builds import ROOT

TOOLS = ('bash', 'cat', 'cut', 'dirname', 'env', 'grep', 'head', 'ln', 'mkdir', 'nproc', 'rm', 'sed', 'sort', 'tail', 'tee', 'touch',
         'true', 'uname')
PACKAGES = '''\
build  builder>=2  conda-builder  program:builder>=2
build  helper      -              -
test   client      conda-client   -
'''
TOOL_PACKAGES = PACKAGES + 'build  -  conda-gcc  tool:gcc\n'


class SetUp(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ('bin', '.ci'):
            (self.root / name).mkdir()
        for name in TOOLS:
            (self.root / 'bin' / name).symlink_to(shutil.which(name) or name)
        (self.root / '.ci/packages.txt').write_text(PACKAGES, encoding='utf-8')
        (self.root / '.python-version').write_text('3.15', encoding='utf-8')
        self.program('id', 'echo 1000')

    def program(self, name: str, commands: str) -> None:
        (self.root / 'bin' / name).write_text(f'#!/bin/sh\n{commands}\n', encoding='utf-8')
        (self.root / 'bin' / name).chmod(0o755)

    def recorder(self, name: str, commands: str = '') -> None:
        self.program(name, f'echo "{name} $*" >>{self.root}/calls\n{commands}')

    def add_apt(self, offers: dict[str, str]) -> None:
        self.program('dpkg-query', 'exit 1')
        self.program('apt-cache', ''.join(f'[ "$2" != {name} ] || echo "  Candidate: {version}"\n' for name, version in offers.items()))
        self.program('new-builder', 'echo 2.1')
        self.recorder('apt-get', f'[ "$1" = update ] || {shutil.which("cp")} {self.root}/bin/new-builder {self.root}/bin/builder')

    def add_conda(self) -> None:
        self.recorder('micromamba', 'mkdir -p "$4" "$HOME/.conda"; echo "$4" >>"$HOME/.conda/environments.txt"')

    def add_old_compiler(self) -> None:
        """The compiler becomes a requirement, and toolchain.sh installs one that meets it."""
        (self.root / '.ci/packages.txt').write_text(TOOL_PACKAGES, encoding='utf-8')
        self.program('g++', 'exit 1')
        self.program('new++', 'true')
        self.recorder('toolchain.sh', f'mkdir -p "$1/bin"; ln -s {self.root}/bin/new++ "$1/bin/g++"')
        (self.root / 'apps/packages').mkdir(parents=True)
        (self.root / 'bin/toolchain.sh').rename(self.root / 'apps/packages/toolchain.sh')

    def shell(self, commands: str, **variables: str) -> tuple[int, str, list[str]]:
        """Returns the exit code, the output, and the recorded calls."""
        calls = self.root / 'calls'
        calls.write_text('', encoding='utf-8')
        done = subprocess.run([self.root / 'bin/bash', '-euo', 'pipefail', '-c', f'. {ROOT}/.ci/prepare.sh; {commands}'], text=True,
                              env={'PATH': f'{self.root}/bin', 'root': str(self.root), **variables}, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, check=False)
        return done.returncode, done.stdout, calls.read_text(encoding='utf-8').splitlines()

    def test_root_installs_what_apt_offers_and_hears_of_the_rest(self) -> None:
        self.program('id', 'echo 0')
        self.add_apt({'builder': '1:2.1-3', 'client': '1'})
        code, output, calls = self.shell('set_up build test')
        self.assertEqual((code, calls), (0, ['apt-get update', 'apt-get install -y --no-install-recommends builder client']), output)
        self.assertIn('count as skipped: helper', output)

    def test_nothing_is_installed_with_apt_if_a_requirement_is_too_old_there(self) -> None:
        self.program('id', 'echo 0')
        self.add_apt({'builder': '1.9-1', 'helper': '1'})
        self.add_conda()
        code, output, calls = self.shell('set_up build')
        self.assertEqual((code, [call.split()[:2] for call in calls]), (0, [['apt-get', 'update'], ['micromamba', 'create']]), output)

    def test_a_user_without_root_gets_an_environment_in_the_checkout_once(self) -> None:
        self.add_apt({'builder': '2.1'})
        self.add_conda()
        code, output, calls = self.shell('set_up build; echo "$CXX"')
        self.assertEqual(code, 0, output)
        self.assertEqual(calls, [f'micromamba create --yes --prefix {self.root}/build-conda --override-channels --channel conda-forge '
                                 'conda-builder conda-client'])
        self.assertRegex(output, rf'downloading .* conda-builder conda-client\n{self.root}/build-conda/bin/g\+\+\n')
        self.assertEqual(self.shell('set_up build test; echo "$CXX"', CXX='own++'), (0, 'own++\n', []))

    def test_the_installer_reads_the_settings_in_the_home_directory_and_writes_nothing_there(self) -> None:
        home = self.root / 'home'
        home.mkdir()
        (home / '.condarc').write_text('proxy_servers: {}', encoding='utf-8')
        self.add_conda()
        self.assertEqual(self.shell('set_up build', HOME=str(home))[0], 0)
        self.assertEqual(list(home.iterdir()), [home / '.condarc'])
        self.assertEqual((self.root / 'build-conda-cache/home/.condarc').read_text(encoding='utf-8'), 'proxy_servers: {}')

    def test_a_system_that_has_the_requirements_is_left_alone(self) -> None:
        self.program('builder', 'echo 2.0')
        self.add_conda()
        self.assertEqual(self.shell('set_up build test'), (0, '', []))

    def test_an_old_compiler_is_replaced_once_and_the_libraries_stay_the_systems(self) -> None:
        self.program('builder', 'echo 2.0')
        self.add_old_compiler()
        self.add_conda()
        code, output, calls = self.shell('set_up build')
        self.assertEqual((code, calls), (0, [f'toolchain.sh {self.root}/build-toolchain gcc']), output)
        self.assertEqual(self.shell('set_up build; command -v g++'), (0, f'{self.root}/build-toolchain/bin/g++\n', []))

    def test_without_the_libraries_the_compiler_comes_only_with_the_whole_environment(self) -> None:
        self.add_old_compiler()
        self.add_conda()
        code, output, calls = self.shell('set_up build')
        self.assertEqual((code, [call.split()[0] for call in calls]), (0, ['micromamba']), output)

    def test_an_old_compiler_that_cannot_be_replaced_is_refused(self) -> None:
        self.program('builder', 'echo 2.0')
        self.add_old_compiler()
        code, output, _ = self.shell('set_up build')
        self.assertEqual(code, 1)
        self.assertRegex(output, r'(?s)GCC 16.*put micromamba')
        self.add_conda()
        code, output, calls = self.shell('set_up build', CXX='g++')
        self.assertEqual((code, calls), (1, []))
        self.assertIn('Unset CXX', output)

    def test_without_any_source_it_lists_what_is_missing(self) -> None:
        self.program('builder', 'echo 1.9')
        code, output, _ = self.shell('set_up build')
        self.assertEqual(code, 1)
        self.assertRegex(output, r'(?s)the program builder>=2\n.*recommends builder\n.*put micromamba')

    def test_the_variable_chooses_the_source(self) -> None:
        self.add_conda()
        code, output, calls = self.shell('set_up build', LOCKSTEP_PACKAGES='none')
        self.assertEqual((code, calls), (1, []))
        self.assertIn('unset LOCKSTEP_PACKAGES', output)
        self.assertIn('Set it to apt, conda or none', self.shell('set_up build', LOCKSTEP_PACKAGES='dnf')[1])

    def test_a_build_directory_keeps_its_compiler_until_cxx_names_another(self) -> None:
        for name in ('g++', 'own++'):
            self.program(name, 'true')
        self.program('meson', f'echo "${{CXX##* }}" >>{self.root}/calls; touch "$2/build.ninja"')
        compilers = [self.shell('configure build ""', CXX=compiler)[2] for compiler in ('', '', 'own++', 'own++', '')]
        self.assertEqual(compilers, [['g++'], [], ['own++'], [], []])


class Table(unittest.TestCase):
    def test_each_library_of_the_framework_is_a_requirement_or_comes_with_one(self) -> None:
        modules = (ROOT / 'apps/packages/framework/modules.txt').read_text(encoding='utf-8').splitlines()
        table = (ROOT / '.ci/packages.txt').read_text(encoding='utf-8')
        unlisted = {line.split()[0] for line in modules if line[:1].isalpha() and f'module:{line.split()[0]}{os.linesep}' not in table}
        self.assertEqual(unlisted, {'libcrypto', 'absl_flat_hash_map', 'absl_strings', 'absl_symbolize'})


if __name__ == '__main__':
    unittest.main()
