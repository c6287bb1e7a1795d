"""Decorators that leave cases out of a Python test. See "Short forms" and "Skipped tests" in CONTRIBUTING.md."""
import os
from collections.abc import Callable
from typing import TypeVar

IS_SHORT = 'SHORT_TESTS' in os.environ

Case = TypeVar('Case')


def slow(case: Case) -> Case | None:
    """Leaves a test method out of the short form. It must be the method's first decorator."""
    return None if IS_SHORT else case


def only_if(applies: bool) -> Callable[[Case], Case | None]:
    """Leaves a test method or class out where it has no meaning, such as for another kind of server. No dependency is missing there,
    so it does not count as skipped. It must precede the decorators of unittest.
    """
    return lambda case: case if applies else None
