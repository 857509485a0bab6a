import WeirSyntax

/// Decides which tokens of a line have a space between them. A gap has the index of the token after it.
///
/// The tree tells the role of a sign, such as `<`, `-` or `:`. A gap without a rule keeps its space, or stays without.
struct SpacingRules {
  /// For each token, whether a space should precede it.
  private(set) var spaces: [Bool]
  /// The gaps that must stay as they are, also before a comment.
  private(set) var fixed: Set<Int> = []
  /// The tokens that open a block, and not a dictionary, a lambda or a partial application.
  private(set) var blockBraces: Set<Int> = []
  private let script: ParsedScript
  private let tokens: [Token]
  private var valueBraces: Set<Int> = []
  /// The names that the text assigns to: a query of such a table is not one on time-series tables.
  private var variables: Set<String> = []

  init(_ script: ParsedScript) {
    self.script = script
    tokens = script.tokens
    spaces = tokens.map(\.hasBlankBefore)
    let nodes = script.nodes
    for statement in nodes.statements { space(statement) }
    for function in nodes.functions { space(function) }
    for expression in nodes.expressions { space(expression) }
    for keyword in nodes.keywords { surround(.assign, after: keyword.span, false) }
    for index in tokens.indices.dropFirst() { spaceWords(at: index) }
    for index in tokens.indices where tokens[index].kind == .leftBrace { spaceBraces(at: index) }
    for index in tokens.indices.dropFirst() { spacePunctuation(at: index) }
    for query in nodes.queries { fixColumnNames(of: query) }
    for index in tokens.indices where fixed.contains(index) || tokens[index].hasNewlineBefore {
      spaces[index] = tokens[index].hasBlankBefore
    }
  }

  private mutating func surround(_ index: Int, _ hasSpaces: Bool = true) {
    guard index + 1 < tokens.count else { return }
    spaces[index] = hasSpaces
    spaces[index + 1] = hasSpaces
  }

  private mutating func surround(_ kind: TokenKind, after span: SourceSpan, _ hasSpaces: Bool = true) {
    let index = script.token(at: span.end)
    if tokens[index].kind == kind { surround(index, hasSpaces) }
  }

  /// The colon of `{key: value}` and `def f(x): value`.
  private mutating func spaceColon(before value: Expression) {
    let index = script.token(at: value.span.start) - 1
    guard index > 0, tokens[index].kind == .colon else { return }
    spaces[index] = false
    spaces[index + 1] = true
  }

  // MARK: Rules from the tree

  private mutating func space(_ statement: Statement) {
    let first = script.token(at: statement.span.start)
    spaces[first] = true
    switch statement.kind {
    case .assignment(let assignment):
      variables.formUnion(assignment.targets.compactMap(\.simpleName))
      if let last = assignment.targets.last { surround(script.token(at: last.span.end)) }
    case .constant(let name, _), .alias(let name, _): surround(.assign, after: name.span)
    case .ifElse, .forIn: spaces[first + 1] = true
    case .returnValues(let values) where !values.isEmpty: spaces[first + 1] = true
    case .share(let share): variables.formUnion(share.name.map { [$0.text] } ?? [])
    case .update(let update): for setting in update.settings { surround(.assign, after: setting.column.span) }
    case .insert:
      for index in script.tokens(in: statement.span) where tokens[index].keyword == .values {
        if tokens[index + 1].kind == .leftParenthesis { spaces[index + 1] = true }
      }
    case .classDefinition(let definition):
      surround(.colon, after: definition.name.span)
      for attribute in definition.attributes {
        surround(.doubleColon, after: attribute.name.span)
        surround(.assign, after: attribute.type.span)
      }
    default: return
    }
  }

  private mutating func space(_ function: FunctionDefinition) {
    if let name = function.name { spaces[script.token(at: name.span.end)] = false }
    for parameter in function.parameters {
      variables.insert(parameter.name.text)
      surround(.assign, after: parameter.name.span, false)
    }
    if case .expression(let body) = function.body { spaceColon(before: body) }
  }

  private mutating func space(_ expression: Expression) {
    switch expression.kind {
    case .binary(.range, let left, _): surround(.doubleDot, after: left.span, false)
    case .binary(_, let left, _): spaceOperator(after: left)
    case .comparisons(let first, let links):
      for left in [first] + links.dropLast().map(\.operand) { spaceOperator(after: left) }
    case .infix(let left, _, _):
      let word = script.token(at: left.span.end)
      if [.in, .like, .between].contains(tokens[word].keyword), tokens[word + 1].kind != .colon { surround(word) }
    case .conditional(let condition, let then, _):
      surround(.question, after: condition.span)
      surround(.colon, after: then.span)
    case .pair(let first?, let second?):
      // `09:30m : 11:30m` is easier to read with its spaces.
      let sides = [script.ends(of: first).last, script.ends(of: second).first]
      if !sides.contains(where: { tokens[$0].kind == .temporal }) { surround(.colon, after: first.span, false) }
    case .unary:
      let sign = script.ends(of: expression).first
      let isSign = tokens[sign].kind == .subtract || tokens[sign].kind == .bang
      if isSign, tokens[sign + 1].kind == .identifier || tokens[sign + 1].opens { spaces[sign + 1] = false }
    case .call(let callee, _) where callee.simpleName != nil:
      let next = script.token(at: callee.span.end)
      if tokens[next].kind == .leftParenthesis { spaces[next] = false }
    case .metacode:
      let (first, last) = script.ends(of: expression)
      spaces[first + 1] = false
      spaces[last] = false
    case .dictionary(let entries):
      valueBraces.insert(script.ends(of: expression).first)
      for entry in entries { spaceColon(before: entry.value) }
    case .lambda: valueBraces.insert(script.ends(of: expression).first)
    case .partial, .methodPartial: valueBraces.insert(script.partners[script.ends(of: expression).last])
    default: return
    }
  }

  private mutating func spaceOperator(after left: Expression) {
    let index = script.token(at: left.span.end)
    let sign = tokens[index]
    guard BinaryOperator(sign.kind) != nil || sign.kind == .assign || sign.keyword == .and || sign.keyword == .or
    else { return }
    // `f -x` may be a call, and `1 -2` a vector, depending on the session.
    let isAmbiguous = sign.kind == .subtract && sign.hasBlankBefore && !tokens[index + 1].hasBlankBefore
    if isAmbiguous, !tokens[index - 1].closes || sign.hasNewlineBefore { return }
    surround(index)
  }

  /// A column without an alias may be named after its text: a constant always, and in a time-series query an expression
  /// with two words in a row or with a comment.
  private mutating func fixColumnNames(of query: SelectStatement) {
    let tables = query.source?.tables ?? []
    let isScript =
      !tables.isEmpty && !tokens[script.token(at: query.span.end) - 1].flags.contains(.timeSeries)
      && tables.allSatisfy { if case .call = $0.kind { true } else { $0.simpleName.map(variables.contains) == true } }
    for item in query.items where item.aliases.isEmpty {
      let gaps = script.tokens(in: item.expression.span).dropFirst()
      let isConstant = if case .constant = item.expression.kind { true } else { false }
      let hasWords = gaps.contains { gap in
        tokens[gap - 1].isWordOrNumber && tokens[gap].isWordOrNumber
          || script.source.bytes[Int(tokens[gap - 1].end)..<Int(tokens[gap].start)].contains { $0 > 32 && $0 < 128 }
      }
      if isConstant || hasWords && !isScript { fixed.formUnion(gaps) }
    }
  }

  // MARK: Rules from the tokens

  private mutating func spaceWords(at index: Int) {
    let (before, token) = (tokens[index - 1], tokens[index])
    if token.kind == .identifier, before.closes || before.isString { spaces[index] = true }
    if token.keyword == .from, before.kind == .multiply { spaces[index] = true }
    if token.kind == .multiply, before.keyword == .select || before.keyword == .exec { spaces[index] = true }
    // `tag->'name'` reads a member of a JSON tag.
    if token.kind == .arrow, !tokens[index + 1].isString { surround(index) }
    guard token.kind == .leftParenthesis, index > 1 else { return }
    let follows = tokens[index - 2]
    switch before.keyword {
    case .if where follows.keyword == .else, .while where follows.closes, .catch where follows.closes:
      spaces[index] = true
    default: return
    }
  }

  private mutating func spaceBraces(at index: Int) {
    let before = index > 0 ? tokens[index - 1].kind : .semicolon
    let isBlock = !valueBraces.contains(index) && ![.dot, .assign, .comma, .leftParenthesis].contains(before)
    let closing = script.partners[index]
    spaces[index + 1] = isBlock
    spaces[closing] = isBlock && closing > index + 1
    guard isBlock else { return }
    spaces[index] = true
    blockBraces.insert(index)
  }

  private mutating func spacePunctuation(at index: Int) {
    let (before, token) = (tokens[index - 1], tokens[index])
    let followsSeparator = before.kind == .comma || before.kind == .semicolon
    switch token.kind {
    case .rightParenthesis, .rightBracket: spaces[index] = false
    case .rightBrace: break
    // The semicolon with two characters is `\G`.
    case .semicolon: if token.end - token.start == 1 { spaces[index] = false }
    case .comma: spaces[index] = before.kind == .comma
    default:
      if followsSeparator { spaces[index] = true }
      if before.kind == .leftParenthesis || before.kind == .leftBracket { spaces[index] = false }
    }
    // `--` may open a comment in a session that uses a time-series database.
    if token.kind == .subtract, before.kind == .subtract, !token.hasBlankBefore {
      fixed.formUnion(index - 1...index + 1)
    }
    // In such a session, `\G` ends a statement.
    if before.kind == .ratio, !token.hasBlankBefore, script.source.text(token) == "G" {
      fixed.formUnion(index - 1...index)
    }
    // `2024-01-05` keeps the form for which `--check` warns.
    if before.kind == .number, before.end - before.start == 4, [.subtract, .divide].contains(token.kind),
      index + 3 < tokens.count, tokens[index + 2].kind == token.kind, tokens[index + 1].kind == .number,
      tokens[index + 3].kind == .number
    {
      fixed.formUnion(index...index + 3)
    }
  }
}
