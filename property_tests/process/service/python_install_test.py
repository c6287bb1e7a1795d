#!/usr/bin/python3
"""Installs the Python client with pip into a new virtual environment, and runs the client's tests there.

usage: python_install_test.py PACKAGE FEATURESD ORDERSD [--fresh]

The environment sees this Python's grpcio and protobuf, and pip needs no network. With --fresh it starts empty, and pip fetches the newest.
"""
import importlib.util
import shutil
import site
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent


def main(folder: Path, package: str, featuresd: str, ordersd: str, is_fresh: bool) -> int:
    python = folder / 'environment/bin/python'
    # pip builds in the package's directory.
    source = shutil.copytree(package, folder / 'source', ignore=shutil.ignore_patterns('build', '*.egg-info'))
    environment = [] if is_fresh else ['--without-pip']
    install = ['grpcio-tools'] if is_fresh else ['--no-index', '--no-build-isolation']
    subprocess.run([sys.executable, '-m', 'venv', *environment, folder / 'environment'], check=True)
    if not is_fresh:
        # This Python may itself be in an environment, whose modules --system-site-packages would not show.
        [modules] = folder.glob('environment/lib/*/site-packages')
        (modules / 'outer.pth').write_text('\n'.join(site.getsitepackages()), encoding='utf-8')
    subprocess.run([python, '-m', 'pip', 'install', '--quiet', *install, source], check=True)
    assert list(folder.glob('environment/lib/*/site-packages/lockstep_client/py.typed'))
    print_versions = 'import grpc, google.protobuf as p; print("grpcio", grpc.__version__, "protobuf", p.__version__)'
    subprocess.run([python, '-c', print_versions], check=True)
    tests = (['python_rules_test.py'], ['python_client_test.py', featuresd, ordersd])
    return int(any([subprocess.run([python, HERE / name, *arguments], check=False).returncode for name, *arguments in tests]))


if __name__ == '__main__':
    wants_fresh = sys.argv[4:] == ['--fresh']
    needed = ('ensurepip',) if wants_fresh else ('pip', 'setuptools', 'wheel', 'grpc')
    if not all(map(importlib.util.find_spec, needed)):
        print(f'SKIP: needs the Python modules {", ".join(needed)}')
        sys.exit(77)
    with tempfile.TemporaryDirectory() as temporary:
        sys.exit(main(Path(temporary), sys.argv[1], sys.argv[2], sys.argv[3], wants_fresh))
