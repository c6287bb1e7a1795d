#!/usr/bin/python3
"""Streams, stale reads, outboxes and flags on real members, with lockstep::Client and curl.

usage: features_test.py FEATURESD FEATURES_CLIENT [TEST...]
"""
import json
import signal
import subprocess
import sys
import tempfile
import unittest

from property_tests.process.service.rig import ServiceCluster, run, wait_until
from property_tests.support.forms import slow

FEATURESD, CLIENT = sys.argv[1:3]


class FeaturesTest(unittest.TestCase):
    def start(self, size: int, *flags: str) -> ServiceCluster:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.cluster = ServiceCluster(FEATURESD, folder, size, flags=flags)
        self.addCleanup(self.cluster.__exit__)
        self.cluster.start_all()
        return self.cluster

    def put(self, name: str, key: str, value: str) -> None:
        self.assertNotIn('code', self.cluster.post(name, '/features.Rows/Put', {'key': key, 'value': value, 'owner': 'ann'}))

    @slow
    def test_the_client_resumes_a_stream_and_reads_without_a_quorum(self) -> None:
        cluster = self.start(3)
        leader = cluster.leader()
        first, second = (name for name in cluster.names if name != leader)
        endpoints = ','.join(cluster.client_url(name) for name in (leader, first, second))
        with subprocess.Popen([CLIENT, endpoints, 'feed', '3'], stdout=subprocess.PIPE, text=True) as feed:
            self.addCleanup(feed.kill)
            assert feed.stdout is not None
            self.put(first, 'a', 'one')
            self.assertEqual(feed.stdout.readline(), 'one\n')
            cluster.pause(leader)
            self.put(cluster.leader(first, second), 'a', 'two')
            self.put(second, 'a', 'three')
            self.assertEqual(feed.stdout.read(), 'two\nthree\n')
        cluster.kill(leader)
        cluster.kill(first)
        self.assertEqual(run(CLIENT, endpoints, 'stale', 'a').stdout, 'three\n')
        response = run(*cluster.curl(second, '/features.Rows/Get', {'key': 'a'}, 'Lockstep-Stale: true'), '-i').stdout
        self.assertRegex(response, r'(?is)lockstep-position: [0-9a-f]+-[0-9]+.*"three"')

    def test_a_json_stream_has_large_messages_in_order_and_ends_with_its_error(self) -> None:
        cluster = self.start(1)
        name = cluster.names[0]
        values = ['small', 'x' * 50_000, 'small again']
        for number, value in enumerate(values):
            self.put(name, f'k{number}', value)
        lines = run(*cluster.curl(name, '/features.Rows/Owned', {'owner': 'ann'})).stdout.splitlines()
        self.assertEqual([json.loads(line)['result']['value'] for line in lines], values)
        self.put(name, 'a', 'secret')
        self.assertEqual(cluster.post(name, '/features.Rows/Watch', {'key': 'a'})['error']['code'], 7)
        self.assertEqual(cluster.post(name, '/features.Rows/Watch', {'kee': 'a'})['code'], 3)

    def test_a_function_that_hangs_or_throws_stops_neither_the_member_nor_its_shutdown(self) -> None:
        cluster = self.start(1, '--send-timeout=1s', '--loud', '--sends-in-flight=1')
        name = cluster.names[0]
        for value in ('hang', 'throw'):
            cluster.post(name, '/features.Rows/Send', {'key': value, 'value': value})
        for value in ('hang', 'throw'):
            self.assertEqual(cluster.post(name, '/features.Rows/Await', {'key': value})['value'], 'attempt 2!')
        self.assertEqual(cluster.metric(name, 'lockstep_service_outbox_calls'), 1)
        cluster.processes[name].send_signal(signal.SIGTERM)
        self.assertEqual(cluster.processes[name].wait(timeout=60), -signal.SIGTERM)

    def test_flags_survive_a_renewal(self) -> None:
        cluster = self.start(1, '--loud', '--flight-recorder-bytes=4194304', '--flight-recorder-renew',
                             '--flight-recorder-renew-interval=1s', '--flight-recorder-renew-without-quorum')
        name = cluster.names[0]

        def has_renewed() -> bool:
            run(*cluster.curl(name, '/features.Rows/Put', {'key': 'a', 'value': 'x' * 100_000}))
            return bool(cluster.count_logged('restarting local member'))
        wait_until(has_renewed, 'a renewal')
        cluster.wait_until_serving(name)
        cluster.post(name, '/features.Rows/Send', {'key': 'b'})
        self.assertEqual(cluster.post(name, '/features.Rows/Await', {'key': 'b'})['value'], 'attempt 1!')

    def test_a_value_that_does_not_fit_its_variable_is_refused(self) -> None:
        for flag, error in (('--sends-in-flight=-1', 'out of range'), ('--sends-in-flight=0', 'an in_flight_max from 1 to 1000'),
                            ('--sends-in-flight=x', 'invalid value'), ('--send-timeout=1500ms', 'too precise'),
                            ('--send-timeout=0s', 'must be positive'), ('--loud=perhaps', 'invalid value')):
            done = run(FEATURESD, '--check', flag)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(error, done.stderr)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
