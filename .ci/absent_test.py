#!/usr/bin/python3
"""Tests of absent/sitecustomize.py, in a Python that finds no programs and no installed modules."""
import subprocess
import sys
import unittest

from builds import ROOT


def run_python(code: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, '-S', '-c', 'import sitecustomize, subprocess, unittest\n' + code], capture_output=True,
                          text=True, env={'PYTHONPATH': str(ROOT / '.ci/absent'), 'PATH': '/nonexistent'}, check=False)


class Absent(unittest.TestCase):
    def test_a_missing_import_skips_the_program(self) -> None:
        done = run_python('import etcd3')
        self.assertEqual((done.returncode, done.stderr), (77, 'SKIP: the Python module etcd3 is not installed\n'))

    def test_a_missing_client_skips_only_its_case(self) -> None:
        done = run_python('class T(unittest.TestCase):\n'
                          '    def test_a(self): subprocess.run(["etcdctl"])\n'
                          '    def test_b(self): pass\n'
                          'unittest.main()')
        self.assertEqual(done.returncode, 0)
        self.assertRegex(done.stderr, r'(?s)SKIP: etcdctl is not installed.*Ran 2 tests.*skipped=1')

    def test_anything_else_that_is_missing_fails(self) -> None:
        for code in ('import our_own_module', 'subprocess.run(["lockstepd"])'):
            self.assertEqual(run_python(code).returncode, 1)


if __name__ == '__main__':
    unittest.main()
