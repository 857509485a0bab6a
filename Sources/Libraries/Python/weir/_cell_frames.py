"""The data frames that a cell of `%%weir` reads by their Python names."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ._errors import Error
from ._query import Query
from ._session import Session
from ._values import Table


@contextlib.contextmanager
def lent(session: Session, script: str, scope: Mapping[str, object], outputs: Collection[str]) -> Iterator[None]:
    """Copies the frames in while a cell runs. A copy stays if the cell assigns to it, changes it or copies it out."""
    query: Query = Query(script, ())
    pairs: set[tuple[str, str]] = query.pairs()
    copies: dict[str, Any] = {}
    refusals: dict[str, Exception] = {}
    try:
        for name, frame in query.script_frames(scope if session._policy is None else {}).items():
            if _has_meaning(session, name, pairs):
                continue
            needs_all: bool = name in outputs or ("delete", "from") in pairs
            try:
                session[name] = frame if needs_all else query.narrowed(name, frame)
                copies[name] = session[name]
            except (Error, TypeError, ValueError) as error:
                # The word may also be a column or a parameter, and then the cell does not need the frame.
                refusals[name] = error
        yield
        for name in {*outputs, *query.assigned()}:
            copies.pop(name, None)
    except Error as error:
        if refusal := refusals.get(unknown_name(error) or ""):
            raise refusal from None
        raise
    finally:
        for name, copy in copies.items():
            if _is_unchanged(session, name, copy):
                del session[name]


def unknown_name(error: Error) -> str | None:
    """The variable or table that a script has not found."""
    if error.cause not in ("unknown-name", "missing-table"):
        return None
    return error.message.split(";")[0].split()[-1].split(".")[-1].strip("`")


def _has_meaning(session: Session, name: str, pairs: set[tuple[str, str]]) -> bool:
    """Whether a frame would hide a variable, a function or a table, which the cell may also create."""
    word: str = name.lower()
    words: set[str] = {first for first, _ in pairs}
    creating: list[str] = ["table", "stable", "view", "exists", "into", *(["as"] if "share" in words else [])]
    if name in session or (word, "(") in pairs or any((keyword, word) in pairs for keyword in creating):
        return True
    if words & {f'"{word}"', f"'{word}'", f"`{word}"} and any("share" in each for each in words):
        return True
    tables: list[str] = [name, *(f"{database}.{name}" for first, database in pairs if first == "use")]
    return any(_succeeds(session, f"describe {table}") for table in tables)


def _succeeds(session: Session, script: str) -> bool:
    try:
        session.run(script)
    except Error as error:
        if error.kind == "interrupted":
            raise
        return False
    return True


def _is_unchanged(session: Session, name: str, copy: Table) -> bool:
    if name not in session or not isinstance(now := session[name], Table) or now.columns != copy.columns:
        return False
    return bool(session.run("(a, b) -> a.rows() == b.rows() && eqObj(a.values(), b.values())", now, copy))
