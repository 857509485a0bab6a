"""The cell magic `%%weir`, and tables as HTML."""

from __future__ import annotations

import html
import os
import re
import shlex
import time
from typing import Any

from ._errors import Error
from ._native import Handle, lib
from ._session import Session, connect, default_session, follow_home_variable

# A long table shows so many rows at each end.
_END_ROWS = 10
_CELL_CHARACTERS_MAX = 200
_USAGE = "%%weir [--home DIR | --session NAME] [-i NAME,...] [-o NAME,...]"
_HELP = f"""{_USAGE}
  --home DIR      runs the cell in a session that keeps its databases in DIR
  --session NAME  runs it in the weir.Session that the Python variable NAME holds
  -i NAME,...     copies Python's variables in before the cell
  -o NAME,...     copies variables out after it
A line `.help NAME` explains a function."""
_HELP_LINE = re.compile(r"^[ \t]*\.help(?:[ \t]+([\w:!]+))?[ \t]*$", re.MULTILINE)

# The sessions of `--home`, by their directory.
_home_sessions: dict[str, Session] = {}


def register_magic(shell: Any) -> None:
    def weir(line: str, cell: str) -> Any:
        return _run_cell(line, cell, shell.user_ns)

    weir.__doc__ = _HELP
    follow_home_variable()
    shell.register_magic_function(weir, "cell")


def _options(line: str) -> dict[str, list[str]]:
    from IPython.core.error import UsageError

    try:
        words = shlex.split(re.sub(r"(--home|--session)=", r"\1 ", re.sub(r"\s*,\s*", ",", line)))
    except ValueError as error:
        raise UsageError(f"{error}; expected {_USAGE}") from None
    options: dict[str, list[str]] = {"-i": [], "-o": [], "--home": [], "--session": []}
    if len(words) % 2 or not set(words[::2]) <= set(options):
        raise UsageError(f"expected {_USAGE}")
    for option, value in zip(words[::2], words[1::2], strict=True):
        options[option] += [value] if option.startswith("--") else filter(None, value.split(","))
    if len(options["--home"] + options["--session"]) > 1:
        raise UsageError(f"a cell runs in one session: {_USAGE}")
    return options


def _session(options: dict[str, list[str]], namespace: dict[str, Any]) -> Session:
    from IPython.core.error import UsageError

    for name in options["--session"]:
        if not isinstance(session := namespace.get(name), Session):
            raise UsageError(f"--session: Python's variable `{name}` holds no weir.Session")
        return session
    for directory in options["--home"]:
        home = os.path.abspath(os.path.expanduser(directory))
        if home not in _home_sessions:
            _home_sessions[home] = connect(home)
        return _home_sessions[home]
    return default_session()


def _run_cell(line: str, cell: str, namespace: dict[str, Any]) -> Any:
    from IPython.core.error import UsageError
    from IPython.display import display

    options = _options(line)
    if missing := [name for name in options["-i"] if name not in namespace]:
        raise UsageError(f"-i: Python has no variable `{missing[0]}`")
    script = _HELP_LINE.sub(_help_statement, cell)
    progress = _Progress()
    try:
        session = _session(options, namespace)
        session.upload({name: namespace[name] for name in options["-i"]})
        value = session._run_with(script, {}, show=lambda value: display(_readable(value)), tick=progress.tick)
    except Error as error:
        # IPython shows these lines in the place of a traceback through this package.
        if error.__cause__ is None:
            vars(error)["_render_traceback_"] = str(error).splitlines
        raise
    finally:
        progress.end()
    try:
        namespace.update({name: session[name] for name in options["-o"]})
    except KeyError as error:
        raise UsageError(f"-o: the script has no variable `{error.args[0]}`") from None
    return _readable(value)


def _help_statement(line: re.Match[str]) -> str:
    text = _HELP.replace("\n", "\\n")
    return f'print(help("{line[1]}"))' if line[1] else f'print("{text}")'


class _Lines(str):
    """A string that a notebook shows as its lines, without quotes."""

    def _repr_pretty_(self, printer: Any, is_cycle: bool) -> None:
        printer.text(str(self))


def _readable(value: Any) -> Any:
    return _Lines(value) if isinstance(value, str) and "\n" in value else value


class _Progress:
    """A line that tells how long a cell has been running, from one second on."""

    def __init__(self) -> None:
        self._start, self._seconds = time.monotonic(), 0
        self._line: Any = None

    def tick(self) -> None:
        from IPython.display import display

        seconds = int(time.monotonic() - self._start)
        if seconds == self._seconds:
            return
        self._seconds = seconds
        content = {"text/plain": f"running for {seconds} s; an interrupt of the kernel stops it"}
        if self._line is None:
            self._line = display(content, raw=True, display_id=True)
        else:
            self._line.update(content, raw=True)

    def end(self) -> None:
        if self._line is not None:
            self._line.update({"text/plain": ""}, raw=True)


def table_html(names: list[str], table: Handle) -> str:
    count = table.count
    columns = [table.column(index) for index in range(len(names))]

    def row(tag: str, cells: list[str], style: str = "") -> str:
        return f"<tr{style}>{''.join(f'<{tag}>{html.escape(cell)}</{tag}>' for cell in cells)}</tr>"

    def rows(indices: range) -> list[str]:
        return [row("td", [_cell_text(column.element(index)) for column in columns]) for index in indices]

    if count <= 2 * _END_ROWS:
        body = rows(range(count))
    else:
        body = [*rows(range(_END_ROWS)), row("td", ["…"] * len(names)), *rows(range(count - _END_ROWS, count))]
    size = f"{count} row{'s' * (count != 1)} × {len(names)} column{'s' * (len(names) != 1)}"
    head = row("th", names) + row("td", [column.type for column in columns], ' style="opacity: 0.6; font-size: 85%"')
    # The classes keep MathJax from reading the dollar signs of cells as formulas.
    return (
        f'<div class="tex2jax_ignore mathjax_ignore"><small>{size}</small>\n'
        f'<table class="dataframe">\n<thead>{head}</thead>\n<tbody>\n' + "\n".join(body) + "\n</tbody></table></div>"
    )


def _cell_text(cell: Handle) -> str:
    text = "" if lib.weir_value_is_null(cell) else cell.data().decode(errors="replace")
    return text if len(text) <= _CELL_CHARACTERS_MAX else text[:_CELL_CHARACTERS_MAX] + "…"
