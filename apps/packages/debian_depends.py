"""Works out the `Depends` of the Debian packages from the libraries of this machine."""
import re
import subprocess
import tempfile
from pathlib import Path

# liblockstep.a contains inline code and generated code of these, so it works only with the version that it was compiled with.
HEADERS_WITH_ABI = ('libabsl-dev', 'libprotobuf-dev', 'librapidcheck-dev')


def installed_version(package: str) -> str:
    return subprocess.check_output(['dpkg-query', '--show', '--showformat=${Version}\n', package], text=True).splitlines()[0]


def shared_libraries(programs: list[Path]) -> list[str]:
    """Returns the packages that provide the programs' shared libraries, according to dpkg-shlibdeps."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, 'debian').mkdir()
        Path(folder, 'debian/control').write_text('Source: lockstep\n\nPackage: lockstep\nArchitecture: any\n', encoding='utf-8')
        # No package owns the libstdc++ of a compiler that is not Debian's.
        command: list[str | Path] = ['dpkg-shlibdeps', '--ignore-missing-info', '--warnings=0', '-O', *programs]
        done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, text=True, check=True)
    return done.stdout.strip().removeprefix('shlibs:Depends=').split(', ')


def libraries_of_services(programs: list[Path]) -> list[str]:
    """The image of a service installs the tool's package to get its shared libraries (the Containerfile of `lockstep new`).

    The tool contains Abseil, so on a later release, which lacks this version of Abseil, it installs without it.
    """
    major = re.match(r'\d+', installed_version('base-files'))
    assert major is not None
    later_release = f'base-files (>= {int(major[0]) + 1})'
    return [f'{library} | {later_release}' if library.startswith('libabsl') else library for library in shared_libraries(programs)]


def abi_of_headers() -> list[str]:
    """Accepts each revision that Debian makes of the installed upstream version, such as a security update, and no other version."""
    relations = []
    for package in HEADERS_WITH_ABI:
        upstream = installed_version(package).rpartition('-')[0]
        # An upstream version may contain a hyphen, so both bounds need a revision.
        relations += [f'{package} (>= {upstream}-0~)', f'{package} (<< {upstream}+-0)']
    return relations
