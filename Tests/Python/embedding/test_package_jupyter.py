"""The cell magic, and the notebook of the examples."""

from pathlib import Path

import nbformat
import pytest
from nbclient import NotebookClient

import weir

ROOT = Path(__file__).parents[3]


@pytest.fixture(scope="module")
def outputs():
    """The outputs of the example's code cells, and of some more cells after them."""
    notebook = nbformat.read(ROOT / "examples/notebook.ipynb", 4)
    more = ["%%weir\nprint(7)\nx = 1", "%%weir\nsum(nothing)", "%%weir -i nothing\n1", "%%weir -i a, b -o c\nc = a + b"]
    notebook.cells += map(nbformat.v4.new_code_cell, ["a, b = 1, 2", *more, "c"])
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PYTHONPATH", str(Path(weir.__file__).parent.parent))
        NotebookClient(notebook, timeout=60, allow_errors=True).execute(cwd=str(ROOT / "examples"))
    return [cell.outputs for cell in notebook.cells if cell.cell_type == "code"]


def test_the_example_runs(outputs):
    setup, table, chart, frame, register, query = outputs[:6]
    assert setup == register == []
    assert "<th>minute</th>" in table[0].data["text/html"]
    assert "<svg" in chart[0].data["image/svg+xml"]
    assert "Name: volume" in frame[0].data["text/plain"]
    assert "basisPoints" in query[0].data["text/html"]


def test_prints_errors_and_options(outputs):
    printed, failed, misused, copied, value = outputs[-5:]
    assert [output.text for output in printed] == ["7\n"]
    assert failed[0].traceback[1:3] == ["    sum(nothing)", "        ^~~~~~~"]
    assert "no variable `nothing`" in misused[0].text
    assert (copied, value[0].data["text/plain"]) == ([], "3")


def test_homes_sessions_every_result_help_and_progress(tmp_path):
    cells = [
        "%load_ext weir\nimport weir\nown = weir.connect()\nown['x'] = 5",
        '%%weir\ndatabase("dfs://d", VALUE, 1 2);',
        "%%weir --home 'other home'\ny = 1\nexistsDatabase('dfs://d')",
        "%%weir --session own\nx",
        "%%weir\ntable(1 2 as a)\nprint(7)\nplot(1 2)\nplot(3 4)",
        "%%weir\n.help mavg",
        "%%weir\nsleep(3000)",
    ]
    notebook = nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, cells)))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PYTHONPATH", str(Path(weir.__file__).parent.parent))
        patch.setenv("WEIR_HOME", str(tmp_path / "home"))
        NotebookClient(notebook, timeout=120).execute(cwd=str(tmp_path))
    # A line of progress is emptied when its cell ends.
    lines = [[out for out in cell.outputs if out.get("data") == {"text/plain": ""}] for cell in notebook.cells]
    other, own, several, help = ([out for out in notebook.cells[n].outputs if out not in lines[n]] for n in range(2, 6))
    with weir.connect(tmp_path / "home", read_only=True) as s:
        assert s.run('existsDatabase("dfs://d")')
    assert [out.data["text/plain"] for out in other + own] == ["False", "5"]
    kinds = [out.get("text") or min(out.data) for out in several]
    assert kinds == ["text/html", "7\n", "image/svg+xml", "image/svg+xml"]
    assert help[0].text.startswith("mavg(X, window") and len(lines[6]) == 1
