/// A pass over the syntax tree. `mapChildren(of:)` calls a `walk` method for each child of a node, and the method calls
/// `mapChildren(of:)` again to go deeper. By default, each method does only that.
///
///     struct QueryCounter: TreeWalker {
///       var count: Int = 0
///       mutating func walk(_ query: inout SelectStatement) throws {
///         count += 1
///         try mapChildren(of: &query)
///       }
///     }
///
/// A pass that looks only at expressions is shorter with the closures of `SyntaxNode`.
package protocol TreeWalker {
  /// Whether the pass changes nodes. If not, which is the default, the walk rebuilds no node and copies no array.
  var rewrites: Bool { get }

  mutating func walk(_ expression: inout Expression) throws
  /// Walks the function of a call or of a partial application.
  mutating func walk(callee: inout Expression) throws
  /// Walks the `t` of `t.*`.
  mutating func walk(qualifier: inout Expression) throws
  /// Walks the column or tag before the `=` of `set`.
  mutating func walk(assigned: inout Expression) throws
  mutating func walk(_ query: inout SelectStatement) throws
  /// Walks the items or the keys of a query. A rewriter may change their number.
  mutating func walk(_ items: inout [SelectItem]) throws
  mutating func walk(_ grouping: inout GroupingClause) throws
  mutating func walk(_ statement: inout Statement) throws
  /// Walks the body of a function, a branch or a loop.
  mutating func walk(_ block: inout [Statement]) throws
  mutating func walk(_ function: inout FunctionDefinition) throws
}

extension TreeWalker {
  package var rewrites: Bool { false }

  package mutating func walk(_ expression: inout Expression) throws { try mapChildren(of: &expression) }
  package mutating func walk(callee: inout Expression) throws { try walk(&callee) }
  package mutating func walk(qualifier: inout Expression) throws { try walk(&qualifier) }
  package mutating func walk(assigned: inout Expression) throws { try walk(&assigned) }
  package mutating func walk(_ query: inout SelectStatement) throws { try mapChildren(of: &query) }
  package mutating func walk(_ items: inout [SelectItem]) throws { try mapChildren(of: &items) }
  package mutating func walk(_ grouping: inout GroupingClause) throws { try mapChildren(of: &grouping) }
  package mutating func walk(_ statement: inout Statement) throws { try mapChildren(of: &statement) }
  package mutating func walk(_ block: inout [Statement]) throws { try mapChildren(of: &block) }
  package mutating func walk(_ function: inout FunctionDefinition) throws { try mapChildren(of: &function) }

  /// Walks a node, for a pass that neither throws nor rewrites.
  package mutating func collect<Node: SyntaxNode>(from node: Node) {
    var copy: Node = node
    do { try copy.accept(&self) } catch { preconditionFailure("a collector must not throw") }
  }

  /// Walks copies of the elements, because a write access to the array would copy all of it.
  @inline(__always)
  mutating func walkEach<Element>(
    _ elements: inout [Element], _ body: (inout Self, inout Element) throws -> Void
  ) throws {
    var index: Int = 0
    while index < elements.count {
      var element: Element = elements[index]
      try body(&self, &element)
      if rewrites { elements[index] = element }
      index += 1
    }
  }

  @inline(never)
  mutating func walkAll(_ expression: inout Expression?) throws {
    guard var present = expression else { return }
    try walk(&present)
    expression = present
  }

  @inline(never)
  mutating func walkAll(_ expressions: inout [Expression]) throws { try walkEach(&expressions) { try $0.walk(&$1) } }

  @inline(never)
  mutating func walkAll(_ elements: inout [Expression?]) throws { try walkEach(&elements) { try $0.walkAll(&$1) } }

  @inline(never)
  mutating func walkAll(_ rows: inout [[Expression?]]) throws { try walkEach(&rows) { try $0.walkAll(&$1) } }

  @inline(never)
  mutating func walkAll(_ arguments: inout [Argument]) throws { try walkEach(&arguments) { try $0.walkAll(&$1.value) } }
}
