"""Builds the guest's disk from Debian's packages and the host's programs. The disk also has the container images, as /images/NAME.tar."""
import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from property_tests import ROOT

HERE = Path(__file__).resolve().parent
KERNEL_METAPACKAGE = 'linux-image-cloud-amd64'
GUEST_PACKAGES = ('busybox-static', 'containerd', 'runc', 'containernetworking-plugins')
PACKAGED_PROGRAMS = ('bin/busybox', 'usr/bin/containerd', 'usr/bin/containerd-shim-runc-v2', 'usr/bin/ctr', 'usr/sbin/runc',
                     'usr/lib/cni/ptp', 'usr/lib/cni/host-local', 'usr/lib/cni/loopback')
HOST_PROGRAMS = ('kubelet', 'kubeadm', 'curl')
ETCD_TAG = '3.7.1'  # kubeadm chooses etcd's flags by the tag of its image.
BIN = '/usr/local/bin'
LOADER = 'lib64/ld-linux-x86-64.so.2'


class DownloadError(Exception):
    """The package manager cannot provide a package."""


def run(*command: str | Path, cwd: Path | None = None) -> str:
    return subprocess.run(command, cwd=cwd, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def download_packages(cache: Path) -> list[Path]:
    """Returns the files of the guest's packages, and downloads those that `cache` lacks."""
    cache.mkdir(parents=True, exist_ok=True)
    files = {name: cache / f'{name}.deb' for name in (KERNEL_METAPACKAGE, *GUEST_PACKAGES)}
    for name, file in files.items():
        if file.exists():
            continue
        # Only a complete download gets its final name.
        with tempfile.TemporaryDirectory(dir=cache) as folder:
            try:
                if name == KERNEL_METAPACKAGE:
                    [name] = re.findall(r'Depends: (linux-image-\S+)', run('apt-cache', 'depends', name))
                run('apt-get', 'download', name, cwd=Path(folder))
            except subprocess.CalledProcessError as error:
                raise DownloadError(f"Debian's package {name} cannot be downloaded; try `apt-get update`") from error
            next(Path(folder).glob('*.deb')).rename(file)
    return list(files.values())


def copy(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)


def install(program: Path, root: Path, path: str) -> None:
    """Copies the program to `path` below `root`, with the host's shared libraries that it needs."""
    copy(program, root / path)
    copy(Path('/', LOADER), root / LOADER)
    # ldd fails for a static program, which needs no libraries.
    libraries = subprocess.run(['ldd', program], capture_output=True, text=True, check=False).stdout
    assert 'not found' not in libraries, f'{program} needs a library that is not installed:\n{libraries}'
    for name, source in re.findall(r'(\S+) => (/.+) \(0x', libraries):
        copy(Path(source), root / 'lib/x86_64-linux-gnu' / Path(name).name)


def make_image(archive: Path, tag: str, programs: dict[str, Path], *arguments: str) -> None:
    """Writes an image that has only these programs, by their paths there. The first is its entrypoint."""
    entrypoint = [next(iter(programs)), *arguments]
    with tempfile.TemporaryDirectory() as folder:
        buildah = ('buildah', '--root', f'{folder}/storage', '--runroot', f'{folder}/run', '--storage-driver', 'vfs')
        container = run(*buildah, 'from', 'scratch')
        mounted = Path(run(*buildah, 'mount', container))
        for path, program in programs.items():
            install(program, mounted, path.lstrip('/'))
        run(*buildah, 'config', '--env', 'PATH=/usr/local/bin', '--entrypoint', json.dumps(entrypoint), container)
        run(*buildah, 'commit', '--quiet', '--rm', container, f'oci-archive:{archive}:{tag}')


def add_lockstep(build: Path, root: Path) -> None:
    """Adds the image of `ninja image`, and installs its two programs on the node too."""
    # A separate folder leaves the image in the build directory alone.
    with tempfile.TemporaryDirectory() as folder:
        for name in ('apps', 'meson-info'):
            Path(folder, name).symlink_to(build / name)
        archive = run(sys.executable, ROOT / 'apps/packages/make_image.py', 'archive', folder, 'x86_64', '/', 'strip')
        copy(Path(archive), root / 'images/lockstep.tar')
        for path in ('usr/local/bin/lockstepd', 'usr/local/bin/lockstep'):
            install(Path(folder, 'image-root', path), root, path)


def add_services(folder: Path, root: Path, busybox: Path, faulty: Path, profiles: Path) -> None:
    """Like the image of a new project, each has its daemon, the tool and a shell. The name of `profiles` selects its release."""
    shared = {f'{BIN}/lockstep': root / 'usr/local/bin/lockstep', f'{BIN}/sh': busybox}
    make_image(root / 'images/faulty.tar', '1', {f'{BIN}/faultyd': faulty} | shared)
    run('strip', '-o', folder / 'profiles', profiles)
    for release in '12':
        script = folder / 'profilesd'
        script.write_text(f'#!{BIN}/sh\nexec {BIN}/profiles{release} "$@"\n', encoding='ascii')
        script.chmod(0o755)
        programs = {f'{BIN}/profilesd': script, f'{BIN}/profiles{release}': folder / 'profiles'}
        make_image(root / f'images/profiles{release}.tar', release, programs | shared)


def make_disk(folder: Path, packages: list[Path], build: Path, faulty: Path, profiles: Path, etcd_tools: Path) -> tuple[Path, Path]:
    """Returns the kernel and the disk, which are both stored below `folder`."""
    unpacked, root, disk = folder / 'unpacked', folder / 'root', folder / 'disk'
    for package in packages:
        run('dpkg-deb', '--extract', package, unpacked)
    for name in ('dev', 'etc', 'images', 'lib', 'proc', 'run', 'sbin', 'sys', 'tmp', 'var/log'):
        (root / name).mkdir(parents=True)
    copy(HERE / 'init.sh', root / 'init')
    (root / 'init').chmod(0o755)

    [kernel] = unpacked.glob('boot/vmlinuz-*')
    (unpacked / 'lib/modules').rename(root / 'lib/modules')
    run(unpacked / 'bin/busybox', 'depmod', '-b', root, kernel.name.removeprefix('vmlinuz-'))

    for path in PACKAGED_PROGRAMS:
        install(unpacked / path, root, path)
    for name in HOST_PROGRAMS:
        install(Path(shutil.which(name) or name), root, f'usr/bin/{name}')
    install(etcd_tools / 'etcdctl', root, 'usr/bin/etcdctl')

    add_lockstep(build, root)
    make_image(root / 'images/pause.tar', '1', {'/sleep': unpacked / 'bin/busybox'}, '365d')
    make_image(root / 'images/etcd.tar', ETCD_TAG, {f'{BIN}/etcd': etcd_tools / 'etcd'})
    add_services(folder, root, unpacked / 'bin/busybox', faulty, profiles)

    # The file is sparse. The free space keeps the kubelet from deleting images, which it could not pull again.
    run('mkfs.ext4', '-q', '-d', root, disk, '8G')
    shutil.rmtree(root)
    return kernel, disk
