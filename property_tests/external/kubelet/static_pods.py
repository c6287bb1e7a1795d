"""Turns the StatefulSet of `lockstep new` into static pods. Only the parts that need a control plane are replaced."""
import copy
import uuid
from ipaddress import IPv4Address
from typing import Any


def static_pods(objects: list[Any], first_address: IPv4Address, variables: dict[str, str]) -> dict[str, Any]:
    """Returns the pods by the addresses that they must get. Each member has `variables` in addition to its own."""
    [stateful_set] = [item for item in objects if item['kind'] == 'StatefulSet']
    config_maps = {item['metadata']['name']: item['data'] for item in objects if item['kind'] == 'ConfigMap'}
    spec = stateful_set['spec']
    names = {str(first_address + number): f'{stateful_set["metadata"]["name"]}-{number}' for number in range(spec['replicas'])}

    pods = {}
    for address, name in names.items():
        pod: Any = {'apiVersion': 'v1', 'kind': 'Pod', **copy.deepcopy(spec['template'])}
        # With a fixed UID, a changed manifest updates the pod, which keeps its address and its volumes.
        pod['metadata'] |= {'name': name, 'uid': str(uuid.uuid5(uuid.NAMESPACE_URL, address))}
        # The pod's /etc/hosts replaces the cluster's DNS.
        pod['spec']['hostAliases'] = [{'ip': ip, 'hostnames': [f'{peer}.{spec["serviceName"]}']} for ip, peer in names.items()]
        # Like a persistent volume, an emptyDir outlives the containers of its pod.
        pod['spec']['volumes'] += [{'name': claim['metadata']['name'], 'emptyDir': {}} for claim in spec['volumeClaimTemplates']]

        container = pod['spec']['containers'][0]
        for variable in container['env']:
            # The kubelet appends the node's name to the name of a static pod, which then would not match the member list.
            if variable.get('valueFrom') == {'fieldRef': {'fieldPath': 'metadata.name'}}:
                del variable['valueFrom']
                variable['value'] = name
        sources = [config_maps[source['configMapRef']['name']] for source in container.pop('envFrom')]
        container['env'] += [{'name': key, 'value': value} for source in (*sources, variables) for key, value in source.items()]
        pods[address] = pod
    return pods
