#!/usr/bin/python3
"""The steps of docs/operating/archive.md: a namespace is deleted under a real API server, and restored from an S3 server.

usage: namespace_test.py LOCKSTEPD LOCKSTEP

It is skipped unless kube-apiserver, kube-controller-manager, kubectl, weed and rclone are in PATH. It runs in a network namespace.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

from property_tests import ROOT
from property_tests.process.archive.archive_rig import Archiver, ServerProcess, ServiceCluster, command, requests_of, retry, wait_until
from property_tests.support.certificates import Authority

LOCKSTEPD, LOCKSTEP = sys.argv[1:3]
TIMEOUT = 180
S3 = {'RCLONE_CONFIG_S3_TYPE': 's3', 'RCLONE_CONFIG_S3_PROVIDER': 'SeaweedFS', 'RCLONE_CONFIG_S3_ENDPOINT': 'http://127.0.0.1:8333',
      'RCLONE_CONFIG_S3_ACCESS_KEY_ID': 'key', 'RCLONE_CONFIG_S3_SECRET_ACCESS_KEY': 'secret', 'AWS_CA_BUNDLE': '', 'NO_PROXY': '*'}


class NamespaceTest(unittest.TestCase):
    def setUp(self) -> None:
        command('ip', 'link', 'set', 'lo', 'up')
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cluster = self.enterContext(ServiceCluster(LOCKSTEPD, str(self.folder), 3, flags=['--enable-log-api']))
        self.cluster.wait_until_ready()
        self.start_s3()
        self.start_control_plane()

    def start_s3(self) -> None:
        (self.folder / 's3').mkdir()
        self.enterContext(ServerProcess(['weed', 'server', '-s3', '-ip=127.0.0.1', '-ip.bind=127.0.0.1', f'-dir={self.folder}/s3',
                                         '-master.volumeSizeLimitMB=64'], self.folder / 's3.log', cwd=self.folder,
                                        variables={'AWS_ACCESS_KEY_ID': 'key', 'AWS_SECRET_ACCESS_KEY': 'secret'}))

    def start_control_plane(self) -> None:
        authority = Authority(str(self.folder / 'pki'))
        cert, key = authority.issue('server')
        (self.folder / 'tokens').write_text('token,admin,1,system:masters\n', encoding='ascii')
        self.config = self.folder / 'kubeconfig'
        self.config.write_text(json.dumps({
            'apiVersion': 'v1', 'kind': 'Config', 'current-context': 'test', 'users': [{'name': 'admin', 'user': {'token': 'token'}}],
            'clusters': [{'name': 'test', 'cluster': {'server': 'https://127.0.0.1:6443', 'certificate-authority': authority.path('crt')}}],
            'contexts': [{'name': 'test', 'context': {'cluster': 'test', 'user': 'admin'}}]}), encoding='ascii')
        self.enterContext(ServerProcess([
            'kube-apiserver', '--etcd-servers=' + ','.join(map(self.cluster.client_url, self.cluster.names)), '--bind-address=127.0.0.1',
            '--advertise-address=10.0.0.1', f'--tls-cert-file={cert}', f'--tls-private-key-file={key}',
            f'--token-auth-file={self.folder / "tokens"}', f'--service-account-key-file={cert}',
            f'--service-account-signing-key-file={key}', '--service-account-issuer=test',
            '--service-cluster-ip-range=10.96.0.0/24'])).wait_for_log('Serving securely', TIMEOUT)
        self.eventually('get', '--raw', '/readyz')
        self.enterContext(ServerProcess(['kube-controller-manager', f'--kubeconfig={self.config}', '--leader-elect=false',
                                         '--secure-port=0', '--controllers=namespace,serviceaccount']))

    def kubectl(self, *words: str) -> str:
        return command('kubectl', f'--kubeconfig={self.config}', f'--cache-dir={self.folder / "cache"}', *words)

    def eventually(self, *words: str) -> None:
        retry(lambda: self.kubectl(*words), f'kubectl {words}', timeout=TIMEOUT, interval=0.5)

    def objects(self) -> Any:
        items = json.loads(self.kubectl('get', '-n', 'shop', 'configmaps,secrets,serviceaccounts,deployments', '-o', 'json'))['items']
        return {item['metadata']['uid']: item for item in items}

    def restore_cluster(self, backup: Path) -> None:
        peers = ','.join(f'{name}={self.cluster.peer_url(name)}' for name in self.cluster.names)
        for name in self.cluster.names:
            self.cluster.kill(name)
        for name in self.cluster.names:
            shutil.rmtree(self.folder / name)
            command(LOCKSTEP, 'snapshot', 'restore', backup, '--data-dir', self.folder / name, '--name', name, '--initial-cluster', peers,
                    '--initial-advertise-peer-urls', self.cluster.peer_url(name), '--initial-cluster-token=test',
                    '--bump-revision=1000000000', '--mark-compacted')
        self.cluster.start_all()

    def test_a_deleted_namespace_comes_back(self) -> None:
        archiver = self.enterContext(Archiver(LOCKSTEP, self.folder / 'archive', self.cluster.endpoints, '--file-time=2s'))
        archiver.catch_up()
        self.kubectl('create', 'namespace', 'shop')
        self.eventually('get', '-n', 'shop', 'serviceaccount', 'default')
        self.kubectl('create', '-n', 'shop', 'deployment', 'web', '--image=example.org/web')
        for number in range(10):
            self.kubectl('create', '-n', 'shop', *(('configmap',) if number % 2 else ('secret', 'generic')), f'object-{number}',
                         f'--from-literal=number={number}')
        before = self.objects()
        self.assertEqual(len(before), 12)
        self.kubectl('delete', 'namespace', 'shop')
        self.assertEqual(self.objects(), {})
        archiver.catch_up()
        last = archiver.metric('last_index')
        wait_until(lambda: any(int(path.name[-14:]) >= last for path in archiver.directory.glob('log-*-*-*')), 'the file to be sealed')

        rclone = ('env', *(f'{name}={value}' for name, value in S3.items()), 'rclone')
        upload = (archiver.directory, 's3:archive', '--exclude', '{*.part,LOCK}', '--immutable', '--size-only')
        for base in archiver.directory.glob('base-*'):
            os.utime(base, (0, 0))  # as old as that of an idle cluster
        retry(lambda: command(*rclone, 'copy', *upload), 'the upload', timeout=TIMEOUT, interval=1)
        history = next(archiver.directory.glob('base-*')).name.split('-')[1]
        expired, foreign = f'base-{history}-{1:014}', f'base-001-{1:014}'
        for name in (expired, foreign):
            command(*rclone, 'touch', f's3:archive/{name}')
        [daily_job] = re.findall(r'rclone lsf .*', (ROOT / 'docs/operating/archive.md').read_text(encoding='utf-8'))
        daily_job = daily_job.replace('lockstep archive', f'{LOCKSTEP} archive').replace('168h', '1ms')
        command(*rclone[:-1], 'bash', '-o', 'pipefail', '-c', daily_job.replace('/var/lib/lockstep-archive', str(archiver.directory)))
        copy = self.folder / 'copy'
        command(*rclone, 'copy', 's3:archive', copy)
        self.assertEqual([(copy / name).exists() for name in (expired, foreign)], [False, True])
        (copy / foreign).unlink()
        command(LOCKSTEP, 'archive', 'verify', copy)
        # The first write creates the namespace, and the second marks it for deletion.
        found = requests_of(LOCKSTEP, copy, '--prefix', '/registry/namespaces/shop')
        print(command(LOCKSTEP, 'archive', 'list', copy, '--prefix', '/registry/namespaces/shop'))
        self.assertIn('delete "/registry/namespaces/shop"', found[-1]['request'])
        print(command(LOCKSTEP, 'archive', 'restore', copy, '--index', found[1]['index'] - 1, '--output', self.folder / 'before.db'))
        self.restore_cluster(self.folder / 'before.db')

        self.eventually('get', 'namespace', 'shop')
        self.assertEqual(self.objects(), before)
        # The controller manager has run throughout, and has seen the namespace go. It recreates the account only if its informers recover.
        self.kubectl('delete', '-n', 'shop', 'serviceaccount', 'default', '--wait=false')
        self.eventually('get', '-n', 'shop', 'serviceaccount', 'default')
        wait_until(lambda: archiver.metric('history') == 2, 'the archiver to follow the restored cluster')


if __name__ == '__main__':
    programs = ('kube-apiserver', 'kube-controller-manager', 'kubectl', 'weed', 'rclone')
    if 'HAS_OWN_NETWORK' not in os.environ:
        unshare = ['unshare', '--net', '--map-root-user']
        if not all(map(shutil.which, programs)) or subprocess.run([*unshare, 'true'], check=False).returncode != 0:
            print(f'SKIP: needs network namespaces, and {", ".join(programs)} in PATH')
            sys.exit(77)
        os.execvpe(unshare[0], [*unshare, sys.executable, *sys.argv], os.environ | {'HAS_OWN_NETWORK': '1'})
    unittest.main(argv=sys.argv[:1])
