#!/usr/bin/python3
"""The tool `lockstep` at a cluster of embedded members.

usage: tool_test.py HOST LOCKSTEP
"""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from property_tests.process.embedded.hosts import Host, cluster_settings
from property_tests.support.member import wait_until

PROGRAM, LOCKSTEP = sys.argv[1:3]


class ToolTest(unittest.TestCase):
    def test_the_tool_names_a_member_that_has_no_client_port(self) -> None:
        all_settings = cluster_settings(Path(self.enterContext(tempfile.TemporaryDirectory())), 3)
        del all_settings[2]['listen-client-urls']
        for settings in all_settings:
            self.enterContext(Host(PROGRAM, settings))
        subprocess.run([LOCKSTEP, 'found', '--endpoints', all_settings[2]['data-dir']], check=True)
        endpoints = ','.join(settings['data-dir'] for settings in all_settings[:2])

        def tool(*words: str) -> str:
            done = subprocess.run([LOCKSTEP, *words, '--endpoints', endpoints], capture_output=True, text=True, check=False)
            return done.stdout + done.stderr

        wait_until(lambda: 'm2 is running but has no client port' in tool('doctor'), 'the finding', details=lambda: tool('doctor'))
        self.assertIn('m2 has no client port, so its crashes are left out', tool('crashes', 'list'))
        finalize = [LOCKSTEP, 'upgrade', 'finalize', '--endpoints', all_settings[0]['data-dir']]
        self.assertIn('Finalized', subprocess.check_output(finalize, text=True))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
