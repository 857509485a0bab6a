import Weir

struct Tick: Encodable {
  var time: Timestamp
  var sym: String
  var price: Double
}

struct Bar: Decodable {
  var time: Timestamp
  var sym: String
  var high: Double
}

/// Ticks go into an engine, and its bars of one minute come out of a loop.
func printBars() async throws {
  let ticks = (0..<5).map { step in
    Tick(time: Timestamp(1_710_495_000 + 30 * Int64(step), .second), sym: "A", price: Double(10 + step))
  }
  let session = AsyncSession()
  try await session.execute(
    """
    share streamTable(1:0, `time`sym`price, [TIMESTAMP, SYMBOL, DOUBLE]) as ticks
    share streamTable(1:0, `time`sym`high, [TIMESTAMP, SYMBOL, DOUBLE]) as bars
    engine = createTimeSeriesEngine(name="minutes", windowSize=60000, step=60000, metrics=<max(price)>,
      dummyTable=ticks, outputTable=bars, timeColumn=`time, keyColumn=`sym)
    subscribeTable(tableName=`ticks, handler=engine, msgAsTable=true)
    """)
  let bars = try await session.subscribe(to: "bars").decoding(Bar.self)
  try await session.append(ticks, to: "ticks")
  for try await bar in bars.prefix(2) { print(bar.time, bar.sym, bar.high) }
  await session.close()
}
