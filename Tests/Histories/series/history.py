"""Runs a plan twice, and checks both runs.

The *plain* run has only the logical steps, and reads the targets after each one. The model checks what it reads.
The *disturbed* run also has the physical steps, and reads only at a `look`. It must show the same tables.
"""

import random
from collections import Counter
from dataclasses import replace
from functools import lru_cache

from running import SWITCHED_OFF, Mismatch

from . import exemptions
from .clocked import ForcedModel, PeriodModel
from .definitions import Definition
from .drivers import Poll, Refusal, ScriptDriver, ServerDriver
from .newer import NewerModel
from .older import OlderModel
from .operations import Plan, Step
from .streams import UNCHANGED, StreamModel
from .tables import NEVER, Change, Row, belongs
from .windowless import PointModel, RowModel

STATUS = "select stream_name, status, message from information_schema.ins_streams"
WRITTEN, PREDICTED = Counter(), Counter()
"""How many results each kind of stream has written or removed, and for how many the model allowed nothing else."""


@lru_cache(maxsize=1)
def anchors_of(seed: int) -> dict:
    return {}


class Transcript:
    """The script of the run that failed, in the place of a `Process`."""

    def __init__(self):
        self.script: list[str] = []

    def close(self) -> None:
        """Each run closes its own driver."""


class SeriesHistory:
    """Operations only extend the plan. `finish` runs it with few round trips."""

    def __init__(self, seed: int):
        self.plan, self.process = Plan(seed, anchors_of(seed)), Transcript()
        self.weights = self.plan.weights

    def apply(self, operation: str, chance: random.Random) -> bool:
        return self.plan.apply(operation, chance)

    def finish(self) -> None:
        self.plan.finish()
        plain = Run(self.plan, self.process, is_disturbed=False)
        plain.check()
        Run(self.plan, self.process, is_disturbed=True).check(plain)


class Run:
    def __init__(self, plan: Plan, transcript: Transcript, is_disturbed: bool):
        self.plan, self.transcript, self.is_disturbed = plan, transcript, is_disturbed
        self.answers: dict[int, dict] = {}
        """The answer to each request, by the index of its step."""
        self.index, self.notices = len(plan.steps), ""

    def check(self, plain: "Run | None" = None) -> None:
        try:
            self._execute()
            tables, topics, streams = SourceCheck(self), TopicCheck(self.plan.is_served), StreamCheck()
            expected, latest, lagging = {}, {}, set()
            for index, answers in self.answers.items():
                self.index, step = index, self.plan.steps[index]
                tables.check(step, answers)
                topics.check(step, answers)
                if plain:
                    # A paused stream shows what it showed before the pause.
                    latest |= plain.answers.get(self.index) or {}
                    for stream in step.streams:
                        if stream.reading in latest and stream.name not in step.paused:
                            expected[stream.reading] = latest[stream.reading]
                    lagging = lagging_streams(step, lagging)
                    compare_runs(step, expected, answers, lagging)
                elif "model" not in SWITCHED_OFF:
                    streams.check(step, answers)
                check_status(step, answers, step.paused if plain else frozenset())
            check_notices(self.plan, self.notices)
        except AssertionError:
            self.transcript.script = self._script()
            raise

    def _execute(self) -> None:
        plan, pending = self.plan, []
        settings = plan.settings if self.is_disturbed else {}
        environment, ticks = (
            {"WEIR_THREADS": plan.threads if self.is_disturbed else "1"},
            plan.scale.ticks_per_millisecond,
        )
        if plan.is_served:
            driver = ServerDriver(settings, environment)
        else:
            driver = ScriptDriver(settings, environment, plan.start // ticks)

        def send():
            for (index, request), answer in zip(pending, driver.run([each for _, each in pending]), strict=True):
                self.answers[index][request] = answer
            pending.clear()

        try:
            for index, step in enumerate(plan.steps):
                if step.is_physical and not self.is_disturbed:
                    continue
                self.answers[index] = {}
                pending += [(index, request) for request in self._requests(index, step)]
                if step.operation in ("restart", "kill"):
                    send()
                    driver.restart(step.operation == "kill", step.now // ticks)
                    pending += [(index, Poll(topic)) for topic in step.topics if not plan.is_served]
                    self.answers[index] = {("before", key): value for key, value in self.answers[index].items()}
            send()
            self.notices = driver.notices()
        finally:
            driver.close()

    def _requests(self, index: int, step: Step) -> list:
        requests = [step.request] * (step.request is not None) + [*step.readings.values()]
        is_look = step.operation == "look" or step.request is None and not step.is_physical
        if is_look or not self.is_disturbed:
            requests += [stream.reading for stream in step.streams]
        if is_look and step.streams:
            requests.append(STATUS)
        if index == len(self.plan.steps) - 1 and self.is_disturbed:
            requests += [verification(stream) for stream in step.streams]
        # A subscription in a script ends with its process, so its rows are read before.
        ends_process = step.operation in ("restart", "kill") and not self.plan.is_served
        if is_look or ends_process or step.operation == "create_topic":
            requests += map(Poll, step.topics)
        return requests

    def _script(self) -> list[str]:
        plan, ticks = self.plan, self.plan.scale.ticks_per_millisecond
        command = "weir serve" if plan.is_served else f"weir --simulate-at {plan.start // ticks}"
        settings = "".join(f", {name}={value}" for name, value in plan.settings.items() if self.is_disturbed)
        lines = [f"// {command} --home DIR{settings}"]
        if not self.is_disturbed:
            lines.append("// The targets are read after each statement.")
        for index, step in enumerate(plan.steps[: self.index + 1]):
            if step.operation in ("restart", "kill") and self.is_disturbed:
                clock = "" if plan.is_served else f" at {step.now // ticks}"
                lines.append(f"// {'SIGKILL' if step.operation == 'kill' else 'exit'}, and start again{clock}")
            elif step.request is not None and (self.is_disturbed or not step.is_physical):
                lines.append(f"{step.request};" + " // must fail" * step.must_fail)
            elif step.request is None and self.is_disturbed and index < self.index:
                lines.append("// all tables are read")
        return lines


def verification(stream: Definition) -> str:
    return f'select reason from verifyStream("{stream.name}")'


def rows_of(answers: dict, request, kind: str) -> list:
    if isinstance(answers[request], Refusal):
        raise Mismatch(f"{kind} cannot be read", f"{request}\n{answers[request]}")
    return answers[request]


def difference(request, expected, found) -> str:
    expected, found = Counter(expected), Counter(found)
    missing, surplus = (sorted(rows.elements(), key=repr)[:8] for rows in (expected - found, found - expected))
    return f"\n{request}\nexpected {missing}\nfound    {surplus}"


class SourceCheck:
    """Checks that statements succeed or fail as they must, and the rows of the source tables."""

    def __init__(self, run: Run):
        self.is_disturbed = run.is_disturbed
        self.flushed: set[Row] = set()

    def check(self, step: Step, answers: dict) -> None:
        answer = answers.get(step.request)
        if step.operation != "verify" and isinstance(answer, Refusal) != step.must_fail:
            raise Mismatch(f"{step.operation} {'succeeds' if step.must_fail else 'fails'}", str(answer))
        # Rows that were too old when they came are visible until a flush, which may also be automatic.
        if str(step.request).endswith("database d"):
            self.flushed |= {step.rows[key] for key in step.too_old}
        self.flushed -= set(step.change.inserted)
        for table, request in step.readings.items():
            cells = 8 if ", x from" in request else 7
            found = rows_of(answers, request, "a source")
            expected, optional = [], []
            for row in step.rows.values():
                is_new = row in step.change.inserted and not self.is_disturbed
                if belongs(row, table):
                    shown = (*row[:4], *row[5:])[:cells]
                    if row.time >= step.first_kept or is_new:
                        expected.append(shown)
                    elif row.key in step.too_old and row not in self.flushed:
                        optional.append(shown)
            expected += (Counter(optional) & (Counter(found) - Counter(expected))).elements()
            if Counter(found) != Counter(expected):
                is_expired = any(row[0] < step.first_kept for row in set(found) - set(expected))
                kind = "expired rows are visible" if is_expired else "a source differs from the model"
                if is_expired and "expired_rows" in SWITCHED_OFF:
                    continue
                raise Mismatch(kind, difference(request, expected, found))


class TopicCheck:
    """A topic delivers each written row once. A consumer of a server also gets the rows that were there before,
    and only the values that a statement names."""

    def __init__(self, is_served: bool):
        self.is_served = is_served
        self.owed: dict[str, Counter] = {}
        self.optional: dict[str, Counter] = {}
        self.rows: dict[tuple, Row] = {}

    def check(self, step: Step, answers: dict) -> None:
        for topic, source in step.topics.items():
            is_new = topic not in self.owed
            owed, optional = self.owed.setdefault(topic, Counter()), self.optional.setdefault(topic, Counter())
            new = step.change.written if self.is_served else step.change.inserted
            for row in step.rows.values() if is_new else new:
                if belongs(row, source) and row.v is not None and row.v >= 3:
                    # A row that comes again with the same values is no change for `subscribeTable`.
                    is_optional = is_new or self.rows.get(row.key) == row
                    (optional if is_optional else owed)[row.time, row.v] += 1
            polls = [key for key in (("before", Poll(topic)), Poll(topic)) if key in answers]
            if polls:
                found = Counter(row for key in polls for row in rows_of(answers, key, "a topic"))
                if owed - found or found - owed - optional:
                    details = difference(Poll(topic), (owed + (optional & (found - owed))).elements(), found.elements())
                    raise Mismatch("a topic differs from the model", details)
                owed.clear()
                optional.clear()
        self.owed = {topic: owed for topic, owed in self.owed.items() if topic in step.topics}
        self.rows = step.rows


def check_status(step: Step, answers: dict, paused: frozenset) -> None:
    statuses = {row[0]: row[1:] for row in rows_of(answers, STATUS, "ins_streams")} if STATUS in answers else {}
    for stream in step.streams if statuses else ():
        status, message = statuses[stream.name]
        if stream.name in step.orphans:
            has_stopped = status.lower() == "failed" or stream.name in paused
            is_reported = message and has_stopped and answers.get(verification(stream), True)
            if not is_reported and "orphans" not in SWITCHED_OFF:
                raise Mismatch("a dropped source is not reported", f"{STATUS}\n{stream.name} is {status}: {message}")
            continue
        words = ("Running", "Stopped") if stream.is_newer else ("ready", "paused")
        if status != words[stream.name in paused] and "status" not in SWITCHED_OFF:
            raise Mismatch("a status is wrong", f"{STATUS}\n{stream.name} is {status}: {message}")
        reasons = answers.get(verification(stream), [])
        if not isinstance(reasons, Refusal) and any("fault of Weir" in reason for (reason,) in reasons):
            if "verification" not in SWITCHED_OFF:
                raise Mismatch(f"verifyStream reports a fault, {stream.label}", f"{verification(stream)}\n{reasons}")


def check_notices(plan: Plan, notices: str) -> None:
    is_too_old = any(row.time < step.first_kept for step in plan.steps for row in step.change.inserted)
    if is_too_old and "keep" not in notices:
        raise Mismatch("rows older than keep get no notice", notices)
    for name in frozenset().union(*(step.orphans for step in plan.steps)):
        if name not in notices and "orphans" not in SWITCHED_OFF:
            raise Mismatch("a dropped source gets no notice", f"{name} is not among: {notices}")


def visible(stream: Definition, step: Step, answers: dict) -> list[tuple]:
    """The rows of a target, without those that its own database hides or may hide."""
    rows, start = rows_of(answers, stream.reading, "a target"), 1 + len(stream.keys)
    return [row for row in rows if row[start] >= step.first_kept] if stream.database == "d" else rows


def lagging_streams(step: Step, before: set[str]) -> set[str]:
    """The streams that lack rows of a paused stream. One that is paused itself lacks them until it is resumed."""
    behind, lagging = set(), before & step.paused
    for stream in step.streams:
        if stream.source in behind:
            lagging.add(stream.name)
        if stream.name in step.paused or stream.name in lagging:
            behind.add(stream.target)
    return lagging


def compare_runs(step: Step, plain: dict, disturbed: dict, lagging: set[str]) -> None:
    for stream in step.streams:
        if stream.name in lagging or (stream.name in step.paused and stream.has_delete_output):
            continue
        if stream.reading in disturbed:
            expected, found = visible(stream, step, plain), visible(stream, step, disturbed)
            if Counter(expected) != Counter(found):
                details = difference(stream.reading, expected, found)
                raise Mismatch(f"physical operations change a target, {stream.label}", details)


def kind_of(stream: Definition, wrong: dict, found: dict) -> str:
    def is_cut(short, whole) -> bool:
        return (
            isinstance(short, str) and isinstance(whole, str) and short not in ("", whole) and whole.startswith(short)
        )

    for key, results in wrong.items():
        if any(other[1] == key[1] and any(map(is_cut, other[0], key[0])) for other in wrong if other in found):
            return "a tag is truncated"
        if found.get(key) and any(
            each and each[:3] == found[key][:3] and is_cut(found[key][3], each[3]) for each in results
        ):
            return "a string is truncated"
    return f"a target differs from the model, {stream.label}"


def is_seen(stream: Definition, step: Step, row: Row, keys) -> bool:
    """Whether a trigger sees a row, which for a virtual table needs a row of its sources among `keys`."""
    if not stream.is_on_virtual_table:
        return True
    return any((row.time, step.sources[row.tbname][index], 0) in keys for index in stream.seen_sources)


def key_of(stream: Definition, cells: tuple) -> tuple:
    """The partition and the start of a row of a target."""
    first = 1 + len(stream.keys)
    return tuple(["" if cell is None else cell for cell in cells[1:first]]), cells[first]


def model_of(stream: Definition) -> StreamModel:
    if stream.trigger == "force_window_close":
        return ForcedModel(stream)
    models = {"rows": RowModel, "interp": PointModel, "period": PeriodModel}
    return models.get(stream.kind, NewerModel if stream.is_newer else OlderModel)(stream)


class StreamCheck:
    """Feeds the models of the streams, and checks how each statement has changed their targets."""

    def __init__(self):
        self.models: dict[str, StreamModel] = {}
        self.unseen: dict[str, set] = {}
        """The keys of the rows that had expired before each stream was created."""
        self.earlier: dict[str, set] = {}
        """The keys of the rows from before each stream that it has never received."""
        self.target_rows: dict[str, dict[tuple, Row]] = {}
        self.target_tables: dict[str, dict[str, Row]] = {}
        self.readings: dict[str, list[tuple]] = {}
        self.rows: dict[tuple, Row] = {}
        self.aligned: dict[tuple, Row] = {}

    def check(self, step: Step, answers: dict) -> None:
        changes: dict[str, Change] = {}
        for stream in step.streams:
            rows = visible(stream, step, answers)
            change, stored = self._input(stream, step, changes)
            computed = self._check(stream, step, change, stored, rows)
            changes[stream.target] = self._change_of_target(stream, step, rows)
            if change != Change() and any(
                other.source == stream.target and other.has_ignore_update for other in step.streams
            ):
                changes[stream.target].repeated = self._repeated(stream, change, changes[stream.target], rows, computed)
        self.rows, self.aligned = step.rows, step.aligned

    def _virtual_input(self, stream: Definition, step: Step) -> tuple[Change, list[Row]]:
        """A write of a source is a change only if the stream reads another value, or the row has expired."""

        def values(row: Row | None) -> tuple | None:
            return row and tuple(getattr(row, column) for column in stream.seen_columns)

        def seen(row: Row | None, rows: dict) -> Row | None:
            return row if row and is_seen(stream, step, row, rows) else None

        change = replace(step.change, inserted=[], deleted=[], uncertain=[])
        written = {row.key for row in step.change.inserted + step.change.deleted}
        for key in step.touched if not change.dropped else ():
            old, new = seen(self.aligned.get(key), self.rows), seen(step.aligned.get(key), step.rows)
            is_retained = stream.has_windows and key not in self.earlier[stream.name]
            if key[0] < step.first_kept and step.change.deleted and not is_retained:
                # The expired rows of the other sources are hidden.
                new = None
            if seen(old or new, written) and belongs(old or new, stream.source):
                if any(step.sources[(old or new).tbname][index] is None for index in stream.seen_sources):
                    # The table cannot be read while a source is missing.
                    change.uncertain.append(old or new)
                elif values(old) != values(new) or key[0] < step.first_kept:
                    if stream.has_ignore_update and old and new and key[0] >= step.first_kept:
                        # The statement has written the values that differ.
                        new = new.only([column for column in "svw" if getattr(old, column) != getattr(new, column)])
                    (change.inserted if new else change.deleted).append(new or old)
        for key in self.aligned.keys() | step.aligned.keys() if change.relinked and stream.kind != "period" else ():
            # The stream does not process the rows again, but it may read them when it recomputes a window.
            # A period recomputes nothing.
            old, new = self.aligned.get(key), step.aligned.get(key)
            if values(old) != values(new) and belongs(old or new, stream.source):
                change.uncertain.append(old or new)
        return change, [row for row in step.aligned.values() if belongs(row, stream.source)]

    def _input(self, stream: Definition, step: Step, changes: dict) -> tuple[Change, list[Row]]:
        if stream.is_chained:
            return changes[stream.source], [*self.target_rows[stream.source].values()]
        if stream.name in step.orphans:
            return Change(), []
        if stream.is_on_virtual_table:
            return self._virtual_input(stream, step)
        change, source = step.change, stream.source
        deleted = [row for row in change.deleted if belongs(row, source)]
        inserted = change.written if stream.has_ignore_update else change.inserted
        inserted = [row for row in inserted if belongs(row, source)]
        if not stream.has_ignore_update:
            # A row that comes again with the same values is no change.
            inserted = [row for row in inserted if self.rows.get(row.key) != row or row.time < step.first_kept]
        own = Change(inserted, deleted, change.retagged, change.dropped, change.has_waited, change.recalculated)
        return own, [row for row in step.rows.values() if belongs(row, source)]

    def _repeated(
        self, stream: Definition, cause: Change, effect: Change, rows: list[tuple], computed: set
    ) -> list[Row]:
        """The results that a stream may have written more often than the changes of its target show."""
        first, doubts, repeated = 1 + len(stream.keys), self.models[stream.name].doubts, []
        causes = [(stream.partition(row), row.time) for row in cause.inserted + cause.deleted + cause.repeated]
        for cells in rows:
            key, row = key_of(stream, cells), self.target_rows[stream.target][cells[first], cells[0]]
            is_reached = key in computed or doubts.covers(*key) or bool(cause.retagged)
            is_reached |= any(
                (partition == key[0] or "s" in stream.keys) and key[1] <= time <= cells[first + 1]
                for partition, time in causes
            )
            is_reached |= stream.kind == "state" and self._is_beside_change(stream, cause, key, computed)
            # Gaps, openings and windows that share a result can write it twice in one statement.
            may_be_double = (
                stream.fill or stream.has_open_events or stream.variant or stream.has_composite_key or stream.has_delay
            )
            if (is_reached or stream.fill) and (may_be_double or stream.kind == "nested" or row not in effect.inserted):
                repeated.append(row)
            if is_reached and stream.variant == "force_output":
                # Each row of the window is written in turn, so a reader sees all their states.
                own = [one for one in self.models[stream.name].stored if stream.partition(one) == key[0]]
                repeated += [row._replace(s=one.s) for one in own if key[1] <= one.time <= cells[first + 1]]
        return repeated

    def _is_beside_change(self, stream: Definition, cause: Change, key: tuple, computed: set) -> bool:
        """Whether a state window is written again for rows of its neighbours (see the reference)."""
        model, (partition, start) = self.models[stream.name], key
        rows = [row for row in cause.inserted if stream.partition(row) == partition]
        states = {row.s for row in model.rows_of(partition) if row.time == start}
        older = [row for row in model.rows_of(partition) if row.time < start and row.s is not None and row not in rows]
        earlier = {row.s for row in rows if (older[-1].time if older else NEVER) <= row.time < start}
        if earlier & states and earlier - states:
            return True
        if stream.is_newer or not (stream.has_delay or stream.trigger == "continuous_window_close"):
            return False
        following = [window for window in model.runs.get(partition, ()) if window.start > start]
        return any((partition, one.start) in computed or {*one.rows} & {*rows} for one in following[:1])

    def _tables(self, stream: Definition, step: Step) -> list[Row]:
        if stream.is_chained:
            return [*self.target_tables[stream.source].values()]
        return [row for row in step.tables if belongs(row, stream.source)]

    def _change_of_target(self, stream: Definition, step: Step, rows: list[tuple]) -> Change:
        before, first = self.target_rows.get(stream.target, {}), 1 + len(stream.keys)
        change = Change(has_waited=step.change.has_waited, recalculated=step.change.recalculated)
        if rows == self.readings.get(stream.target):
            return change
        # A row is updated even if only a column differs that the models do not read.
        updated = {(row[first], row[0]) for row in {*rows} - {*self.readings.get(stream.target, ())}}
        self.readings[stream.target] = rows
        after = {(row[first], row[0]): Row(row[first], *row[first + 2 : first + 5], row[0], row[0]) for row in rows}
        self.target_rows[stream.target] = after
        change.inserted = sorted((row for key, row in after.items() if key in updated), key=lambda row: row.key)
        gone = [row for key, row in before.items() if key not in after]
        if step.change.dropped:
            change.dropped = {row.table: row.tbname for row in gone}
        else:
            change.deleted = gone
        tables = self.target_tables.get(stream.target, {}) | {row.table: row for row in change.inserted}
        self.target_tables[stream.target] = {table: row for table, row in tables.items() if table not in change.dropped}
        return change

    def _check(self, stream: Definition, step: Step, change: Change, stored: list[Row], rows: list[tuple]) -> set:
        """Returns the keys of the results that the stream may have computed."""
        model, first = self.models.get(stream.name), 1 + len(stream.keys)
        first_kept = NEVER if stream.is_chained else step.first_kept
        found = {key_of(stream, row): row[first + 1 : -1] for row in rows}
        first_shown = step.first_kept if stream.database == "d" else NEVER
        limits = {}
        if model is None or model.stream is not stream:
            model = self.models[stream.name] = model_of(stream)
            model.first_kept, model.now = first_kept, step.now
            before, final = {}, set()
            self.target_tables[stream.target] = {}
            self.target_rows[stream.target], self.readings[stream.target] = {}, []
            self.unseen[stream.name] = {row.key for row in stored if row.time < first_kept}
            kept = [row for row in stored if row.time >= first_kept]
            self.earlier[stream.name] = {row.key for row in stored if row.time < first_kept or not stream.has_history}
            allowed = model.start([row for row in kept if is_seen(stream, step, row, step.rows)], kept)
        elif (
            change == Change()
            and found.items() <= model.shown.items()
            and all(key[1] < first_shown for key in model.shown.keys() - found.keys())
        ):
            model.shown = found
            # A query on a virtual table also reads the writes that its trigger does not see.
            model.stored = [row for row in stored if row.key not in self.unseen[stream.name]]
            return set()
        else:
            model.first_kept, model.now = first_kept, step.now
            model.tables = self._tables(stream, step)
            before, unseen = model.shown, self.unseen[stream.name]
            for row in change.uncertain:
                model.doubts.add_row(row)
            model.doubts.begin_statement()
            unseen -= {row.key for row in change.inserted}
            self.earlier[stream.name] -= {row.key for row in change.inserted}
            final = model.final = set(model.final_keys())
            limits = {partition: model.threshold(partition) for partition in {key[0] for key in final}}
            allowed = model.take(change, [row for row in stored if row.key not in unseen])
        model.doubts.update()
        if stream.is_newer and any(
            None in sources and stream.source in (name, "vm") for name, sources in step.sources.items()
        ):
            # A query fails if it needs a missing source.
            allowed = {key: (UNCHANGED, *results) for key, results in allowed.items()}
        model.shown = found
        if stream.has_delete_output and stream.name not in step.orphans:
            dropped = {key: (None,) for key in before if key[0][0] in change.dropped.values()}
            allowed, final = allowed | dropped, final - dropped.keys()
        for key in final:
            if found.get(key) == before[key] or key[1] < first_shown:
                continue
            if not exemptions.may_change_expired(stream, key, change, first_kept, limits[key[0]]):
                details = f"\n{stream.reading}\n{key} was {before[key]}, and is {found.get(key)}"
                raise Mismatch(f"a final result has changed, {stream.label}", details)
        wrong = {}
        for key in allowed.keys() | {key for key in before.keys() | found.keys() if before.get(key) != found.get(key)}:
            has_changed = found.get(key) != before.get(key)
            if key[1] < first_shown or (key in final and not has_changed):
                continue
            results = {before.get(key) if each is UNCHANGED else each for each in allowed.get(key, (UNCHANGED,))}
            is_doubtful = model.doubts.covers(*key)
            WRITTEN[stream.label] += has_changed
            PREDICTED[stream.label] += has_changed and len(results) == 1 and not is_doubtful
            if found.get(key) not in results and not is_doubtful:
                wrong[key] = results
        if wrong and not ("strings" in SWITCHED_OFF and kind_of(stream, wrong, found) == "a string is truncated"):
            lines = [f"{key}: expected {' or '.join(map(str, wrong[key]))}, found {found.get(key)}" for key in wrong]
            raise Mismatch(kind_of(stream, wrong, found), "\n".join(["", stream.reading, *sorted(lines)[:8]]))
        return set(allowed)
