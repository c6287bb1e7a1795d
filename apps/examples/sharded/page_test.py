#!/usr/bin/python3
"""Runs the commands of the page on sharding, on free ports, and then checks what it says about failures and backups.

usage: page_test.py PAGE SHARDD LOCKSTEP
"""
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from property_tests.support.member import ServerProcess, environment, free_port

HERE = Path(__file__).resolve().parent

PAGE, SHARDD, LOCKSTEP = (Path(argument).resolve() for argument in sys.argv[1:4])


class ShardingPageTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / 'shardd').symlink_to(SHARDD)
        self.page = PAGE.read_text(encoding='utf-8')
        ports = {port: str(free_port()) for port in set(re.findall(r'127\.0\.0\.1:(\d+)', self.page))}
        text = re.sub(r'(?<=127\.0\.0\.1:)\d+', lambda port: ports[port[0]], self.page)
        starts, calls = re.findall(r'(?ms)^```sh\n(.*?)^```$', text)
        self.commands = [shlex.split(line.removesuffix('&')) for line in starts.splitlines()]
        self.definitions, _, self.calls = calls.partition('\n\n')
        self.members = [self.start(shard) for shard in range(len(self.commands))]

    def start(self, shard: int) -> ServerProcess:
        member = ServerProcess(self.commands[shard], cwd=self.folder)
        self.enterContext(member)
        member.wait_for_log()
        return member

    def shell(self, line: str) -> str:
        script = f'{self.definitions}\n{line}'
        return subprocess.run(['bash', '-c', script], capture_output=True, text=True, check=False, cwd=self.folder,
                              env=environment(no_proxy='*')).stdout

    def run_page(self) -> None:
        """Each call prints what its comment says."""
        for line in self.calls.splitlines():
            self.assertIn(line.partition('# ')[2] or 'a comment', self.shell(line), line)

    def test_the_listing_is_from_the_example(self) -> None:
        [listing] = re.findall(r'(?ms)^```c\+\+\n(.*?)^```$', self.page)
        self.assertIn(' '.join(listing.split()), ' '.join((HERE / 'counters.h').read_text(encoding='utf-8').split()))

    def test_a_cluster_without_a_shard_serves_no_tenant(self) -> None:
        self.assertIn('call Assign first', self.shell('increment 7'))

    def test_a_cluster_serves_while_the_other_is_down_and_keeps_its_shard(self) -> None:
        self.run_page()
        self.members[0].kill()
        self.members[0].wait()
        self.assertIn('"value":"2"', self.shell('increment 7'))
        self.start(0)
        self.assertIn('already has shard 0', self.shell('''call 0 Assign '{"number": 1, "count": 2}' '''))
        self.assertIn('"value":"1"', self.shell('increment 8'))

    def test_a_backup_in_the_wrong_cluster_refuses_that_clusters_tenants(self) -> None:
        self.run_page()
        flags = [dict(zip(command[1::2], command[2::2])) for command in self.commands]
        subprocess.run([LOCKSTEP, 'snapshot', 'save', 'backup', '--endpoints', flags[1]['--data-dir']], cwd=self.folder,
                       check=True, capture_output=True)
        self.members[0].stop()
        directory, peer_url = self.folder / flags[0]['--data-dir'], flags[0]['--listen-peer-urls']
        shutil.rmtree(directory)
        subprocess.run([LOCKSTEP, 'snapshot', 'restore', 'backup', '--data-dir', directory, '--initial-cluster', f'default={peer_url}',
                        '--initial-advertise-peer-urls', peer_url], cwd=self.folder, check=True, capture_output=True)
        self.start(0)
        self.assertIn('call the cluster of shard 0', self.shell('increment 8'))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
