"""The only place where the tests run etcdctl: once, until it succeeds, or in the background."""
import queue
import signal
import subprocess
import threading
from pathlib import Path

from property_tests.support.member import environment, retry

PATIENCE = 30  # seconds, for what takes a moment


class Lines:
    """A process that says something now and then."""

    def __init__(self, *arguments, stdin=None):
        self.process = subprocess.Popen(arguments, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.PIPE, text=True,
                                        env=environment(ETCDCTL_API='3'))
        self.lines = queue.Queue()
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        if stdin is not None:
            self.say(stdin)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.reader.join()
        self.process.stdin.close()
        self.process.stdout.close()

    def read(self):
        for line in self.process.stdout:
            self.lines.put(line.rstrip('\n'))

    def take(self, count):
        """The next lines, as soon as they are there."""
        taken = []
        while len(taken) < count:
            try:
                taken.append(self.lines.get(timeout=PATIENCE))
            except queue.Empty:
                raise AssertionError(f'{self.process.args} said no more than {taken}') from None
        return taken

    def say(self, text):
        self.process.stdin.write(text)
        self.process.stdin.flush()

    def is_silent(self):
        return self.lines.empty()

    def interrupt(self):
        """As Ctrl-C does; returns how it ended."""
        self.process.send_signal(signal.SIGINT)
        return self.process.wait(PATIENCE)


def run_etcdctl(endpoints: str, *arguments: str | Path, stdin: str | None = None, program: str = 'etcdctl',
                timeout: float = 60) -> subprocess.CompletedProcess[str]:
    """Runs etcdctl once, and returns its exit code and output. `program` replaces the etcdctl in PATH with that of a newer release."""
    variables = environment(ETCDCTL_API='3') if program == 'etcdctl' else environment()  # 3.6 and later warn of the variable
    return subprocess.run([program, '--endpoints', endpoints, *arguments], input=stdin, capture_output=True, text=True, timeout=timeout,
                          check=False, env=variables)


def etcdctl(endpoints: str, *arguments: str | Path, stdin: str | None = None, program: str = 'etcdctl', timeout: float = 60) -> str:
    """Returns the stdout of a command that must succeed. Otherwise it raises an AssertionError with stderr."""
    result = run_etcdctl(endpoints, *arguments, stdin=stdin, program=program, timeout=timeout)
    if result.returncode != 0:
        raise AssertionError(result.stderr)
    return result.stdout


def etcdctl_error(endpoints: str, *arguments: str, stdin: str | None = None) -> str:
    """Returns the stderr of a command that must fail."""
    result = run_etcdctl(endpoints, *arguments, stdin=stdin)
    if result.returncode == 0:
        raise AssertionError(f'etcdctl {arguments} succeeded:\n{result.stdout}')
    return result.stderr


def retry_etcdctl(endpoints: str, *arguments: str) -> str:
    """Repeats a command until it succeeds, and returns its stdout."""
    return str(retry(lambda: etcdctl(endpoints, *arguments), f'etcdctl {arguments} to succeed'))


def start_etcdctl(endpoints: str, *arguments: str, stdin: str | None = None) -> Lines:
    """Runs a command in the background, until the end of the `with` block."""
    return Lines('etcdctl', '--endpoints', endpoints, *arguments, stdin=stdin)


def start_watch(endpoints, *arguments, stdin=None):
    """`with start_watch(...) as told:` what etcdctl prints of a watch, three lines for an event: what, key, value."""
    return start_etcdctl(endpoints, 'watch', *arguments, stdin=stdin)


def wait_for(cluster):
    """Until it takes a write."""
    return retry_etcdctl(cluster.endpoints, 'put', 'are you there', 'yes')


def leader_of(cluster):
    for name in cluster.names:
        fields = etcdctl(f'127.0.0.1:{cluster.client_ports[name]}', 'endpoint', 'status', '-w', 'fields')
        said = {line.split(' : ')[0].strip('"'): line.split(' : ')[1] for line in fields.splitlines() if ' : ' in line}
        if said['Leader'] == said['MemberID']:
            return name
    raise AssertionError('nobody leads')
