"""Operations that restore backups: `restore`, `restoreTable`, `restoreDB` and `migrate`."""

from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase

from tables.archives import Archive, Copy, Restoration
from tables.definitions import SEQUENTIAL, database_paths
from tables.model import Table
from tables.schemes import Database
from tables.state import Address, State, pick
from tables.verdicts import Exemption, Refusal, Verdict

SPARE = "dfs://c"
"""A database that only restores create."""


@dataclass
class Request:
    """The restore of one table."""

    function: str
    key: tuple[str, str]
    name: str
    target: Address
    pattern: str = "%"
    is_snapshot: bool = False
    is_output: bool = False


@dataclass
class Plan:
    """The tables that a request may produce, of which there is more than one only after a failed backup."""

    target: Address
    candidates: list[Table | None] = field(default_factory=list)
    verdict: Verdict = None


def _plan(state: State, request: Request) -> Plan:
    archive, plan, refusal = state.archives[request.key], Plan(request.target), None
    for copy in archive.versions(request.name):
        try:
            if copy is None and request.function not in ("restoreDB", "migrate"):
                raise Refusal("the table has no backup")
            table, exemption = _restored(state, request, copy) if copy else (state.tables.get(plan.target), None)
            plan.candidates.append(table)
            plan.verdict = plan.verdict or exemption
        except Refusal as reason:
            refusal = reason
    if not plan.candidates:
        plan.verdict = refusal
    elif archive.is_doubtful or refusal:
        plan.verdict = Exemption.DAMAGED_BACKUP
    return plan


def _restored(state: State, request: Request, copy: Copy) -> tuple[Table, Exemption | None]:
    (folder, path), function = request.key, request.function
    live = state.tables.get(request.target) or _created(state, request, copy.table)
    pattern = request.pattern.replace("%", "*")
    labels = [label for label in copy.pieces if fnmatchcase(f"/{path.removeprefix('dfs://')}{label}", pattern)]
    pieces = [copy.pieces[label] for label in labels]
    restoration, is_of_query = Restoration(live, pieces, state.policy, request.is_output), folder.startswith("q")
    if is_of_query and request.is_snapshot:
        raise Refusal("`snapshot` is not for the backups of queries")
    if is_of_query and request.is_output:
        return restoration.appending(), restoration.exemption
    removes_others = (
        request.is_snapshot and pattern == "*" or function in ("restoreDB", "restoreTable") and copy.is_whole
    )
    table, exemption = restoration.replacing(removes_others), restoration.exemption
    if function == "migrate" and restoration.loses_rows(table):
        raise Refusal("`migrate` would remove live rows")
    if function != "restore" and restoration.loses_unselected_rows(table):
        raise Refusal("the backup has only a part of a partition, whose other rows would go")
    if any(piece.is_partial or piece.is_filtered for piece in pieces) and restoration.loses_rows(table):
        exemption = Exemption.LIVE_ROWS
    if not pieces:
        exemption = Exemption.NO_PARTITION if pattern != "*" else exemption
        exemption = Exemption.OTHER_COLUMNS if live.columns != copy.table.columns else exemption
    if live.identity not in {table.identity for table in state.tables.values()} and live.engine != copy.table.engine:
        exemption = Exemption.OTHER_SCHEME
    return table, exemption


def _new_database(archive: Archive, request: Request, copied: Table) -> Database:
    """A new database has the latest scheme of the backup, unless the first restored table had another one."""
    first = archive.copies.get(archive.names()[0]) if request.function == "restoreDB" else None
    own, latest = (first.table if first else copied).database, archive.database
    return latest if latest.engine == own.engine and latest.extends(own) else own


def _created(state: State, request: Request, copied: Table) -> Table:
    """The empty table that a restore makes. Its columns keep their identities."""
    database = state.databases.get(request.target[0]) or _new_database(state.archives[request.key], request, copied)
    if copied.partitioning and len(copied.partitioning) != len(database.levels):
        raise Refusal("the scheme has another number of levels")
    table = replace(copied, identity=next(state.identities), database=database, partitions={})
    if database.engine == "PKEY" and not (table.key and set(table.partitioning) <= set(table.key)):
        raise Refusal("the table has no primary key")
    if database.engine == "OLAP":
        return replace(table, key=(), keeps="ALL")
    return replace(table, keeps="LAST") if database.engine == "PKEY" else table


def _install(state: State, plan: Plan) -> None:
    path = plan.target[0]
    state.expect(plan.target, plan.candidates)
    if plan.target in state.tables:
        state.databases.setdefault(path, state.tables[plan.target].database)


def _adopt_values(state: State, paths) -> None:
    """Reads which values a restore has added to VALUE levels. They matter only if appends add none."""
    for path in paths if state.policy != "add" else ():
        database = state.databases.get(path)
        if database and any(level.kind == "VALUE" for level in database.levels):
            found = state.process.run(f'schema(database("{path}")).partitionSchema', recorded=0)[0].data
            found = [found] if len(database.levels) == 1 else [level["data"] for level in found]
            pairs = zip(database.levels, found, strict=True)
            levels = [
                replace(level, given=tuple(values)) if level.kind == "VALUE" else level for level, values in pairs
            ]
            state.set_database(path, replace(database, levels=tuple(levels)))


def _restore(state: State, text: str, requests: list[Request]) -> bool:
    """Runs a statement that restores all of its tables or none."""
    plans = [_plan(state, request) for request in requests]
    verdicts = [plan.verdict for plan in plans if plan.verdict]
    verdict = next((one for one in verdicts if isinstance(one, Refusal)), verdicts[0] if verdicts else None)
    path = requests[0].target[0]
    if state.judge(state.attempt(text, [path])[0].error, verdict):
        for plan in plans:
            _install(state, plan)
    _adopt_values(state, [path])
    return True


def _pick_copy(state: State) -> tuple[tuple[str, str], str] | tuple[None, None]:
    copies = [(key, name) for key, archive in state.archives.items() for name in archive.names()]
    of_latest = [(key, name) for key, name in copies if (key[1], name) == state.latest]
    is_persistent = state.chance.random() < state.persistence
    return pick(state.chance, is_persistent and of_latest or copies) or (None, None)


def _target_path(state: State, path: str) -> str:
    is_other = state.has("other_targets", 0.4) and path != SEQUENTIAL
    return (
        state.chance.choice([SPARE, *(other for other in database_paths(state)[1:] if other != "local")])
        if is_other
        else path
    )


def _pattern(state: State, key, name: str) -> str:
    copy = state.archives[key].copies.get(name)
    label, form = copy and pick(state.chance, copy.pieces), state.chance.random()
    if not label or form < 0.5:
        return "%"
    if form < 0.7:
        return f"/{key[1].removeprefix('dfs://')}{label}"
    return f"%{label}" if form < 0.85 else f"%{state.chance.choice(label[1:].split('/'))}"


def restore(state: State) -> bool:
    key, name = _pick_copy(state)
    if key is None:
        return False
    chance = state.chance
    request = Request("restore", key, name, (key[1], name), _pattern(state, key, name), chance.random() < 0.25)
    text = f'restore("{key[0]}", "{key[1]}", `{name}, "{request.pattern}"{", true" * (chance.random() < 0.5)}'
    return _restore(state, text + ", snapshot=true" * request.is_snapshot + ")", [request])


def restore_to_output(state: State) -> bool:
    key, name = _pick_copy(state)
    address, table = state.pick_table(lambda table: table.database and not table.is_sequential)
    if key is None or table is None or key[1] == SEQUENTIAL:
        return False
    request = Request("restore", key, name, address, _pattern(state, key, name), state.chance.random() < 0.1, True)
    text = f'restore("{key[0]}", "{key[1]}", `{name}, "{request.pattern}", {state.chance.choice(["true", "false"])}, '
    return _restore(state, text + state.variable(address) + ", snapshot=true" * request.is_snapshot + ")", [request])


def _table_request(state: State, function: str, key, name: str) -> tuple[str, Request]:
    target = _target_path(state, key[1]), state.chance.choice("tuv") if state.has("other_targets", 0.4) else name
    renaming = f', "{target[0]}", `{target[1]}' * (target != (key[1], name))
    return f'{function}("{key[0]}", "{key[1]}", `{name}{renaming})', Request(function, key, name, target)


def restore_table(state: State) -> bool:
    key, name = _pick_copy(state)
    if key is None:
        return False
    text, request = _table_request(state, "restoreTable", key, name)
    return _restore(state, text, [request])


def restore_database(state: State, key=None, path: str | None = None) -> bool:
    key = key or pick(state.chance, state.archives)
    if key is None:
        return False
    path = key[1] if key[1] == SEQUENTIAL else path or _target_path(state, key[1])
    text = f'restoreDB("{key[0]}", "{key[1]}"' + f', "{path}"' * (path != key[1]) + ")"
    return _restore(
        state, text, [Request("restoreDB", key, name, (path, name)) for name in state.archives[key].names()]
    )


def migrate(state: State) -> bool:
    """Restores a table, a database or a folder. The answer says for each table whether that succeeded."""
    key, name = _pick_copy(state)
    if key is None:
        return False
    form = state.chance.random()
    if form < 0.4:
        text, *requests = _table_request(state, "migrate", key, name)
    else:
        keys = [key] if form < 0.7 else [other for other in state.archives if other[0] == key[0]]
        text = f'migrate("{key[0]}", "{key[1]}")' if form < 0.7 else f'migrate("{key[0]}")'
        requests = [
            Request("migrate", key, name, (key[1], name)) for key in keys for name in state.archives[key].names()
        ]
    plans, paths = [_plan(state, request) for request in requests], [request.target[0] for request in requests]
    answer = state.attempt(text, paths)[0]
    if answer.error:
        state.judge(answer.error, next((plan.verdict for plan in plans if plan.verdict), None))
        return True
    errors = {(path, name): None if success else message for path, name, success, message in answer.data}
    for request, plan in zip(requests, plans, strict=True):
        archive = state.archives[request.key]
        if plan.target not in errors and None not in archive.versions(request.name):
            raise state.mismatch("leaves out a table", f"expected {plan.target}, got {answer.data}")
        if plan.target in errors and state.judge(errors[plan.target], plan.verdict):
            _install(state, plan)
    _adopt_values(state, paths)
    return True
