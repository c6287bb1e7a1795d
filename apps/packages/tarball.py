"""Packs the static programs with the notices and the licences of the code that they contain."""
import os
import shutil
import subprocess
import tarfile
from pathlib import Path

from apps.packages import gcc_runtime
from apps.packages.commit import commit
from apps.packages.licences import copy_licences, linked_archives, linked_packages, source_of

SOURCE = Path(__file__).resolve().parents[2]
NOTICE = '''\
The programs in bin/ are linked statically. Besides Lockstep (see LICENSE), they contain code of the Debian packages below. The copyright
notices of each are in share/doc/PACKAGE/copyright, and the licences that those refer to are in share/common-licenses/.

{table}

glibc and libxcrypt are covered by the GNU Lesser General Public License, version 2.1 or later. You may modify them and link the programs
again, and you may reverse-engineer the programs to debug such modifications. The source packages of both are published beside this tarball,
in lgpl-sources-MACHINE.tar. To link again, install your builds of them, and run this in Lockstep's source at the commit in VERSION:

    ./run --build static
'''


def versions(programs: list[Path]) -> list[tuple[str, str, str]]:
    """Returns each package with its source package and its version."""
    sources = {package: source_of(package) for package in linked_packages(programs)}
    for path in linked_archives(programs):
        # GCC keeps this archive in a directory that is named after its version.
        if path.name == 'libgcc.a' and gcc_runtime.is_foreign_archive(path):
            sources[gcc_runtime.LICENCE_PACKAGE] = ("GCC, not Debian's", path.parent.name)
    return [(package, *source) for package, source in sources.items()]


def add_programs(programs: list[Path], root: Path) -> None:
    (root / 'bin').mkdir(parents=True)
    for program in programs:
        subprocess.run(['strip', '-o', root / 'bin' / program.name, program], check=True)

    copy_licences(linked_packages(programs), root / 'share')
    rows = [('package', 'source package', 'version'), *versions(programs)]
    table = '\n'.join(f'    {package:22} {source:22} {version}' for package, source, version in rows)
    (root / 'NOTICE').write_text(NOTICE.format(table=table), encoding='utf-8')


def make_tarball(programs: list[Path], tree: Path, version: str, into: Path) -> Path:
    """`tree` is the output of `meson install`."""
    name = f'lockstep-{version}-{os.uname().machine}'
    root = into / name
    add_programs(programs, root)
    shutil.copytree(tree / 'usr/share/man', root / 'share/man')
    shutil.copy2(tree / 'etc/lockstep/lockstepd.yml', root / 'lockstepd.yml')
    shutil.copy2(SOURCE / 'LICENSE', root / 'LICENSE')
    (root / 'VERSION').write_text(f'{version} (commit {commit()})\n', encoding='utf-8')
    with tarfile.open(into / (name + '.tar.gz'), 'w:gz', compresslevel=6) as archive:
        archive.add(root, name)
    return into / (name + '.tar.gz')
