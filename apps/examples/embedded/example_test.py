#!/usr/bin/python3
"""Runs three copies of the example, and uses them with a stock gRPC client and with the tool.

usage: example_test.py TALLY_SERVER LOCKSTEP
"""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import grpc

from property_tests.support.member import ServerProcess, free_port, wait_until

SERVER, LOCKSTEP = sys.argv[1:3]


def call(address: str, method: str, amount: int = 0) -> bytes:
    with grpc.insecure_channel(address) as channel:
        return bytes(channel.unary_unary(f'/tally.Totals/{method}')(b'\x0a\x01a\x10' + bytes([amount]), wait_for_ready=True, timeout=60))


class ExampleTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, *settings: str) -> tuple[str, ServerProcess]:
        address = f'127.0.0.1:{free_port()}'
        server = self.enterContext(ServerProcess([SERVER, address, *settings]))
        server.wait_for_log('listening on')
        return address, server

    def test_three_programs_replicate_and_their_backup_restores(self) -> None:
        peers = [f'http://127.0.0.1:{free_port()}' for _ in range(3)]
        cluster = ','.join(f'm{i}={url}' for i, url in enumerate(peers))
        programs = [self.start(f'name=m{i}', f'data-dir={self.folder}/m{i}', f'listen-peer-urls={peers[i]}', f'initial-cluster={cluster}')
                    for i in range(3)]
        subprocess.run([LOCKSTEP, 'found', '--endpoints', self.folder / 'm0'], check=True)
        for _, server in programs:
            server.wait_for_log('the member is ready')
        self.assertEqual([call(address, 'Add', 2) for address, _ in programs], [b'\x08\x02', b'\x08\x04', b'\x08\x06'])

        def leaders() -> list[tuple[str, ServerProcess]]:
            return [one for one in programs if one[1].output().rpartition('this member ')[2].startswith('leads')]

        leader = wait_until(leaders, 'a leader')[0]
        self.assertEqual(leader[1].stop(), 0)
        self.assertEqual(leaders().count(leader), 0)
        other = (programs.index(leader) + 1) % 3
        self.assertEqual(call(programs[other][0], 'Add', 1), b'\x08\x07')

        subprocess.run([LOCKSTEP, 'snapshot', 'save', self.folder / 'backup', '--endpoints', self.folder / f'm{other}'], check=True)
        peer = f'http://127.0.0.1:{free_port()}'
        subprocess.run([LOCKSTEP, 'snapshot', 'restore', self.folder / 'backup', '--data-dir', self.folder / 'restored', '--name', 'new',
                        '--initial-cluster', f'new={peer}', '--initial-advertise-peer-urls', peer], check=True)
        address, restored = self.start('name=new', f'data-dir={self.folder}/restored', f'listen-peer-urls={peer}')
        restored.wait_for_log('the member is ready')
        self.assertEqual(call(address, 'Get'), b'\x08\x07')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
