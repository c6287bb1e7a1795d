#!/usr/bin/python3
"""A real member records, and `lockstep replay` comes to the same end.

usage: recorder_test.py LOCKSTEPD LOCKSTEP TROUBLES-LIBRARY
"""
import base64
import contextlib
import json
import re
import shutil
import signal
import sys
import unittest
from pathlib import Path

from property_tests.process.flight.rig import PATIENCE, FlightTest, bench, crash, etcdctl, http, listed, replayed
from property_tests.support.certificates import Authority
from property_tests.support.forms import slow
from property_tests.support.member import wait_until


class Replays(FlightTest):
    def test_a_life_on_old_files_replays_byte_for_byte_to_the_state_on_disk(self) -> None:
        with self.member() as member:
            bench(member.client_port, 'put', 3000, '--key-space', '500')
            etcdctl(member.client_url, 'defrag')
        with self.member('--enable-pprof') as member:
            bench(member.client_port, 'mixed', 6000, '--key-space', '500', '--reads', '50')
            etcdctl(member.client_url, 'compact', '--physical', '4000')
            etcdctl(member.client_url, 'snapshot', 'save', str(self.scratch / 'backup'))
            member.process.send_signal(signal.SIGUSR1)
            for page in ('metrics', 'debug/vars', 'health', 'ui', 'debug/log-level', 'debug/pprof/profile?seconds=1'):
                http(f'{member.client_url}/{page}')
            etcdctl(member.client_url, 'defrag')
        self.assertGreater((self.current / 'old-pages').stat().st_size, 0)
        state = self.assert_replays(self.current, 'stopped')['state']
        with member:  # it reads the state from the real files
            pass
        self.assertEqual(self.assert_replays(self.current, 'stopped')['state'], state)

    def test_tls_and_host_names_need_neither_keys_nor_a_resolver(self) -> None:
        authority = Authority(str(self.scratch))
        certificate, key = authority.issue('server')
        member = self.member('--cert-file', certificate, '--key-file', key)
        url = f'https://127.0.0.1:{member.client_port}'
        member.flags += ['--listen-client-urls', url, '--initial-cluster', f'first=http://127.1:{member.peer_port}']
        with member:
            self.assert_done('bench', 'mixed', '--endpoint', url, '--cacert', authority.path('crt'), '--clients', '30',
                             '--operations', '1000', '--value-bytes', '50000', '--key-space', '20')
        Path(key).unlink()
        self.assert_replays(self.current, 'stopped')

    def test_a_request_is_found_and_the_replay_stops_at_its_turn(self) -> None:
        with self.member() as member:
            etcdctl(member.client_url, 'put', '/a', 'one')
            etcdctl(member.client_url, 'put', '/b', 'two')
        found = re.findall(r'^turn (\d+)\t.*\t(.*)$', self.assert_done('replay', self.current, '--find', 'put /a'), re.MULTILINE)
        self.assertRegex('\n'.join(words for _, words in found),
                         r'^.*request: put /a "one"\n.*is appended.*\n.*is applied\n.*response: done, revision 2$')
        applied = int(found[2][0])
        before, after = (replayed(self.current, '--until', str(turn)) for turn in (applied - 1, applied))
        self.assertEqual((after['end'], after['turn']), ('early', applied))
        self.assertNotEqual(before['state'], after['state'])
        self.assertIn('ready to serve client requests', self.assert_done('replay', self.current, '--log'))
        self.assert_done('replay', self.current, '--trap', str(applied), code=-signal.SIGTRAP)

    def test_a_page_that_rotted_under_the_member_fails_the_replay_alike(self) -> None:
        with self.member() as member:
            bench(member.client_port, 'put', 500)
            etcdctl(member.client_url, 'defrag')
            with next(self.data.glob('store-*/db')).open('r+b') as store:
                store.seek(-4000, 2)
                store.write(b'rot')
            member.process.wait(PATIENCE)
        self.assert_replays(self.current, 'failed')
        self.assertRegex(self.assert_done('replay', self.current, '--log'), r'turn \d+\t.*does not match its checksum')


class Crashes(FlightTest):
    @slow
    def test_each_kind_of_crash_comes_again_and_a_mended_build_says_that_it_does_not(self) -> None:
        for key, ending, words in (('/planted/on-the-loop', signal.SIGABRT, r'the same assertion, turn \d+: .*core/rpc/.*ASSERT'),
                                   ('/planted/in-a-job', signal.SIGABRT, r'the same assertion, turn \d+: .*storage/sqlite/.*ASSERT'),
                                   ('/planted/fault', signal.SIGSEGV, r'the same signal, turn \d+: SIGSEGV')):
            with self.subTest(key):
                with self.member(is_planted=True) as member:
                    bench(member.client_port, 'mixed', 1000)
                    self.assertEqual(crash(member, key), -ending)
                self.assertRegex(self.assert_replays(self.current, 'crashed', is_planted=True)['message'], words)
                self.assertIn('without the recorded crash', self.assert_done('replay', self.current, code=1))
                shutil.rmtree(self.data)

    @slow
    def test_a_crash_is_set_aside_exported_staged_and_shrunk(self) -> None:
        with self.member() as member:
            bench(member.client_port, 'put', 1000)
        with self.member(is_planted=True) as member:
            bench(member.client_port, 'txn', 100)
            lease = etcdctl(member.client_url, 'lease', 'grant', '60').split()[1]
            etcdctl(member.client_url, 'put', '--lease', lease, '/leased', 'v')
            crash(member, '/planted/in-a-job')
        with self.member('--flight-recorder-bytes', '0') as member:
            kept = Path(next(line['recording'] for line in member.log() if 'recording is kept' in line['msg']))
            etcdctl(member.client_url, 'defrag')
        self.assertEqual([one['recording'] for one in listed(self.data)], [str(kept)])
        export, trace, small = (self.scratch / name for name in ('export', 'trace.json', 'small.json'))
        self.assertIn('the same assertion', self.assert_done('flight', 'export', kept, '-o', export, is_planted=True))
        shutil.rmtree(self.data)
        self.assertNotIn('left out', self.assert_done('stage', export, '-o', trace, '--seeds', '3', is_planted=True))
        self.assert_done('shrink', trace, '-o', small, is_planted=True)
        self.assertEqual([one['what'] for one in json.loads(small.read_text())['operations']], ['put /planted/in-a-job 1'])
        self.assert_done('replay', small, code=1, is_planted=True)
        self.assert_done('replay', small)
        self.assertIn('none of 6 runs', self.assert_done('stage', export, '-o', trace, '--seeds', '6', code=1))

    def test_json_requests_are_found_drawn_and_staged(self) -> None:
        with self.member(is_planted=True) as member:
            http(member.client_url + '/v3/kv/range?password=hunter2', '{"key":"YQ==","revision":9}')
            with contextlib.suppress(OSError):
                http(member.client_url + '/v3/kv/put', json.dumps({'key': base64.b64encode(b'/planted/in-a-job').decode()}))
            member.process.wait(PATIENCE)
        self.assertNotIn(b'hunter2', (self.current / 'tape').read_bytes())
        for words in ('request: put /planted/in-a-job', 'future revision'):
            self.assertIn(words, self.assert_done('replay', self.current, '--find', words.removeprefix('request: '), is_planted=True))
        page, trace = self.scratch / 'page.html', self.scratch / 'trace.json'
        self.assert_done('report', self.current, '-o', page, is_planted=True)
        self.assertIn('future revision', page.read_text())
        self.assert_done('stage', self.current, '-o', trace, '--seeds', '3', is_planted=True)
        self.assertIn('put /planted/in-a-job', trace.read_text())

    def test_a_crash_that_needs_its_value_is_exported_only_with_values(self) -> None:
        with self.member(is_planted=True) as member:
            crash(member, 'key', '/planted/in-a-job')
        export = self.scratch / 'export'
        self.assertIn('try --keep-values', self.assert_done('flight', 'export', self.data, '-o', export, code=1, is_planted=True))
        self.assertEqual(list(self.scratch.glob('export*')), [])
        self.assert_done('flight', 'export', self.data, '-o', export, '--keep-values', is_planted=True)
        self.assertIn('without the recorded crash', self.assert_done('flight', 'export', self.data, '-o', self.scratch / 'missed'))

    def test_short_lives_do_not_displace_the_first_one(self) -> None:
        began = []
        for _ in range(5):
            with self.member() as member:
                began.append(listed(self.data)[-1]['began'])
                wait_until(lambda: listed(self.data)[-1]['tape_bytes'], 'the first recorded bytes', PATIENCE)
                member.kill()
        self.assertEqual([one['began'] for one in listed(self.data)], [began[0], began[3], began[4]])
        for one in listed(self.data):
            self.assert_replays(one['recording'], 'none')


class TheMemberComesFirst(FlightTest):
    @slow
    def test_the_member_continues_when_the_recording_is_full(self) -> None:
        with self.member('--flight-recorder-bytes', '1048576') as member:
            self.assert_done('flight', 'save', self.data, '-o', self.scratch / 'saved')
            self.assertRegex(http(f'{member.client_url}/metrics'), r'\nlockstep_flight_recorder_free_bytes [1-9]')
            bench(member.client_port, 'put', 6000)
            wait_until(lambda: '\nlockstep_flight_recorder_free_bytes 0\n' in http(f'{member.client_url}/metrics'),
                       'a full recording', PATIENCE)
        self.assertEqual(sum('flight recorder has stopped' in line for line in member.lines), 1)
        self.assertLess(listed(self.data)[0]['tape_bytes'], 1_200_000)
        self.assert_replays(self.current, 'cut')
        self.assert_replays(self.scratch / 'saved', 'saved')

    @slow
    def test_the_member_continues_when_the_disk_of_the_recording_hangs(self) -> None:
        with self.member(is_planted=True) as member:
            (self.scratch / 'tape-hangs').touch()
            bench(member.client_port, 'put', 900, '--value-bytes', '100000')
            (self.scratch / 'tape-hangs').unlink()
        self.assertIn('too slow', self.assert_replays(self.current, 'cut')['message'])

    def test_it_starts_when_it_cannot_record_and_touches_nothing_of_others(self) -> None:
        foreign = self.scratch / 'releases/current/program'
        foreign.parent.mkdir(parents=True)
        foreign.write_text('not ours')
        with self.member('--flight-recorder-dir', str(self.scratch / 'releases')) as member:
            etcdctl(member.client_url, 'put', 'a', 'b')
        self.assertIn('cannot start the flight recorder', ''.join(member.lines))
        self.assertEqual(foreign.read_text(), 'not ours')


class BadInput(FlightTest):
    def test_what_is_wrong_with_a_recording_is_named(self) -> None:
        with self.member() as member:
            bench(member.client_port, 'put', 200)
        tape, head = (self.current / 'tape').read_bytes(), (self.current / 'head.json').read_bytes()
        middle = len(tape) // 2
        for name, content, code, words in (
                ('tape', tape[:middle] + bytes([tape[middle] ^ 1]) + tape[middle + 1:], 1, 'the recording is damaged after turn'),
                ('tape', tape[:middle], 1, 'is truncated'),
                ('head.json', head[:50], 2, 'is damaged or was modified'),
                ('head.json', head.replace(b'"format": 1', b'"format": 2'), 2, 'use the version that made it'),
                ('head.json', head.replace(b'"files": []', b'"files": [{"path": "../x", "size": 1}]'), 2, 'is damaged or was modified'),
                ('head.json', head.replace(b'"name": ', b'"heartbeat-interval": "90", "name": '), 1, 'A second replay ends the same way'),
                ('head.json', b'\xef\xbb\xbf' + head.replace(b'\n', b'\r\n'), 0, 'to the recorded end')):
            with self.subTest(words):
                copy = Path(shutil.copytree(self.current, self.scratch / 'copy', dirs_exist_ok=True))
                (copy / name).write_bytes(content)
                self.assertIn(words, self.assert_done('replay', copy, code=code))
        self.assertIn('exists', self.assert_done('flight', 'save', self.data, '-o', self.scratch, code=2))
        self.assertIn('--flight-recorder-bytes', self.assert_done('flight', 'export', self.scratch, '-o', self.scratch / 'x', code=2))
        self.assertIn('takes a number', self.assert_done('replay', self.current, '--until', 'soon', code=2))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[4:], verbosity=2)
