"""A small name server for tests, on 127.0.0.1:53 of a private network namespace."""
import os
import shutil
import socket
import struct
import subprocess
import sys
import threading

IN_NAMESPACE = 'LOCKSTEP_TEST_NETWORK'  # set inside the private network namespace
A, PTR, SRV = 1, 12, 33
NO_SUCH_NAME = 3


def enter_network() -> bool:
    """Begins this program again where there is a loopback and nothing else. False: there is no such place here."""
    if IN_NAMESPACE in os.environ:
        subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
        return True
    if shutil.which('ip') is None:  # the callers would blame the machine
        print('SKIP: iproute2 is not installed')
        sys.exit(77)
    for flags in ('-nm', '-rnm'):
        probe = subprocess.run(['unshare', flags, 'ip', 'link', 'set', 'lo', 'up'], capture_output=True, check=False)
        if probe.returncode == 0:
            os.environ[IN_NAMESPACE] = flags
            os.execvp('unshare', ['unshare', flags, sys.executable, *sys.argv])
    return False


def be_the_only_one(folder: str) -> None:
    """Makes 127.0.0.1 the resolver of this namespace. `folder` must outlive the namespace."""
    path = os.path.join(folder, 'resolv.conf')
    with open(path, 'w', encoding='ascii') as file:
        file.write('nameserver 127.0.0.1\noptions timeout:1 attempts:1\n')
    subprocess.run(['mount', '--bind', path, '/etc/resolv.conf'], check=True)


def encoded(name: str) -> bytes:
    return b''.join(bytes([len(part)]) + part.encode() for part in name.split('.')) + b'\0'


class NameServer:
    """`hosts` has addresses by name, `services` has (port, target) by name, `pointers` has PTR targets by name. Questions for `silent`
    names are not answered."""

    def __init__(self) -> None:
        self.hosts: dict[str, str] = {}
        self.services: dict[str, list[tuple[int, str]]] = {}
        self.pointers: dict[str, list[str]] = {}
        self.silent: set[str] = set()
        self.asked: list[str] = []
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.bind(('127.0.0.1', 53))
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        while True:
            question, caller = self._socket.recvfrom(4096)
            answer = self._answer(question)
            if answer is not None:
                self._socket.sendto(answer, caller)

    def _answer(self, question: bytes) -> bytes | None:
        at, parts = 12, []
        while question[at]:
            parts.append(question[at + 1:at + 1 + question[at]].decode())
            at += 1 + question[at]
        name = '.'.join(parts).lower()
        kind, = struct.unpack('!H', question[at + 1:at + 3])
        self.asked.append(name)
        if name in self.silent:
            return None
        records = []
        if kind == A and name in self.hosts:
            records = [socket.inet_aton(self.hosts[name])]
        if kind == SRV:
            records = [struct.pack('!HHH', 0, 0, port) + encoded(target) for port, target in self.services.get(name, [])]
        if kind == PTR:
            records = [encoded(target) for target in self.pointers.get(name, [])]
        is_known = name in self.hosts or name in self.services or name in self.pointers
        header = question[:2] + struct.pack('!HHHHH', 0x8180 | (0 if is_known else NO_SUCH_NAME), 1, len(records), 0, 0)
        answers = b''.join(b'\xc0\x0c' + struct.pack('!HHIH', kind, 1, 1, len(data)) + data for data in records)
        return header + question[12:at + 5] + answers
