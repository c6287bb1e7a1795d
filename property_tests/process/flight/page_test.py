#!/usr/bin/python3
"""Tests the report page for the recordings of three members in a real browser.

usage: page_test.py LOCKSTEPD LOCKSTEP TROUBLES-LIBRARY
"""
import sys
import unittest
from pathlib import Path

from property_tests.process.flight.rig import LOCKSTEPD, PATIENCE, RECORDS, Cluster, FlightTest, etcdctl, leader_of, lockstep, wait_for
from property_tests.support import chromium
from property_tests.support.member import wait_until


def has_recorded(data: Path, command: str) -> bool:
    """Whether the recording on disk reaches the turn in which the member applies the command."""
    return 'applied' in lockstep('replay', data / 'flight/current', '--find', command).stdout


class Page(FlightTest):
    def test_a_failover_with_all_recordings_and_with_one(self) -> None:
        with Cluster(LOCKSTEPD, str(self.scratch), 3, flags=RECORDS) as cluster:
            wait_for(cluster)
            old = leader_of(cluster)
            cluster.kill(old)
            cluster.names.remove(old)
            wait_for(cluster)
            new = leader_of(cluster)
            etcdctl(cluster.client_url(new), 'put', '/after', '</script>')
            # A member writes its recording in the background.
            wait_until(lambda: all(has_recorded(self.scratch / name, 'put /after') for name in cluster.names),
                       'the put in the recordings', PATIENCE)
        recordings = [self.scratch / name / 'flight/current' for name in dict.fromkeys([new, old, *cluster.names])]
        whole, part = self.scratch / 'whole.html', self.scratch / 'part.html'
        self.assert_done('report', *recordings, '-o', whole)
        self.assert_done('report', recordings[0], '-o', part)
        self.assertIn('staged: members 3', self.assert_done('stage', *recordings, '-o', self.scratch / 'trace', '--seeds', '6', code=1))
        self.assertIn('process_kill', (self.scratch / 'trace').read_text())
        with chromium.Chromium() as browser:
            page = browser.open(whole.as_uri())
            self.assertRegex(page.run("document.getElementById('cursor-time').innerText"), rf'turn \d+ of {new}')
            self.assertRegex(page.run("document.getElementById('state').innerText"), rf'\n{old}\t.*killed.*\t{old} in term')
            self.assertIn('put /after "</script>"', page.run('operations.map((one) => one.what)'))
            # Both ends of a message map to recorded turns.
            self.assertGreater(page.run("""messages.filter((one) => one.kind === 'append' && one.fate === 'read' &&
                raw.own_turns[one.sentTurn - 1][1] > 0 && raw.own_turns[one.endedTurn - 1][1] > 0).length"""), 3)
            self.assertTrue(page.run("document.getElementById('cause').hidden"))
            page.run("document.getElementById('diagram').focus()")
            for key in ('ArrowLeft', '0', 'End', 'Home'):
                page.press(key)
            self.assertEqual(page.errors(), [])
            page = browser.open(part.as_uri())
            self.assertEqual(page.run("document.getElementById('state').innerText").count('no recording'), 2)
            self.assertEqual(page.errors(), [])


if __name__ == '__main__':
    assert chromium.find(), 'there is no chromium (./test --nightly installs it)'
    unittest.main(argv=sys.argv[:1])
