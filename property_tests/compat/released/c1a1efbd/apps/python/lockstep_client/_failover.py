"""Chooses the member for a client's next attempt, and the pause before it, as core/service/client/failover.cc does."""
import random
from collections.abc import Sequence

from ._options import Member

# All durations are in seconds.
RETRY_PAUSE = 0.02
CONNECT_TIMEOUT = 2.0
ROUNDS_MAX = 4

# The pauses must not consume or depend on the program's seeded random numbers.
_RANDOM = random.SystemRandom()


class Failover:
    """The connect timeout and the pause grow with each round in which all members fail."""

    def __init__(self, members: Sequence[Member]) -> None:
        self._members = members
        self._index = 0
        self._failure_count = 0

    @property
    def member(self) -> Member:
        return self._members[self._index]

    @property
    def connect_timeout(self) -> float:
        return CONNECT_TIMEOUT * (1 + self._round())

    def on_failure(self) -> float:
        """Moves on to the next member, and returns the pause before the next attempt."""
        pause = RETRY_PAUSE * (1 << self._round())
        self._failure_count += 1
        self.move_on()
        return _RANDOM.uniform(pause / 2, pause)

    def move_on(self) -> None:
        self._index = (self._index + 1) % len(self._members)

    def forget_failures(self) -> None:
        self._failure_count = 0

    def _round(self) -> int:
        return min(self._failure_count // len(self._members), ROUNDS_MAX)
