import WeirRuntime
import WeirSyntax
import WeirTables

/// A condition that looks at one row at a time, so that rules may move it.
package struct Predicate {
  enum Role {
    /// A conjunct of `where`.
    case filter
    /// A conjunct of `on`, or a filter of a join function.
    case joinCondition
    /// A consequence of conditions that are applied elsewhere. It only saves work.
    case implied
    /// An implied condition that may exclude partitions, and no single rows.
    case pruning
  }

  /// Shared by the copies of a predicate. It has the error that the predicate threw, perhaps on a row that would not
  /// have reached it. The predicate is then skipped, and applied again where it was written.
  package final class Failure {
    package private(set) var error: ScriptError?

    var isRaised: Bool { error != nil }

    /// Runs `body`, and keeps the error that `Frame.tolerating` passes over.
    func catching(at span: SourceSpan, _ frame: Frame, _ body: () throws -> Void) throws {
      var thrown: ScriptError?
      try frame.tolerating {
        do { try body() } catch {
          let placed = ScriptError(error, at: span)
          thrown = placed
          throw placed
        }
      }
      error = thrown
    }
  }

  private(set) var value: PlanValue
  private(set) var columns: [Int]
  var role: Role
  /// Nil for a predicate that nobody wrote.
  package let term: BoundTerm?
  /// The index in the plan of the first column that `term` was bound to.
  let firstColumn: Int
  /// When present, the predicate holds where `value` may be one of these keys.
  let keys: KeySet?
  /// Whether it runs a subquery for the values of each row.
  let isCorrelated: Bool
  package private(set) var failure = Failure()

  init(_ term: BoundTerm, role: Role, firstColumn: Int, correlated: [Int] = [], failure: Failure = Failure()) {
    self.failure = failure
    value = term.value(from: firstColumn, correlated: correlated)
    columns = value.columns
    self.role = role
    self.term = term
    self.firstColumn = firstColumn
    keys = nil
    isCorrelated = !correlated.isEmpty
  }

  init(implied value: PlanValue, among keys: KeySet? = nil) {
    self.value = value
    columns = value.columns
    role = .implied
    term = nil
    firstColumn = 0
    self.keys = keys
    isCorrelated = false
  }

  package var isWritten: Bool { role == .filter || role == .joinCondition }
  var span: SourceSpan { term?.expression.span ?? .none }
  package var text: String {
    term?.text ?? keys.map { "among the keys of \($0.label)" } ?? "a part of each branch of `or`"
  }

  func reads(only range: Range<Int>) -> Bool { columns.allSatisfy(range.contains) }

  /// The predicate as a test of one column of a table; nil for another form.
  /// - Parameter firstColumn: the index in the plan of the table's first column.
  func test(of shape: TableSnapshot, firstColumn: Int, _ frame: Frame) throws -> PartitionPruning.Test? {
    guard !failure.isRaised else { return nil }
    if let keys {
      guard let column = value.column.map({ $0 - firstColumn }) else { return nil }
      return try keys.listed(for: shape.columns[column].type).map { (.init(column: column), .isIn($0)) }
    }
    guard let comparison = term?.comparison, case .computed(_, let inputs) = value,
      let column = inputs.first(where: { $0.cell == comparison.target.column })?.value.column,
      let values = comparison.test(frame)
    else { return nil }
    var test: PartitionPruning.Test = (comparison.target, values)
    test.target.column = column - firstColumn
    return test
  }

  /// An implied copy over other columns; nil when one has no replacement.
  func implied(_ replacement: (Int) -> PlanValue? = { .column($0) }) -> Predicate? {
    guard !isCorrelated, !failure.isRaised, let value = value.replacingColumns(replacement) else { return nil }
    var copy = self
    copy.value = value
    copy.columns = value.columns
    copy.role = role == .pruning ? .pruning : .implied
    copy.failure = Failure()
    return copy
  }
}

/// An equality that a hash join can use.
package struct JoinKey {
  package let left: PlanValue
  package let right: PlanValue
  /// Whether a null matches a null, as it does in `where`.
  let matchesNulls: Bool
  /// The condition that the key stands for. It is applied instead where a join would not find exactly its pairs.
  let condition: Predicate?
  package let text: String
  let span: SourceSpan

  package init(
    left: PlanValue, right: PlanValue, matchesNulls: Bool, condition: Predicate?, text: String, span: SourceSpan
  ) {
    self.left = left
    self.right = right
    self.matchesNulls = matchesNulls
    self.condition = condition
    self.text = text
    self.span = span
  }
}
