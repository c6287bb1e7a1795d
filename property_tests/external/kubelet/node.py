"""A Kubernetes node in the guest: containerd, and a kubelet that runs static pods without an API server."""
import json
from collections.abc import Callable
from ipaddress import IPv4Address, IPv4Network
from typing import Any

from property_tests.external.kubelet.guest import TIMEOUT_SECONDS, Guest
from property_tests.support.member import wait_until

NAME = 'cp1'
# These addresses exist only in the guest. The node has the one that the manual's commands use.
ADDRESS = '10.0.0.1'
POD_NETWORK = IPv4Network('10.244.0.0/24')
MANIFESTS = '/etc/kubernetes/manifests'
GET_PODS = 'wget -qO- http://127.0.0.1:10255/pods'

FILES = {
    '/etc/passwd': 'root:x:0:0::/:/bin/sh\n',
    '/etc/hosts': f'127.0.0.1 localhost\n{ADDRESS} {NAME}\n',
    '/etc/resolv.conf': '',
    '/etc/machine-id': f'{1:032}\n',
    '/etc/containerd/config.toml': '''version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "example.org/pause:1"
disable_apparmor = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "/etc/cni/net.d"}
''',
    '/etc/cni/net.d/pods.conf': json.dumps({
        'cniVersion': '1.0.0', 'name': 'pods', 'type': 'ptp',
        'ipam': {'type': 'host-local', 'subnet': str(POD_NETWORK), 'routes': [{'dst': '0.0.0.0/0'}]}}),
    '/etc/kubernetes/kubelet.yaml': f'''apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
staticPodPath: {MANIFESTS}
authentication: {{webhook: {{enabled: false}}}}
authorization: {{mode: AlwaysAllow}}
enableServer: false
address: 127.0.0.1
readOnlyPort: 10255
makeIPTablesUtilChains: false
''',
}


class Node:
    """The methods name a pod as its manifest does, without the suffix that the kubelet appends. They ignore its container `backup`."""

    def __init__(self, guest: Guest) -> None:
        self.guest = guest

    def start(self) -> None:
        for path, text in FILES.items():
            self.guest.write(path, text)
        self.guest.run(f'hostname {NAME}; ip address add {ADDRESS}/32 dev lo; mkdir {MANIFESTS}')
        self.guest.run('containerd >/var/log/containerd.log 2>&1 &')
        self.wait_until(lambda: 'successfully booted' in self.guest.run('cat /var/log/containerd.log || true'), 'containerd')
        self.import_image('pause', 'example.org/pause')
        self.guest.run(f'kubelet --config /etc/kubernetes/kubelet.yaml --node-ip {ADDRESS} >/var/log/kubelet.log 2>&1 &')
        self.wait_until(lambda: self.guest.run(f'{GET_PODS} || true'), 'the kubelet')

    def import_image(self, name: str, repository: str) -> None:
        """Takes the place of a pull. The image keeps the tag that it has in its archive."""
        self.guest.run(f'ctr --namespace k8s.io images import --base-name {repository} /images/{name}.tar')

    def pods(self) -> dict[str, Any]:
        return {pod['metadata']['name'].removesuffix(f'-{NAME}'): pod for pod in json.loads(self.guest.run(GET_PODS))['items'] or []}

    def containers(self) -> dict[str, Any]:
        """Returns the ContainerStatus of each pod that has one."""
        return {name: status for name, pod in self.pods().items() for status in pod['status'].get('containerStatuses', [])
                if status['name'] != 'backup'}

    def container_id(self, pod: str) -> str:
        return str(self.containers()[pod]['containerID'].removeprefix('containerd://'))

    def process_id(self, pod: str) -> int:
        return int(self.guest.run(f'cat /run/containerd/io.containerd.runtime.v2.task/k8s.io/{self.container_id(pod)}/init.pid'))

    def execute(self, pod: str, words: str) -> str:
        """Does what `kubectl exec POD -- WORDS` does."""
        return self.guest.run(f'runc --root /run/containerd/runc/k8s.io exec {self.container_id(pod)} {words}')

    def volume(self, pod: str, name: str) -> str:
        return f'/var/lib/kubelet/pods/{self.pods()[pod]["metadata"]["uid"]}/volumes/kubernetes.io~empty-dir/{name}'

    def log(self, pod: str, restart_count: int) -> str:
        """Returns what the pod's container has printed after this many restarts, without the runtime's prefixes."""
        uid = self.pods()[pod]['metadata']['uid']
        return self.guest.run(f'cut -d " " -f 4- /var/log/pods/*_{uid}/member/{restart_count}.log')

    def next_pod_address(self) -> IPv4Address:
        """The network plugin assigns addresses in ascending order, and keeps the first one for the gateway."""
        return IPv4Address(self.guest.run('cat /var/lib/cni/networks/pods/last_reserved_ip.0 || true') or POD_NETWORK[1]) + 1

    def remove_pods(self) -> None:
        self.guest.run(f'rm -f {MANIFESTS}/*')
        self.wait_until(lambda: not self.guest.run('ls /var/lib/kubelet/pods'), 'the kubelet to remove all pods')

    def wait_for_container(self, pod: str, **fields: object) -> None:
        """Waits until the pod's ContainerStatus has these fields."""
        self.wait_until(lambda: fields.items() <= self.containers().get(pod, {}).items(), f'{fields} in the pod {pod}')

    def wait_until(self, condition: Callable[[], Any], what: str) -> Any:
        # Polling more often would slow the guest down.
        return wait_until(condition, what, TIMEOUT_SECONDS, interval=3, details=self.log_tails)

    def log_tails(self) -> str:
        return self.guest.run('tail -n 8 /var/log/*.log /var/log/pods/*/*/*.log | cut -c -500')
