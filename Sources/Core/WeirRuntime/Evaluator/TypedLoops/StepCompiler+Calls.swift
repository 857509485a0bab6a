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
    return try inline(function, try parameters(of: function, given: [], arguments), closure: closure)
  }

  /// The call of a method that assigns no attribute.
  mutating func inline(_ call: MethodCallNode) throws(Unsupported) -> TypedRegister {
    let (method, variables) = try method(of: call)
    return try inline(method, variables, closure: nil)
  }

  /// The call of a method as a whole step.
  mutating func inline(statement call: MethodCallNode) throws(Unsupported) {
    let (method, variables) = try method(of: call)
    guard let body = method.code.bodyWithoutSQLRules, method.code.captureSlots.isEmpty else { throw Unsupported() }
    code.inlined += [method.code, body]
    locals = variables
    var merge: Merge = Merge(end: makeLabel(), isStatement: true)
    try inline([body], &merge)
    bind(merge.end)
    locals = nil
  }

  /// The method that the class of the present receiver has, and the values of its parameters.
  private mutating func method(
    of call: MethodCallNode
  ) throws(Unsupported) -> (method: ScriptFunction, variables: [Int: TypedRegister]) {
    let receiver: TypedRegister = try value(call.target)
    // The nodes report arguments that do not fit.
    guard let method = try checkedClass(of: receiver).methods[call.name], method.code !== function?.code,
      let bound = try? MethodInvocation(method, call.arguments, session, span: call.span)
    else { throw Unsupported() }
    code.inlined.append(bound)
    return (method, try parameters(of: method, given: [receiver], bound.argumentNodes))
  }

  /// The values of the parameters of a call, by their slots.
  /// - Parameter given: the values of the implicit ones.
  private mutating func parameters(
    of function: ScriptFunction, given: [TypedRegister], _ arguments: [Node]
  ) throws(Unsupported) -> [Int: TypedRegister] {
    let list: [FunctionParameter] = function.parameters.list
    guard !list.dropFirst(given.count).contains(where: \.isMutable), given.count + arguments.count <= list.count else {
      throw Unsupported()
    }
    var variables: [Int: TypedRegister] = [:]
    for index in given.indices { variables[index + 1] = given[index] }
    for index in given.count..<list.count {
      var argument = index - given.count < arguments.count ? arguments[index - given.count] : nil
      if (argument as? ConstantNode)?.value.isMissing ?? (argument == nil) {
        argument = index < function.code.defaults.count ? function.code.defaults[index] : nil
      }
      guard let argument else { throw Unsupported() }
      variables[index + 1] = try value(argument)
    }
    return variables
  }

  private mutating func inline(
    _ function: ScriptFunction, _ parameters: [Int: TypedRegister], closure: TypedRegister?
  ) throws(Unsupported) -> TypedRegister {
    guard let body = function.code.bodyWithoutSQLRules else { throw Unsupported() }
    var inner: [Int: TypedRegister] = parameters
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
      case let action as AssignAction: try define(action.place, as: try value(action.value.node), merge)
      case let action as UpdateAction:
        let (old, operand): (TypedRegister, TypedRegister) = (try read(action.place), try value(action.value.node))
        try define(action.place, as: try call(action.operation, old, operand), merge)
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
    guard merge.isStatement else { throw Unsupported() }
    endStatement(merge)
  }

  /// Ends a branch of a method whose value is not used. No check follows, so its assignments can take effect.
  mutating func endStatement(_ merge: Merge) {
    emit(attributeStores)
    emit(.jump, target: merge.end)
  }

  private mutating func inline(if condition: Node, _ statements: [Action], _ merge: inout Merge) throws(Unsupported) {
    let (skip, before, stores) = (makeLabel(), locals, attributeStores)
    try branch(to: skip, if: condition, is: false)
    try inline(statements, &merge)
    bind(skip)
    locals = before
    attributeStores = stores
  }

  private mutating func define(_ place: Place, as value: TypedRegister, _ merge: Merge) throws(Unsupported) {
    switch place.kind {
    // Code in line changes no container, so it needs no copy of one.
    case .local(let slot): locals?[slot] = value
    case .field(let field) where merge.isStatement: attributeStores.append(try attributeStore(of: value, in: field))
    default: throw Unsupported()
    }
  }
}
