#!/usr/bin/python3
"""Everything that etcd 3.7.1 can be asked for on its command line and in JSON, asked of lockstepd as well.

usage: surface_test.py LOCKSTEPD ETCD [--forget]

Each flag of either `--help` is tried with its default and with another value, and each path of the JSON gateway with an empty body. What
differs has to stand in surface.txt with its reason, and what stands there has to differ. --forget takes those lines out that do not differ.
"""
import concurrent.futures
import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request
from collections.abc import Iterator

from property_tests.support.certificates import Authority
from property_tests.support.member import Member, environment

HERE = os.path.dirname(os.path.abspath(__file__))
TABLE = os.path.join(HERE, 'surface.txt')
PAGE = os.path.join(HERE, '../../docs/etcd/http.md')
LOCKSTEPD, ETCD = (os.path.abspath(path) for path in sys.argv[1:3])

# Flags that etcd takes and passes over; no page of it names them.
OBSOLETE = ('cluster-active-size', 'cluster-remove-delay', 'cluster-sync-interval', 'config', 'force', 'max-result-buffer',
            'max-retry-attempts', 'peer-heartbeat-interval', 'peer-election-timeout', 'retry-interval', 'snapshot', 'v', 'vv')
# These print something and end, whatever stands beside them.
PRINTERS = ('help', 'version')
# A start ends here in any case, and not before everything else has been read: what should be the data directory is a file.
NO_DIRECTORY = 'file'
LOG = '--log-outputs='
SECONDS_MAX = 30
# Nothing happens on a watch, and the lock is held already by the candidate with the empty name in the election.
WAITING = {'watch': 1, 'lock/lock': 1}  # seconds


# --- flags ---

def other_values(folder: str) -> dict[str, list[str]]:
    """What else a flag may say, with its company; of all others that follows from their default."""
    authority = Authority(os.path.join(folder, 'tls'))
    certificate, key = authority.issue('server')
    revoked = os.path.join(folder, 'tls', 'revoked.der')
    authority.write_revoked(revoked)
    with open(os.path.join(folder, 'settings.yaml'), 'w', encoding='utf-8') as settings:
        settings.write(f'name: another\ndata-dir: {NO_DIRECTORY}\n')
    own, log = 'http://127.0.0.1:1', LOG + os.path.join(folder, 'log')
    source = '--standby-source=127.0.0.1:2'
    values: dict[str, list[str]] = {
        'name': ['another'], 'data-dir': [os.path.join(folder, NO_DIRECTORY)], 'wal-dir': [os.path.join(folder, 'wal')],
        'listen-peer-urls': [own], 'listen-client-urls': [own, '--advertise-client-urls=' + own], 'advertise-client-urls': [own],
        'listen-client-http-urls': [own], 'listen-metrics-urls': [own],
        'initial-advertise-peer-urls': [own, '--initial-cluster=default=' + own],
        'initial-cluster': ['default=http://localhost:2380'], 'initial-cluster-state': ['existing'], 'initial-cluster-token': ['another'],
        'backend-bbolt-freelist-type': ['array'], 'v2-deprecation': ['gone'], 'auto-compaction-mode': ['revision'],
        'auto-compaction-retention': ['1h'], 'feature-gates': ['LeaseCheckpoint=true'], 'metrics': ['extensive'],
        'discovery-endpoints': [own, '--discovery-token=a'], 'discovery-token': ['a', '--discovery-endpoints=' + own],
        'discovery-srv': ['a.invalid'], 'discovery-srv-name': ['a'], 'discovery-user': ['a'], 'discovery-password': ['a'],
        'discovery-cert': [certificate], 'discovery-key': [key], 'discovery-cacert': [authority.path('crt')],
        'tls-min-version': ['TLS1.3'], 'tls-max-version': ['TLS1.3'], 'cipher-suites': ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'],
        'cors': ['http://a.invalid:80'], 'host-whitelist': ['a.invalid'],
        'auth-token': [f'jwt,sign-method=ES256,priv-key={key},pub-key={certificate}'], 'bcrypt-cost': ['11'],
        'log-level': ['warn'], 'log-format': ['console'], 'log-outputs': ['stdout'],
        'enable-log-rotation': ['true', log + '-1'],
        'log-rotation-config-json': ['{"maxsize": 50}', '--enable-log-rotation=true', log + '-2'],
        'distributed-tracing-address': ['127.0.0.1:1'], 'distributed-tracing-service-name': ['another'],
        'distributed-tracing-instance-id': ['another'], 'config-file': [os.path.join(folder, 'settings.yaml')],
        'client-cert-allowed-hostname': ['a.invalid'], 'client-cert-allowed-cn': ['a'],
        'peer-cert-allowed-hostname': ['a.invalid'], 'peer-cert-allowed-cn': ['a'],
        'memory-limit': ['2000000000'],  # the default means no number
        'self-repair': ['all'], 'upgrade-finalization': ['manual'],
        'standby-source': [own], 'standby-listen-urls': [own, source], 'standby-cacert': [authority.path('crt'), source],
        'standby-cert': [certificate, f'--standby-key={key}', source], 'standby-key': [key, f'--standby-cert={certificate}', source],
        'standby-user': ['a', '--standby-password=a', source], 'standby-password': ['a', '--standby-user=a', source],
        'flight-recorder-bytes': ['2000000000'], 'flight-recorder-dir': [os.path.join(folder, 'flight')],
        'logger': [], 'discovery-fallback': [],  # they have one value
        'discovery': ['a'], 'discovery-proxy': ['a'],  # etcd's help names them, and etcd refuses them
    }
    for kind in ('', 'peer-'):
        pair, clients = [certificate, f'--{kind}key-file={key}'], [certificate, f'--{kind}client-key-file={key}']
        values |= {kind + 'cert-file': pair, kind + 'key-file': [key, f'--{kind}cert-file={certificate}'],
                   kind + 'client-cert-file': clients,
                   kind + 'client-key-file': [key, f'--{kind}client-cert-file={certificate}'],
                   kind + 'trusted-ca-file': [authority.path('crt'), *pair[1:], f'--{kind}cert-file={certificate}']}
    return values | {'client-crl-file': [revoked], 'peer-crl-file': [revoked]}


def another(default: str) -> str:
    """For what is a switch, a number or a duration."""
    if default in ('true', 'false'):
        return 'false' if default == 'true' else 'true'
    number = re.fullmatch(r'(\d+)(.*)', default)
    if number is None:
        raise AssertionError(f'add an alternative for {default!r} to other_values()')
    return str(int(number[1]) * 2 or 1) + number[2]


class Help:
    """What `--help` says: the default of each flag, and whether it has an effect."""

    def __init__(self, program: str) -> None:
        text = subprocess.run([program, '--help'], capture_output=True, text=True, check=True, env=environment()).stdout
        self.defaults: dict[str, str] = {}
        self.idle = set()
        section = ''
        for line in text.splitlines():
            if line and not line.startswith(' '):
                section = line
            if found := re.match(r" +--([a-z0-9-]+)(?:=(\w+)| '(.*?)'(?= |$)| (\d+)$)?", line):
                self.defaults[found[1]] = found[2] or found[3] or found[4] or ''
                if section.startswith('Accepted without effect'):
                    self.idle.add(found[1])


def outcome(program: str, folder: str, name: str, value: str, *company: str) -> str:
    """Of a start with that flag: `taken`, or how it was refused."""
    # Where the directory follows from the name, that is a file, too.
    place = [] if name in ('data-dir', 'config-file') else ['--data-dir=' + NO_DIRECTORY]
    done = subprocess.run([program, *place, f'--{name}={value}', *company], cwd=folder, capture_output=True, text=True, errors='replace',
                          env=environment(), timeout=60, check=False)
    said = done.stdout + done.stderr
    for log in (flag.removeprefix(LOG) for flag in company if flag.startswith(LOG)):
        if os.path.exists(log):
            with open(log, encoding='utf-8', errors='replace') as file:
                said += file.read()
    if 'not a directory' in said:
        return 'taken'
    if 'is not supported yet' in said:
        return 'not supported'
    return 'unknown' if 'not defined' in said or 'is not a valid flag' in said else f'refused with exit code {done.returncode}'


def differences_of_flags() -> Iterator[tuple[str, str]]:
    """Each flag, and what is another thing here."""
    pages = [Help(program) for program in (LOCKSTEPD, ETCD)]
    names = sorted({*pages[0].defaults, *pages[1].defaults, *OBSOLETE} - {*PRINTERS})
    with tempfile.TemporaryDirectory() as folder, concurrent.futures.ThreadPoolExecutor(8) as pool:
        for file in (NO_DIRECTORY, 'default.etcd', 'another.etcd'):
            with open(os.path.join(folder, file), 'w', encoding='utf-8'):
                pass
        others = other_values(folder)
        trials = []
        for name in names:
            default = pages[0].defaults.get(name, '')
            if name not in others:
                others[name] = [] if name in OBSOLETE else [another(default)]
            trials += [(name, title, value) for title, value in (('its default', [default]), ('another value', others[name])) if value]
        ours, theirs = ([pool.submit(outcome, program, folder, name, *value) for name, _, value in trials] for program in (LOCKSTEPD, ETCD))
        for (name, title, _), here, there in zip(trials, ours, theirs):
            if here.result() != there.result():
                yield f'--{name}', f'{title} is {here.result()}, by etcd {there.result()}'
    for name in sorted(pages[0].idle):
        yield f'--{name}', 'has no effect'


# --- paths ---

def paths_of_page() -> set[str]:
    """Those that the reference lists: `auth/user/{add,get}` is two of them."""
    with open(PAGE, encoding='utf-8') as file:
        table = file.read().partition('### 10.3 ')[2].partition('\n\n| Out ')[0]
    paths = set()
    for row in re.findall(r'^\| (.*) \|$', table, re.M)[1:]:
        for cell in row.split(' | ')[::2]:
            for one in re.findall(r'[a-z][a-z/-]*(?:\{[a-z,]+\})?', re.sub(r'\(.*?\)', '', cell)):
                stem, _, ends = one.partition('{')
                paths |= {stem + end for end in ends.rstrip('}').split(',')}
    return paths


def paths_of_sources() -> set[str]:
    """Those that etcd's gateway is made of. Its sources lie where Go has built it from."""
    asked = subprocess.run(['go', 'list', '-m', '-f', '{{.Dir}}', 'go.etcd.io/etcd/api/v3', 'go.etcd.io/etcd/server/v3'],
                           cwd=os.path.join(os.path.dirname(ETCD), 'source'), capture_output=True, text=True, check=True)
    paths = set()
    for folder, _, files in (step for top in asked.stdout.split() for step in os.walk(top)):
        for file in (name for name in files if name.endswith('.pb.gw.go')):
            with open(os.path.join(folder, file), encoding='utf-8') as source:
                # Pairs of numbers: the first of each says that a word follows, and the second one which.
                for steps, words in re.findall(r'NewPattern\(1, \[\]int\{([^}]*)\}, \[\]string\{([^}]*)\}', source.read()):
                    parts = re.findall(r'"(.*?)"', words)
                    paths.add('/'.join(parts[int(step)] for step in steps.split(', ')[1::2]).removeprefix('v3/'))
    return paths


def ask(url: str, method: str, seconds: int) -> str:
    """The status, and what is wrong."""
    request = urllib.request.Request(url, b'' if method == 'POST' else None, method=method)
    try:
        with urllib.request.urlopen(request, timeout=seconds) as answer:
            answer.read(1)
            return str(answer.status)
    except urllib.error.HTTPError as error:
        said = error.read().decode()
        page = json.loads(said) if said.startswith('{') else {'message': said.strip()}
        page = page.get('error', page)  # a stream has it one level deeper
        return f'{error.code} {page.get("code", "without code")}: {page.get("message", "")}'
    except TimeoutError:
        return 'nothing yet'


def differences_of_paths(paths: set[str]) -> Iterator[tuple[str, str]]:
    """Each method with its path, and what is answered."""
    answers: list[dict[str, str]] = []
    for program in (LOCKSTEPD, ETCD):
        with tempfile.TemporaryDirectory() as folder, Member(program, os.path.join(folder, 'data')) as member:
            answers.append({f'{method} /v3/{path}': ask(f'{member.client_url}/v3/{path}', method, WAITING.get(path, SECONDS_MAX))
                            for path in sorted(paths) for method in ('GET', 'POST')})
    for request, ours in answers[0].items():
        if ours != answers[1][request]:
            yield request, f'gets {ours}, by etcd {answers[1][request]}'


# --- what is known of them ---

# How lines of the table begin.
FLAG, PATH = ('--',), ('GET ', 'POST ')


def rows() -> list[tuple[str, str]]:
    """Lines of the table: what differs, and the reason."""
    with open(TABLE, encoding='utf-8') as file:
        known = [(what.strip(), why.strip()) for what, _, why in (line.partition(' | ') for line in file if not line.startswith('#'))]
    strange = [what for what, _ in known if not what.startswith(FLAG + PATH)]
    if strange:
        raise AssertionError(f'surface.txt has lines of neither flags nor paths: {strange}')
    return known


class Surface(unittest.TestCase):
    """Both ways: nothing differs without a reason, and no reason is left of what does not differ."""

    def compare(self, found: Iterator[tuple[str, str]], beginnings: tuple[str, ...]) -> None:
        """With those rows of the table that begin so."""
        known = {what: why for what, why in rows() if what.startswith(beginnings)}
        differences = [f'{what} {how}' for what, how in found]
        unexplained = [what for what in differences if what not in known]
        stale = [what for what in known if what not in differences]
        if '--forget' in sys.argv:
            with open(TABLE, encoding='utf-8') as file:
                lines = [line for line in file if line.partition(' | ')[0].strip() not in stale]
            with open(TABLE, 'w', encoding='utf-8') as file:
                file.writelines(lines)
            stale = []
        self.assertEqual([], [what for what, why in known.items() if not why], 'has no reason in surface.txt')
        self.assertFalse(stale, '\nsurface.txt has lines of what does not differ; --forget takes them out:\n' + '\n'.join(stale))
        self.assertFalse(unexplained, '\nsurface.txt lacks lines of what differs, with the reason behind ` | `:\n' + '\n'.join(unexplained))

    def test_flags(self) -> None:
        """What is taken, and has an effect."""
        self.compare(differences_of_flags(), FLAG)

    def test_paths(self) -> None:
        """Of the JSON gateway."""
        of_page, of_sources = paths_of_page(), paths_of_sources()
        self.assertEqual(of_page, of_sources)
        self.assertGreater(len(of_sources), 50)
        self.compare(differences_of_paths(of_sources), PATH)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
