"""Python code that runs while the library reads an Arrow stream. A stream reports a failure only as a text."""

from __future__ import annotations

import contextlib
import signal
import sys
import threading
from collections.abc import Iterator
from types import FrameType
from typing import Any

from ._errors import Error


@contextlib.contextmanager
def watching(producer: Any) -> Iterator[Any]:
    """Gives the producer to read. Its exception becomes the cause of the library's error, and Ctrl-C replaces that."""
    raised: list[BaseException] = []
    handler = signal.getsignal(signal.SIGINT) if threading.current_thread() is threading.main_thread() else None

    def interrupt(number: int, frame: FrameType | None) -> None:
        try:
            if callable(handler):
                handler(number, frame)
        except BaseException as exception:
            raised.append(exception)
            raise

    def batches() -> Iterator[Any]:
        while True:
            try:
                batch = producer.read_next_batch()
            except StopIteration:
                return
            except BaseException as exception:
                raised.append(exception)
                raise
            yield batch

    reader = getattr(sys.modules.get("pyarrow"), "RecordBatchReader", None)
    try:
        if callable(handler):
            signal.signal(signal.SIGINT, interrupt)
        yield reader.from_batches(producer.schema, batches()) if reader and isinstance(producer, reader) else producer
    except Error as error:
        if not raised:
            raise
        if isinstance(raised[0], Exception):
            raise error from raised[0]
        raise raised[0] from None
    finally:
        if callable(handler):
            signal.signal(signal.SIGINT, handler)
