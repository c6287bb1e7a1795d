#!/usr/bin/env python3
"""Tests /ui of a real server in a real browser: what it reports, and that untrusted keys are never rendered as HTML.

usage: ui_test.py LOCKSTEPD
"""
import base64
import json
import os
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request
from typing import Any

import grpc
from etcd3 import etcdrpc

from property_tests.support import chromium
from property_tests.support.member import Member, free_port, wait_until

SERVER = sys.argv[1]
TIMEOUT_SECONDS = 60
HOSTILE = '<script>document.title = "taken"</script><img src=x onerror=\'document.title = "taken"\'>'


def text_of(value: str) -> str:
    return base64.b64encode(value.encode()).decode()


@unittest.skipUnless(chromium.find(), 'no Chromium is installed')
class UiTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.metrics_port = free_port()
        flags = ['--listen-metrics-urls', f'http://127.0.0.1:{self.metrics_port}']
        self.server = self.enterContext(Member(SERVER, os.path.join(folder, 'data'), flags))
        self.browser = self.enterContext(chromium.Chromium())

    def call(self, path: str, request: dict[str, object]) -> None:
        urllib.request.urlopen(f'{self.server.client_url}/v3/{path}', json.dumps(request).encode(), timeout=TIMEOUT_SECONDS).close()

    def read(self, path: str, port: int = 0) -> dict[str, Any]:
        with urllib.request.urlopen(f'http://127.0.0.1:{port or self.server.client_port}{path}', timeout=TIMEOUT_SECONDS) as response:
            body: dict[str, Any] = json.load(response)
        return body

    def put(self, key: str, value: str) -> None:
        self.call('kv/put', {'key': text_of(key), 'value': text_of(value)})

    def open(self, url: str) -> chromium.Page:
        page: chromium.Page = self.browser.open(url + '/ui')
        self.wait_for(page, 'document.getElementById("verdict").textContent.length > 1')
        return page

    def wait_for(self, page: chromium.Page, condition: str) -> None:
        wait_until(lambda: page.run(condition), condition, interval=0.1, details=lambda: page.run('document.body.innerText'))

    def test_it_shows_members_and_keys_and_escapes_html(self) -> None:
        self.put(HOSTILE, HOSTILE)
        for value in ('port=1\nhost=a', 'port=2\nhost=a'):
            self.put('/settings', value)
        page = self.open(self.server.client_url)
        self.assertEqual(page.run('document.title'), 'Healthy: 1 member available')
        self.assertIn('leader', page.run('document.getElementById("members").innerText'))
        page.run('document.querySelector("#search button").click()')
        self.wait_for(page, 'document.querySelectorAll("#keys tr").length === 2')
        self.assertEqual(page.run('document.querySelectorAll("#keys .text")[2].textContent'), HOSTILE)
        self.assertEqual(page.run('document.querySelectorAll("#keys img, #keys script").length'), 0)
        page.run('document.querySelector("#keys button").click()')
        self.wait_for(page, 'document.querySelectorAll("#key .added").length === 1')
        self.assertEqual(page.run('document.querySelector("#key .removed").textContent'), 'port=1\n')
        self.assertNotEqual(page.run('document.title'), 'taken')
        self.assertEqual(page.errors(), [])

    def test_it_shows_the_load_from_before_it_was_opened(self) -> None:
        with grpc.insecure_channel(f'127.0.0.1:{self.server.client_port}') as channel:
            kv = etcdrpc.KVStub(channel)
            for number in range(100):
                kv.Put(etcdrpc.PutRequest(key=f'/often/{number}'.encode(), value=b'x' * 100), timeout=TIMEOUT_SECONDS)
            kv.Put(etcdrpc.PutRequest(key=HOSTILE.encode(), value=b'x' * 100_000), timeout=TIMEOUT_SECONDS)
        wait_until(lambda: sum(self.read('/ui/figures')['history']['writes']) >= 101, 'the writes in the history', interval=0.1)
        page = self.open(self.server.client_url)
        self.wait_for(page, 'document.querySelectorAll(".figure path:not(.grid)").length > 8')
        self.wait_for(page, 'document.getElementById("busiest").innerText.includes("/often/")')
        self.wait_for(page, 'document.getElementById("most-keys").innerText.includes("/often/")')
        # The prefix of this key ends at its first dot.
        self.wait_for(page, 'document.getElementById("largest").innerText.includes("<script>document.")')
        self.assertEqual(page.run('document.querySelectorAll("main script, main img").length'), 0)
        self.assertEqual(page.run('document.title'), 'Healthy: 1 member available')
        self.assertEqual(page.errors(), [])

    def test_the_database_size_is_shown_against_the_quota(self) -> None:
        page = self.open(self.server.client_url)
        cells = dict(page.run("""[...document.querySelectorAll("#members td")].map((cell) =>
            [cell.closest("table").tHead.rows[0].cells[cell.cellIndex].textContent, cell.textContent])"""))
        self.assertRegex(cells['Database size'], r'^\d+ KiB of [\d.]+ GiB quota \(< 1 %\)$')
        self.assertRegex(cells['In use'], r'^\d+ KiB$')
        self.assertEqual(page.run('databaseSizeOf({dbSize: "1048576", dbSizeQuota: "4194304"})'), '1.0 MiB of 4.0 MiB quota (25 %)')
        self.assertEqual(page.run('databaseSizeOf({dbSize: "1048576", dbSizeQuota: "-1"})'), '1.0 MiB (no quota)')

    def test_every_chart_has_labelled_axes(self) -> None:
        page = self.open(self.server.client_url)
        self.wait_for(page, 'document.querySelectorAll(".figure").length === 8')
        charts = page.run("""[...document.querySelectorAll(".figure")].map((card) => Object.fromEntries(
            ["h3", ".now small", ".unit", ".y-axis span", ".time-axis span"].map((selector) =>
                [selector, [...card.querySelectorAll(selector)].map((one) => one.textContent)])))""")
        for chart in charts:
            top, middle, bottom = (int(label.replace(',', '')) for label in chart['.y-axis span'])
            self.assertEqual((top, bottom), (2 * middle, 0), chart)
            self.assertGreater(top, 0, chart)
            self.assertTrue(chart['.unit'][0], chart)
            self.assertRegex(' '.join(chart['.time-axis span']), r'^−\d+ min −\d+ (s|min) now$')
        self.assertEqual([chart['.now small'] for chart in charts if 'latency' in chart['h3'][0]], [['p50', 'p99']] * 2)
        self.assertEqual(page.run('yAxisOf(0.0071, TIME_UNITS)'), {'unit': 'ms', 'step': 4, 'top': 0.008})
        self.assertEqual(page.run('yAxisOf(92 * 1024, BYTE_UNITS)'), {'unit': 'KiB', 'step': 50, 'top': 100 * 1024})
        self.assertEqual(page.errors(), [])

    def test_a_recent_repair_is_shown(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        with Member(SERVER, folder):
            os.mkdir(os.path.join(folder, 'repairs'))
        for name in ('1-1-store-ab-1', f'2-{int(time.time())}-wal_segment-ab-1'):
            with open(os.path.join(folder, 'repairs', name), 'w', encoding='utf-8') as record:
                record.write('a reason')
        page = self.open(self.enterContext(Member(SERVER, folder)).client_url)
        self.assertIn('This member has repaired itself (wal_segment)', page.run('document.body.innerText'))

    def test_it_fits_a_narrow_screen(self) -> None:
        page = self.browser.open(self.server.client_url + '/ui', width=400)
        self.wait_for(page, 'document.querySelectorAll(".figure").length === 8')
        self.assertEqual(page.run('document.documentElement.scrollWidth'), 400)

    def test_a_slow_request_with_a_script_in_its_key_is_text(self) -> None:
        with grpc.insecure_channel(f'127.0.0.1:{self.server.client_port}') as channel:
            def has_slow_request() -> bool:
                etcdrpc.KVStub(channel).Put(etcdrpc.PutRequest(key=HOSTILE.encode(), value=b'x' * 1_000_000), timeout=TIMEOUT_SECONDS)
                return bool(self.read('/ui/load')['slowest'])

            wait_until(has_slow_request, 'a request that takes a millisecond', interval=0)
        page = self.open(self.server.client_url)
        self.wait_for(page, 'document.getElementById("slowest").textContent.includes("<script>document.title")')
        self.assertIn('WAL sync', page.run('document.getElementById("slowest").textContent'))
        self.assertEqual(page.run('document.querySelectorAll("#slowest script, #slowest img").length'), 0)
        self.assertNotEqual(page.run('document.title'), 'taken')

    def test_an_injected_script_does_not_run(self) -> None:
        page = self.open(self.server.client_url)
        page.run('{const own = document.createElement("script"); own.textContent = "document.title = 1"; document.body.append(own);}')
        self.assertNotEqual(page.run('document.title'), '1')

    def test_users_log_in_and_see_what_they_may_read(self) -> None:
        self.put('/secret', 'x')
        self.call('auth/role/add', {'name': 'root'})
        self.call('auth/user/add', {'name': 'root', 'password': 'a password'})
        self.call('auth/user/grant', {'user': 'root', 'role': 'root'})
        self.call('auth/enable', {})
        page = self.open(self.server.client_url)
        self.wait_for(page, '!document.getElementById("login").hidden')
        self.assertTrue(page.run('document.getElementById("keys-section").hidden'))
        page.run('''{const form = document.getElementById("login"); form.user.value = "root"; form.password.value = "wrong";
                     form.querySelector("button").click();}''')
        self.wait_for(page, 'document.getElementById("login-error").textContent.includes("authentication failed")')
        page.run('document.getElementById("login").password.value = "a password"; document.querySelector("#login button").click()')
        self.wait_for(page, '!document.getElementById("keys-section").hidden')
        page.run('document.querySelector("#search button").click()')
        self.wait_for(page, 'document.getElementById("keys").innerText.includes("/secret")')

    def test_a_user_sees_only_the_load_of_readable_keys(self) -> None:
        with grpc.insecure_channel(f'127.0.0.1:{self.server.client_port}') as channel:
            for number in range(200):
                key = f'/{("hers", "others")[number % 2]}/{number}'.encode()
                etcdrpc.KVStub(channel).Put(etcdrpc.PutRequest(key=key), timeout=TIMEOUT_SECONDS)
        for name in ('root', 'alice'):
            self.call('auth/role/add', {'name': name})
            self.call('auth/user/add', {'name': name, 'password': name})
            self.call('auth/user/grant', {'user': name, 'role': name})
        readable = {'permType': 'READ', 'key': text_of('/hers/'), 'range_end': text_of('/hers0')}
        self.call('auth/role/grant', {'name': 'alice', 'perm': readable})
        self.call('auth/enable', {})
        page = self.open(self.server.client_url)
        self.wait_for(page, '!document.getElementById("login").hidden')
        page.run('''{const form = document.getElementById("login"); form.user.value = form.password.value = "alice";
                     form.querySelector("button").click();}''')
        self.wait_for(page, 'document.getElementById("busiest").innerText.includes("/hers/")')
        self.wait_for(page, 'document.getElementById("sizes-found").textContent.includes("Permission denied")')
        page.run('{const form = document.getElementById("measure"); form.prefix.value = "/hers/"; form.querySelector("button").click();}')
        self.wait_for(page, 'document.getElementById("sizes-found").textContent.startsWith("100 keys")')
        self.assertNotIn('/others/', page.run('document.querySelector("main").textContent'))

    def test_the_metrics_port_shows_only_metrics(self) -> None:
        self.put('/secret', 'x')
        page = self.open(f'http://127.0.0.1:{self.metrics_port}')
        self.assertEqual(page.run('document.title'), 'This member is healthy')
        self.wait_for(page, 'document.querySelectorAll(".figure").length > 4')
        for section in ('load', 'slowest', 'watchers', 'keys'):
            self.assertTrue(page.run(f'document.getElementById("{section}-section").hidden'))
        for path in ('/ui/load', '/ui/sizes'):
            with self.assertRaises(urllib.error.HTTPError) as refused:
                self.read(path, self.metrics_port)
            self.assertEqual(refused.exception.code, 404)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
