#!/usr/bin/python3
"""Real members restart themselves to renew their flight recordings.

usage: renewal_test.py LOCKSTEPD LOCKSTEP TROUBLES-LIBRARY
"""
import contextlib
import json
import os
import shutil
import signal
import socket
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from property_tests.process.flight.rig import (LOCKSTEPD, PATIENCE, RENEWS, TROUBLES, Cluster, FlightTest, Member, bench, crash, etcdctl,
                                               http, leader_of, listed, renewals, wait_for)
from property_tests.support.certificates import Authority
from property_tests.support.etcdctl import start_watch
from property_tests.support.forms import slow
from property_tests.support.member import free_port, metric, wait_until

ALONE = [*RENEWS, '--flight-recorder-renew-without-quorum']
SMALL = '--flight-recorder-bytes=4MiB'
FREE_BYTES = 'lockstep_flight_recorder_free_bytes'


def send(url: str, size: int) -> None:
    """Fills only this member's recording, and nothing else."""
    assert 'header' in http(url + '/v3/kv/range', '{"key":"YQ==","serializable":true}' + ' ' * size)


def renew(url: str) -> None:
    """Every request must succeed, on a connection of its own."""
    before = renewals(url)
    while renewals(url) == before:
        send(url, 100_000)


def fill(url: str) -> None:
    while metric(url, FREE_BYTES) > 0:
        send(url, 500_000)


def own_bytes(data: Path) -> int:
    """What the recordings add to the member's files. A file that moves during the walk may be missed, but never counts wrongly."""
    links: dict[int, list[os.stat_result]] = {}
    for folder, _, names in os.walk(data / 'flight'):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                status = os.stat(Path(folder, name))
                links.setdefault(status.st_ino, []).append(status)
    return sum(found[0].st_size for found in links.values() if len(found) >= found[0].st_nlink)


class OneMember(FlightTest):
    def test_the_process_keeps_its_build_settings_name_and_sockets(self) -> None:
        program, config, unix = self.scratch / 'lockstepd', self.scratch / 'config.yml', self.scratch / 'clients.sock'
        shutil.copy(LOCKSTEPD, program)
        member = Member(str(program), str(self.data), ['--config-file', str(config)], ['env', f'NOTIFY_SOCKET={self.scratch}/notify'])
        config.write_text(json.dumps({
            'data-dir': str(self.data), 'listen-client-urls': [member.client_url, f'unix://{unix}'],
            'advertise-client-urls': member.client_url, 'listen-peer-urls': f'http://127.0.0.1:{member.peer_port}',
            'flight-recorder-bytes': '4MiB', 'flight-recorder-renew': True, 'flight-recorder-renew-interval': '0s',
            'flight-recorder-renew-without-quorum': True}))
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as supervisor:
            supervisor.bind(f'{self.scratch}/notify')
            with member, start_watch(member.client_url, '--rev=1', 'a') as events:
                program.unlink()
                shutil.copy('/bin/false', program)
                config.write_text('not: [valid')
                inode = unix.stat().st_ino
                for value in 'xyz':
                    renew(member.client_url)
                    etcdctl(member.client_url, 'put', 'a', value)
                    self.assertEqual(events.take(3), ['PUT', 'a', value])
                assert member.process is not None
                self.assertEqual(Path(f'/proc/{member.process.pid}/comm').read_text(), 'lockstepd\n')
                self.assertEqual(unix.stat().st_ino, inode)
                self.assertIn('name="LeaseCheckpoint",stage="ALPHA"} 1', http(member.client_url + '/metrics'))
                wait_until(lambda: supervisor.recv(100) == b'READY=1', 'READY=1', PATIENCE)
                self.assertRaises(BlockingIOError, supervisor.recv, 100)
        self.assertNotIn('within the process', ''.join(member.lines))
        self.assertFalse(unix.exists())

    def test_signals_during_a_renewal_have_their_usual_effect(self) -> None:
        with self.member(SMALL, *ALONE) as member, ThreadPoolExecutor() as threads:
            renewed = threads.submit(renew, member.client_url)
            while not renewed.done():
                member.process.send_signal(signal.SIGUSR2)
            renewed.result()
            with socket.create_connection(('127.0.0.1', member.client_port)):  # it delays the drain
                count = len(member.lines)
                threads.submit(renew, member.client_url)
                wait_until(lambda: "with the cluster's permission" in ''.join(member.lines[count:]), 'the permission to restart', PATIENCE)
                self.assertEqual(member.stop(), -signal.SIGTERM)

    def test_it_serves_without_a_recording_while_it_may_not_renew(self) -> None:
        for flags, reason in ((RENEWS, 'not a quorum'), ([*ALONE, '--flight-recorder-renew-interval=1h'], 'renew-interval has passed')):
            with self.subTest(reason), self.member(SMALL, *flags) as member:
                fill(member.client_url)
                wait_until(lambda: reason in ''.join(member.lines), 'the reason in the log', PATIENCE)  # noqa: B023
                etcdctl(member.client_url, 'put', 'a', 'b')
                self.assertEqual(renewals(member.client_url), 0)

    @slow
    def test_it_waits_while_it_could_not_start_again(self) -> None:
        certificate, key = Authority(str(self.scratch)).issue('server')
        member = self.member(SMALL, *ALONE, '--cert-file', certificate, '--key-file', key)
        member.flags += ['--listen-client-urls', f'{member.client_url},https://127.0.0.1:{free_port()}']
        with member:
            moved = Path(key).rename(self.scratch / 'moved')
            fill(member.client_url)
            wait_until(lambda: any('cannot renew' in line and key in line for line in member.lines), 'the warning', PATIENCE)
            moved.rename(key)
            wait_until(lambda: renewals(member.client_url) == 1, 'the renewal', PATIENCE)

    def test_it_renews_only_on_the_files_that_it_uses(self) -> None:
        wal, away = self.scratch / 'wal', self.scratch / 'away'

        def replace(directory: Path) -> None:
            directory.rename(away)
            directory.mkdir()

        cases = [('data directory that this member uses', lambda: replace(self.data)),
                 ('WAL directory that this member uses', lambda: replace(wal)),
                 ('db was deleted', lambda: (self.data / 'store-1/db').unlink())]
        for reason, change in cases:
            with self.subTest(reason), self.member(SMALL, *ALONE, '--wal-dir', str(wal)) as member:
                etcdctl(member.client_url, 'put', 'a', 'acknowledged')
                change()
                fill(member.client_url)
                wait_until(lambda: any('cannot renew' in line and reason in line for line in member.lines), reason, PATIENCE)  # noqa: B023
                self.assertIn('acknowledged', etcdctl(member.client_url, 'get', 'a'))
                self.assertEqual(renewals(member.client_url), 0)
            for directory in (self.data, wal, away):
                shutil.rmtree(directory, ignore_errors=True)

    def test_it_restarts_within_the_process_if_a_library_has_changed(self) -> None:
        library = Path(shutil.copy(TROUBLES, self.scratch / 'library.so'))
        prefix = ['env', f'LD_PRELOAD={library}', f'LOCKSTEP_TROUBLES={self.scratch}']
        with Member(LOCKSTEPD, str(self.data), [SMALL, *ALONE], prefix) as member:
            library.unlink()
            renew(member.client_url)
            etcdctl(member.client_url, 'put', 'a', 'b')
        self.assertIn(f'restarting within the process: the library {library}', ''.join(member.lines))


class LateCrash(FlightTest):
    def test_a_crash_after_twenty_times_the_limit_replays_from_an_export(self) -> None:
        limit, most, sent = 128 << 20, 0, 0
        with self.member(f'--flight-recorder-bytes={limit}', *ALONE, is_planted=True) as member:
            while sent < 20 * limit:
                self.assertIn('header', http(member.client_url + '/v3/kv/put', '{"key":"YQ==","value":"Yg=="}' + ' ' * 1_500_000))
                sent += 1_500_000
                most = max(most, own_bytes(self.data))
            renew(member.client_url)
            print(f'{renewals(member.client_url)} renewals; the recordings took at most {most / limit:.0%} of the limit', file=sys.stderr)
            crash(member, '/planted/in-a-job')
        self.assertLess(most, limit)
        line = self.assert_replays(self.current, 'crashed', is_planted=True)['message']
        # Each recording holds up to 35 MiB of the member's files. So this one fits beside that of the crash, but not always beside a third.
        self.assert_replays(listed(self.data)[-2]['recording'], 'renewed')
        with self.member(f'--flight-recorder-bytes={limit}', *ALONE) as member:
            bench(member.client_port, 'put', 1000)
            crashed = listed(self.data)[-2]['recording']
            for _ in range(2):
                etcdctl(member.client_url, 'defrag')
                renew(member.client_url)
            self.assert_done('flight', 'export', crashed, '-o', self.scratch / 'export', is_planted=True)
        shutil.rmtree(self.data)
        self.assertEqual(self.assert_replays(self.scratch / 'export', 'crashed', is_planted=True)['message'], line)


class ThreeMembers(FlightTest):
    @slow
    def test_the_leader_renews_only_when_all_others_are_back(self) -> None:
        with Cluster(LOCKSTEPD, str(self.scratch), 3, flags=[SMALL, *RENEWS]) as cluster:
            wait_for(cluster)
            cluster.wait_until_ready(timeout=PATIENCE)
            leader = leader_of(cluster)
            url = cluster.client_url(leader)
            cluster.kill(next(name for name in cluster.names if name != leader))
            fill(url)
            wait_until(lambda: cluster.count_logged('waiting for permission to restart'), 'the request to restart', PATIENCE)
            etcdctl(url, f'--command-timeout={PATIENCE}s', 'put', 'a', 'b')
            self.assertEqual(renewals(url), 0)
            # The member checks again what may have changed during the wait.
            moved = (self.scratch / leader).rename(self.scratch / 'moved')
            wait_until(lambda: cluster.count_logged('cannot renew'), 'the next check', PATIENCE)
            cluster.heal()
            cluster.wait_until_ready(timeout=PATIENCE)
            cluster.wait_for_log('cannot renew')
            self.assertEqual(renewals(url), 0)
            moved.rename(self.scratch / leader)
            wait_until(lambda: renewals(url) == 1, 'the renewal', PATIENCE)
            self.assertGreater(metric(url, FREE_BYTES), 0)
            self.assertEqual(cluster.dead(), [])


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[4:], verbosity=2)
