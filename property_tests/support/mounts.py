"""File systems for a test, in a private mount namespace."""
import os
import subprocess
import sys

IN_NAMESPACE = 'LOCKSTEP_TEST_MOUNTS'  # set inside the private mount namespace


def enter_namespace() -> None:
    """Begins this program again where it may mount file systems; returns where there is no such place."""
    if IN_NAMESPACE in os.environ:
        return
    for flags in ('-m', '-rm'):
        probe = subprocess.run(['unshare', flags, 'true'], capture_output=True, check=False)
        if probe.returncode == 0:
            os.environ[IN_NAMESPACE] = flags
            os.execvp('unshare', ['unshare', flags, sys.executable, *sys.argv])


def mounted(path: str, size: int) -> str:
    """An empty file system of its own."""
    os.mkdir(path)
    subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={size}', 'tmpfs', path], check=True)
    return path


def fill(path: str) -> None:
    """Writes this file until there is no byte left."""
    with open(path, 'wb', buffering=0) as file:
        try:
            while file.write(bytes(1 << 16)):
                pass
            while file.write(bytes(1)):
                pass
        except OSError:
            pass
