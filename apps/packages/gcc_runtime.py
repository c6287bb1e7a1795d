"""GCC's runtime libraries, such as libstdc++. Those of a compiler that Debian has not packaged are missing on other machines."""
import re
import subprocess
from collections.abc import Sequence
from pathlib import Path

SHARED_LIBRARIES = ('libstdc++.so.6', 'libgcc_s.so.1')
ARCHIVES = ('libstdc++.a', 'libgcc.a', 'libgcc_eh.a', 'libatomic.a')
# Debian's package of its own GCC's runtime. Its copyright file has the licence of every release.
LICENCE_PACKAGE = 'libstdc++6'


def library_of(compiler: Sequence[str], name: str) -> Path:
    return Path(subprocess.check_output([*compiler, f'-print-file-name={name}'], text=True).strip()).resolve()


def is_foreign_archive(path: Path) -> bool:
    """Debian's compilers, including those for other architectures, have their archives below /usr/lib."""
    return path.name in ARCHIVES and not path.is_relative_to('/usr/lib')


def has_foreign_runtime(compiler: Sequence[str]) -> bool:
    return is_foreign_archive(library_of(compiler, 'libgcc.a'))


def weak_thread_functions(compiler: Sequence[str]) -> list[str]:
    """A runtime that was built for a glibc before 2.34 refers to these weakly. A static program would call address 0 in their place."""
    archives = [library_of(compiler, name) for name in ('libstdc++.a', 'libgcc_eh.a')]
    symbols = subprocess.check_output(['nm', '--undefined-only', '--quiet', *archives], text=True)
    return sorted(set(re.findall(r' w (_*pthread_\w+|sched_yield)$', symbols, re.MULTILINE)))
