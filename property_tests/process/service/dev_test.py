#!/usr/bin/python3
"""The command `dev` of a service and of lockstepd.

usage: dev_test.py COUNTERD LOCKSTEPD
"""
import os
import re
import signal
import socket
import sys
import tempfile
import unittest
from pathlib import Path

from property_tests.process.service.rig import run, wait_until
from property_tests.support.forms import slow
from property_tests.support.member import ServerProcess

COUNTERD, LOCKSTEPD = (Path(path).resolve() for path in sys.argv[1:3])


def is_running(pid: int) -> bool:
    try:
        return Path(f'/proc/{pid}/stat').read_text(encoding='utf-8').rpartition(') ')[2][0] != 'Z'
    except OSError:
        return False


class DevTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, program: Path, *arguments: str | Path, **variables: str) -> None:
        log = self.enterContext(tempfile.NamedTemporaryFile())
        command = [str(program), 'dev', '--port=0', *arguments]
        self.dev = self.enterContext(ServerProcess(command, log.name, variables={'TMPDIR': str(self.folder), **variables}))
        self.dev.wait_for_log('Ctrl-C')

    def pids(self) -> list[int]:
        return [int(pid) for pid in re.findall(r'is process (\d+)', self.dev.output())]

    def first_call(self) -> str:
        [command] = re.findall(r'A first call: (.*)', self.dev.output())
        return str(run('sh', '-c', command, ETCDCTL_API='3', no_proxy='*').stdout.strip())

    def test_a_killed_member_restarts_and_ctrl_c_leaves_nothing(self) -> None:
        self.start(COUNTERD)
        self.assertEqual(self.first_call(), '{"value":"1"}')
        self.assertIn(b'--upgrade-finalization=automatic', Path(f'/proc/{self.pids()[0]}/cmdline').read_bytes())
        os.kill(self.pids()[0], signal.SIGKILL)
        wait_until(lambda: len(re.findall(r'(?m)^m1 \| .*ready to serve client', self.dev.output())) == 2, 'the restart')
        self.assertEqual(self.first_call(), '{"value":"2"}')
        self.assertRegex(self.dev.output(), rf'Administer: +lockstep member list --endpoints {self.folder}/counterd-dev-\w+/m1\n')
        self.assertEqual(self.dev.stop(signal.SIGINT), 0)
        self.assertEqual([is_running(pid) for pid in self.pids()], [False] * 4)
        self.assertEqual(list(self.folder.iterdir()), [])

    @slow
    def test_a_directory_keeps_its_data_and_members_die_with_their_parent(self) -> None:
        for count in (1, 2):
            self.start(COUNTERD, '--data-dir', self.folder / 'a b', '--', '--log-level', 'error')
            self.assertEqual(self.first_call(), f'{{"value":"{count}"}}')
            self.dev.stop(signal.SIGKILL)
            wait_until(lambda: not any(map(is_running, self.pids())), 'the end of the members')

    @slow
    def test_lockstepd_ignores_the_variables_of_a_real_member(self) -> None:
        self.start(LOCKSTEPD, ETCD_DATA_DIR=str(self.folder / 'real'), ETCD_CONFIG_FILE=str(self.folder / 'real.yml'))
        self.assertEqual(self.first_call(), 'OK')
        self.assertFalse((self.folder / 'real').exists())

    def test_a_wrong_command_line_starts_nothing(self) -> None:
        busy = self.enterContext(socket.create_server(('127.0.0.1', 0))).getsockname()[1]
        (self.folder / 'mine').touch()
        for arguments, message in {
                f'--port={busy}': f'cannot listen on 127.0.0.1:{busy}', '--port=x': 'takes a number', '--log-level=warn': 'behind `dev --`',
                f'--data-dir={self.folder}': 'is not empty', '-- --name=a': 'cannot take --name',
                '-- --key-count-max=0': 'at least 1'}.items():
            done = run(COUNTERD, 'dev', '--port=0', *arguments.split(), TMPDIR=str(self.folder))
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn(message, done.stderr)
            self.assertEqual(list(self.folder.iterdir()), [self.folder / 'mine'])


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
