"""Holds a history to docs/isolation.md.

- A read returns each batch whole, or not at all.
- The operations on each batch are linearizable: they have an order that agrees with their times and their results.
  An operation that was killed or cancelled may have taken effect; one that failed has not.
- An operation fails only for a reason that the page gives.
- A subscriber gets each committed batch once.
"""

import re
from collections import Counter, defaultdict

from running import Mismatch

from .kinds import FIRST_BATCHES, POISON, Kind
from .plans import REMOVALS, Operation

ABSENT = None
MISSING = re.compile(
    r"not exist|no longer there|already exist|exists already|a new one needs|was dropped|has no wide table"
)


def check(operations: list[Operation]) -> None:
    """Raises a `Mismatch` for the first rule that the operations on one table break."""
    for operation in operations:
        if operation.has_failed and not _is_excused(operation, operations):
            raise Mismatch("error", f"op{operation.number} {operation.name} fails: {operation.error}")
    seen = {id(read): batches(read.result, read.kind, read.copies, f"op{read.number}") for read in _reads(operations)}
    known = {operation.batch for operation in operations if operation.effect == "put"}.union(FIRST_BATCHES)
    for read in _reads(operations):
        if unknown := set(seen[id(read)]) - known:
            raise Mismatch("uncommitted rows", f"op{read.number} reads the batches {unknown}")
    for batch in sorted(known):
        own = [operation for operation in operations if _concerns(operation, batch)]
        if not _is_linearizable(own, batch, seen):
            raise Mismatch("order", f"no order of {[f'op{each.number}' for each in own]} explains batch {batch}")


def batches(result: str, kind: Kind, copies: int, reader: str) -> dict[int, int]:
    """Returns the value of each batch in the result of a read."""
    values = defaultdict(list)
    for row in filter(None, result.split(",")):
        batch, value = row.split(":")
        values[int(batch)].append(int(value or -1))
    for batch, own in values.items():
        if max(own) >= POISON:
            raise Mismatch("uncommitted rows", f"{reader} reads a value of batch {batch} that is rolled back")
        if len(own) != kind.size * copies or len(set(own)) > 1 or own[0] < 0:
            raise Mismatch("half a batch", f"{reader} reads batch {batch} as {own}")
    return {batch: own[0] for batch, own in values.items()}


def check_subscriber(sink: str, result: str, kind: Kind, operations: list[Operation]) -> None:
    """Checks the rows of a subscription. `operations` are those since the last start of the process."""
    subscription = next((each for each in operations if each.name == "subscribe" and f'"{sink}"' in each.body), None)
    is_from_start = sink == f"heard{kind.name}"
    if not is_from_start and (subscription is None or subscription.result is None):
        return
    heard = Counter(int(row.split(":")[0]) for row in filter(None, result.split(",")))
    puts = {put.batch: put for put in operations if put.effect == "put" and put.kind is kind and not put.has_failed}
    last_read = _reads([operation for operation in operations if operation.kind is kind])[-1]
    stored = batches(last_read.result, kind, last_read.copies, "the last read")
    has_history = kind.name == "stream"
    for batch in sorted({*heard, *puts, *(FIRST_BATCHES if has_history else ())}):
        is_committed = batch in puts or has_history and batch in FIRST_BATCHES
        is_stored = is_committed and (batch not in puts or not puts[batch].is_in_doubt or batch in stored)
        is_due = is_stored and (has_history or is_from_start or puts[batch].start > subscription.end)
        if heard[batch] not in ([kind.size] if is_due else [0, kind.size] if is_committed else [0]):
            raise Mismatch("subscriber", f"{sink} gets {heard[batch]} rows of batch {batch}")


def _reads(operations: list[Operation]) -> list[Operation]:
    return [operation for operation in operations if operation.effect == "read" and operation.result is not None]


def _concerns(operation: Operation, batch: int) -> bool:
    if operation.has_failed or operation.effect == "none" or operation.effect == "read" and operation.is_in_doubt:
        return False
    return operation.batch in (0, batch)


def _outcomes(operation: Operation, batch: int, value: int | None, seen: dict) -> list[int | None]:
    """The values that a batch can have after an operation; none if its result does not fit."""
    match operation.effect:
        case "read":
            return [value] if seen[id(operation)].get(batch) == value else []
        case "put":
            return [0]
        case "delete" | "clear":
            return [ABSENT]
        case "reset":
            return [0 if batch in FIRST_BATCHES else ABSENT]
    if operation.name in ("deposit", "overwrite") and not operation.is_in_doubt:
        if operation.result == "none":
            return [value] if value is ABSENT else []
        old = int(operation.result)
        if value is ABSENT:
            # After a delete, an update matches nothing, and an overwrite has to fail.
            return [ABSENT] if operation.name == "deposit" else []
        return [old + operation.amount] if value == old else []
    return [ABSENT if value is ABSENT else value + operation.amount]


def _is_linearizable(operations: list[Operation], batch: int, seen: dict) -> bool:
    """Searches the orders depth first, and visits each set of operations with each value once (Wing and Gong)."""
    start = (frozenset(range(len(operations))), 0 if batch in FIRST_BATCHES else ABSENT)
    waiting, visited = [start], {start}
    while waiting:
        left, value = waiting.pop()
        if not left:
            return True
        first_end = min(operations[index].end for index in left)
        for index in left:
            operation = operations[index]
            if operation.start > first_end:
                continue
            for outcome in _outcomes(operation, batch, value, seen) + [value] * operation.is_in_doubt:
                if (state := (left - {index}, outcome)) not in visited:
                    visited.add(state)
                    waiting.append(state)
    return False


def _is_excused(operation: Operation, operations: list[Operation]) -> bool:
    """Whether the page allows the error of an operation, given what ran beside it."""
    error, kind = operation.error, operation.kind
    beside = [
        other
        for other in operations
        if other is not operation and other.start <= operation.end and operation.start <= other.end
    ]
    writers = [other for other in beside if other.effect not in ("read", "none")]
    if "S00002" in error:
        return kind.fails_fast and operation.name in ("put", "update", "delete") and bool(writers)
    if "wait for each other" in error:
        return kind.name == "pair" and any(other.effect != "read" for other in beside)
    if "could not serialize" in error:
        return _may_conflict(operation, [other for other in beside if not other.has_failed])
    if "number of columns" in error or "fewer columns" in error:
        # The rows of a `put` have the first columns, which a table takes only until its next change.
        return operation.name == "put" and any(o.name == "alter" and o.start <= operation.end for o in operations)
    if operation.name == "ensure" and _has_made(operation):
        return _may_exist(operation, operations)
    return bool(MISSING.search(error)) and _may_be_missing(operation, operations)


def _may_conflict(operation: Operation, beside: list[Operation]) -> bool:
    if not any(other.batch == operation.batch for other in beside):
        return False
    if operation.name == "blind":
        have_moved = any(other.name in ("delete", "alter") for other in beside)
        return have_moved and "keyed" not in operation.kind.name
    return operation.name in ("deposit", "overwrite")


def _may_be_missing(operation: Operation, operations: list[Operation]) -> bool:
    """Whether the table may have been gone at some time during an operation."""
    for removal in operations:
        if (
            removal.name in REMOVALS
            and not removal.has_failed
            and removal is not operation
            and removal.start <= operation.end
        ):
            repairs = [o for o in operations if o.name == "ensure" and o.start > removal.end and _has_made(o)]
            if all(repair.end >= operation.start for repair in repairs):
                return True
    return False


def _may_exist(ensure: Operation, operations: list[Operation]) -> bool:
    """Whether another operation may have made the table again after each removal that came before `ensure`."""
    makers = [o for o in operations if o.name in ("ensure", "restore") and not o.has_failed and o.start <= ensure.end]
    removals = [o for o in operations if o.name in REMOVALS and o.result is not None and o.end < ensure.start]
    return all(any(maker.end >= removal.start for maker in makers) for removal in removals)


def _has_made(ensure: Operation) -> bool:
    return ensure.result is not None or bool(re.search("already exist|exists already", ensure.error or ""))
