#!/usr/bin/env python3
"""Builds Debian packages and a tarball from the output of `meson install`, and puts them in BUILD/packages.

usage: make_packages.py BUILD VERSION
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
from dataclasses import dataclass, field
from pathlib import Path

from commit import commit
from licences import COMPILED_IN, copy_licences, package_of

HERE = Path(__file__).parent
MAINTAINER = 'The Lockstep authors <lockstep@localhost>'


@dataclass
class Package:
    name: str
    section: str
    paths: tuple[str, ...]  # glob patterns for the installed files
    summary: str
    description: str
    depends: list[str] = field(default_factory=list)
    recommends: str = ''
    configuration: tuple[str, ...] = ()


PACKAGES = (
    Package('lockstepd', 'database',
            ('etc/lockstep/*', 'usr/bin/lockstepd', 'usr/lib/systemd/system/lockstepd.service', 'usr/lib/sysusers.d/*',
             'usr/share/lockstep/*', 'usr/share/man/man8/*', 'usr/share/bash-completion/completions/lockstepd'),
            'etcd v3 server', 'Runs one member of a cluster that serves the etcd 3.7 API to unmodified clients.',
            ['systemd | systemd-standalone-sysusers'], 'lockstep, etcd-client', ('/etc/lockstep/lockstepd.yml',)),
    Package('lockstep', 'database',
            ('usr/bin/lockstep', 'usr/lib/systemd/system/lockstep-archive.service', 'usr/share/man/man1/*',
             'usr/share/bash-completion/completions/lockstep'),
            'backup, benchmark and simulation tool for etcd servers',
            'Saves, verifies and restores backups, benchmarks any etcd server, and runs whole clusters in a deterministic simulator.'),
    Package('liblockstep-dev', 'libdevel', ('usr/include/*', 'usr/lib/*-linux-gnu*/*'), 'framework for replicated state machines',
            'Headers and a static library that provide Raft, a WAL, snapshots, transport and a simulator for your own state machine.',
            ['libabsl-dev', 'libcrypt-dev', 'libexpected-dev', 'libnghttp2-dev', 'libprotobuf-dev', 'librapidcheck-dev', 'libsqlite3-dev',
             'libssl-dev', 'libxxhash-dev', 'libyaml-dev', 'pkg-config', 'protobuf-compiler', 'zlib1g-dev'],
            'lockstep, g++, cmake | meson, make, doctest-dev'),
)


def run(*command: str | Path, cwd: Path | None = None) -> str:
    return subprocess.run([str(part) for part in command], cwd=cwd, stdout=subprocess.PIPE, text=True, check=True).stdout


def install(build: Path, into: Path) -> None:
    """Installs under /usr. If the build has the default prefix, moves the files there from /usr/local."""
    options = {option['name']: option['value'] for option in json.loads(run('meson', 'introspect', '--buildoptions', build))}
    if options['prefix'] not in {'/usr', '/usr/local'}:
        sys.exit(f'{build} installs in {options["prefix"]}: packages need a build directory with --prefix=/usr')
    run('meson', 'install', '-C', build, '--no-rebuild', '--quiet', '--strip', '--destdir', into)
    local = into / 'usr/local'
    if not local.exists():
        return
    shutil.move(local / 'etc', into / 'etc')
    for path in sorted(local.iterdir()):
        shutil.move(path, into / 'usr' / path.name)
    local.rmdir()
    for path in [*into.glob('usr/lib/systemd/system/*'), *into.glob('usr/lib/*/pkgconfig/*')]:
        text = path.read_text(encoding='utf-8')
        path.write_text(text.replace('/usr/local/etc', '/etc').replace('/usr/local', '/usr'), encoding='utf-8')


def shared_libraries(folder: Path, programs: list[Path]) -> list[str]:
    """Returns the packages that provide the programs' shared libraries, according to dpkg-shlibdeps."""
    if not programs:
        return []
    (folder / 'debian').mkdir()
    (folder / 'debian/control').write_text('Source: lockstep\n\nPackage: lockstep\nArchitecture: any\n', encoding='utf-8')
    said = run('dpkg-shlibdeps', '-O', *programs, cwd=folder)
    shutil.rmtree(folder / 'debian')
    return said.strip().removeprefix('shlibs:Depends=').split(', ')


def make_package(package: Package, tree: Path, version: str, into: Path) -> Path:
    root = into / package.name
    for pattern in package.paths:
        found = sorted(tree.glob(pattern))
        if not found:
            sys.exit(f'{package.name}: nothing was installed at {pattern}')
        for path in found:
            place = root / path.relative_to(tree)
            place.parent.mkdir(parents=True, exist_ok=True)
            shutil.copytree(path, place) if path.is_dir() else shutil.copy2(path, place)
    for page in root.glob('usr/share/man/*/*'):
        run('gzip', '-9n', page)
    for library in root.glob('usr/lib/*/*.a'):
        run('strip', '--strip-debug', '--enable-deterministic-archives', library)
    documents = root / 'usr/share/doc' / package.name
    documents.mkdir(parents=True)
    shutil.copy2(HERE.parent.parent / 'LICENSE', documents / 'copyright')
    copy_licences(COMPILED_IN, documents / 'third-party')
    depends = shared_libraries(into, sorted(root.glob('usr/bin/*'))) + package.depends
    control = root / 'DEBIAN'
    control.mkdir()
    size = sum(path.stat().st_size for path in root.rglob('*') if path.is_file()) // 1024
    fields = {
        'Package': package.name,
        'Version': version,
        'Architecture': run('dpkg', '--print-architecture').strip(),
        'Section': package.section,
        'Priority': 'optional',
        'Maintainer': MAINTAINER,
        'Installed-Size': str(size),
        'Depends': ', '.join(depends),
        'Recommends': package.recommends,
        'Description': f'{package.summary}\n {package.description}\n .\n Built from commit {commit()}.',
    }
    (control / 'control').write_text(''.join(f'{name}: {value}\n' for name, value in fields.items() if value), encoding='utf-8')
    if package.configuration:
        (control / 'conffiles').write_text('\n'.join(package.configuration) + '\n', encoding='utf-8')
    for script in (HERE / 'debian').glob(package.name + '.*'):
        shutil.copy2(script, control / script.suffix[1:])
        (control / script.suffix[1:]).chmod(0o755)
    return Path(run('dpkg-deb', '--root-owner-group', '--build', root, into).split("'")[-2])


def add_programs(programs: list[Path], root: Path) -> None:
    """Adds the programs to the tarball's `root`, with their libraries and the licences of those. A wrapper script sets the library path."""
    (root / 'lib/programs').mkdir(parents=True)
    (root / 'bin').mkdir()
    libraries: set[Path] = set()
    for program in programs:
        shutil.copy2(program, root / 'lib/programs' / program.name)
        shutil.copy2(HERE / 'start.sh', root / 'bin' / program.name)
        (root / 'bin' / program.name).chmod(0o755)
        libraries.update(Path(path) for path in re.findall(r'=> (/\S+)', run('ldd', program)))
    packages = set(COMPILED_IN)
    for library in libraries:
        # The parts of glibc use each other's private symbols, so all of them must come from the machine that runs the programs.
        if (package := package_of(library.name)) != 'libc6':
            shutil.copy2(library, root / 'lib' / library.name)
            packages.add(package)
    copy_licences(packages, root / 'share')


def make_tarball(tree: Path, version: str, into: Path) -> Path:
    name = f'lockstep-{version}-{os.uname().machine}'
    root = into / name
    add_programs([tree / 'usr/bin/lockstepd', tree / 'usr/bin/lockstep'], root)
    shutil.copytree(tree / 'usr/share/man', root / 'share/man')
    shutil.copy2(tree / 'etc/lockstep/lockstepd.yml', root / 'lockstepd.yml')
    shutil.copy2(HERE.parent.parent / 'LICENSE', root / 'LICENSE')
    (root / 'VERSION').write_text(f'{version} (commit {commit()})\n', encoding='utf-8')
    with tarfile.open(into / (name + '.tar.gz'), 'w:gz') as archive:
        archive.add(root, name)
    return into / (name + '.tar.gz')


def main() -> None:
    build, version = Path(sys.argv[1]), sys.argv[2]
    into = build / 'packages'
    shutil.rmtree(into, ignore_errors=True)
    work = into / 'work'
    work.mkdir(parents=True)
    os.umask(0o022)
    install(build, work / 'tree')
    made = [make_package(package, work / 'tree', version, work) for package in PACKAGES]
    made.append(make_tarball(work / 'tree', version, work))
    for path in made:
        print(path.rename(into / path.name))
    shutil.rmtree(work)


if __name__ == '__main__':
    main()
