#!/usr/bin/python3
"""`lockstep bench` and `lockstep drive` as a user, where tokens last for two seconds and roles change meanwhile.

usage: bench_users_test.py LOCKSTEP SERVER [ETCDCTL]
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

from property_tests.support.cluster import Cluster, Drive
from property_tests.support.etcdctl import run_etcdctl
from property_tests.support.forms import slow
from property_tests.support.member import retry

LOCKSTEP, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
ETCDCTL = os.path.abspath(sys.argv[3]) if len(sys.argv) > 3 else 'etcdctl'
USER = ('--user', 'root:a:b')


class BenchUsersTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)
        secret = os.path.join(self.folder, 'secret')
        with open(secret, 'w', encoding='ascii') as file:
            file.write('a secret of thirty-two characters\n')
        self.cluster = Cluster(SERVER, self.folder, 3, flags=(
            '--auth-token', f'jwt,sign-method=HS256,priv-key={secret},ttl=2s', '--bcrypt-cost', '4'))
        self.addCleanup(self.cluster.__exit__)
        self.cluster.__enter__()
        for arguments in (['user', 'add', 'root:a:b'], ['user', 'grant-role', 'root', 'root'], ['role', 'add', 'other'],
                          ['auth', 'enable']):
            self.change_users(*arguments)

    def change_users(self, *arguments: str) -> None:
        """An attempt that timed out may have taken effect."""
        def attempt() -> None:
            done = run_etcdctl(self.cluster.endpoints, *arguments, program=ETCDCTL)
            self.assertTrue(done.returncode == 0 or 'already exists' in done.stderr, done.stderr)

        retry(attempt, f'etcdctl {arguments} to succeed')

    def bench(self, load: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        endpoint = self.cluster.endpoints.split(',', maxsplit=1)[0]
        return subprocess.run([LOCKSTEP, 'bench', load, '--endpoint', endpoint, '--json', *arguments], capture_output=True, text=True,
                              timeout=120, check=False)

    @slow
    def test_a_benchmark_logs_in_as_often_as_it_has_to(self) -> None:
        done = self.bench('put', '--seconds', '5', '--clients', '20', *USER)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        done = self.bench('watch', '--operations', '3000', '--rate', '1000', *USER)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        done = self.bench('lease', '--leases', '300', '--clients', '20', '--user', 'root', '--password', 'a:b')
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_missing_and_wrong_credentials_are_reported(self) -> None:
        done = self.bench('put', '--operations', '10')
        self.assertEqual(done.returncode, 1)
        self.assertIn('user name is empty', done.stdout + done.stderr)
        done = self.bench('put', '--operations', '10', '--user', 'root:wrong')
        self.assertEqual(done.returncode, 1)
        self.assertIn('cannot log in as root', done.stderr)

    @slow
    def test_a_drive_logs_in_again_and_is_right(self) -> None:
        drive = Drive(LOCKSTEP, self.cluster.endpoints, os.path.join(self.folder, 'history'), 8, *USER)
        self.cluster.wait_for_writes(50)
        self.change_users(*USER, 'role', 'grant-permission', 'other', 'read', 'a')
        code, out, err = drive.finish(120)
        self.assertEqual(code, 0, out + err)
        report = json.loads(out)
        self.assertEqual(report['check']['violation'], '')
        self.assertGreater(report['kinds']['put']['acknowledged'], 100)
        self.assertEqual(report['kinds']['put']['refused'], 0)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
