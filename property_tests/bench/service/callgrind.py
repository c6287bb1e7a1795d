"""Counts the instructions of a cluster's members, on all their threads and without the kernel."""
import argparse
import dataclasses
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from property_tests.bench.service.harness import Cluster, Program

SLOWDOWN = 20  # as in slow_clock.cc


def add_counting_flags(command: argparse.ArgumentParser) -> None:
    command.add_argument('slow_clock', metavar='SLOW_CLOCK', type=Path, help='build/property_tests/bench/service/libslow_clock.so')
    command.add_argument('--members', type=int, choices=(1, 3), default=1, help='members of the cluster')
    command.add_argument('--profiles', type=Path, help="keep callgrind's files in this directory")


def under_callgrind(options: argparse.Namespace, program: Program, counts: Path) -> Program:
    """Each member writes a file whose name begins with `counts`."""
    valgrind = ('valgrind', '-q', '--tool=callgrind', '--instr-atstart=no', '--fair-sched=yes', f'--callgrind-out-file={counts}-%p')
    return dataclasses.replace(program, wrapper=('env', f'LD_PRELOAD={options.slow_clock.absolute()}', *valgrind))


def count(cluster: Cluster, counts: Path, work: Callable[[], object]) -> tuple[int, int]:
    """Returns the instructions that `work` costs the leader, and all members."""
    def control(flag: str) -> None:
        for process in cluster.processes:
            subprocess.run(['callgrind_control', flag, str(process.pid)], check=True, capture_output=True)

    leader = cluster.clients.index(cluster.leader())
    time.sleep(0.3 * SLOWDOWN)  # The store writes its last batch.
    control('--instr=on')
    work()
    time.sleep(0.3 * SLOWDOWN)
    control('--dump')
    control('--instr=off')
    dumps = [Path(f'{counts}-{process.pid}.1').read_text() for process in cluster.processes]
    totals = [int(re.findall(r'(?m)^(?:summary|totals): (\d+)', dump)[0]) for dump in dumps]
    return totals[leader], sum(totals)
