#!/usr/bin/env python3
"""Times everyday statements on a message of one row, among few symbols and among a hundred times as many.

    growth.py WEIR [--symbols N] [--all]

The message is a row of a stream table, so its column shares the dictionary of all symbols. The keyed tables have a row
for each symbol. The exit status is 1 when a statement takes more than twice as long among many. Needs only Python.
"""

import argparse
import pathlib
import subprocess
import sys
import tempfile

FACTOR, SLACK_MICROSECONDS = 2, 2
SETUP = """names = "S" + string(0..(COUNT - 1))
trades = streamTable(timestamp(til(COUNT)) as time, symbol(names) as sym, til(COUNT) as id, take(1.5, COUNT) as price)
other = table(symbol(reverse(names)) as sym, take(2.5, COUNT) as price)[0:1]
listing = keyedTable(`sym, table(symbol(reverse(names)) as sym, take(100, COUNT) as shares))
numbers = keyedTable(`id, table(0..(COUNT - 1) as id, take(100, COUNT) as shares))
pairs = indexedTable(`sym`id, table(names as sym, 0..(COUNT - 1) as id, take(100, COUNT) as shares))
latest = keyedTable(`sym, select sym, price from trades)
shares = dict(names, take(100, COUNT)); wanted = set(names)
out = table(1:0, `sym`price, [SYMBOL, DOUBLE])
enableTableShareAndPersistence(streamTable(1:0, `sym`price, [SYMBOL, DOUBLE]), `kept, asynWrite=false)
states = createReactiveStateEngine(`states, <mavg(price, 5)>, out, out, `sym)
paired = createLookupJoinEngine(`paired, out, table(1:0, `sym`bid, [SYMBOL, DOUBLE]), out, <price + bid>, `sym)
section = createCrossSectionalEngine(`section, , out, , `sym)
for (engine in [states, getRightStream(paired), section]) engine.append!(select sym, price from trades)
out.clear!()
msg = trades[7:8]; part = select sym, price from msg
go
"""
STATEMENTS = [
    "select * from msg where sym = `S1",
    "select * from msg where sym != `S1 and price > 1 or sym > `S5",
    "select * from msg where sym in `S1`S2",
    "select * from msg where sym in wanted",
    'select * from msg where sym like "S1%"',
    "select * from msg where sym between `S1 and `S2",
    'select sym + ".SH" as code, upper(sym) as big, strlen(sym) as n, string(sym) as text from msg',
    "select iif(sym == `S1, 1, 0) as a, case sym when `S1 then 1 else 0 end as b from msg",
    "select price / shares[sym] from msg",
    "select sum(price) from msg group by sym",
    "select sum(price) from msg group by sym, id",
    "select cumsum(price) from msg context by sym",
    "select price from msg pivot by time, sym",
    "select distinct sym from msg",
    "select * from msg order by sym",
    "select * from msg union select * from msg",
    "select price, shares from ej(msg, listing, `sym)",
    "select price, shares from ej(listing, msg, `sym)",
    "select price, shares from lj(msg, listing, `sym)",
    "select price, shares from lsj(msg, numbers, `id)",
    "select price, shares from ej(msg, pairs, `sym`id)",
    "select sum(price) from msg join listing on msg.sym = listing.sym where shares > 1 group by id",
    "select price from lj(lj(msg, listing, `sym), numbers, `id)",
    "ej(msg, listing, `sym)",
    "ej(part, other, `sym)",
    "aj(msg, msg, `sym`time)",
    "select * from listing where sym in msg.sym",
    "update msg set price = 1.5 from lj(msg, listing, `sym) where shares > 1",
    "msg.sym in other.sym",
    "msg.sym == other.sym",
    "distinct(msg.sym)",
    "toStdJson(msg)",
    "latest.append!(part)",
    "out.append!(part); out.append!(other)",
    "kept.append!(part)",
    "states.append!(part); states.append!(other)",
    "appendForJoin(paired, true, part); appendForJoin(paired, false, other)",
    "section.append!(part)",
]
TIMED = """best = 1e18
for (round in 0:5) {{ start = now(true); for (i in 0:40) {{ {} }}; best = min(best, now(true) - start) }}
print(best / 40000)
"""


def measure(weir: str, count: int) -> list[float]:
    """The microseconds of each statement."""
    script = SETUP.replace("COUNT", str(count)) + "".join(TIMED.format(statement) for statement in STATEMENTS)
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "growth.dos").write_text(script)
        done = subprocess.run([weir, "--home", "home", "growth.dos"], cwd=folder, capture_output=True, text=True)
    if done.returncode:
        sys.exit(done.stderr)
    return [float(line) for line in done.stdout.splitlines()[-len(STATEMENTS) :]]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("weir", type=lambda path: str(pathlib.Path(path).resolve()))
    parser.add_argument("--symbols", type=int, default=2_000, help="the smaller number of symbols")
    parser.add_argument("--all", action="store_true", help="print every statement")
    options = parser.parse_args()
    grown = 0
    times = measure(options.weir, options.symbols), measure(options.weir, 100 * options.symbols)
    for statement, few, many in zip(STATEMENTS, *times, strict=True):
        has_grown = many > FACTOR * few + SLACK_MICROSECONDS
        grown += has_grown
        if has_grown or options.all:
            print(f"{few:9.1f} µs {many:9.1f} µs{' !' if has_grown else '  '} {statement}")
    print(f"{grown} of {len(STATEMENTS)} statements grow")
    return 1 if grown else 0


if __name__ == "__main__":
    sys.exit(main())
