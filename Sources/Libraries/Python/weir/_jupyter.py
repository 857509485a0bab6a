"""The magics `%%weir` and `%weir`."""

from __future__ import annotations

import os
import re
import shlex
import time
from typing import Any

from . import _cell_frames, _equivalents
from ._errors import Error
from ._session import Session, connect, default_session, follow_home_variable

_USAGE = "%%weir [--home DIR | --session NAME] [-i NAME,...] [-o NAME,...]"
_HELP = f"""{_USAGE}
  --home DIR      runs the cell in a session that keeps its databases in DIR
  --session NAME  runs it in the weir.Session that the Python variable NAME holds
  -i NAME,...     copies Python's variables in before the cell
  -o NAME,...     copies variables out after it
A query reads a data frame by its Python name. `%weir SCRIPT` runs one line.
A line `.help NAME`, or a last line `NAME?`, explains a function."""
_HELP_LINE = re.compile(r"^[ \t]*\.help(?:[ \t]+([\w:!]+))?[ \t]*$", re.MULTILINE)
# Only at the end can a question mark not belong to `a ? b : c`. `?name` may continue that operator, so it stands alone.
_QUESTION = re.compile(r"^[ \t]*([A-Za-z][\w:!]*)\?\??\s*\Z|\A\s*\?\??([A-Za-z][\w:!]*)\s*\Z", re.MULTILINE)

# The sessions of `--home`, by their directory.
_home_sessions: dict[str, Session] = {}


def register_magic(shell: Any) -> None:
    def weir(line: str, cell: str) -> Any:
        return _run_cell(line, cell, shell.user_ns)

    def weir_line(line: str) -> Any:
        return _run_line(line, shell.user_ns)

    from IPython.core.magic import no_var_expand

    weir.__doc__ = weir_line.__doc__ = _HELP
    follow_home_variable()
    shell.register_magic_function(weir, "cell")
    # Braces and dollar signs belong to the script.
    shell.register_magic_function(no_var_expand(weir_line), "line", "weir")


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
        home = directory if directory == ":memory:" else os.path.abspath(os.path.expanduser(directory))
        if home not in _home_sessions:
            _home_sessions[home] = connect(home)
        return _home_sessions[home]
    return default_session()


def _run_line(line: str, namespace: dict[str, Any]) -> Any:
    from IPython.core.error import UsageError

    if not line.strip() or line.split()[0].split("=")[0] in ("-i", "-o", "--home", "--session"):
        raise UsageError(f"`%weir` takes a script and no options; for these, begin a cell with {_USAGE}")
    return _run_cell("", line, namespace)


def _run_cell(line: str, cell: str, namespace: dict[str, Any]) -> Any:
    from IPython.core.error import UsageError
    from IPython.display import display

    options = _options(line)
    if missing := [name for name in options["-i"] if name not in namespace]:
        raise UsageError(f"-i: Python has no variable `{missing[0]}`")
    script = _HELP_LINE.sub(_help_statement, _QUESTION.sub(r".help \1\2", cell))
    progress = _Progress()
    try:
        session = _session(options, namespace)
        session.upload({name: namespace[name] for name in options["-i"]})
        with _cell_frames.lent(session, script, namespace, options["-o"]):
            value = session._run_cell(script, show=lambda value: display(_readable(value)), tick=progress.tick)
    except Error as error:
        if hint := _hint(error, script, namespace):
            error.args = (f"{error}\nhint: {hint}",)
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


def _hint(error: Error, script: str, namespace: dict[str, Any]) -> str | None:
    name: str | None = _cell_frames.unknown_name(error)
    if name and name in namespace:
        return f"`{name}` is a variable of Python; copy it in with `%%weir -i {name}`"
    lines: list[str] = script.split("\n")
    is_located: bool = error.kind in ("syntax", "name") and 0 < (error.line or 0) <= len(lines)
    return _equivalents.for_cell_line(lines[(error.line or 0) - 1]) if is_located else None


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
