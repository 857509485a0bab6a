"""The pytest plug-in of `.ci/pytest checked`, which leaves the expensive tests to the optimised job.

`@pytest.mark.optimised` leaves out all cases of a test. `@pytest.mark.optimised(except_every=8)` keeps its first case
and each eighth one after it.
"""

from collections import Counter

import pytest


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    seen: Counter[str] = Counter()
    kept, left_out = [], []
    for item in items:
        test = item.nodeid.partition("[")[0]
        mark = item.get_closest_marker("optimised")
        step = mark.kwargs.get("except_every") if mark else 1
        (kept if step and seen[test] % step == 0 else left_out).append(item)
        seen[test] += 1
    config.hook.pytest_deselected(items=left_out)
    items[:] = kept
