import WeirRuntime
import WeirSyntax

/// All nodes of some statements in flat lists. A node comes before the nodes within it.
struct TreeNodes: TreeWalker {
  private(set) var statements: [Statement] = []
  /// The bodies of functions, branches and loops.
  private(set) var blocks: [[Statement]] = []
  private(set) var expressions: [Expression] = []
  private(set) var queries: [SelectStatement] = []
  private(set) var functions: [FunctionDefinition] = []
  /// The names of keyword arguments.
  private(set) var keywords: [Identifier] = []

  init(_ statements: [Statement]) { for statement in statements { collect(from: statement) } }

  mutating func walk(_ block: inout [Statement]) throws {
    blocks.append(block)
    try mapChildren(of: &block)
  }

  mutating func walk(_ statement: inout Statement) throws {
    statements.append(statement)
    try mapChildren(of: &statement)
  }

  mutating func walk(_ function: inout FunctionDefinition) throws {
    functions.append(function)
    try mapChildren(of: &function)
  }

  mutating func walk(_ query: inout SelectStatement) throws {
    queries.append(query)
    try mapChildren(of: &query)
  }

  mutating func walk(_ expression: inout Expression) throws {
    expressions.append(expression)
    switch expression.kind {
    case .call(_, let arguments), .partial(_, let arguments), .methodCall(_, _, let arguments),
      .methodPartial(_, _, let arguments):
      keywords += arguments.compactMap(\.keyword)
    default: break
    }
    try mapChildren(of: &expression)
  }
}

extension TableSource {
  /// The tables of all joins, from left to right.
  var tables: [Expression] {
    switch kind {
    case .table(let table): [table]
    case .join(_, let left, let right, _, _), .product(let left, let right): left.tables + right.tables
    }
  }
}

extension Expression {
  /// The text of a name without a module; nil for other expressions.
  var simpleName: String? {
    if case .name(let name) = kind, name.modulePath.isEmpty { name.text } else { nil }
  }
}
