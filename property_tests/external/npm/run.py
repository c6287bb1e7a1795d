#!/usr/bin/python3
"""The npm package etcd3 against real servers: installs it from the lock file, runs test.js and auth.js with one member, and
failover.js with three.

usage: run.py SERVER FOLDER      FOLDER: where the package is installed, kept between runs

It needs npm and its registry, so only `./test --nightly interop_npm` runs it.
"""
import filecmp
import glob
import json
import os
import shutil
import subprocess
import sys
import tempfile

from property_tests.support.cluster import Cluster
from property_tests.support.member import Member, environment

HERE = os.path.dirname(os.path.abspath(__file__))

SECONDS_MAX = 300  # for the package to come, and for each file; its tests have limits of their own


def install(folder):
    os.makedirs(folder, exist_ok=True)
    lock = 'package-lock.json'
    is_new = not os.path.exists(os.path.join(folder, 'node_modules')) or not filecmp.cmp(os.path.join(HERE, lock), os.path.join(folder, lock), False)
    for path in glob.glob(os.path.join(HERE, '*.js*')):
        shutil.copy(path, folder)
    if is_new:
        subprocess.run(['npm', 'ci', '--ignore-scripts', '--no-audit', '--no-fund'], cwd=folder, timeout=SECONDS_MAX, check=True)


def run(folder, name, **variables):
    """Whether all tests of the file passed. One process, so that nothing is left of it when its time is over."""
    return subprocess.run(['node', name], cwd=folder, env=environment(**variables), timeout=SECONDS_MAX, check=False).returncode == 0


def main(server, folder):
    if shutil.which('npm') is None:
        print('SKIP: npm is not installed')
        return 77
    install(folder)
    server = os.path.abspath(server)
    with tempfile.TemporaryDirectory() as data, Member(server, os.path.join(data, 'data')) as member:
        alone = run(folder, 'test.js', ENDPOINT=member.client_url)
        users = run(folder, 'auth.js', ENDPOINT=member.client_url)
    with tempfile.TemporaryDirectory() as data, Cluster(server, data, 3) as cluster:
        members = [{'endpoint': f'http://127.0.0.1:{cluster.client_ports[name]}', 'pid': pid} for name, pid in cluster.pids().items()]
        together = run(folder, 'failover.js', MEMBERS=json.dumps(members))
    return 0 if alone and users and together else 1


if __name__ == '__main__':
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
