import TestSamples
import Testing
import WeirHost
import WeirRuntime

/// Streams whose closed windows have left memory write what streams write that keep all their rows.
@Suite struct SeriesHorizonTests {
  private typealias Life = SeriesJournalTests.Life

  private static let windows = [
    "partition by tbname session(ts, 2s)", "session(ts, 1s)", "partition by g session(ts, 1500a)",
    "partition by tbname state_window(a)", "partition by tbname state_window(nullif(a, 0))",
    "partition by tbname event_window start with a = 1 end with a = 2",
    "partition by tbname interval(2s) fill(prev)", "partition by g interval(6s) sliding(2s) fill(linear)",
    "where a > 0 interval(1s) fill(next)", "partition by a interval(3s) fill(null)", "partition by g interval(5s)",
  ]

  private static let triggers = [
    "interval(4s) sliding(4s) from st partition by tbname", "interval(6s) sliding(2s) from st partition by g",
    "interval(4s) sliding(4s) from st stream_options(delete_recalc | ignore_nodata_trigger)",
    "session(ts, 2s) from st partition by tbname stream_options(delete_recalc)", "session(ts, 1s) from st",
    "state_window(a) from st partition by tbname "
      + "stream_options(delete_recalc | event_type(window_open | window_close))",
    "state_window(nullif(a, 0)) extend(1) from st partition by tbname",
    "state_window(nullif(a, 0)) extend(2) from st partition by tbname stream_options(delete_recalc)",
    "count_window(3, 1) from st partition by tbname",
    "sliding(5s) from st partition by tbname", "count_window(3) from st partition by tbname",
  ]

  private static let queries =
    windows.flatMap { window in
      ["trigger at_once", "trigger window_close watermark 1s"].map {
        "\($0) into TARGET as select _wstart, _wend, count(*) n, sum(b) s, last(b) l from st \(window)"
      }
    }
    + triggers.map { trigger in
      "\(trigger) into TARGET as select \(trigger.hasPrefix("sliding") ? "_tcurrent_ts" : "_twstart") ts, count(*) n, "
        + "sum(b) s from %%trows"
    }

  private static var definitions: String {
    let streams = queries.enumerated().map { "create stream s\($0) \($1.replacing("TARGET", with: "o\($0)"));" }
    return """
      create database d; use d; create stable st (ts timestamp, a int, b int) tags (g int);
      create table t0 using st tags (0) t1 using st tags (0) t2 using st tags (1);
      \(streams.joined(separator: "\n"))
      """
  }

  /// Mostly new rows; else late rows, updates, a delete, or a pause around late rows.
  private static func statement(_ random: inout SeededRandom, _ latest: inout Int) -> String {
    func insert(isLate: Bool) -> String {
      let rows = (0...random.below(isLate ? 2 : 6)).map { _ -> String in
        if !isLate { latest += 1 + random.below(random.below(5) == 0 ? 12 : 2) }
        let time = isLate ? random.below(latest) : latest
        return "t\(random.below(3)) values (\(100_000 + time * 500), \(random.below(3)), \(random.below(100)))"
      }
      return "insert into \(rows.joined(separator: " "));"
    }
    switch random.below(10) {
    case 0:
      let first = 100_000 + random.below(latest) * 500
      return "delete from st where ts >= \(first) and ts <= \(first + random.below(8) * 500);"
    case 1, 2: return insert(isLate: true)
    case 3:
      let name = "s\(random.below(2 * windows.count))"
      return "pause stream \(name); \(insert(isLate: true)) \(insert(isLate: true)) resume stream \(name);"
    default: return insert(isLate: false)
    }
  }

  private static func output(_ index: Int, _ life: Life) throws -> String {
    try life.shown("rows = select *, tbname from o\(index) order by tbname, 1; toStdJson(rows)")
  }

  @Test(arguments: (0..<3 as Range<UInt64>).sampled(every: 3)) func flushesChangeNoOutput(seed: UInt64) throws {
    var random = SeededRandom(seed: seed)
    let (disk, whole) = (MemoryDisk(), try Life(nil))
    var flushed: Life? = try Life(disk)
    for life in [whole, flushed] { try life?.run(Self.definitions) }
    var latest = 1
    for step in 0..<Sample.count(40, small: 20) {
      let statement = Self.statement(&random, &latest)
      for life in [whole, flushed] { try life?.run(statement) }
      if random.below(3) == 0 { try flushed?.run("flush database d") }
      guard step % 10 == 9 else { continue }
      flushed = nil
      let reopened = try Life(disk)
      flushed = reopened
      try reopened.run("use d")
      for index in Self.queries.indices {
        #expect(try Self.output(index, reopened) == Self.output(index, whole), "step \(step): \(Self.queries[index])")
      }
    }
  }

  private static func insert(_ seconds: some Sequence<Int>) -> String {
    "insert into t values \(seconds.map { "(\($0 * 1000), \($0))" }.joined(separator: " "));"
  }

  /// Checks the sums that a stream writes to `o`, with and without a flush between two scripts.
  private func expectSums(_ sums: String, _ first: String, then second: String) throws {
    for flush in ["", "flush database d;"] {
      let life = try Life(MemoryDisk())
      try life.run("create database d; use d; create table t (ts timestamp, v int); \(first) \(flush) \(second)")
      #expect(try life.shown("exec s from o") == sums, "\(first) \(flush) \(second)")
    }
  }

  @Test func rowsFromBeforeAStreamAreNotReadBack() throws {
    let stream = "create stream s into o as select _wstart, sum(v) s from t"
    let sessions = "\(Self.insert([1, 2])) \(stream) session(ts, 2s);"
    try expectSums("[7,10,20,30,40]", sessions + Self.insert([3, 10, 20, 30, 40]), then: Self.insert([4]))
    try expectSums(
      "[0,10,20,30,40]", sessions + Self.insert([0, 10, 20, 30, 40]), then: "delete from t where ts = 1000")
    let filled = "\(Self.insert([1, 6])) \(stream) interval(5s) fill(prev); \(Self.insert([20, 25, 30, 35]))"
    try expectSums("[41,25,30,35]", filled, then: Self.insert([21]))
    try expectSums("[25,30,35]", filled, then: "delete from t where ts = 20000")
  }

  @Test func aFlushMovesNoCountWindow() throws {
    let stream = "create stream s count_window(3) from t into o as select _twstart, sum(v) s from %%trows;"
    try expectSums(
      "[6,15,24,36,45]", stream + Self.insert(1...10), then: "delete from t where ts = 2000;" + Self.insert(11...16))
    try expectSums(
      "[12,30,48,83,102]", stream + Self.insert(stride(from: 2, through: 20, by: 2)) + Self.insert([3]),
      then: "delete from t where ts = 3000;" + Self.insert(31...36))
  }

  @Test func anImageHasOnlyRecentWindows() throws {
    let disk = MemoryDisk()
    let life = try Life(disk)
    try life.run(
      """
      create database d; use d; create table t (ts timestamp, v int);
      create stream s1 into o1 as select _wstart, count(*) n from t session(ts, 1s);
      create stream s2 into o2 as select _wstart, count(*) n from t interval(10s) fill(prev);
      create stream s3 interval(10s) sliding(10s) from t into o3 as select _twstart, count(*) n from %%trows;
      create stream s4 sliding(10s) from t into o4 as select _tcurrent_ts, count(*) n from %%trows;
      create stream s5 ignore expired 1 into o5 as select _wstart, count(*) n from t interval(10s);
      create stream s6 ignore expired 1 watermark 1s into o6 as select _wstart, count(*) n from t count_window(100);
      i = 0..9999; seriesTable("t").append!(table(timestamp(i / 100 * 10000 + i % 100) as ts, i as v));
      flush database d;
      """)
    let name = try #require(try disk.list("/home/series").first { $0.hasPrefix("journal") })
    // Each row that a stream keeps has several bytes that are not zero.
    #expect(try disk.contents(of: "/home/series/\(name)").count { $0 != 0 } < 20_000)
    try life.run("insert into t values (10500, 1)")
    for target in ["o1", "o2", "o3"] { #expect(try life.shown("exec n from \(target) limit 3") == "[100,101,100]") }
    try life.run("delete from t where ts = 20000")
    #expect(try life.shown("exec n from o5 limit 3") == "[100,100,99]")
  }

  @Test(arguments: ["", "flush database d;"]) func aDroppedTableLeavesAWindowWhenThatChanges(flush: String) throws {
    let disk = MemoryDisk()
    try Life(disk).run(
      """
      create database d; use d; create stable st (ts timestamp, v int) tags (g int);
      create stream s1 into o1 as select _wstart, sum(v) v from st interval(1m);
      create stream s2 into o2 as select _wstart, sum(v) v from st session(ts, 10s);
      create stream s3 into o3 as select _wstart, sum(v) v from st interval(1m) fill(null);
      create stream s4 trigger window_close into o4 as select _wstart, sum(v) v from st partition by tbname
        interval(1m) fill(null);
      insert into a using st tags (1) values (1000, 1) (70000, 2) (130000, 3) (190000, 4)
        b using st tags (2) values (1000, 10) (70000, 20) (190000, 40);
      \(flush) drop table b;
      """)
    let life = try Life(disk)
    try life.run("use d")
    for target in ["o1", "o2", "o3"] { #expect(try life.shown("exec v from \(target)") == "[11,22,3,44]") }
    try life.run("insert into a values (2000, 100) (250000, 5)")
    for target in ["o1", "o2", "o3"] { #expect(try life.shown("exec v from \(target)") == "[101,22,3,44,5]") }
    #expect(try life.shown("exec sum(v) from o4") == "140")
    try life.run("insert into b using st tags (2) values (1000, 10)")
    for target in ["o1", "o2", "o3"] { #expect(try life.shown("exec first(v) from \(target)") == "111") }
  }
}
