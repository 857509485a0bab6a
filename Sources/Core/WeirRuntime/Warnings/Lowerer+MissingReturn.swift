import WeirSyntax
import WeirTables

/// How much suggests that `return` was forgotten, at the end of a function or at a use of its result. Procedures are
/// also assigned and passed to `each`, so a hint needs a sum of at least 2.
enum ReturnEvidence {
  /// The function ends with a statement that has an effect; or it is a closure, or is passed on.
  static var weak: Int { 0 }
  /// The function ends with an assignment or a query; or its result is assigned or is an argument.
  static var medium: Int { 1 }
  /// The function ends with a value that it drops; or an operator, a condition or a query uses its result.
  static var strong: Int { 2 }
}

extension Lowerer {
  /// Checks the operands of a binary operator, and prepares them for `MissingKey`.
  func checkOperands(of operation: BinaryOperator, _ left: Node, _ right: Node) {
    checkReturn(left, use: ReturnEvidence.strong)
    checkReturn(right, use: ReturnEvidence.strong)
    switch operation {
    case .less, .lessOrEqual, .greater, .greaterOrEqual, .add, .subtract, .multiply, .divide, .ratio:
      for operand in [left, right] {
        (operand as? ElementNode)?.noteOperator()
        (operand as? MemberNode)?.isOperand = true
      }
    default: return
    }
  }

  /// Checks the arguments of a call, and the function that a higher-order built-in gets.
  func checkReturns(in arguments: [Node?], of callee: Function) {
    // These functions ask whether there is a result.
    if ["type", "typestr", "isVoid"].contains(callee.name) { return }
    for argument in arguments { checkReturn(argument, use: ReturnEvidence.medium) }
    guard callee is BuiltinFunction, callee.parameters.list.first?.name == "func",
      let node = arguments.first as? ConstantNode, let function = node.value.function as? ScriptFunction
    else { return }
    checkReturn(of: function.definition, use: ReturnEvidence.weak, at: node.span)
  }

  /// Gives a hint when a node calls a function that seems to lack its `return`.
  func checkReturn(_ node: Node?, use: Int) {
    if let call = node as? ScriptCallNode { checkReturn(of: call.function.definition, use: use, at: call.span) }
  }

  func checkReturn(of function: FunctionDefinition, use: Int, at span: SourceSpan) {
    guard givesHints, !isProbing, span != .none, case .block(let body) = function.body,
      let end = ending(of: body, function), end.evidence + use >= ReturnEvidence.strong,
      let source = session.sources[end.span], !session.silences(.missingReturn, at: span),
      session.failsOnWarnings || session.givenWarnings.settle(.init(warning: .missingReturn, span: end.span))
    else { return }
    let line = source.position(of: end.span.start).line
    let subject = function.name.map { "`\($0.text)`" } ?? "this function"
    hint(
      .missingReturn,
      at: span, "\(subject) ends without `return`, so its result is null",
      advice: "add `return` at " + (end.span.file == span.file ? "line \(line)" : "\(source.name):\(line)"))
  }

  /// The most suspicious statement with which a block can end; nil when each ending seems to be meant.
  private func ending(of block: [Statement], _ function: FunctionDefinition) -> (span: SourceSpan, evidence: Int)? {
    guard let last = block.last else { return nil }
    // A function that returns a value elsewhere may give null on purpose, as a search does that finds nothing.
    var neverReturns: Bool {
      if case .block(let body) = function.body { !Self.returnsValue(body) } else { false }
    }
    switch last.kind {
    case .returnValues, .throwValue: return nil
    case .expression(let expression):
      if case .select = expression.kind { return (last.span, ReturnEvidence.medium) }
      if hasNoEffect(expression) { return (last.span, ReturnEvidence.strong) }
    case .assignment(let assignment):
      if let name = assignment.targets.first?.plainName,
        !function.parameters.contains(where: { $0.isMutable && $0.name.text == name })
      {
        return (last.span, ReturnEvidence.medium)
      }
    case .forIn, .doWhile: if !neverReturns { return nil }
    default: break
    }
    let inner = last.blocks.compactMap { ending(of: $0, function) }.max { $0.evidence < $1.evidence }
    return inner ?? (neverReturns ? (last.span, ReturnEvidence.weak) : nil)
  }

  private static func returnsValue(_ block: [Statement]) -> Bool {
    block.contains { statement in
      if case .returnValues(let values) = statement.kind { return !values.isEmpty }
      return statement.blocks.contains(where: returnsValue)
    }
  }

  /// Whether an expression only computes a value.
  func hasNoEffect(_ expression: Expression) -> Bool {
    switch expression.kind {
    case .constant, .constants, .name, .vector, .tuple, .dictionary, .unary, .binary, .comparisons, .conditional,
      .index, .member:
      return true
    default:
      guard let call = PlainCall(expression), let builtin = session.catalog.function(call.name)?.declaration else {
        return false
      }
      // A higher-order function has the effects of the function that it gets.
      return !call.name.hasSuffix("!") && session.catalog.function(call.name)?.parameters.list.first?.name != "func"
        && (builtin.goesRowByRow || builtin.isAggregate || builtin.running != nil || call.name == "table")
    }
  }
}

extension Statement {
  /// The blocks directly within a statement, without the bodies of functions.
  fileprivate var blocks: [[Statement]] {
    switch kind {
    case .block(let body), .forIn(_, _, let body), .doWhile(let body, _), .timer(_, let body),
      .transaction(let body, _):
      [body]
    case .ifElse(let branches, let otherwise): branches.map(\.body) + [otherwise ?? []]
    case .tryCatch(let body, _, let handler): [body, handler]
    default: []
    }
  }
}
