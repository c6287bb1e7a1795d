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

from property_tests.support.member import Member

HERE = os.path.dirname(os.path.abspath(__file__))

BUILD_SECONDS_MAX = 1200
SECONDS_MAX = 60


def has_current_cargo() -> bool:
    """Whether cargo is installed and new enough. Its version begins like `cargo 1.100.1`."""
    if shutil.which('cargo') is None:
        return False
    version = subprocess.check_output(['cargo', '--version'], text=True).split()[1]
    return tuple(map(int, version.split('.')[:2])) >= (1, 100)


def main(server: str, folder: str) -> int:
    """Exit code."""
    if not has_current_cargo() or shutil.which('protoc') is None:
        print('SKIP: needs cargo 1.100 or newer (https://rustup.rs) and protoc (package protobuf-compiler)')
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
