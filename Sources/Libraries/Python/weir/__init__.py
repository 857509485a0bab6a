"""Weir in Python: DolphinDB scripts and TDengine's time-series SQL, inside this process.

with weir.connect() as s:
    s["trades"] = frame
    s.run("select avg(price) from trades group by sym").df()
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from . import _equivalents, _native
from ._batches import Batches
from ._errors import Error, Interrupted, ParseError
from ._errors import Warning as Warning
from ._paths import get_include, get_library_dir
from ._policy import Policy
from ._session import Session, connect, default_session, run, sql
from ._subscription import Subscription
from ._values import Chart, Matrix, Table, Value, Vector

# `Warning` is left out, because `from weir import *` would hide the built-in of that name.
__all__ = [
    "Batches",
    "Chart",
    "Error",
    "Interrupted",
    "Matrix",
    "ParseError",
    "Policy",
    "Session",
    "Subscription",
    "Table",
    "Value",
    "Vector",
    "connect",
    "default_session",
    "get_include",
    "get_library_dir",
    "run",
    "sql",
]

__version__: str = _native.lib.weir_version().decode()

# Type checkers would take any attribute for a valid one.
if not TYPE_CHECKING:

    def __getattr__(name: str) -> Any:
        raise _equivalents.missing_attribute("module 'weir'", name, _equivalents.MODULE.get(name))


def load_ipython_extension(shell: Any) -> None:
    """Called by `%load_ext weir`: adds the magics `%%weir` and `%weir`."""
    from ._jupyter import register_magic

    register_magic(shell)
