import WeirRuntime
import WeirSyntax
import WeirTables

/// An expression of the engine, with the facts about it that the dialect's rules need.
struct SearchBound {
  var expression: Expression
  var type: SearchValueType
  /// Equal for expressions that compute the same.
  var identity = 0
  /// A bit for each source that it reads.
  var sources: UInt64 = 0
  var isConstant = true
  /// Whether a constant condition of CASE may choose a constant, although other branches read columns.
  var mayBeScalar = false
  /// A column that it reads outside of aggregates and group keys.
  var ungroupedColumn: String?
  var literal: SearchLiteral?
  /// The source whose key column this is.
  var keyOfSource: Int?
  /// The two sides of an `=`.
  var sides: [SearchBound] = []
  /// Whether it reads a column of the query around this one.
  var isCorrelated = false
  /// For `key IN (SELECT …)` the source of the key, and the values of the subquery.
  var fixedKeys: (source: Int, values: Vector)?

  /// The expression with a value for each row, even when it is a constant.
  func column(beside anchor: String) -> Expression {
    isConstant || mayBeScalar ? SearchTree.call("spread", expression, SearchTree.column(anchor)) : expression
  }
}

/// Resolves the names of one SELECT, checks its types, and translates its expressions for the engine.
final class SearchBinder {
  let sources: [SearchSource]
  /// The sources that names may refer to; fewer than all within ON.
  var visibleCount: Int
  /// The clause that is being bound, when it allows no aggregates and scores.
  var restrictedClause: String?
  /// Select items, for names in GROUP BY, HAVING and ORDER BY that are no columns.
  var aliases: [SearchSelect.Item] = []
  var groupKeys: [SearchBound] = []
  /// Whether a group may lack some keys, which the engine then gives as nulls.
  var hasGroupingSets = false
  var aggregates: [(function: String, arguments: [SearchBound])] = []
  let run: SearchQueryRun
  /// The binder of the query around a subquery of IN or EXISTS, and the columns of it that were used.
  let outer: SearchBinder?
  private(set) var outerColumns: [SearchBound] = []
  var subqueryCount = 0
  private var identities: [Signature: Int] = [:]
  /// Whether a condition decides if the value of this expression is used.
  private var isGuarded = false
  private var stepCount = 0

  /// BETWEEN, IN and aliases repeat expressions, so that a short query could bind to a huge one.
  private static let stepsMax = 50_000

  private struct Signature: Hashable {
    let name: ByteKey
    let operands: [Int]
  }

  init(_ sources: [SearchSource], _ run: SearchQueryRun, outer: SearchBinder?) {
    (self.sources, visibleCount, self.run, self.outer) = (sources, sources.count, run, outer)
  }

  var depth: Int { outer.map { $0.depth + 1 } ?? 0 }

  func bind(_ expression: SearchExpression) throws -> SearchBound {
    stepCount += 1
    guard stepCount <= Self.stepsMax else { throw SearchFailure("a query has at most \(Self.stepsMax) expressions") }
    switch expression.kind {
    case .literal(let literal): return try constant(literal, asNumber: literal.isNumber)
    case .truth(let value): return node("\(value)", [], SearchTree.value(.bool(value)), .bool)
    case .column(let table, let name): return try column(name, of: table)
    case .star: throw SearchFailure("`*` stands only in the select list and in COUNT(*)")
    case .call(let name, let arguments): return try call(name, arguments)
    case .not(let operand): return negated(try condition(operand))
    case .binary(let operation, let left, let right):
      let (left, right) = (try bind(left), try bind(right))
      return try operation.level == .comparison ? comparison(operation, left, right) : number(operation, left, right)
    case .and(let parts): return try logical(.and, parts)
    case .or(let parts): return try logical(.or, parts)
    case .among(let operand, let values):
      let literals = values.compactMap(\.literal)
      if literals.count == values.count { return try membership(try bind(operand), literals) }
      return try logical(.or, values.map { SearchExpression(.binary(.equal, operand, $0)) })
    case .like(let operand, let pattern): return try like(try bind(operand), pattern)
    case .choice(let branches, let otherwise): return try guarded { try choice(branches, otherwise) }
    case .subquery(let operand, let query): return try subquery(query, containing: try operand.map(bind))
    case .distinct(let name, let argument): return try aggregate(name, [argument], isDistinct: true)
    }
  }

  func condition(_ expression: SearchExpression) throws -> SearchBound {
    let bound = try bind(expression)
    guard bound.type.element == .bool else { throw SearchFailure("a condition is expected, not \(bound.type.name)") }
    return bound
  }

  /// Binds an item of the select list. There a column without an ATTRIBUTE is the text `null`.
  func item(_ expression: SearchExpression) throws -> SearchBound {
    guard case .column(let table, let name) = expression.kind, isOwn(table),
      let (source, column) = try find(name, of: table),
      !source.isSummary, source.table?.schema.columns[column].hasAttribute == false
    else { return try bind(expression) }
    return try constant(SearchLiteral(text: "null", isNumber: false), asNumber: false)
  }

  func guarded<Value>(_ isGuarded: Bool = true, _ body: () throws -> Value) rethrows -> Value {
    let outer = self.isGuarded
    self.isGuarded = outer || isGuarded
    defer { self.isGuarded = outer }
    return try body()
  }

  /// Makes an expression from its operands. One that is a group key becomes the column of that key.
  func node(_ name: String, _ operands: [SearchBound], _ expression: Expression, _ type: SearchType) -> SearchBound {
    var bound = SearchBound(expression: expression, type: SearchValueType(type))
    for operand in operands {
      bound.sources |= operand.sources
      bound.isConstant = bound.isConstant && operand.isConstant
      bound.mayBeScalar = bound.mayBeScalar || operand.mayBeScalar
      bound.isCorrelated = bound.isCorrelated || operand.isCorrelated
      bound.ungroupedColumn = bound.ungroupedColumn ?? operand.ungroupedColumn
    }
    return identified(bound, name, operands)
  }

  func identified(_ bound: SearchBound, _ name: String, _ operands: [SearchBound] = []) -> SearchBound {
    var bound = bound
    let signature = Signature(name: ByteKey(name), operands: operands.map(\.identity))
    bound.identity = identities[signature] ?? identities.count
    identities[signature] = bound.identity
    if !bound.isConstant, let key = groupKeys.firstIndex(where: { $0.identity == bound.identity }) {
      let column = SearchTree.column("k\(key)")
      bound.expression =
        hasGroupingSets ? SearchTree.call("filled", column, SearchTree.value(bound.type.zero())) : column
      bound.ungroupedColumn = nil
    }
    return bound
  }

  // MARK: Columns and constants

  func find(_ name: String, of table: String?) throws -> (source: SearchSource, column: Int)? {
    let candidates = try table.map { [try source(named: $0)] } ?? Array(sources.prefix(visibleCount))
    let found = candidates.compactMap { source in source.column(named: name).map { (source, $0) } }
    guard found.count < 2 else { throw SearchFailure("several tables have the column \(name.cited); name one") }
    return found.first
  }

  func source(named name: String) throws -> SearchSource {
    guard let source = sources.prefix(visibleCount).first(where: { $0.qualifier == name }) else {
      throw SearchFailure("the table \(name.cited) is not in FROM")
    }
    return source
  }

  /// Whether a qualifier is to be looked up in this query, and not in the one around it.
  private func isOwn(_ table: String?) -> Bool {
    outer == nil || table == nil || sources.contains { $0.qualifier == table }
  }

  /// A column of the query around this one; nil when the name belongs to this query.
  private func outerColumn(_ name: String, of table: String?) throws -> SearchBound? {
    guard let outer, try !isOwn(table) || table == nil && find(name, of: nil) == nil else { return nil }
    guard table != nil || !aliases.contains(where: { $0.name == name }) else { return nil }
    let column = try outer.column(name, of: table)
    guard restrictedClause == "WHERE", !column.isCorrelated else {
      throw SearchFailure.notBuilt("\(name.cited) of an outer query, except in WHERE of the next subquery")
    }
    outerColumns.append(column)
    let bound = SearchBound(expression: column.expression, type: column.type, isConstant: false, isCorrelated: true)
    return identified(bound, "outer \(column.identity)")
  }

  private func column(_ name: String, of table: String?) throws -> SearchBound {
    if let column = try outerColumn(name, of: table) { return column }
    guard let (source, number) = try find(name, of: table) else {
      guard table == nil, let item = aliases.first(where: { $0.name == name }) else {
        throw SearchFailure("unknown column \(((table.map { $0 + "." } ?? "") + name).cited)")
      }
      let outer = aliases
      aliases = []
      defer { aliases = outer }
      return try bind(item.expression)
    }
    switch source.contents {
    case .rows(let rows): return reference(source.engineName("c\(number)"), rows.types[number], source, shownAs: name)
    case .table(let table, let isSummary):
      let (column, isKey) = (table.schema.columns[number], number == table.schema.keyColumn)
      guard isSummary || isKey || column.hasAttribute else {
        throw SearchFailure("the column \(name.cited) has no ATTRIBUTE index to compute with; MATCHINDEX searches it")
      }
      let engineName = source.read(isSummary ? .summary(number) : .attribute(number), as: "c\(number)")
      var bound = reference(engineName, column.valueType, source, shownAs: name)
      bound.keyOfSource = isKey ? source.number : nil
      return bound
    }
  }

  func reference(_ name: String, _ type: SearchValueType, _ source: SearchSource, shownAs: String) -> SearchBound {
    let bound = SearchBound(
      expression: SearchTree.column(name), type: type, sources: source.mask, isConstant: false, ungroupedColumn: shownAs
    )
    return identified(bound, name)
  }

  private func constant(_ literal: SearchLiteral, asNumber: Bool) throws -> SearchBound {
    let (type, value) = try Self.value(literal, asNumber: asNumber)
    var bound = node("\(type.rawValue) \(literal.text)", [], Expression(.embedded(value)), type)
    bound.literal = literal
    return bound
  }

  static func value(_ literal: SearchLiteral, asNumber: Bool) throws -> (SearchType, EmbeddedValue) {
    guard asNumber else { return (.string, EmbeddedValue(SearchValueType.marked(literal.text))) }
    let isWhole = literal.text.utf8.allSatisfy { $0 &- 48 < 10 || $0 == 43 || $0 == 45 }
    let type: SearchType = isWhole ? .int64 : .double
    guard let bits = literal.text.withSearchBytes(type.bits) else {
      throw SearchFailure((UInt64(literal.text) == nil ? type : .uint64).refusal(of: literal.text))
    }
    return (type, EmbeddedValue(isWhole ? .long(bits) : .double(Double(bitPattern: UInt64(bitPattern: bits)))))
  }

  /// Reads a literal as a number or as a string, as its partner needs.
  private func converted(_ bound: SearchBound, toNumber: Bool) throws -> SearchBound {
    guard let literal = bound.literal, bound.type.isNumber != toNumber else { return bound }
    return try constant(literal, asNumber: toNumber)
  }

  // MARK: Operators

  func negated(_ operand: SearchBound) -> SearchBound {
    node("not", [operand], Expression(.unary(.not, operand.expression)), .bool)
  }

  private func logical(_ operation: BinaryOperator, _ parts: [SearchExpression]) throws -> SearchBound {
    let operands = try parts.enumerated().map { index, part in try guarded(index > 0) { try condition(part) } }
    return node(operation.rawValue, operands, SearchTree.joined(operation, operands.map(\.expression)[...]), .bool)
  }

  private func number(_ operation: BinaryOperator, _ left: SearchBound, _ right: SearchBound) throws -> SearchBound {
    let (left, right) = (try converted(left, toNumber: true), try converted(right, toNumber: true))
    guard left.type.isNumber, right.type.isNumber else {
      throw SearchFailure("`\(operation.rawValue)` needs numbers, not \(left.type.name) and \(right.type.name)")
    }
    let isInteger = left.type.isInteger && right.type.isInteger
    let expression =
      operation == .divide
      ? SearchTree.call("quotient", left.expression, right.expression, SearchTree.value(.bool(isGuarded)))
      : Expression(.binary(operation, left.expression, right.expression))
    return node(operation.rawValue, [left, right], expression, isInteger ? .int64 : .double)
  }

  func comparison(_ operation: BinaryOperator, _ left: SearchBound, _ right: SearchBound) throws -> SearchBound {
    for (list, value) in [(left, right), (right, left)] where list.type.isList {
      guard let literal = value.literal, operation == .equal || operation == .notEqual else { continue }
      return operation == .equal ? try membership(list, [literal]) : negated(try membership(list, [literal]))
    }
    let isNumeric =
      [left, right].first { $0.literal == nil }?.type.isNumber ?? (left.type.isNumber || right.type.isNumber)
    let (left, right) = (try converted(left, toNumber: isNumeric), try converted(right, toNumber: isNumeric))
    guard left.type.isNumber && right.type.isNumber || left.type == right.type && !left.type.isList else {
      throw SearchFailure("\(left.type.name) and \(right.type.name) cannot be compared")
    }
    let expression = Expression(.binary(operation, left.expression, right.expression))
    var bound = node(operation.rawValue, [left, right], expression, .bool)
    if operation == .equal { bound.sides = [left, right] }
    return bound
  }

  /// Whether a value, or a value of a list, is one of the literals.
  func membership(_ operand: SearchBound, _ literals: [SearchLiteral]) throws -> SearchBound {
    let type = operand.type
    guard type.element != .bool else { throw SearchFailure("a condition cannot be compared with a list of values") }
    let values = try Vector.empty(type.storage, capacity: literals.count)
    for literal in literals {
      let (found, value) = try Self.value(literal, asNumber: type.element.isNumber)
      if type.isList {
        let term = literal.text.withSearchBytes(SearchColumn(name: "", type: type.element).term)
        if let term { try values.append(SearchValueType.marked(String(decoding: term, as: UTF8.self))) }
      } else if type.isInteger, found == .double {
        if let whole = Int64(exactly: value.cell.rawDouble) { try values.append(.long(whole)) }
      } else {
        try values.append(value.cell)
      }
    }
    let expression = SearchTree.call(
      type.isList ? "holds" : "among", operand.expression, SearchTree.value(.vector(values)))
    return node("in " + literals.map { "\($0.text.utf8.count) \($0.text)" }.joined(), [operand], expression, .bool)
  }

  private func like(_ operand: SearchBound, _ pattern: SearchExpression) throws -> SearchBound {
    guard operand.type == SearchValueType(.string), let text = pattern.literal?.text else {
      throw SearchFailure("LIKE needs a single string on its left, and a constant pattern on its right")
    }
    let expression = SearchTree.call("fits", operand.expression, SearchTree.value(.string(text)))
    return node("like " + text, [operand], expression, .bool)
  }

  private func choice(
    _ branches: [(condition: SearchExpression, value: SearchExpression)], _ otherwise: SearchExpression?
  ) throws -> SearchBound {
    let conditions = try branches.map { try condition($0.condition) }
    var values = try (branches.map(\.value) + (otherwise.map { [$0] } ?? [])).map(bind)
    if values.contains(where: { $0.literal == nil && $0.type.isNumber }) {
      values = try values.map { try converted($0, toNumber: true) }
    }
    var type = values[0].type
    for other in values.map(\.type) where other != type {
      guard other.isNumber, type.isNumber else { throw SearchFailure("CASE gives \(type.name) and \(other.name)") }
      type = SearchValueType(other.isInteger && type.isInteger ? .int64 : .double)
    }
    guard !type.isList else { throw SearchFailure("CASE cannot give a list") }
    // A branch that a constant condition chooses is passed on as it is, so each needs the common type.
    let results = values.map { value in
      type.element.isFloating && value.type.isInteger
        ? Expression(.binary(.add, value.expression, SearchTree.value(.double(0)))) : value.expression
    }
    let cases = CaseExpression(
      subject: nil, branches: zip(conditions, results).map { .init(condition: $0.expression, value: $1) },
      otherwise: otherwise == nil ? SearchTree.value(type.zero()) : results.last)
    var bound = node("case", conditions + values, Expression(.caseWhen(cases)), type.element)
    bound.mayBeScalar = bound.mayBeScalar || conditions.contains(where: \.isConstant)
    return bound
  }
}
