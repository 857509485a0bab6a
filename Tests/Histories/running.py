"""Runs seeded random histories, shrinks a failing one to a short script, and reports the pairs of operations seen.

A history is a list of steps. A step is the name of an operation and the seed of its arguments, so a history still runs
when steps are taken out. `README.md` lists the environment variables.
"""

import os
import random
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from itertools import pairwise
from typing import Protocol

from process import Process

FIRST_SEED = int(os.environ.get("WEIR_TEST_SEED", "1"))
SCALE = float(os.environ.get("WEIR_TEST_SCALE", "1"))
STEPS = int(os.environ.get("WEIR_HISTORY_STEPS", "50"))
SHRINK_RUNS = int(os.environ.get("WEIR_HISTORY_SHRINK_RUNS", "300"))
FAILURES_SHOWN = int(os.environ.get("WEIR_HISTORY_FAILURES", "1"))
SWITCHED_OFF = frozenset(filter(None, os.environ.get("WEIR_HISTORY_WITHOUT", "").split(",")))

Step = tuple[str, int]


class Mismatch(AssertionError):
    """Weir and the model disagree. Shrinking keeps the `kind`, so that it stays with one fault."""

    def __init__(self, kind: str, details: str):
        super().__init__(f"{kind}: {details}")
        self.kind = kind


class History(Protocol):
    """A model and a process that go through the same operations. The constructor takes the seed."""

    process: Process
    weights: dict[str, float]
    """The operations that the seed enables, with their relative frequencies."""

    def apply(self, operation: str, chance: random.Random) -> bool:
        """Runs and checks one operation. Returns False if the state gives it nothing to do.

        Raises an AssertionError, usually a `Mismatch`, if the check fails.
        """

    def finish(self) -> None:
        """Runs the checks at the end of the history."""


@dataclass
class Failure:
    seed: int
    steps: list[Step]
    script: list[str]
    error: AssertionError

    @property
    def kind(self) -> str:
        return getattr(self.error, "kind", type(self.error).__name__)

    def __str__(self) -> str:
        lines = [f"// seed {self.seed}: {', '.join(operation for operation, _ in self.steps)}", *self.script]
        return "\n".join([*lines, *(f"// {line}" for line in str(self.error).splitlines())])


class Coverage:
    """Counts the operations, and the pairs of them that ran one directly after the other."""

    def __init__(self, operations: Iterable[str]):
        self.operations = sorted(set(operations) - SWITCHED_OFF)
        self.counts, self.pairs, self.histories = Counter(), Counter(), 0

    def add(self, steps: list[Step]) -> None:
        operations = [operation for operation, _ in steps]
        self.counts.update(operations)
        self.pairs.update(pairwise(operations))
        self.histories += 1

    def unseen_operations(self) -> list[str]:
        return [operation for operation in self.operations if not self.counts[operation]]

    def __str__(self) -> str:
        unseen = [f"{a} > {b}" for a in self.operations for b in self.operations if not self.pairs[a, b]]
        total = len(self.operations) ** 2
        text = f"{self.histories} histories, {self.counts.total()} steps, {total - len(unseen)} of {total} pairs seen"
        return text + (f"; unseen: {', '.join(unseen[:40])}{', ...' * (len(unseen) > 40)}" if unseen else "")


def seeds(count: int) -> range:
    """Returns the seeds of a run. `count` is their number unless the environment changes it."""
    return range(FIRST_SEED, FIRST_SEED + int(os.environ.get("WEIR_HISTORIES", max(1, count * SCALE))))


def swarm(chance: random.Random, weights: dict[str, float], always: Iterable[str] = ()) -> dict[str, float]:
    """Returns a random subset of the weighted operations or features, which includes `always`."""
    share = chance.choice([0.3, 0.5, 0.8])
    chosen = {name: weight for name, weight in weights.items() if chance.random() < share or name in always}
    return {name: weight for name, weight in chosen.items() if name not in SWITCHED_OFF}


def run(start: Callable[[int], History], seed: int, planned: list[Step] | None = None) -> list[Step] | Failure:
    """Runs the planned steps, or else `STEPS` random ones. Returns the steps that had something to do."""
    history, done = start(seed), []
    try:
        for operation, arguments in _random_steps(history, seed, done) if planned is None else planned:
            done.append((operation, arguments))
            if not history.apply(operation, random.Random(arguments)):
                done.pop()
        history.finish()
    except AssertionError as error:
        return Failure(seed, done, history.process.script, error)
    finally:
        history.process.close()
    return done


def _random_steps(history: History, seed: int, done: list[Step]) -> Iterable[Step]:
    chance = random.Random(f"steps {seed}")
    operations, weights = list(history.weights), list(history.weights.values())
    for _ in range(STEPS * 100):
        if len(done) >= STEPS:
            return
        yield chance.choices(operations, weights)[0], chance.getrandbits(32)
    raise RuntimeError(f"the operations of seed {seed} have nothing to do")


def shrink(start: Callable[[int], History], failure: Failure) -> Failure:
    """Removes ever shorter runs of steps while the history fails in the same way (delta debugging)."""
    size, runs = max(1, len(failure.steps) // 2), 0
    while runs < SHRINK_RUNS:
        before, end = len(failure.steps), len(failure.steps)
        while end > 0 and runs < SHRINK_RUNS:
            begin = max(0, end - size)
            outcome = run(start, failure.seed, failure.steps[:begin] + failure.steps[end:])
            runs += 1
            if isinstance(outcome, Failure) and outcome.kind == failure.kind:
                failure = outcome
            end = min(begin, len(failure.steps))
        if size == 1 and len(failure.steps) == before:
            break
        size = max(1, size // 2)
    return failure


def check(start: Callable[[int], History], operations: Iterable[str], count: int) -> Coverage:
    """Runs the histories of `seeds(count)`, and raises an AssertionError with shrunk scripts if any fails.

    The run ends at `FAILURES_SHOWN` kinds of failure.
    """
    coverage, failed, shown = Coverage(operations), [], {}
    for seed in seeds(count):
        outcome = run(start, seed)
        coverage.add(outcome.steps if isinstance(outcome, Failure) else outcome)
        if isinstance(outcome, Failure):
            failed.append(seed)
            if outcome.kind not in shown:
                shown[outcome.kind] = shrink(start, outcome)
            if len(shown) >= FAILURES_SHOWN:
                break
    if failed:
        summary = f"{len(failed)} of {coverage.histories} histories fail: seeds {failed[:50]}"
        raise AssertionError("\n\n".join([summary, *map(str, shown.values())]))
    return coverage
