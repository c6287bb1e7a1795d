#!/usr/bin/env python3
"""Checks what a CMake project's add_subdirectory() passes on to Meson, without compiling the framework. ../source_test.py compiles it.

The project's `ninja` is a script that prints the commands of Lockstep's build instead of running them.
"""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


class SourceBuildTest(unittest.TestCase):
    def setUp(self) -> None:
        self.project = Path(self.enterContext(tempfile.TemporaryDirectory()))
        # run_meson.py calls `ninja -C DIRECTORY -j JOBS ARCHIVE`, and Meson has other calls.
        self.script('ninja', 'if [ "$3" = -j ]; then exec ninja -C "$2" -t commands "$5"; fi\nexec ninja "$@"')

    def script(self, name: str, commands: str) -> Path:
        path = self.project / name
        path.write_text(f'#!/bin/sh\n{commands}\n', encoding='utf-8')
        path.chmod(0o755)
        return path

    def cmake(self, *arguments: str, variables: dict[str, str] | None = None) -> subprocess.CompletedProcess[str]:
        return subprocess.run(['cmake', *arguments], cwd=self.project, env=os.environ | (variables or {}), stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)

    def write_project(self, lines: str) -> None:
        text = f'cmake_minimum_required(VERSION 4.4)\nproject(own CXX)\n{lines}\nadd_subdirectory("{ROOT}" lockstep)\n'
        (self.project / 'CMakeLists.txt').write_text(text, encoding='utf-8')

    def configure(self, *options: str) -> None:
        done = self.cmake('-B', 'build', f'-DLOCKSTEP_NINJA={self.project}/ninja', *options)
        self.assertEqual(done.returncode, 0, done.stdout)

    def commands(self, *options: str) -> str:
        done = self.cmake('--build', 'build', '--target', 'lockstep_service_archive', *options)
        self.assertEqual(done.returncode, 0, done.stdout[-5000:])
        return done.stdout

    def compiler_command(self, *options: str) -> str:
        return next(line for line in self.commands(*options).splitlines() if ' -c core/raft/' in line)

    def test_lockstep_gets_the_projects_compiler_and_flags_and_follows_their_changes(self) -> None:
        compiler = self.script('own-c++', 'exec c++ "$@"')
        self.write_project('add_compile_definitions(FROM_DIRECTORY="a b")\nadd_compile_options(-Wall -Werror)')
        self.configure(f'-DCMAKE_CXX_COMPILER={compiler}', '-DCMAKE_CXX_FLAGS=-DFROM_VARIABLE=1', '-DCMAKE_BUILD_TYPE=MinSizeRel')
        command = self.compiler_command()
        self.assertTrue(command.startswith(f'{compiler} '), command)
        for flag in ('-DFROM_VARIABLE=1', '-DFROM_DIRECTORY="a b"', ' -Os ', ' -w '):
            self.assertIn(flag, command)
        self.assertIn(' --std=c++23 ', command)

        self.configure('-DCMAKE_CXX_FLAGS=-DFROM_VARIABLE=2')
        self.assertIn('-DFROM_VARIABLE=2', self.compiler_command())

    def test_a_service_needs_neither_the_simulator_nor_etcd(self) -> None:
        self.write_project('')
        self.configure('-G', 'Ninja')
        self.assertNotRegex(self.commands(), r' -c (sim/|io/sim/|core/etcd/)')

    def test_lockstep_gets_the_projects_protobuf(self) -> None:
        protoc = self.script('own-protoc', 'exec protoc "$@"')
        self.write_project(f'''
            add_library(protobuf::libprotobuf INTERFACE IMPORTED)
            target_compile_definitions(protobuf::libprotobuf INTERFACE OWN_PROTOBUF)
            add_executable(protobuf::protoc IMPORTED)
            set_target_properties(protobuf::protoc PROPERTIES IMPORTED_LOCATION "{protoc}")''')
        self.configure()
        commands = self.commands().splitlines()
        self.assertEqual({f' {protoc} ' in line for line in commands if 'generate.py' in line}, {True})
        self.assertEqual({'-DOWN_PROTOBUF' in line for line in commands if ' -MD ' in line}, {True})

    def test_each_configuration_has_its_own_build(self) -> None:
        self.write_project('')
        self.configure('-G', 'Ninja Multi-Config')
        self.assertIn(' -O3 ', self.compiler_command('--config', 'Release'))
        self.assertNotIn(' -O3 ', self.compiler_command('--config', 'Debug'))

    def test_cmake_and_meson_refuse_an_old_standard_library(self) -> None:
        (self.project / 'old').mkdir()
        (self.project / 'old/version').write_text('#undef _GLIBCXX_RELEASE\n#define _GLIBCXX_RELEASE 15\n', encoding='utf-8')
        self.write_project('')
        for command in (['cmake', '-B', 'build'], ['meson', 'setup', 'meson-build', str(ROOT)]):
            done = subprocess.run(command, cwd=self.project, env=os.environ | {'CXXFLAGS': f'-I{self.project}/old'}, capture_output=True,
                                  text=True, check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn('Lockstep needs GCC 16', done.stdout + done.stderr)

    def test_all_missing_libraries_are_listed_at_once(self) -> None:
        self.write_project('')
        done = self.cmake('-B', 'build', variables={'PKG_CONFIG_LIBDIR': str(self.project), 'PKG_CONFIG_PATH': '', 'CMAKE_PREFIX_PATH': ''})
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stdout, r'(?s)Lockstep needs.*sqlite3.*protobuf.*cxxopts.*packages\.txt')


if __name__ == '__main__':
    if shutil.which('cmake') is None:
        print('SKIP: cmake is not installed')
        raise SystemExit(77)
    unittest.main(verbosity=2)
