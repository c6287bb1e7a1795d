"""A cluster of lockstepd or etcd on free ports of the loopback, for tests. Its peers talk through a proxy where one is wanted."""
import os
import signal
import subprocess
import time

from property_tests.support.founding import found
from property_tests.support.member import READY, WAIT_SECONDS_MAX, ServerProcess, free_port, metric, wait_until
from property_tests.support.proxy import Proxy


class Cluster:
    """`with Cluster(program, directory, size) as cluster:` has started all members when the body begins; whether they serve yet is
    for the body to see. All of them are killed behind it."""

    def __init__(self, program, directory, size, is_proxied=False, flags=(), schemes=('http', 'http')):
        self.program, self.directory, self.flags = program, directory, list(flags)
        self.client_scheme, self.peer_scheme = schemes
        self.names = [f'm{i}' for i in range(size)]
        self.client_ports = {name: free_port() for name in self.names}
        self.peer_ports = {name: free_port() for name in self.names}  # where they listen
        self.initial = {}  # with whom a member begins, unless with all
        self.states = {}   # `existing` for who joined later
        self.processes = {}
        # start() founds a service's cluster as soon as all members run.
        self.awaits_founding = size > 1 and not os.path.basename(program).startswith(('lockstepd', 'etcd'))
        self.paused = set()
        self.proxy = None
        self.advertised_ports = self.peer_ports
        if is_proxied:
            self.advertised_ports = {name: free_port() for name in self.names}
            self.proxy = Proxy(self.pids)
            for name in self.names:
                self.proxy.listen(self.advertised_ports[name], name, self.peer_ports[name])

    def pids(self):
        return {name: process.pid for name, process in list(self.processes.items()) if process.poll() is None}

    @property
    def endpoints(self):
        return ','.join(f'127.0.0.1:{self.client_ports[name]}' for name in self.names)

    def admin_endpoint(self, name):
        """The data directory, through whose socket our tools administer the member of a service."""
        return os.path.join(self.directory, name)

    @property
    def admin_endpoints(self):
        return ','.join(map(self.admin_endpoint, self.names))

    def peer_url(self, name):
        return f'{self.peer_scheme}://127.0.0.1:{self.advertised_ports[name]}'

    def client_url(self, name):
        return f'{self.client_scheme}://127.0.0.1:{self.client_ports[name]}'

    def join(self, name):
        """A member that has been added to the cluster already; ports of its own unless it had some."""
        if name not in self.names:
            self.expect(name)
        self.states[name] = 'existing'
        self.start(name)

    def expect(self, name):
        """It will join."""
        self.names.append(name)
        self.client_ports[name], self.peer_ports[name] = free_port(), free_port()
        self.initial[name] = list(self.names)

    def command(self, name):
        client = self.client_url(name)
        peers = ','.join(f'{other}={self.peer_url(other)}' for other in self.initial.get(name, self.names))
        return [self.program, '--name', name, '--data-dir', os.path.join(self.directory, name),
                '--listen-client-urls', client, '--advertise-client-urls', client,
                '--listen-peer-urls', f'{self.peer_scheme}://127.0.0.1:{self.peer_ports[name]}',
                '--initial-advertise-peer-urls', self.peer_url(name),
                '--initial-cluster', peers, '--initial-cluster-token', 'test', '--initial-cluster-state', self.states.get(name, 'new'),
                *self.flags]

    def start(self, name):
        self.processes[name] = ServerProcess(self.command(name), os.path.join(self.directory, name + '.log'))
        if self.awaits_founding and self.processes.keys() >= set(self.names):
            self.awaits_founding = False
            found(self.admin_endpoint(self.names[0]), lambda: self.processes[self.names[0]].poll() is not None)

    def wait_until_ready(self, *names, timeout=WAIT_SECONDS_MAX):
        """Until these members, or all, have logged since their last start that they serve. Fails if one of them exits first."""
        for name in names or self.names:
            self.processes[name].wait_for_log(READY, timeout)

    def kill(self, name):
        """kill -9; also what is paused dies."""
        process = self.processes[name]
        if process.poll() is None:
            process.kill()
        process.wait()
        self.paused.discard(name)

    def pause(self, name):
        self.processes[name].send_signal(signal.SIGSTOP)
        self.paused.add(name)

    def resume(self, name):
        if name in self.paused:
            self.processes[name].send_signal(signal.SIGCONT)
            self.paused.discard(name)

    def heal(self):
        """Everybody runs, and hears everybody."""
        if self.proxy:
            self.proxy.heal()
        for name in self.names:
            self.resume(name)
            if self.processes[name].poll() is not None:
                self.start(name)

    def dead(self):
        return [name for name, process in self.processes.items() if process.poll() is not None]

    def last_words(self, name, lines=20):
        with open(os.path.join(self.directory, name + '.log'), encoding='utf-8', errors='replace') as log:
            return ''.join(log.readlines()[-lines:])

    def wait_for_writes(self, count):
        """Until the first member has applied `count` more puts than now."""
        def puts():
            return metric(self.client_url(self.names[0]), 'etcd_mvcc_put_total')
        wanted = puts() + count
        wait_until(lambda: puts() >= wanted, f'{count} writes')

    def count_logged(self, text):
        """How often `text` occurs in the logs of all members."""
        return sum(self.last_words(name, lines=0).count(text) for name in self.processes)

    def wait_for_log(self, *texts, times=1):
        """Until each of `texts` has been logged `times` more often than now."""
        wanted = {text: self.count_logged(text) + times for text in texts}
        wait_until(lambda: all(self.count_logged(text) >= count for text, count in wanted.items()), f'the log lines {texts}')

    def __enter__(self):
        for name in self.names:
            self.start(name)
        return self

    def __exit__(self, *_):
        for name in self.processes:
            self.kill(name)
        if self.proxy:
            self.proxy.stop()


class Drive:
    """`lockstep drive` in the background."""

    def __init__(self, lockstep, endpoints, history, seconds, *more):
        self.history = history
        self.process = subprocess.Popen(
            [lockstep, 'drive', '--endpoints', endpoints, '-o', history, '--seconds', str(seconds), '--json', *more],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.begin = time.monotonic()

    def finish(self, seconds_max):
        """(exit code, stdout, stderr)"""
        try:
            out, err = self.process.communicate(timeout=seconds_max)
        except subprocess.TimeoutExpired:
            self.process.kill()
            out, err = self.process.communicate()
            raise AssertionError(f'lockstep drive did not end\n{out}{err}') from None
        return self.process.returncode, out, err
