/// `case [x] when a then b … [else c] end`.
package struct CaseExpression: Sendable {
  package struct Branch: Sendable {
    package var condition: Expression
    package var value: Expression

    package init(condition: Expression, value: Expression) {
      self.condition = condition
      self.value = value
    }
  }

  /// The value that each condition is compared with; nil in `case when`.
  package var subject: Expression?
  package var branches: [Branch]
  package var otherwise: Expression?

  /// All subexpressions, in their order.
  package var expressions: [Expression] {
    [subject].compactMap { $0 } + branches.flatMap { [$0.condition, $0.value] } + [otherwise].compactMap { $0 }
  }

  package init(subject: Expression?, branches: [Branch], otherwise: Expression?) {
    self.subject = subject
    self.branches = branches
    self.otherwise = otherwise
  }
}

/// `over (partition by … order by … rows between … and …)`, `over w`, `over (w order by …)`.
package struct OverClause: Sendable {
  /// A window of the clause `window`, which this one begins with.
  package var base: Identifier?
  package var partition: [Expression]
  package var order: [OrderItem]
  package var frame: WindowFrame?

  package init(base: Identifier? = nil, partition: [Expression], order: [OrderItem], frame: WindowFrame?) {
    self.base = base
    self.partition = partition
    self.order = order
    self.frame = frame
  }
}

/// `w as (partition by …)` behind `window`.
package struct NamedWindow: Sendable {
  package var name: Identifier
  package var clause: OverClause
}

package struct WindowFrame: Sendable {
  package enum Unit: Sendable, Hashable {
    case rows
    case range
  }

  package enum Bound: Sendable {
    case unboundedPreceding
    case preceding(Expression)
    case currentRow
    case following(Expression)
    case unboundedFollowing
  }

  package var unit: Unit
  package var start: Bound
  /// The current row in the short form `rows n preceding`.
  package var end: Bound

  package init(unit: Unit, start: Bound, end: Bound) {
    self.unit = unit
    self.start = start
    self.end = end
  }
}
