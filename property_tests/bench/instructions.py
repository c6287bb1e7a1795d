#!/usr/bin/python3
"""The instructions that a put and a linearizable range take with 100 clients, counted by callgrind in all threads. Not part of any test.

usage: instructions.py LOCKSTEPD LOCKSTEP
"""
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from property_tests.support.member import Member

WARM_UP_PER_CLIENT = 20  # requests that `lockstep bench` sends first
CHECKPOINT_SECONDS = 7


def per_request(lockstepd: str, lockstep: str, load: str, clients: int, count: int, flags: list[str]) -> float:
    """On a fresh member with these flags. A put includes its share of the next checkpoint."""
    def run(*command: object) -> None:
        subprocess.run(list(map(str, command)), check=True, capture_output=True)

    with tempfile.TemporaryDirectory() as folder:
        valgrind = ['valgrind', '--tool=callgrind', f'--callgrind-out-file={folder}/counts']
        with Member(lockstepd, f'{folder}/data', flags, valgrind) as member:
            bench = (lockstep, 'bench', load, '--endpoint', member.client_url, '--clients', clients, '--operations', count)
            run(*bench, '--fill')
            time.sleep(CHECKPOINT_SECONDS)
            run('callgrind_control', '--zero', member.process.pid)
            run(*bench)
            time.sleep(CHECKPOINT_SECONDS if load == 'put' else 0)
            run('callgrind_control', '--dump', member.process.pid)
        total = re.findall(r'^summary: (\d+)', Path(folder, 'counts.1').read_text(encoding='utf-8'), re.MULTILINE)[0]
    return int(total) / (count + WARM_UP_PER_CLIENT * clients)


if __name__ == '__main__':
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    for name in ('put', 'range'):
        print(f'{name}: {per_request(sys.argv[1], sys.argv[2], name, 100, 20_000, []):.0f} instructions')
