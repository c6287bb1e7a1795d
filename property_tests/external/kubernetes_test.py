#!/usr/bin/python3
"""The steps of docs/replace-etcd/kubernetes.md under a real API server: it swaps three etcd members, upgrades, swaps back and restores.
They are also replaced by a standby, as in docs/replace-etcd/standby.md.

usage: kubernetes_test.py LOCKSTEPD LOCKSTEP ETCD [MEGABYTES [SIGNAL [TEST...]]]

kubeadm writes the certificates and manifests, and the test runs their commands without a kubelet, in a network namespace of its own.
It is skipped unless kubeadm and kube-apiserver are in PATH. SIGNAL (KILL by default, or TERM) stops the members.
The test prints each pause in writes.
"""
import http.client
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path
from typing import Any

from property_tests.support.etcdctl import etcdctl
from property_tests.support.member import ServerProcess, environment, metric, wait_until

LOCKSTEPD, LOCKSTEP, ETCD = (os.path.abspath(path) for path in sys.argv[1:4])
ETCDCTL, ETCDUTL = (os.path.join(os.path.dirname(ETCD), name) for name in ('etcdctl', 'etcdutl'))
MEGABYTES = int(sys.argv[4]) if len(sys.argv) > 4 else 20
STOP_SIGNAL = signal.Signals['SIG' + (sys.argv[5] if len(sys.argv) > 5 else 'KILL')]
ADDRESSES = ('10.0.0.1', '10.0.0.2', '10.0.0.3')
PEERS = ','.join(f'{address}=https://{address}:2380' for address in ADDRESSES)
OBJECTS = '/api/v1/namespaces/default/configmaps'
VALUE_BYTES = 10_000
TIMEOUT_SECONDS = 600

CONFIGURATION = """apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {{advertiseAddress: {address}}}
nodeRegistration: {{name: {address}, criSocket: "unix:///none"}}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: {version}
encryptionAlgorithm: ECDSA-P256
etcd: {etcd}
"""

PROXY = """listen etcd
  bind 10.0.0.1:3379
  timeout connect 1s
  timeout client 1h
  timeout server 1h
  retries 5
  option redispatch 1
  option allbackups
  default-server check observe layer4 error-limit 1 on-error mark-down
""" + ''.join(f'  server old{address} {address}:2379 on-marked-up shutdown-backup-sessions\n'
              f'  server new{address} {address}:2479 backup\n' for address in ADDRESSES)


def run(*command: str | Path) -> str:
    done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False, env=environment())
    if done.returncode != 0:
        raise AssertionError(f'{command}: {done.stdout}{done.stderr}')
    return done.stdout


class ApiClient:
    """Creates ConfigMaps one after another, and watches them, until it is stopped."""

    def __init__(self, pki: Path) -> None:
        self.context = ssl.create_default_context(cafile=pki / 'ca.crt')
        self.context.load_cert_chain(pki / 'apiserver-kubelet-client.crt', pki / 'apiserver-kubelet-client.key')
        self.created: dict[str, str] = {}  # the resourceVersion of each acknowledged object
        self.watched: dict[str, str] = {}
        self.times: list[float] = []
        self.is_stopped = False

    def send(self, method: str, path: str, body: Any = None) -> http.client.HTTPResponse:
        connection = http.client.HTTPSConnection(ADDRESSES[0], 6443, context=self.context, timeout=TIMEOUT_SECONDS)
        connection.request(method, path, body and json.dumps(body), {'Content-Type': 'application/json', 'Connection': 'close'})
        return connection.getresponse()

    def write(self) -> None:
        while not self.is_stopped:
            try:
                with self.send('POST', OBJECTS + '?timeout=1s', {'metadata': {'generateName': 'object-'}, 'data': {'a': 'b'}}) as response:
                    metadata = json.load(response)['metadata']
                if response.status == 201:
                    self.created[metadata['name']] = metadata['resourceVersion']
                    self.times.append(time.monotonic())
            except (OSError, ValueError, http.client.HTTPException):
                pass  # the outcome is unknown
            time.sleep(0.02)

    def watch(self) -> None:
        with self.send('GET', OBJECTS + '?watch=true') as response:
            for line in response:
                metadata = json.loads(line)['object']['metadata']
                self.watched[metadata.get('name')] = metadata.get('resourceVersion')

    def listed(self) -> dict[str, str]:
        with self.send('GET', OBJECTS) as response:
            return {one['metadata']['name']: one['metadata']['resourceVersion'] for one in json.load(response)['items']}


class KubernetesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.processes: dict[str, ServerProcess] = {}
        self.addCleanup(lambda: self.stop(signal.SIGKILL, *self.processes))
        run('ip', 'link', 'set', 'lo', 'up')
        for address in ADDRESSES:
            run('ip', 'address', 'replace', address, 'dev', 'lo')
        self.pki = self.folder / 'etc/kubernetes/pki'
        self.tls = (f'--cacert={self.pki}/etcd/ca.crt', f'--cert={self.pki}/apiserver-etcd-client.crt',
                    f'--key={self.pki}/apiserver-etcd-client.key')
        local = {'imageRepository': 'example.org/lockstep', 'imageTag': '3.7.1', 'serverCertSANs': ADDRESSES, 'peerCertSANs': ADDRESSES,
                 'extraArgs': [{'name': 'initial-cluster', 'value': PEERS}, {'name': 'quota-backend-bytes', 'value': str(8 << 30)}]}
        self.kubeadm(ADDRESSES[0], {'local': local}, 'certs', 'all')
        self.commands = {}
        for number, address in enumerate(ADDRESSES, 1):
            self.kubeadm(address, {'local': local}, 'etcd', 'local')
            self.commands[address] = [word.replace('127.0.0.1', f'127.0.0.{number}').replace('/var/lib/etcd', str(self.folder / address))
                                      for word in self.manifest_flags('etcd')]
        self.assertIn('image: example.org/lockstep/etcd:3.7.1', (self.pki.parent / 'manifests/etcd.yaml').read_text(encoding='utf-8'))
        pki = '/etc/kubernetes/pki'
        external = {'endpoints': [f'https://{address}:2379' for address in ADDRESSES], 'caFile': f'{pki}/etcd/ca.crt',
                    'certFile': f'{pki}/apiserver-etcd-client.crt', 'keyFile': f'{pki}/apiserver-etcd-client.key'}
        self.kubeadm(ADDRESSES[0], {'external': external}, 'control-plane', 'apiserver')
        # A compaction between two HashKV requests would change the hash. RBAC has no binding for the client without `kubeadm init`.
        self.commands['api'] = [*self.manifest_flags('kube-apiserver'), '--etcd-compaction-interval=0']
        self.commands['api'][self.commands['api'].index('--authorization-mode=Node,RBAC')] = '--authorization-mode=AlwaysAllow'
        self.api = ApiClient(self.pki)
        self.metrics_port = 2381

    def kubeadm(self, address: str, etcd: Any, *phase: str) -> None:
        version = run('kubeadm', 'version', '-o', 'short').strip()
        text = CONFIGURATION.format(address=address, version=version, etcd=json.dumps(etcd))
        (self.folder / 'kubeadm.yml').write_text(text, encoding='utf-8')
        run('kubeadm', 'init', 'phase', *phase, '--config', '/kubeadm.yml', '--rootfs', self.folder)

    def manifest_flags(self, name: str) -> list[str]:
        text = (self.pki.parent / f'manifests/{name}.yaml').read_text(encoding='utf-8')
        return [flag.replace('=/etc/', f'={self.folder}/etc/') for flag in re.findall(r'^ +- (--\S+)$', text, re.MULTILINE)]

    def start(self, program: str, *names: str) -> None:
        for name in names:
            self.processes[name] = ServerProcess([program, *self.commands[name]], self.folder / f'{name}.log')

    def stop(self, how: int, *names: str) -> None:
        for name in names:
            self.processes[name].send_signal(how)
        for name in names:
            self.processes.pop(name).wait()

    def wait_until(self, condition: Any, what: str) -> None:
        def log_of(name: str) -> str:
            return (self.folder / f'{name}.log').read_text(errors='replace')[-3000:]

        def holds() -> Any:
            for name, process in self.processes.items():
                if process.poll() is not None:
                    self.fail(f'{name} exited before {what}:\n{log_of(name)}')
            return condition()

        wait_until(holds, what, TIMEOUT_SECONDS, interval=0.05, details=lambda: log_of('api'))

    def wait_for_members(self) -> None:
        def is_ready(number: int) -> bool:
            connection = http.client.HTTPConnection(f'127.0.0.{number}', self.metrics_port, timeout=TIMEOUT_SECONDS)
            try:
                connection.request('GET', '/readyz')
                return connection.getresponse().status == 200
            except (OSError, http.client.HTTPException):
                return False
            finally:
                connection.close()
        self.wait_until(lambda: all(map(is_ready, (1, 2, 3))), 'ready members')

    def wait_for_writes(self) -> None:
        self.wait_for_members()
        wanted = len(self.api.times) + 30
        self.wait_until(lambda: len(self.api.times) >= wanted, 'writes')

    def ctl(self, *words: str | Path, addresses: tuple[str, ...] = ADDRESSES) -> str:
        endpoints = ','.join(f'{address}:2379' for address in addresses)
        return etcdctl(endpoints, *self.tls, '--command-timeout=5m', *words, program=ETCDCTL, timeout=TIMEOUT_SECONDS)

    def hashes(self, revision: str) -> list[int]:
        return [one['HashKV']['hash'] for one in json.loads(self.ctl('endpoint', 'hashkv', '--rev', revision, '-w', 'json'))]

    def restore(self, backup: Path, *flags: str) -> None:
        restores = []
        for address in ADDRESSES:
            (self.folder / address).rename(tempfile.mkdtemp(dir=self.folder))
            member = ['--name', address, '--initial-cluster', PEERS, '--initial-advertise-peer-urls', f'https://{address}:2380']
            restores.append(subprocess.Popen([ETCDUTL, 'snapshot', 'restore', backup, '--data-dir', self.folder / address, *member, *flags],
                                             stderr=subprocess.DEVNULL))
        self.assertEqual([restore.wait() for restore in restores], [0, 0, 0])

    def swap_to_lockstepd(self) -> None:
        self.stop(STOP_SIGNAL, *ADDRESSES)
        self.start(LOCKSTEPD, *ADDRESSES)

    def restart_one_by_one(self) -> None:
        for address in ADDRESSES:
            self.stop(signal.SIGTERM, address)
            self.start(LOCKSTEPD, address)
            self.wait_for_writes()

    def swap_to_etcd(self) -> None:
        self.stop(STOP_SIGNAL, *ADDRESSES)
        exports = {address: subprocess.Popen([LOCKSTEP, 'snapshot', 'export', f'{address}.db', '--data-dir', address], cwd=self.folder,
                                             stdout=subprocess.PIPE, text=True) for address in ADDRESSES}
        ends = {address: re.findall(r'term (\d+), index (\d+)', export.communicate()[0])[0] for address, export in exports.items()}
        self.restore(self.folder / f'{max(ends, key=lambda address: tuple(map(int, ends[address])))}.db')
        self.start(ETCD, *ADDRESSES)

    def start_on_etcd(self) -> None:
        self.start(ETCD, *ADDRESSES)
        self.wait_for_members()
        count = str(MEGABYTES * 1_000_000 // VALUE_BYTES)
        run(LOCKSTEP, 'bench', 'put', '--endpoint', f'{ADDRESSES[0]}:2379', *self.tls, '--clients', '50', '--sequential',
            '--key-space', count, '--operations', count, '--value-bytes', str(VALUE_BYTES))
        self.start('kube-apiserver', 'api')
        threading.Thread(target=self.api.write, daemon=True).start()
        self.addCleanup(setattr, self.api, 'is_stopped', True)
        self.wait_for_writes()
        threading.Thread(target=self.api.watch, daemon=True).start()

    def longest_pause(self, first: int) -> float:
        times = self.api.times[first:]
        return max(later - earlier for earlier, later in zip(times, times[1:]))

    def check_nothing_is_lost(self) -> None:
        created = dict(self.api.created).items()
        self.assertLessEqual(created, self.api.listed().items())
        self.wait_until(lambda: created <= dict(self.api.watched).items(), 'events on the same watch')
        versions = [int(version) for _, version in created]
        self.assertEqual(versions, sorted(set(versions)))

    def move_to_standby(self, takes_ports: bool) -> None:
        self.commands['api'].append(f'--etcd-compaction-interval={10 + MEGABYTES // 40}s')  # longer than a snapshot takes
        self.start_on_etcd()
        size = json.loads(self.ctl('endpoint', 'status', '-w', 'json'))[0]['Status']['dbSize']
        began = time.monotonic()
        for address in ADDRESSES:
            flags = [re.sub(r':23(8.)' if takes_ports else r':23(..)', r':24\1', flag) for flag in self.commands[address]]
            flags += [f'--data-dir={self.folder}/new{address}', '--standby-source=' + ','.join(f'{one}:2379' for one in ADDRESSES),
                      *(flag.replace('--', '--standby-') for flag in self.tls)]
            self.commands['new' + address] = flags + [f'--standby-listen-urls=https://{address}:2479'] * takes_ports
            self.start(LOCKSTEPD, 'new' + address)
        self.metrics_port = 2481
        self.wait_until(lambda: metric('http://127.0.0.1:2481', 'lockstep_standby_verified_revision') > 0, 'verified copy')
        copied = time.monotonic() - began
        self.wait_until(lambda: metric('http://127.0.0.1:2481', 'etcd_debugging_mvcc_compact_revision') > 1, 'compaction')
        self.wait_for_writes()
        first = len(self.api.times) - 1
        stop = f'kill -{STOP_SIGNAL.value} ' + ' '.join(str(self.processes[address].pid) for address in ADDRESSES)
        run(LOCKSTEP, 'promote', *(f'{address}:2479' for address in ADDRESSES), *self.tls, '--exec', stop)
        self.stop(signal.SIGKILL, *ADDRESSES)
        self.wait_for_writes()
        print(f'{self.id()}: {size / 1e6:.0f} MB, copied in {copied:.1f} s, writes paused for {self.longest_pause(first):.2f} s',
              file=sys.stderr)
        self.check_nothing_is_lost()

    @unittest.skipUnless(shutil.which('haproxy'), 'needs haproxy')
    def test_standby_behind_a_proxy(self) -> None:
        (self.folder / 'proxy.cfg').write_text(PROXY, encoding='utf-8')
        self.commands['proxy'] = ['-f', str(self.folder / 'proxy.cfg'), '-n', '2000']
        self.start('haproxy', 'proxy')
        self.commands['api'] = [re.sub('^(--etcd-servers=).*', r'\1https://10.0.0.1:3379', flag) for flag in self.commands['api']]
        self.move_to_standby(takes_ports=False)

    def test_standby_on_the_same_ports(self) -> None:
        self.move_to_standby(takes_ports=True)

    def test_swap_upgrade_swap_back_and_restore(self) -> None:
        self.start_on_etcd()
        for step in (self.swap_to_lockstepd, self.restart_one_by_one, self.swap_to_etcd):
            revision = list(self.api.created.values())[-1]
            self.wait_for_writes()
            hashes = self.hashes(revision)
            self.assertEqual(len(set(hashes)), 1)
            size = json.loads(self.ctl('endpoint', 'status', '-w', 'json'))[0]['Status']['dbSize']
            self.wait_for_writes()
            first = len(self.api.times) - 1
            began = time.monotonic()
            step()
            self.wait_for_members()
            took = time.monotonic() - began
            self.wait_for_writes()
            pause = self.longest_pause(first)
            print(f'{step.__name__}: {size / 1e6:.0f} MB, all members ready after {took:.1f} s, writes paused for {pause:.1f} s',
                  file=sys.stderr)
            self.assertEqual(self.hashes(revision), hashes)
            self.check_nothing_is_lost()

        saved = dict(self.api.created).items()
        self.ctl('snapshot', 'save', self.folder / 'backup.db', addresses=ADDRESSES[:1])
        self.stop(signal.SIGKILL, 'api', *ADDRESSES)
        self.restore(self.folder / 'backup.db', '--bump-revision', '1000000000', '--mark-compacted')
        self.start(LOCKSTEPD, *ADDRESSES)
        self.wait_for_members()
        self.start('kube-apiserver', 'api')
        self.wait_for_writes()
        self.assertLessEqual(saved, self.api.listed().items())
        self.assertGreater(int(list(self.api.created.values())[-1]), 1_000_000_000)


if __name__ == '__main__':
    if not all(map(shutil.which, ('kubeadm', 'kube-apiserver'))) or subprocess.run(['unshare', '-rn', 'true'], check=False).returncode != 0:
        print('SKIP: needs kubeadm and kube-apiserver in PATH, and network namespaces')
        sys.exit(77)
    if 'LOCKSTEP_IN_NAMESPACE' not in os.environ:
        os.execvpe('unshare', ['unshare', '-rn', sys.executable, *sys.argv], {**os.environ, 'LOCKSTEP_IN_NAMESPACE': '1'})
    unittest.main(argv=[sys.argv[0], *sys.argv[6:]], verbosity=2)
