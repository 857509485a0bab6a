"""Random histories of a time-series database with streams of both syntaxes, chains and topics.

`series/operations.py` has the operations, and `series/history.py` the checks. Most histories run as a script in
simulated time. Others run on a server, for the line protocol and consumers; there `keep` shrinks to let time pass.

Beside operations and features, `WEIR_HISTORY_WITHOUT` takes the checks `status`, `orphans`, `cuts`, `strings`,
`expired_rows`, `verification` and `model`, so that a search can go on past a known fault.
"""

from running import check
from series.history import CHECKED, SeriesHistory
from series.operations import LOGICAL, PHYSICAL, VIRTUAL


def test_histories_of_time_series():
    coverage = check(SeriesHistory, LOGICAL | PHYSICAL | VIRTUAL, count=40)
    print(f"{coverage}; results of streams: {dict(CHECKED)}")
    if coverage.histories >= 40:
        assert not coverage.unseen_operations()
        assert CHECKED["predicted"] > 10 * coverage.histories, "the model has doubts about nearly all"
