/// A node of the syntax tree, whose expressions a closure can visit or replace.
///
///     func withoutCasts(_ part: Expression) -> Expression {
///       if case .cast(let operand, _) = part.kind { withoutCasts(operand) } else { part.mapChildren(withoutCasts) }
///     }
///     let plain: SelectStatement = query.mapChildren(withoutCasts)
///
/// The children of a node are the nearest expressions within it, so those of a subquery are those of all its clauses.
/// The closures get only values of the node's own scope. They get neither the `t` of `t.*`, nor the parts of a function
/// with statements, which has its own variables. A `TreeWalker` reaches those too.
package protocol SyntaxNode {
  mutating func mapChildren(with walker: inout some TreeWalker) throws
  /// Passes the node itself to the walker.
  mutating func accept(_ walker: inout some TreeWalker) throws
}

extension SyntaxNode {
  /// Returns the node with each child replaced.
  package func mapChildren<Failure>(_ transform: (Expression) throws(Failure) -> Expression) throws(Failure) -> Self {
    try walked(.children, rewrites: true) { (child: inout Expression) throws(Failure) -> Bool in
      child = try transform(child)
      return false
    }
  }

  package var children: [Expression] {
    var found: [Expression] = []
    _ = walked(.children, rewrites: false) { (child: inout Expression) -> Bool in
      found.append(child)
      return false
    }
    return found
  }

  /// Visits each expression before its children, beginning with the node itself if it is one. Nothing is rebuilt.
  /// - Parameter visit: returns whether to visit the children too.
  package func forEachPart<Failure>(_ visit: (Expression) throws(Failure) -> Bool) throws(Failure) {
    _ = try walked(.whole, rewrites: false) { (part: inout Expression) throws(Failure) -> Bool in try visit(part) }
  }

  /// Whether `forEachPart` reaches an expression that satisfies the predicate.
  package func hasPart(where predicate: (Expression) -> Bool) -> Bool {
    var isFound: Bool = false
    _ = walked(.whole, rewrites: false) { (part: inout Expression) -> Bool in
      isFound = isFound || predicate(part)
      return !isFound
    }
    return isFound
  }

  @inline(never)
  private func walked<Failure>(
    _ start: ClosureWalker.Start, rewrites: Bool, _ step: (inout Expression) throws(Failure) -> Bool
  ) throws(Failure) -> Self {
    var node: Self = self
    // The error goes around the walk. As an untyped error, a generic `any Error` gets a second box, which breaks casts.
    var failure: Failure?
    do {
      try node.run(start, rewrites: rewrites) { (part: inout Expression) throws -> Bool in
        do throws(Failure) { return try step(&part) } catch { failure = error }
        throw ClosureWalker.Stop()
      }
    } catch {
      guard let failure else { preconditionFailure("the walk has no errors of its own") }
      throw failure
    }
    return node
  }

  private mutating func run(
    _ start: ClosureWalker.Start, rewrites: Bool, _ step: (inout Expression) throws -> Bool
  )
    throws
  {
    try withoutActuallyEscaping(step) { step in
      var walker: ClosureWalker = ClosureWalker(rewrites: rewrites, step: step)
      if start == .whole { try accept(&walker) } else { try mapChildren(with: &walker) }
    }
  }
}

/// A pass that gets only the values of a node's own scope, as the closures of `SyntaxNode` do.
package protocol ScopedWalker: TreeWalker {}

extension ScopedWalker {
  package mutating func walk(qualifier: inout Expression) throws {}

  package mutating func walk(_ function: inout FunctionDefinition) throws {
    if case .expression = function.body { try mapChildren(of: &function) }
  }
}

private struct ClosureWalker: ScopedWalker {
  struct Stop: Error {}

  enum Start {
    case whole
    case children
  }

  let rewrites: Bool
  /// Returns whether to walk the children too.
  let step: (inout Expression) throws -> Bool

  mutating func walk(_ expression: inout Expression) throws {
    if try step(&expression) { try mapChildren(of: &expression) }
  }
}

extension Expression: SyntaxNode {
  package mutating func mapChildren(with walker: inout some TreeWalker) throws { try walker.mapChildren(of: &self) }
  package mutating func accept(_ walker: inout some TreeWalker) throws { try walker.walk(&self) }
}

extension SelectStatement: SyntaxNode {
  package mutating func mapChildren(with walker: inout some TreeWalker) throws { try walker.mapChildren(of: &self) }
  package mutating func accept(_ walker: inout some TreeWalker) throws { try walker.walk(&self) }
}

extension Statement: SyntaxNode {
  package mutating func mapChildren(with walker: inout some TreeWalker) throws { try walker.mapChildren(of: &self) }
  package mutating func accept(_ walker: inout some TreeWalker) throws { try walker.walk(&self) }
}

extension Metacode: SyntaxNode {
  package mutating func mapChildren(with walker: inout some TreeWalker) throws { try walker.mapChildren(of: &self) }
  package mutating func accept(_ walker: inout some TreeWalker) throws { try walker.mapChildren(of: &self) }
}

extension TableSource: SyntaxNode {
  package mutating func mapChildren(with walker: inout some TreeWalker) throws { try walker.mapChildren(of: &self) }
  package mutating func accept(_ walker: inout some TreeWalker) throws { try walker.mapChildren(of: &self) }
}
