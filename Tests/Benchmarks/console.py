"""Measures the console: its size, the time from the command to a usable page, and the cost of watching a stream.

.ci/console --figures [ROWS_OF_THE_STREAM [ROUNDS]]
"""

import statistics
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from console_rig import Console, Server, chromium, new_page
from playwright.sync_api import Browser

SETUP = """
share streamTable(1:0, `time`sym`price, [TIMESTAMP, SYMBOL, DOUBLE]) as ticks
share streamTable(1:0, `time`sym`mean, [TIMESTAMP, SYMBOL, DOUBLE]) as bars
engine = createTimeSeriesEngine(`seconds, 1000, 1000, <avg(price)>, ticks, bars, `time, , `sym)
subscribeTable(, `ticks, `toBars, 0, engine, true)
def feed(mutable target, rows, isPaced) {
    batch = table(take(now(), 10) as time, "S" + string(1..10) as sym, rand(100.0, 10) as price)
    start = now()
    for (i in 1..(rows / 10)) {
        target.append!(batch)
        if (isPaced && i % 100 == 0) sleep(max(0, i / 10 - (now() - start)))
    }
    flushStreaming()
    return now() - start
}
"""
END_OF_SCRIPT = """() => new Promise((resolve) => {
    const button = document.getElementById("cancel");
    if (button.disabled) resolve();
    new MutationObserver(() => button.disabled && resolve()).observe(button, { attributes: true });
})"""


@contextmanager
def served() -> Iterator[Server]:
    with tempfile.TemporaryDirectory() as directory:
        server = Server(Path(directory))
        try:
            yield server
        finally:
            server.stop()


def start_up(browser: Browser) -> tuple[float, int]:
    """The seconds from the command to a connected page in an open tab, and the bytes that the page has loaded."""
    with served() as server:
        page = new_page(browser)
        start = time.time()
        page.goto(server.start().address, wait_until="commit")
        is_connected = "() => document.getElementById('connection')?.textContent == 'connected' && Date.now()"
        seconds = page.wait_for_function(is_connected, polling=5).json_value() / 1000 - start
        size = page.evaluate("performance.getEntries().reduce((sum, entry) => sum + (entry.decodedBodySize ?? 0), 0)")
        page.close()
        return seconds, size


def stream_seconds(browser: Browser, rows: int, is_paced: bool, is_watched: bool) -> float:
    """The time that an engine takes for rows in batches of 10. Paced rows come at 100,000 a second."""
    with served() as server:
        console = Console(new_page(browser)).open(server.start())
        console.run(SETUP)
        console.start(f"feed(ticks, {rows}, {str(is_paced).lower()})")
        if is_watched:
            console.show("Streams")
        # Playwright's own waiting would poll the page.
        console.page.evaluate(END_OF_SCRIPT)
        console.wait()
        seconds = int(console.results.text_content() or "") / 1000
        console.page.close()
        return seconds


def main(rows: int = 20_000_000, rounds: int = 5) -> None:
    with chromium() as browser:
        starts = [start_up(browser) for _ in range(rounds)]
        print(f"page: {starts[0][1]:,} bytes; usable after {statistics.median(s for s, _ in starts):.3f} s (median)")
        for name, count, is_paced in [("100,000 rows/s", min(rows, 500_000), True), ("unpaced", rows, False)]:
            pairs = [[stream_seconds(browser, count, is_paced, flag) for flag in (False, True)] for _ in range(rounds)]
            alone, watched = (statistics.median(times) for times in zip(*pairs, strict=True))
            print(f"{name}: {count / alone:,.0f} rows/s alone, {count / watched:,.0f} watched", end=", ")
            print(f"time {100 * (watched / alone - 1):+.1f} %")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
