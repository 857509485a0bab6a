"""The state of one history: the model of all tables and backups, the process, and the comparison of the two."""

import zlib
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import replace
from itertools import count
from random import Random

from process import Answer, Process, data_of
from running import Mismatch
from tables.model import Table
from tables.queries import random_query
from tables.schemes import Database
from tables.verdicts import Exemption, Refusal, Verdict

Address = tuple[str, str]
"""The path of a database and the name of a table. A table in memory has its variable, and an empty name."""

VARIABLES = ("m1", "m2", "k1", "s1", "s2")
DUMP = """def dump(path) {
    if (!existsDatabase(path)) return NULL
    tables = array(ANY, 0)
    for (name in getTables(database(path))) tables.append!([name, select * from loadTable(path, name)])
    return tables
}"""
EXEMPTIONS_USED = Counter()


def pick(chance: Random, items: Iterable):
    """Returns one of the items, or None. The choice seldom changes when another item goes, which helps shrinking."""
    salt = chance.getrandbits(32) | 1
    return min(items, key=lambda item: zlib.crc32(repr(item).encode()) * salt % 4294967291, default=None)


def source(address: Address) -> str:
    """The expression that gives a table."""
    return f'loadTable("{address[0]}", `{address[1]})' if address[1] else address[0]


class Reading:
    """A table as Weir has it."""

    def __init__(self, record: dict):
        self.columns = [(one["name"], one["type"].replace("DECIMAL64", "DECIMAL64(2)")) for one in record["columns"]]
        for column in record["columns"]:
            if column["type"] == "INT[]":
                column["data"] = [tuple(cell or [None]) for cell in column["data"]]
        self.rows = data_of(record)

    def settle(self, table: Table) -> Table | None:
        """Returns the model with the order of this reading, or None if they differ."""
        if self.columns != [(column.name, column.type) for column in table.columns]:
            return None
        return table.settled(self.rows)


class State:
    """An operation calls `attempt`, which runs its statement and reads the tables, and then changes the model.

    `verify` compares the model with those readings. So a statement and its checks take one round trip.
    """

    def __init__(self, process: Process, features: set[str], policy: str):
        self.process, self.features, self.policy = process, features, policy
        self.databases: dict[str, Database] = {}
        self.tables: dict[Address, Table] = {}
        self.archives: dict = {}
        """The `Archive` of each pair of a folder and the path of a database."""
        self.home_copy: tuple[dict, dict] | None = None
        self.handles: dict[Address, Table] = {}
        """The stored tables that are in a variable, as they were when it was assigned."""
        self.durable_rows: dict[int, int] = {}
        """The number of rows that each stream table had when the process began, by its identity."""
        self.identities = count(1)
        self.setup: list[str] = []
        """Statements that must succeed, and that run before the next attempt."""
        self.file_size_limit: int | None = None
        self.operation, self.chance = "", Random(0)
        self.latest: Address | None = None
        self.persistence = 0.5
        """The share of choices that stay with the latest table."""
        self.has_dump = False
        self._readings: dict[str, dict[str, Reading] | None] = {}
        self._queries: list = []

    # Choices

    def has(self, feature: str, share: float = 1) -> bool:
        """Whether the seed enables a feature, and this step uses it."""
        return self.chance.random() < share and feature in self.features

    def pick_table(
        self, accepts: Callable[[Table], bool] = lambda _: True
    ) -> tuple[Address, Table] | tuple[None, None]:
        """Steps often stay with one table, so that long chains of operations meet on it."""
        accepted = [address for address, table in self.tables.items() if accepts(table)]
        address = pick(self.chance, accepted)
        if self.chance.random() < self.persistence and self.latest in accepted:
            address = self.latest
        self.latest = address or self.latest
        return address, self.tables.get(address)

    def names_in(self, path: str) -> list[str]:
        return sorted(name for database, name in self.tables if database == path)

    def variable(self, address: Address) -> str:
        """Returns the variable of a table. A handle from an earlier step is often used again."""
        if not address[1]:
            return address[0]
        name, table, held = self.handle_name(address), self.tables[address], self.handles.get(address)
        reuses = self.has("old_handles", 0.8)
        if not (reuses and held and held.identity == table.identity and held.columns == table.columns):
            self.setup.append(f"{name} = {source(address)}")
            self.handles[address] = table
        return name

    @staticmethod
    def handle_name(address: Address) -> str:
        return f"{address[0].removeprefix('dfs://')}_{address[1]}"

    # Changes of the model

    def set_database(self, path: str, database: Database) -> None:
        self.databases[path] = database
        for name in self.names_in(path):
            self.tables[path, name] = replace(self.tables[path, name], database=database)

    def expect(self, address: Address, candidates: list[Table | None]) -> None:
        """Adopts the candidate that Weir has, or else the first. None stands for no table."""
        seen = (self._readings.get(address[0]) or {}).get(address[1])
        chosen = candidates[0]
        if len(candidates) > 1:
            chosen = next((one for one in candidates if (seen.settle(one) if seen and one else seen is one)), chosen)
        if chosen is None:
            self.tables.pop(address, None)
        else:
            self.tables[address] = chosen

    # Statements

    def change(self, address: Address, text: str, apply: Callable[[Table], Table], verdict: Verdict = None):
        """Runs a statement that changes one table. Returns its answer if it succeeded."""
        try:
            after = apply(self.tables[address])
        except Refusal as refusal:
            after, verdict = None, refusal
        answer = self.attempt(text, [address[0]])[0]
        if not self.judge(answer.error, verdict):
            return None
        self.tables[address] = after
        return answer

    def judge(self, error: str | None, verdict: Verdict) -> bool:
        """Returns whether the statement succeeded. Raises a Mismatch if that is against the verdict."""
        if error is None and isinstance(verdict, Refusal):
            raise self.mismatch("is not refused", f"expected an error: {verdict}")
        if error is not None and not isinstance(verdict, Refusal):
            if verdict is None and self.file_size_limit is None:
                raise self.mismatch("is refused", f"expected success, got: {error}")
            EXEMPTIONS_USED[verdict or Exemption.FULL_DISK] += 1
        return error is None

    def attempt(self, text: str, scopes: Iterable[str], also: Iterable[str] = (), queries: int = 1) -> list[Answer]:
        """Runs a statement, reads the databases and variables in `scopes`, and asks some random queries about them.

        Returns the answers of the statement and of the texts in `also`.
        """
        self.verify()
        scopes, also = list(dict.fromkeys(scopes)), list(also)
        asked = []
        for _ in range(queries):
            address = pick(self.chance, [address for address in self.tables if address[0] in scopes])
            query = address and random_query(self.chance, source(address), self.tables[address])
            if query:
                asked.append((address, self.tables[address], *query))
        if self.chance.random() < 0.2:
            scopes += [scope for scope in self.scopes() if scope not in scopes]
        checks = [f"select * from {scope}" if scope in VARIABLES else f'dump("{scope}")' for scope in scopes]
        checks += [query for _, _, query, _ in asked] + also
        answers = self._run(text, checks if self.has_dump else [DUMP, *checks])
        self.has_dump = True
        answer, answers = answers[0], answers[len(answers) - len(checks) :]
        self._readings = {scope: self._read(scope, read) for scope, read in zip(scopes, answers, strict=False)}
        self._queries = list(zip(asked, answers[len(scopes) :], strict=False))
        return [answer, *answers[len(scopes) + len(asked) :]]

    def scopes(self) -> list[str]:
        return [*self.databases, *(variable for variable, name in self.tables if not name)]

    def _run(self, text: str, checks: list[str]) -> list[Answer]:
        setup, self.setup = self.setup, []
        if self.file_size_limit is None:
            answers = self.process.run(*setup, text, *checks, recorded=len(setup) + bool(text))
        else:
            answers = self.process.run(*setup) if setup else []
            with self.process.file_size_limit(self.file_size_limit):
                answers += self.process.run(text)
            answers += self.process.run(*checks, recorded=0) if checks else []
        for statement, answer in zip(setup, answers, strict=False):
            if answer.error is not None:
                raise self.mismatch("cannot open a table", f"{statement}\nexpected success, got: {answer.error}")
        return answers[len(setup) :]

    def _read(self, scope: str, answer: Answer) -> dict[str, Reading] | None:
        if scope in VARIABLES and answer.error is None:
            return {"": Reading(answer.values[0])}
        if scope in VARIABLES and "Cannot recognize the token" in answer.error:
            return None
        if answer.error is not None:
            raise self.mismatch("leaves a table unreadable", f"{scope}: {answer.error}")
        if not answer.values or answer.data is None:
            return None
        return {pair["data"][0]["data"]: Reading(pair["data"][1]) for pair in answer.data}

    # Checks

    def mismatch(self, kind: str, details: str, query: str | None = None) -> Mismatch:
        self.process.script += [query] if query else []
        return Mismatch(f"{self.operation} {kind}", details)

    def verify(self) -> None:
        readings, queries = self._readings, self._queries
        self._readings, self._queries = {}, []
        for scope, tables in readings.items():
            names = self.names_in(scope)
            expected = names if names or scope in self.databases else None
            found = None if tables is None else sorted(tables)
            if found != expected:
                raise self.mismatch("leaves other tables", f"{scope}: expected {expected}, got {found}")
            for name in names:
                self._verify_table((scope, name), tables[name])
        for (address, before, query, compute), answer in queries:
            table = self.tables.get(address)
            if table and table.identity == before.identity and table.columns == before.columns:
                expected, found = compute(table), answer.error or answer.data
                if expected is not None and found != expected:
                    self.process.script.append(query)
                    raise Mismatch(f"the query `{compute.__name__}`", f"\nexpected {expected}\ngot      {found}")

    def _verify_table(self, address: Address, reading: Reading) -> None:
        table = self.tables[address]
        if settled := reading.settle(table):
            self.tables[address] = settled
            return
        columns = [(column.name, column.type) for column in table.columns]
        if reading.columns != columns:
            kind, expected, found = "other columns", columns, reading.columns
        else:
            kind = "another order" if Counter(reading.rows) == Counter(table.rows) else "other rows"
            expected, found = table.rows[:60], reading.rows[:60]
        details = f"\nexpected {expected}\ngot      {found}"
        raise self.mismatch(f"leaves {kind}", details, f"select * from {source(address)}")
