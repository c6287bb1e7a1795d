#!/usr/bin/python3
"""Alarms as an operator meets them: with etcdctl, with python3-etcd3, and on the page /health.

usage: alarm_test.py LOCKSTEPD
"""
import json
import sys
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import etcd3

from property_tests.support.etcdctl import run_etcdctl
from property_tests.support.member import Member, wait_until

PROGRAM = str(Path(sys.argv[1]).resolve())


class AlarmTest(unittest.TestCase):
    """With a member of its own."""

    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.member = self.enterContext(Member(PROGRAM, folder + '/data'))
        self.client = etcd3.client(port=self.member.client_port, timeout=10)

    def health(self, query: str = '') -> tuple[int, str]:
        """The status of the page, and the reason that it gives."""
        try:
            with urllib.request.urlopen(f'{self.member.client_url}/health{query}', timeout=30) as page:
                return page.status, json.load(page)['reason']
        except urllib.error.HTTPError as error:
            with error:
                return error.code, json.load(error)['reason']

    def test_a_healthy_server_is_called_healthy(self) -> None:
        """Since 3.5 etcdctl also asks for the alarms."""
        said = run_etcdctl(self.member.client_url, 'endpoint', 'health')
        self.assertEqual(said.returncode, 0, said.stderr)
        self.assertEqual(self.health(), (200, ''))

    def test_no_space(self) -> None:
        """Nothing can be added until the alarm is disarmed."""
        self.client.put('a', '1')
        wait_until(self.activate, 'the alarm', interval=0.1)
        self.assertIn('alarm:NOSPACE', run_etcdctl(self.member.client_url, 'alarm', 'list').stdout)
        refused = run_etcdctl(self.member.client_url, 'put', 'a', '2')
        self.assertIn('etcdserver: mvcc: database space exceeded', refused.stderr)
        self.assertEqual(run_etcdctl(self.member.client_url, 'get', 'a', '--print-value-only').stdout, '1\n')
        self.assertEqual(run_etcdctl(self.member.client_url, 'del', 'a').stdout, '1\n')
        self.assertEqual(self.health(), (503, 'ALARM NOSPACE'))
        self.assertEqual(self.health('?exclude=CORRUPT&exclude=NOSPACE'), (200, ''))
        self.assertIn('alarm:NOSPACE', run_etcdctl(self.member.client_url, 'alarm', 'disarm').stdout)
        self.assertEqual(run_etcdctl(self.member.client_url, 'alarm', 'list').stdout, '')
        self.assertEqual(run_etcdctl(self.member.client_url, 'put', 'a', '2').stdout, 'OK\n')

    def activate(self) -> bool:
        """Whether the cluster is ready for that."""
        try:
            return len(self.client.create_alarm()) == 1
        except etcd3.exceptions.PreconditionFailedError:
            return False


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
