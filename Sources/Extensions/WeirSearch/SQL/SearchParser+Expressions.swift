import WeirSyntax

extension SearchParser {
  private static let operatorDepthMax = 1000
  private static let comparisons: [String: BinaryOperator] = [
    "=": .equal, "<>": .notEqual, "!=": .notEqual, "<": .less, "<=": .lessOrEqual, ">": .greater,
    ">=": .greaterOrEqual,
  ]

  mutating func expression() throws -> SearchExpression {
    let first = try conjunction()
    guard current.spelling == "or" else { return first }
    var parts = [first]
    while take("or") { parts.append(try conjunction()) }
    return SearchExpression(.or(parts))
  }

  private mutating func conjunction() throws -> SearchExpression {
    let first = try negation()
    guard current.spelling == "and" else { return first }
    var parts = [first]
    while take("and") { parts.append(try negation()) }
    return SearchExpression(.and(parts))
  }

  private mutating func negation() throws -> SearchExpression {
    take("not") ? SearchExpression(.not(try deeper { try $0.negation() })) : try predicate()
  }

  private mutating func deeper<Value>(_ inner: (inout Self) throws -> Value) throws -> Value {
    operatorDepth += 1
    defer { operatorDepth -= 1 }
    guard operatorDepth <= Self.operatorDepthMax else {
      throw SearchLexer.error("operators are nested more than \(Self.operatorDepthMax) deep", at: current.offset)
    }
    return try inner(&self)
  }

  private mutating func predicate() throws -> SearchExpression {
    let left = try arithmetic(isSum: true)
    if current.kind == .sign, let comparison = Self.comparisons[current.spelling] {
      position += 1
      return SearchExpression(.binary(comparison, left, try arithmetic(isSum: true)))
    }
    guard current.kind == .word else { return left }
    if current.spelling == "is" { throw SearchLexer.error("this SQL has no nulls", at: current.offset) }
    let isNegated = take("not")
    let kind: SearchExpression.Kind
    if take("in") {
      kind =
        isAtQuery
        ? .subquery(left, try bracketed { try $0.query() })
        : .among(left, try bracketed { try $0.list(countMax: .max) { try $0.expression() } })
    } else if take("like") {
      kind = .like(left, try operand())
    } else if take("between") {
      let low = SearchExpression(.binary(.greaterOrEqual, left, try arithmetic(isSum: true)))
      try expect("and")
      kind = .and([low, SearchExpression(.binary(.lessOrEqual, left, try arithmetic(isSum: true)))])
    } else if isNegated {
      throw expected("IN, BETWEEN or LIKE")
    } else {
      return left
    }
    return SearchExpression(isNegated ? .not(SearchExpression(kind)) : kind)
  }

  /// A sum of products, or a product of operands.
  private mutating func arithmetic(isSum: Bool) throws -> SearchExpression {
    var left = isSum ? try arithmetic(isSum: false) : try operand()
    while current.kind == .sign, let operation = BinaryOperator(arithmetic: current.spelling, isSum: isSum) {
      position += 1
      // The tree grows above its first operand, whose depth is not known here: so each operator counts for good.
      arithmeticCount += 1
      guard arithmeticCount <= 2 * Self.operatorDepthMax else {
        throw SearchFailure("a query has at most \(2 * Self.operatorDepthMax) arithmetic operators")
      }
      left = SearchExpression(.binary(operation, left, isSum ? try arithmetic(isSum: false) : try operand()))
    }
    return left
  }

  mutating func operand() throws -> SearchExpression {
    let token = current
    if token.kind == .number || token.kind == .string {
      position += 1
      return SearchExpression(.literal(SearchLiteral(text: token.text, isNumber: token.kind == .number)))
    }
    if token.spelling == "cast", tokens[position + 1].spelling == "(" { return try cast() }
    // Where a value is expected, `desc` is no keyword.
    if isAtName || token.spelling == "desc" { return try columnOrCall() }
    if take("exists") { return SearchExpression(.subquery(nil, try bracketed { try $0.query() })) }
    if token.spelling == "(" { return try bracketed { try $0.expression() } }
    if take("*") { return SearchExpression(.star(table: nil)) }
    if take("+") { return try deeper { try $0.operand() } }
    if take("-") { return try deeper { try $0.negated() } }
    if take("true") || take("false") { return SearchExpression(.truth(token.spelling == "true")) }
    if take("case") { return try deeper { try $0.choice() } }
    if take("?") {
      guard let value = parameters.popFirst() else {
        throw SearchFailure("dynamic_params has no value for the `?` at byte \(token.offset + 1)")
      }
      return SearchExpression(.literal(value))
    }
    switch token.spelling {
    case "select": throw SearchFailure.notBuilt("a subquery as a value, outside of IN and EXISTS")
    case "null": throw SearchLexer.error("this SQL has no nulls", at: token.offset)
    default: throw expected("a value")
    }
  }

  private mutating func negated() throws -> SearchExpression {
    let value = try operand()
    guard let number = value.literal, number.isNumber, !number.text.hasPrefix("-") else {
      return SearchExpression(.binary(.subtract, SearchExpression(.literal(.init(text: "0", isNumber: true))), value))
    }
    return SearchExpression(.literal(SearchLiteral(text: "-" + number.text, isNumber: true)))
  }

  private mutating func columnOrCall() throws -> SearchExpression {
    let first = try columnName()
    if current.spelling == "(", tokens[position + 1].spelling == "distinct" {
      let argument = try bracketed { parser in
        try parser.expect("distinct")
        return try parser.expression()
      }
      return SearchExpression(.distinct(first.lowercased(), argument))
    }
    if current.spelling == "(" {
      let arguments = try bracketed { parser in
        parser.current.spelling == ")" ? [] : try parser.list { try $0.expression() }
      }
      return SearchExpression(.call(first.lowercased(), arguments))
    }
    guard take(".") else { return SearchExpression(.column(table: nil, name: first)) }
    return SearchExpression(take("*") ? .star(table: first) : .column(table: first, name: try columnName()))
  }

  mutating func columnName() throws -> String { take("desc") ? tokens[position - 1].text : try name() }

  /// `CAST(x AS type)`. A constant that has the type stays a constant, so that it can fix a key.
  private mutating func cast() throws -> SearchExpression {
    position += 1
    return try bracketed { parser in
      let value = try parser.expression()
      try parser.expect("as")
      let (failure, name) = (
        parser.expected("a type such as BIGINT, DOUBLE or VARCHAR"), parser.current.text.uppercased()
      )
      guard let type = SearchType.sqlNames.first(where: { $0.key == name })?.value[0] else { throw failure }
      parser.position += 1
      if let text = value.literal?.text, !type.isFloating, type == .string || text.withSearchBytes(type.bits) != nil {
        return SearchExpression(.literal(SearchLiteral(text: text, isNumber: type.isNumber)))
      }
      return SearchExpression(
        .call("cast", [value, SearchExpression(.literal(.init(text: type.rawValue, isNumber: false)))]))
    }
  }

  private mutating func choice() throws -> SearchExpression {
    let subject = current.spelling == "when" ? nil : try expression()
    var branches: [(SearchExpression, SearchExpression)] = []
    repeat {
      try expect("when")
      let test = try expression()
      try expect("then")
      branches.append((subject.map { SearchExpression(.binary(.equal, $0, test)) } ?? test, try expression()))
    } while current.spelling == "when"
    let otherwise = take("else") ? try expression() : nil
    try expect("end")
    return SearchExpression(.choice(branches, otherwise: otherwise))
  }
}

extension BinaryOperator {
  fileprivate init?(arithmetic sign: String, isSum: Bool) {
    switch (sign, isSum) {
    case ("+", true): self = .add
    case ("-", true): self = .subtract
    case ("*", false): self = .multiply
    case ("/", false): self = .divide
    default: return nil
    }
  }
}
