"""How long a piece of work takes on this machine, estimated from how fast the machine compiles one fixed file.

Machines differ by a factor of four. So durations.py says how many such files could be compiled meanwhile, and Yardstick turns that into
seconds.
"""
import enum
import os
import subprocess
import time
from dataclasses import dataclass

# A second or two of one core, spent as our own files spend theirs: on headers, templates and the optimiser.
SOURCE = b'''
#include <algorithm>
#include <iostream>
#include <map>
#include <string>
#include <vector>
int main(int count, char** words) {
  std::map<std::string, std::vector<int>> places;
  for (int i = 0; i < count; ++i) places[words[i]].push_back(i);
  std::vector<std::pair<std::string, std::vector<int>>> sorted(places.begin(), places.end());
  std::sort(sorted.begin(), sorted.end(), [](const auto& a, const auto& b) { return a.second.size() > b.second.size(); });
  for (const auto& [word, where] : sorted) std::cout << word << ' ' << where.size() << std::endl;
}
'''


class Pace(enum.Enum):
    """What decides how long a piece of work takes."""
    ALL_CORES = 'ALL_CORES'  # as many processes as there are cores, such as a build
    TWO_CORES = 'TWO_CORES'  # two processes, such as a simulation with --jobs 2
    ONE_CORE = 'ONE_CORE'
    CLOCK = 'CLOCK'  # mostly waits, and so takes the same time everywhere


@dataclass(frozen=True)
class Takes:
    """`number` yardsticks, or seconds where the clock is what decides."""
    number: float
    pace: Pace

    def __str__(self) -> str:
        return f'Takes({self.number:.0f}, {self.pace.value})'


@dataclass(frozen=True)
class Yardstick:
    """What compiling the fixed file costs here while every core does it."""
    core_seconds: float  # of one core
    machine_seconds: float  # from the end of one compilation to the end of the next

    def seconds(self, takes: Takes) -> float:
        """How long such work takes here."""
        return takes.number * self._unit(takes.pace)

    def takes(self, seconds: float, pace: Pace) -> Takes:
        """The other way round: what durations.py should say about work that took `seconds` here."""
        return Takes(seconds / self._unit(pace), pace)

    def _unit(self, pace: Pace) -> float:
        # A container may have a share of the cores only, and then two processes do not run at the speed of two cores.
        return {
            Pace.ALL_CORES: self.machine_seconds,
            Pace.TWO_CORES: max(self.core_seconds / 2, self.machine_seconds),
            Pace.ONE_CORE: max(self.core_seconds, self.machine_seconds),
            Pace.CLOCK: 1.0,
        }[pace]


def core_count() -> int:
    """The cores that this process may use."""
    return len(os.sched_getaffinity(0))


def measure() -> Yardstick:
    """Compiles the fixed file once per core, all at the same time and past any compiler cache."""
    command = ['g++', '-std=c++20', '-O2', '-x', 'c++', '-S', '-o', '-', '-']
    environment = {**os.environ, 'CCACHE_DISABLE': '1'}
    count = core_count()
    cpu_before, begin = _cpu_seconds_of_children(), time.monotonic()
    compilers = []
    for _ in range(count):
        # Every compiler has its own pipe, which holds the whole source: no write waits for a compiler to read.
        compiler = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, env=environment)
        assert compiler.stdin is not None
        compiler.stdin.write(SOURCE)
        compiler.stdin.close()
        compilers.append(compiler)
    statuses = [compiler.wait() for compiler in compilers]
    if any(statuses):
        raise RuntimeError(f'{" ".join(command)} ended with {statuses}')
    return Yardstick((_cpu_seconds_of_children() - cpu_before) / count, (time.monotonic() - begin) / count)


def _cpu_seconds_of_children() -> float:
    times = os.times()
    return times.children_user + times.children_system
