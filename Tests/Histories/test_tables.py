"""A stored table survives its history: after each of many random operations, it has the rows of a plain model."""

import running
from tables.history import OPERATIONS, TableHistory
from tables.state import EXEMPTIONS_USED

HISTORIES = 120


def test_tables_survive_their_histories(capsys):
    coverage = running.check(TableHistory, OPERATIONS, HISTORIES)
    errors = ", ".join(f"{exemption.name} {count}" for exemption, count in EXEMPTIONS_USED.most_common())
    with capsys.disabled():
        print(f"\nstored tables: {coverage}\nerrors under an exemption: {errors}")
    assert coverage.histories < HISTORIES or not coverage.unseen_operations()
