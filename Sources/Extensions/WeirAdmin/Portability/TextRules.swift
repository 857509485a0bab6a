import WeirRuntime
import WeirSyntax
import WeirTables

/// The rules that need only the text of a script.
struct TextRules {
  let lowerer: Lowerer

  // MARK: Functions

  func checkDeclarations(_ statements: [Statement]) throws {
    var open: [FunctionDefinition] = []
    for statement in statements {
      guard case .function(let definition) = statement.kind, let name = definition.name else { continue }
      let declared = open.first { $0.name?.text == name.text }
      if let declared, declared.parameters.count != definition.parameters.count {
        throw refusal("S06008", "`\(name.text)` was declared with other parameters", name.span)
      }
      open.removeAll { $0.name?.text == name.text }
      if case .none = definition.body { open.append(definition) }
    }
    if let name = open.first?.name { throw refusal("S06007", "`\(name.text)` is declared, and not defined", name.span) }
  }

  func check(_ definition: FunctionDefinition) throws {
    if let parameter = definition.parameters.first(where: { $0.isMutable && $0.defaultValue != nil }) {
      throw refusal("S06012", "a parameter with a default value cannot be `mutable`", parameter.name.span)
    }
    guard definition.annotations.contains(where: { $0.name.text == "jit" }), case .block(let body) = definition.body
    else { return }
    var returned: ElementType?
    for statement in body.flatMap(\.flattened) {
      for part in try parts(of: statement.expressions) { try checkCompiled(part) }
      guard case .returnValues(let values) = statement.kind else { continue }
      let type = values.count == 1 ? lowerer.literalType(of: values[0]) : nil
      if values.isEmpty || type == .void {
        throw refusal("S09009", "a `@jit` function returns a value", statement.span)
      }
      if let type, type != returned ?? type {
        throw refusal("S09008", "all results of a `@jit` function have one type", statement.span)
      }
      returned = returned ?? type
    }
  }

  private func checkCompiled(_ expression: Expression) throws {
    func differ(_ left: Expression, _ right: Expression, where applies: (ElementType) -> Bool) -> Bool {
      guard let first = lowerer.literalType(of: left), let second = lowerer.literalType(of: right) else { return false }
      return first != second && applies(first)
    }
    switch expression.kind {
    case .pair(let left?, let right?) where differ(left, right, where: { _ in true }):
      throw refusal("S09003", "both ends of a pair in a `@jit` function have one type", expression.span)
    case .binary(.range, let left, let right) where differ(left, right, where: \.isTemporal):
      throw refusal("S09004", "both ends of a range of times in a `@jit` function have one type", expression.span)
    case .binary(.cast, _, let type) where type.word.map({ ElementType(named: $0.uppercased()) == nil }) == true:
      throw refusal("S09007", "a `@jit` function casts only to a constant type", type.span)
    default: return
    }
  }

  // MARK: Expressions

  func check(_ expression: Expression) throws {
    if case .select(let query) = expression.kind { try checkConstants(of: query) }
    switch expression.kind {
    case .arrayType(let element):
      if ["STRING", "SYMBOL"].contains(element.word) { throw Self.stringArrays(expression.span) }
      try checkScale(element)
    case .binary(.cast, _, let type): try checkScale(type)
    case .call(_, let arguments), .methodCall(_, _, let arguments):
      let late = arguments.drop { $0.keyword == nil }.first { $0.keyword == nil && $0.value != nil }
      if let value = late?.value {
        throw refusal("S06001", "an argument after one with a name needs a name too", value.span)
      }
      if let call = call(expression) { try checkArguments(of: call) }
    default: return
    }
  }

  private func checkArguments(of call: KnownCall) throws {
    guard call.function is BuiltinFunction else { return }
    if ["array", "bigarray"].contains(call.name), let type = call.arguments.first { try checkScale(type) }
    guard call.name == "table" || call.name.hasSuffix("Table") else { return }
    for argument in call.arguments {
      guard case .vector(let types) = argument.kind else { continue }
      for case let type? in types { try checkScale(type) }
    }
  }

  private func checkScale(_ type: Expression) throws {
    guard let word = type.word, ["DECIMAL32", "DECIMAL64", "DECIMAL128"].contains(word) else { return }
    throw refusal("S05008", "a DECIMAL type needs its scale, as in `\(word)(2)`", type.span)
  }

  static func stringArrays(_ span: SourceSpan = .none) -> ScriptError {
    refusal("S02024", "an array vector holds no strings and symbols", span)
  }

  // MARK: Parts of expressions

  func call(_ expression: Expression) -> KnownCall? {
    lowerer.knownCall(expression).map {
      KnownCall(
        name: $0.name, function: $0.function, arguments: $0.arguments.compactMap(\.value), span: expression.span)
    }
  }

  func calls(in expressions: [Expression]) throws -> [KnownCall] { try parts(of: expressions).compactMap(call) }

  /// The expressions and all their parts, without the insides of subqueries, metacode and lambdas. The call before
  /// `over` is left out, because it is no aggregate there.
  func parts(of expressions: [Expression]) throws -> [Expression] {
    var found: [Expression] = []
    func visit(_ part: Expression) throws -> Bool {
      found.append(part)
      switch part.kind {
      case .select, .exists, .quantified, .metacode, .lambda: return false
      case .over(let function, let clause):
        found += try parts(of: (call(function)?.arguments ?? []) + clause.partition + clause.order.map(\.expression))
        return false
      default: return true
      }
    }
    for expression in expressions { try expression.forEachPart(visit) }
    return found
  }
}

/// A call of a function by its name.
struct KnownCall {
  let name: String
  /// Nil for a name that only queries know, or that is unknown.
  let function: Function?
  let arguments: [Expression]
  let span: SourceSpan

  var builtin: Builtin? { (function as? BuiltinFunction)?.declaration }
  var isRowwise: Bool { builtin?.rowArguments(of: arguments.count) != nil }
  /// Whether it gives one value for all rows.
  var isAggregate: Bool { function?.isAggregate == true && !isRowwise && !isList }
  /// Whether it gives a vector for a group.
  var isList: Bool { builtin != nil && ["toArray", "distinct"].contains(name) }
  var isRowFunction: Bool { builtin != nil && name.hasPrefix("row") && name != "rowNo" && name != "rows" }
  var isFill: Bool { builtin != nil && ["ffill", "bfill", "lfill"].contains(name) }

  var isOrderSensitive: Bool {
    guard let builtin, !isRowwise else { return false }
    return builtin.running != nil || isFill || name.hasPrefix("cum") || Self.orderSensitive.contains(name)
  }

  private static let orderSensitive: Set = [
    "prev", "next", "move", "deltas", "ratios", "percentChange", "isDuplicated", "rank", "denseRank", "rowNo",
    "segment",
    "moving", "tmoving", "eachPre", "eachPost",
  ]
}

extension Expression {
  /// The text of a name without a module.
  var word: String? {
    guard case .name(let name) = kind, name.modulePath.isEmpty else { return nil }
    return name.text
  }
}

extension Statement {
  /// The statement, and those inside its branches and loops.
  fileprivate var flattened: [Statement] {
    switch kind {
    case .block(let body), .forIn(_, _, let body), .doWhile(let body, _): [self] + body.flatMap(\.flattened)
    case .ifElse(let branches, let otherwise):
      [self] + (branches.flatMap(\.body) + (otherwise ?? [])).flatMap(\.flattened)
    default: [self]
    }
  }

  fileprivate var expressions: [Expression] {
    switch kind {
    case .expression(let value), .forIn(_, let value, _), .doWhile(_, let value): [value]
    case .assignment(let assignment): [assignment.value]
    case .ifElse(let branches, _): branches.map(\.condition)
    case .returnValues(let values): values
    default: []
    }
  }
}
