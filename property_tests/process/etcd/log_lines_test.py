#!/usr/bin/python3
"""The log of a real lockstepd: fatal lines, UTF-8, and libraries that would write to stderr.

usage: log_lines_test.py LOCKSTEPD
"""
import json
import os
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import grpc

from property_tests.support.member import START_SECONDS_MAX, Member, environment


class LogLinesTest(unittest.TestCase):
    program = ''

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.member = Member(self.program, str(self.folder / 'data'))

    def fail_to_start(self, *flags: str) -> list[str]:
        """The lines of stderr before the last one, which is plain text."""
        done = subprocess.run([*self.member.command(), *flags], capture_output=True, text=True, env=environment(),
                              timeout=START_SECONDS_MAX, check=False)
        self.assertEqual(done.returncode, 1, done.stderr)
        *lines, last = done.stderr.splitlines()
        self.assertTrue(last.startswith('lockstepd: '), done.stderr)
        return lines

    def test_each_failed_start_ends_with_a_fatal_line_in_the_configured_log(self) -> None:
        (self.folder / 'file').touch()
        busy = self.enterContext(socket.create_server(('127.0.0.1', 0)))
        cases = [('--heartbeat-interval=900', 'failed to verify flags', 'election'),
                 (f'--config-file={self.folder}/absent.yml', 'failed to verify flags', 'absent.yml'),
                 (f'--data-dir={self.folder}/file/data', 'discovery failed', 'file/data'),
                 (f'--listen-peer-urls=http://127.0.0.1:{busy.getsockname()[1]}', 'discovery failed', 'address already in use')]
        for number, (flag, message, error) in enumerate(cases):
            with self.subTest(flag=flag):
                line = json.loads(self.fail_to_start(flag)[-1])
                self.assertEqual((line['level'], line['msg']), ('fatal', message))
                self.assertIn(error, line['error'])
                log = self.folder / f'{number}.log'
                self.assertEqual(self.fail_to_start(flag, f'--log-outputs={log}', '--log-format=console', '--log-level=error'), [])
                self.assertIn(f'\tfatal\tlockstepd\t{message}\t', log.read_text(encoding='utf-8').splitlines()[-1])

    def test_a_check_writes_no_log(self) -> None:
        self.assertEqual(self.fail_to_start('--check', '--heartbeat-interval=900', f'--log-outputs={self.folder}/a.log'), [])
        self.assertEqual(os.listdir(self.folder), [])

    def test_the_log_keeps_utf8(self) -> None:
        self.member.name = 'zürich'
        with self.member:
            pass
        self.assertIn('"name":"zürich"', ''.join(self.member.lines))

    def test_libraries_write_nothing_to_stderr(self) -> None:
        self.member.prefix = ['env', 'MALLOC_CONF=no_such_option:1']
        with self.member, grpc.insecure_channel(f'127.0.0.1:{self.member.client_port}') as channel:
            with self.assertRaises(grpc.RpcError):
                channel.unary_unary('/etcdserverpb.Auth/Authenticate')(b'\n\2\xff\xfe')  # a name that is not UTF-8
            assert self.member.process is not None
            has_jemalloc = 'jemalloc' in Path(f'/proc/{self.member.process.pid}/maps').read_text(encoding='utf-8')
        errors = [line.get('error', '') for line in self.member.log()]  # fails on a line that is not JSON
        self.assertEqual(any('no_such_option' in error for error in errors), has_jemalloc)


if __name__ == '__main__':
    LogLinesTest.program = os.path.abspath(sys.argv[1])
    unittest.main(argv=sys.argv[:1])
