#!/usr/bin/python3
"""Checks that Debian's Prometheus evaluates the alerts, and that a member exports every metric that the alerts and the dashboard use.

usage: monitoring_test.py LOCKSTEPD PROMETHEUS   (promtool must be in the same directory)
"""
import json
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

from property_tests.support.member import Member, ServerProcess, free_port, retry

HERE = Path(__file__).resolve().parent

LOCKSTEPD, PROMETHEUS = sys.argv[1:3]
PROMTOOL = Path(PROMETHEUS).with_name('promtool')
ALERTS = HERE / 'monitoring/alerts.yml'
DASHBOARD = HERE / 'monitoring/dashboard.json'
METRIC = re.compile(r'\b(?:etcd|grpc|process|lockstep)_[a-z_]+\b(?!\()')
LABELS = {'grpc_method', 'grpc_code', 'grpc_service'}
TIMEOUT_SECONDS = 60


def expressions() -> list[str]:
    alerts = re.findall(r'expr: (?:>-\n)?((?:.|\n)*?)\n {8}\w', ALERTS.read_text(encoding='utf-8'))
    panels = json.loads(DASHBOARD.read_text(encoding='utf-8'))['panels']
    return alerts + [target['expr'] for panel in panels for target in panel['targets']]


def read(url: str) -> str:
    with urllib.request.urlopen(url, timeout=TIMEOUT_SECONDS) as answer:
        text = answer.read().decode()
    assert isinstance(text, str)
    return text


class MonitoringTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.member = self.enterContext(Member(LOCKSTEPD, str(self.folder / 'data')))

    def test_a_member_has_every_metric(self) -> None:
        request = urllib.request.Request(self.member.client_url + '/v3/kv/put', b'{"key": "YQ=="}')
        urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS).close()
        known = set(re.findall(r'^# TYPE (\S+)', read(self.member.client_url + '/metrics'), re.MULTILINE))
        # A member exports these only once they have a value.
        known |= {'etcd_debugging_server_alarms', 'etcd_network_peer_round_trip_time_seconds', 'lockstep_service_unfinished_work',
                  'lockstep_service_idempotency_keys', 'lockstep_service_idempotency_keys_max',
                  'lockstep_service_disabled_method', 'lockstep_key_memory_bytes', 'lockstep_key_memory_max_bytes'}
        asked = {name.removesuffix('_bucket') for text in expressions() for name in METRIC.findall(text)} - LABELS
        self.assertGreater(len(asked), 12)
        self.assertEqual(asked - known, set())

    def test_prometheus_evaluates_the_alerts(self) -> None:
        subprocess.run([PROMTOOL, 'check', 'rules', ALERTS], stdout=subprocess.DEVNULL, check=True)
        port = free_port()
        settings = self.folder / 'prometheus.yml'
        settings.write_text(json.dumps({
            'global': {'scrape_interval': '1s', 'evaluation_interval': '1s'}, 'rule_files': [str(ALERTS)],
            'scrape_configs': [{'job_name': 'lockstep', 'static_configs': [{'targets': [f'127.0.0.1:{self.member.client_port}']}]}],
        }), encoding='utf-8')
        self.enterContext(ServerProcess([PROMETHEUS, f'--config.file={settings}', f'--storage.tsdb.path={self.folder}/prometheus',
                                         f'--web.listen-address=127.0.0.1:{port}']))

        def check_rules() -> None:
            groups = json.loads(read(f'http://127.0.0.1:{port}/api/v1/rules'))['data']['groups']
            self.assertEqual({rule['health'] for group in groups for rule in group['rules']}, {'ok'})

        retry(lambda: read(f'http://127.0.0.1:{port}/-/ready'), 'Prometheus to start', OSError)
        retry(check_rules, 'Prometheus to evaluate the rules')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
