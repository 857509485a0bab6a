"""The cell magic, and the notebook of the examples."""

from pathlib import Path

import nbformat
import pytest
from nbclient import NotebookClient

import weir

ROOT = Path(__file__).parents[2]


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
