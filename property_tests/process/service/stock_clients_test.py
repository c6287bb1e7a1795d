#!/usr/bin/python3
"""The stock clients of apps/examples/counter write exactly once while leaders fail, and our .proto files compile in Go and Java.

Usage: stock_clients_test.py COUNTERD [TEST...]

The clients are built in a temporary copy with the commands of their README, which download packages.
"""
import functools
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path

from property_tests import ROOT
from property_tests.process.service.rig import ServiceCluster, wait_until
from property_tests.support import chromium
from property_tests.support.member import ServerProcess, free_port

COUNTERD = sys.argv[1]
EXAMPLE = ROOT / 'apps/examples/counter'
TOOLCHAINS = {'go': ('go', 'protoc'), 'java': ('java', 'javac', 'mvn'), 'node': ('node', 'npm')}
KILLS = 5
WRITES_BETWEEN_FAULTS = 50
ENDLESS = 1_000_000_000
BUILD_SECONDS_MAX = 900


def require(*programs: str) -> None:
    for program in programs:
        if not shutil.which(program):
            raise unittest.SkipTest(f'{program} is not installed')


def check(directory: Path, *command: str | Path) -> str:
    """Runs a command that must succeed, and returns its stdout."""
    result = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=BUILD_SECONDS_MAX, check=False)
    assert result.returncode == 0, f'{command[0]} failed:\n{result.stdout[-4000:]}{result.stderr[-4000:]}'
    return result.stdout


@functools.cache
def build(language: str) -> tuple[Path, list[str]]:
    """Returns the client's directory, and its command without the three arguments."""
    require(*TOOLCHAINS[language])
    copy = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory())) / 'counter'
    shutil.copytree(EXAMPLE, copy)
    [block] = re.findall(f'```sh\n(cd {language}\n.*?)```', (copy / 'README.md').read_text(), re.DOTALL)
    *steps, command = block.splitlines()
    check(copy, 'sh', '-ec', '\n'.join(steps))
    return copy / language, shlex.split(command)[:-3]


def one_to(last: int) -> list[str]:
    return [str(value) for value in range(1, last + 1)]


class FailoverTest(unittest.TestCase):
    def start_cluster(self, *flags: str) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cluster = self.enterContext(ServiceCluster(COUNTERD, self.directory, 3, flags=flags))
        self.cluster.wait_until_ready()

    def counter(self, name: str) -> int:
        return int(wait_until(lambda: self.cluster.post('m0', '/counter.Counters/Get', {'name': name}).get('value'), 'the counter'))

    def wait_for_writes(self, output: Callable[[], str]) -> None:
        def count() -> int:
            text = output()
            self.assertIsNone(re.search(r'[^\d\n]', text), f'the client failed:\n{text[-2000:]}')
            return text.count('\n')
        wanted = count() + WRITES_BETWEEN_FAULTS
        wait_until(lambda: count() >= wanted, 'the client to write', interval=0.1)

    def fail_leaders(self, output: Callable[[], str]) -> None:
        """Kills five leaders and freezes a sixth. Each stays down until the client has written without it."""
        for fail in [self.cluster.kill] * KILLS + [self.cluster.pause]:
            self.wait_for_writes(output)
            leader = self.cluster.leader()
            fail(leader)
            self.wait_for_writes(output)
            self.assertLessEqual(set(self.cluster.dead()), {leader})
            self.cluster.heal()
            self.cluster.wait_until_serving(leader)
        self.wait_for_writes(output)

    def assert_exactly_once(self, output: str) -> None:
        values = output.split()
        for expected, value in enumerate(values, 1):
            self.assertEqual(value, str(expected))
        # The test has stopped the client, possibly between a write and its output.
        self.assertIn(self.counter('endless'), (len(values), len(values) + 1))
        print(f'{self.id()}: {len(values)} writes')

    def check_grpc_client(self, language: str) -> None:
        directory, command = build(language)
        self.start_cluster()
        command = [*command, self.cluster.endpoints]
        with ServerProcess([*command, 'endless', str(ENDLESS)], self.directory / 'client.log', cwd=directory) as client:
            self.fail_leaders(client.output)
        self.assert_exactly_once(client.output())

        self.assertEqual(check(directory, *command, 'ten', '10').split(), one_to(10))
        self.assertEqual(self.counter('ten'), 10)

    def test_go(self) -> None:
        self.check_grpc_client('go')

    def test_java(self) -> None:
        self.check_grpc_client('java')

    def test_node(self) -> None:
        self.check_grpc_client('node')

    @unittest.skipUnless(chromium.find(), 'Chromium is not installed')
    def test_browser(self) -> None:
        port = free_port()
        self.start_cluster(f'--cors=http://127.0.0.1:{port}')
        serve = [sys.executable, '-um', 'http.server', '--bind', '127.0.0.1', '--directory', str(EXAMPLE / 'browser'), str(port)]
        self.enterContext(ServerProcess(serve, self.directory / 'site.log')).wait_for_log('Serving HTTP')
        browser = self.enterContext(chromium.Chromium())
        url = f'http://127.0.0.1:{port}/?endpoints={self.cluster.endpoints}'
        output = 'document.getElementById("output").textContent'

        page = browser.open(f'{url}&name=endless&count={ENDLESS}')
        page.call('Network.disable')
        self.fail_leaders(lambda: str(page.run(output)))
        # A fetch that never returns stops the page.
        self.assert_exactly_once(page.run(f'window.fetch = () => new Promise(() => {{}}); {output}'))

        page = browser.open(f'{url}&name=ten&count=10')
        wait_until(lambda: page.run(output).split() == one_to(10), 'ten values', details=lambda: str(page.run(output)))
        self.assertEqual(self.counter('ten'), 10)


class ProtoTest(unittest.TestCase):
    """Generates messages and stubs with the plugins of the example clients, and compiles them with their libraries."""

    def setUp(self) -> None:
        require('protoc')
        self.generated = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.protos_by_module: dict[str, list[Path]] = {}
        for folder in ('lockstep', 'core', 'apps/examples'):
            for proto in sorted((ROOT / folder).rglob('*.proto')):
                is_downloaded = not {'node_modules', 'target'}.isdisjoint(proto.relative_to(ROOT).parts)
                if not is_downloaded and (module := re.search(r'option go_package = "([^/"]+)', proto.read_text())):
                    self.protos_by_module.setdefault(module[1], []).append(proto.relative_to(ROOT))
        self.assertLessEqual({'lockstep', 'counter'}, set(self.protos_by_module))

    def test_go(self) -> None:
        client, _ = build('go')
        plugins = [f'--plugin={plugin}' for plugin in client.glob('bin/protoc-gen-*')]
        for module, protos in self.protos_by_module.items():
            with self.subTest(module):
                check(ROOT, 'protoc', *plugins, f'--go_out={self.generated}', f'--go-grpc_out={self.generated}', *protos)
                for name in ('go.mod', 'go.sum'):
                    shutil.copy(client / name, self.generated / module)
                check(self.generated / module, 'go', 'mod', 'edit', '-module', module)
                check(self.generated / module, 'go', 'build', './...')

    def test_java(self) -> None:
        client, _ = build('java')
        [plugin] = client.glob('target/protoc-plugins/protoc-gen-grpc-java-*')
        protos = [proto for protos in self.protos_by_module.values() for proto in protos]
        outputs = [f'--java_out={self.generated}', f'--grpc-java_out={self.generated}']
        check(ROOT, 'protoc', f'--plugin=protoc-gen-grpc-java={plugin}', *outputs, *protos)
        check(self.generated, 'javac', '-cp', client / 'target/dependency/*', *self.generated.rglob('*.java'))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)
