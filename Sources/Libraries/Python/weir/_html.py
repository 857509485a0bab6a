"""Tables as HTML."""

from __future__ import annotations

import html

from ._native import Handle, lib

# A long table shows so many rows at each end.
_END_ROWS = 10
_CELL_CHARACTERS_MAX = 200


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
