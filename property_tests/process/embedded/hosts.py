"""Processes of host.cc."""
import os
import queue
import subprocess
import threading
from contextlib import suppress
from pathlib import Path

from property_tests.support.member import free_port

TIMEOUT_SECONDS = 180


def cluster_settings(folder: Path, size: int) -> list[dict[str, str]]:
    peers = [f'http://127.0.0.1:{free_port()}' for _ in range(size)]
    cluster = ','.join(f'm{i}={url}' for i, url in enumerate(peers))
    return [{'name': f'm{i}', 'data-dir': f'{folder}/m{i}', 'listen-peer-urls': url, 'initial-cluster': cluster,
             'listen-client-urls': f'http://127.0.0.1:{free_port()}', 'log-outputs': f'{folder}/m{i}.log'} for i, url in enumerate(peers)]


class Host:
    def __init__(self, program: str, settings: dict[str, str]) -> None:
        self.process = subprocess.Popen([program, *(f'{name}={value}' for name, value in settings.items())], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)
        self.output: dict[str, list[str]] = {}  # the rest of each line, by its first word
        self._ends: queue.Queue[bool] = queue.Queue()
        self._open_count = 0  # the commands whose end run() has not seen
        self._reader = threading.Thread(target=self._read)
        self._reader.start()

    def _read(self) -> None:
        assert self.process.stdout is not None
        for line in self.process.stdout:
            word, _, rest = line.rstrip('\n').partition(' ')
            self.output.setdefault(word, []).append(rest)
            if word == 'done':
                self._ends.put(True)
        self._ends.put(False)

    def send(self, command: str) -> None:
        assert self.process.stdin is not None
        self._open_count += 1
        with suppress(BrokenPipeError):
            os.write(self.process.stdin.fileno(), command.encode() + b'\n')

    def run(self, command: str) -> bool:
        """Returns False if the process has ended instead."""
        self.send(command)
        while self._open_count > 0:
            self._open_count -= 1
            if not self._ends.get(timeout=TIMEOUT_SECONDS):
                return False
        return True

    def end(self) -> int:
        assert self.process.stdin is not None
        self.process.stdin.close()
        return self.process.wait(TIMEOUT_SECONDS)

    def __enter__(self) -> 'Host':
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self._reader.join()
        self.process.__exit__(None, None, None)
