#!/usr/bin/python3
"""What a web page needs from a service: CORS headers, and traces of JSON calls.

Usage: web_test.py COUNTERD [TEST...]
"""
import concurrent.futures
import contextlib
import http.client
import sys
import tempfile
import unittest
from pathlib import Path

import grpc

from property_tests.process.service.rig import ServiceCluster, wait_until
from property_tests.support import chromium
from property_tests.support.member import ServerProcess, free_port

COUNTERD = sys.argv[1]
INCREMENT = '/counter.Counters/Increment'
STATUS = '/v3/maintenance/status'
REQUEST_HEADERS = {'content-type', 'idempotency-key', 'lockstep-session', 'traceparent', 'x-api-key'}


def names_in(header: str) -> set[str]:
    return {name.strip() for name in header.split(',')}


def traceparent(trace_id: bytes, flags: str = '01') -> str:
    return f'00-{trace_id.hex()}-{"11" * 8}-{flags}'


class ClusterTest(unittest.TestCase):
    def start_cluster(self, size: int, *flags: str) -> None:
        directory = self.enterContext(tempfile.TemporaryDirectory())
        self.cluster = self.enterContext(ServiceCluster(COUNTERD, directory, size, flags=flags))
        self.cluster.wait_until_ready()


class HeadersTest(ClusterTest):
    def send(self, method: str, path: str, headers: dict[str, str], status: int = 200, port: int = 0) -> dict[str, str]:
        """Returns the headers of the response, with their names in lower case."""
        port = port or self.cluster.client_ports['m0']
        with contextlib.closing(http.client.HTTPConnection('127.0.0.1', port, timeout=30)) as connection:
            connection.request(method, path, '{}' if method == 'POST' else None, headers)
            response = connection.getresponse()
            self.assertEqual(response.status, status, response.read())
            return {name.lower(): value for name, value in response.getheaders()}

    def preflight_and_post(self, origin: str, path: str) -> tuple[dict[str, str], dict[str, str]]:
        wanted = {'Access-Control-Request-Method': 'POST', 'Access-Control-Request-Headers': ','.join(sorted(REQUEST_HEADERS))}
        return self.send('OPTIONS', path, {'Origin': origin} | wanted), self.send('POST', path, {'Origin': origin})

    def assert_refused(self, origin: str, path: str) -> None:
        for method in ('OPTIONS', 'POST'):
            headers = self.send(method, path, {'Origin': origin}, status=403)
            self.assertEqual([name for name in headers if name.startswith('access-control-')], [], (origin, path))

    def test_by_default_no_listener_serves_a_foreign_page(self) -> None:
        metrics_port = free_port()
        self.start_cluster(1, f'--listen-metrics-urls=http://127.0.0.1:{metrics_port}')
        self.assert_refused('https://pages.example', INCREMENT)
        web_socket = {'Connection': 'Upgrade', 'Upgrade': 'websocket', 'Sec-WebSocket-Version': '13', 'Sec-WebSocket-Key': 'a' * 22 + '=='}
        self.send('GET', INCREMENT, web_socket | {'Origin': 'https://pages.example'}, status=403)
        self.send('POST', INCREMENT, {'Host': 'rebound.example', 'Origin': 'http://rebound.example'}, status=421)
        self.assertEqual(self.cluster.post('m0', '/counter.Counters/Get', {}).get('value', '0'), '0')

        paths = {self.cluster.client_ports['m0']: '/ui', metrics_port: '/metrics', self.cluster.peer_ports['m0']: '/members'}
        for port, path in paths.items():
            self.send('GET', path, {}, port=port)
            self.send('GET', path, {'Host': f'rebound.example:{port}'}, status=421, port=port)

    def test_an_asterisk_admits_every_origin_and_host(self) -> None:
        self.start_cluster(1, '--cors=*', '--host-whitelist=*')
        response = self.send('POST', INCREMENT, {'Host': 'any.example', 'Origin': 'https://pages.example'})
        self.assertEqual(response['access-control-allow-origin'], '*')

    def test_case_a_final_dot_and_a_port_do_not_matter_in_a_listed_name(self) -> None:
        self.start_cluster(1, '--cors=https://Pages.example:443', '--host-whitelist=Balancer.example:8080')
        self.send('POST', INCREMENT, {'Host': 'balancer.EXAMPLE.:80', 'Origin': 'https://pages.example'})

    def test_a_listed_origin_sends_any_header_and_reads_the_position(self) -> None:
        self.start_cluster(1, '--cors=https://a.example:443,http://b.example:80,http://c.example:3000')
        for origin in ('https://a.example', 'https://a.example:443', 'http://b.example', 'http://c.example:3000'):
            with self.subTest(origin):
                preflight, response = self.preflight_and_post(origin, INCREMENT)
                self.assertEqual(preflight['access-control-allow-origin'], origin)
                self.assertLessEqual(REQUEST_HEADERS, names_in(preflight['access-control-allow-headers']))
                self.assertEqual(response['access-control-allow-origin'], origin)
                self.assertIn('lockstep-position', names_in(response['access-control-expose-headers']))
                self.assertTrue(response['lockstep-position'])

    def test_a_listed_origin_does_not_administer(self) -> None:
        self.start_cluster(1, '--cors=https://a.example:443')
        for path in ('/v3/maintenance/snapshot', '/v3beta/maintenance/snapshot', '/v3/cluster/member/remove'):
            self.assert_refused('https://a.example', path)

    def test_a_listed_origin_reads_errors(self) -> None:
        self.start_cluster(1, '--cors=https://a.example:443')
        response = self.send('POST', INCREMENT, {'Origin': 'https://a.example', 'Idempotency-Key': 'k' * 2000}, status=400)
        self.assertEqual(response['access-control-allow-origin'], 'https://a.example')

    def test_an_unlisted_origin_is_refused(self) -> None:
        self.start_cluster(1, '--cors=https://a.example:443')
        for origin in ('https://b.example', 'http://a.example', 'https://a.example:444', 'https://a.example.b.example', 'null'):
            for path in (INCREMENT, STATUS):
                self.assert_refused(origin, path)

    def test_the_origin_of_another_member_reads_only_the_status(self) -> None:
        self.start_cluster(2)
        origin = self.cluster.client_url('m1')
        wait_until(lambda: origin in str(self.cluster.post('m0', '/v3/cluster/member/list', {})), 'the client URL of m1')
        for headers in self.preflight_and_post(origin, STATUS):
            self.assertEqual(headers['access-control-allow-origin'], origin)
        for path in (INCREMENT, '/v3/cluster/member/list'):
            self.assert_refused(origin, path)

    def start_collector(self, exported: bytearray) -> str:
        """Starts a mock OTLP collector that appends every request to `exported`, and returns its address."""
        def export(request: bytes, _context: grpc.ServicerContext) -> bytes:
            exported.extend(request)
            return b''
        methods = {'Export': grpc.unary_unary_rpc_method_handler(export)}
        service = grpc.method_handlers_generic_handler('opentelemetry.proto.collector.trace.v1.TraceService', methods)
        collector = grpc.server(concurrent.futures.ThreadPoolExecutor(1), [service])
        port = collector.add_insecure_port('127.0.0.1:0')
        collector.start()
        self.addCleanup(collector.stop, None)
        return f'127.0.0.1:{port}'

    def test_a_json_call_gets_spans_like_a_grpc_call(self) -> None:
        exported = bytearray()
        self.start_cluster(1, '--enable-distributed-tracing', '--distributed-tracing-address=' + self.start_collector(exported))
        unsampled_id, json_id, grpc_id, last_id = (name.ljust(16, b'.') for name in (b'unsampled', b'json', b'grpc', b'last'))
        self.send('POST', INCREMENT, {'traceparent': traceparent(unsampled_id, flags='00')})
        self.send('POST', INCREMENT, {'traceparent': traceparent(json_id)})
        with self.cluster.channel('m0') as channel:
            for trace_id in (grpc_id, last_id):
                channel.unary_unary(INCREMENT)(b'', metadata=[('traceparent', traceparent(trace_id))], timeout=30)

        # The member exports spans in order, and each span contains its trace ID once.
        wait_until(lambda: last_id in exported, 'the spans of the last call')
        self.assertIn(grpc_id, exported)
        self.assertEqual(exported.count(json_id), exported.count(grpc_id))
        self.assertNotIn(unsampled_id, exported)


@unittest.skipUnless(chromium.find(), 'Chromium is not installed')
class BrowserTest(ClusterTest):
    def test_the_ui_shows_all_members_although_their_origins_are_not_listed(self) -> None:
        self.start_cluster(3)
        page = self.enterContext(chromium.Chromium()).open(self.cluster.client_url('m0') + '/ui')
        members = 'document.getElementById("members").innerText'
        wait_until(lambda: page.run(members).count('responding') == 3, 'the status of three members', details=lambda: page.run(members))

    def start_site(self) -> int:
        site, port = Path(self.enterContext(tempfile.TemporaryDirectory())), free_port()
        serve = [sys.executable, '-um', 'http.server', '--bind', '127.0.0.1', str(port)]
        self.enterContext(ServerProcess(serve, site / 'log', cwd=site)).wait_for_log('Serving HTTP')
        return int(port)

    def test_a_foreign_page_neither_reads_nor_changes_a_default_member(self) -> None:
        port = self.start_site()
        self.start_cluster(1)
        member = self.cluster.client_url('m0')
        browser = self.enterContext(chromium.Chromium())
        page = browser.open(f'http://127.0.0.1:{port}/')
        for path in (INCREMENT, '/counter.Counters/Get', '/v3/maintenance/snapshot'):
            with self.assertRaisesRegex(RuntimeError, 'Failed to fetch'):
                page.run(f'fetch("{member}{path}", {{method: "POST", body: "{{}}"}})')
        with self.assertRaisesRegex(RuntimeError, 'Failed to fetch'):
            page.run(f'fetch("{member}/metrics")')
        # The browser sends this request without a preflight, and hides only the response.
        page.run(f'fetch("{member}{INCREMENT}", {{method: "POST", body: "{{}}", mode: "no-cors"}}).then(() => true)')
        self.assertEqual(page.run(f'''new Promise((resolve) => {{
            const socket = new WebSocket("{member.replace('http', 'ws')}{INCREMENT}");
            socket.onopen = socket.onerror = (event) => resolve(event.type);
        }})'''), 'error')

        # Chromium resolves this name to the loopback itself. So the page has the member as its own origin, as after DNS rebinding.
        rebound = browser.open(member.replace('127.0.0.1', 'rebound.localhost') + '/ui')
        for request in (f'"{INCREMENT}", {{method: "POST", body: "{{}}"}}', '"/ui/figures"'):
            self.assertEqual(rebound.run(f'fetch({request}).then((response) => response.status)'), 421)
        self.assertEqual(self.cluster.post('m0', INCREMENT, {}), {'value': '1'})

    def test_only_a_page_of_a_listed_origin_reads_the_position(self) -> None:
        port = self.start_site()
        self.start_cluster(1, f'--cors=http://127.0.0.1:{port}')
        browser = self.enterContext(chromium.Chromium())
        write = f"""fetch("{self.cluster.client_url('m0')}{INCREMENT}",
            {{method: "POST", body: "{{}}", headers: {{"Idempotency-Key": crypto.randomUUID()}}}})
            .then((response) => response.headers.get("lockstep-position"))"""

        self.assertTrue(browser.open(f'http://127.0.0.1:{port}/').run(write))
        with self.assertRaisesRegex(RuntimeError, 'Failed to fetch'):
            browser.open(f'http://localhost:{port}/').run(write)
        self.assertEqual(self.cluster.post('m0', '/counter.Counters/Get', {}), {'value': '1'})


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)
