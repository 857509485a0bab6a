import Testing
import Weir
import WeirHost

/// Engines over sessions, days, latest rows and conditions give what queries over the same rows give, whatever the
/// batches are.
@Suite struct WindowEngineTests {
  private static let metrics = [
    "sum(price) as m0, count(price) as m1, last(qty) as m2", "sum(price) as m0, med(price) as m1, last(sym) as m2",
  ]

  /// Checks that the columns of `out` are those of `expected`.
  private func compare(_ script: String, _ columns: [String], _ name: String) throws {
    let session = Session(output: { _ in })
    try session.evaluate(script)
    let comparisons = columns.map { "toStdJson(out[`\($0)]) == toStdJson(expected[`\($0)])" }
    if try session.evaluate("all([\(comparisons.joined(separator: ", "))])")?.description == "true" { return }
    let output = try session.evaluate("out")?.description ?? ""
    let query = try session.evaluate("expected")?.description ?? ""
    Issue.record("\(name): the results differ\n\(output)\n\(query)\n\(script)")
  }

  @Test func sessionsHaveWhatAQueryOverTheirRowsGives() throws {
    var random = SeededRandom(seed: Scale.seed)
    for round in 0..<Scale.rounds(40) {
      let gap = random.element(of: [1, 5, 20])
      let rows = StreamRows(
        count: random.element(of: [5, 60]), keys: random.below(5) + 1, gap: gap, disorder: gap, &random)
      let expected = sessions(of: rows, gap)
      guard !expected.rows.isEmpty else { continue }
      let (metrics, types) =
        random.below(2) == 0 ? (Self.metrics[0], "DOUBLE, INT, INT") : (Self.metrics[1], "DOUBLE, DOUBLE, SYMBOL")
      try compare(
        """
        \(rows.script)
        out = table(1:0, `time`sym`m0`m1`m2, [TIMESTAMP, SYMBOL, \(types)])
        engine = createSessionWindowEngine(name="trial", sessionGap=\(gap), metrics=<[\(metrics)]>, dummyTable=rows, outputTable=out, timeColumn=`time, keyColumn=`sym)
        \(rows.appending(&random))
        dropStreamEngine("trial")
        \(expected.script(metrics))
        expected[`time] = timestamp([\(expected.rows.map { "\($0.time)" }.joined(separator: ","))])
        """, ["time", "m0", "m1", "m2"], "WEIR_TEST_SEED=\(Scale.seed), round \(round)")
    }
  }

  private func sessions(of rows: StreamRows, _ gap: Int) -> ExpectedOutput {
    var open: [Int: (last: Int, members: [Int])] = [:]
    var expected = ExpectedOutput()
    for (row, time) in rows.times.enumerated() {
      guard let time else { continue }
      let key = rows.keys[row]
      guard let window = open[key] else {
        open[key] = (time, [row])
        continue
      }
      if time < window.last { continue }
      if time < window.last + gap {
        open[key] = (time, window.members + [row])
      } else {
        expected.rows.append(.init(time: rows.times[window.members[0]] ?? 0, key: key, rows: window.members))
        open[key] = (time, [row])
      }
    }
    return expected
  }

  /// After each batch the latest row of each key, as a query finds it.
  @Test func crossSectionsAreTheLatestRowsOfAllKeys() throws {
    var random = SeededRandom(seed: Scale.seed)
    for round in 0..<Scale.rounds(20) {
      let rows = StreamRows(count: 40, keys: random.below(6) + 1, gap: 5, disorder: 0, &random)
      let ends = (0..<6).map { _ in random.below(39) + 1 }.sorted() + [40]
      var (batches, queries, start) = ("", "", 0)
      for end in Set(ends).sorted() {
        batches += "engine.append!(rows[\(start):\(end)])\n"
        queries +=
          "seen = select * from rows[0:\(end)] context by sym limit -1\nexpected.append!(select sum(price) as m0, std(qty) as m1, count(*) as m2 from seen)\n"
        start = end
      }
      try compare(
        """
        \(rows.script)
        out = table(1:0, `time`m0`m1`m2, [TIMESTAMP, DOUBLE, DOUBLE, INT])
        engine = createCrossSectionalEngine(name="trial", metrics=<[sum(price), std(qty), count(*)]>, dummyTable=rows, outputTable=out, keyColumn=`sym)
        \(batches)
        dropStreamEngine("trial")
        expected = table(1:0, `m0`m1`m2, [DOUBLE, DOUBLE, INT])
        \(queries)
        out[`m1] = round(out.m1, 9)
        expected[`m1] = round(expected.m1, 9)
        """, ["m0", "m1", "m2"], "WEIR_TEST_SEED=\(Scale.seed), round \(round)")
    }
  }

  /// Conditions over windows hold where a time-series engine gives values for which they hold; conditions over rows
  /// where a query finds them.
  @Test func anomaliesAreWhereConditionsHold() throws {
    var random = SeededRandom(seed: Scale.seed)
    for round in 0..<Scale.rounds(20) {
      let rows = StreamRows(count: 80, keys: random.below(4) + 1, gap: 4, disorder: 0, &random)
      try compare(
        """
        \(rows.script)
        rows = select * from rows where isValid(time)
        out = table(1:0, `time`sym`type`metric, [TIMESTAMP, SYMBOL, INT, STRING])
        sums = table(1:0, `time`sym`total, [TIMESTAMP, SYMBOL, INT])
        engine = createAnomalyDetectionEngine(name="trial", metrics=<[sum(qty) > 100, qty > 90]>, dummyTable=rows, outputTable=out, timeColumn=`time, keyColumn=`sym, windowSize=10, step=5)
        windows = createTimeSeriesEngine("windows", 10, 5, <sum(qty)>, rows, sums, `time, false, `sym)
        start = 0
        do { upTo = min(size(rows), start + 1 + rand(20, 1)[0]); engine.append!(rows[start:upTo]); start = upTo } while (start < size(rows))
        windows.append!(rows)
        dropStreamEngine("trial")
        dropStreamEngine("windows")
        out = select * from out order by type, time, sym
        found = select time, sym, 0 as type from sums where total > 100
        found.append!(select time, sym, 1 as type from rows where qty > 90)
        expected = select * from found order by type, time, sym
        """, ["time", "sym", "type"], "WEIR_TEST_SEED=\(Scale.seed), round \(round)")
    }
  }

  /// Windows begin with each session. What comes before one belongs to its first window.
  @Test func dailyWindowsAreThoseOfTheirSessions() throws {
    var random = SeededRandom(seed: Scale.seed)
    for round in 0..<Scale.rounds(20) {
      let minutes = random.element(of: [1, 5, 30])
      let times = (0..<80).map { _ in random.below(3 * 86_400) }.sorted()
      try compare(
        """
        rows = table(2024.01.01T00:00:00 + [\(times.map { "\($0)" }.joined(separator: ","))] as time, 1..80 as qty)
        out = table(1:0, `time`total, [DATETIME, INT])
        engine = createDailyTimeSeriesEngine(name="trial", windowSize=\(minutes * 60), step=\(minutes * 60), metrics=<sum(qty)>, dummyTable=rows, outputTable=out, timeColumn=`time,
          sessionBegin=09:30:00 13:00:00, sessionEnd=11:30:00 15:00:00)
        rows.append!(table(2024.01.04T16:00:00 as time, 0 as qty))
        start = 0
        do { upTo = min(size(rows), start + 1 + rand(20, 1)[0]); engine.append!(rows[start:upTo]); start = upTo } while (start < size(rows))
        dropStreamEngine("trial")
        rows[`clock] = int(second(rows.time))
        update rows set clock = iif(clock < 34200, 34200, iif(clock >= 41400 && clock < 46800, 46800, clock))
        expected = select sum(qty) as total from rows where clock < 54000 group by date(time) as day, clock / \(minutes * 60) as window
        """, ["total"], "WEIR_TEST_SEED=\(Scale.seed), round \(round)")
    }
  }
}
