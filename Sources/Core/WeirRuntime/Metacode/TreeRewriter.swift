import WeirSyntax

/// Copies a syntax tree with some of its parts replaced. It reaches the same expressions as `forEachPart`, which is
/// faster for a pass that replaces nothing.
package struct TreeRewriter {
  /// The replacement of an expression, which is not looked into again; nil to go on with its parts.
  let replace: (Expression) throws -> Expression?
  /// Replaces an item of a list by several; nil to rewrite items like other expressions.
  var expand: ((SelectItem, TreeRewriter) throws -> [SelectItem])?

  package init(
    replace: @escaping (Expression) throws -> Expression?,
    expand: ((SelectItem, TreeRewriter) throws -> [SelectItem])? = nil
  ) {
    self.replace = replace
    self.expand = expand
  }

  package func rewrite(_ metacode: Metacode) throws -> Metacode { try rewritten(metacode) }
  package func rewrite(_ expression: Expression) throws -> Expression { try rewritten(expression) }
  package func rewrite(_ query: SelectStatement) throws -> SelectStatement { try rewritten(query) }
  package func rewrite(_ statement: Statement) throws -> Statement { try rewritten(statement) }

  package func rewrite(_ items: [SelectItem]) throws -> [SelectItem] {
    var copy: [SelectItem] = items
    var walker: TreeRewriter = self
    try walker.walk(&copy)
    return copy
  }

  private func rewritten<Tree: SyntaxNode>(_ node: Tree) throws -> Tree {
    var copy: Tree = node
    var walker: TreeRewriter = self
    try copy.accept(&walker)
    return copy
  }
}

extension TreeRewriter: ScopedWalker {
  package var rewrites: Bool { true }

  package mutating func walk(_ expression: inout Expression) throws {
    guard let replacement = try replace(expression) else { return try mapChildren(of: &expression) }
    expression = replacement
  }

  package mutating func walk(_ items: inout [SelectItem]) throws {
    guard let expand else { return try mapChildren(of: &items) }
    items = try items.flatMap { try expand($0, self) }
  }

  package mutating func walk(_ grouping: inout GroupingClause) throws {
    let keyCount: Int = grouping.keys.count
    try mapChildren(of: &grouping)
    guard grouping.sets.isEmpty || grouping.keys.count == keyCount else {
      throw ScriptError(
        .unsupported, "`rollup`, `cube` and `grouping sets` do not go with lists of columns", at: grouping.span,
        hint: "write each column")
    }
  }
}
