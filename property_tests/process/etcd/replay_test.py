#!/usr/bin/python3
"""`lockstep replay DATA-DIR` at directories that real members have left.

usage: replay_test.py LOCKSTEPD LOCKSTEP
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from typing import Any

import etcd3

from property_tests import ROOT
from property_tests.support.cluster import Cluster
from property_tests.support.etcdctl import etcdctl, wait_for
from property_tests.support.member import Member, environment

LOCKSTEPD, LOCKSTEP = (os.path.abspath(path) for path in sys.argv[1:3])
SAMPLES = str(ROOT / 'traces/formats')
PATIENCE = 120


def lockstep(*arguments: str) -> 'subprocess.CompletedProcess[str]':
    return subprocess.run([LOCKSTEP, *arguments], capture_output=True, text=True, timeout=PATIENCE, check=False)


def state_of(directory: str) -> dict[str, tuple[int, int, bytes]]:
    """Of everything in there: whether it was written to, and what it holds."""
    found = {}
    for folder, _, names in os.walk(directory):
        found[folder] = (os.stat(folder).st_mtime_ns, os.stat(folder).st_ctime_ns, b'')
        for name in names:
            path = os.path.join(folder, name)
            with open(path, 'rb') as file:
                found[path] = (os.stat(path).st_mtime_ns, os.stat(path).st_ctime_ns, file.read())
    return found


def damage(path: str) -> None:
    """One bit of a value, with others before and behind it."""
    with open(path, 'r+b') as file:
        place = file.read().index(b'key150')
        file.seek(place)
        file.write(b'j')


class ReplayTest(unittest.TestCase):
    """Each with a folder of its own."""

    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder, True)
        self.data = os.path.join(self.folder, 'data')

    def replay(self, code: int, *flags: str, path: str = '') -> dict[str, Any]:
        """What it says as JSON."""
        done = lockstep('replay', path or self.data, '--json', *flags)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return dict(json.loads(done.stdout))

    def fill(self) -> Member:
        """A member with some of everything, killed with `kill -9`."""
        member = Member(LOCKSTEPD, self.data)
        with member, etcd3.client(host='127.0.0.1', port=member.client_port) as client:
            for number in range(300):
                client.put(f'key{number:03}', 'value' * 10)
            client.delete('key000')
            client.lease(3600)
            member.kill()
        return member

    def test_killed_member(self) -> None:
        member = self.fill()
        before = state_of(self.data)
        said = self.replay(0)
        self.assertEqual(said['start']['end'], 'serves')
        self.assertEqual((said['state']['revision'], said['state']['keys'], said['state']['leases']), (302, 299, 1))
        self.assertEqual(said['state']['clientURLs'], [member.client_url])
        self.assertEqual(said['state']['names'], {said['log']['member']: 'first'})
        self.assertEqual(said['log']['votedFor'], said['log']['member'])
        self.assertEqual(said['state']['applied'], said['log']['lastIndex'])

        text = lockstep('replay', self.data, '--log')
        self.assertEqual(text.returncode, 0, text.stderr)
        self.assertIn('ready to serve client requests', text.stdout)
        self.assertIn('revision 302\n', text.stdout)
        self.assertEqual(lockstep('replay', self.data, '--log').stdout, text.stdout, 'another replay of the same files')

        standing = lockstep('replay', self.data, '--until', '50')
        self.assertEqual(standing.returncode, 0, standing.stderr)
        self.assertIn('turn 50, ', standing.stdout)
        beyond = lockstep('replay', self.data, '--until', '99999999')
        self.assertIn(f'the replay ends after turn {said["start"]["turns"]}', beyond.stdout)

        page = os.path.join(self.folder, 'page.html')
        self.assertEqual(lockstep('report', self.data, '-o', page).returncode, 0)
        with open(page, encoding='utf-8') as file:
            self.assertIn(said['start']['digest'], file.read())
        self.assertEqual(state_of(self.data), before, 'the directory was changed')

    def test_running_member(self) -> None:
        with Member(LOCKSTEPD, self.data) as member, etcd3.client(host='127.0.0.1', port=member.client_port) as client:
            client.put('a', 'b')
            self.assertEqual(self.replay(0)['state']['revision'], 2)
            client.put('a', 'c')

    def test_damaged_log(self) -> None:
        """What the daemon says, and no word more or less."""
        member = self.fill()
        damage(os.path.join(self.data, 'wal', sorted(os.listdir(os.path.join(self.data, 'wal')))[0]))
        said = self.replay(1)
        self.assertEqual(said['start']['end'], 'refuses')
        self.assertEqual(said['log'], {'failure': said['start']['why']})
        daemon = subprocess.run(member.command(), capture_output=True, text=True, timeout=PATIENCE, env=environment(), check=False)
        self.assertEqual(daemon.returncode, 1)
        self.assertEqual(daemon.stderr.splitlines()[-1], 'lockstepd: ' + said['start']['why'])
        text = lockstep('replay', self.data)
        self.assertEqual(text.returncode, 1)
        self.assertTrue(text.stdout.startswith('start       the member refuses to run: ' + said['start']['why']), text.stdout)

    def test_one_of_three(self) -> None:
        with Cluster(LOCKSTEPD, self.folder, 3) as cluster:
            wait_for(cluster)
            etcdctl(cluster.endpoints, 'put', 'greeting', 'hello')
            for name in cluster.names:
                cluster.kill(name)
        data = os.path.join(self.folder, 'm0')
        known = self.replay(0, path=data)
        self.assertEqual(known['start']['end'], 'waits')
        self.assertEqual(len(known['log']['group']), 3)
        self.assertIn('a quorum of 2 of 3 voters', lockstep('replay', data).stdout)
        everything = self.replay(0, '--as-committed', path=data)
        self.assertEqual(everything['start']['end'], 'serves')
        self.assertEqual(everything['state']['applied'], everything['log']['lastIndex'])
        self.assertGreaterEqual(everything['state']['revision'], known['state']['revision'])
        self.assertEqual(everything['state']['keys'], 2)

    def test_first_release(self) -> None:
        """Its log is read, though that sample belongs to no member of etcd's."""
        os.makedirs(os.path.join(self.data, 'wal'))
        shutil.copy(os.path.join(SAMPLES, 'wal-v1.log'), os.path.join(self.data, 'wal/0000000000000001.log'))
        said = self.replay(1)
        expected = {'cluster': 'c1', 'member': 'a', 'term': 5, 'votedFor': 'b', 'firstIndex': 12, 'lastIndex': 13, 'committed': 11}
        self.assertEqual({name: said['log'][name] for name in expected}, expected)

    def test_wrong_paths(self) -> None:
        os.makedirs(self.data)
        for path, words in ((self.data, 'no member has started there'), (self.folder, "not a member's data directory"),
                            (LOCKSTEP, 'neither a trace'), (self.data + '/x', 'no such file')):
            done = lockstep('replay', path)
            self.assertEqual((done.returncode, done.stdout), (2, ''), path)
            self.assertIn(words, done.stderr)
            self.assertEqual(len(done.stderr.splitlines()), 1, done.stderr)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
