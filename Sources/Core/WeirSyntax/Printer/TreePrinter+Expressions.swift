import CKernels

extension TreePrinter {
  /// An expression without parentheses around it. Near the end of the stack it is `…`, which does not parse.
  func plainText(_ expression: Expression) -> String {
    guard weir_frame_address() >= weir_stack_lowest_address() + min(128 << 10, UInt(weir_stack_size()) / 16) else {
      return "…"
    }
    return switch expression.kind {
    case .constant(let constant): text(constant)
    case .constants(let constants) where isExact: row(constants)
    case .constants(let constants): "[" + constants.map(text).joined(separator: ",") + "]"
    case .name(let name): text(name)
    case .quotedColumn(let column): "_\(quoted(column))"
    case .macroColumn(let name, let isList): (isList ? "_$$" : "_$") + name
    case .vector(let elements): "[" + list(elements, separator: ",") + "]"
    case .named(let element, let name): "\(text(element)) as \(word(name))"
    case .tuple(let elements): "(" + list(elements, separator: ", ") + ")"
    case .dictionary(let entries): "{" + entries.map(text).joined(separator: ", ") + "}"
    case .defaultValue: "DFLT"
    case .operatorFunction(let operation): operation.spelling
    case .embedded(let value): embedded(value)
    case .inlineTable(let table): text(table)
    case .star: "*"
    case .columnRange(let first, let last): "\(first)...\(last)"
    default: operationText(expression)
    }
  }

  private func operationText(_ expression: Expression) -> String {
    switch expression.kind {
    case .unary(.negate, let operand): "-" + text(operand, above: .unary)
    case .unary(.not, let operand): "! " + text(operand, above: .unary)
    case .binary(let operation, let left, let right): binary(operation, left, right)
    case .comparisons(let first, let links): chain(first, links)
    case .pair(let low, let high): pair(low, high)
    case .conditional(let condition, let then, let otherwise):
      "\(text(condition, above: .or)) ? \(text(then, above: .or)) : \(text(otherwise, above: .or))"
    case .infix(let left, let function, let right): infix(left, function, right)
    case .prefix(let function, let operand) where isExact: "\(functionText(function))(\(text(operand)))"
    case .prefix(let function, let operand): "\(functionText(function)) \(text(operand, above: .prefixCall))"
    case .lambda(let definition): qualifiedMemberText(definition) ?? text(definition)
    default: callText(expression)
    }
  }

  /// `t.tag->'name'`, which cannot be written as a function; nil for any other function.
  func qualifiedMemberText(_ definition: FunctionDefinition) -> String? {
    guard let column = definition.parameters.first?.name.text, column.contains("."),
      case .expression(let member) = definition.body
    else { return nil }
    return "\(column)->\(text(member))"
  }

  private func binary(_ operation: BinaryOperator, _ left: Expression, _ right: Expression) -> String {
    let sign = operation == .and ? "and" : operation.rawValue
    let tight = level(after: operation.level)
    // Two comparisons in a row are a chain.
    let isChained = operation.level == .comparison && fidelity > .label && (isExact || left.isComparison)
    return "\(text(left, above: isChained ? tight : operation.level)) \(sign) \(text(right, above: tight))"
  }

  private func infix(_ left: Expression, _ function: Expression, _ right: Expression) -> String {
    let level = isExact ? .unary : infixLevel(function)
    return "\(text(left, above: level)) \(functionText(function)) \(text(right, above: self.level(after: level)))"
  }

  /// How tightly a function binds between two operands.
  func infixLevel(_ function: Expression) -> OperatorLevel { OperatorLevel(ofFunction: functionText(function)) }

  private func chain(_ first: Expression, _ links: [ComparisonLink]) -> String {
    let tight = level(after: .comparison)
    return links.reduce(text(first, above: tight)) {
      "\($0) \($1.comparison.rawValue) \(text($1.operand, above: tight))"
    }
  }

  /// A pair with both ends prints as the call of its function, as the product does.
  private func pair(_ low: Expression?, _ high: Expression?) -> String {
    guard let low, let high, !isExact else {
      // A letter directly after the colon may be a template.
      let (level, sign): (OperatorLevel, String) = isExact ? (.unary, " : ") : (.pair, ":")
      return (low.map { text($0, above: level) } ?? "") + sign + (high.map { text($0, above: level) } ?? "")
    }
    return "pair(\(text(low)), \(text(high)))"
  }

  private func functionText(_ function: Expression) -> String {
    switch function.kind {
    case .lambda: "{\(plainText(function))}"
    case .operatorFunction(let operation): operation.spelling
    case .template(let base, let template):
      functionText(base) + ":" + String(template.kind.rawValue) + (template.assembly.map { String($0.rawValue) } ?? "")
    default: text(function, above: .postfix)
    }
  }

  private func callText(_ expression: Expression) -> String {
    switch expression.kind {
    case .call(let function, let arguments): "\(functionText(function))(\(text(arguments)))"
    case .partial(let function, let arguments): "\(functionText(function)){\(text(arguments))}"
    case .methodCall(let base, let method, let arguments):
      "\(text(base, above: .postfix)).\(text(method))(\(text(arguments)))"
    case .methodPartial(let base, let method, let arguments):
      "\(text(base, above: .postfix)).\(text(method)){\(text(arguments))}"
    case .computedMethodCall(let base, let method, let arguments):
      "\(text(base, above: .postfix)).\(computed(method))(\(text(arguments)))"
    case .member(let base, let member): "\(text(base, above: .postfix)).\(text(member))"
    case .index(let base, let indices): "\(text(base, above: .postfix))[\(list(indices, separator: ","))]"
    case .template: functionText(expression)
    case .arrayType(let base): "\(text(base, above: .postfix))[]"
    case .starOf(let base): "\(text(base, above: .postfix)).*"
    default: queryText(expression)
    }
  }

  private func computed(_ method: Expression) -> String {
    if case .template = method.kind { return functionText(method) }
    return "{\(text(method))}"
  }

  private func queryText(_ expression: Expression) -> String {
    switch expression.kind {
    case .select(let query): text(query)
    case .metacode(let metacode): "< \(content(metacode)) >"
    case .caseWhen(let branches): text(branches)
    case .exists(let query): "exists(\(text(query)))"
    case .quantified(let quantifier, let query): "\(quantifier)(\(text(query)))"
    case .quantifiedComparison(let test): text(test)
    case .isNull(let operand, let isNegated): "\(text(operand, above: .bitOr)) is \(isNegated ? "not " : "")NULL"
    case .between(let operand, let low, let high)
    where isExact || fidelity == .display && !(low.isConstant && high.isConstant):
      "\(text(operand, above: .multiplicative)) between \(text(low, above: .pair)) and \(text(high, above: .pair))"
    case .between(let operand, let low, let high):
      "\(text(operand, above: .multiplicative)) between pair(\(text(low)), \(text(high)))"
    case .filtered(let call, let condition): "\(text(call)) filter (where \(text(condition)))"
    case .over(let call, let clause): "\(text(call)) over (\(text(clause)))"
    case .cast(let operand, let type): "cast(\(text(operand)) as \(text(type)))"
    default: ""
    }
  }

  private func text(_ test: QuantifiedComparison) -> String {
    let row: Expression = test.operands.count == 1 ? test.operands[0] : Expression(.tuple(test.operands))
    return "\(text(row, above: .bitOr)) \(test.comparison.rawValue) \(test.quantifier)(\(text(test.list)))"
  }

  private func text(_ member: Member) -> String {
    switch member {
    case .name(let name): name.isQuoted ? "`\(name.text)`" : name.text
    case .string(let name): quoted(name)
    case .number(let constant): text(constant)
    case .expression(let expression): "(\(text(expression)))"
    }
  }

  private func text(_ entry: DictionaryEntry) -> String {
    "\(text(entry.key, above: isExact ? .or : .prefixCall)): \(text(entry.value))"
  }

  func text(_ name: Name) -> String {
    let path = name.modulePath.map { $0 + "::" }.joined()
    return (name.isFunction ? "&" : "") + (name.isRoot ? "::" : "") + path + name.text
  }

  func text(_ arguments: [Argument]) -> String { arguments.map(text).joined(separator: ", ") }

  private func text(_ argument: Argument) -> String {
    let value = argument.value.map { isExact ? argumentText($0, hasKeyword: argument.keyword != nil) : text($0) } ?? ""
    let plain = argument.keyword.map { "\($0.text)=\(value)" } ?? value
    return plain + aliasText(argument.aliases)
  }

  private func argumentText(_ value: Expression, hasKeyword: Bool) -> String {
    // In metacode, the `=` after a keyword binds like a comparison. Other values get no further parentheses, because
    // stored graphs compare this text.
    switch value.kind {
    case .metacode: plainText(value)
    case .binary(let operation, _, _) where hasKeyword && operation.level <= .comparison: "(\(plainText(value)))"
    case .isNull where hasKeyword, .quantifiedComparison where hasKeyword: "(\(plainText(value)))"
    default: text(value)
    }
  }

  /// A name that keeps its quotes, and thus its case on time-series tables.
  func word(_ name: Identifier) -> String {
    guard isExact else { return name.text }
    return name.isQuoted ? quoted(name.text) : columnName(name.text)
  }

  func aliasText(_ aliases: [Identifier]) -> String {
    guard let first = aliases.first else { return "" }
    if aliases.count == 1 { return " as \(isExact ? word(first) : columnName(first.text))" }
    if isExact, !aliases.allSatisfy(\.isQuoted) { return " as (" + aliases.map(word).joined(separator: ", ") + ")" }
    if isExact {
      return " as "
        + aliases.map { $0.text.utf8.allSatisfy(isNamePart) ? "`\($0.text)" : "`\($0.text)`" }.joined(separator: " ")
    }
    return " as " + aliases.map { "`\($0.text)" }.joined()
  }

  /// A column's name; what is no word needs quotes.
  func columnName(_ name: String) -> String {
    let bytes = Array(name.utf8)
    guard let first = bytes.first, isNameStart(first), bytes.allSatisfy(isNamePart) else { return "_\(quoted(name))" }
    return name
  }
}

extension Expression {
  fileprivate var isConstant: Bool { if case .constant = kind { true } else { false } }

  fileprivate var isComparison: Bool {
    switch kind {
    case .binary(let operation, _, _): operation.level == .comparison
    case .comparisons: true
    default: false
    }
  }
}
