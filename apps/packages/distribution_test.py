#!/usr/bin/env python3
"""Checks the files of the image, the maintainer scripts and lockstep_add_proto(), without building any package.

usage: distribution_test.py LOCKSTEPD LOCKSTEP
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from apps.packages import gcc_runtime
from apps.packages.fresh_root import FreshRoot
from apps.packages.licences import COMPILED_IN, package_of
from apps.packages.make_image import make_root
from property_tests.support.mounts import enter_namespace

HERE = Path(__file__).resolve().parent

PROGRAMS = [Path(program).resolve() for program in sys.argv[1:3]]


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding='utf-8')


def write_script(path: Path, commands: str) -> None:
    write(path, f'#!/bin/sh\n{commands}\n')
    path.chmod(0o755)


@unittest.skipUnless(shutil.which('dpkg-query'), 'the licences come from Debian packages')
class BundledLibrariesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        paths = [path for name, path in self.libraries_of(PROGRAMS[0]).items() if name not in gcc_runtime.SHARED_LIBRARIES]
        if any(not path.startswith(('/lib/', '/usr/lib/')) for path in paths):
            self.skipTest("the programs use libraries that are not Debian's")

    @staticmethod
    def libraries_of(program: Path) -> dict[str, str]:
        return dict(re.findall(r'(\S+) => (/\S+)', subprocess.check_output(['ldd', program], text=True)))

    def check_licences(self, share: Path, packages: set[str]) -> None:
        for package in packages | set(COMPILED_IN):
            self.assertGreater((share / 'doc' / package / 'copyright').stat().st_size, 0)
        for name in ('Apache-2.0', 'GPL-3'):  # the copyright files of OpenSSL and libstdc++ only refer to these
            self.assertGreater((share / 'common-licenses' / name).stat().st_size, 0)

    def test_the_image_has_the_licences_of_its_files(self) -> None:
        for program in PROGRAMS:
            (self.folder / 'apps' / program.name).mkdir(parents=True)
            (self.folder / 'apps' / program.name / program.name).symlink_to(program)
        (self.folder / 'meson-info').symlink_to(PROGRAMS[0].parents[2] / 'meson-info')
        root = make_root(self.folder, os.uname().machine, Path('/'), 'true')
        self.check_licences(root / 'usr/share', {'ca-certificates', *map(package_of, self.libraries_of(PROGRAMS[0]))})


@unittest.skipUnless(shutil.which('deb-systemd-invoke'), 'the scripts are for Debian')
class MaintainerScriptsTest(unittest.TestCase):
    def setUp(self) -> None:
        try:
            self.root = self.enterContext(FreshRoot())
        except OSError as error:
            self.skipTest(f'this machine allows no root file system to run in: {error}')
        (self.root.path / 'run/systemd/system').mkdir(parents=True)
        write_script(self.root.path / 'usr/bin/systemctl', 'echo "$*" >>/run/calls')
        write_script(self.root.path / 'usr/bin/systemd-sysusers', 'true')

    def systemctl_calls(self, policy_exit_code: int, script: str, *arguments: str) -> list[str]:
        write_script(self.root.path / 'usr/sbin/policy-rc.d', f'exit {policy_exit_code}')
        write(self.root.path / 'run/calls', '')
        shutil.copy(HERE / 'debian' / f'lockstepd.{script}', self.root.path / 'run/script')
        self.root.run('sh', '/run/script', *arguments)
        return (self.root.path / 'run/calls').read_text(encoding='utf-8').splitlines()

    def test_an_upgrade_restarts_the_member_only_if_the_policy_allows_it(self) -> None:
        self.assertEqual(self.systemctl_calls(0, 'postinst', 'configure', '0.1'), ['daemon-reload', 'try-restart lockstepd.service'])
        self.assertEqual(self.systemctl_calls(101, 'postinst', 'configure', '0.1'), ['daemon-reload'])
        self.assertEqual(self.systemctl_calls(0, 'postinst', 'configure', ''), ['daemon-reload'])

    def test_a_removal_stops_the_member_only_if_the_policy_allows_it(self) -> None:
        self.assertEqual(self.systemctl_calls(0, 'prerm', 'remove'), ['stop lockstepd.service', 'disable lockstepd.service'])
        self.assertEqual(self.systemctl_calls(101, 'prerm', 'remove'), ['disable lockstepd.service'])
        self.assertEqual(self.systemctl_calls(0, 'prerm', 'upgrade'), [])


@unittest.skipUnless(shutil.which('cmake'), 'cmake is not installed')
class AddProtoTest(unittest.TestCase):
    def test_imports_reach_the_roots_of_directly_and_indirectly_linked_libraries(self) -> None:
        project = Path(self.enterContext(tempfile.TemporaryDirectory()))
        write(project / 'common types/money.proto', 'syntax = "proto3"; message Money {}')
        write(project / 'common types/CMakeLists.txt', 'lockstep_add_proto(money money.proto)')
        write(project / 'orders/order.proto', 'syntax = "proto3"; import "money.proto"; message Order { Money price = 1; }')
        write(project / 'shop/shop.proto', 'syntax = "proto3"; import "order.proto"; message Shop { Order last = 1; }')
        write(project / 'CMakeLists.txt', f'''
            cmake_minimum_required(VERSION 4.4)
            project(shop CXX)
            find_package(PkgConfig)
            pkg_check_modules(Protobuf REQUIRED IMPORTED_TARGET protobuf)
            add_library(Lockstep::protobuf ALIAS PkgConfig::Protobuf)
            include("{HERE}/cmake/LockstepProto.cmake")
            lockstep_add_proto(shop ROOT shop shop/shop.proto)
            lockstep_add_proto(order ROOT orders orders/order.proto)
            add_subdirectory("common types" common)
            add_library(models INTERFACE)
            target_link_libraries(models INTERFACE order)
            target_link_libraries(order PUBLIC money)
            target_link_libraries(shop PRIVATE models)''')
        for arguments in (['-B', 'build'], ['--build', 'build', '--target', 'shop']):
            done = subprocess.run(['cmake', *arguments], cwd=project, capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    @unittest.skipUnless(shutil.which('ninja'), 'ninja is not installed')
    def test_in_a_path_with_a_space_only_a_changed_import_generates_code_again(self) -> None:
        project = Path(self.enterContext(tempfile.TemporaryDirectory())) / 'my project'
        write(project / 'money.proto', 'syntax = "proto3"; message Money {}')
        write(project / 'order.proto', 'syntax = "proto3"; import "money.proto"; message Order { Money price = 1; }')
        write(project / 'CMakeLists.txt', f'''
            cmake_minimum_required(VERSION 4.4)
            project(shop CXX)
            add_library(Lockstep::protobuf INTERFACE IMPORTED)
            include("{HERE}/cmake/LockstepProto.cmake")
            lockstep_add_proto(order order.proto)''')
        header = 'order.lockstep_proto/order.pb.h'

        def generates() -> bool:
            return 'Generating' in subprocess.check_output(['cmake', '--build', 'build', '--target', header], cwd=project, text=True)

        subprocess.check_output(['cmake', '-G', 'Ninja', '-B', 'build'], cwd=project)
        self.assertTrue(generates())
        self.assertFalse(generates())
        later = (project / 'build' / header).stat().st_mtime + 10
        os.utime(project / 'money.proto', (later, later))
        self.assertTrue(generates())


if __name__ == '__main__':
    enter_namespace()
    unittest.main(argv=sys.argv[:1], verbosity=2)
