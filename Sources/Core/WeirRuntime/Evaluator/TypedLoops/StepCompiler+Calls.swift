import WeirSyntax
import WeirTables

// Calls of functions without side effects are compiled in line. Their variables become registers, and an error in them
// is found by the nodes, which run the step again.
extension StepCompiler {
  /// The call of the function that a variable holds at present.
  mutating func inline(_ call: DynamicCallNode) throws(Unsupported) -> TypedRegister {
    let callee = try value(call.callee.node)
    // The nodes report arguments that do not fit.
    guard callee.sample.kindByte == HeapKind.function.byte,
      let bound = try? call.boundCall(callee.sample.unsafeObject(as: Function.self)) as? ScriptCallNode
    else { throw Unsupported() }
    guesses.append(UInt64(UInt(bitPattern: ObjectIdentifier(bound.function.code))))
    emit(.checkCode, callee, subject: bound.function.code, failure: Self.retry)
    return try inline(bound, closure: callee)
  }

  /// - Parameter closure: the register of the function, when it may be another closure of the same code next time.
  mutating func inline(_ call: ScriptCallNode, closure: TypedRegister? = nil) throws(Unsupported) -> TypedRegister {
    let (function, arguments) = (call.function, call.argumentNodes)
    if let own = self.function, own.code === function.code { return try recurse(arguments, own) }
    guard let body = function.code.bodyWithoutSQLRules, !function.changesArguments,
      arguments.count <= function.parameters.list.count
    else { throw Unsupported() }
    var inner: [Int: TypedRegister] = [:]
    for index in function.parameters.list.indices {
      var argument = index < arguments.count ? arguments[index] : nil
      if (argument as? ConstantNode)?.value.isMissing ?? (argument == nil) {
        argument = index < function.code.defaults.count ? function.code.defaults[index] : nil
      }
      guard let argument else { throw Unsupported() }
      inner[index + 1] = try value(argument)
    }
    for (index, slot) in function.code.captureSlots.enumerated() {
      guard let closure, let captured = function.captures?.withCell(index, { $0.raw }),
        captured.kindByte != HeapKind.table.byte
      else { throw Unsupported() }
      guesses.append(captured.tag)
      let register = try produce(.capture, captured.tag, closure, constant(.long(Int64(index))))
      // The compiler looks at the objects in registers.
      register.words.pointee = captured
      inner[slot] = register
    }
    code.inlined += [function.code, body]
    let outer = locals
    locals = inner
    defer { locals = outer }
    if let result = function.code.resultReference { return try value(result.takeUnretainedValue()) }
    var merge = Merge(end: makeLabel())
    try inline([body], &merge)
    return try finish(merge)
  }

  /// Emits statements up to a `return`. The statements after an `if` are emitted in each of its branches.
  /// - Parameter statements: in reverse order.
  mutating func inline(_ statements: [Action], _ merge: inout Merge) throws(Unsupported) {
    var rest = statements
    while let statement = rest.popLast() {
      try spendFuel()
      switch statement {
      case let block as BlockAction: rest += block.members.reversed()
      case let action as AssignAction: try define(action.place, as: try value(action.value.node))
      case let action as UpdateAction:
        try define(action.place, as: try call(action.operation, try read(action.place), try value(action.value.node)))
      case let choice as IfAction:
        try inline(if: choice.condition, rest + [choice.then], &merge)
        if let otherwise = choice.otherwise { rest.append(otherwise) }
      case let choice as BranchesAction:
        for branch in choice.branches { try inline(if: branch.condition, rest + [branch.body], &merge) }
        if let otherwise = choice.otherwise { rest.append(otherwise) }
      case let action as ReturnAction: return try give(try value(action.node), to: &merge)
      case is ThrowAction: return emit(.jump, target: Self.retry)
      default: throw Unsupported()
      }
    }
    throw Unsupported()
  }

  private mutating func inline(if condition: Node, _ statements: [Action], _ merge: inout Merge) throws(Unsupported) {
    let (skip, before) = (makeLabel(), locals)
    try branch(to: skip, if: condition, is: false)
    try inline(statements, &merge)
    bind(skip)
    locals = before
  }

  private mutating func define(_ place: Place, as value: TypedRegister) throws(Unsupported) {
    guard case .local(let slot) = place.kind, value.sample.isPlain || value.kind == .text else { throw Unsupported() }
    locals?[slot] = value
  }
}
