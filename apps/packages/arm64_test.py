#!/usr/bin/env python3
"""Runs an arm64 cross-build under qemu-user, and compares it with a native build. arm64.sh calls it.

usage: arm64_test.py NATIVE_BUILD ARM64_BUILD [TEST...]
"""
import json
import os
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path
from typing import Any

from property_tests.support.member import Member

NATIVE, ARM64 = (Path(path).resolve() for path in sys.argv[1:3])
PREFIXES: dict[Path, list[str]] = {NATIVE: [], ARM64: ['qemu-aarch64', '-L', str(ARM64 / 'sysroot')]}


def call(member: Member, path: str, **request: str) -> Any:
    with urllib.request.urlopen(f'{member.client_url}/v3/{path}', json.dumps(request).encode(), timeout=60) as response:
        return json.load(response)


class Arm64Test(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_the_unit_tests_of_core_and_storage(self) -> None:
        tests = json.loads((ARM64 / 'meson-info/intro-tests.json').read_text(encoding='utf-8'))
        prefixes = (f'{ARM64}/core/', f'{ARM64}/storage/')
        names = [test['name'] for test in tests if test['suite'] == ['lockstep'] and any(word.startswith(prefixes) for word in test['cmd'])]
        self.assertIn('etcd', names)
        subprocess.run(['meson', 'test', '-C', ARM64, '--print-errorlogs', '--timeout-multiplier', '30', *names], check=True)

    def test_a_seed_gives_the_same_digest(self) -> None:
        for scenario, seeds in (('single', '1..20'), ('cluster', '1..20'), ('import', '1..20')):
            digests = []
            for build, prefix in PREFIXES.items():
                subprocess.run([*prefix, build / 'apps/lockstep/lockstep', 'sim', '--scenario', scenario, '--seeds', seeds, '--jobs',
                                str(os.cpu_count()), '--traces', self.folder, '--digests', self.folder / 'digests'], check=True)
                digests.append((self.folder / 'digests').read_text(encoding='utf-8').splitlines())
                (self.folder / 'digests').unlink()
            self.assertEqual(len(digests[0]), 20)
            self.assertEqual(digests[0], digests[1], scenario)

    def test_each_opens_the_data_directory_of_the_other(self) -> None:
        """The first member stops cleanly and the second is killed, so both a store and a WAL change sides."""
        for first, second in ((NATIVE, ARM64), (ARM64, NATIVE)):
            directory = str(self.folder / first.name)
            hashed = None
            for build in (first, second, first):
                with Member(str(build / 'apps/lockstepd/lockstepd'), directory, prefix=PREFIXES[build]) as member:
                    if hashed is not None:
                        self.assertEqual(call(member, 'maintenance/hashkv')['hash'], hashed)
                    for number in range(200):
                        call(member, 'kv/put', key=f'{number:04}', value='gP+A' * number)
                    hashed = call(member, 'maintenance/hashkv')['hash']
                    if build == second:
                        member.kill()


if __name__ == '__main__':
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
