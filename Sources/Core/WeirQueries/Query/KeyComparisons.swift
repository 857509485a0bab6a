import WeirRuntime
import WeirSyntax
import WeirTables

/// Lets a query compare a key from the names of folders with its text: `strike = "9.5"` finds `strike=9.5/`, though the
/// column is a DOUBLE. Dates need no help, because all of them can be compared with strings. Functions of text,
/// such as `like`, get the key as its folder spells it.
package struct KeyComparisons {
  let columns: QueryColumns

  private static let functions: Set = ["eq", "ne", "lt", "le", "gt", "ge", "in", "notIn", "between", "notBetween"]
  /// The functions whose first argument is a text.
  private static let textFunctions: Set = [
    "like", "ilike", "notLike", "string", "symbol", "lower", "upper", "strlen", "substr", "left", "right", "split",
    "startsWith", "endsWith", "strpos", "strReplace", "regexFind", "regexCount", "regexReplace",
  ]

  /// The column without rows that stands for these keys in the shape of a source.
  /// - Parameter texts: the keys as their folders spell them.
  package static func emptyColumn(for keys: Vector, _ texts: [String]) throws -> Vector {
    let column = try keys.emptyLike(capacity: 0)
    guard !keys.type.isLiteral, keys.type != .date else { return column }
    var spellings: [Int64: String] = [:]
    // The text of a whole number is its digits, also for the month `01`.
    if keys.type != .int, keys.type != .long {
      for (row, text) in texts.enumerated() { spellings[KeySpelling.bits(of: keys, at: row)] = text }
    }
    column.label = ColumnLabel("", spellings: spellings)
    return column
  }

  /// Whether a column is a key that is compared as a number.
  static func isKey(_ column: Vector) -> Bool { column.label?.spellings != nil && column.type.isNumeric }

  /// The label of a key whose values may print otherwise than its folders.
  static func spelledLabel(of column: Vector) -> ColumnLabel? {
    column.label?.spellings?.isEmpty == false ? column.label : nil
  }

  /// The function that gives the text of the call's first argument; nil unless that is a key, and needed as text.
  private func spelling(for call: PlainCall) -> Function? {
    guard !columns.keyLabels.isEmpty, Self.textFunctions.contains(call.name), let first = call.arguments.first,
      let column = columns.index(of: first), let spellings = columns.keyLabels[column]?.spellings
    else { return nil }
    return ObjectFunction(KeySpelling(spellings: spellings), parameter: "keys")
  }

  /// The expression with a call of `numbers` around everything that a key is compared with.
  func rewrite(_ expression: Expression) throws -> Expression {
    let rewriter = TreeRewriter { part in
      switch part.kind {
      // A subquery has columns of its own, and is bound by itself.
      case .select, .exists, .quantified, .metacode, .lambda: part
      default: try comparison(part.kind).map { Expression($0, span: part.span) }
      }
    }
    return try rewriter.rewrite(expression)
  }

  /// A variant for an operator or call whose operands have been lowered one by one.
  func reading(_ operands: [Node], of expression: Expression) -> [Node] {
    if let call = PlainCall(expression), let spelling = spelling(for: call), let key = operands.first {
      let text: Node = CallNode(spelling, [key], names: nil, span: key.span)
      return [text] + operands.dropFirst()
    }
    var compared: [Expression] = []
    if case .binary(let operation, let left, let right) = expression.kind, operation.level == .comparison {
      compared = [left, right]
    } else if let call = PlainCall(expression), Self.functions.contains(call.name) {
      compared = call.arguments
    }
    guard compared.contains(where: isKey) else { return operands }
    return operands.map { CallNode(KeyReading.function, [$0], names: nil, span: $0.span) }
  }

  /// Nil for an expression that compares no key.
  private func comparison(_ kind: Expression.Kind) throws -> Expression.Kind? {
    switch kind {
    case .binary(let operation, let left, let right) where operation.level == .comparison:
      return try operands([left, right]).map { .binary(operation, $0[0], $0[1]) }
    case .comparisons(let first, let links):
      return try operands([first] + links.map(\.operand)).map { all in
        .comparisons(all[0], zip(links, all.dropFirst()).map { ComparisonLink($0.comparison, $1) })
      }
    case .between(let value, let low, let high):
      return try operands([value, low, high]).map { .between($0[0], low: $0[1], high: $0[2]) }
    case .caseWhen(var cases):
      guard let subject = cases.subject, isKey(subject) else { return nil }
      cases.branches = try cases.branches.map {
        CaseExpression.Branch(condition: try operand($0.condition), value: try rewrite($0.value))
      }
      cases.otherwise = try cases.otherwise.map(rewrite)
      return .caseWhen(cases)
    default:
      guard let call = PlainCall(Expression(kind)), let all = try arguments(of: call) else { return nil }
      if case .infix(_, let function, _) = kind { return .infix(all[0], function: function, all[1]) }
      return .call(Expression(.name(Name(call.name))), all.map { Argument(value: $0) })
    }
  }

  /// Nil for a call that needs no help with a key.
  private func arguments(of call: PlainCall) throws -> [Expression]? {
    guard let spelling = spelling(for: call) else {
      return Self.functions.contains(call.name) ? try operands(call.arguments) : nil
    }
    return try [Self.reading(call.arguments[0], by: spelling)] + call.arguments.dropFirst().map(rewrite)
  }

  private func isKey(_ expression: Expression) -> Bool {
    !columns.folderKeys.isEmpty && columns.index(of: expression).map(columns.folderKeys.contains) == true
  }

  private func operands(_ all: [Expression]) throws -> [Expression]? {
    all.contains(where: isKey) ? try all.map(operand) : nil
  }

  private func operand(_ expression: Expression) throws -> Expression {
    switch expression.kind {
    case .select(var query) where query.isPlainColumn:
      query.items[0].expression = Self.reading(query.items[0].expression)
      return Expression(.select(query), span: expression.span)
    case .select, .quantified, .constant(.number): return expression
    default: return isKey(expression) ? expression : Self.reading(try rewrite(expression))
    }
  }

  private static func reading(_ expression: Expression, by reader: Function = KeyReading.function) -> Expression {
    let function = Expression(.embedded(EmbeddedValue(.function(reader))), span: expression.span)
    return Expression(.call(function, [Argument(value: expression)]), span: expression.span)
  }

  /// Strings as the numbers that they spell, with 1 for `true`; other values as they are. A string that is no number
  /// becomes the largest LONG, so that it equals no key.
  static func numbers(_ values: Vector) throws -> Vector {
    guard values.type.isLiteral else { return values }
    let texts = (0..<values.count).map { values.text(at: $0).lowercased() }
    let isWhole = texts.allSatisfy { Int64($0) != nil || Double($0)?.isFinite != true }
    let result = try Vector.empty(isWhole ? .long : .double)
    for text in texts {
      if let whole = Int64(text) ?? ["false", "true"].firstIndex(of: text).map({ Int64($0) }) {
        try result.append(.integer(whole, .long))
      } else if let number = Double(text), number.isFinite {
        try result.append(.double(number))
      } else {
        try result.append(text.isEmpty ? .void : .integer(.max, .long))
      }
    }
    return result
  }
}

extension SelectStatement {
  private static let plainColumnClauses: ClauseSet = [
    .exec, .with, .hints, .distinct, .conditions, .having, .top, .limit, .map,
  ]

  /// Whether the query selects one column by its name, without groups, order and other queries.
  fileprivate var isPlainColumn: Bool {
    items.count == 1 && items[0].expression.plainName != nil && hasOnly(Self.plainColumnClauses)
  }
}

/// Gives keys as their folders spell them.
private struct KeySpelling: FunctionObject {
  let name: String = "key"
  let spellings: [Int64: String]

  static func bits(of keys: Vector, at row: Int) -> Int64 {
    keys.type == .double ? Int64(bitPattern: keys.cell(at: row).rawDouble.bitPattern) : keys.cell(at: row).rawInteger
  }

  func invoke(_ call: borrowing Call) throws -> Cell {
    let keys = try call[0].vector ?? Vector.repeating(call[0], count: 1)
    let texts = try StringVector((0..<keys.count).map { spellings[Self.bits(of: keys, at: $0)] ?? keys.text(at: $0) })
    return call[0].isScalar ? texts.cell(at: 0) : .vector(texts)
  }
}

/// `KeyComparisons.numbers` for a value of any form.
private struct KeyReading: FunctionObject {
  static let function: Function = ObjectFunction(KeyReading(), parameter: "keys")
  let name: String = "key"

  func invoke(_ call: borrowing Call) throws -> Cell { try Self.numbers(call[0]) }

  private static func numbers(_ value: borrowing Cell) throws -> Cell {
    try ValueWalk.check()
    if let tuple = value.tuple {
      let members = AnyVector(capacity: tuple.count)
      for index in 0..<tuple.count { members.push(try numbers(tuple.cell(at: index))) }
      return .vector(members)
    }
    if let pair = value.pair { return .pair(PairObject(try KeyComparisons.numbers(pair.elements))) }
    if let list = value.vector ?? value.set?.elements { return .vector(try KeyComparisons.numbers(list)) }
    guard value.stringValue != nil else { return value.copy() }
    return try KeyComparisons.numbers(Vector.repeating(value, count: 1)).cell(at: 0)
  }
}
