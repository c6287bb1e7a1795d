#!/usr/bin/python3
"""Patroni keeps its leader in three members by way of the JSON gateway: its own module for etcd v3, without a PostgreSQL.

usage: patroni_test.py SERVER
"""
import os
import queue
import subprocess
import sys
import tempfile
import time
import unittest

from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import Lines, leader_of, wait_for
from property_tests.support.member import wait_until

SERVER = os.path.abspath(sys.argv[1])
TTL_SECONDS = 4
NODE = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'patroni_node.py')
PYTHON = '/usr/bin/python3'  # the one that sees Debian's package of Patroni
SKIPPED = 77  # for meson


class Node(Lines):
    """A process of patroni_node.py; `role` is what it has said last."""

    def __init__(self, name: str, endpoints: str) -> None:
        super().__init__(PYTHON, NODE, name, endpoints, str(TTL_SECONDS))
        self.name, self.role = name, ''
        self.said: list[str] = []

    def listen(self) -> str:
        """To all that it has said meanwhile."""
        while True:
            try:
                line = self.lines.get_nowait()
            except queue.Empty:
                return self.role
            self.said.append(line)
            if line.startswith('role: '):
                self.role = line.removeprefix('role: ')


class Patroni(unittest.TestCase):
    """All nodes agree on a leader, whichever process dies."""

    def agree(self, nodes: list[Node]) -> Node:
        """Waits until one of them leads, and the others follow it."""
        def agreed_leader() -> Node | None:
            roles = [node.listen() for node in nodes]
            leaders = [node for node in nodes if node.role == 'leader']
            is_agreed = len(leaders) == 1 and all(role in ('leader', f'replica of {leaders[0].name}') for role in roles)
            return leaders[0] if is_agreed else None

        leader: Node = wait_until(agreed_leader, 'one leader',
                                  details=lambda: '\n'.join(f'{node.name}: {line}' for node in nodes for line in node.said[-20:]))
        return leader

    def test_the_lock_goes_to_another_node(self) -> None:
        """When who has it dies, and not when a member of the store does."""
        with tempfile.TemporaryDirectory() as folder, Cluster(SERVER, folder, 3) as cluster:
            wait_for(cluster)
            nodes = [Node(name, cluster.endpoints) for name in ('a', 'b', 'c')]
            for node in nodes:
                self.addCleanup(node.__exit__)
            first = self.agree(nodes)
            first.process.kill()
            nodes.remove(first)
            second = self.agree(nodes)
            cluster.kill(leader_of(cluster))
            wait_for(cluster)
            time.sleep(TTL_SECONDS + 1)  # without renewals the lock would have expired by now
            self.assertIs(self.agree(nodes), second)


if __name__ == '__main__':
    if not os.path.exists(PYTHON) or subprocess.run([PYTHON, '-c', 'import patroni'], capture_output=True, check=False).returncode != 0:
        print('SKIP: needs patroni: apt-get install --no-install-recommends patroni')
        sys.exit(SKIPPED)
    unittest.main(argv=sys.argv[:1])
