"""A connection to the REST port, which records a verdict on each statement and check."""

from __future__ import annotations

import http.client
import json
import re
from typing import Any, TextIO

ZONE = "Asia/Shanghai"  # The vendor's expected times assume it.
# Statements about the vendor's processes and plans are not sent, and checks of their results are not counted.
INTERNAL = re.compile(
    r"^\s*(explain|alter\s+(local|dnode|all\s+dnodes)|show\s+(\w+\.)?(vgroups|dnodes|mnodes|qnodes)"
    r"|show\s+table\s+distributed)|ins_(stream_tasks|dnodes|vgroups|vnodes)",
    re.IGNORECASE,
)
NO_DATABASE = 0x0388


class Session:
    """A connection, its last result, and the verdicts on it."""

    def __init__(self, port: int, verdicts: TextIO) -> None:
        self.http = http.client.HTTPConnection("127.0.0.1", port)
        self.verdicts = verdicts
        self.database = self.sql = self.location = ""
        self.columns: list[list[Any]] = []
        self.rows: list[list[Any]] = []
        self.count = 0
        self.judged = True

    def note(self, kind: str, detail: str = "") -> None:
        facts = {} if kind in ("right", "ran") else {"at": self.location, "sql": self.sql[:600], "detail": detail[:300]}
        print(json.dumps({"kind": kind, **facts}), file=self.verdicts, flush=True)

    def send(self, sql: str) -> str | None:
        """Runs a statement and returns its error, if any."""
        self.sql, self.columns, self.rows, self.count = sql, [], [], 0
        self.judged = not INTERNAL.search(sql)
        if not self.judged:
            return None
        reply = self.post(self.database, sql)
        if reply["code"] == NO_DATABASE and self.database:  # The current database may have been dropped.
            reply = self.post("", sql)
        if reply["code"]:
            return str(reply["desc"])
        if used := re.match(r"\s*use\s+`?(\w+)", sql, re.IGNORECASE):
            self.database = used[1] if "`" in sql else used[1].lower()
        if reply["column_meta"] and reply["column_meta"][0][0] == "affected_rows":
            self.count = reply["data"][0][0]
        else:
            self.columns, self.rows, self.count = reply["column_meta"], reply["data"], len(reply["data"])
        return None

    def post(self, database: str, sql: str) -> dict[str, Any]:
        path = f"/rest/sql/{database}".rstrip("/") + f"?tz={ZONE}"
        self.http.request("POST", path, sql.encode(errors="replace"), {"Authorization": "Basic cm9vdDp0YW9zZGF0YQ=="})
        reply: dict[str, Any] = json.loads(self.http.getresponse().read().decode(errors="replace"))
        return reply

    def must_run(self, sql: str, forgiven: str = "") -> None:
        """`forgiven` is a pattern of errors that count as success."""
        error = self.send(sql)
        if error and not (forgiven and re.search(forgiven, error, re.IGNORECASE)):
            self.note("refused", error)
            self.judged = False  # The checks of a missing result say nothing new.
        elif self.judged:
            self.note("ran")

    def must_fail(self, sql: str) -> str:
        error = self.send(sql)
        if self.judged:
            self.note("right" if error else "accepted")
        return error or ""

    def check(self, right: bool, detail: str) -> None:
        if self.judged:
            self.note("right" if right else "wrong", detail)
