#!/usr/bin/python3
"""The Python package etcd3gw, which speaks JSON, against a real server: installs it from its source distribution, and runs its own tests.

usage: run.py SERVER FOLDER      FOLDER: where the package is installed, kept between runs

It needs PyPI, so only `./test --nightly interop_python` runs it.
"""
import os
import subprocess
import sys
import tempfile

from property_tests.support.member import Member, environment

SECONDS_MAX = 300  # for the package to come, and for its tests
WANTED = ('etcd3gw==2.8.0', 'oslotest==6.2.0')


def install(folder: str) -> str:
    """Into an environment of its own, whose interpreter this is."""
    python = os.path.join(folder, 'bin', 'python')
    if not os.path.exists(python):
        subprocess.run([sys.executable, '-m', 'venv', folder], timeout=SECONDS_MAX, check=True)
    subprocess.run([python, '-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', '--no-binary', 'etcd3gw', *WANTED],
                   timeout=SECONDS_MAX, check=True)
    return python


def main(server: str, folder: str) -> int:
    """Exit code."""
    python = install(os.path.abspath(folder))
    with tempfile.TemporaryDirectory() as data, Member(os.path.abspath(server), os.path.join(data, 'data')) as member:
        there = {'TOOZ_TEST_HTTP_URL': f'http://localhost:{member.client_port}', 'TOOZ_TEST_ETCD_PORT': str(member.client_port)}
        tests = ['etcd3gw.tests.test_etcd3gw', 'etcd3gw.tests.test_client']
        # What it prints beside its results is every request.
        done = subprocess.run([python, '-m', 'unittest', '--buffer', *tests], env=environment(**there), cwd=data, timeout=SECONDS_MAX,
                              capture_output=True, text=True, check=False)
    print(done.stderr if done.returncode else '\n'.join(done.stderr.splitlines()[-3:]))
    # Tests that find no server are left out, and say so.
    return 1 if done.returncode or 'skipped' in done.stderr.splitlines()[-1] else 0


if __name__ == '__main__':
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
