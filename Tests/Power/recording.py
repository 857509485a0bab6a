"""Builds `recorder.c`, and reads the events that it has recorded."""

from __future__ import annotations

import struct
import subprocess
from pathlib import Path
from typing import NamedTuple

HEAD = struct.Struct("4q")


class Event(NamedTuple):
    """Create, Mkdir, Rename, Unlink, Write, Truncate, Sync, sync of the File system, or Acknowledged step."""

    kind: str
    inode: int
    number: int
    data: bytes


def events_of(trace: Path) -> list[Event]:
    data, events, at = trace.read_bytes(), [], 0
    while at + HEAD.size <= len(data):
        kind, inode, number, size = HEAD.unpack_from(data, at)
        at += HEAD.size + size
        events.append(Event(chr(kind), inode, number, data[at - size : at]))
    return events


def acknowledge(trace: Path, step: int) -> None:
    """Records that a step has returned."""
    with trace.open("ab") as file:
        file.write(HEAD.pack(ord("A"), 0, step, 0))


def build_recorder(library: Path) -> None:
    subprocess.run(["cc", "-O2", "-shared", "-fPIC", Path(__file__).with_name("recorder.c"), "-o", library], check=True)
