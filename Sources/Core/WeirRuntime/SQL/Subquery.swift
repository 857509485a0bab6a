import WeirSyntax
import WeirTables

/// A query inside an expression. An uncorrelated one runs once in each run of the query around it.
package final class Subquery {
  /// The answer of a subquery for the present run of the query around it.
  package enum Resolution {
    case constant(EmbeddedValue)
    /// It depends on these columns of the query around.
    case correlated([Int])
  }

  package let query: Node
  package let span: SourceSpan
  /// Whether the expression computes with the subquery's one value, and not with its list or its count of rows.
  let isValue: Bool
  /// Nil when no word of the subquery can be a column of the query around.
  package let outer: OuterRow?
  /// The columns of the query around that it names with their table.
  private let qualified: [Int]
  package let results: SubqueryResults?

  fileprivate struct Origin: Hashable {
    let start: UInt32
    let key: ExpressionKey
  }

  /// Equal for the subqueries that are lowered from one place in a script; nil when that is unknown.
  fileprivate let origin: Origin?

  package init(
    _ query: Node, isValue: Bool, outer: OuterRow? = nil, qualified: [Int] = [], results: SubqueryResults? = nil,
    key: ExpressionKey? = nil, span: SourceSpan
  ) {
    self.query = query
    self.isValue = isValue
    self.outer = outer
    self.qualified = qualified
    self.results = results
    origin = key.map { Origin(start: span.start, key: $0) }
    self.span = span
  }

  /// Whether it names a column of the query around with its table, and so is correlated in every run.
  package var namesOuterTable: Bool { !qualified.isEmpty }

  package func resolution(_ frame: Frame) throws -> Resolution {
    if let known = results?[self] { return known }
    let found: Resolution
    if namesOuterTable {
      found = .correlated(qualified)
    } else if let outer {
      let value = try outer.attempt(with: [], frame) { EmbeddedValue(try query.eval(frame)) }
      found = value.map { .constant($0) } ?? .correlated(outer.named.sorted())
    } else {
      found = .constant(EmbeddedValue(try query.eval(frame)))
    }
    results?[self] = found
    return found
  }

  /// The columns of the query around that it is known to read; none for an uncorrelated subquery.
  package func outerColumns(_ frame: Frame) throws -> [Int] {
    if case .correlated(let columns) = try resolution(frame) { columns } else { [] }
  }

  /// Whether all rows of the query around get the same answer. It may run the subquery, whose result the run keeps.
  package func isUncorrelated(_ frame: Frame) throws -> Bool {
    guard outer != nil else { return true }
    if case .constant = try resolution(frame) { return true }
    return false
  }

  /// Whether each row of the query around gets its own answer, or all get the same. Otherwise the subquery has several
  /// rows, which an operator compares with those of the query by position.
  package func isOfOneRow(_ frame: Frame) throws -> Bool {
    guard isValue, case .constant(let value) = try resolution(frame) else { return true }
    return Subquery.value(value.cell, as: .single).isScalar
  }

  package typealias Form = SubqueryForm

  /// The values of the only column of a result. A result of several columns stays a table.
  package static func value(_ result: borrowing Cell, as form: Form) -> Cell {
    guard let columns = result.table.map({ $0.snapshot.columns }) ?? result.vector.map({ [$0] }), columns.count == 1
    else { return result.copy() }
    let values = columns[0]
    if values.count == 0, form == .single { return .null(values.type, scale: values.scale) }
    return values.count == 1 && form != .list && result.table != nil
      ? values.cell(at: 0) : .vector(values.sharingHeader())
  }
}

/// The answers of a query's subqueries in its present run, and the time of that run.
package final class SubqueryResults {
  private struct Run {
    var known: [ObjectIdentifier: (subquery: Subquery, resolution: Subquery.Resolution)] = [:]
    /// The uncorrelated results by `Subquery.origin`. The planner binds an expression several times.
    var constants: [Subquery.Origin: EmbeddedValue] = [:]
    var groups: [ObjectIdentifier: (subquery: Subquery, answers: AnyObject)] = [:]
    var time: Int64?
  }

  /// Nil outside of a run: each evaluation then runs the subquery.
  private var run: Run?

  package init() {}

  /// Runs `body` as one run. A query that calls itself gets its answers back afterwards.
  package func inRun<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    let before = run
    run = Run()
    defer { run = before }
    return try body()
  }

  /// Makes the subqueries of this run read their tables again.
  package func forgetAnswers() { run = run.map { Run(time: $0.time) } }

  /// The time at which this run first asked for it.
  func time(or now: Int64) -> Int64 {
    let time = run?.time ?? now
    run?.time = time
    return time
  }

  package subscript(groupsOf subquery: Subquery) -> AnyObject? {
    get { run?.groups[ObjectIdentifier(subquery)]?.answers }
    set { run?.groups[ObjectIdentifier(subquery)] = newValue.map { (subquery, $0) } }
  }

  package subscript(subquery: Subquery) -> Subquery.Resolution? {
    get {
      run?.known[ObjectIdentifier(subquery)]?.resolution
        ?? subquery.origin.flatMap { run?.constants[$0] }.map { .constant($0) }
    }
    set {
      run?.known[ObjectIdentifier(subquery)] = newValue.map { (subquery, $0) }
      if let origin = subquery.origin, case .constant(let value)? = newValue { run?.constants[origin] = value }
    }
  }
}
