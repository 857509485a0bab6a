"""Random histories of a time-series database with streams of both syntaxes, chains and topics.

`series/operations.py` has the operations, and `series/history.py` the checks. Most histories run as a script in
simulated time. Others run on a server, for the line protocol and consumers; there `keep` shrinks to let time pass.
"""

from running import check
from series.history import CHECKED, SeriesHistory
from series.operations import LOGICAL, PHYSICAL


def test_histories_of_time_series():
    coverage = check(SeriesHistory, LOGICAL | PHYSICAL, count=200)
    print(f"{coverage}; results of streams: {dict(CHECKED)}")
    if coverage.histories >= 200:
        assert not coverage.unseen_operations()
        assert CHECKED["predicted"] > CHECKED["doubtful"]
