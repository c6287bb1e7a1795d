"""Members of paymentsd, which change their program and their environment one at a time."""
import contextlib
import http.client
import itertools
import json
import threading
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from property_tests.compat.upgrade.rolling import LEVEL, SocketCluster
from property_tests.process.archive.archive_rig import command
from property_tests.process.service.rig import OPENER
from property_tests.support.member import metric, retry, wait_until

RELEASED_LEVEL = 22
PAYMENTS_PER_STEP = 100
CENTS = 150  # the fix changes its fee from 1 to 2


class PaymentsCluster(SocketCluster):
    def __init__(self, program: Path, directory: Path, *variables: str, size: int = 3) -> None:
        super().__init__(str(program), str(directory), size, flags=['--enable-log-api'])
        self.variables = variables  # of the members that start from now on
        self.acknowledged: dict[str, int] = {}  # the fee of each payment, by its ID

    def command(self, name: str) -> list[str]:
        return ['prlimit', '--core=0', 'env', *self.variables, *super().command(name)]

    def levels(self) -> set[float]:
        return {metric(self.client_url(name), LEVEL) for name in self.names}

    def pay(self, name: str, payment_id: str) -> str:
        """Returns the error, or an empty string."""
        request = urllib.request.Request(self.client_url(name) + '/upgraded.Payments/Pay',
                                         json.dumps({'id': payment_id, 'cents': CENTS}).encode())
        try:
            with OPENER.open(request, timeout=5) as response:
                self.acknowledged[payment_id] = json.load(response)['fee']
            return ''
        except urllib.error.HTTPError as error:
            with error:
                return error.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return repr(error)

    @contextlib.contextmanager
    def paying(self) -> Iterator[None]:
        """Sends payments to each of the first three members in turn."""
        is_over = threading.Event()

        def send() -> None:
            for number, name in enumerate(itertools.cycle(self.names[:3])):
                if is_over.wait(0.005):
                    return
                self.pay(name, f'payment {number}')

        with ThreadPoolExecutor() as pool:
            sending = pool.submit(send)
            try:
                yield
            finally:
                is_over.set()
                sending.result()

    def supervise_until(self, condition: Callable[[], object], what: str) -> None:
        def restart_and_check() -> object:
            for name in self.dead():
                self.start(name)
            return condition()
        wait_until(restart_and_check, what, details=self.log_ends)

    def log_ends(self) -> str:
        return '\n'.join(f'{name}:\n{self.last_words(name, 8)}' for name in self.processes)

    def wait_for_payments(self) -> None:
        wanted = len(self.acknowledged) + PAYMENTS_PER_STEP
        wait_until(lambda: len(self.acknowledged) >= wanted, 'more payments', details=self.log_ends)

    def deploy(self, program: Path, *variables: str) -> None:
        self.program, self.variables = str(program), variables
        for name in self.names:
            self.processes[name].stop()
            self.start(name)
            self.wait_until_ready(name)
            self.wait_for_payments()

    def add_member(self, tool: Path) -> None:
        name, endpoints = f'm{len(self.names)}', self.endpoints
        self.expect(name)
        retry(lambda: command(tool, 'member', 'add', name, '--peer-urls', self.peer_url(name), '--client-urls', self.client_url(name),
                              '--endpoints', endpoints), 'the new member')
        self.join(name)
        self.wait_until_ready(name)

    def crash(self, payment_id: str) -> None:
        """Returns once the payment has ended a member. An election may drop an attempt."""
        wait_until(lambda: self.dead() or not self.pay('m0', payment_id), 'a crash', interval=1)
        assert payment_id not in self.acknowledged


def payments_in(program: Path, *source: object) -> dict[str, Any]:
    lines = command(program, 'dump', *source, '--table=payments').splitlines()
    return {row['key']: row['value'] for row in map(json.loads, (line for line in lines if line.startswith('{')))}
