"""Several sessions work at once on every kind of table, and see only what docs/isolation.md allows."""

from collections import Counter

import pytest

import running
from sessions.plans import OPERATIONS, TABLES
from sessions.runners import ServedHistory, SimulatedHistory


@pytest.mark.parametrize(
    ("runner", "count"), [(SimulatedHistory, 150), (ServedHistory, 30)], ids=["simulated", "served"]
)
def test_sessions_are_isolated(runner, count, capsys):
    operations, kinds, failed, shown = Counter(), Counter(), [], {}
    for seed in running.seeds(count):
        history = runner(seed)
        try:
            history.check()
        except running.Mismatch as error:
            tables = "+".join(kind.name for kind in history.plan.kinds)
            failed.append(f"seed {seed} on {tables}: {' '.join(str(error).split())[:300]}")
            shown.setdefault(error.kind, f"{history}\n{error}")
            if len(shown) >= running.FAILURES_SHOWN:
                break
        kinds.update(kind.name for kind in history.plan.kinds)
        operations.update(each.name for each in history.done if each.result is not None)
        operations["cancel"] += sum(each.cancel_after is not None and bool(each.error) for each in history.done)
    if failed:
        summary = "\n".join([f"{len(failed)} histories fail:", *failed])
        pytest.fail("\n\n".join([*shown.values(), summary]), pytrace=False)
    with capsys.disabled():
        print(f"\n{runner.__name__}: tables {dict(kinds)}\noperations that took effect: {dict(operations)}")
    if len(running.seeds(count)) >= 150 and not running.SWITCHED_OFF and not TABLES:
        assert [name for name in OPERATIONS if not operations[name]] == []


def test_the_seed_fixes_the_schedule():
    for seed in range(1, 11):
        first, second = SimulatedHistory(seed), SimulatedHistory(seed)
        first.check()
        second.check()
        assert str(first) == str(second)
