#!/usr/bin/python3
"""A real kubelet swaps etcd for Lockstep's image, and crashes, upgrades and restores the pods of `lockstep new` (README.md).

usage: kubelet_test.py BUILD FAULTY PROFILESD ETCD_TOOLS [TEST...]

ETCD_TOOLS is a folder with etcd and etcdctl. All tests share one guest, and each test removes its pods.
"""
import importlib.util
import json
import os
import platform
import re
import shlex
import shutil
import signal
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

from property_tests import ROOT
from property_tests.external.kubelet.disk import ETCD_TAG, HOST_PROGRAMS, DownloadError, download_packages, make_disk, run
from property_tests.external.kubelet.guest import QEMU, boot
from property_tests.external.kubelet.node import ADDRESS, MANIFESTS, Node
from property_tests.external.kubelet.static_pods import static_pods

BUILD, FAULTY, PROFILESD, ETCD_TOOLS = (Path(word).resolve() for word in sys.argv[1:5])
MANUAL = ROOT / 'docs/replace-etcd/kubernetes.md'
ETCD_MANIFEST = f'{MANIFESTS}/etcd.yaml'
LOCKSTEP_REPOSITORY = 'example.org/lockstep/etcd'
FAILED_PRECONDITION, UNAVAILABLE = 9, 14
KILLED = 128 + signal.SIGKILL

KUBEADM_CONFIGURATION = '''apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {{advertiseAddress: {address}}}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: {version}
encryptionAlgorithm: ECDSA-P256
etcd: {{local: {{imageRepository: example.org/upstream, imageTag: "{tag}"}}}}
'''


def parse_yaml(text: str) -> list[Any]:
    import yaml  # main() has checked that it is installed.
    return list(yaml.safe_load_all(text))


def command_in_manual(pattern: str) -> str:
    [command] = re.findall(rf'(?m)^ *({pattern})$', MANUAL.read_text(encoding='utf-8').replace('\\\n', ''))
    return str(command)


class NodeTest(unittest.TestCase):
    node: Node

    def setUp(self) -> None:
        self.guest = self.node.guest
        self.addCleanup(self.node.remove_pods)


class SwapTest(NodeTest):
    """Follows the manual's section "Replace a stacked etcd"."""

    def etcdctl(self, arguments: str) -> Any:
        """Connects as the API server does."""
        pki = '/etc/kubernetes/pki'
        tls = f'--cacert {pki}/etcd/ca.crt --cert {pki}/apiserver-etcd-client.crt --key {pki}/apiserver-etcd-client.key'
        return json.loads(self.guest.run(f'etcdctl {tls} --endpoints {ADDRESS}:2379 --command-timeout 1m --write-out json {arguments}'))

    def stored_data(self) -> Any:
        """Returns the IDs, the revision, and all keys with their values, revisions and leases."""
        response = self.etcdctl('get --prefix /')
        del response['header']['raft_term']
        return response

    def check_data(self, expected: Any) -> None:
        self.assertEqual(self.stored_data(), expected, 'the data has changed')

    def running_program(self) -> str:
        return Path(self.guest.run(f'readlink /proc/{self.node.process_id("etcd")}/exe').strip()).name

    def start_etcd(self) -> None:
        self.node.import_image('etcd', 'example.org/upstream/etcd')
        version = run('kubeadm', 'version', '--output', 'short')
        self.guest.write('/kubeadm.yaml', KUBEADM_CONFIGURATION.format(address=ADDRESS, version=version, tag=ETCD_TAG))
        for phase in ('certs all', 'etcd local'):
            self.guest.run(f'kubeadm init phase {phase} --config /kubeadm.yaml')
        self.node.wait_for_container('etcd', ready=True)
        self.assertEqual(self.running_program(), 'etcd')

    def swap(self) -> None:
        """Runs steps 1, 2 and 4. Step 3 edits a ConfigMap, which needs an API server."""
        self.guest.run(command_in_manual('etcdctl .* snapshot save .*'))
        self.node.import_image('lockstep', LOCKSTEP_REPOSITORY)
        [manifest] = parse_yaml(self.guest.run(f'cat {ETCD_MANIFEST}'))
        _, *flags = manifest['spec']['containers'][0]['command']
        self.guest.run(shlex.join(['lockstepd', '--check', *flags]))
        self.guest.run(command_in_manual('sed -i .*'))
        self.node.wait_for_container('etcd', image=f'{LOCKSTEP_REPOSITORY}:{ETCD_TAG}', ready=True, restartCount=0)
        self.assertEqual(self.running_program(), 'lockstepd')

    def test_the_data_survives_the_swap_and_a_kill(self) -> None:
        self.start_etcd()
        lease = self.etcdctl('lease grant 86400')['ID']
        for write in ('put /changed old', 'put /deleted old', f'put /leased value --lease {lease:x}', 'put /changed new', 'del /deleted'):
            self.etcdctl(write)
        read_history = 'get --prefix / --rev 3'
        data, history = self.stored_data(), self.etcdctl(read_history)['kvs']
        self.assertEqual((len(data['kvs']), len(history)), (2, 2))

        self.swap()
        self.check_data(data)
        self.assertEqual(self.etcdctl(read_history)['kvs'], history)
        self.assertGreater(self.etcdctl(f'lease timetolive {lease:x}')['ttl'], 0)
        self.assertEqual(self.etcdctl('put /after value')['header']['revision'], data['header']['revision'] + 1)

        data = self.stored_data()
        self.guest.run(f'kill -KILL {self.node.process_id("etcd")}')
        self.node.wait_for_container('etcd', ready=True, restartCount=1)
        self.check_data(data)

        # This is the control. A pod with an empty volume becomes ready too, so the comparison must be what detects a loss.
        manifest = self.guest.run(f'cat {ETCD_MANIFEST}')
        self.guest.write(ETCD_MANIFEST, manifest.replace(' path: /var/lib/etcd', ' path: /var/lib/empty'))
        self.node.wait_for_container('etcd', ready=True, restartCount=0)
        with self.assertRaisesRegex(AssertionError, 'the data has changed'):
            self.check_data(data)


class PodsTest(NodeTest):
    """Runs the manifests of a new project."""
    project: str
    manifests: str

    @classmethod
    def setUpClass(cls) -> None:
        cls.manifests = cls.node.guest.run(f'cd /tmp; lockstep new {cls.project} >&2; cat {cls.project}/kubernetes.yaml')

    def deploy(self, manifests: str, **variables: str) -> None:
        self.addresses: dict[str, str] = {}
        # The pods start one after another, so that each gets the address that its peers expect.
        for address, pod in static_pods(parse_yaml(manifests), self.node.next_pod_address(), variables).items():
            name = pod['metadata']['name']
            self.guest.write(f'{MANIFESTS}/{name}.json', json.dumps(pod))
            self.node.wait_for_container(name, started=True)
            self.assertEqual(self.node.pods()[name]['status']['podIP'], address)
            self.addresses[name] = address
        self.assertIn('Founded', self.node.execute(name, 'lockstep found --command-timeout=2m'))
        self.wait_until_ready(restart_count=0)

    def wait_until_ready(self, restart_count: int) -> None:
        for pod in self.addresses:
            self.node.wait_for_container(pod, ready=True, restartCount=restart_count)

    def try_call(self, pod: str, method: str, request: object, *headers: str) -> Any:
        """Returns the response in JSON. A failed connection or a timeout counts as UNAVAILABLE."""
        command = ['curl', '--max-time', '10', '--data', json.dumps(request), *(f'-H{header}' for header in headers)]
        output = self.guest.run(f'{shlex.join(command)} http://{self.addresses[pod]}:2379/{method} || true')
        return json.loads(output) if output else {'code': UNAVAILABLE}

    def call(self, pod: str, method: str, request: object, *headers: str) -> Any:
        def attempt() -> list[Any]:
            response = self.try_call(pod, method, request, *headers)
            return [] if response.get('code') == UNAVAILABLE else [response]
        return self.node.wait_until(attempt, f'a response to {method} from {pod}')[0]


class LifeTest(PodsTest):
    """Follows the manual's page on deploying a service, with the first two releases of evolution/profiles.h."""
    project = 'profiles'

    def run_step(self, pod: str, part: str, backup: str = '') -> str:
        """Runs the manual's `kubectl exec` that contains `part`, in this pod."""
        page = (ROOT / 'docs/operating/deploying-a-service.md').read_text(encoding='utf-8')
        [words] = [words for words in re.findall(r'(?s)\n +kubectl exec (?:-i )?queue-\d -- (.*?)\n\n', page) if part in words]
        return self.node.execute(pod, words.replace('queue', self.project).replace('backup.db', backup))

    def wait_until_waiting(self, pod: str) -> None:
        def is_waiting() -> bool:
            return 'lockstep found' in self.guest.run(f'curl --max-time 10 http://{self.addresses[pod]}:2381/readyz || true')
        self.node.wait_until(is_waiting, f'{pod} to wait')
        self.node.wait_for_container(pod, started=True, ready=False)

    def put(self, pod: str, number: int) -> None:
        self.assertNotIn('code', self.call(pod, 'features.Rows/Put', {'count': number, 'value': 'kept'}))

    def has_row(self, pod: str, number: int) -> bool:
        return bool(self.call(pod, 'features.Rows/Get', {'count': number}).get('value') == 'kept')

    def is_held(self, pod: str) -> bool:
        return '"held"' in self.node.execute(pod, 'lockstep crashes list --json')

    def test_found_write_upgrade_finalize_back_up_lose_two_volumes_restore_and_release(self) -> None:
        for release in '12':
            self.node.import_image(f'profiles{release}', 'example.org/profiles')
        self.deploy(self.manifests)
        first, second, survivor = self.addresses
        self.put(first, 1)

        for pod in self.addresses:
            manifest = f'{MANIFESTS}/{pod}.json'
            self.guest.write(manifest, self.guest.run(f'cat {manifest}').replace('/profiles:1', '/profiles:2'))
            self.node.wait_for_container(pod, image='example.org/profiles:2', ready=True)
        self.assertEqual(json.loads(self.node.execute(second, 'lockstep upgrade status --json'))['version'], 1)
        self.assertIn('and version 2', self.node.execute(second, 'lockstep upgrade finalize --command-timeout=2m'))

        # The container `backup` saves again once the day's file is gone.
        self.put(second, 2)
        backups = self.node.volume(survivor, 'backups')
        self.guest.run(f'rm -f {backups}/*')
        self.node.wait_until(lambda: self.guest.run(f'cp {backups}/20??-??-?? /tmp/backup && echo copied || true'), 'a backup')
        self.put(first, 3)

        processes = {pod: self.node.process_id(pod) for pod in self.addresses}
        self.guest.run(f'kill -STOP {" ".join(map(str, processes.values()))}')
        for pod in (first, second):
            self.guest.run(f'rm -r {self.node.volume(pod, "data")}/*; kill -KILL {processes[pod]}')
        for pod in (first, second):
            self.wait_until_waiting(pod)
        self.assertIn('nothing was founded', self.node.execute(first, 'lockstep found 2>&1 || true'))
        self.guest.run(f'kill -KILL {processes[survivor]}')
        self.node.wait_for_container(survivor, started=True, restartCount=2)

        self.run_step(survivor, 'mv /data/member /data/survivor')
        for pod in self.addresses:
            self.wait_until_waiting(pod)
        self.run_step(survivor, '--force-new-cluster')
        self.guest.run(f'cp {self.node.volume(survivor, "data")}/survivor.db /tmp/survivor')

        # The empty pods wait until a majority is restored.
        self.restore('/tmp/survivor', survivor)
        self.wait_until_waiting(first)
        self.restore('/tmp/survivor', first)
        self.check_restored([True, True, True])

        self.restore('/tmp/backup', *self.addresses)
        self.check_restored([True, True, False])

    def restore(self, backup: str, *pods: str) -> None:
        restart_counts = {pod: self.node.containers()[pod]['restartCount'] for pod in pods}
        for pod in pods:
            self.run_step(pod, 'snapshot restore', backup)
        for pod in pods:
            self.run_step(pod, "'kill 1'")
        for pod in pods:
            self.node.wait_for_container(pod, started=True, restartCount=restart_counts[pod] + 1)

    def check_restored(self, has_rows: list[bool]) -> None:
        for pod in self.addresses:
            self.node.wait_for_container(pod, ready=True)
            self.assertEqual([self.has_row(pod, number) for number in (1, 2, 3)], has_rows)
        self.assertTrue(self.is_held(pod))
        self.run_step(pod, 'snapshot release')
        self.assertFalse(self.is_held(pod))


class ServiceTest(PodsTest):
    """Runs crashes/faulty.cc as the program of a new project. Its handler Put crashes for the key `null`, and hangs for `hang`."""
    project = 'faulty'

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.node.import_image('faulty', 'example.org/faulty')

    def crashes(self, arguments: str) -> str:
        endpoints = ','.join(f'/proc/{self.node.process_id(pod)}/root/data/member' for pod in self.addresses)
        return self.guest.run(f'lockstep crashes {arguments} --endpoints {endpoints}')

    def check_is_restricted(self, pod: str) -> None:
        process = f'/proc/{self.node.process_id(pod)}'
        status = self.guest.run(f'cat {process}/status')
        for line in (r'Uid:(\t10001)+', r'NSpid:\t\d+\t1', r'CapBnd:\t0+', r'NoNewPrivs:\t1', r'Seccomp:\t2'):
            self.assertRegex(status, f'(?m)^{line}$')
        self.assertRegex(self.guest.run(f'cat {process}/mounts'), '(?m)^overlay / overlay ro,')

    def check_members_exit(self, restart_counts: dict[str, int], message: str) -> None:
        """Each member that has restarted must have exited by itself, once, and have named the handler in its last log line."""
        def restarted() -> dict[str, Any]:
            return {pod: status for pod, status in self.node.containers().items()
                    if pod in restart_counts and status['restartCount'] > restart_counts[pod]}

        for pod, status in self.node.wait_until(restarted, 'a restart of the leader').items():
            self.assertNotEqual(status['lastState']['terminated']['exitCode'], KILLED, f'{pod} had to be killed')
            self.assertEqual(status['restartCount'], restart_counts[pod] + 1)
            line = json.loads(self.node.log(pod, restart_counts[pod]).splitlines()[-1])
            self.assertEqual((line['msg'], line.get('handler')), (message, 'Put'))

    def check_recovers(self, key: str, message: str) -> None:
        """A write of `key` must cost each member at most one restart and then fail, while the writes before and after it are kept."""
        pod = next(iter(self.addresses))
        restart_counts = {member: self.node.containers()[member]['restartCount'] for member in self.addresses}
        self.assertEqual(self.call(pod, 'faulty.Rows/Put', {'key': 'before', 'value': key}).get('value'), key)

        request = ('faulty.Rows/Put', {'key': key, 'value': 'lost'})
        self.assertEqual(self.try_call(pod, *request).get('code'), UNAVAILABLE)
        self.check_members_exit(restart_counts, message)
        for member in self.addresses:
            self.node.wait_for_container(member, ready=True)
        self.assertEqual(self.call(pod, *request).get('code'), FAILED_PRECONDITION)

        self.assertEqual(self.call(pod, 'faulty.Rows/Put', {'key': 'after', 'value': key}).get('value'), key)
        for member in self.addresses:
            values = [self.call(member, 'faulty.Rows/Get', {'key': row}).get('value') for row in ('before', key, 'after')]
            self.assertEqual(values, [key, '', key])
        self.check_members_exit(restart_counts, message)

    def check_recovers_from_a_hang(self) -> None:
        self.check_recovers('hang', 'a handler has run for longer than --handler-timeout')

    def test_the_pods_recover_from_a_crash_and_from_a_hang(self) -> None:
        self.deploy(self.manifests, FAULTY_BUGS='null hang')
        for pod in self.addresses:
            self.check_is_restricted(pod)
        self.check_recovers('null', 'a handler has crashed')
        self.crashes('enable Put')  # Otherwise the second crash would disable the handler.
        self.check_recovers_from_a_hang()

    def test_control_without_the_handler_timeout_the_kubelet_kills_a_hanging_member(self) -> None:
        self.deploy(re.sub(r'--handler-timeout=.*', '--handler-timeout=0', self.manifests), FAULTY_BUGS='null hang')
        with self.assertRaisesRegex(AssertionError, 'had to be killed'):
            self.check_recovers_from_a_hang()


def missing_prerequisites() -> list[str]:
    is_present = {'root': os.geteuid() == 0, 'x86-64': platform.machine() == 'x86_64',
                  'Debian 12': platform.freedesktop_os_release().get('VERSION_CODENAME') == 'bookworm',
                  'python3-yaml': importlib.util.find_spec('yaml') is not None}
    is_present |= {program: shutil.which(program) is not None for program in (QEMU, 'buildah', 'mkfs.ext4', *HOST_PROGRAMS)}
    return [name for name, present in is_present.items() if not present]


def main() -> None:
    if missing := missing_prerequisites():
        print(f'SKIP: needs {", ".join(missing)}')
        sys.exit(77)
    os.umask(0o022)  # The pods' user must be able to read the files of its image.
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # A test that is stopped still ends its guest and deletes the disk.
    try:
        packages = download_packages(BUILD / 'property_tests/external/kubelet/packages')
    except DownloadError as error:
        print(f'SKIP: {error}')
        sys.exit(77)
    with tempfile.TemporaryDirectory() as folder, boot(*make_disk(Path(folder), packages, BUILD, FAULTY, PROFILESD, ETCD_TOOLS)) as guest:
        NodeTest.node = Node(guest)
        NodeTest.node.start()
        unittest.main(argv=sys.argv[:1] + sys.argv[5:], verbosity=2)


if __name__ == '__main__':
    main()
