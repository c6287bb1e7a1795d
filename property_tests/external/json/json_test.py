#!/usr/bin/python3
"""Installs the newest protobuf for Python into a new virtual environment, and runs comparison.py there.

usage: json_test.py JSON_PIPE PROTOC [COUNT [SEED]]
"""
import importlib.util
import subprocess
import sys
import tempfile
from pathlib import Path

from property_tests import ROOT

HERE = Path(__file__).resolve().parent
PROTOS = ROOT / 'core/node/gateway'


def main(folder: Path, pipe: str, protoc: str, *more: str) -> int:
    python = folder / 'environment/bin/python'
    subprocess.run([sys.executable, '-m', 'venv', folder / 'environment'], check=True)
    subprocess.run([python, '-m', 'pip', 'install', '--quiet', 'protobuf'], check=True)
    descriptors = folder / 'descriptors'
    subprocess.run([protoc, '-I', PROTOS, '-o', descriptors, 'json_fields_test.proto', 'standard_json_test.proto'], check=True)
    return subprocess.run([python, HERE / 'comparison.py', pipe, descriptors, *more], check=False).returncode


if __name__ == '__main__':
    if not importlib.util.find_spec('ensurepip'):
        print('SKIP: needs the Python module ensurepip')
        sys.exit(77)
    with tempfile.TemporaryDirectory() as temporary:
        sys.exit(main(Path(temporary), *sys.argv[1:]))
