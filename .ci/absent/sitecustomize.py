"""Makes a Python test count as skipped when it first uses a program or a module that this machine does not have.

./test puts this folder in PYTHONPATH, so every test's Python runs this file at its start. Only the names below are affected: they are the
clients and tools that some systems cannot install (../packages.txt). Anything else that is missing still fails the test.
"""
import os
import shutil
import sys
from types import TracebackType
from typing import Any, NoReturn

PROGRAMS = {'curl', 'etcdctl', 'git', 'groff', 'h2load', 'ip', 'nghttp', 'openssl', 'ss'}
MODULES = {'cryptography', 'etcd3', 'google', 'grpc'}  # not grpc_tools, which grpc tries to import and does not need
SKIPPED = 77


def skip(name: str, usual_error: type[Exception]) -> NoReturn:
    """The exception is also the usual one, so a test that expects the absence still handles it."""
    import unittest  # here, because it is slow to load

    reason = f'{name} is not installed'
    print(f'SKIP: {reason}', file=sys.stderr, flush=True)  # unittest prints it only with verbosity=2
    raise type('Absent', (unittest.SkipTest, usual_error), {})(reason)


class LastFinder:
    """Python asks it only for the modules that no other finder has."""

    @staticmethod
    def find_spec(name: str, path: object = None, target: object = None) -> None:
        if name in MODULES:
            skip(f'the Python module {name}', ModuleNotFoundError)


def check_program(event: str, arguments: tuple[Any, ...]) -> None:
    if event != 'subprocess.Popen':
        return
    program, _, _, environment = arguments
    if program in PROGRAMS and shutil.which(program, path=(environment or os.environ).get('PATH')) is None:
        skip(program, FileNotFoundError)


def end_program(kind: type[BaseException], error: BaseException, traceback: TracebackType | None) -> None:
    """Outside of a test case, such as in an import at the top, the whole program is skipped."""
    if kind.__name__ == 'Absent':
        sys.exit(SKIPPED)
    sys.__excepthook__(kind, error, traceback)


sys.meta_path.append(LastFinder())
sys.addaudithook(check_program)
sys.excepthook = end_program
