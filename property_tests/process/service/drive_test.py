#!/usr/bin/python3
"""The commands `drive`, `check` and `stage` of a service's simulator, on the job queue.

usage: drive_test.py QUEUED JOBS_SIM PLANTED_SIM QUEUED_VERSION_2 SIMULATOR_OF_VERSION_2 LOCKSTEP [TEST...]
"""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

import grpc

from property_tests import ROOT
from property_tests.support.certificates import Authority
from property_tests.support.cluster import Cluster
from property_tests.support.member import environment, metric, wait_until

QUEUED, JOBS_SIM, PLANTED_SIM, QUEUED_2, QUEUE_2_SIM, LOCKSTEP = sys.argv[1:7]
GOLDEN = ROOT / 'traces/formats/service-history-v1.jsonl'
Line = dict[str, Any]


def lines_of(path: Path) -> list[Line]:
    return [json.loads(line) for line in path.read_text(encoding='utf-8').splitlines()]


def result_of(lines: list[Line], call: Line) -> Line:
    return next((line for line in lines[lines.index(call) + 1:] if line.get('client') == call['client']), {})


def answered(lines: list[Line], method: str) -> list[tuple[Line, Line]]:
    """The successful calls of a method, each with its result."""
    pairs = [(line, result_of(lines, line)) for line in lines if line.get('call') == method]
    return [pair for pair in pairs if 'response' in pair[1]]


class Fixture(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder, True)
        self.history = self.folder / 'history.jsonl'

    def expect(self, code: int, *command: str | Path, **variables: str) -> str:
        done = subprocess.run(command, capture_output=True, text=True, timeout=200, check=False, env=environment(**variables))
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stderr if code == 2 else done.stdout

    def start(self, size: int, *flags: str, program: str = QUEUED, scheme: str = 'http') -> Cluster:
        timing = ['--heartbeat-interval=50', '--election-timeout=500']
        cluster = Cluster(program, tempfile.mkdtemp(dir=self.folder), size, flags=[*timing, *flags], schemes=(scheme, 'http'))
        self.addCleanup(cluster.__exit__)
        cluster.__enter__()
        return cluster


class CheckTest(Fixture):
    def setUp(self) -> None:
        super().setUp()
        self.lines = lines_of(GOLDEN)

    def check(self, code: int, *flags: str) -> str:
        self.history.write_text(''.join(json.dumps(line) + '\n' for line in self.lines), encoding='utf-8')
        return self.expect(code, JOBS_SIM, 'check', self.history, *flags)

    def assert_violation(self, oracle: str, text: str) -> None:
        result = json.loads(self.check(1, '--json'))
        self.assertEqual(result['oracle'], oracle, result['message'])
        self.assertIn(text, result['message'])

    def test_a_history_of_the_first_release_passes(self) -> None:
        result = json.loads(self.expect(0, JOBS_SIM, 'check', GOLDEN, '--json'))
        self.assertEqual(result['calls']['Put']['succeeded'], len(answered(self.lines, 'Put')))
        self.assertEqual(result['entries'], sum('entry' in line for line in self.lines))

    def test_an_altered_response(self) -> None:
        answered(self.lines, 'Put')[0][1]['response'] = 'id: 999'
        self.assert_violation('linearizability', 'differs from the one that the log gives ({id: 999} instead of')

    def test_a_stale_read(self) -> None:
        reads = answered(self.lines, 'Size')
        stale = reads[0][1]['response']
        next(result for _, result in reversed(reads) if result['response'] != stale)['response'] = stale
        self.assert_violation('linearizability', 'at no moment during the read')

    def test_a_response_from_before_its_write_was_called(self) -> None:
        take, job = answered(self.lines, 'Take')[-1]
        for line in (job, take):
            self.lines.remove(line)
            self.lines.insert(1, line | {'at': 0, 'client': 99})
        self.assert_violation('linearizability', 'that no client had called by then')

    def test_a_write_that_is_executed_twice(self) -> None:
        """The copy has the next sequence number of its session, which precedes the method's name."""
        entry = [line for line in self.lines if line.get('comment', '').startswith('Put')][-1]
        record = bytearray.fromhex(entry['record'])
        record[record.index(b'\x03Put') - 1] += 1
        self.lines.insert(self.lines.index(entry) + 1, entry | {'record': record.hex()})
        for index, line in enumerate(line for line in self.lines if 'entry' in line):
            line['entry'] = index + 1
        self.assert_violation('retries', 'more often than clients called it')

    def test_members_whose_clocks_run_fast(self) -> None:
        for line in self.lines[1:-1]:
            line['at'] //= 10
        self.assert_violation('timers', 'fired early')

    def test_a_planted_bug_differs_from_the_model_and_from_the_members(self) -> None:
        bug = 'one-timer'
        self.assertIn('FAILED, model', self.expect(1, PLANTED_SIM, 'check', GOLDEN, LOCKSTEP_BUG=bug))
        self.assertIn('FAILED, linearizability', self.expect(1, PLANTED_SIM, 'check', GOLDEN, LOCKSTEP_BUG=bug, LOCKSTEP_CHECKS='none'))

    def test_a_file_that_an_editor_saved_again(self) -> None:
        self.history.write_bytes(b'\xef\xbb\xbf' + GOLDEN.read_bytes().replace(b'\n', b'\r\n') + b'\r\n')
        self.assertEqual(self.expect(0, JOBS_SIM, 'check', self.history), self.expect(0, JOBS_SIM, 'check', GOLDEN))

    def test_wrong_files(self) -> None:
        whole = GOLDEN.read_bytes()
        for content, error in [
            (b'', 'is empty'),
            (whole[:-3], 'may be truncated'),
            (whole[:whole.rindex(b'{"end"')], 'has no last line'),
            (whole + whole, 'text after the end'),
            (whole.decode().encode('utf-16'), 'not UTF-8'),
            ((ROOT / 'traces/formats/history-v1.txt').read_bytes(), "line 1: this is not a service's history"),
            (whole.replace(b'service history 1', b'service history 2'), 'the format is `service history 2`'),
            (whole.replace(b'"jobs.Queue"', b'"bank.Bank"'), 'a history of bank.Bank'),
            (whole.replace(b'"entry":2,', b'"entry":3,'), 'entry 2 must come next'),
            (whole.replace(b'"call":"Put"', b'"call":"Pot"'), 'has no method Pot'),
            (whole.replace(b'"response":"id', b'"response":"di'), 'in protobuf text'),
            (whole.replace(b'"record":"', b'"record":"x'), 'hexadecimal'),
            (whole.replace(b'"at":', b'"at":-'), '"at" must be a whole number'),
        ]:
            with self.subTest(error):
                self.history.write_bytes(content)
                self.assertIn(error, self.expect(2, JOBS_SIM, 'check', self.history))
        self.assertIn('No such file', self.expect(2, JOBS_SIM, 'check', self.folder / 'missing'))
        self.assertIn('Is a directory', self.expect(2, JOBS_SIM, 'check', self.folder))

    def test_wrong_command_lines(self) -> None:
        self.assertIn('--endpoints', self.expect(2, JOBS_SIM, 'drive', '-o', self.history))
        self.assertIn('an endpoint must be', self.expect(2, JOBS_SIM, 'drive', '--endpoints', 'a', '-o', self.history))
        for flag in ('--seconds=nan', '--seconds=', '--clients=0', '--rate=-1', '--seed=x'):
            self.assertIn(flag.split('=')[0] + ' takes', self.expect(2, JOBS_SIM, 'drive', flag))


class DriveTest(Fixture):
    def drive(self, code: int, endpoints: str, *flags: str, program: str = JOBS_SIM, **variables: str) -> str:
        return self.expect(code, program, 'drive', '--endpoints', endpoints, '-o', self.history, '--seconds=0.2', *flags, **variables)

    def wait_for_responses(self, driver: subprocess.Popen[str]) -> None:
        def count() -> int:
            self.assertIsNone(driver.poll())
            return self.history.read_bytes().count(b'"response"') if self.history.exists() else 0
        wanted = count() + 200
        wait_until(lambda: count() >= wanted, 'responses')

    def test_the_leader_is_killed_and_restarted(self) -> None:
        cluster = self.start(3, '--enable-log-api')
        command = [JOBS_SIM, 'drive', '--endpoints', cluster.admin_endpoints, '-o', str(self.history), '--seconds=600', '--rate=1000',
                   '--json']
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as driver:
            try:
                self.wait_for_responses(driver)
                leader = max((metric(cluster.client_url(name), 'etcd_server_is_leader'), name) for name in cluster.names)[1]
                cluster.kill(leader)
                self.wait_for_responses(driver)
                cluster.start(leader)
                wait_until(lambda: metric(cluster.client_url(leader), 'etcd_server_has_leader'), 'the member to return')
                self.wait_for_responses(driver)
            finally:
                driver.send_signal(signal.SIGINT)
            output = driver.communicate()[0]
        self.assertEqual(driver.returncode, 0, output)
        self.assertGreater(json.loads(output)['terms'], 1)
        self.assertEqual(self.expect(0, JOBS_SIM, 'check', self.history, '--json'), output)
        self.assertLessEqual({tuple(line) for line in lines_of(self.history)}, {tuple(line) for line in lines_of(GOLDEN)})

        # Another run begins with the jobs and timers of the first, and the log survives a restart of all members.
        for name in cluster.names:
            cluster.kill(name)
        cluster.heal()
        second_output = self.drive(0, cluster.admin_endpoints, '--json')
        self.assertGreaterEqual(json.loads(second_output)['earlier_entries'], json.loads(output)['entries'])

    def test_a_failed_check_of_an_action_is_part_of_the_history(self) -> None:
        output = self.drive(1, self.start(1, '--enable-log-api').admin_endpoints, '--seconds=600', program=QUEUE_2_SIM)
        self.assertIn('FAILED, actions: the action "put" found that "the ID is zero" does not hold', output)
        self.assertEqual(self.expect(1, QUEUE_2_SIM, 'check', self.history), output)

    def test_only_administrators_read_the_log(self) -> None:
        authority = Authority(str(self.folder / 'pki'))
        certificate, key = authority.issue('server')
        cluster = self.start(1, '--enable-log-api', f'--cert-file={certificate}', f'--key-file={key}', '--client-cert-auth',
                             f'--trusted-ca-file={authority.path("crt")}', '--admin-names=admin', scheme='https')
        for user, code, text in (('worker', 2, '--admin-names'), ('admin', 0, 'passes all checks')):
            certificate, key = authority.issue(user)
            self.assertIn(text, self.drive(code, cluster.endpoints, '--cacert', authority.path('crt'), '--cert', certificate, '--key', key))
        self.assertEqual(lines_of(self.history)[0]['caller'], 'admin')

    def test_clusters_that_cannot_be_checked(self) -> None:
        closed, cluster, newer = self.start(1), self.start(1, '--enable-log-api'), self.start(1, '--enable-log-api', program=QUEUED_2)
        self.assertIn('with --enable-log-api', self.drive(2, closed.admin_endpoints))
        self.assertIn('runs jobs.Queue', self.drive(2, cluster.admin_endpoints, program=PLANTED_SIM, LOCKSTEP_BUG='bank-none'))
        self.assertIn('ran version 2', self.drive(2, newer.admin_endpoints))
        self.assertFalse(self.history.exists())
        self.assertIn('different clusters', self.drive(2, f'{cluster.admin_endpoints},{newer.admin_endpoints}'))
        self.assertIn('cannot be written', self.drive(2, cluster.admin_endpoints, '-o', str(self.folder)))

        # A restored member has no log from before its backup.
        cluster.kill('m0')
        directory, url = os.path.join(cluster.directory, 'm0'), cluster.peer_url('m0')
        shutil.rmtree(directory)
        self.expect(0, LOCKSTEP, 'snapshot', 'restore', ROOT / 'traces/formats/service-backup-v1.bin', '--name=m0', '--data-dir', directory,
                    f'--initial-cluster=m0={url}', '--initial-advertise-peer-urls', url)
        cluster.start('m0')
        self.assertIn('start a new cluster', self.drive(2, cluster.admin_endpoints))


class StageTest(Fixture):
    def test_a_recorded_crash_is_staged_and_shrunk(self) -> None:
        cluster = self.start(3, '--flight-recorder-bytes=64MiB', program=QUEUED_2)
        wait_until(lambda: metric(cluster.client_url('m0'), 'lockstep_service_version') == 2, 'the cluster to be ready')
        with grpc.insecure_channel(f'127.0.0.1:{cluster.client_ports["m0"]}', [('grpc.enable_http_proxy', 0)]) as channel:
            for method, request in (('Put', b'\x0a\x03a\n"'), ('Peek', b''), ('Size', b''), ('Take', b'')):
                channel.unary_unary('/jobs.Queue/' + method)(request, timeout=60, wait_for_ready=True)
            for method in ('Missing', 'Peek'):
                self.assertRaises(grpc.RpcError, channel.unary_unary('/jobs.Queue/' + method), b'', timeout=60)
        self.assertEqual(cluster.processes['m0'].wait(60), -signal.SIGABRT)

        recording, trace, smaller = os.path.join(cluster.directory, 'm0'), self.folder / 'trace', self.folder / 'smaller'
        output = self.expect(0, QUEUE_2_SIM, 'stage', recording, '-o', trace, '--seeds=3')
        self.assertIn('staged: members 3, requests 5', output)
        self.assertIn('left out: Missing 1', output)
        self.assertIn(json.dumps(r'body: "a\n\""')[1:], trace.read_text(encoding='utf-8'))
        self.expect(0, QUEUE_2_SIM, 'shrink', trace, '-o', smaller)
        self.assertRegex(smaller.read_text(encoding='utf-8'), r'Peek \d+ms')
        self.assertNotRegex(smaller.read_text(encoding='utf-8'), r'(Put|Size|Take) \d+ms')
        self.assertIn('this program does not have that code',
                      self.expect(2, PLANTED_SIM, 'stage', recording, '-o', trace, LOCKSTEP_BUG='bank-none'))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[7:])
