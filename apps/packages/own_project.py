"""Projects outside the checkout, made as docs/operating/install.md describes."""
import json
import re
import subprocess
import unittest
import urllib.request
from collections.abc import Callable
from pathlib import Path

from property_tests import ROOT
from property_tests.support.founding import found
from property_tests.support.member import ServerProcess, free_port

TIMEOUT_SECONDS = 60


def code_block(language: str, containing: str = '') -> str:
    page = (ROOT / 'docs/operating/install.md').read_text(encoding='utf-8')
    [block] = [block for block in re.findall(rf'```{language}\n(.*?)```', page, re.DOTALL) if containing in block]
    return str(block)


def follow_tutorial(project: Path, section: str) -> None:
    """Makes the changes that a section of docs/start.md shows to the project of `lockstep new`."""
    text = (ROOT / 'docs/start.md').read_text(encoding='utf-8').partition(f'## {section}\n')[2].partition('\n## ')[0]
    for diff in re.findall(r'```diff\n(.*?)```', text, re.DOTALL):
        old, new = (''.join(line[1:] for line in diff.splitlines(keepends=True) if line[0] != sign) for sign in '+-')
        [file] = [path for path in project.glob('*.h') if old in path.read_text(encoding='utf-8')]
        file.write_text(file.read_text(encoding='utf-8').replace(old, new), encoding='utf-8')


def start_members(test: unittest.TestCase, commands: list[list[str]], cwd: Path = Path('/'), founder: Path | None = None) -> None:
    """Returns when all members are ready. They stop at the end of the test. `founder` is a data directory of a service's new cluster."""
    members = [test.enterContext(ServerProcess(command, cwd=cwd)) for command in commands]
    if founder:
        found(founder)
    for member in members:
        member.wait_for_log()


def check_new_project(test: unittest.TestCase, project: Path, command: Callable[..., list[str]]) -> None:
    """Runs what `lockstep new hit-count` has written, once it is built. `command` makes a command line that runs in the project."""
    def output(*words: str) -> str:
        return subprocess.check_output(command(*words), text=True, cwd=project)

    test.assertRegex(output('build/hit_count_sim', 'sim', '--seeds', '1..5'), r'^5 runs of \S+: \d pass')  # a failed run sets the exit code
    test.assertRegex(output('build/hit_count_test'), r'assertions: +1 \| +1 passed')
    symbols = output('nm', '--demangle', 'build/hit_countd')
    test.assertIn(' lockstep::serve(', symbols)
    test.assertIn(' io::real::', symbols)
    test.assertEqual(re.findall(r'^\w+ \w ((?:io::sim|sim|etcd|rc)::.*)', symbols, re.MULTILINE), [])

    test.assertIn('libjemalloc', output('readelf', '--dynamic', 'build/hit_countd'))

    clients, peers = ([f'http://127.0.0.1:{free_port()}' for _ in range(3)] for _ in range(2))
    cluster = ','.join(f'm{i}={url}' for i, url in enumerate(peers))
    start_members(test, [command('build/hit_countd', f'--name=m{i}', f'--listen-client-urls={clients[i]}', f'--listen-peer-urls={peers[i]}',
                                 f'--initial-cluster={cluster}') for i in range(3)], project, project / 'm0.hit_count.Counters')
    for url, method, body in zip(clients, ('Add', 'Get', 'Get'), (b'{"name": "a", "amount": 2}', b'{"name": "a"}', b'{"name": "a"}')):
        with urllib.request.urlopen(f'{url}/hit_count.Counters/{method}', body, timeout=TIMEOUT_SECONDS) as response:
            test.assertEqual(json.load(response), {'value': '2'})
