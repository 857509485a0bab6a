"""Subscriptions with a Python handler.

The handler has a thread of its own. The engine's worker hands it each batch and waits until it is handled, as for a
handler in a script, so that the next statement sees its effects. The worker goes on early while the handler waits for a
session, whose statement may itself be waiting for the worker.
"""

from __future__ import annotations

import contextlib
import itertools
import os
import threading
from collections import deque
from collections.abc import Callable, Iterator
from typing import Any, Protocol

from ._errors import Error, refusal
from ._values import Table

_SUBSCRIBE = """def (name, action, first, f, rows, seconds) {
  return subscribeTable(tableName=name, actionName=action, offset=first, handler=f, msgAsTable=true, batchSize=rows,
    throttle=seconds)
}"""
_UNSUBSCRIBE = """def (name, action) {
  if (existsSubscriptionTopic(, name, action)) unsubscribeTable(, name, action)
}"""
# The batches that may be ahead of a handler that waits for a session. Beyond them the worker waits, too.
_BATCHES_MAX = 4096
# The time that `close` gives a running handler.
_GRACE_SECONDS = 2.0

_numbers = itertools.count(1)
_of_thread: dict[int, Subscription] = {}
_NO_HANDLER = contextlib.nullcontext()


class _Session(Protocol):
    """The part of `Session` that a subscription uses."""

    _subscriptions: set[Subscription]
    _is_shut_down: bool

    def run(self, script: str, *arguments: object) -> Any: ...
    def session(self) -> contextlib.AbstractContextManager[_Session]: ...
    def _watch(self, topic: str, observer: Callable[[str], None]) -> None: ...


def handler_waits() -> contextlib.AbstractContextManager[None]:
    """Marks the time in which the calling thread, if it runs a handler, waits for a session."""
    subscription = _of_thread.get(threading.get_ident())
    return _NO_HANDLER if subscription is None else subscription._waiting()


def is_in_handler() -> bool:
    return threading.get_ident() in _of_thread


class Subscription:
    """The result of `Session.subscribe`.

    An exception of the handler ends it, is logged, and is kept in `error`. So is the reason when its table is dropped
    or replaced, and when its session is closed before the handler has got all rows.
    """

    __module__ = "weir"

    def __init__(self, session: _Session, table: str, handler: Callable[[Table], object]) -> None:
        self.error: BaseException | None = None
        self._session, self._table, self._handler = session, table, handler
        self._action = f"python{next(_numbers)}"
        self._process = os.getpid()
        self._thread = threading.Thread(target=self._serve, name=f"weir {table}", daemon=True)
        self._condition = threading.Condition()
        # A batch stays here until it is handled.
        self._batches: deque[Table] = deque()
        self._is_closed = self._is_waiting = self._has_source_ended = False

    def _start(self, offset: int, batch_size: int, throttle: float) -> None:
        self._thread.start()
        try:
            arguments = self._table, self._action, offset, self._deliver, batch_size, float(throttle)
            topic: str = self._session.run(_SUBSCRIBE, *arguments)
        except BaseException:
            self._refuse_batches()
            raise
        self._table = topic.split("/")[-2]
        self._session._subscriptions.add(self)
        self._session._watch(topic, self._end_source)
        # The handler may have failed already.
        if self._is_closed:
            self._stop()

    def close(self) -> None:
        """Ends the subscription. Afterwards no call of the handler begins; rows that it has not got are dropped."""
        if self._process == os.getpid():
            self._stop()
            self._join()

    def __enter__(self) -> Subscription:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _refuse_batches(self) -> None:
        with self._condition:
            self._is_closed = True
            self._condition.notify_all()

    def _stop(self) -> None:
        self._refuse_batches()
        try:
            self._session._subscriptions.remove(self)
        except KeyError:
            return
        # The subscriber's session may be busy for long.
        try:
            helper = self._session.session()
        except Error:
            if self._session._is_shut_down:
                return
            raise
        with helper as session:
            try:
                session.run(_UNSUBSCRIBE, self._table, self._action)
            except Error:
                if not session._is_shut_down:
                    raise

    def _join(self) -> None:
        if self._thread is not threading.current_thread():
            self._thread.join(_GRACE_SECONDS)

    def _deliver(self, batch: Table) -> None:
        """Runs on the engine's worker."""
        with self._condition:
            if not self._is_closed:
                self._batches.append(batch)
                self._condition.notify_all()
            while self._batches and not self._is_closed:
                if self._is_waiting and len(self._batches) <= _BATCHES_MAX:
                    return
                # The timeout lets an interruption of the script arrive.
                self._condition.wait(0.1)

    def _end_source(self, reason: str) -> None:
        """Runs on any thread, after the last batch has come. The handler still gets the batches that wait."""
        if not self._is_closed:
            self._report(refusal("runtime", reason))
        with self._condition:
            self._has_source_ended = True
            self._condition.notify_all()

    def _finish(self, gap: str | None, patience_seconds: float) -> None:
        """Lets the handler take the batches that wait, and reports a `gap`: the reason why rows may be missing."""
        with self._condition:
            # Other sessions may go on writing, so batches that come later are not waited for.
            last = self._batches[-1] if self._batches else None
            while gap is None and not self._is_closed and any(batch is last for batch in self._batches):
                if not self._condition.wait(max(patience_seconds, _GRACE_SECONDS)):
                    gap = "its handler made no progress"
        if gap is not None and not self._is_closed:
            self._report(refusal("runtime", f"the subscription to `{self._table}` may lack its last rows: {gap}"))

    @contextlib.contextmanager
    def _waiting(self) -> Iterator[None]:
        with self._condition:
            self._is_waiting = True
            self._condition.notify_all()
        try:
            yield
        finally:
            self._is_waiting = False

    def _serve(self) -> None:
        _of_thread[threading.get_ident()] = self
        try:
            while (batch := self._next_batch()) is not None:
                self._handler(batch)
                with self._condition:
                    self._batches.popleft()
                    self._condition.notify_all()
        except BaseException as exception:
            # A handler that calls a session while that is being closed has done nothing wrong.
            if not (self._is_closed and isinstance(exception, Error)):
                self._report(exception)
        finally:
            del _of_thread[threading.get_ident()]
        if not self._is_closed:
            self._stop()

    def _next_batch(self) -> Table | None:
        with self._condition:
            self._condition.wait_for(lambda: self._batches or self._is_closed or self._has_source_ended)
            return None if self._is_closed or not self._batches else self._batches[0]

    def _report(self, exception: BaseException) -> None:
        import logging

        logging.getLogger("weir").error("the subscription to %s has ended", self._table, exc_info=exception)
        self.error = exception
