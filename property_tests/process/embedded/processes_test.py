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
from pathlib import Path

from property_tests.process.embedded.hosts import TIMEOUT_SECONDS, Host, cluster_settings
from property_tests.support.founding import found
from property_tests.support.forms import IS_SHORT
from property_tests.support.member import READY, ServerProcess, wait_until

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

    def test_a_handler_that_keeps_killing_the_program_is_not_run_again(self) -> None:
        [settings] = cluster_settings(self.folder, 1)
        with Host(PROGRAM, settings) as host:
            self.assertFalse(host.run('crash'))
        # docs/service/embedding.md says about five deaths. A member waits only 5 ms for the thread that writes its note, so a death on a
        # busy machine may not count.
        for _ in range(15):
            with Host(PROGRAM, settings) as host:
                wait_until(lambda: host.process.poll() is not None or 'lockstep crashes' in self.log(), 'a death or advice',
                           TIMEOUT_SECONDS, details=self.log)
                if host.process.poll() is None:
                    self.assertIn('the previous process was killed while a handler was running', self.log())
                    self.assertEqual(host.end(), 0)
                    return
                self.assertEqual(host.process.returncode, -signal.SIGKILL)
        self.fail('the member still runs the handler')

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
