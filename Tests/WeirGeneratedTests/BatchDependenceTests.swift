import Testing
import WeirHost
import WeirQueries
import WeirRunning
import WeirRuntime
import WeirTables

/// A script function wraps a built-in. If its result for a column differs from its joined results for two parts of
/// that column, then the planner, the graphs and the engines must all know it.
@Suite struct BatchDependenceTests {
  private static let forms: [String] = ["v", "v, v", "v, 2", "v, 0.3", "2, v"]
  private static let formsWithFunction: [String] = ["sum, v", "add, v", "sum, v, 2"]
  private static let columns: [String] = ["5.0 2 NULL 9 2 NULL 7 1", "3 1 1 2 0 3 2 1"]

  private let session: SessionContext = SessionContext(
    host: .system, catalog: ComputingCatalog.functions, output: SilentOutput())

  @Test func aFunctionThatReadsOtherRowsIsKnownEverywhere() throws {
    var found: Set<String> = []
    let columns: [Vector] = try Self.columns.compactMap { try value($0).vector }
    for builtin in ComputingCatalog.declarations where builtin.stability == .immutable && !builtin.name.hasSuffix("!") {
      for form in Self.forms + (builtin.callsArguments ? Self.formsWithFunction : []) {
        let text: String = "def (v) { return \(builtin.name)(\(form)) }"
        // Most built-ins take only some of the forms.
        guard let function = try? value(text).function,
          let column = columns.first(where: { (try? dependsOnBatch(function, $0)) == true })
        else { continue }
        found.insert(builtin.name)
        #expect(try !session.properties(of: function).isRowwise, "the planner splits \(text)")
        #expect(try isRefusedOrKeepsRowsApart(text, column), "an engine mixes the rows of \(text)")
        // A graph does not know the types of its columns, and takes the argument of these for an array vector.
        guard !builtin.takesRows else { continue }
        let traits: CodeSurvey.Traits = CodeSurvey(in: session).call(function, with: [.rows])
        #expect(!traits.isDisjoint(with: [.aggregated, .reordered, .counted]), "a graph repeats \(text)")
      }
    }
    #expect(
      found.isSuperset(of: ["bfill", "lfill", "zscore", "rank", "next", "winsorize", "ols", "at", "sum", "size"]))
  }

  private func value(_ text: String) throws -> Cell {
    try session.evaluate(CodeObject(try session.parseMetacode(text, of: "test")))
  }

  private func texts(_ values: Vector) -> [String] { (0..<values.count).map { values.text(at: $0) } }

  /// False for a result that is neither a scalar nor a vector.
  private func dependsOnBatch(_ function: Function, _ column: Vector) throws -> Bool {
    var results: [[String]] = []
    var scalars: Set<String> = []
    for part in [column.slice(0, 8), column.slice(0, 3), column.slice(3, 5)] {
      let arguments: ArgumentList = ArgumentList(capacity: 1)
      arguments.push(.vector(part))
      let result: Cell = try session.callFromOutside(function, arguments.base, count: 1)
      if result.isScalar { scalars.insert(result.text) }
      results.append(result.vector.map(texts) ?? [])
    }
    return scalars.count > 1 || results[0] != results[1] + results[2]
  }

  private func isRefusedOrKeepsRowsApart(_ function: String, _ column: Vector) throws -> Bool {
    let builder: RowProgramBuilder = try RowProgramBuilder(
      try TableSnapshot(names: ["x"], columns: [column]), author: session)
    guard (try? builder.add(CodeObject(try session.parseMetacode("(\(function))(x)", of: "test")))) != nil else {
      return true
    }
    let program: RowProgram = builder.program()
    guard let whole = try? program.run([column], BatchGroups(rowCount: column.count)) else { return true }
    let single: [String] = try (0..<column.count).flatMap { row in
      texts(try program.run([column.slice(row, 1)], BatchGroups(rowCount: 1))[0])
    }
    return texts(whole[0]) == single
  }
}
