"""One member of workd, as record.py and work_test.py run it."""
from pathlib import Path
from typing import Any

import grpc

from property_tests import ROOT
from property_tests.process.service.rig import messages_of
from property_tests.support.member import WAIT_SECONDS_MAX, ServerProcess, free_port

WORK = messages_of(Path(__file__).with_name('workd') / 'work.proto')
CRASHES = messages_of(ROOT / 'core/service/crash/crashes.proto')
CHECKS = messages_of(ROOT / 'core/api/checks.proto')
SEAL_BYTES = 8  # at the start of a response to a peer


def call(target: int | str, path: str, request: bytes = b'', metadata: tuple[tuple[str, str], ...] = ()) -> bytes:
    """`target` is a port on the loopback interface, or a target in gRPC's syntax."""
    address = f'127.0.0.1:{target}' if isinstance(target, int) else target
    with grpc.insecure_channel(address, [('grpc.enable_http_proxy', 0), ('grpc.use_local_subchannel_pool', 1)]) as channel:
        return bytes(channel.unary_unary(path)(request, timeout=WAIT_SECONDS_MAX, metadata=metadata))


class WorkMember:
    """`folder` is its working directory, and has the data directory `member`."""

    def __init__(self, folder: Path, name: str = 'a') -> None:
        self.folder, self.name = folder, name
        self.client_port, self.peer_port = free_port(), free_port()
        self.client_url, self.peer_url = f'http://127.0.0.1:{self.client_port}', f'http://127.0.0.1:{self.peer_port}'

    def spawn(self, program: Path, *flags: str) -> ServerProcess:
        return ServerProcess([program, '--name', self.name, '--data-dir=member', '--listen-client-urls', self.client_url,
                              '--advertise-client-urls', self.client_url, '--listen-peer-urls', self.peer_url,
                              '--initial-advertise-peer-urls', self.peer_url, *flags], cwd=self.folder)

    def run(self, *steps: Any, metadata: tuple[tuple[str, str], ...] = ()) -> None:
        call(self.client_port, '/recorded.Work/Run', WORK.Script(steps=steps).SerializeToString(), metadata)

    def state(self) -> Any:
        return WORK.State.FromString(call(self.client_port, '/recorded.Work/Get'))

    @property
    def admin_target(self) -> int | str:
        """The releases up to 0.6.0 have no administration socket, and admit every client."""
        socket = self.folder / 'member/admin.sock'
        return f'unix:{socket}' if socket.exists() else self.client_port

    def crashes(self) -> Any:
        return CRASHES.ListCrashesResponse.FromString(call(self.admin_target, '/lockstep.Crashes/List'))

    def retry_work(self, work_id: int) -> None:
        call(self.admin_target, '/lockstep.Crashes/RetryWork', CRASHES.FailedWorkRequest(id=work_id).SerializeToString())

    def hashes(self) -> dict[str, str]:
        """Returns the state hashes that the member reports to its peers, by log index. They include its last 64 entries."""
        report = CHECKS.StateMarks.FromString(call(self.peer_port, '/lockstep.etcd.Peers/State')[SEAL_BYTES:])
        return {str(mark.index): f'{mark.high:016x}{mark.low:016x}' for mark in report.marks}


def step(action: str, name: str, value: str = '', delay_ms: int = 0) -> Any:
    return WORK.Step(action=action, name=name, value=value, delay_ms=delay_ms)
