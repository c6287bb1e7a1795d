#!/usr/bin/env python3
"""Installs the packages that Debian 12 has built on Debian 13: the programs run there, and apt refuses the framework.

usage: other_release_test.py BUILD VERSION
"""
import subprocess
import sys
import unittest
from pathlib import Path

from apps.packages.fresh_root import DebianRoot, skip_without_debootstrap
from property_tests.support.member import Member
from property_tests.support.mounts import enter_namespace

HERE = Path(__file__).resolve().parent

BUILD, VERSION = Path(sys.argv[1]).resolve(), sys.argv[2]


class OtherReleaseTest(unittest.TestCase):
    def test_the_programs_install_and_the_framework_does_not(self) -> None:
        subprocess.run([sys.executable, HERE / 'make_packages.py', BUILD, VERSION], stdout=subprocess.DEVNULL, check=True)
        root = self.enterContext(DebianRoot('trixie'))
        root.share(BUILD / 'packages', '/packages')
        root.run('apt-get', 'update')

        def install(name: str) -> None:
            [package] = (BUILD / 'packages').glob(f'{name}_*.deb')
            root.run('apt-get', 'install', '-y', '--no-install-recommends', f'/packages/{package.name}')

        install('lockstepd')
        install('lockstep')
        with Member('lockstepd', '/var/tmp/data', prefix=root.command()) as member:
            self.assertIn('Snapshot saved', root.run('lockstep', 'snapshot', 'save', '/var/tmp/backup', '--endpoints', member.client_url))
        with self.assertRaisesRegex(RuntimeError, r'Depends: libabsl'):
            install('liblockstep-dev')


if __name__ == '__main__':
    skip_without_debootstrap()
    enter_namespace()
    unittest.main(argv=sys.argv[:1], verbosity=2)
