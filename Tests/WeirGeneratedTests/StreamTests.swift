import Testing
import Weir
import WeirHost

/// Streams over random rows, late ones, updates and deletes, against a model that knows no increments.
struct StreamTests {
  private static let items =
    "_wstart w, _wend e, count(*) n, sum(a) s, min(a) mi, max(a) ma, first(a) f, last(a) l, sum(b) * 2 v"

  /// Each run has 14 streams.
  @Test(arguments: 0..<UInt64(Scale.rounds(8)))
  func givesWhatItsQueryGives(run: UInt64) throws {
    let seed = Scale.seed &* 1_000_000 &+ run
    var random = SeededRandom(seed: seed)
    var model = StreamModel()
    let watermark = random.next() % 2 == 0 ? 0 : 4_000
    let session = Session { _ in }
    try session.evaluate(Self.definitions(watermark: watermark))
    for step in 0..<20 {
      let statement = Self.statement(&random, &model)
      try session.evaluate(statement)
      model.endStatement(watermark: watermark)
      guard step % 4 == 3 else { continue }
      for (index, kind) in StreamModel.Kind.allCases.enumerated() {
        for isClosed in [false, true] {
          let expected = model.output(kind, closedWith: isClosed ? watermark : nil)
          let name = "o\(index)\(isClosed ? "c" : "")"
          #expect(try Self.rows(of: name, session) == expected, "seed \(seed), step \(step), \(kind.clause), \(name)")
        }
      }
    }
  }

  private static func definitions(watermark: Int) -> String {
    var lines = [
      "create database f; use f;", "create stable st (ts timestamp, a int, b double) tags (g int);",
    ]
    for table in 0..<StreamModel.tableCount { lines.append("create table t\(table) using st tags (\(table));") }
    for (index, kind) in StreamModel.Kind.allCases.enumerated() {
      for (suffix, trigger) in [("", "at_once"), ("c", "window_close")] {
        lines.append(
          "create stream s\(index)\(suffix) trigger \(trigger) \(kind.options ?? "watermark \(watermark)a") into o\(index)\(suffix) "
            + "as select \(items) from st \(kind.clause);")
      }
    }
    return lines.joined(separator: "\n")
  }

  /// An insert or a delete, which the model follows.
  private static func statement(_ random: inout SeededRandom, _ model: inout StreamModel) -> String {
    func pick(_ count: Int) -> Int { random.below(count) }
    if pick(5) == 0 {
      let first = pick(120) * 500
      let last = first + pick(12) * 500
      model.delete(from: first, through: last)
      return "delete from st where ts >= \(first) and ts <= \(last);"
    }
    let groups = (0...pick(2)).map { _ -> String in
      let table = pick(StreamModel.tableCount)
      let rows = (0...pick(4)).map { _ -> String in
        let value = pick(5) == 0 ? nil : pick(4)
        let weight = pick(5) == 0 ? nil : Double(pick(16)) / 2
        let row = StreamModel.Row(time: pick(120) * 500, table: table, value: value, weight: weight)
        model.insert(row)
        return "(\(row.time), \(value.map(String.init) ?? "null"), \(weight.map { "\($0)" } ?? "null"))"
      }
      return "t\(table) values \(rows.joined(separator: " "))"
    }
    return "insert into " + groups.joined(separator: " ") + ";"
  }

  /// Sums of doubles, whatever the order in which they came and went, have all the digits that the query has.
  @Test(arguments: 0..<UInt64(Scale.rounds(8)))
  func isEqualInEveryBit(run: UInt64) throws {
    let seed = Scale.seed &* 1_000_000 &+ run
    var random = SeededRandom(seed: seed)
    let session = Session { _ in }
    let windows = [
      "interval(10s)", "partition by tbname interval(10s)", "partition by g interval(12s) sliding(4s)",
      "partition by tbname interval(1m, 7s)", "session(ts, 2s)", "partition by tbname state_window(a)",
      "partition by tbname state_window(nullif(a, 0)) extend(1)",
      "partition by tbname state_window(nullif(a, 0)) extend(2)",
      "partition by tbname state_window(nullif(a, 0), nullif(b > 0, true)) extend(2)",
      "partition by tbname state_window(nullif(a, 0), nullif(b > 0, true)) zeroth_state(1, no_zeroth)",
      "partition by tbname event_window start with a > 0 end with b > 0 true_for(start(count 2), end(count 2))",
    ]
    try session.evaluate(
      "create database f; use f; create stable st (ts timestamp, a int, b double) tags (g int);"
        + "create table t0 using st tags (1) t1 using st tags (1) t2 using st tags (2);")
    for (index, window) in windows.enumerated() {
      try session.evaluate(
        "create stream s\(index) into o\(index) as select _wstart, sum(b), avg(b), stddev(b), spread(b), min(b), max(b), "
          + "last(b), avg(a), b from st \(window);")
    }
    for step in 0..<40 {
      let first = random.below(120) * 500
      if random.below(6) == 0 {
        try session.evaluate("delete from st where ts >= \(first) and ts <= \(first + random.below(12) * 500);")
      } else {
        let rows = (0...random.below(6)).map { _ -> String in
          let digits = Double(random.next() >> 11) / 0x1p53 - 0.5
          let value = random.below(30) == 0 ? digits * 1e22 : random.below(20) == 0 ? 0.1 : digits * 1000
          return "(\(random.below(120) * 500), \(random.below(3)), \(value))"
        }
        try session.evaluate("insert into t\(random.below(3)) values \(rows.joined(separator: " "));")
      }
      guard step % 8 == 7 else { continue }
      for (index, window) in windows.enumerated() {
        let differences = try session.evaluate("verifyStream(`s\(index))")
        #expect(differences?.count == 0, "seed \(seed), step \(step), \(window): \(String(describing: differences))")
      }
    }
  }

  private static func rows(of target: String, _ session: Session) throws -> [String] {
    let columns = ["cast(w as bigint)", "cast(e as bigint)", "n", "s", "mi", "ma", "f", "l", "cast(v as bigint)"]
    let texts = columns.map { "cast(\($0) as varchar(30))" }.map { "case when \($0) is null then '' else \($0) end" }
    // `concat_ws` takes up to eight texts.
    let first = "concat_ws(' ', \(texts.prefix(5).joined(separator: ", ")))"
    let value = try session.evaluate(
      "select concat_ws(' ', \(([first] + texts.dropFirst(5)).joined(separator: ", "))) r from \(target);")
    return (value?["r"]?.texts ?? []).map { $0 ?? "" }.sorted()
  }
}
