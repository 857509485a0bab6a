"""The cell magic `%%weir`, and tables as HTML."""

from __future__ import annotations

import html
from typing import Any

from ._errors import Error
from ._native import Handle, lib
from ._session import default_session

# A long table shows so many rows at each end.
_END_ROWS = 10
_CELL_CHARACTERS_MAX = 200
_USAGE = "%%weir [-i NAME,...] [-o NAME,...]"


def register_magic(shell: Any) -> None:
    def weir(line: str, cell: str) -> Any:
        """%%weir [-i a,b] [-o c]: runs the cell in the default session, with these variables copied in and out."""
        return _run_cell(line, cell, shell.user_ns)

    shell.register_magic_function(weir, "cell")


def _run_cell(line: str, cell: str, namespace: dict[str, Any]) -> Any:
    from IPython.core.error import UsageError

    words = ",".join(part.strip() for part in line.split(",")).split()
    names: dict[str, list[str]] = {"-i": [], "-o": []}
    if len(words) % 2 or not set(words[::2]) <= set(names):
        raise UsageError(f"expected {_USAGE}")
    for option, listed in zip(words[::2], words[1::2], strict=True):
        names[option] += filter(None, listed.split(","))
    if missing := [name for name in names["-i"] if name not in namespace]:
        raise UsageError(f"-i: Python has no variable `{missing[0]}`")
    session = default_session()
    try:
        session.upload({name: namespace[name] for name in names["-i"]})
        value = session.run(cell)
    except Error as error:
        # IPython shows these lines in the place of a traceback through this package.
        if error.__cause__ is None:
            vars(error)["_render_traceback_"] = str(error).splitlines
        raise
    try:
        namespace.update({name: session[name] for name in names["-o"]})
    except KeyError as error:
        raise UsageError(f"-o: the script has no variable `{error.args[0]}`") from None
    return value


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
