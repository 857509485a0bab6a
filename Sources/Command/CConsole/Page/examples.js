// The scripts that an empty console offers. They need no files, and can be run twice.

const lines = (...texts) => texts.join("\n") + "\n";

/** `view` is shown after the run, and `refreshes` repeats the last statement. */
export const examples = [
  {
    title: "Draw a chart",
    summary: "A day of prices, and their moving average.",
    script: lines(
      "// A random walk, with a price for each minute of a trading day.",
      "prices = table(09:30m + 0..389 as time, 100 + cumsum(norm(0, 0.1, 390)) as price)",
      "smooth = select time, price, mavg(price, 30) as average from prices",
      'plot(smooth, title="Price and its average over 30 minutes")',
    ),
  },
  {
    title: "Scroll ten million rows",
    summary: "Sort them with a click, or save them as CSV.",
    script: lines(
      "n = 10000000",
      "trades = table(2024.05.01T09:30:00.000 + 1..n as time, take(symbol(`AAPL`IBM`MSFT`NVDA), n) as sym,",
      "    (10000 + rand(5000, n)) \\ 100 as price, 1 + rand(500, n) as volume)",
      "trades",
    ),
  },
  {
    title: "Watch a stream",
    summary: "Ticks flow through an engine into bars, live.",
    view: "streams",
    refreshes: true,
    script: lines(
      "if (!existsStreamTable(`ticks)) {",
      "    share streamTable(1:0, `time`sym`price, [TIMESTAMP, SYMBOL, DOUBLE]) as ticks",
      "    share streamTable(1:0, `time`sym`mean`n, [TIMESTAMP, SYMBOL, DOUBLE, LONG]) as bars",
      "    share keyedTable(`sym, 1:0, `time`sym`price, [TIMESTAMP, SYMBOL, DOUBLE]) as latest",
      "    engine = createTimeSeriesEngine(`seconds, 1000, 1000, <[avg(price), count(price)]>,",
      "        dummyTable=ticks, outputTable=bars, timeColumn=`time, keyColumn=`sym)",
      "    subscribeTable(tableName=`ticks, actionName=`toBars, handler=engine, msgAsTable=true)",
      "    subscribeTable(tableName=`ticks, actionName=`toLatest, handler=latest, msgAsTable=true)",
      "}",
      "// Five minutes of ticks, from a job beside the editor.",
      "def feed(mutable target) {",
      "    for (i in 1..3000) {",
      "        n = 60 + rand(80)",
      "        price = 100 + sin(i \\ 40) + norm(0, 1, n)",
      "        target.append!(table(take(now(), n) as time, rand(`AAPL`IBM`MSFT, n) as sym, price))",
      "        sleep(100)",
      "    }",
      "}",
      'job = submitJob("feed", "ticks for the example", feed, ticks)',
      "sleep(2100)",
      "plot((select mean from bars where time > now() - 60s pivot by time, sym),",
      '    title="Mean price of each second")',
    ),
  },
  {
    title: "Write TDengine's SQL",
    summary: "Meters, tags, and a stream over windows.",
    script: lines(
      "create database if not exists console_demo; use console_demo;",
      "create stable if not exists meters (ts timestamp, load double) tags (street varchar(20));",
      "create stream if not exists quarter_hours into quarters as",
      "    select _wstart, avg(load) mean, max(load) peak from meters partition by street interval(15m);",
      "insert into m1 using meters tags ('Long Lane')",
      "    values ('2024-05-01 08:01:00', 3) ('2024-05-01 08:09:00', 5) ('2024-05-01 08:20:00', 4);",
      "insert into m2 using meters tags ('High Street') values ('2024-05-01 08:02:00', 1.5);",
      "select street, _wstart, avg(load) mean, max(load) peak from meters partition by street interval(15m);",
    ),
  },
  {
    title: "Explain a query",
    summary: "The steps of a join, with their rows and times.",
    script: lines(
      "shops = table(1..1000 as shop, take(`north`south`east`west, 1000) as region)",
      "sales = table(1 + rand(1000, 200000) as shopId, rand(100.0, 200000) as amount)",
      "explain select sum(amount) as total from shops, sales",
      "    where shop = shopId and region != `west and amount > 10 group by region order by total desc",
    ),
  },
  {
    title: "Fail over a cluster",
    summary: "Three nodes elect a leader. Stop it.",
    view: "cluster",
    script: lines(
      "// Three nodes inside this process, in one Raft group and in real time.",
      'config = dict(["streamingHAMode", "streamingRaftGroups"], ["raft", "11:NODE1:NODE2:NODE3"])',
      'cluster = createSimCluster(3, config, mode="threads")',
      "getSimNodes()",
    ),
  },
];
