"""Operations that change definitions: databases, tables, columns and partitions."""

from dataclasses import replace
from itertools import product

from running import SWITCHED_OFF
from tables.model import Table
from tables.schemes import BOUNDS, SEQ_PARTITIONS, SEQ_ROWS, Database, Level, random_levels
from tables.state import VARIABLES, Address, State, pick
from tables.values import (
    CLOCKS,
    COMMON_TYPES,
    KEY_TYPES,
    KEYS,
    NAMES,
    NUMBERS,
    RARE_TYPES,
    Column,
    cast,
    names,
    null,
    random_rows,
    shape,
    table_literal,
    vector,
)
from tables.verdicts import Exemption, Refusal, Verdict
from tables.writes import append, with_rows

TABLE_NAMES = ["t", "t", "u"]
SEQUENTIAL = "seq"


def database_paths(state: State) -> list[str]:
    return ["dfs://a", "dfs://a", "local" if "local_databases" in state.features else "dfs://b"]


def _enabled(state: State, choices: list[str]) -> list[str]:
    allowed = [choice for choice in choices if choice not in SWITCHED_OFF]
    return [choice for choice in allowed if choice in state.features] or allowed[:1]


def _random_database(state: State, path: str) -> Database:
    """A new database is often like one that has a backup, as after running a set-up script again."""
    chance = state.chance
    engines = _enabled(state, ["OLAP", "TSDB", "PKEY"]) if path.startswith("dfs://") else ["OLAP"]
    known = [*state.databases.values(), *(archive.database for archive in state.archives.values())]
    model, form = pick(chance, [one for one in known if not one.is_sequential]), chance.random()
    if model and form < 0.6:
        shortened = [
            replace(one, given=one.given[:2]) if one.kind in ("VALUE", "RANGE") else one for one in model.levels
        ]
        engine = model.engine if model.engine in engines and chance.random() < 0.7 else chance.choice(engines)
        return Database(tuple(shortened) if form < 0.15 else model.levels, engine)
    count = chance.choice([2, 2, 2, 3]) if state.has("COMPO", 0.5) else 1
    kinds = _enabled(state, ["VALUE", "VALUE", "RANGE", "HASH", "LIST"])
    return Database(random_levels(chance, kinds, count), chance.choice(engines))


def _new_column(state: State, name: str) -> Column:
    types = RARE_TYPES if state.has("rare_types", 0.4) else COMMON_TYPES
    return Column(next(state.identities), name, state.chance.choice(types))


def _random_columns(state: State) -> tuple[Column, ...]:
    """The columns are often those of a table or a backup: the same, in another order, or with one difference."""
    chance = state.chance
    known = [*state.tables.values(), *(copy.table for one in state.archives.values() for copy in one.copies.values())]
    model = pick(chance, [table.columns for table in known if all(map(table.with_role, KEYS))])
    if model is None or chance.random() < 0.2:
        columns = [Column(next(state.identities), role, chance.choice(KEY_TYPES[role]), role) for role in KEYS]
        columns += [_new_column(state, name) for name in NAMES[: chance.randint(1, 3)]]
        return tuple(chance.sample(columns, len(columns)) if chance.random() < 0.3 else columns)
    columns = [replace(column, identity=next(state.identities)) for column in model]
    plain = [index for index, column in enumerate(columns) if not column.role]
    form = chance.random() if "other_columns" in state.features else 1
    if form < 0.15:
        chance.shuffle(columns)
    elif form < 0.35 and len(plain) > 1:
        a, b = chance.sample(plain, 2)
        columns[a], columns[b] = columns[b], columns[a]
    elif form < 0.45 and plain:
        at = chance.choice(plain)
        columns[at] = _new_column(state, columns[at].name)
    elif form < 0.55 and plain and (name := _unused_name(state, columns)):
        columns[plain[-1]] = replace(columns[plain[-1]], name=name)
    elif form < 0.6 and plain:
        del columns[chance.choice(plain)]
    return tuple(columns)


def _unused_name(state: State, columns) -> str | None:
    return pick(state.chance, set(NAMES) - {column.name for column in columns})


def _create_stored(state: State, address: Address) -> None:
    chance, (path, name) = state.chance, address
    if path not in state.databases:
        database = _random_database(state, path)
        if not state.judge(state.attempt(f"db = {database.creation(path)}", [path])[0].error, None):
            return
        state.databases[path] = database
    database = state.databases[path]
    table = Table(next(state.identities), "stored", _random_columns(state), database)
    by_role = {column.role: column.identity for column in table.columns}
    text = f'(database("{path}"), table({shape(table.columns)}), `{name}'
    if not state.has("dimension_tables", 0.25):
        table = replace(table, partitioning=tuple(by_role[level.role] for level in database.levels))
        text += f", {names(table.named(table.partitioning))}"
    if database.engine == "TSDB":
        roles = chance.choice([["sym", "day"], ["id", "day"], ["sym", "id", "day"], ["sym", "id"], ["id"]])
        table = replace(table, key=tuple(map(by_role.get, roles)), keeps=chance.choice(["ALL", "FIRST", "LAST"]))
        text += f", sortColumns={names(table.named(table.key))}, keepDuplicates={table.keeps}"
        text += ", softDelete=true" * (table.keeps == "LAST" and chance.random() < 0.3)
    elif database.engine == "PKEY":
        key = (*table.partitioning, *(by_role[role] for role in chance.sample(list(KEYS), chance.randint(1, 2))))
        table = replace(table, key=tuple(dict.fromkeys(key)), keeps="LAST")
        text += f", {chance.choice(['primaryKey', 'primaryKey', 'sortColumns'])}={names(table.named(table.key))}"
    _create(state, address, f"n = create{'Partitioned' if table.partitioning else 'Dimension'}Table{text})", table)


def _create_sequential(state: State, address: Address) -> None:
    database = Database((Level("SEQ", "id", SEQ_PARTITIONS),), "OLAP")
    columns = (Column(next(state.identities), "id", "INT", "id"), Column(next(state.identities), "bid", "INT"))
    rows = [(line, state.chance.randrange(100, 1000)) for line in range(SEQ_PARTITIONS * SEQ_ROWS)]
    table = Table(next(state.identities), "stored", columns, database, (columns[0].identity,)).appended(rows)
    state.verify()
    state.setup += [f'saveText({table_literal(columns, rows)}, "rows.csv")', f"db = {database.creation(SEQUENTIAL)}"]
    state.databases[SEQUENTIAL] = database
    _create(state, address, f'n = loadTextEx(db, `{address[1]}, , "rows.csv")', table)


def opening(variable: str, table: Table, is_new: bool = False) -> str:
    """The statement that makes a table in memory, or that opens it again in a new process."""
    key = f"{names(table.named(table.key))}, " if table.key else ""
    if table.is_stream:
        made = f"{'keyedStreamTable' if key else 'streamTable'}({key}{shape(table.columns)})"
        # Without the option, an answer waits for the rows as well.
        option = ", asynWrite=true" if table.kind != "stream" else ", asynWrite=false" if table.identity % 2 else ""
        return f"enableTableShareAndPersistence({made}, `{variable}{option})"
    if table.kind == "mvcc":
        call = f"mvccTable({shape(table.columns)}, " if is_new else "loadMvccTable("
        return f'{variable} = {call}"mvcc", `{variable})'
    made = f"{'keyedTable' if table.identity % 2 else 'indexedTable'}({key}{shape(table.columns)})"
    return f"share({made}, `{variable})" if table.kind == "shared" else f"{variable} = {made}"


def _create_in_memory(state: State, address: Address) -> None:
    chance, columns = state.chance, _random_columns(state)
    kind = chance.choice({"m": ["mvcc"], "k": ["keyed", "shared"], "s": ["stream", "async stream"]}[address[0][0]])
    table = Table(next(state.identities), kind, columns)
    if kind in ("keyed", "shared") or table.is_stream and chance.random() < 0.3:
        key = tuple(table.with_role(role).identity for role in chance.sample(list(KEYS), chance.randint(1, 3)))
        table = replace(table, key=key, keeps="FIRST" if table.is_stream else "LAST")
    _create(state, address, opening(address[0], table, is_new=True), table)


def _create(state: State, address: Address, text: str, table: Table) -> None:
    if state.judge(state.attempt(text, [address[0]], queries=0)[0].error, None):
        state.tables[address] = table


def _create_at(state: State, address: Address) -> None:
    if address[0] == SEQUENTIAL:
        return _create_sequential(state, address)
    (_create_stored if address[1] else _create_in_memory)(state, address)
    if address in state.tables and state.chance.random() < 0.7:
        state.verify()
        append(state, address)


def create_table(state: State) -> bool:
    chance = state.chance
    kinds = {"m": "mvcc_tables", "k": "keyed_tables", "s": "stream_tables"}
    variables = [variable for variable in VARIABLES if kinds[variable[0]] in state.features]
    address = (chance.choice(database_paths(state)), chance.choice(TABLE_NAMES))
    if variables and chance.random() < 0.35:
        address = (chance.choice(variables), "")
    elif state.has("SEQ", 0.15):
        address = (SEQUENTIAL, "t")
    if address in state.tables:
        return False
    _create_at(state, address)
    return True


def create_wrongly(state: State) -> bool:
    """Makes a table or database again without dropping it, or asks PKEY to keep rows with equal keys."""
    address, table = state.pick_table(lambda table: table.kind == "mvcc" or table.database and not table.is_sequential)
    if table is None:
        return False
    (path, name), columns = address, _random_columns(state)
    texts = [opening(path, replace(table, columns=columns, key=()), is_new=True)]
    if table.database:
        handle, empty = f'database("{path}")', f"table({shape(table.columns)})"
        texts = [f"createDimensionTable({handle}, {empty}, `{name})", f'database("{path}", HASH, [INT, 7])']
    if table.engine == "PKEY":
        keeps = f"sortColumns={names(table.named(table.key))}, keepDuplicates={state.chance.choice(['ALL', 'FIRST'])}"
        texts.append(f"createDimensionTable({handle}, {empty}, `w, {keeps})")
    state.judge(state.attempt(f"n = {state.chance.choice(texts)}", [path])[0].error, Refusal("the definition is wrong"))
    return True


def save_table(state: State) -> bool:
    """Replaces a table without partitions, or appends to it."""
    address = ("local", state.chance.choice(TABLE_NAMES))
    table = state.tables.get(address)
    if address[0] not in state.databases or table and table.partitioning:
        return False
    appends = bool(table) and state.chance.random() < 0.5
    if not appends:
        columns = _random_columns(state)
        if table and shape(table.columns) == shape(columns):
            # Only the rows are replaced, so backups still know the columns after they are renamed.
            columns = table.columns
        table = Table(next(state.identities), "stored", columns, state.databases[address[0]])
    rows = random_rows(state.chance, table.columns, 3)
    text = f'saveTable(database("local"), {table_literal(table.columns, rows)}, `{address[1]}, {str(appends).lower()})'
    _create(state, address, text, table.appended(rows))
    return True


def _drop(state: State, address: Address) -> None:
    scope, name = address
    text = f'dropTable(database("{scope}"), `{name})'
    if scope.startswith("dfs://") and state.chance.random() < 0.3:
        text = f'drop table "{scope}"."{name}"'
    if not name:
        kind = state.tables[address].kind
        text = f"undef(`{scope}{', SHARED' * (kind == 'shared')})" if scope[0] == "k" else f"dropStreamTable(`{scope})"
    if state.judge(state.attempt(text, [scope])[0].error, None):
        del state.tables[address]


def drop_table(state: State) -> bool:
    address, table = state.pick_table(lambda table: table.kind != "mvcc")
    if table:
        _drop(state, address)
    return bool(table)


def drop_database(state: State, path: str | None = None) -> bool:
    path = path or pick(state.chance, state.databases)
    if path and state.judge(state.attempt(f'dropDatabase("{path}")', [path])[0].error, None):
        del state.databases[path]
        for name in state.names_in(path):
            del state.tables[path, name]
    return bool(path)


def recreate(state: State) -> bool:
    """Drops a table, or its whole database, and makes one of the same name."""
    address, table = state.pick_table(lambda table: table.kind != "mvcc")
    if table is None:
        return False
    if table.database and state.chance.random() < 0.5:
        drop_database(state, address[0])
    else:
        _drop(state, address)
    if address not in state.tables:
        _create_at(state, address)
    return True


def rename_table(state: State) -> bool:
    address, table = state.pick_table(lambda table: table.database)
    if table is None:
        return False
    (path, name), new = address, pick(state.chance, {"t", "u", "v"} - {address[1]})
    verdict = Refusal("the name is taken") if (path, new) in state.tables else None
    if state.judge(state.attempt(f'n = renameTable(database("{path}"), `{name}, `{new})', [path])[0].error, verdict):
        state.tables[path, new] = state.tables.pop(address)
    return True


def truncate(state: State) -> bool:
    address, table = state.pick_table(lambda table: table.partitions and table.kind in ("stored", "keyed"))
    if table:
        text = f'truncate("{address[0]}", `{address[1]})' if table.database else f"n = clear!({address[0]})"
        state.change(address, text, Table.emptied)
    return bool(table)


# Columns


def _column_verdict(table: Table) -> Verdict:
    if table.database:
        return None if table.engine == "OLAP" else Exemption.ENGINE
    return {"mvcc": Exemption.MVCC, "keyed": None}.get(table.kind, Exemption.SHARED)


def add_column(state: State) -> bool:
    address, table = state.pick_table()
    name = table and _unused_name(state, table.columns)
    if not name:
        return False
    column, variable = _new_column(state, name), state.variable(address)
    # Values can pass unnoticed into another column only if its type takes them.
    if not table.columns[-1].role and state.chance.random() < 0.6:
        last = table.columns[-1].type
        column = replace(column, type=state.chance.choice([last, "DOUBLE", "LONG"]) if last in NUMBERS else last)
    text = f"n = addColumn({variable}, `{name}, {column.type})"
    if state.chance.random() < 0.3:
        text = f"alter table {variable} add {name} {column.type}"
    after = table.reshaped([*table.columns, column], lambda row: (*row, null(column.type)))
    if not state.change(address, text, lambda _: after, Exemption.MVCC if table.kind == "mvcc" else None):
        return True
    # A writer that does not know the new column may go on for a while.
    if table.database and not table.is_sequential and state.chance.random() < 0.3:
        state.verify()
        rows = random_rows(state.chance, table.columns, 2)
        padded = [(*row, null(column.type)) for row in rows]
        text = f"n = append!({state.variable(address)}, {table_literal(table.columns, rows)})"
        state.change(address, text, lambda table: with_rows(state, table, padded), Exemption.OTHER_COLUMNS)
    return True


def _pick_column(state: State) -> tuple[Address, Table, Column] | tuple[None, None, None]:
    address, table = state.pick_table(lambda table: table.kind in ("stored", "keyed") or state.chance.random() < 0.3)
    if table is None:
        return None, None, None
    return address, table, state.chance.choices(table.columns, [1 if one.role else 8 for one in table.columns])[0]


def drop_column(state: State) -> bool:
    address, table, column = _pick_column(state)
    if table is None or len(table.columns) < 3 or table.is_sequential and column.role:
        return False
    at, variable = table.positions[column.identity], state.variable(address)
    text = state.chance.choice(
        [f"n = dropColumns!({variable}, `{column.name})", f"alter table {variable} drop {column.name}"]
    )

    def apply(table: Table) -> Table:
        if table.is_key(column):
            raise Refusal("the column partitions or identifies rows")
        return table.reshaped(table.columns[:at] + table.columns[at + 1 :], lambda row: row[:at] + row[at + 1 :])

    state.change(address, text, apply, _column_verdict(table))
    return True


def rename_column(state: State) -> bool:
    address, table, column = _pick_column(state)
    name = table and _unused_name(state, table.columns)
    if not name:
        return False
    variable = state.variable(address)
    texts = [
        f"n = rename!({variable}, `{column.name}, `{name})",
        f"alter table {variable} rename {column.name} to {name}",
    ]
    after = table.reshaped([replace(one, name=name) if one == column else one for one in table.columns], tuple)
    verdict = _column_verdict(table) or (Exemption.KEY_COLUMN if table.is_key(column) else None)
    state.change(address, state.chance.choice(texts), lambda _: after, verdict)
    return True


def replace_column(state: State) -> bool:
    """Changes the type of a column."""
    address, table, column = _pick_column(state)
    if table is None or column.role or column.type not in (*NUMBERS, "STRING", *CLOCKS):
        return False
    type = (
        pick(state.chance, {"INT", "LONG", "DOUBLE", "STRING"} - {column.type}) if column.type in NUMBERS else "STRING"
    )
    if type == column.type:
        return False
    at = table.positions[column.identity]
    columns = [replace(one, type=type) if one == column else one for one in table.columns]
    after = table.reshaped(columns, lambda row: (*row[:at], cast(row[at], column.type, type), *row[at + 1 :]))
    values = vector([] if table.database else [row[at] for row in after.rows], type)
    text = f"n = replaceColumn!({state.variable(address)}, `{column.name}, {values})"
    state.change(address, text, lambda _: after, _column_verdict(table))
    return True


def change_columns(state: State) -> bool:
    """Makes several changes to the columns of one table, preferably of one that has a backup."""
    copied = {copy.table.identity for archive in state.archives.values() for copy in archive.copies.values()}
    if not state.pick_table(lambda table: table.identity in copied or not copied)[1]:
        return False
    changes = [add_column, add_column, drop_column, drop_column, rename_column, rename_column, replace_column]
    persistence, state.persistence, has_run = state.persistence, 1, False
    for change in state.chance.choices(changes, k=state.chance.randint(2, 3)):
        has_run |= change(state)
        state.verify()
    state.persistence = persistence
    return has_run


def reorder_columns(state: State) -> bool:
    address, table = state.pick_table(lambda table: table.kind == "keyed" or state.chance.random() < 0.2)
    if table is None:
        return False
    columns = state.chance.sample(table.columns, len(table.columns))
    after = table.reshaped(columns, lambda row: table.values(row, [column.identity for column in columns]))
    text = f"n = reorderColumns!({state.variable(address)}, {names(columns)})"
    state.change(address, text, lambda _: after, None if table.kind == "keyed" else Exemption.REORDER)
    return True


# Partitions


def _with_level(state: State, path: str, index: int, given: tuple) -> None:
    levels = list(state.databases[path].levels)
    levels[index] = replace(levels[index], given=given)
    state.set_database(path, replace(state.databases[path], levels=tuple(levels)))


def add_partitions(state: State) -> bool:
    path = pick(state.chance, state.databases)
    if path is None:
        return False
    index, level = state.chance.choice(list(enumerate(state.databases[path].levels)))
    if level.kind == "VALUE":
        new = list(dict.fromkeys(map(level.place, state.chance.sample(KEYS[level.role], 2))))
        text = f'addValuePartitions(database("{path}"), {level.literal(new)}, {index})'
    elif level.kind == "RANGE" and (new := [bound for bound in BOUNDS[level.role] if bound > level.given[-1]][:2]):
        text = f'addRangePartitions(database("{path}"), {level.literal([level.given[-1], *new])}, {index})'
    else:
        return False
    if state.judge(state.attempt(text, [path])[0].error, None):
        _with_level(state, path, index, tuple(dict.fromkeys([*level.given, *new])))
    return True


def choose_partitions(state: State, table: Table) -> tuple[str, list]:
    """Returns an argument that names some partitions with rows, by paths or by values, and their places."""
    chance = state.chance
    rows = chance.sample(table.rows, min(len(table.rows), chance.choice([1, 1, 2])))
    if chance.random() < 0.4 or table.is_sequential:
        places = list(dict.fromkeys(map(table.place, rows)))
        return vector([table.path(place) for place in places], "STRING"), places
    texts, choices, free = [], [], chance.randrange(2 * len(table.levels)) if len(table.levels) > 1 else None
    for index, (level, at) in enumerate(table.levels):
        values = [level.place(row[at]) if level.kind == "VALUE" else row[at] for row in rows]
        values = [value[:10] if level.role == "day" else value for value in dict.fromkeys(values)]
        texts.append("" if index == free else level.literal(values))
        choices.append({place[index] for place in table.partitions} if index == free else map(level.place, values))
    return (texts[0] if len(texts) == 1 else f"[{', '.join(texts)}]"), list(product(*choices))


def drop_partition(state: State) -> bool:
    address, table = state.pick_table(lambda table: table.partitioning and table.partitions)
    if table is None:
        return False
    (path, name), (argument, places), level = address, choose_partitions(state, table), table.database.levels[0]
    deletes_schema = level.kind == "VALUE" and state.chance.random() < 0.3
    if deletes_schema:
        value = state.chance.choice(sorted(table.partitions))[0]
        argument, places = level.literal([value]), [place for place in table.partitions if place[0] == value]
    text = f'dropPartition(database("{path}"), {argument}, `{name}{", deleteSchema=true" * deletes_schema})'
    is_doubtful = deletes_schema and (
        len(state.names_in(path)) > 1 or all(place[0] == value for place in table.partitions)
    )
    done = state.change(
        address, text, lambda table: table.emptied(places), Exemption.DELETE_SCHEMA if is_doubtful else None
    )
    if done and deletes_schema:
        _with_level(state, path, 0, tuple(other for other in level.given if other != value) or level.given)
    return True
