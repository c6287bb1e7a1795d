"""Packs the static programs with the notices and the licences of the code that they contain."""
import os
import shutil
import subprocess
import tarfile
from pathlib import Path

from apps.packages.commit import commit
from apps.packages.licences import COMPILED_IN, copy_licences, owner_of, source_of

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


def linked_packages(programs: list[Path]) -> list[str]:
    """relink.py has listed the system's archives beside each program."""
    archives = {line for program in programs for line in Path(f'{program}.archives').read_text(encoding='utf-8').splitlines()}
    return sorted({*map(owner_of, archives), *COMPILED_IN})


def add_programs(programs: list[Path], root: Path) -> None:
    (root / 'bin').mkdir(parents=True)
    for program in programs:
        subprocess.run(['strip', '-o', root / 'bin' / program.name, program], check=True)

    packages = linked_packages(programs)
    copy_licences(packages, root / 'share')
    rows = [('package', 'source package', 'version'), *((package, *source_of(package)) for package in packages)]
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
