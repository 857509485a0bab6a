"""A model of a disk, which gives the states that a power failure may leave. All that was synced is there. Of the rest:

lost       nothing
killed     everything
names      all changes of directories, but no bytes
bytes      all bytes, but no changes of directories
zeros      all changes of directories and sizes, but no bytes
pages      directory changes up to any one; each 4 KiB of a file, and its size, from any moment since its sync
reordered  any subset of the directory changes, and sectors of 512 bytes
"""

from __future__ import annotations

import copy
import os
import random
import shutil
from pathlib import Path
from typing import NamedTuple

from recording import Event

Tree = dict[str, bytes | None]
"""Paths with their contents; None is a directory."""

MODES = ["lost", "killed", "names", "bytes", "zeros", "pages", "pages", "reordered", "reordered"]


class Change(NamedTuple):
    """A node loses one name, gets one, or both at once. A name is a directory's node and a text."""

    node: int
    old: tuple[int, str] | None
    new: tuple[int, str] | None

    def apply(self, names: dict[tuple[int, str], int]) -> None:
        if self.old and names.get(self.old) == self.node:
            del names[self.old]
        if self.new:
            names[self.new] = self.node


def written(contents: bytes, events: list[Event]) -> bytes:
    if not events:
        return contents
    result = bytearray(contents)
    for event in events:
        result.extend(bytes(max(0, event.number - len(result))))
        if event.kind == "T":
            del result[event.number :]
        else:
            result[event.number : event.number + len(event.data)] = event.data
    return bytes(result)


class Disk:
    """The files below `root`: what is synced, and what is not. Node 0 is the root."""

    def __init__(self, root: Path) -> None:
        self.root, self.count = root, 0
        self.nodes = {root.stat().st_ino: 0}
        self.names: dict[tuple[int, str], int] = {}
        self.changes: list[Change] = []
        self.unsynced_changes: set[int] = set()
        self.contents: dict[int, bytes] = {}
        self.writes: dict[int, list[Event]] = {}

    def copy(self) -> Disk:
        other = copy.copy(self)
        for name in ("nodes", "names", "changes", "unsynced_changes", "contents"):
            setattr(other, name, copy.copy(getattr(self, name)))
        other.writes = {node: list(events) for node, events in self.writes.items()}
        return other

    def adopt(self) -> None:
        """Takes the inodes of the real files. Unknown files count as synced."""
        self.nodes = {self.root.stat().st_ino: 0}
        for path in sorted(self.root.rglob("*")):
            name = self.name(str(path))
            assert name
            if name not in self.names:
                self.create(name, path.stat().st_ino, None if path.is_dir() else path.read_bytes())
                self.unsynced_changes.discard(len(self.changes) - 1)
            self.nodes[path.stat().st_ino] = self.names[name]

    def name(self, path: str) -> tuple[int, str] | None:
        *folders, last = os.path.relpath(self.root / path, self.root).split("/")
        if ".." in folders or last in (".", ".."):
            return None
        node = 0
        for folder in folders:
            node = self.names[node, folder]
        return node, last

    def change(self, change: Change) -> None:
        change.apply(self.names)
        self.unsynced_changes.add(len(self.changes))
        self.changes.append(change)

    def create(self, name: tuple[int, str], inode: int, contents: bytes | None) -> None:
        self.count += 1
        self.nodes[inode] = self.count
        if contents is not None:
            self.contents[self.count] = contents
        self.change(Change(self.count, None, name))

    def sync(self, node: int) -> None:
        if node in self.contents:
            self.contents[node] = written(self.contents[node], self.writes.pop(node, []))
        for index in list(self.unsynced_changes):
            if any(name and name[0] == node for name in self.changes[index][1:]):
                self.unsynced_changes.remove(index)

    def apply(self, event: Event) -> None:
        if event.kind in "CMRU":
            name, *others = (self.name(path) for path in os.fsdecode(event.data).split("\0")[:-1])
            if name is None:
                self.nodes.pop(event.inode, None)
            elif event.kind in "RU":
                self.change(Change(self.names[name], name, others[0] if others else None))
            elif name not in self.names:
                self.create(name, event.inode, b"" if event.kind == "C" else None)
        elif event.kind == "F":
            self.unsynced_changes.clear()
            for node in list(self.writes):
                self.sync(node)
        elif event.kind == "S" and event.inode in self.nodes:
            self.sync(self.nodes[event.inode])
        elif event.kind in "WT" and event.inode in self.nodes:
            self.writes.setdefault(self.nodes[event.inode], []).append(event)

    def crash(self, mode: str, rng: random.Random) -> Tree:
        unsynced = sorted(self.unsynced_changes)
        lost = {
            "lost": set(unsynced),
            "bytes": set(unsynced),
            "pages": set(unsynced[rng.randint(0, len(unsynced)) :]),
            "reordered": {index for index in unsynced if rng.random() < 0.5},
        }.get(mode, set())
        names: dict[tuple[int, str], int] = {}
        for index, change in enumerate(self.changes):
            if index not in lost:
                change.apply(names)
        tree: Tree = {}
        folders = [(0, "")]
        for folder, prefix in folders:
            for (parent, text), node in names.items():
                if parent == folder and node in self.contents:
                    tree[prefix + text] = self.remains(node, mode, rng) if text != "lock" else b""
                elif parent == folder:
                    tree[prefix + text] = None
                    folders.append((node, f"{prefix}{text}/"))
        return tree

    def remains(self, node: int, mode: str, rng: random.Random) -> bytes:
        synced, writes = self.contents[node], self.writes.get(node, [])
        if mode in ("lost", "names") or not writes:
            return synced
        newest = written(synced, writes)
        if mode in ("killed", "bytes"):
            return newest
        if mode == "zeros":
            return synced.ljust(len(newest), b"\0")
        versions = [synced, written(synced, writes[: rng.randint(0, len(writes))]), newest]
        block = 4096 if mode == "pages" else 512
        used = max(len(version.rstrip(b"\0")) for version in versions)
        blocks = (rng.choice(versions)[at : at + block].ljust(block, b"\0") for at in range(0, used, block))
        size = len(rng.choice(versions))
        return b"".join(blocks).ljust(size, b"\0")[:size]


def build(tree: Tree, root: Path) -> None:
    shutil.rmtree(root, ignore_errors=True)
    root.mkdir(parents=True)
    for path, contents in sorted(tree.items()):
        if contents is None:
            (root / path).mkdir()
        else:
            (root / path).write_bytes(contents)
