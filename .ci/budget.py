"""The time of ./test --all: stages run from the most valuable on, and those that do not fit into the time that is left are left out."""
import math
import re
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from process import Stopped

VARIABLE = 'LOCKSTEP_TEST_MINUTES'
MINUTES_DEFAULT = 80  # with the overrun, within the 90 minutes that CI allows
# What a stage may run on beyond the budget: most of it is done by then, and an estimate is no promise.
OVERRUN_SECONDS = 180


def minutes_from(text: str | None) -> int:
    """The budget that the environment variable asks for. Raises ValueError with a message for the user."""
    if not text:
        return MINUTES_DEFAULT
    if not re.fullmatch(r'[0-9]{1,6}', text):
        raise ValueError(f"{VARIABLE} is '{text}', which is no whole number of minutes. Set it to one, such as {VARIABLE}=90, "
                         f'or leave it unset for {MINUTES_DEFAULT}. 0 runs the fast tests alone.')
    return int(text)


class Budget:
    """`minutes`, of which `spent` seconds are over already."""

    def __init__(self, minutes: float, spent: float = 0, clock: Callable[[], float] = time.monotonic) -> None:
        self.clock = clock
        self.end = clock() - spent + minutes * 60

    def left(self) -> float:
        """The seconds that are left; 0 when it is over."""
        return max(0.0, self.end - self.clock())


@dataclass(frozen=True)
class Step:
    """A part of a stage, such as its build."""
    seconds: Callable[[], float]  # what it is going to take by the best of today's knowledge; 0 if it is done already
    run: Callable[[float], bool]  # until that time, when it raises Stopped. False: it has failed, and the next step makes no sense


@dataclass(frozen=True)
class Stage:
    """Steps that are worth something together only."""
    name: str
    steps: Sequence[Step]
    overrun: float = OVERRUN_SECONDS
    tests: Sequence[str] = ()  # the test programs, if each has a result of its own


def work_through(stages: Iterable[Stage], budget: Budget) -> list[str]:
    """Runs the stages that fit, one after the other. Returns what was left out, each with its reason."""
    left_out = []
    for stage in stages:
        # Before each step the rest of the stage has to fit anew: its build may have taken longer than it should.
        for done, step in enumerate(stage.steps):
            needed, left = sum(later.seconds() for later in stage.steps[done:]), budget.left()
            if needed > left:
                left_out.append(f'{stage.name}: needs about {math.ceil(needed / 60)} min, {math.floor(left / 60)} min left')
                break
            begin = budget.clock()
            try:
                if not step.run(budget.end + stage.overrun):
                    break
            except Stopped as stopped:
                how_far = f' ({stopped})' if str(stopped) else ''
                left_out.append(f'{stage.name}: stopped after {math.ceil((budget.clock() - begin) / 60)} min{how_far}, '
                                f'{math.ceil(needed / 60)} min were expected')
                break
    return left_out


def side_by_side(seconds: Iterable[float], slots: int) -> float:
    """How long tests of these durations take when `slots` of them run at a time."""
    free_at = [0.0] * slots
    for duration in seconds:
        free_at[free_at.index(min(free_at))] += duration
    return max(free_at)
