#!/usr/bin/env python3
"""Builds Debian packages and a tarball from the output of `meson install`, and puts them in BUILD/packages.

usage: make_packages.py BUILD VERSION
"""
import json
import os
import shutil
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path

from apps.packages.commit import commit
from apps.packages.debian_depends import abi_of_headers, libraries_of_services, shared_libraries
from apps.packages.licences import copy_licences, linked_packages
from apps.packages.tarball import make_tarball

HERE = Path(__file__).parent
MAINTAINER = 'The Lockstep authors <lockstep@localhost>'
PROGRAMS = ('lockstepd', 'lockstep')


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
            ['binutils', 'libc6-dev', 'libcrypt-dev', 'libjemalloc-dev', 'libnghttp2-dev', 'libsqlite3-dev', 'libssl-dev', 'libxxhash-dev',
             'libyaml-dev', 'pkg-config', 'protobuf-compiler', 'zlib1g-dev'],
            'lockstep, g++ (>= 4:16), cmake (>= 4.4) | meson, make, doctest-dev'),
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


def dependencies(package: Package, build: Path) -> list[str]:
    # The ordinary programs link the same libraries as a user's service does.
    ordinary = [build / 'apps' / name / name for name in PROGRAMS]
    if package.name == 'liblockstep-dev':
        return shared_libraries(ordinary) + abi_of_headers() + package.depends
    if package.name == 'lockstep':
        return libraries_of_services(ordinary) + package.depends
    return shared_libraries([build / 'apps/packages/debian' / package.name]) + package.depends


def make_package(package: Package, build: Path, tree: Path, version: str, into: Path) -> Path:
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
    programs = [build / 'apps/packages/debian' / name for name in PROGRAMS if name == package.name]
    copy_licences(linked_packages(programs), documents / 'third-party')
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
        'Depends': ', '.join(dependencies(package, build)),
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


def main() -> None:
    build, version = Path(sys.argv[1]).resolve(), sys.argv[2]
    into = build / 'packages'
    shutil.rmtree(into, ignore_errors=True)
    work = into / 'work'
    work.mkdir(parents=True)
    os.umask(0o022)
    install(build, work / 'tree')
    for name in PROGRAMS:
        run('strip', '-o', work / 'tree/usr/bin' / name, build / 'apps/packages/debian' / name)

    made = [make_package(package, build, work / 'tree', version, work) for package in PACKAGES]
    made.append(make_tarball([build / 'apps/packages/static' / name for name in PROGRAMS], work / 'tree', version, work))
    for path in made:
        print(path.rename(into / path.name))
    shutil.rmtree(work)


if __name__ == '__main__':
    main()
