#!/usr/bin/env python3
"""Assembles the container image's files in BUILD/image-root. With `archive`, buildah also packs them as an OCI archive in BUILD/image.

usage: make_image.py root|archive BUILD CPU SYSROOT STRIP

The image holds the two programs, the shared libraries that they need from SYSROOT, and no shell.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from apps.packages import gcc_runtime
from apps.packages.commit import commit
from apps.packages.licences import COMPILED_IN, copy_licences, package_of

SOURCE = Path(__file__).resolve().parents[2]
TAG = '3.7.1'  # the etcd version that the server reports; kubeadm replaces an image with a lower tag when it upgrades
ARCHITECTURES = {'x86_64': 'amd64', 'aarch64': 'arm64'}
CA_BUNDLE = 'etc/ssl/certs/ca-certificates.crt'


def run(*command: str | Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def copy(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)


def add_libraries(program: Path, sysroot: Path, cpu: str, root: Path) -> None:
    """Adds what `program` needs, directly or not. It reads the ELF headers, because ldd cannot run programs of another architecture."""
    headers = run('readelf', '--dynamic', '--program-headers', program)
    directory = f'lib/{cpu}-linux-gnu'
    for name in re.findall(r'\(NEEDED\).*\[(.+)\]', headers):
        target = root / directory / name
        if target.exists():
            continue
        copy(next(path for path in (sysroot / directory / name, sysroot / 'usr' / directory / name) if path.exists()), target)
        if not name.startswith('ld-linux'):
            copy_licences([package_of(name)], root / 'usr/share')
        add_libraries(target, sysroot, cpu, root)
    for loader in re.findall(r'program interpreter: /(.+)\]', headers):
        copy(sysroot / directory / Path(loader).name, root / loader)


def compiler_of(build: Path) -> list[str]:
    targets = json.loads((build / 'meson-info/intro-targets.json').read_text(encoding='utf-8'))
    server = next(target for target in targets if target['name'] == 'lockstepd' and target['type'] == 'executable')
    return list(server['target_sources'][0]['compiler'])


def add_foreign_runtime(build: Path, cpu: str, sysroot: Path, strip: str, root: Path) -> None:
    """Debian's libstdc++ is too old for a later compiler's code, so the image gets that compiler's in its place."""
    compiler = compiler_of(build)
    if gcc_runtime.has_foreign_runtime(compiler):
        for name in gcc_runtime.SHARED_LIBRARIES:
            target = root / f'lib/{cpu}-linux-gnu' / name
            copy(gcc_runtime.library_of(compiler, name), target)
            run(strip, target)
            add_libraries(target, sysroot, cpu, root)


def make_root(build: Path, cpu: str, sysroot: Path, strip: str) -> Path:
    root = build / 'image-root'
    shutil.rmtree(root, ignore_errors=True)
    for name in ('lockstepd', 'lockstep'):
        program = root / 'usr/local/bin' / name
        copy(build / 'apps' / name / name, program)
        run(strip, program)
        add_libraries(program, sysroot, cpu, root)
    add_foreign_runtime(build, cpu, sysroot, strip, root)
    (root / 'usr/local/bin/etcd').symlink_to('lockstepd')
    copy(SOURCE / 'LICENSE', root / 'usr/share/doc/lockstep/copyright')
    copy(Path('/', CA_BUNDLE), root / CA_BUNDLE)
    copy_licences(['ca-certificates', *COMPILED_IN], root / 'usr/share')
    (root / 'usr/lib/ssl').mkdir(parents=True)
    (root / 'usr/lib/ssl/cert.pem').symlink_to('/' + CA_BUNDLE)  # where Debian's OpenSSL looks
    (root / 'etc/nsswitch.conf').write_text('hosts: files dns\n', encoding='utf-8')
    for name in ('tmp', 'var/lib/etcd'):  # writable by any user
        (root / name).mkdir(parents=True)
        (root / name).chmod(0o1777)
    return root


def make_archive(build: Path, cpu: str) -> Path:
    if not shutil.which('buildah'):
        sys.exit('the image needs buildah: apt-get install buildah')
    archive = build / 'image' / f'lockstep-etcd-{TAG}-{ARCHITECTURES[cpu]}.oci.tar'
    archive.parent.mkdir(exist_ok=True)
    archive.unlink(missing_ok=True)
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        (work / 'stage').mkdir()
        shutil.copytree(build / 'image-root', work / 'stage/image-root', symlinks=True)
        buildah: list[str | Path] = ['buildah', '--root', work / 'storage', '--runroot', work / 'run', '--storage-driver', 'vfs']
        version = (SOURCE / 'VERSION').read_text(encoding='utf-8').strip()
        labels = [f'--label=org.opencontainers.image.version={version}', f'--label=org.opencontainers.image.revision={commit()}']
        run(*buildah, 'build', '--quiet', '--isolation', 'chroot', '--timestamp', '0', *labels, '--platform', f'linux/{ARCHITECTURES[cpu]}',
            '--build-context', f'build={work / "stage"}', '--file', SOURCE / 'Containerfile', '--tag', 'image', work / 'stage')
        run(*buildah, 'push', '--quiet', 'image', f'oci-archive:{archive}:{TAG}')
        run(*buildah, 'rmi', '--all')
    return archive


def main() -> None:
    what, build, cpu, sysroot, strip = sys.argv[1:]
    os.umask(0o022)
    root = make_root(Path(build), cpu, Path(sysroot), strip)
    print(make_archive(Path(build), cpu) if what == 'archive' else root)


if __name__ == '__main__':
    main()
