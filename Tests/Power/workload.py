"""The description of a workload: its steps, and the queries that tell them apart."""

from __future__ import annotations

import time
from dataclasses import dataclass, field
from typing import NamedTuple

from server import Action


class Durable(NamedTuple):
    """A step after which all earlier ones are durable, in a workload whose steps are not by themselves."""

    action: Action


def pause(seconds: float) -> Durable:
    return Durable(lambda server: time.sleep(seconds))


@dataclass
class Workload:
    steps: list[Action | Durable]
    queries: list[Action]
    write: Action
    """Works in every state, and changes the answer to `written`. It is durable when it returns."""
    written: Action
    setup: list[Action] = field(default_factory=list)
    """Runs before the steps. The power does not fail meanwhile, but what it leaves unsynced can be lost later."""
    is_lazy: bool = False
    """Only `Durable` steps promise something."""
    second_failures: tuple[str, ...] = ("lost", "pages", "bytes")
    """The kinds of the power failure that follows the restart."""
    is_one_history: bool = True
    """All queries answer for the same step."""
    writers: int = 1
    """The steps are dealt to so many clients, which run at once. Each has the query with its own index."""
    sample: str = ""
    """The folder of Tests/StoredFormats whose home the server starts with. The power also fails during the start."""
    start: str = ""
    config: str = ""
    cluster: str = ""
    weight: float = 1
