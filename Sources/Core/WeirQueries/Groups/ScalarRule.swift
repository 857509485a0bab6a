import WeirRuntime
import WeirSyntax
import WeirTables

/// The way in which a row-wise operation treats scalars otherwise than the rows of columns. `iif(true, 1, 2.5)` is an
/// INT, but `iif([true], 1, 2.5)` has DOUBLEs. The rule tells from the types and nulls of the operands whether one
/// evaluation for all groups gives the value of each group.
enum ScalarRule {
  /// Scalar conditions give one of the operands at these indices as it is: `iif`, `?:` and `case`.
  case choice(among: [Int], nullCondition: NullCondition)
  /// A scalar that is not null is the result as it is, and a null gives a later operand: `coalesce`.
  case firstValid
  /// Scalars give one of the operands as it is, and rows have the type of the first: `ifNull`.
  case selection
  /// A scalar on the left may decide alone, also where the right operand is null: `and`, `or`.
  case logical
  /// A null scalar after the first operand is no limit: `clip`.
  case limits
  /// A scalar first operand stays a scalar beside rows: `nullFill`.
  case leading
  /// Scalars give other forms or types than columns do.
  case never

  /// The result for a condition that is null.
  enum NullCondition {
    /// A null with the type of the first alternative.
    case typedNull
    /// The result of a false condition.
    case isFalse
    /// A scalar counts as false, and a row gives null.
    case differs
  }

  /// Nil for an operation that gives for scalars what it gives for rows.
  init?(_ expression: Expression, _ binder: QueryBinder) {
    switch expression.kind {
    case .conditional: self = .choice(among: [1, 2], nullCondition: .differs)
    case .caseWhen(let cases):
      let first = cases.subject == nil ? 1 : 2
      let values = cases.branches.indices.map { first + 2 * $0 }
      let last = cases.otherwise == nil ? [] : [first + 2 * cases.branches.count - 1]
      self = .choice(among: values + last, nullCondition: .isFalse)
    case .binary(let operation, let left, let right) where operation.level == .and || operation.level == .or:
      guard operation != .and || left.outsideRange(to: right) == nil else { return nil }
      self = .logical
    default:
      guard let call = PlainCall(expression),
        let declaration = (binder.lowerer.function(named: call.name) as? BuiltinFunction)?.declaration
      else { return nil }
      switch declaration.scalarUse {
      case .asRows: return nil
      case .leading: self = .leading
      case .condition where call.arguments.count == 3: self = .choice(among: [1, 2], nullCondition: .typedNull)
      case .firstValid: self = .firstValid
      case .selection: self = .selection
      case .limits: self = .limits
      case .parameters where !call.arguments.dropFirst().contains(where: \.isOperand): return nil
      case .condition, .parameters, .own: self = .never
      }
    }
  }

  /// Whether the rule reads the types of all operands, which then have to be steps.
  var readsOperands: Bool {
    switch self {
    case .never, .leading: false
    default: true
    }
  }

  /// Whether a column that was computed for all groups has the value of each group.
  /// - Parameters:
  ///   - widens: whether the caller converts scalars of several types as `Vector.assembled` does.
  ///   - choose: evaluates the operation with its index in place of each of these operands.
  func holds(
    for column: Vector, _ operands: [ValuesByGroup], widens: Bool, choose: ([Int]) throws -> Vector?
  ) throws -> Bool {
    let hasRows = operands.contains(where: \.isRows)
    var (possible, certain): ([Int?], [Int?]) = ([], [])
    switch self {
    case .never: return operands.allSatisfy(\.isRows)
    case .leading: return operands.first?.isRows == true || !hasRows
    case .limits: return operands.dropFirst().allSatisfy { $0.isRows || !$0.hasNull }
    case .selection: return operands[0].isRows || operands.allSatisfy { $0.type == operands[0].type }
    case .logical: return operands[0].isRows || !operands[1].hasNull && operands[0].type == (.bool, 0)
    case .firstValid:
      if operands.dropLast().allSatisfy(\.isRows) { return true }
      guard !hasRows, !operands[0].isSame else { return false }
      let first = operands[0].vector
      possible = first.hasNull ? Array(operands.indices) : [0]
      certain = (0..<first.count).contains { !first.isNull(at: $0) } ? [0] : []
    case .choice(let alternatives, let nullCondition):
      let conditions = operands.indices.filter { !alternatives.contains($0) }.map { operands[$0] }
      if conditions.allSatisfy(\.isRows) { return true }
      if conditions.contains(where: \.isRows) {
        // The values after `when` are compared with the rows of the subject.
        return alternatives[0] == 2 && conditions[0].isRows
      }
      guard nullCondition != .differs || !operands[0].hasNull, let chosen = try choose(alternatives) else {
        return false
      }
      possible = try Self.distinct(chosen, below: operands.count)
      if possible.contains(nil), hasRows { return false }
      if nullCondition == .typedNull { possible = possible.map { $0 ?? alternatives[0] } }
      certain = possible
    }
    guard possible.allSatisfy({ ($0.map { operands[$0].isRows } ?? false) == hasRows }) else { return false }
    func type(_ operand: Int?) -> (type: ElementType, scale: Int) { operand.map { operands[$0].type } ?? (.void, 0) }
    let own = (column.type == .symbol && !hasRows ? .string : column.type, column.scale)
    if possible.allSatisfy({ type($0) == own }) { return true }
    return widens && !hasRows && certain.contains { type($0) == own }
      && possible.map(type).allSatisfy { other in
        other == own || other.type == .void
          || other.type.isNumeric && own.0.isNumeric && other.type.rawValue < own.0.rawValue
      }
  }

  /// The values of a column of indices, with nil for a null.
  private static func distinct(_ indices: Vector, below count: Int) throws -> [Int?] {
    let column = try indices.cast(to: .int)
    var isSeen = [Bool](repeating: false, count: count + 1)
    withExtendedLifetime(column) {
      let values = column.pointer(Int32.self)
      for row in 0..<column.count { isSeen[values[row] < 0 ? count : Int(values[row])] = true }
    }
    return isSeen.indices.filter { isSeen[$0] }.map { $0 < count ? $0 : nil }
  }
}

extension Expression {
  /// Whether it stands for an operand of a `GroupOperation`.
  fileprivate var isOperand: Bool { if case .quotedColumn = kind { true } else { false } }
}
