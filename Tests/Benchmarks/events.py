"""Prints the events a second through one listener, and through many listeners on `field = constant`.

`python Tests/Benchmarks/events.py .build/release/weir [EVENTS] [LISTENERS]`
"""

import subprocess
import sys

SCRIPT = """
class Fill {
    id :: INT; sym :: STRING; price :: DOUBLE
    def Fill(i, s, p) { id = i; sym = s; price = p }
}
class Counter : CEPMonitor {
    total :: LONG; listenerCount :: INT
    def Counter(n) { total = 0; listenerCount = n }
    def add(e) { total += 1 }
    def onload() {
        if (listenerCount == 1) addEventListener(add, "Fill")
        else for (wanted in 0:listenerCount) addEventListener(add, "Fill", <Fill.id = wanted>)
    }
}
def oneByOne(engine, ids) { for (id in ids) appendEvent(engine, Fill(id, "AAPL", 1.5)) }
def measure(eventCount, listenerCount) {
    ids = rand(listenerCount, eventCount)
    events = loop(Fill{, "AAPL", 1.5}, ids)
    rows = table(1:0, `type`bytes, [SYMBOL, BLOB])
    appendEvent(streamEventSerializer("writer", Fill, rows), events)
    engine = createCEPEngine("fills", <Counter(listenerCount)>, rows, Fill)
    times = [evalTimer(oneByOne{engine, ids}), evalTimer(appendEvent{engine, events})]
    times.append!(evalTimer(tableInsert{engine, rows}))
    assert getCEPEngineMonitor(engine, "fills", "Counter").total == 3 * eventCount
    print(concat(string(long(eventCount * 1000.0 / times)), " "))
}
measure(int(args()[0]), int(args()[1]))
"""
WAYS = ["made and appended one by one", "in one vector", "as serialized rows"]


def rates(binary: str, events: int, listeners: int) -> list[int]:
    command = [binary, "-c", SCRIPT, str(events), str(listeners)]
    return [int(word) for word in subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.split()]


def main(binary: str, events: str = "1000000", listeners: str = "100000") -> None:
    one, many = rates(binary, int(events), 1), rates(binary, int(events), int(listeners))
    for way, first, second in zip(WAYS, one, many, strict=True):
        print(f"{way}: {first:,}/s with one listener, {second:,}/s with {listeners} ({second / first:.2f})")


if __name__ == "__main__":
    main(*sys.argv[1:])
