#!/usr/bin/env python3
"""Builds the OCI archive, unpacks it, and runs a member from it with the flags and probes of kubeadm's static pod.

usage: image_test.py BUILD CPU SYSROOT STRIP

The member runs under crun. Where crun cannot start a container, it runs in a chroot of the unpacked image, and the test says so.
"""
import json
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
import urllib.request
from pathlib import Path

from property_tests.support.member import ServerProcess, free_port, wait_until

HERE = Path(__file__).resolve().parent

# What kubeadm 1.34 writes to manifests/etcd.yaml, with other addresses.
KUBEADM_COMMAND = """etcd --advertise-client-urls=https://localhost:{client} --cert-file={pki}/server.crt --client-cert-auth=true
--data-dir=/var/lib/etcd --feature-gates=InitialCorruptCheck=true --initial-advertise-peer-urls=https://localhost:{peer}
--initial-cluster=node=https://localhost:{peer} --key-file={pki}/server.key --listen-client-urls=https://127.0.0.1:{client}
--listen-metrics-urls=http://127.0.0.1:{metrics} --listen-peer-urls=https://127.0.0.1:{peer} --name=node --peer-cert-file={pki}/server.crt
--peer-client-cert-auth=true --peer-key-file={pki}/server.key --peer-trusted-ca-file={pki}/server.crt --snapshot-count=10000
--trusted-ca-file={pki}/server.crt --watch-progress-notify-interval=5s"""
PKI = '/etc/kubernetes/pki/etcd'
ANY_USER = 54321


def probe(url: str) -> bool:
    try:
        return bool(urllib.request.urlopen(url, timeout=10).status == 200)
    except OSError:
        return False


class ImageTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        made = subprocess.run([sys.executable, HERE / 'make_image.py', 'archive', *sys.argv[1:]], stdout=subprocess.PIPE, text=True,
                              check=True)
        with tarfile.open(made.stdout.strip()) as archive:
            archive.extractall(folder / 'layout')
        self.bundle = folder / 'bundle'
        subprocess.run(['umoci', 'unpack', '--image', f'{folder}/layout:3.7.1', self.bundle], check=True)
        self.root = self.bundle / 'rootfs'
        self.config = json.loads((self.bundle / 'config.json').read_text(encoding='utf-8'))
        self.started = 0
        self.has_runtime = True
        if self.run_in_image('lockstep', '--version').returncode != 0:
            print('crun cannot start a container here; using a chroot of the unpacked image', file=sys.stderr)
            self.has_runtime = False

    def in_image(self, *command: str) -> list[str]:
        """As a user whom the image does not know, on the host's network, like a static pod."""
        words = ['chroot', f'--userspec={ANY_USER}:{ANY_USER}', str(self.root), f'/usr/local/bin/{command[0]}', *command[1:]]
        if self.has_runtime:
            self.config['process'].update(args=command, terminal=False, user={'uid': ANY_USER, 'gid': ANY_USER})
            self.config['linux']['namespaces'] = [{'type': kind} for kind in ('pid', 'ipc', 'uts', 'mount')]
            self.config['linux'].pop('resources', None)
            self.config['mounts'] = [mount for mount in self.config['mounts'] if mount['destination'] in {'/proc', '/dev'}]
            (self.bundle / 'config.json').write_text(json.dumps(self.config), encoding='utf-8')
            self.started += 1
            words = ['crun', '--root', str(self.bundle / 'state'), '--cgroup-manager=disabled', 'run', '--bundle', str(self.bundle),
                     f'lockstep-{self.started}']
        return words

    def run_in_image(self, *command: str) -> 'subprocess.CompletedProcess[str]':
        return subprocess.run(self.in_image(*command), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=False)

    def test_the_labels_name_the_release_of_the_programs(self) -> None:
        version, commit = (self.config['annotations'][f'org.opencontainers.image.{name}'] for name in ('version', 'revision'))
        self.assertIn(f'lockstep {version} (commit {commit})', self.run_in_image('lockstep', '--version').stdout)

    def test_a_member_serves_with_kubeadms_flags(self) -> None:
        self.assertIn('etcd Version: 3.7.1', self.run_in_image('etcd', '--version').stdout)
        pki = self.root / PKI[1:]
        pki.mkdir(parents=True)
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=node', '-keyout', pki / 'server.key',
                        '-out', pki / 'server.crt', '-addext', 'subjectAltName=DNS:localhost'], capture_output=True, check=True)
        os.chown(pki / 'server.key', ANY_USER, ANY_USER)
        (self.root / 'etc/hosts').write_text('127.0.0.1 localhost\n', encoding='utf-8')  # as a kubelet provides it
        ports = {name: free_port() for name in ('client', 'peer', 'metrics')}
        member = ServerProcess(self.in_image(*KUBEADM_COMMAND.format(pki=PKI, **ports).split()))
        self.addCleanup(member.stop)  # crun cannot forward SIGKILL
        metrics = f'http://127.0.0.1:{ports["metrics"]}'
        wait_until(lambda: member.poll() is not None or probe(metrics + '/readyz'), 'the startup probe')
        for path in ('/readyz', '/livez', '/health?exclude=NOSPACE&serializable=true'):
            self.assertTrue(probe(metrics + path), f'{path}\n{member.output()}')
        saved = self.run_in_image('lockstep', 'snapshot', 'save', '/tmp/backup.db', '--endpoints', f'https://localhost:{ports["client"]}',
                                  '--cacert', f'{PKI}/server.crt', '--cert', f'{PKI}/server.crt', '--key', f'{PKI}/server.key')
        self.assertIn('Snapshot saved', saved.stdout)
        member.stop()
        self.assertFalse(probe(metrics + '/livez'))


if __name__ == '__main__':
    if os.geteuid() != 0 or not all(map(shutil.which, ('buildah', 'umoci', 'crun'))):
        print('SKIP: needs root, buildah, umoci and crun')
        sys.exit(77)
    unittest.main(argv=sys.argv[:1])
