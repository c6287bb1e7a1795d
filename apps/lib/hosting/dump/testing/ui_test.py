#!/usr/bin/python3
"""Tests a service's /ui in a real browser: what it reports, and that rows are never rendered as HTML.

usage: ui_test.py KINDSD

With SCREENSHOTS=DIRECTORY it saves a picture of each page that it has tested.
"""
import contextlib
import json
import os
import select
import socket
import socketserver
import sys
import tempfile
import threading
import unittest
from collections.abc import Iterator
from unittest import mock

from property_tests.process.service.rig import ServiceCluster, wait_until
from property_tests.support import chromium
from property_tests.support.member import free_port

KINDSD = sys.argv[1]
HTML = '</td></table><script>window.taken = 1</script><img src=x onerror="window.taken = 1"><b>&amp;'


@contextlib.contextmanager
def forwarded(path: str) -> Iterator[str]:
    """Forwards a local port to a Unix socket, as `ssh -L` does, and yields its URL."""
    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with socket.socket(socket.AF_UNIX) as member, contextlib.suppress(OSError):
                member.connect(path)
                other = {member: self.request, self.request: member}
                while data := (source := select.select(list(other), [], [])[0][0]).recv(65536):
                    other[source].sendall(data)

    with socketserver.ThreadingTCPServer(('127.0.0.1', 0), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f'http://127.0.0.1:{server.server_address[1]}'
        finally:
            server.shutdown()


class UiTest(unittest.TestCase):
    def start(self, size: int, *flags: str) -> None:
        self.cluster = self.enterContext(ServiceCluster(KINDSD, self.enterContext(tempfile.TemporaryDirectory()), size, flags=flags))
        for name in self.cluster.names:
            self.cluster.wait_until_serving(name)
        wait_until(lambda: self.cluster.metric('m0', 'lockstep_service_version') == 3, 'the version')

    def open(self, url: str = '') -> None:
        self.page = self.enterContext(chromium.Chromium()).open((url or self.cluster.client_url('m0')) + '/ui', width=1200, height=1900)
        self.wait_for('verdict', 'e')

    def call(self, method: str, **row: object) -> None:
        self.cluster.post('m0', '/features.Rows/' + method, row)

    def text(self, element: str) -> str:
        return str(self.page.run(f'byId("{element}").innerText'))

    def wait_for(self, element: str, text: str) -> None:
        wait_until(lambda: text in self.text(element), text, interval=0.1, details=lambda: self.page.run('document.body.innerText'))

    def cells(self, table: str) -> list[list[str]]:
        return list(self.page.run(f'Array.from(byId("{table}").rows, (row) => Array.from(row.cells, (cell) => cell.textContent))'))

    def select(self, table: str) -> None:
        self.page.run(f'Array.from(document.querySelectorAll("#tables button")).find((one) => one.textContent === "{table}").click()')

    def submit(self, form: str, text: str) -> None:
        self.page.run(f'byId("{form}").elements[0].value = {json.dumps(text)}; byId("{form}").requestSubmit()')

    def save(self, name: str) -> None:
        if directory := os.environ.get('SCREENSHOTS'):
            self.page.screenshot(os.path.join(directory, name + '.png'))

    def test_it_shows_methods_tables_and_rows_and_html_stays_text(self) -> None:
        self.start(1, '--enable-ui-rows')
        self.call('Put', key=HTML, value=HTML, owner=HTML, name=HTML)
        self.call('Put', key='a', value='fail')
        self.call('Put', key='big', value='x' * 10_000)
        self.call('Load', key='k', count=70)
        self.open(self.enterContext(forwarded(self.cluster.admin_endpoint('m0') + '/admin.sock')))
        self.assertEqual(self.page.run('document.title'), 'Healthy: 1 member available')
        self.call('Send', key=HTML)  # Its delivery always fails.
        self.wait_for('verdict', 'The outbox sends')
        put = self.cells('methods')[0]
        self.assertEqual((put[0], put[1], put[6], put[9]), ('Put', 'write', '3', '1 Aborted'))
        self.assertRegex(' '.join(put[7:9]), r'\d (µs|ms|s) ≤ [\d.]+ m?s')
        self.call('Get', key='k1')
        wait_until(lambda: self.cells('methods')[6][2] not in ('–', '0'), 'the rate of Get', interval=0.1)
        for line in ('alarms\ttimers\t1\t1 timer set', 'purges\ttasks\t0\t0 tasks running', 'sends\toutbox\t1\t1 request pending'):
            self.assertIn(line, self.text('tables'))

        for table, prefix in (('by_name', HTML), ('sends', ''), ('rows', '</td>')):
            self.select(table)
            self.submit('search', prefix)
            self.wait_for('found', '1 row')
            self.assertIn(json.dumps(HTML), ''.join(self.cells('rows')[0]))
        self.assertEqual(self.cells('rows')[0][0], HTML)
        self.submit('search', '')
        self.wait_for('found', '50 rows, and more')
        self.save('rows')
        self.page.run('byId("more").click()')
        self.wait_for('found', '73 rows')
        self.assertIn('too large for this page', self.cells('rows')[1][1])
        self.assertEqual(self.page.run('document.querySelectorAll("main img, main script, main b").length'), 0)
        self.assertIsNone(self.page.run('window.taken'))
        self.select('alarms')
        self.wait_for('rows', 'after the last write')
        self.assertEqual(self.page.errors(), [])

    def test_rows_need_the_token_of_an_administrator(self) -> None:
        with mock.patch.dict(os.environ, KINDS_TOKENS='1'):
            self.start(1, '--enable-ui-rows', '--admin-names=root')
        self.open()
        self.assertEqual(self.text('verdict'), 'This member is healthy')
        self.submit('login', 'ann')
        self.wait_for('verdict', 'Healthy: 1 member')
        self.select('items')
        self.wait_for('found', 'only the clients in --admin-names may read rows')
        self.assertEqual(self.cells('rows'), [])
        self.submit('login', 'root')
        self.wait_for('rows', '"displayName":"lamp"')

    def test_a_metrics_listener_shows_no_rows(self) -> None:
        url = f'http://127.0.0.1:{free_port()}'
        self.start(1, '--enable-ui-rows', '--listen-metrics-urls', url)
        self.open(url)
        self.assertIn('rows are shown on the client port', self.text('tables-note'))
        self.assertEqual(self.page.run('fetch("/ui/rows?table=items").then((response) => response.status)'), 404)

    def test_it_says_why_a_member_is_unhealthy(self) -> None:
        self.start(3)
        self.open()
        self.assertIn('rows need --enable-ui-rows', self.text('tables-note'))
        self.cluster.kill('m1')
        self.cluster.kill('m2')
        self.wait_for('verdict', 'No leader')
        self.wait_for('causes', 'Start m1, m2.')
        self.save('no-leader')

        def causes(disabled: int) -> list[str]:
            text = f'lockstep_service_disabled_method{{method="Put"}} {disabled:e}\n'
            return list(self.page.run(f'serviceCauses(new Metrics({json.dumps(text)})).map((cause) => cause.what)'))
        self.assertEqual(causes(0), [])
        self.assertEqual(causes(1), ['Calls of Put are refused, because its handler crashed'])
        stuck = json.dumps('lockstep_service_unfinished_work{kind="outbox",name="charges"} 2')
        self.assertEqual(self.page.run(f'serviceCauses(new Metrics({stuck}))[0].what'), 'The outbox charges cannot finish 2 requests')


if __name__ == '__main__':
    if not chromium.find():
        print('SKIP: no Chromium is installed')
        sys.exit(77)
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
