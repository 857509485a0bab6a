import WeirSyntax

/// Collects all names in an expression or query. A closure uses it to find the variables that it has to capture for its
/// queries.
package struct NameCollector {
  package private(set) var names: Set<String> = []
  /// The names that stand alone as operands, so that they may be columns.
  package private(set) var operandNames: Set<String> = []
  /// The names within functions with statements.
  private var namesInBodies: Set<String> = []
  /// All names that may be variables, also those within functions with statements.
  package var allNames: Set<String> { names.union(namesInBodies) }
  /// Names with a `.` between them: `t.price`.
  package private(set) var members: [(table: String, column: String)] = []
  /// An `over` occurs.
  package private(set) var hasWindowFunction = false
  /// A range of columns occurs: `price1...price5`.
  package private(set) var hasColumnRange = false

  /// The queries that occur in an expression, or as a table, the outer ones first.
  package private(set) var subqueries: [SelectStatement] = []
  package var hasSubquery: Bool { !subqueries.isEmpty }
  /// A function with statements occurs, whose names are not collected.
  package private(set) var hasFunctionBody = false
  /// A name with a module occurs.
  package private(set) var hasQualifiedName = false
  /// A function is embedded as a value.
  private(set) var hasEmbeddedFunction = false
  /// A function with a higher-order suffix occurs, such as `f:E`.
  private(set) var hasTemplate = false
  /// The names that stand in the place of a function.
  package private(set) var calledNames: Set<String> = []
  /// The functions of calls such as `abs -x`.
  package private(set) var calledWithMinus: [Expression] = []

  package init() {}

  package mutating func visit(_ expression: Expression?) { if let expression { collect(from: expression) } }
  package mutating func visit(_ query: SelectStatement) { collect(from: query) }
  package mutating func visit(_ statement: Statement) { collect(from: statement) }
  package mutating func visit(_ source: TableSource?) { if let source { collect(from: source) } }
  package mutating func visit(_ metacode: Metacode) { collect(from: metacode) }

  private mutating func note(_ name: Name) {
    names.insert(name.text)
    if name.isQualified { hasQualifiedName = true }
  }

  private mutating func note(called name: Name) {
    calledNames.insert(name.text)
    note(name)
    if name.isCalledWithMinus { operandNames.insert(name.text) }
  }

  private mutating func note(column name: String) {
    names.insert(name)
    operandNames.insert(name)
  }

  /// - Returns: whether the children may have further names.
  @inline(never)
  private mutating func note(_ expression: Expression) -> Bool {
    switch expression.kind {
    case .constant: return false
    case .name(let name):
      note(name)
      operandNames.insert(name.text)
      return false
    case .quotedColumn(let name): note(column: name)
    case .prefix(let function, _):
      if case .name(let name) = function.kind, name.isCalledWithMinus { calledWithMinus.append(function) }
    case .methodCall(_, let method, _), .methodPartial(_, let method, _): note(called: method)
    case .member(let target, let member):
      guard case .name(let table) = target.kind, let column = member.columnName else { break }
      note(table)
      members.append((table.text, column))
      return false
    case .template: hasTemplate = true
    case .over: hasWindowFunction = true
    case .select(let query), .exists(let query), .quantified(_, let query): subqueries.append(query)
    case .columnRange: hasColumnRange = true
    case .embedded(let object):
      if expression.embeddedFunction != nil { hasEmbeddedFunction = true }
      // It stands for the column of that name, if there is one.
      if let name = (object as? EmbeddedValue)?.variable { note(column: name) }
    default: break
    }
    return true
  }
}

extension NameCollector: TreeWalker {
  package mutating func walk(_ expression: inout Expression) throws {
    if note(expression) { try mapChildren(of: &expression) }
  }

  package mutating func walk(callee: inout Expression) throws {
    if case .name(let name) = callee.kind { note(called: name) } else { try walk(&callee) }
  }

  /// The name of an assigned column reads neither the column nor a variable.
  package func walk(assigned: inout Expression) {}

  package mutating func walk(_ items: inout [SelectItem]) throws {
    for item in items {
      if item.aliasRange != nil { hasColumnRange = true }
      if item.isBareAlias { names.formUnion(item.aliases.map(\.text)) }
    }
    try mapChildren(of: &items)
  }

  package mutating func walk(_ function: inout FunctionDefinition) throws {
    if case .expression = function.body, function.name == nil { return try mapChildren(of: &function) }
    hasFunctionBody = true
    var inner = NameCollector()
    try inner.mapChildren(of: &function)
    calledWithMinus += inner.calledWithMinus
    operandNames.formUnion(inner.operandNames)
    namesInBodies.formUnion(inner.allNames.subtracting(function.parameters.map(\.name.text)))
  }
}
