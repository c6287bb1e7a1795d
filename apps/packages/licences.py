"""Copies the licences of other projects' code that a package, the tarball or the image contains. They come from Debian's packages."""
import re
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

from apps.packages import gcc_runtime

# The programs and the static library contain code from the headers of these packages.
COMPILED_IN = ('libabsl-dev', 'libcxxopts-dev', 'libxxhash-dev', 'nlohmann-json3-dev')
COMMON_LICENCES = Path('/usr/share/common-licenses')


def owner_of(pattern: str) -> str:
    """Returns the Debian package that has a file whose path matches the pattern."""
    found = subprocess.run(['dpkg-query', '--search', pattern], stdout=subprocess.PIPE, text=True, check=True).stdout
    return next(line for line in found.splitlines() if '-cross:' not in line).partition(':')[0]


def package_of(library: str) -> str:
    """Returns the Debian package that has the shared library with this file name."""
    return owner_of(f'*-linux-gnu/{library}')


def linked_archives(programs: Iterable[Path]) -> set[Path]:
    """relink.py has listed the system's archives beside each program."""
    return {Path(line) for program in programs for line in Path(f'{program}.archives').read_text(encoding='utf-8').splitlines()}


def linked_packages(programs: Iterable[Path]) -> list[str]:
    """Returns the Debian packages that have the licences of the code in these programs."""
    owners = {gcc_runtime.LICENCE_PACKAGE if gcc_runtime.is_foreign_archive(path) else owner_of(str(path))
              for path in linked_archives(programs)}
    return sorted({*owners, *COMPILED_IN})


def source_of(package: str) -> tuple[str, str]:
    """Returns the name and the version of an installed package's source package."""
    query = ['dpkg-query', '--show', '--showformat=${source:Package} ${source:Version}\n', package]
    name, version = subprocess.check_output(query, text=True).split()[:2]
    return name, version


def copy_licences(packages: Iterable[str], share: Path) -> None:
    """Writes `share`/doc/PACKAGE/copyright for each package, and the texts that these files refer to in `share`/common-licenses."""
    for package in packages:
        text = Path('/usr/share/doc', package, 'copyright').read_bytes()
        (share / 'doc' / package).mkdir(parents=True, exist_ok=True)
        (share / 'doc' / package / 'copyright').write_bytes(text)
        for name in re.findall(r'/common-licenses/([\w.-]*\w)', text.decode(errors='replace')):
            if (COMMON_LICENCES / name).exists():
                (share / COMMON_LICENCES.name).mkdir(exist_ok=True)
                shutil.copyfile(COMMON_LICENCES / name, share / COMMON_LICENCES.name / name)
