import Testing
import Weir
import WeirHost

/// A query on a time-series table gives what a query on a script table with the same rows gives, whatever the
/// precision, the time zone, the way into the table and the size of the numbers are.
@Suite struct SeriesDialectTests {
  @Test func bothKindsOfTableGiveTheSameAnswers() throws {
    var random = SeededRandom(seed: Scale.seed)
    for round in 0..<Scale.rounds(24) {
      let trial = DialectTrial(wayIn: DialectTrial.WayIn.allCases[round % 4], &random)
      let name = "WEIR_TEST_SEED=\(Scale.seed), round \(round)"
      let session = Session(output: { _ in })
      try session.evaluate(trial.script)
      for (series, script) in trial.queries {
        try session.evaluate("found = \(series);\nwanted = \(script)")
        let isSame = try session.evaluate("rows(wanted) > 0 and agree(found, wanted)")?.description
        guard isSame != "true" else { continue }
        let tables = try ["found", "wanted"].map { try session.evaluate($0)?.description ?? "" }
        Issue.record("\(name): \(series)\n\(tables[0])\n\(tables[1])\n\(trial.script)")
      }
    }
  }
}

/// The rows of three devices in the script table `given`, in the super table `a.m`, and their times in `b.t`.
private struct DialectTrial {
  enum WayIn: CaseIterable {
    case values, scriptTable, otherDatabase, seriesTable
  }

  private struct Row {
    let device: Int
    let second: Int
    let whole: Int
    let real: Double
    let word: String
  }

  private let wayIn: WayIn
  private let precisions: [String]
  private let zone: String
  /// A constant in all numbers.
  private let base: Int
  private let rows: [Row]

  init(wayIn: WayIn, _ random: inout SeededRandom) {
    self.wayIn = wayIn
    precisions = (0..<2).map { _ in random.element(of: ["ms", "us", "ns"]) }
    zone = random.element(of: ["UTC", "Asia/Shanghai", "America/New_York"])
    let base = random.element(of: [0, 1000, 17_000_000_000_000, 1_700_000_000_000_000])
    self.base = base
    let words = ["door", "brake", "brakes", "tank 7", "น้ำ", "किताब"]
    rows = (0..<random.element(of: [12, 60, 200])).map { index in
      Row(
        device: index % 3, second: index * 10 + random.below(10), whole: base + random.below(9),
        real: Double(base) + Double(random.below(20)) / 4, word: words[index < 6 ? index : random.below(6)])
    }
  }

  private func time(_ second: Int) -> String {
    let parts: [Int] = [10 + second / 3600, second / 60 % 60, second % 60]
    return parts.map { (part: Int) -> String in part < 10 ? "0\(part)" : "\(part)" }.joined(separator: ":")
  }

  private func list(_ value: (Row) -> String) -> String { "[" + rows.map(value).joined(separator: ", ") + "]" }

  var script: String {
    let shape = "(ts timestamp, n bigint, x double, word nchar(10)) tags (since timestamp, level tinyint)"
    return """
      def agree(found, wanted) {
        if (found.rows() != wanted.rows()) return false
        for (i in 0:wanted.cols()) {
          one = found.column(i)
          other = wanted.column(i)
          if (type(other) == DOUBLE) {
            if (!all(abs(one - other) <= 1e-9 + 1e-15 * abs(other)) or one.hasNull()) return false
          } else if (!all(one == other)) return false
        }
        return true
      }
      given = table(\(list { "\"d\($0.device)\"" }) as tbname, \(list { "2024.03.01T\(time($0.second)).000" }) as ts,
        \(list { "\($0.whole)l" }) as n, double(\(list { "\($0.real)" })) as x, \(list { "\"\($0.word)\"" }) as word,
        \(list { "2024.03.01T\(time($0.device)).000" }) as since, \(list { "\($0.device % 2)" }) as level)
      byDevice = select * from given order by tbname, ts
      set timezone '\(zone)';
      create database a precision '\(precisions[0])';
      create database b precision '\(precisions[1])';
      create stable a.m \(shape);
      create stable b.m \(shape);
      create table b.t (ts timestamp, n bigint);
      insert into b.t select ts, n from given;
      \(loading)
      """
  }

  private var loading: String {
    switch wayIn {
    case .values:
      rows.map { row in
        "insert into a.d\(row.device) using a.m tags ('2024-03-01 \(time(row.device))', \(row.device % 2)) "
          + "values ('2024-03-01 \(time(row.second))', \(row.whole), \(row.real), '\(row.word)');"
      }.joined(separator: "\n")
    case .scriptTable: "insert into a.m select * from given;"
    case .otherDatabase: "insert into b.m select * from given;\ninsert into a.m select tbname, * from b.m;"
    case .seriesTable:
      (0..<3).map { "create table a.d\($0) using a.m tags ('2024-03-01 \(time($0))', \($0 % 2));\n" }.joined()
        + "seriesTable(\"a.m\").append!(select tbname, ts, n, x, word from given)"
    }
  }

  /// Each query in the dialect of time-series tables, and in that of scripts.
  var queries: [(series: String, script: String)] {
    let same = [
      "select ts, n, x, word, since, level from # order by ts",
      "select ts from # where word like '%rak%' or word like 'น%' or word = 'door' order by ts",
      "select ts from # where word >= 'c' and not (x < \(base) and level = 1) order by ts",
      "select ts from # where word in ('a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'tank 7') order by ts",
      "select case when n > \(base + 5) then word when x > \(base + 2) then 'high' else 'low' end as c from # order by ts",
      "select word, sum(case when n > \(base + 3) then 2 else 1 end) as c from # group by word order by word",
      "select level, min(x) as low, max(n) as high, count(*) as c from # group by level order by level",
    ]
    return same.map { ($0.replacing("#", with: "a.m"), $0.replacing("#", with: "given")) } + [
      (
        "select level, stddev(n), var_samp(x), median(x) from a.m group by level order by level",
        "select stdp(n - \(base)) as a, var(x - \(base)) as b, med(x) as c from (select * from given order by level) "
          + "group by level"
      ),
      (
        "select _wstart, stddev(x), count(*) from a.m interval(1m)",
        "select stdp(x - \(base)) as a, count(*) as b from given group by bar(ts, 60000) as start"
      ),
      (
        "select ts, diff(n) from a.m partition by tbname order by ts",
        "select * from (select ts, deltas(n) as d from byDevice context by tbname) where d is not null order by ts"
      ),
      (
        "select ts, csum(n - \(base)) from a.m partition by tbname order by ts",
        "select * from (select ts, cumsum(n - \(base)) as s from byDevice context by tbname) order by ts"
      ),
      ("select ts, word from a.m limit 7", "select ts, word from byDevice limit 7"),
      ("select l.ts, r.n from a.m l join b.t r on l.ts = r.ts order by l.ts", "select ts, n from given"),
      (
        "select r.ts, l.n from b.t r left asof join a.m l on r.ts >= l.ts order by r.ts",
        "select ts, n from given"
      ),
      (
        "select * from (select ts from a.m intersect select ts from b.t) order by ts",
        "select ts from given"
      ),
    ]
  }
}
