"""Draws the operations of each session from a seed. No sequence is given: only single operations and their weights."""

import os
import random
import re
from dataclasses import dataclass, field

import running

from . import callers
from .kinds import FIRST_BATCHES, KINDS, POISON, Kind, Replicated, rows_of, shown

OPERATIONS = sorted({"put", "read", "cancel", *(name for kind in KINDS for name in kind.operations)})
REMOVALS = ("drop_table", "rename", "drop_database")
"""The operations after which the table is missing, until their session makes it again."""
TABLES = frozenset(filter(None, os.environ.get("WEIR_HISTORY_TABLES", "").split(",")))
"""The only kinds of table to use; empty for all."""


@dataclass
class Operation:
    """One call of a session. The runner fills in the fields after `cancel_after`."""

    name: str
    kind: Kind
    body: str
    effect: str = "none"
    """`put`, `add` or `delete` for one batch; `clear`, `reset` or `read` for all; or `none`."""
    batch: int = 0
    amount: int = 0
    copies: int = 1
    """How often a read returns each row."""
    caller: str = "direct"
    cancel_after: int | None = None
    """The milliseconds after which the call, which runs as a job, is cancelled."""
    number: int = 0
    start: float = 0
    end: float = 0
    result: str | None = None
    error: str | None = None
    is_killed: bool = False

    @property
    def is_in_doubt(self) -> bool:
        """Whether it may or may not have taken effect. A job also counts as cancelled just after its commit."""
        return (
            self.is_killed or self.cancel_after is not None and bool(re.search("interrupted|cancel", self.error or ""))
        )

    @property
    def has_failed(self) -> bool:
        return bool(self.error) and not self.is_in_doubt

    def definition(self) -> str:
        body = self.body if "return " in self.body else f'{self.body}\nreturn ""'
        return self.kind.function(f"op{self.number}", body.replace("\n", "; ").replace(";;", ";"))

    def call(self) -> str:
        """An expression for its result."""
        if self.cancel_after is not None:
            return f"cancelled(op{self.number}, {self.cancel_after})"
        return callers.CALLERS[self.caller].replace("{f}", f"op{self.number}")

    def __str__(self) -> str:
        outcome = "killed" if self.is_killed else f"error {self.error}" if self.error else f"-> {self.result!r}"
        caller = self.caller if self.cancel_after is None else "cancelled"
        return f"[{self.start:g}, {self.end:g}] op{self.number} {self.name} ({caller}): {self.body}  {outcome}"


@dataclass
class Plan:
    """The tables of a history, and the operations of its sessions."""

    seed: int
    kinds: list[Kind] = field(default_factory=list)
    sessions: list[list[Operation]] = field(default_factory=list)
    count: int = 0
    last_batch: int = max(FIRST_BATCHES)
    subscriptions: dict[str, Kind] = field(default_factory=dict)
    """The kind of table that each sink gets its rows from."""

    def __post_init__(self):
        chance = random.Random(f"sessions {self.seed}")
        kinds = [kind for kind in KINDS if kind.name not in running.SWITCHED_OFF]
        kinds = [kind for kind in kinds if kind.name in TABLES or not TABLES]
        self.kinds = chance.sample(kinds, min(len(kinds), chance.choice([1, 1, 2])))
        self.subscriptions = {f"heard{kind.name}": kind for kind in self.kinds if kind.topic}
        weights = {
            kind.name: running.swarm(chance, {"put": 3, "read": 3, "cancel": 1} | kind.operations, ["put", "read"])
            for kind in self.kinds
        }
        self.sessions = [[] for _ in range(chance.randint(3, 6))]
        for index in range(running.STEPS):
            kind = chance.choice(self.kinds)
            own = {name: weight for name, weight in weights[kind.name].items() if name != "cancel"}
            operations = self._draw(chance.choices(list(own), list(own.values()))[0], kind, chance)
            # A job on a node outlives its caller's cancellation.
            if "cancel" in weights[kind.name] and not isinstance(kind, Replicated) and chance.random() < 0.25:
                operations[0].cancel_after = chance.choice([0, 1, 1, 2, 4])
            self.sessions[index % len(self.sessions)] += map(self.numbered, operations)
        ways = list(running.swarm(chance, dict.fromkeys(callers.CALLERS, 1), ["direct"]))
        for session in self.sessions:
            for operation in session:
                operation.caller = chance.choice(ways)

    def numbered(self, operation: Operation) -> Operation:
        self.count += 1
        operation.number = self.count
        return operation

    def start(self, is_restart: bool) -> str:
        """The script that makes or opens the tables, and subscribes to them."""
        scripts = [kind.open if is_restart and kind.open is not None else kind.start() for kind in self.kinds]
        scripts += [f"share table(1:0, `batch`v, [INT, LONG]) as {sink}" for sink in self.subscriptions]
        scripts += [f"topic = {_subscribe(kind, f'heard{kind.name}')}" for kind in self.kinds if kind.topic]
        return "\ngo\n".join(filter(None, [callers.TABLES, *scripts])) + "\ngo\n"

    def final_reads(self, only_durable: bool = False) -> list[Operation]:
        kinds = [kind for kind in self.kinds if kind.open is not None or not only_durable]
        return [self.numbered(_read(kind, next(iter(kind.reads)))) for kind in kinds]

    def _draw(self, name: str, kind: Kind, chance: random.Random) -> list[Operation]:
        def change(body, effect="none", **fields):
            return Operation(name, kind, body, effect, **fields)

        # Mostly the newest batch, which another session may be writing, or one of the first, which all sessions want.
        batch = chance.choice([self.last_batch, chance.choice(FIRST_BATCHES), chance.randint(1, self.last_batch)])
        amount, table, unique = chance.randint(1, 1000), kind.table, f"n{self.count}"

        def statement(forms, amount=amount):
            return forms[_form(forms, "write", chance)].replace("{k}", str(batch)).replace("{n}", str(amount))

        pause = chance.choice(["", "", "sleep(1); "])
        match name:
            case "read":
                return [_read(kind, _form(kind.reads, "read", chance))]
            case "put" | "roll_back_other":
                self.last_batch += 1
                body = kind.put(self.last_batch, chance)
                if name != "put":
                    body = f"transaction {{ {body} sleep(1); rollback }}"
                return [change(body, "put", batch=self.last_batch)]
            case "update":
                return [change(kind.write(statement(kind.updates), chance), "add", batch=batch, amount=amount)]
            case "delete":
                return [change(kind.write(statement(kind.deletes), chance), "delete", batch=batch)]
            case "deposit" | "overwrite":
                write = f"update {table} set v = old[0] + {amount} where batch = {batch}"
                if name == "overwrite":
                    write = (
                        f"r = {rows_of(batch, kind.size)}; update r set v = old[0] + {amount}; tableInsert({table}, r)"
                    )
                read = f"old = exec v from {table} where batch = {batch}"
                body = f"transaction {{ {read}; {pause}if (size(old) > 0) {{ {write} }} }}"
                body += '; return size(old) > 0 ? string(old[0]) : "none"'
                return [change(body, "add", batch=batch, amount=amount)]
            case "blind":
                other = chance.choice([first for first in FIRST_BATCHES if first != batch])
                write = kind.write(statement({"plain": kind.updates["plain"]}), chance)
                body = f"transaction {{ r = select v from {table} where batch = {other}; {pause}{write} }}"
                return [change(body, "add", batch=batch, amount=amount)]
            case "roll_back":
                write = kind.write(statement(chance.choice([kind.updates, kind.deletes]), POISON), chance)
                return [change(f"transaction {{ {write}; {pause}rollback }}")]
            case "roll_back_put":
                return [change(f"transaction {{ {kind.put(999, chance)}; {pause}rollback }}")]
            case "subscribe":
                self.subscriptions[f"heard{unique}"] = kind
                return [change(_subscribe(kind, f"heard{unique}"))]
            case "backup_home":
                return [change('backupHome("files/home")')]
            case "backup":
                folder, copy = f'"files/{kind.name}"', f'"dfs://copy{unique}"'
                body = f"backup({folder}, {kind.path}, {chance.choice(['true', 'false'])}, , true, `t); "
                body += f"restoreTable({folder}, {kind.path}, `t, {copy}); "
                return [change(body + shown(f"select batch, v from loadTable({copy}, `t)"), "read")]
        body = kind.statements[name].replace("{name}", unique).replace("{t}", table)
        if name in REMOVALS:
            return [change(body, "clear"), Operation("ensure", kind, kind.ensure)]
        return [change(body, {"truncate": "clear", "restore": "reset"}.get(name, "none"))]


def _form(forms: dict, access: str, chance: random.Random) -> str:
    """Draws a form of a statement. `join_read` and its like switch one off, unless no other is left."""
    return chance.choice([form for form in forms if f"{form}_{access}" not in running.SWITCHED_OFF] or list(forms))


def _read(kind: Kind, form: str) -> Operation:
    copies, query = kind.reads[form]
    return Operation("read", kind, shown(query.replace("{t}", kind.table)), "read", copies=copies * kind.copies)


def _subscribe(kind: Kind, sink: str) -> str:
    handler = f'def(rows) {{ tableInsert(objByName("{sink}"), rows.batch, rows.v) }}'
    offset = ", offset=0" if kind.name == "stream" else ""
    return f'subscribeTable(tableName="{kind.topic}", actionName="{sink}", handler={handler}, msgAsTable=true{offset})'
