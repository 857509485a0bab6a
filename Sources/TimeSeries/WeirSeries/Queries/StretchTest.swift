import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// The conditions of a query, as far as the extremes and the nulls of a stretch decide them.
///
/// A comparison of a number or a timestamp with a constant changes its result at most once as the value grows. So the
/// test applies the query's own comparison to both extremes, and inherits its rounding and its conversions.
final class StretchTest {
  /// The rows of a stretch for which the conditions hold.
  enum Verdict: UInt8 { case noRow, unknown, allRows }

  private enum Kind {
    case unknown
    /// A comparison that holds either for the small values of a column, or for the large ones.
    case bound(column: Int, VectorExpression, holdsForSmall: Bool)
    case isNull(column: Int, isNegated: Bool)
    case joined([StretchTest], needsAll: Bool)
  }

  private let kind: Kind

  /// A longer list after `in` takes more time than it saves.
  private static let membersMax: Int = 64

  private init(_ kind: Kind) { self.kind = kind }

  private var isUnknown: Bool { if case .unknown = kind { true } else { false } }

  // MARK: Binding

  /// - Parameter conditions: they all have to hold, and have been bound to the source without an error.
  /// - Returns: nil where no summary can decide anything.
  static func of(_ conditions: [Expression], _ source: SeriesSource, _ binder: ExpressionBinder) throws -> StretchTest?
  {
    // A change has to check the numbers that serve as conditions in every row.
    guard binder.flagConditions.isEmpty else { return nil }
    var tests: [StretchTest] = []
    for condition in conditions {
      tests.append(
        condition.isOwnAndStable ? try of(condition, isNegated: false, source, binder) : StretchTest(.unknown))
    }
    let test: StretchTest = joined(tests, needsAll: true)
    return test.isUnknown ? nil : test
  }

  private static func joined(_ tests: [StretchTest], needsAll: Bool) -> StretchTest {
    StretchTest(!tests.isEmpty && tests.allSatisfy(\.isUnknown) ? .unknown : .joined(tests, needsAll: needsAll))
  }

  /// - Parameter isNegated: whether the test is for the rows in which the condition is false, rather than true.
  @inline(never)
  private static func of(
    _ condition: Expression, isNegated: Bool, _ source: SeriesSource, _ binder: ExpressionBinder
  ) throws -> StretchTest {
    /// The stored column that an operand is.
    func column(_ operand: Expression) throws -> VectorExpression? {
      guard operand.seriesName != nil || operand.tableName != nil else { return nil }
      let bound: VectorExpression = try binder.bindKeepingKind(operand)
      return bound.column.map { $0 < source.valueCount } == true ? bound : nil
    }
    func test(_ column: VectorExpression, _ operation: BinaryOperation, _ other: VectorExpression) throws -> StretchTest
    {
      try comparing(column, other, holding: [-1, 0, 1].map { operation.holds($0) != isNegated }, binder)
    }
    switch condition.kind {
    case .tuple(let members) where members.count == 1:
      if let inner = members[0] { return try of(inner, isNegated: isNegated, source, binder) }
    case .unary(.not, let inner): return try of(inner, isNegated: !isNegated, source, binder)
    case .binary(let operation, let left, let right) where operation == .and || operation == .or:
      let tests: [StretchTest] = [
        try of(left, isNegated: isNegated, source, binder), try of(right, isNegated: isNegated, source, binder),
      ]
      return joined(tests, needsAll: (operation == .and) != isNegated)
    case .binary(let operation, let left, let right):
      guard operation.kernel.isComparison, QuantifiedComparison(condition) == nil else { break }
      if let own = try column(left) { return try test(own, operation.kernel, try binder.bindKeepingKind(right)) }
      if let own = try column(right) {
        return try test(own, operation.kernel.mirrored, try binder.bindKeepingKind(left))
      }
    case .between(let value, let low, let high):
      guard let own = try column(value) else { break }
      let tests: [StretchTest] = [
        try test(own, .greaterOrEqual, try binder.bind(low)), try test(own, .lessOrEqual, try binder.bind(high)),
      ]
      return joined(tests, needsAll: !isNegated)
    case .isNull(let value, let isNot):
      if let own = try column(value)?.column { return StretchTest(.isNull(column: own, isNegated: isNot != isNegated)) }
    case .infix(let value, let function, let list) where function.seriesName?.text.lowercased() == "in":
      guard let own = try column(value), own.type.form != .text, isShort(list, binder) else { break }
      return joined(try binder.members(ofList: list).map { try test(own, .equal, $0) }, needsAll: isNegated)
    default:
      guard let own = try column(condition), own.type.form == .boolean else { break }
      return try test(own, .notEqual, .constant(.integer(0), .bigint))
    }
    return StretchTest(.unknown)
  }

  /// Whether a list has few members, also where a variable stands for them.
  private static func isShort(_ list: Expression, _ binder: ExpressionBinder) -> Bool {
    let variables: CapturedVariables = binder.variables
    return list.listed.count <= membersMax
      && !list.contains { part in
        guard case .name(let name) = part.kind, let value = variables[name.text] else { return false }
        let count: Int = value.cell.isScalar ? 1 : value.cell.vector?.count ?? .max
        return count > membersMax
      }
  }

  /// - Parameter holding: whether the condition holds for a value below the constant, equal to it, and above it.
  private static func comparing(
    _ column: VectorExpression, _ constant: VectorExpression, holding: [Bool], _ binder: ExpressionBinder
  ) throws -> StretchTest {
    // Beside a time of the script language, a timestamp may lose its date. Other numbers have a limited range as times.
    let form: ValueForm = column.type.form
    guard let index = column.column, constant.isConstant, form != .text, constant.type.sessionElement == nil,
      constant.type.form != .time || form == .time || form == .integer
    else { return StretchTest(.unknown) }
    func bound(_ operation: BinaryOperator) throws -> StretchTest {
      let holdsForSmall: Bool = operation == .less || operation == .lessOrEqual
      return StretchTest(
        .bound(column: index, try binder.comparison(operation, column, constant), holdsForSmall: holdsForSmall))
    }
    switch (holding[0], holding[1], holding[2]) {
    case (true, let isEqual, false): return try bound(isEqual ? .lessOrEqual : .less)
    case (false, let isEqual, true): return try bound(isEqual ? .greaterOrEqual : .greater)
    case (true, _, true): return joined([try bound(.less), try bound(.greater)], needsAll: false)
    case (false, _, false): return joined([try bound(.lessOrEqual), try bound(.greaterOrEqual)], needsAll: true)
    }
  }

  // MARK: Testing

  /// The verdict on each stretch. It also holds for any part of its rows. Several threads may call it at once.
  @inline(never)
  func verdicts(on stretches: Stretches, now: Int64) throws -> [Verdict] {
    var verdicts = [Verdict](repeating: .unknown, count: stretches.count)
    switch kind {
    case .unknown: break
    case .bound(let column, let comparison, let holdsForSmall):
      guard stretches.has(.least, of: column) else { break }
      func flags(isLeast: Bool) throws -> Vector {
        let columns = [Vector](repeating: try stretches.extremes(of: column, isLeast: isLeast), count: column + 1)
        return try comparison.flags(RowBatch(columns, count: stretches.count, now: now))
      }
      let (best, worst) = (try flags(isLeast: holdsForSmall), try flags(isLeast: !holdsForSmall))
      let counts: Vector = try stretches.counts(of: column)
      for index in verdicts.indices {
        if best.pointer(Int8.self)[index] != 1 {
          verdicts[index] = .noRow
        } else if worst.pointer(Int8.self)[index] == 1, counts.integer(at: index) == stretches.rowCount(of: index) {
          verdicts[index] = .allRows
        }
      }
    case .isNull(let column, let isNegated):
      guard stretches.has(.nullCount, of: column) else { break }
      let counts: Vector = try stretches.counts(of: column)
      for index in verdicts.indices {
        let count: Int64 = counts.integer(at: index)
        guard count == 0 || count == stretches.rowCount(of: index) else { continue }
        verdicts[index] = (count > 0) == isNegated ? .allRows : .noRow
      }
    case .joined(let tests, let needsAll):
      verdicts = [Verdict](repeating: needsAll ? .allRows : .noRow, count: stretches.count)
      for test in tests {
        let own: [Verdict] = try test.verdicts(on: stretches, now: now)
        for index in own.indices where (own[index].rawValue < verdicts[index].rawValue) == needsAll {
          verdicts[index] = own[index]
        }
      }
    }
    return verdicts
  }
}
