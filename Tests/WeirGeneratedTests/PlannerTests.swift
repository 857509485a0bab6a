import TestSamples
import Testing
import WeirBuiltins
import WeirHost
import WeirQueries
import WeirRuntime
import WeirTables

/// The rules of the planner change no answer: not the rows, their order, or the names and types of the columns.
@Suite struct PlannerTests {
  @Test(arguments: [true, false]) func randomQueriesGiveTheSameWithAndWithoutRules(isNullLowest: Bool) throws {
    var (answeredCount, filledCount) = (0, 0)
    let (roundCount, queryCount) = (Scale.rounds(20), Sample.count(40, small: 20))
    for round in 0..<UInt64(roundCount) {
      var generator = RandomQueries(seed: Scale.seed &* 1_000_003 &+ round)
      let tables = generator.tables()
      let planned = try QueryRunner(tables, plansQueries: true, isNullLowest: isNullLowest)
      let written = try QueryRunner(tables, plansQueries: false, isNullLowest: isNullLowest)
      for _ in 0..<queryCount {
        let query = generator.query()
        let found = planned.answer(query)
        // The rules may spare a condition the rows on which it fails.
        guard let expected = written.answer(query) else { continue }
        #expect(found == expected, "WEIR_TEST_SEED=\(Scale.seed), round \(round):\n\(tables)\n\(query)")
        answeredCount += 1
        if expected.contains(where: { $0.count > 1 }) { filledCount += 1 }
      }
    }
    #expect(answeredCount > roundCount * queryCount * 8 / 10)
    #expect(filledCount > answeredCount / 3)
  }

  @Test(arguments: ["1e-7", "1e-6"]) func randomQueriesGiveTheSameInParts(threshold: String) throws {
    for round in 0..<UInt64(Scale.rounds(8)) {
      var generator = RandomQueries(seed: Scale.seed &* 1_000_003 &+ round)
      let tables = generator.tables()
      let whole = try QueryRunner(tables, plansQueries: true)
      let parted = try QueryRunner(tables, plansQueries: true, settings: "spillThreshold=\(threshold)")
      for _ in 0..<Sample.count(40, small: 15) {
        let query = generator.query()
        guard let expected = whole.answer(query) else { continue }
        let answer = parted.answer(query)
        // The first parts of a union have gone on with their types, so it is refused if a later one needs a wider type.
        if answer == nil, parted.failure.contains("does not fit in memory cannot widen") { continue }
        #expect(answer == expected, "WEIR_TEST_SEED=\(Scale.seed), round \(round):\n\(tables)\n\(query)")
      }
    }
  }

  /// Sites share the catalog of built-ins, but not the setting.
  @Test func eachSiteComparesNullsByItsOwnSetting() throws {
    let table = "t = table(1 NULL as x)"
    let query = "select x < 2 as a, lt(x, 2) as b, each(lt, x, 2) as c from t where isNull(x)"
    let usual = try QueryRunner(table, plansQueries: true)
    let other = try QueryRunner(table, plansQueries: true, isNullLowest: false)
    for _ in 0..<2 {
      #expect(usual.answer(query)?.map(\.last) == ["true", "true", "true"])
      #expect(other.answer(query)?.map(\.last) == ["", "", ""])
    }
  }

  /// A hash join stands for `==` only where both find the same pairs.
  @Test func equalitiesOfAllTypesGiveTheSameWithAndWithoutRules() throws {
    let columns = [
      "[true, false, NULL]", "char([1, 0, NULL])", "short([1, -1, NULL])", "[1, 16777217, NULL]",
      "[1l, 9007199254740993l, NULL]", "float([1, 16777216, -0.0, 1.1, NULL])",
      "[1.0, 9007199254740992.0, 0.0, 1.1, NULL]", "decimal32([1, 1.1, NULL], 2)", "decimal64([1, 1.1, NULL], 2)",
      "decimal64([1, 1.101, NULL], 3)", "[\"1\", \"a\", \"\"]", "symbol([\"1\", \"b\", \"\"])", "[2020.01M, NULL]",
      "[2020.01.01, 9999.01.01, NULL]", "[2020.01.01T00:00:00.000, 2020.01.01T10:00:00.001, NULL]",
      "[2020.01.01T00:00:00.000000000, NULL]", "[10:00:00, NULL]", "[10:00:00.000, 10:00:00.001, NULL]",
    ]
    let tables = columns.enumerated().map { "t\($0) = table(\($1) as k)" }.joined(separator: "\n")
    let planned = try QueryRunner(tables, plansQueries: true)
    let written = try QueryRunner(tables, plansQueries: false)
    for (left, first) in columns.enumerated().sampled(every: 4) {
      for (right, second) in columns.enumerated() {
        for query in [
          "select * from t\(left) a, t\(right) b where a.k = b.k",
          "select k from t\(left) a where exists (select * from t\(right) b where a.k = b.k)",
          "select k from t\(left) a where k in (select k from t\(right) b where isNull(a.k) = isNull(b.k))",
        ] {
          guard let expected = written.answer(query) else { continue }
          #expect(planned.answer(query) == expected, "\(first) and \(second): \(query)")
        }
      }
    }
  }
}

/// A session with some tables.
final class QueryRunner: OutputSink {
  private static let catalog = FunctionCatalog(StandardCatalog.declarations, queries: Lowerer.withSQL)
  private let configuration: Configuration
  private lazy var session = SessionContext(
    at: Site(on: .system, settings: SiteSettings(configuration: configuration)), catalog: Self.catalog, output: self)
  private var columns: [[String]]?
  /// The error of the last query.
  private(set) var failure = ""

  init(_ tables: String, plansQueries: Bool, isNullLowest: Bool = true, settings: String = "") throws {
    configuration = try Configuration(
      "enableQueryPlanner=\(plansQueries)\nnullAsMinValueForComparison=\(isNullLowest)\n\(settings)", path: "settings")
    try session.run(tables, name: "tables")
  }

  /// For each column its name and type, and then its cells; nil after an error.
  func answer(_ query: String) -> [[String]]? {
    columns = nil
    failure = ""
    do { try session.run(query, name: "query") } catch {
      failure = "\(error)"
      return nil
    }
    return columns
  }

  func show(_ value: borrowing Cell, in session: SessionContext) {
    guard let snapshot = value.table?.snapshot else { return }
    columns = zip(snapshot.names, snapshot.columns).map { name, column in
      ["\(name) \(column.type.name)"] + (0..<column.count).map { column.cell(at: $0).text }
    }
  }

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {}
}
