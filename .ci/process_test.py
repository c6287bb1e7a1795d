#!/usr/bin/python3
"""Tests of process.py."""
import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

import process


class Processes(unittest.TestCase):
    """Real ones, started here."""

    def setUp(self) -> None:
        self.log = Path(self.enterContext(tempfile.TemporaryDirectory())) / 'log'

    def test_the_exit_code_and_the_output_are_kept(self) -> None:
        self.assertEqual(process.run(['sh', '-c', 'echo "$A"; exit 3'], self.log, environment={'A': 'b'}), 3)
        self.assertEqual(self.log.read_text(encoding='utf-8'), 'b\n')

    def test_a_stopped_program_may_shut_down_gracefully(self) -> None:
        # SIGTERM waits until the program is ready for it, so its time may be over from the start.
        blocked = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        self.addCleanup(signal.pthread_sigmask, signal.SIG_SETMASK, blocked)
        with self.assertRaises(process.Stopped):
            process.run([sys.executable, '-c', 'import signal, sys, time\n'
                         'signal.signal(signal.SIGTERM, lambda *_: sys.exit(print("good night")))\n'
                         'signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGTERM])\n'
                         'time.sleep(60)'], self.log, until=time.monotonic())
        self.assertEqual(self.log.read_text(encoding='utf-8'), 'good night\n')

    def test_nothing_is_left_running(self) -> None:
        # It has lost its parent, has a session of its own as the tests of `meson test` have, and is deaf to SIGTERM.
        orphan = """(setsid sh -c 'trap "" TERM; echo $$; exec sleep 60' &); until [ -s "$LOG" ]; do sleep 0.01; done; """
        process.run(['sh', '-c', orphan + 'exit 0'], self.log, environment={'LOG': str(self.log)})
        pid = int(self.log.read_text(encoding='utf-8'))
        self.assertRaises(ProcessLookupError, os.kill, pid, 0)
        with self.assertRaises(process.Stopped):
            process.run(['sh', '-c', orphan + 'exec sleep 60'], self.log, time.monotonic() + 0.5, {'LOG': str(self.log)})
        self.assertEqual(process.descendants(os.getpid()), [])


class ProgressInAFile(unittest.TestCase):
    """The command prints one line, and stays silent until that has been shown twice."""

    def setUp(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.log = folder / 'build.log'
        self.shown = folder / 'shown'
        self.output = self.enterContext(open(self.shown, 'w', encoding='utf-8'))
        script = 'echo "[1/2] compiling"; until [ "$(grep -c compiling "$0")" -ge 2 ]; do sleep 0.05; done; exit 3'
        self.command = ['sh', '-c', script, str(self.shown)]

    def test_of_a_stage(self) -> None:
        with mock.patch.object(process, 'PROGRESS_SECONDS', 0.1), contextlib.redirect_stdout(self.output):
            self.assertEqual(process.run(self.command, self.log), 3)
        self.assertRegex(self.shown.read_text(encoding='utf-8'), r'  build, \d+ s: \[1/2\] compiling\n')

    def test_of_the_set_up(self) -> None:
        script = 'root=.; . "$0"; progress_seconds=1; quietly "$@"'
        command = ['bash', '-euo', 'pipefail', '-c', script, str(Path(__file__).with_name('prepare.sh')), str(self.log), *self.command]
        self.assertEqual(subprocess.run(command, stdout=self.output, check=False).returncode, 3)
        self.assertRegex(self.shown.read_text(encoding='utf-8'), r'  \d+ s: \[1/2\] compiling\n')


if __name__ == '__main__':
    unittest.main()
