#!/usr/bin/python3
"""Embedded members in processes of their own, and a daemon whose main() goes on after serve().

usage: processes_test.py HOST SERVE_MAIN [TEST...]
"""
import os
import signal
import sys
import tempfile
import unittest
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from unittest import mock

from property_tests.process.embedded.hosts import TIMEOUT_SECONDS, Host, cluster_settings
from property_tests.support.founding import found
from property_tests.support.forms import IS_SHORT, slow
from property_tests.support.member import READY, ServerProcess, metric, wait_until

PROGRAM, SERVE_MAIN = sys.argv[1:3]
QUICK_ELECTIONS = {'heartbeat-interval': '30', 'election-timeout': '300'}


class ProcessesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_each_write_counts_once_while_three_processes_restart_their_members(self) -> None:
        hosts = [self.enterContext(Host(PROGRAM, settings | QUICK_ELECTIONS)) for settings in cluster_settings(self.folder, 3)]
        found(self.folder / 'm0')
        for number, host in enumerate(hosts):
            self.assertTrue(host.run(f'write {number}'))

        def resources(host: Host) -> list[int]:
            return [len(os.listdir(f'/proc/{host.process.pid}/{name}')) for name in ('fd', 'task')]

        wait_until(lambda: all('acknowledged' in host.output for host in hosts), 'the first writes')
        before = resources(hosts[0])
        for restart in range(6 if IS_SHORT else 100):
            self.assertTrue(hosts[restart % 3].run('restart'))
        # Connections and files of the store come and go, but 34 restarts would leak more than this margin.
        for count, first in zip(resources(hosts[0]), before):
            self.assertLess(count, first + 16)

        self.assertTrue(all(host.run('finish') for host in hosts) and hosts[0].run('feed'))
        executed = Counter(hosts[0].output['executed'])
        self.assertEqual([key for key, count in executed.items() if count > 1], [])
        self.assertEqual([key for host in hosts for key in host.output['acknowledged'] if key not in executed], [])
        self.assertEqual([host.output.get('error') for host in hosts], [None] * 3)
        self.assertEqual([host.end() for host in hosts], [0] * 3)

    def crash_request_and_timer(self, size: int) -> None:
        """A supervisor restarts each program, which then repeats its last command."""
        self.enterContext(mock.patch.dict(os.environ, EMBEDDED_HOST_TIMER='1'))
        settings = [one | QUICK_ELECTIONS for one in cluster_settings(self.folder, size)]
        hosts = [self.enterContext(Host(PROGRAM, one)) for one in settings]
        dead: list[Host] = []
        found(self.folder / 'm0')

        def supervise(command: str, is_done: Callable[[], object]) -> None:
            def restart_dead() -> object:
                for number, host in enumerate(hosts):
                    if host.process.poll() is None:
                        continue
                    self.assertEqual(host.process.returncode, -signal.SIGKILL)
                    dead.append(host)
                    hosts[number] = self.enterContext(Host(PROGRAM, settings[number]))
                    if number == size - 1:
                        hosts[number].send(f'write {len(dead)}')
                    if number == 0:
                        hosts[number].send(command)
                return is_done()
            hosts[0].send(command)
            wait_until(restart_dead, f'the recovery from `{command}`', TIMEOUT_SECONDS, interval=0.1, details=self.log)
            print(f'{size} members have recovered from `{command}`, after {len(dead)} deaths so far')

        def is_timer_parked() -> bool:
            series = 'lockstep_service_unfinished_work{kind="failed",name="timers"}'
            return all(metric(one['listen-client-urls'], series) for one in settings)

        self.assertTrue(hosts[-1].run('write first'))
        wait_until(lambda: 'acknowledged' in hosts[-1].output, 'the first writes')
        supervise('crash', lambda: 'refused' in hosts[0].output)
        self.assertIn('disabled for this request', hosts[0].output['refused'][0])
        supervise('fuse', is_timer_parked)

        self.assertTrue(hosts[-1].run('finish') and hosts[0].run('feed'))
        executed = Counter(hosts[0].output['executed'])
        self.assertEqual([key for host in dead + hosts for key in host.output.get('acknowledged', []) if executed[key] != 1], [])

    def test_a_request_and_a_timer_that_kill_the_only_program_are_not_run_again(self) -> None:
        self.crash_request_and_timer(1)

    @slow
    def test_three_programs_recover_from_a_request_and_a_timer_that_kill_them(self) -> None:
        self.crash_request_and_timer(3)

    def test_serve_returns_and_leaves_the_program_its_sqlite(self) -> None:
        [settings] = cluster_settings(self.folder, 1)
        flags = [f'--{name}={value}' for name, value in settings.items() if name != 'log-outputs']
        with ServerProcess([SERVE_MAIN, self.folder / 'own.db', *flags]) as daemon:
            daemon.wait_for_log()
            daemon.send_signal(signal.SIGINT)
            wait_until(lambda: daemon.output().count(READY) == 2, 'the second call of serve()', details=daemon.output)
            self.assertEqual(daemon.stop(), -signal.SIGTERM)
        self.assertEqual([line for line in daemon.output().splitlines() if not line.startswith('{')],
                         ['before: SQLite works', 'serve() has returned 130', 'after: SQLite works', 'serve() has returned 143',
                          'after: SQLite works', 'static objects are destroyed'])

    def test_serve_leaves_the_program_the_heap_limit_of_sqlite(self) -> None:
        [settings] = cluster_settings(self.folder, 1)
        flags = [f'--{name}={value}' for name, value in settings.items() if name != 'log-outputs']
        with ServerProcess([SERVE_MAIN, 'heap-limit', *flags]) as daemon:
            daemon.wait_for_log()
            daemon.stop()
        self.assertIn('the heap limit holds', daemon.output())

    def log(self) -> str:
        return (self.folder / 'm0.log').read_text(encoding='utf-8')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
