import WeirTables

/// The variables of a batch of calls. It evaluates each term once for all of them, and a branch only for the calls that
/// take it.
final class BatchScope {
  let count: Int
  let frame: Frame
  /// Whether the one list is a block of a longer vector, so that only row-wise operations may run.
  let isBlock: Bool
  private var variables: [BatchValue?]
  /// In a branch: the enclosing scope, and its calls that take the branch. Variables are selected when they are read.
  private var outer: (scope: BatchScope, calls: [Int])?
  private var assignedSlots: [Int] = []

  init(_ variables: [BatchValue?], count: Int, _ frame: Frame, isBlock: Bool = false) {
    self.variables = variables
    self.count = count
    self.frame = frame
    self.isBlock = isBlock
  }

  func branch(_ calls: [Int]) -> BatchScope {
    guard calls.count < count else { return self }
    let scope = BatchScope(variables.map { _ in nil }, count: calls.count, frame)
    scope.outer = (self, calls)
    return scope
  }

  /// Nil when one of the calls has not set the variable.
  @inline(never)
  private func read(_ slot: Int) throws -> BatchValue? {
    if variables[slot] == nil, let outer { variables[slot] = try outer.scope.read(slot)?.selecting(outer.calls) }
    return variables[slot]
  }

  private func assign(_ value: BatchValue?, to slot: Int) {
    variables[slot] = value
    if outer != nil, !assignedSlots.contains(slot) { assignedSlots.append(slot) }
  }

  /// - Throws: any error when the interpreter has to run the calls.
  @inline(never)
  func value(_ term: InlinedTerm) throws -> BatchValue {
    try NestingLimit.checkStack()
    switch term {
    case .constant(let value): return .same(value)
    case .variable(let slot):
      guard let value = try read(slot) else { throw InliningObstacle("a variable is not set in all calls") }
      return value
    case .operation(let operation, let operands): return try operation.apply(operands.map(value), in: self)
    case .choice(let condition, let then, let otherwise, let operation):
      let truths = try value(condition)
      if let operation, truths.isVector {
        return try operation.apply([truths, value(then), value(otherwise)], in: self)
      }
      return try split(by: truths).join { try branch($1).value($0 ? then : otherwise) }
    case .logical(let operation, let left, let right, let decisive):
      return try logical(operation, value(left), right, decisive: decisive)
    case .sequence(let statements, let result):
      try run(statements)
      return try value(result)
    case .call(let variables, let body):
      return try BatchScope(variables.map { try $0.map(value) }, count: count, frame, isBlock: isBlock).value(body)
    case .exit(let obstacle): throw obstacle
    }
  }

  private func logical(
    _ operation: BatchOperation, _ left: BatchValue, _ right: InlinedTerm, decisive: Bool?
  ) throws -> BatchValue {
    if left.isVector { return try operation.apply([left, value(right)], in: self) }
    let obstacle = InliningObstacle("an operand of `and` or `or` is not a BOOL scalar")
    guard let decisive, left.scalarTag == Cell.boolTag else { throw obstacle }
    return try BatchSplit.make(left.column(count: count), taking: decisive).join { isDecided, calls in
      guard !isDecided else { return .same(HeldValue(.bool(decisive))) }
      let scope = branch(calls)
      let other = try scope.value(right)
      // A condition takes other types by other rules than the operator.
      guard other.scalarTag == Cell.boolTag || other.isVector else { throw obstacle }
      return try operation.apply([left.selecting(calls), other], in: scope)
    }
  }

  private func split(by condition: BatchValue) throws -> BatchSplit {
    if condition.scalarTag == Cell.boolTag { return .make(try condition.column(count: count)) }
    let truths = try (0..<count).map { call -> Int8 in
      let value = condition.cell(at: call)
      guard value.isScalar else { throw InliningObstacle("a condition is not a scalar") }
      return try Node.isTrue(value, at: .none) ? 1 : 0
    }
    return BatchSplit(truths, count: count, taking: 1)
  }

  @inline(never)
  private func run(_ statements: [InlinedStatement]) throws {
    for statement in statements {
      switch statement {
      case .assignment(let slot, let term): assign(try value(term), to: slot)
      case .branch(let condition, let then, let otherwise):
        let split = try split(by: value(condition))
        guard !split.taken.isEmpty, !split.rest.isEmpty else {
          try run(split.rest.isEmpty ? then : otherwise)
          continue
        }
        let (first, second) = (branch(split.taken), branch(split.rest))
        try first.run(then)
        try second.run(otherwise)
        for slot in first.assignedSlots + second.assignedSlots.filter({ !first.assignedSlots.contains($0) }) {
          assign(
            try first.read(slot).flatMap { own in try second.read(slot).map { try split.merge(own, $0) } }, to: slot)
        }
      }
    }
  }
}
