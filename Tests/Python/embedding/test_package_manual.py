"""Runs the `pycon` blocks of the manual."""

import doctest
import re
from pathlib import Path

import pytest


@pytest.mark.parametrize("name", ["python.md", "dbapi.md", "policies.md", "../README.md"])
def test_the_page(name, tmp_path, monkeypatch):
    page = Path(__file__).parents[3] / "docs" / name
    monkeypatch.chdir(tmp_path)
    text = re.sub(r"(?m)^```.*$", "", page.read_text())
    results = doctest.DocTestRunner().run(doctest.DocTestParser().get_doctest(text, {}, page.name, str(page), 0))
    assert results.attempted > 0 and results.failed == 0
