import WeirRuntime
import WeirSyntax
import WeirTables

/// Finds the variables that a statement is meant to read, but that a column of their name hides.
///
/// Beside a parameter `orderid`, the condition `orderId = orderid` compares the column with itself, and holds for all
/// rows.
///
///     try HiddenVariables(column: columns.index(of:), isVariable: { … }).check(conditions: conditions, settings: [])
package struct HiddenVariables {
  /// Returns the index of the column that an expression is.
  private let column: (Expression) -> Int?
  private let isVariable: (String) -> Bool
  /// Whether a parameter has the name, and its function names it nowhere but in this statement.
  private let isUnusedParameter: (String) -> Bool

  package init(
    column: @escaping (Expression) -> Int?, isVariable: @escaping (String) -> Bool,
    isUnusedParameter: @escaping (String) -> Bool = { _ in false }
  ) {
    self.column = column
    self.isVariable = isVariable
    self.isUnusedParameter = isUnusedParameter
  }

  /// - Throws: `.name` where a column that hides a variable is compared with itself or assigned to itself, and where a
  ///   column that hides an unused parameter is compared with another column.
  package func check(conditions: [Expression], settings: [UpdateStatement.Setting]) throws {
    for setting in settings where column(setting.value) != nil && column(setting.value) == column(setting.column) {
      try refuse(setting.value, if: isVariable)
    }
    func search(_ part: Expression) throws -> Bool {
      switch part.kind {
      // These have names of their own.
      case .select, .exists, .quantified, .lambda, .metacode: return false
      default: try check(sides: Self.sides(of: part))
      }
      return true
    }
    for expression in conditions + settings.map(\.value) { try expression.forEachPart(search) }
  }

  /// Checks the conditions of a query.
  func refuse(in conditions: [Expression], _ session: SessionContext) throws {
    do { try check(conditions: conditions, settings: []) } catch let error as ScriptError where error.kind == .name {
      try session.refuse(.hiddenVariable, at: error.span, error.text, spelling: Self.spelling)
    }
  }

  private static let spelling: String = "rename the variable; for the column, write the name of its table before it"

  private func check(sides: [Expression]) throws {
    let columns = sides.map(plainColumns)
    for (index, own) in columns.enumerated() {
      let others = columns.indices.filter { $0 != index }.flatMap { columns[$0] }.compactMap(column)
      guard let first = own.first, !others.isEmpty, own.allSatisfy({ column($0) == column(first) }) else { continue }
      let isSame = others.allSatisfy { $0 == column(first) }
      for name in own { try refuse(name, if: isSame ? isVariable : isUnusedParameter) }
    }
    // In `id = int(ID)` all sides read one column only.
    let reads = sides.map(allColumns).filter { !$0.isEmpty }
    guard reads.count > 1, Set(reads.joined().compactMap(column)).count == 1 else { return }
    for name in reads.joined() { try refuse(name, if: isUnusedParameter) }
  }

  /// The columns that an operand reads, also within calls.
  private func allColumns(of operand: Expression) -> [Expression] {
    var found: [Expression] = []
    operand.forEachPart { part in
      switch part.kind {
      case .select, .exists, .quantified, .lambda, .metacode: return false
      default: guard column(part) != nil else { return true }
      }
      found.append(part)
      return false
    }
    return found
  }

  private func refuse(_ operand: Expression, if isHidden: (String) -> Bool) throws {
    guard case .name(let name) = operand.kind, isHidden(name.text) else { return }
    throw ScriptError(
      .name, "`\(name.text)` is ambiguous: the statement reads the column, not the variable of that name",
      at: operand.span, hint: Self.spelling, cause: .refused(Warning.hiddenVariable.rawValue))
  }

  private static let comparingFunctions: Set<String> = [
    "eq", "ne", "lt", "le", "gt", "ge", "eqFloat", "in", "notIn", "between", "notBetween", "like", "notLike", "ilike",
    "startsWith", "endsWith",
  ]

  /// The operands of a comparison; empty for other expressions.
  private static func sides(of expression: Expression) -> [Expression] {
    switch expression.kind {
    case .binary(let operation, let left, let right): operation.level == .comparison ? [left, right] : []
    case .comparisons(let first, let links): [first] + links.map(\.operand)
    case .between(let value, let low, let high): [value, low, high]
    default: PlainCall(expression).flatMap { comparingFunctions.contains($0.name) ? $0.arguments : nil } ?? []
    }
  }

  /// The columns of an operand that it only shifts or lists: `day - 30`, `[id]`, `id:(id + 5)`. A column in a call or a
  /// product is left out, since `price > avg(price)` is an ordinary condition.
  private func plainColumns(of operand: Expression) -> [Expression] {
    if column(operand) != nil { return [operand] }
    switch operand.kind {
    case .binary(let operation, let left, let right) where [.add, .subtract, .range].contains(operation):
      let columns = plainColumns(of: left) + plainColumns(of: right)
      return [left, right].allSatisfy(isPlain) ? columns : []
    case .vector(let elements), .tuple(let elements): return elements.compactMap(\.self).flatMap(plainColumns)
    case .pair(let low, let high): return [low, high].compactMap(\.self).flatMap(plainColumns)
    default: return []
    }
  }

  private func isPlain(_ term: Expression) -> Bool {
    switch term.kind {
    case .constant, .name, .member, .quotedColumn, .embedded: true
    case .binary(let operation, let left, let right): operation.level == .additive && isPlain(left) && isPlain(right)
    default: false
    }
  }
}
