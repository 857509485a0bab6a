"""Runs a workload, and checks states of the disk against it.

A run without failures gives the answers after each step. A state has to pass `weir verify`, open, and give the answers
of one step between the last durable and the running one. Then it takes a write, the power fails again (also for what
the first process left unsynced, if it was only killed), and the answers must not have changed.
"""

from __future__ import annotations

import contextlib
import random
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

from disk import Disk, Tree, build
from recording import Event, acknowledge, events_of
from server import Server, Wrong
from workload import Durable, Workload

SAMPLES = Path(__file__).resolve().parent.parent / "StoredFormats"


class Moment(NamedTuple):
    """A disk with the last durable and the last acknowledged step of each writer."""

    disk: Disk
    durable: tuple[int, ...]
    acknowledged: tuple[int, ...]


class Trial:
    def __init__(self, binary: str, root: Path, workload: Workload, rng: random.Random) -> None:
        self.binary, self.root, self.workload, self.rng = binary, root, workload, rng
        self.actions = [step.action if isinstance(step, Durable) else step for step in workload.steps]
        with self.started(is_recorded=False) as server:
            self.answers = [server.read(workload.queries)]
            for action in self.actions:
                server.run(action)
                self.answers.append(server.read(workload.queries))

    @contextlib.contextmanager
    def started(self, is_recorded: bool) -> Iterator[Server]:
        """A server in a new folder, after the setup of the workload."""
        build({"files": None}, self.root)
        if self.workload.sample:
            (self.root / "home").mkdir()
            sample = SAMPLES / self.workload.sample / "home.tar.gz"
            subprocess.run(["tar", "-C", self.root / "home", "-xzf", sample], check=True)
        self.disk = Disk(self.root)
        self.disk.adopt()
        with Server(self.binary, self.root, self.workload, is_recorded) as server:
            for action in self.workload.setup:
                server.run(action)
            yield server

    def record(self) -> list[Event]:
        """Runs the steps, which are numbered from 1."""

        def write(writer: int) -> None:
            for index in range(writer, len(self.actions), self.workload.writers):
                server.run(self.actions[index])
                acknowledge(server.trace, index + 1)

        with self.started(is_recorded=True) as server, ThreadPoolExecutor(self.workload.writers) as pool:
            acknowledge(server.trace, 0)
            list(pool.map(write, range(self.workload.writers)))
        return events_of(server.trace)

    def moments(self) -> list[Moment]:
        """The disk before each sync and after each step."""
        workload, moments = self.workload, []
        durable, acknowledged = [0] * workload.writers, [0] * workload.writers
        events = self.record()
        has_begun = bool(workload.sample)
        for event in events:
            has_begun |= event.kind == "A"
            if event.kind == "A" and event.number:
                writer = (event.number - 1) % workload.writers
                acknowledged[writer] = event.number
                if not workload.is_lazy or isinstance(workload.steps[event.number - 1], Durable):
                    durable[writer] = event.number
            if event.kind in "ASF" and has_begun:
                moments.append(Moment(self.disk.copy(), tuple(durable), tuple(acknowledged)))
            self.disk.apply(event)
        for path, contents in self.disk.crash("killed", self.rng).items():
            is_same = contents is None or path.endswith("lock") or (self.root / path).read_bytes() == contents
            assert is_same, f"the recorder has missed a change of {path}"
        return moments

    def require_step(self, found: list[Any], moment: Moment) -> None:
        writers = self.workload.writers
        for index, answer in enumerate(found):
            allowed = self.answers[moment.durable[index % writers] : moment.acknowledged[index % writers] + writers + 1]
            if answer not in [answers[index] for answers in allowed]:
                steps = [step for step, answers in enumerate(self.answers) if answers[index] == answer]
                origin = f"is that of step {steps[-1]}" if steps else f"is of no step: {str(answer)[:300]}"
                raise Wrong(f"answer {index} {origin}")
        if self.workload.is_one_history and found not in allowed:
            raise Wrong("the answers are of different steps")

    def check(self, tree: Tree, mode: str, moment: Moment) -> None:
        workload = self.workload
        build(tree, self.root)
        disk = moment.disk.copy() if mode == "killed" else Disk(self.root)
        disk.adopt()
        verified = subprocess.run([self.binary, "verify", self.root / "home"], capture_output=True, text=True)
        with Server(self.binary, self.root, workload, is_recorded=True) as server:
            self.require_step(server.read(workload.queries), moment)
            server.run(workload.write)
            before = server.read([*workload.queries, workload.written])
        if verified.returncode and "home" in tree:
            raise Wrong(f"the home opens, but `weir verify` says: {(verified.stdout + verified.stderr).strip()[:300]}")
        for event in events_of(server.trace):
            disk.apply(event)
        build(disk.crash(self.rng.choice(workload.second_failures), self.rng), self.root)
        try:
            with Server(self.binary, self.root, workload) as server:
                after = server.read([*workload.queries, workload.written])
            if mode == "killed" and after[-1] == before[-1] and after != before:
                self.require_step(after[:-1], moment)
            elif after != before:
                raise Wrong(
                    next(f"{old} becomes {new}"[:400] for old, new in zip(before, after, strict=True) if old != new)
                )
        except Wrong as wrong:
            raise Wrong(f"after a second failure {wrong}") from None
