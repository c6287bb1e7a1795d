"""A stand-in for the kubelet and the cluster's network, which runs the pods that a real API server describes.

Each pod has its own network, PID and mount namespaces, a new address at each start, its user, and a root that it cannot write to.
/etc/hosts stands in for the cluster's DNS. There are no images: a pod sees this machine's /usr. The caller must be root, in private network
and mount namespaces.
"""
import base64
import http.client
import itertools
import os
import re
import shutil
import signal
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from property_tests.support.member import ServerProcess

GATEWAY = '10.9.0.1'
HOST_NUMBERS = itertools.count(2)
# These mounts exist only in the pod's own namespace.
START_SCRIPT = '''root=$1 programs=$2 volume=$3 mount_path=$4; shift 4
mount --bind -o ro /usr "$root/usr"
mount --bind -o ro "$programs" "$root/usr/local/bin"
mount --bind -o ro /etc/hosts "$root/etc/hosts"
mount --bind "$volume" "$root$mount_path"
mount --rbind /dev "$root/dev"
mount -t proc proc "$root/proc"
exec "$@"'''


def check(*command: str | Path) -> None:
    subprocess.run(command, check=True)


@dataclass
class Pod:
    description: Any
    address: str
    process: ServerProcess

    def probe(self, kind: str) -> bool:
        container = self.description['spec']['containers'][0]
        probe = container[kind + 'Probe']
        [port] = [port['containerPort'] for port in container['ports'] if port['name'] == probe['httpGet']['port']]
        connection = http.client.HTTPConnection(self.address, port, timeout=probe['timeoutSeconds'])
        try:
            connection.request('GET', probe['httpGet']['path'])
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()


class Kubelet:
    """`get(kind, name)` returns an object of the API server. The pods' /usr/local/bin has `programs`."""

    def __init__(self, folder: Path, get: Callable[[str, str], Any], programs: list[str]) -> None:
        self.pods: dict[str, Pod] = {}
        self._folder, self._get = folder, get
        self.root = folder / 'root'
        self._host_names: dict[str, str] = {}  # by pod
        for name in ('programs', 'root/usr', 'root/etc', 'root/dev', 'root/proc'):
            (folder / name).mkdir(parents=True)
        for name in ('lib', 'lib64'):
            (folder / 'root' / name).symlink_to(f'usr/{name}')
        (folder / 'root/etc/hosts').touch()
        for program in programs:
            shutil.copy(program, folder / 'programs')
        self._publish_names()
        check('mount', '--bind', folder / 'hosts', '/etc/hosts')
        check('mount', '-t', 'tmpfs', 'tmpfs', '/run')  # for `ip netns`
        check('ip', 'link', 'add', 'pods', 'up', 'address', '02:00:00:00:00:01', 'type', 'bridge')
        check('ip', 'address', 'add', f'{GATEWAY}/24', 'dev', 'pods')

    def volume(self, name: str) -> Path:
        return self._folder / f'volume-{name}'

    def start(self, description: Any) -> None:
        name, spec = description['metadata']['name'], description['spec']
        container = spec['containers'][0]
        security = spec['securityContext']
        mount_path = self._prepare_volumes(name, spec)
        variables = self._variables(description)
        command = [re.sub(r'\$\((\w+)\)', lambda found: variables[str(found[1])], word) for word in container['command']]
        network, address = self._add_network()
        root = self._folder / 'root'
        process = ServerProcess(['ip', 'netns', 'exec', network, 'unshare', '--mount', '--pid', '--fork', 'sh', '-ec', START_SCRIPT,
                                 'sh', root, self._folder / 'programs', self.volume(name), mount_path,
                                 'chroot', f'--userspec={security["runAsUser"]}:{security["runAsGroup"]}', root, *command],
                                variables=variables)
        self.pods[name] = Pod(description, address, process)
        self._host_names[name] = self._names_of(description)
        self._publish_names()

    def stop(self, name: str, how: int = signal.SIGTERM) -> int:
        """Signals the pod's process 1, unless it has exited, and returns its exit code."""
        process = self.pods.pop(name).process
        self._publish_names()
        if process.poll() is None:
            for child in Path(f'/proc/{process.pid}/task/{process.pid}/children').read_text(encoding='ascii').split():
                os.kill(int(child), how)
        return int(process.wait(60))

    def stop_all(self) -> None:
        for name in list(self.pods):
            self.stop(name, signal.SIGKILL)

    def close(self) -> None:
        self.stop_all()
        check('ip', 'link', 'delete', 'pods')
        check('umount', '--lazy', '/etc/hosts', '/run')

    def _prepare_volumes(self, name: str, spec: Any) -> str:
        """Writes the pod's secrets into the root that all pods share, and returns the mount path of its one persistent volume."""
        volumes = {volume['name']: volume for volume in spec['volumes']}
        persistent: list[str] = []
        for mount in spec['containers'][0]['volumeMounts']:
            volume, path = volumes[mount['name']], self._folder / f'root{mount["mountPath"]}'
            path.mkdir(parents=True, exist_ok=True)
            if 'persistentVolumeClaim' in volume:
                persistent.append(mount['mountPath'])
                continue
            if 'emptyDir' in volume:
                path.chmod(0o777)
                continue
            for file, data in self._get('secret', volume['secret']['secretName'])['data'].items():
                if not (path / file).exists():
                    (path / file).write_bytes(base64.b64decode(data))
        self.volume(name).mkdir(exist_ok=True)
        os.chown(self.volume(name), 0, spec['securityContext']['fsGroup'])
        self.volume(name).chmod(0o2770)
        [mount_path] = persistent
        return mount_path

    def _variables(self, description: Any) -> dict[str, str]:
        container = description['spec']['containers'][0]
        variables: dict[str, str] = {}
        for source in container['envFrom']:
            variables |= self._get('configmap', source['configMapRef']['name'])['data']
        for variable in container['env']:
            if 'valueFrom' not in variable:
                continue  # only `kubectl exec` needs it
            section, field = variable['valueFrom']['fieldRef']['fieldPath'].split('.')
            variables[variable['name']] = description[section][field]
        return variables

    def _add_network(self) -> tuple[str, str]:
        number = next(HOST_NUMBERS)
        name, address = f'pod{number}', f'10.9.0.{number}'
        check('ip', 'netns', 'add', name)
        check('ip', 'link', 'add', name, 'up', 'master', 'pods', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name)
        check('ip', '-n', name, 'address', 'add', f'{address}/24', 'dev', 'eth0')
        for link in ('lo', 'eth0'):
            check('ip', '-n', name, 'link', 'set', link, 'up')
        return name, address

    def _names_of(self, description: Any) -> str:
        """A pod that is not ready has a name only under these conditions. The short form is what a pod's search path finds."""
        spec, metadata = description['spec'], description['metadata']
        service = self._get('service', spec['subdomain'])['spec']
        assert service['clusterIP'] == 'None' and service['publishNotReadyAddresses']
        assert service['selector'].items() <= metadata['labels'].items()
        short = f'{spec["hostname"]}.{spec["subdomain"]}'
        return f'{short}.{metadata["namespace"]}.svc {short}'

    def _publish_names(self) -> None:
        lines = [f'{pod.address} {self._host_names[name]}\n' for name, pod in self.pods.items()]
        (self._folder / 'hosts').write_text(''.join(['127.0.0.1 localhost\n', *lines]), encoding='ascii')
