"""The short form of a Python test, which ./test runs. See "Short forms" in CONTRIBUTING.md."""
import os
from typing import TypeVar

IS_SHORT = 'SHORT_TESTS' in os.environ

Case = TypeVar('Case')


def slow(case: Case) -> Case | None:
    """Leaves a test method out of the short form. It must be the method's first decorator."""
    return None if IS_SHORT else case
