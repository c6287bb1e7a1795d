#!/usr/bin/python3
"""A server with many keys is saved while others write: how long that takes, what puts feel of it, and what memory the server needs.

usage: backup.py LOCKSTEP SERVER [SERVER] [--keys 1000000] [--rate 2000] [--seconds 20]

Keys have 8 bytes and values 256. Puts come at the rate for some seconds, first alone, then while one backup follows the other, all of them
by `lockstep snapshot save`. Memory is the server's anonymous memory; a backup's own, and what it does to that of others, is the difference.
The last line of each server is a backup without concurrent writes. Not part of any test.
"""
import argparse
import json
import os
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from servers import PeakMemory, Server  # noqa: E402


def start_puts(lockstep: str, server: Server, keys: int, *more: str) -> 'subprocess.Popen[str]':
    load = [lockstep, 'bench', 'put', '--endpoint', server.endpoint, '--key-space', str(keys), '--clients', '100', '--json']
    return subprocess.Popen([*load, *more], stdout=subprocess.PIPE, text=True)


def figures(puts: 'subprocess.Popen[str]') -> str:
    out, _ = puts.communicate()
    if puts.returncode != 0:
        sys.exit(f'lockstep bench ended with {puts.returncode}\n{out}')
    median = json.loads(out)['targets'][0]['median']

    def milliseconds(name: str) -> float:
        return float(median[name]) / 1000
    return f'puts p50 {milliseconds("p50_us"):.2f} p99 {milliseconds("p99_us"):.2f} max {milliseconds("max_us"):.0f} ms'


def save(lockstep: str, server: Server, file: str) -> float:
    begin = time.monotonic()
    subprocess.run([lockstep, 'snapshot', 'save', file, '--endpoints', server.endpoint], stdout=subprocess.DEVNULL, check=True)
    return time.monotonic() - begin


def measure(args: argparse.Namespace, server: Server, file: str) -> None:
    if start_puts(args.lockstep, server, args.keys, '--sequential', '--operations', str(args.keys)).wait() != 0:
        sys.exit(f'{server.name} could not be filled')
    time.sleep(5)
    timed = ('--rate', str(args.rate), '--seconds', str(args.seconds))
    print(f'{server.name}, {args.rate} puts a second: {figures(start_puts(args.lockstep, server, args.keys, *timed))}', flush=True)
    before = server.memory_bytes()
    took = []
    with PeakMemory(server) as peak:
        puts = start_puts(args.lockstep, server, args.keys, *timed)
        time.sleep(0.5)
        while puts.poll() is None:
            took.append(save(args.lockstep, server, file))
        said = figures(puts)
    print(f'{server.name}, saved {len(took)} times meanwhile, each in {min(took):.1f} to {max(took):.1f} s: {said}; '
          f'anonymous memory at most {peak.bytes >> 20} MiB, before that {before >> 20}', flush=True)
    time.sleep(5)
    alone = save(args.lockstep, server, file)
    print(f'{server.name}, saved without writes: {alone:.1f} s, {os.path.getsize(file) / 1e6:.0f} MB', flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('lockstep')
    parser.add_argument('servers', nargs='+')
    parser.add_argument('--keys', type=int, default=1_000_000)
    parser.add_argument('--rate', type=int, default=2000)
    parser.add_argument('--seconds', type=int, default=20)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix='lockstep-backup-') as folder, open(os.path.join(folder, 'log'), 'w', encoding='utf-8') as log:
        for path in args.servers:
            server = Server(os.path.basename(path), path, log)
            try:
                measure(args, server, os.path.join(folder, 'backup.db'))
            finally:
                server.stop()


if __name__ == '__main__':
    main()
