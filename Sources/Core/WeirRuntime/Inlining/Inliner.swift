import WeirSyntax
import WeirTables

/// Translates nodes into an `InlinedTerm`. It accepts only code without side effects, so the interpreter can repeat any
/// call. It reads nodes and not syntax, because their names are resolved as they were when the function was defined.
final class Inliner {
  let frame: Frame
  /// The functions whose bodies are being read.
  private var active: [ScriptFunction] = []
  /// The functions in the parameters and captured variables of the innermost one, by slot.
  private var functions: [Int: Function] = [:]
  /// The nodes and statements that may still be visited.
  private var fuel = 2_000
  /// The functions that the outermost expression calls.
  private(set) var names: [String] = []
  /// Whether several threads may evaluate the term.
  private(set) var isConcurrent = true

  /// - Parameter frame: has the variables of the outermost expression. Its columns become the variables of the term.
  init(_ frame: Frame) { self.frame = frame }

  private func obstacle(_ words: String, at span: SourceSpan) -> InliningObstacle {
    // Only a profile shows the text.
    guard frame.session.profile != nil else { return InliningObstacle(words) }
    return InliningObstacle("`\(frame.session.text(of: span).prefix { !$0.isNewline }.prefix(60))` \(words)")
  }

  private func spendFuel() throws {
    fuel -= 1
    guard fuel > 0, !NestingLimit.isNearStackEnd else { throw InliningObstacle("it is too long") }
  }

  // MARK: Expressions

  @inline(never)
  func term(_ node: Node) throws -> InlinedTerm {
    try spendFuel()
    if let value = try known(node) {
      guard value.cell.isInertData else { throw obstacle("is not a scalar, vector or matrix", at: node.span) }
      return .constant(value)
    }
    switch node {
    case let node as ColumnNode where active.isEmpty: return .variable(slot: node.index)
    case let node as LocalNode: return .variable(slot: node.slot)
    case let node as ScriptCallNode: return try call(node.function, node.argumentNodes)
    case let node as CallNode where node.function is PartialFunction:
      return try call(node.function, node.parts.arguments)
    case let node as DynamicCallNode:
      guard let function = try known(node.callee.node)?.cell.function else {
        throw obstacle("calls the function of a variable", at: node.span)
      }
      return try term(node.boundCall(function))
    default: return try operation(node)
    }
  }

  /// The value of a constant, of a variable outside of functions, or of a parameter that holds a function.
  private func known(_ node: Node) throws -> HeldValue? {
    if node is ConstantNode || node is EmbeddedNode || active.isEmpty && (node is LocalNode || node is GlobalNode) {
      return HeldValue(try node.eval(frame))
    }
    return (node as? LocalNode).flatMap { functions[$0.slot] }.map { HeldValue(.function($0)) }
  }

  private func operation(_ node: Node) throws -> InlinedTerm {
    guard let operation = try BatchOperation(node, frame) else {
      throw obstacle(node.isCall ? "may have side effects or call functions" : "has no batch form", at: node.span)
    }
    if !operation.isConcurrent { isConcurrent = false }
    let operands = try operation.operands.map(term)
    if let logical = node as? LogicalNode {
      return .logical(operation, operands[0], operands[1], decisive: active.isEmpty ? nil : !logical.isAnd)
    }
    guard node is ConditionalNode else { return .operation(operation, operands) }
    return .choice(operands[0], then: operands[1], otherwise: operands[2], operation)
  }

  // MARK: Calls

  @inline(never)
  func call(_ function: Function, _ arguments: [Node]) throws -> InlinedTerm {
    try spendFuel()
    if let partial = function as? PartialFunction, let all = partial.arguments(with: arguments) {
      return try call(partial.target, all)
    }
    if active.isEmpty { names.append(function.name) }
    guard let script = function as? ScriptFunction, let body = script.code.bodyWithoutSQLRules, !script.changesArguments
    else {
      throw InliningObstacle("it may change its arguments")
    }
    guard !active.contains(where: { $0.code === script.code }) else { throw InliningObstacle("it is recursive") }
    var variables = [InlinedTerm?](repeating: nil, count: script.code.frameSize)
    var passed: [Int: Function] = [:]
    for (slot, node) in try inputs(of: script, arguments) {
      passed[slot] = try known(node)?.cell.function
      if passed[slot] == nil { variables[slot] = try term(node) }
    }
    swap(&functions, &passed)
    active.append(script)
    defer {
      functions = passed
      active.removeLast()
    }
    return .call(variables: variables, body: try result(of: [body]))
  }

  /// The nodes that give the parameters and the captured variables their values.
  private func inputs(of function: ScriptFunction, _ arguments: [Node]) throws -> [(slot: Int, node: Node)] {
    let code = function.code
    var inputs: [(slot: Int, node: Node)] = []
    for index in 0..<max(arguments.count, code.requiredParameters) {
      let isGiven = index < arguments.count && (arguments[index] as? ConstantNode)?.value.isMissing != true
      guard index < code.requiredParameters,
        let node = isGiven ? arguments[index] : index < code.defaults.count ? code.defaults[index] : nil
      else { throw InliningObstacle("the arguments do not fit") }
      inputs.append((index + 1, node))
    }
    guard let captures = function.captures else { return inputs }
    for (index, slot) in code.captureSlots.enumerated() {
      inputs.append((slot, ConstantNode(captures.cell(at: index), span: code.definition.span)))
    }
    return inputs
  }

  // MARK: Statements

  /// The value that statements return. The statements after an `if` that may return are read for each of its branches.
  /// - Parameter actions: in reverse order.
  @inline(never)
  private func result(of actions: [Action]) throws -> InlinedTerm {
    var rest = actions
    var before: [InlinedStatement] = []
    while let action = rest.popLast() {
      try spendFuel()
      if let block = action as? BlockAction {
        rest += block.members.reversed()
      } else if !Self.mayLeave(action) {
        before += try statements(action)
      } else if let choice = Self.choice(action) {
        var then: InlinedTerm
        // An early return often handles a rare case. Its obstacle counts only when a call takes it.
        do { then = try result(of: rest + [choice.then]) } catch let obstacle as InliningObstacle {
          then = .exit(obstacle)
        }
        let otherwise = try result(of: rest + [choice.otherwise].compactMap { $0 })
        return .sequence(
          before,
          result: .choice(
            try term(choice.condition), then: then, otherwise: otherwise, nil))
      } else {
        guard let end = action as? ReturnAction else { return .exit(InliningObstacle("a call throws an error")) }
        return .sequence(before, result: try term(end.node))
      }
    }
    return .exit(InliningObstacle("a call returns nothing"))
  }

  @inline(never)
  private func statements(_ action: Action) throws -> [InlinedStatement] {
    try spendFuel()
    switch action {
    case let block as BlockAction: return try block.members.flatMap(statements)
    case let action as AssignAction: return [.assignment(slot: try slot(action.place), try term(action.value.node))]
    case let action as UpdateAction:
      let old = LocalNode(slot: try slot(action.place), name: action.place.name, span: action.span)
      let operand = try term(action.value.node)
      // The new node must not take the node of the operand, which it would make give chains.
      let update = KernelOperatorNode(action.operation, left: old, right: old, span: action.span)
      guard case .operation(let operation, let operands) = try operation(update) else { break }
      return [.assignment(slot: old.slot, .operation(operation, [operands[0], operand]))]
    case is ForAction, is DoWhileAction: throw InliningObstacle("it has a loop")
    case is any GuardingAction: throw InliningObstacle("it runs with its own privileges or rules")
    default:
      guard let choice = Self.choice(action) else { break }
      let otherwise = try choice.otherwise.map(statements) ?? []
      return [.branch(try term(choice.condition), then: try statements(choice.then), otherwise: otherwise)]
    }
    throw obstacle("is not `if`, `return` or an assignment to one variable", at: action.location)
  }

  private func slot(_ place: Place) throws -> Int {
    guard case .local(let slot) = place.kind, functions[slot] == nil else {
      throw InliningObstacle("it changes `\(place.name)`")
    }
    return slot
  }

  /// An `if` with at most two branches; nil for another statement.
  private static func choice(_ action: Action) -> IfAction? {
    guard let all = action as? BranchesAction, let first = all.branches.first else { return action as? IfAction }
    let others = Array(all.branches.dropFirst())
    let rest = others.isEmpty ? all.otherwise : BranchesAction(others, otherwise: all.otherwise, span: all.span)
    return IfAction(first.condition, then: first.body, otherwise: rest, span: all.span)
  }

  private static func mayLeave(_ action: Action) -> Bool {
    var open: [Action?] = [action]
    while let next = open.popLast() {
      switch next {
      case let block as BlockAction: open += block.members
      case let choice as IfAction: open += [choice.then, choice.otherwise]
      case let choice as BranchesAction: open += choice.branches.map(\.body) + [choice.otherwise]
      case is ReturnAction, is ThrowAction: return true
      default: break
      }
    }
    return false
  }
}
