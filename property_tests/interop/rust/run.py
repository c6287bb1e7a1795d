#!/usr/bin/python3
"""The Rust crate etcd-client against a real server: builds src/main.rs with the versions of the lock file, and runs it with one member.

usage: run.py SERVER FOLDER      FOLDER: where it is built, kept between runs

It needs cargo and its registry, so only `./test --nightly interop_rust` runs it.
"""
import os
import shutil
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.dirname(HERE))
from member import Member  # noqa: E402

BUILD_SECONDS_MAX = 1200
SECONDS_MAX = 60


def main(server: str, folder: str) -> int:
    """Exit code."""
    if shutil.which('cargo') is None or shutil.which('protoc') is None:
        print('SKIP: needs cargo 1.78 or newer (https://rustup.rs) and protoc (package protobuf-compiler)')
        return 77
    subprocess.run(['cargo', 'build', '--locked', '--manifest-path', os.path.join(HERE, 'Cargo.toml'), '--target-dir', folder],
                   timeout=BUILD_SECONDS_MAX, check=True)
    with tempfile.TemporaryDirectory() as data, Member(os.path.abspath(server), os.path.join(data, 'data')) as member:
        program = os.path.join(folder, 'debug', 'lockstep-interop')
        return subprocess.run([program, member.client_url], timeout=SECONDS_MAX, check=False).returncode


if __name__ == '__main__':
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
