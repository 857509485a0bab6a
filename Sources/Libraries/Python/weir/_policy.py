"""The limits of a session that runs the scripts of a program's users."""

from __future__ import annotations

import os
from collections.abc import Iterable
from ctypes import POINTER, Array, Structure, byref, c_bool, c_char_p, c_double, c_void_p
from dataclasses import dataclass
from typing import cast

from ._native import c_string, check, lib

_Path = str | os.PathLike[str]


@dataclass(frozen=True, init=False)
class Policy:
    """The limits of a session, for `connect` and `Session.session`.

    Scripts use files only below `folders`, and never in the data directory. They connect only to `hosts`, which are
    written `host` or `host:port`. `jobs` allows jobs, subscriptions and engines, which inherit the policy. `time_limit`
    is in seconds, and holds for each call, job and message. Shell commands, `login`, changes of accounts and settings,
    and stored code are always refused.
    """

    folders: tuple[str, ...]
    hosts: tuple[str, ...]
    jobs: bool
    time_limit: float | None

    def __init__(
        self,
        *,
        folders: Iterable[_Path] | _Path = (),
        hosts: Iterable[str] | str = (),
        jobs: bool = False,
        time_limit: float | None = None,
    ) -> None:
        # A string is one entry. Its characters would include the root directory.
        given = cast("Iterable[_Path]", [folders] if isinstance(folders, (str, bytes, os.PathLike)) else folders)
        paths: list[str] = [os.path.expanduser(os.fsdecode(path)) for path in given]
        if "" in paths:
            raise ValueError("a folder must not be an empty string; write '.' for the working directory")
        if not isinstance(jobs, bool):
            raise TypeError(f"jobs must be True or False, got {jobs!r}")
        if time_limit is not None and not time_limit > 0:
            raise ValueError(f"time_limit must be a number of seconds that is greater than 0, got {time_limit}")
        object.__setattr__(self, "folders", tuple(os.path.join(os.getcwd(), path) for path in paths))
        object.__setattr__(self, "hosts", (hosts,) if isinstance(hosts, str) else tuple(hosts))
        object.__setattr__(self, "jobs", jobs)
        object.__setattr__(self, "time_limit", time_limit)


Policy.__module__ = "weir"


class _NativePolicy(Structure):
    _fields_ = [
        ("folders", POINTER(c_char_p)),
        ("hosts", POINTER(c_char_p)),
        ("jobs", c_bool),
        ("time_limit", c_double),
    ]


def _strings(texts: tuple[str, ...], what: str) -> Array[c_char_p]:
    return (c_char_p * (len(texts) + 1))(*(c_string(text, what) for text in texts))


def restrict(session: c_void_p, policy: Policy) -> None:
    """Puts a `weir_session` under a policy."""
    if not isinstance(policy, Policy):
        raise TypeError(f"a weir.Policy is expected, got {type(policy).__name__}")
    folders, hosts = _strings(policy.folders, "a path"), _strings(policy.hosts, "a host")
    check(lib.weir_set_policy(session, byref(_NativePolicy(folders, hosts, policy.jobs, policy.time_limit or 0))))
