import WeirHost
import WeirTables

// Calls of built-in functions.
extension StepCompiler {
  /// A built-in that is an operator, has a scalar form, or is `between` or `iif`.
  mutating func call(_ node: CallNode) throws(Unsupported) -> TypedRegister {
    let arguments: [Node] = node.parts.arguments
    guard let function = node.function as? BuiltinFunction else { throw Unsupported() }
    if let operation = function.operation, arguments.count == 2 {
      return try call(session.configured(operation), try value(arguments[0]), try value(arguments[1]))
    }
    if function.scalarForm != nil { return try call(function, onScalars: try values(arguments[...])) }
    if function === session.catalog.function("between"), arguments.count == 2, let ends = arguments[1] as? PairNode {
      return try isBetween(arguments[0], ends)
    }
    guard function === session.catalog.function("iif"), arguments.count == 3 else { throw Unsupported() }
    let start: Int = drawCount
    let (then, otherwise) = (try value(arguments[1]), try value(arguments[2]))
    let middle: Int = drawCount
    let result: TypedRegister = try choose(if: arguments[0]) { $1 ? then : otherwise }
    // The nodes evaluate the condition first.
    guard start == middle || middle == drawCount else { throw Unsupported() }
    return result
  }

  /// A call of a `ScalarFunction`. The common ones have instructions of their own.
  mutating func call(
    _ node: UnaryCallNode, on argument: TypedRegister, giving tag: UInt64
  ) throws(Unsupported) -> TypedRegister {
    let function: Function = node.parts.function
    let isInteger: Bool = argument.sample.isInteger
    let isNumber: Bool = isInteger || argument.tag == Cell.doubleTag
    switch function === session.catalog.function(function.name) ? function.name : "" {
    case "abs" where isNumber:
      return try produce(isInteger ? .absoluteInteger : .absoluteDouble, tag, argument, subject: node)
    case "sqrt" where isNumber: return try produce(.squareRoot, tag, try converted(argument, to: tag), subject: node)
    case "size": return try produce(.size, tag, argument)
    case "double" where isNumber, "long" where isInteger: return try converted(argument, to: tag)
    case "isNull" where isNumber, "isValid" where isNumber:
      let result: TypedRegister = try temporary(tag)
      emit(.isNull, result: result, argument, flag: function.name == "isNull", tag: tag)
      return result
    default: return try produce(.function, tag, argument, subject: node)
    }
  }

  /// `x between a:b`, without the pair. Its ends must have one type, so that the pair would convert neither.
  private mutating func isBetween(_ operand: Node, _ ends: PairNode) throws(Unsupported) -> TypedRegister {
    guard let first = ends.first, let second = ends.second else { throw Unsupported() }
    let (number, low, high) = (try value(operand), try value(first), try value(second))
    guard low.tag == high.tag, low.sample.isCounted || low.sample.isFloating else { throw Unsupported() }
    let isAbove: TypedRegister = try call(session.configured(.greaterOrEqual), number, low)
    return try call(.and, isAbove, try call(session.configured(.lessOrEqual), number, high))
  }

  /// `rand(x, 1)[0]` and its kin, without the vector; nil for other elements.
  mutating func singleDraw(_ node: ElementNode) throws(Unsupported) -> TypedRegister? {
    guard let (function, arguments) = (node.target.node as? CallNode)?.parts,
      (function as? BuiltinFunction)?.declaration.scalarForm?.draws == true,
      arguments.count == function.parameters.list.count, Self.isInteger(arguments.last, 1),
      Self.isInteger(node.index.node, 0)
    else { return nil }
    return try call(function, onScalars: try values(arguments.dropLast()), lacksCount: true)
  }

  private static func isInteger(_ node: Node?, _ value: Int64) -> Bool {
    guard let words = (node as? ConstantNode)?.value.raw else { return false }
    return words.isInteger && words.integer == value
  }

  private mutating func values(_ nodes: ArraySlice<Node>) throws(Unsupported) -> [TypedRegister] {
    var registers: [TypedRegister] = []
    for node in nodes {
      if let list = try constantList(node) { registers.append(list) } else { registers.append(try value(node)) }
    }
    return registers
  }

  /// A literal such as `["A", "B"]`, which the program keeps; nil for other nodes.
  private mutating func constantList(_ node: Node) throws(Unsupported) -> TypedRegister? {
    guard let elements = (node as? VectorNode)?.elements else { return nil }
    let members: AnyVector = AnyVector(capacity: elements.count)
    for element in elements {
      guard let member = element as? ConstantNode, member.value.isScalar else { throw Unsupported() }
      members.push(member.value.copy())
    }
    // The nodes report an error.
    guard let list = try? ResultAssembly.collapsed(members) else { throw Unsupported() }
    code.inlined.append(list)
    return constant(RawCell(unretained: list))
  }

  /// Calls the `ScalarForm` of a built-in.
  /// - Parameter lacksCount: whether the call had one more argument, the number of draws.
  mutating func call(
    _ function: Function, onScalars arguments: [TypedRegister], lacksCount: Bool = false
  ) throws(Unsupported) -> TypedRegister {
    guard let builtin = function as? BuiltinFunction, let form = builtin.declaration.scalarForm,
      lacksCount || (builtin.parameters.required...(builtin.parameters.most ?? .max)).contains(arguments.count)
    else { throw Unsupported() }
    let site: ScalarCallSite = ScalarCallSite(
      function: .passUnretained(builtin), form: .passUnretained(form), arguments: program.allocate(arguments.count),
      count: arguments.count, state: state)
    let tag: UInt64 = try resultTag(at: site, arguments)
    guesses.append(tag)
    if form.draws {
      // A `TypedFunction` has no second version, which would restore the generator.
      guard self.function == nil else { throw Unsupported() }
      drawCount += 1
    }
    for (index, argument) in arguments.enumerated() {
      (site.arguments + index).initialize(to: argument.kind == .constant ? argument.words.pointee : argument.sample)
      guard argument.kind != .constant else { continue }
      let target: TypedRegister = TypedRegister(words: site.arguments + index, tag: argument.tag, kind: .value)
      emit(.move, result: target, argument, tag: argument.tag)
    }
    let address: UnsafeMutablePointer<ScalarCallSite> = program.allocate(1)
    address.initialize(to: site)
    let result: TypedRegister = try temporary(tag)
    emit(.scalarForm, result: result, tag: tag, failure: Self.retry)
    code.drafts[code.drafts.count - 1].instruction.subject = UnsafeMutableRawPointer(address)
    return result
  }

  /// The declared type of the result, or else the type that the form returns for sample values.
  private func resultTag(at site: ScalarCallSite, _ arguments: [TypedRegister]) throws(Unsupported) -> UInt64 {
    if let type = site.form.takeUnretainedValue().resultType {
      guard arguments.allSatisfy(\.sample.isPlain) else { throw Unsupported() }
      return UInt64(type.rawValue)
    }
    let random: SeededRandom = session.random
    defer { session.random = random }
    // The present values of variables are the better guess, but the form may decline just these.
    for usesVariables in [true, false] {
      for (index, argument) in arguments.enumerated() {
        let hasValue: Bool = argument.kind == .constant || usesVariables && argument.kind == .variable
        (site.arguments + index).initialize(to: hasValue ? argument.words.pointee : argument.sample)
      }
      if let result = site.result() { return result.tag }
    }
    throw Unsupported()
  }

  /// Makes a step that draws random numbers repeatable: it saves the generator, and its next version restores it.
  mutating func keepRandomNumbers(_ opcode: TypedInstruction.Opcode) {
    var instruction: TypedInstruction = TypedInstruction(opcode)
    instruction.subject = UnsafeMutableRawPointer(program.savedRandom)
    code.checks.insert(StepCode.Draft(instruction: instruction, left: stateRegister), at: 0)
  }
}
