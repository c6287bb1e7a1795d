#!/usr/bin/python3
"""The Kubernetes manifests of `lockstep new`, and the steps of docs/operating/deploying-a-service.md.

usage: deployment_test.py LOCKSTEP LOCKSTEPD QUEUED [TEST...]

A real API server validates the manifests, and Kubernetes' own controllers create the pods, which kubelet.py runs. The project is named
`queue`, so the example's `queued` is its daemon. lockstepd is the API server's store.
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
from collections.abc import Callable
from pathlib import Path
from typing import Any

from property_tests import ROOT
from property_tests.process.service.kubelet import GATEWAY, Kubelet
from property_tests.process.service.rig import run, wait_until
from property_tests.support.certificates import Authority
from property_tests.support.member import Member, ServerProcess, retry
from property_tests.support.nameserver import enter_network

LOCKSTEP, LOCKSTEPD, QUEUED = (os.path.abspath(path) for path in sys.argv[1:4])
NAMESPACE = 'shop'
PODS = ('queue-0', 'queue-1', 'queue-2')
NEW_MEMBER = ',queue-3=http://queue-3.queue-members:2380'
TIMEOUT = 180


def output(*command: str | Path) -> str:
    done = run(*command)
    assert done.returncode == 0, f'{command}: {done.stdout}{done.stderr}'
    return str(done.stdout)


def client_url(pod: str) -> str:
    return f'http://{pod}.queue-members.{NAMESPACE}.svc:2379'


def with_tls(manifests: str) -> str:
    page = (ROOT / 'docs/operating/deploying-a-service.md').read_text(encoding='utf-8')
    [diff] = re.findall(r'```diff\n(.*?)```', page, re.DOTALL)
    for hunk in diff.split('@@\n'):
        lines = hunk.splitlines(keepends=True)
        before, after = (''.join(line[1:] for line in lines if line[0] != omitted) for omitted in '+-')
        assert before in manifests, before
        manifests = manifests.replace(before, after)
    return re.sub(r'http(://\S+:(?:2379|2380))', r'https\1', manifests)


class DeploymentTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.kubelet = Kubelet(self.folder, self.get, [QUEUED])
        self.addCleanup(self.kubelet.close)
        self.start_control_plane()
        self.kubectl('create', 'namespace', NAMESPACE)
        self.kubectl('label', 'namespace', NAMESPACE, 'pod-security.kubernetes.io/enforce=restricted')

    def start_control_plane(self) -> None:
        store = self.enterContext(Member(LOCKSTEPD, self.folder / 'store'))
        authority = Authority(str(self.folder / 'pki'))
        cert, key = authority.issue('server')
        (self.folder / 'tokens').write_text('token,admin,1,system:masters\n', encoding='ascii')
        self.config = self.folder / 'kubeconfig'
        self.config.write_text(json.dumps({
            'apiVersion': 'v1', 'kind': 'Config', 'current-context': 'test', 'users': [{'name': 'admin', 'user': {'token': 'token'}}],
            'clusters': [{'name': 'test', 'cluster': {'server': 'https://127.0.0.1:6443', 'certificate-authority': authority.path('crt')}}],
            'contexts': [{'name': 'test', 'context': {'cluster': 'test', 'user': 'admin', 'namespace': NAMESPACE}}]}), encoding='ascii')
        self.enterContext(ServerProcess([
            'kube-apiserver', f'--etcd-servers={store.client_url}', '--bind-address=127.0.0.1', f'--advertise-address={GATEWAY}',
            f'--tls-cert-file={cert}', f'--tls-private-key-file={key}', f'--token-auth-file={self.folder / "tokens"}',
            f'--service-account-key-file={cert}', f'--service-account-signing-key-file={key}', '--service-account-issuer=test',
            '--service-cluster-ip-range=10.96.0.0/24'])).wait_for_log('Serving securely', TIMEOUT)
        retry(lambda: self.kubectl('get', '--raw', '/readyz'), 'the API server', timeout=TIMEOUT, interval=1)
        self.enterContext(ServerProcess(['kube-controller-manager', f'--kubeconfig={self.config}', '--leader-elect=false',
                                         '--secure-port=0', '--controllers=statefulset,serviceaccount,disruption']))
        retry(lambda: self.kubectl('get', '-n', 'default', 'serviceaccount', 'default'), 'the controllers', timeout=TIMEOUT, interval=1)

    def kubectl(self, *words: str | Path) -> str:
        return output('kubectl', f'--kubeconfig={self.config}', f'--cache-dir={self.folder / "cache"}', '--warnings-as-errors', *words)

    def get(self, kind: str, name: str) -> Any:
        return json.loads(self.kubectl('get', kind, name, '-o', 'json'))

    def apply_new_project(self, name: str, edit: Callable[[str], str] = str) -> Path:
        subprocess.run([LOCKSTEP, 'new', name], cwd=self.folder, stdout=subprocess.DEVNULL, check=True)
        manifests = self.folder / name / 'kubernetes.yaml'
        manifests.write_text(edit(manifests.read_text(encoding='utf-8')), encoding='utf-8')
        self.kubectl('apply', '--validate=strict', '-f', manifests)
        return manifests

    def created_pod(self, name: str) -> Any:
        return retry(lambda: self.get('pod', name), f'the pod {name}', timeout=TIMEOUT, interval=0.5)

    def start(self, *names: str) -> None:
        for name in names:
            self.kubelet.start(self.created_pod(name))
        self.wait_for('startup', *names)

    def wait_for(self, probe: str, *names: str) -> None:
        for name in names:
            pod = self.kubelet.pods[name]
            wait_until(lambda: pod.process.poll() is not None or pod.probe(probe), f'the {probe} of {name}', TIMEOUT, interval=0.2,
                       details=pod.process.output)
            self.assertIsNone(pod.process.poll(), pod.process.output())

    def call(self, pod: str, method: str) -> Any:
        return json.loads(output('curl', '-sS', '--noproxy', '*', '--fail-with-body', '-d', '{}', f'{client_url(pod)}/jobs.Queue/{method}'))

    def check_serves(self, *names: str) -> None:
        self.wait_for('readiness', *names)
        for name in names:
            self.assertEqual(retry(lambda: self.call(name, 'Size'), f'a read on {name}')['ready'], '1')

    def endpoints_variable(self, pod: str) -> str:
        """The pod's own value, with the path that its volume has outside."""
        [value] = {variable['value'] for container in self.get('pod', pod)['spec']['containers'] for variable in container['env']
                   if variable['name'] == 'ETCDCTL_ENDPOINTS'}
        return f'ETCDCTL_ENDPOINTS={self.kubelet.volume(pod)}{value.removeprefix("/data")}'

    def found(self) -> None:
        output('env', self.endpoints_variable(PODS[0]), LOCKSTEP, 'found')
        self.wait_for('readiness', *PODS)

    def check_only_the_pod_takes_backups(self, pod: str) -> None:
        self.assertIn('permission denied', run(LOCKSTEP, 'snapshot', 'save', self.folder / 'stolen', '--endpoints', client_url(pod)).stderr)
        backups = self.folder / 'backups'
        backups.mkdir()
        (backups / '2020-01-01').touch()
        os.utime(backups / '2020-01-01', (0, 0))
        command = [word.replace('/backups', str(backups)) for word in self.get('pod', pod)['spec']['containers'][1]['command']]
        with ServerProcess(['env', self.endpoints_variable(pod), f'PATH={Path(LOCKSTEP).parent}:/usr/bin', *command]):
            wait_until(lambda: not (backups / '2020-01-01').exists(), 'the old backup to go')
        self.assertIn('jobs.Queue', output(LOCKSTEP, 'snapshot', 'status', *backups.iterdir()))

    def member(self, *words: str) -> str:
        """The leader refuses a change until its peers have been connected for a while."""
        command = ('env', self.endpoints_variable(PODS[0]), LOCKSTEP, 'member', *words)
        return str(retry(lambda: output(*command), f'member {words[0]}', interval=1))

    def member_id(self, pod: str) -> str:
        [member] = [member for member in json.loads(self.member('list', '--json'))['members'] if f'//{pod}.' in str(member)]
        return str(member['id'])

    def test_the_manifests_form_a_cluster_that_survives_restarts_and_scales(self) -> None:
        # These names are too long for a label, end with `_`, or are no strings in YAML.
        for name, label in (('a_' * 32, 'a-' * 25 + 'a'), ('b' * 64, 'b' * 52), ('no', 'no')):
            self.apply_new_project(name)
            self.created_pod(f'{label}-2')
        manifests = self.apply_new_project('queue')

        # The first pod is alive but not ready while it waits for the others.
        self.start(PODS[0])
        self.assertEqual([self.kubelet.pods[PODS[0]].probe(kind) for kind in ('liveness', 'readiness')], [True, False])
        self.start(*PODS[1:])
        self.found()
        self.call(PODS[0], 'Put')
        self.check_serves(*PODS)
        self.check_only_the_pod_takes_backups(PODS[0])
        wait_until(lambda: self.get('pdb', 'queue')['status']['expectedPods'] == 3, 'the budget to cover the pods', interval=0.5)
        self.assertEqual(self.get('pdb', 'queue')['status']['desiredHealthy'], 2)
        selector = self.get('service', 'queue-client')['spec']['selector']
        self.assertLessEqual(selector.items(), self.get('pod', PODS[0])['metadata']['labels'].items())

        # A member that has lost its quorum is alive too. Its peers return at new addresses.
        self.assertEqual(self.kubelet.stop(PODS[1]), 0)
        self.kubelet.stop(PODS[2], signal.SIGKILL)
        self.assertEqual([self.kubelet.pods[PODS[0]].probe(kind) for kind in ('readiness', 'liveness')], [False, True])
        self.start(*PODS[1:])
        self.check_serves(*PODS)

        self.check_returns_without_its_volume(PODS[0])
        self.check_scales_up(manifests)
        self.check_returns_without_its_volume(PODS[1])

        self.member('remove', 'queue-3')
        self.assertEqual(self.kubelet.pods['queue-3'].process.wait(TIMEOUT), 0)
        text = manifests.read_text(encoding='utf-8').replace('replicas: 4', 'replicas: 3').replace(NEW_MEMBER, '')
        manifests.write_text(text, encoding='utf-8')
        self.kubectl('apply', '--validate=strict', '-f', manifests)
        self.kubectl('delete', 'pvc', 'data-queue-3', '--wait=false')
        self.kubelet.stop_all()
        self.start(*PODS)
        self.check_serves(*PODS)
        self.assertEqual(len(json.loads(self.member('list', '--json'))['members']), 3)

    def test_with_tls_only_the_administrator_takes_a_backup(self) -> None:
        authority = Authority(str(self.folder / 'tls'))
        ca = authority.path('crt')
        files = authority.issue('queue', f'DNS:*.queue-members,DNS:*.queue-members.{NAMESPACE}.svc,DNS:queue-client', into='tls')
        self.kubectl('create', 'secret', 'generic', 'queue-tls', *(f'--from-file={file}' for file in (*files, ca)))
        self.apply_new_project('queue', with_tls)
        self.start(*PODS)
        self.found()

        def backup(caller: str) -> Any:
            cert, key = authority.issue(caller)
            return run(LOCKSTEP, 'snapshot', 'save', self.folder / 'backup', '--endpoints', client_url(PODS[0]).replace('http:', 'https:'),
                       '--cacert', ca, '--cert', cert, '--key', key)
        self.assertIn('permission denied', backup('ann').stderr)
        self.assertIn('Snapshot saved', backup('admin').stdout)

    def check_returns_without_its_volume(self, name: str) -> None:
        old_id = self.member_id(name)
        self.kubelet.stop(name, signal.SIGKILL)
        shutil.rmtree(self.kubelet.volume(name))
        self.start(name)
        self.check_serves(*self.kubelet.pods)
        self.assertNotEqual(self.member_id(name), old_id)

    def check_scales_up(self, manifests: Path) -> None:
        revision = self.get('statefulset', 'queue')['status']['updateRevision']
        self.member('add', 'queue-3', '--learner', '--peer-urls=http://queue-3.queue-members:2380')
        text = manifests.read_text(encoding='utf-8').replace('STATE: new', 'STATE: existing').replace('replicas: 3', 'replicas: 4')
        manifests.write_text(text.replace(':2380"', f':2380{NEW_MEMBER}"'), encoding='utf-8')
        self.kubectl('apply', '--validate=strict', '-f', manifests)
        self.start('queue-3')
        self.assertEqual(self.get('statefulset', 'queue')['status']['updateRevision'], revision, 'no pod restarts')
        self.member('promote', 'queue-3')
        self.check_serves(*PODS, 'queue-3')


if __name__ == '__main__':
    programs = ('kube-apiserver', 'kube-controller-manager', 'kubectl')
    if os.geteuid() != 0 or not all(map(shutil.which, programs)) or not enter_network():
        print(f'SKIP: needs root, network namespaces, and {", ".join(programs)} in PATH')
        sys.exit(77)
    os.umask(0o022)  # The pods' user reads the files of its root.
    unittest.main(argv=sys.argv[:1] + sys.argv[4:])
