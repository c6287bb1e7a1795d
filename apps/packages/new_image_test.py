#!/usr/bin/env python3
"""Builds the image of a new project as its README says, and runs a member from it with a read-only root.

usage: new_image_test.py BUILD VERSION

The base image is a minimal Debian 12 from debootstrap, and micromamba is this machine's. So the test needs Debian's archive and
conda-forge, but no registry of images. buildah runs the steps and the member in a chroot, which needs no container runtime.
"""
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

from property_tests.support.member import ServerProcess, free_port

HERE = Path(__file__).resolve().parent

BUILD, VERSION = Path(sys.argv[1]).resolve(), sys.argv[2]
MICROMAMBA = shutil.which('micromamba')
LOCAL_CAS = '/usr/local/share/ca-certificates'


def run(*command: str | Path, cwd: Path | None = None) -> str:
    done = subprocess.run(command, cwd=cwd, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(f'{command}: {done.stdout[-5000:]}{done.stderr[-5000:]}')
    return done.stdout.strip()


class NewImageTest(unittest.TestCase):
    def test_the_image_builds_and_serves_as_its_own_user(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        project = folder / 'hit-count'
        run(sys.executable, HERE / 'make_packages.py', BUILD, VERSION)
        run(BUILD / 'apps/lockstep/lockstep', 'new', project.name, cwd=folder)
        [copy_packages] = re.findall(r'(?m)^    (mkdir -p packages .*)', (project / 'README.md').read_text(encoding='utf-8'))
        run('bash', '-ec', copy_packages.replace('"$LOCKSTEP"/build', '"$0"'), BUILD, cwd=project)

        buildah: list[str | Path] = ['buildah', '--root', folder / 'storage', '--runroot', folder / 'run', '--storage-driver', 'vfs']
        run('unshare', '--mount', 'debootstrap', '--variant=minbase', 'bookworm', folder / 'base')
        # The image reaches the network as this machine does, also through a proxy with a CA of its own.
        shutil.copytree(LOCAL_CAS, folder / 'base' / LOCAL_CAS[1:], dirs_exist_ok=True)
        for name, source, target in (('base', folder / 'base', '/'), ('micromamba', Path(str(MICROMAMBA)).resolve(), '/bin/micromamba')):
            container = run(*buildah, 'from', 'scratch')
            run(*buildah, 'add', container, source, target)
            run(*buildah, 'commit', '--rm', container, f'localhost/{name}')
        run(*buildah, 'build', '--isolation', 'chroot', '--pull-never', '--build-arg', 'BASE=localhost/base',
            '--build-arg', 'MICROMAMBA=localhost/micromamba', '-f', 'Containerfile', '-t', 'localhost/hit-count', '.', cwd=project)

        config = json.loads(run(*buildah, 'inspect', '--type', 'image', 'localhost/hit-count'))['OCIv1']['config']
        manifests = (project / 'kubernetes.yaml').read_text(encoding='utf-8')
        self.assertIn(f'command:\n            - {config["Entrypoint"][0]}\n', manifests)
        self.assertIn(f'runAsUser: {config["User"].partition(":")[0]}\n', manifests)
        root = run(*buildah, 'mount', run(*buildah, 'from', '--pull-never', 'localhost/hit-count'))
        # The program loads the compiler's runtime, and nothing of the environments beside it.
        self.assertNotIn('/envs/', run('readelf', '--dynamic', root + config['Entrypoint'][0]))
        # Only the volume is writable. chroot replaces the shell, so the member gets the signals.
        script = ('mount --bind -o ro "$0" "$0"; mount --bind "$0/data" "$0/data"; mount -o remount,bind,rw "$0/data"; '
                  'mount -t proc proc "$0/proc"; mount --rbind /dev "$0/dev"; exec "$@"')
        in_image = ['unshare', '--mount', 'sh', '-ec', script, root, 'chroot', f'--userspec={config["User"]}', root]
        client, peer = (f'http://127.0.0.1:{free_port()}' for _ in range(2))
        member = self.enterContext(ServerProcess([*in_image, *config['Entrypoint'], '--data-dir=/data/member',
                                                  f'--listen-client-urls={client}', f'--listen-peer-urls={peer}']))
        member.wait_for_log()
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f'{client}/hit_count.Counters/Add', b'{"name": "a", "amount": 2}', timeout=60) as response:
            self.assertEqual(json.load(response), {'value': '2'})
        self.assertIn('Snapshot saved', run(*in_image, 'lockstep', 'snapshot', 'save', '/data/backup', '--endpoints', '/data/member'))
        self.assertEqual(member.stop(), -signal.SIGTERM)


if __name__ == '__main__':
    if os.geteuid() != 0 or not all(map(shutil.which, ('buildah', 'debootstrap', 'micromamba'))):
        print('SKIP: needs root, buildah, debootstrap and micromamba')
        sys.exit(77)
    unittest.main(argv=sys.argv[:1])
