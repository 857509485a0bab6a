"""`setRetentionPolicy`, by the rules of DolphinDB's manual."""

import time
from datetime import date, timedelta

from tables.schemes import Level
from tables.state import State, pick
from tables.verdicts import Refusal

BAND = timedelta(days=10)
CUTOFFS = [date(2023, 12, 31), date(2024, 1, 2), date(2024, 1, 10), date(2024, 1, 12), date(2024, 1, 20)]
# No partition ends in the band before this day.
HARMLESS_CUTOFF = date(2000, 1, 1)


def _day(text: str) -> date:
    return date.fromisoformat(text.replace(".", "-"))


def _end(level: Level, place) -> date:
    """The first day after a partition."""
    if level.kind == "RANGE":
        return _day(level.given[place + 1])
    return _day(place if level.kind == "VALUE" else max(level.given[place])) + timedelta(days=1)


def _setting(path: str, cutoff: date, index: int) -> str:
    days = int(time.time()) // 86400 - (cutoff - date(1970, 1, 1)).days
    return f'setRetentionPolicy(database("{path}"), {days * 24}, {index})'


def set_retention(state: State) -> bool:
    """Sets a policy, lets it take effect, and replaces it by one that drops nothing at the start of the next hour."""
    path = pick(state.chance, state.databases)
    if path is None or time.time() % 86400 > 86400 - 120:
        return False
    levels, cutoff = state.databases[path].levels, state.chance.choice(CUTOFFS)
    index = next((index for index, level in enumerate(levels) if level.role == "day"), 0)
    level = levels[index]
    is_valid = path.startswith("dfs://") and level.role == "day" and level.kind != "SEQ" and not level.by_month
    verdict = Refusal("the database is not partitioned by days") if not is_valid else None
    state.judge(state.attempt(_setting(path, cutoff, index), [path])[0].error, verdict)
    if not is_valid:
        return True
    for name in state.names_in(path):
        table = state.tables[path, name]
        places = table.partitions if table.partitioning else []
        state.tables[path, name] = table.emptied(
            [place for place in places if cutoff - BAND < _end(level, place[index]) <= cutoff]
        )
    state.judge(state.attempt(_setting(path, HARMLESS_CUTOFF, index), [path])[0].error, None)
    return True
