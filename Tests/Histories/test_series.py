"""Random histories of a time-series database with streams of both syntaxes, chains and topics.

`series/operations.py` has the operations, and `series/history.py` the checks. Most histories run as a script in
simulated time. Others run on a server, for the line protocol and consumers; there `keep` shrinks to let time pass.

Beside operations and features, `WEIR_HISTORY_WITHOUT` takes the checks `status`, `orphans`, `strings`,
`expired_rows`, `verification` and `model`, so that a search can go on past a known fault.
"""

from running import check
from series.history import PREDICTED, WRITTEN, SeriesHistory
from series.operations import LOGICAL, PHYSICAL, VIRTUAL

LEAST_SHARE = 0.8
"""The share of the results of each kind of stream that the model must predict."""


def test_histories_of_time_series():
    coverage = check(SeriesHistory, LOGICAL | PHYSICAL | VIRTUAL, count=40)
    shares = {label: PREDICTED[label] / count for label, count in sorted(WRITTEN.items()) if count}
    print(coverage)
    for label, share in shares.items():
        print(f"{label}: {PREDICTED[label]} of {WRITTEN[label]} results predicted ({share:.0%})")
    if coverage.histories >= 40:
        assert not coverage.unseen_operations()
        assert not {label: share for label, share in shares.items() if share < LEAST_SHARE}
