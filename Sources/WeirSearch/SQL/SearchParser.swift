/// Parses one statement of Havenask's SQL. Expressions are in `SearchParser+Expressions.swift`.
struct SearchParser {
  let tokens: [SearchToken]
  var position = 0
  /// The values for `?` that are not used yet.
  var parameters: ArraySlice<SearchLiteral>
  var bracketDepth = 0
  /// Operators above the expression that is being parsed. Each takes stack in later passes.
  var operatorDepth = 0
  var arithmeticCount = 0

  /// The most items of a clause, and the most tables of a query.
  private static let itemsMax = 4096
  private static let tablesMax = 32
  private var tableCount = 0

  static let reserved = Set(
    """
    select distinct all from where group by having order limit offset as join inner left right full outer cross on and
    or not in between like case when then else end is null true false union intersect except with exists asc desc
    values set using natural
    """.split(whereSeparator: \.isWhitespace).map(String.init))

  static func statement(_ text: String, parameters: [SearchLiteral]) throws -> SearchStatement {
    var parser = SearchParser(tokens: try text.withSearchBytes(SearchLexer.tokens), parameters: parameters[...])
    guard parser.current.kind != .end else { throw SearchFailure("the request has no query") }
    let statement = try parser.statement()
    let hasEnded = parser.take(";")
    guard parser.current.kind == .end else {
      throw hasEnded ? SearchFailure("a request has only one query") : parser.expected("the end of the query")
    }
    guard parser.parameters.isEmpty else {
      throw SearchFailure("dynamic_params has \(parser.parameters.count) more values than the query has `?`")
    }
    return statement
  }

  private init(tokens: [SearchToken], parameters: ArraySlice<SearchLiteral>) {
    (self.tokens, self.parameters) = (tokens, parameters)
  }

  private mutating func statement() throws -> SearchStatement {
    if take("insert") { return .write(try insert()) }
    if take("update") { return .write(try update()) }
    guard take("delete") else { return .select(try select()) }
    try expect("from")
    let table = try tableName()
    return .write(SearchWrite(command: .delete, table: table, condition: take("where") ? try expression() : nil))
  }

  // MARK: SELECT

  private mutating func select() throws -> SearchSelect {
    if current.spelling == "with" { throw SearchFailure.notBuilt("WITH") }
    guard take("select") else { throw expected("SELECT, INSERT, UPDATE or DELETE") }
    var select = SearchSelect()
    select.isDistinct = !take("all") && take("distinct")
    select.items = try list { try $0.item() }
    try expect("from")
    select.sources = [try source()]
    while let joined = try join() { select.sources.append(joined) }
    if take("where") { select.condition = try expression() }
    if take("group") {
      try expect("by")
      select.groupKeys = try list { try $0.expression() }
    }
    if take("having") { select.having = try expression() }
    if take("order") {
      try expect("by")
      select.order = try list { (try $0.expression(), !$0.take("asc") && $0.take("desc")) }
    }
    if take("limit") {
      let first = try rowCount()
      (select.offset, select.limit) = take(",") ? (first, try rowCount()) : (0, first)
    }
    if take("offset") { select.offset = try rowCount() }
    if ["union", "intersect", "except"].contains(current.spelling) {
      throw SearchFailure.notBuilt(current.spelling.uppercased())
    }
    return select
  }

  private mutating func item() throws -> SearchSelect.Item {
    let start = position
    let expression = try expression()
    let written = tokens[start..<position]
    if let alias = try alias() { return .init(expression: expression, name: alias) }
    if case .column(_, let name) = expression.kind { return .init(expression: expression, name: name) }
    let words = written.indices.map { index in
      let token = tokens[index]
      let isFunction = token.kind == .word && tokens[index + 1].spelling == "("
      return isFunction || Self.reserved.contains(token.spelling) ? token.text.uppercased() : token.text
    }
    return .init(expression: expression, name: words.joined().filter { $0 != " " })
  }

  private mutating func alias() throws -> String? { take("as") || isAtName ? try name() : nil }

  private mutating func source() throws -> SearchSelect.Source {
    tableCount += 1
    guard tableCount <= Self.tablesMax else { throw SearchFailure("a query has at most \(Self.tablesMax) tables") }
    guard current.spelling == "(" else {
      let table = try tableName()
      return .init(kind: .table(table), alias: try alias() ?? table)
    }
    return .init(kind: .subquery(try bracketed { try $0.select() }), alias: try alias())
  }

  private mutating func join() throws -> SearchSelect.Source? {
    if take(",") { return try source() }
    if ["right", "full", "natural"].contains(current.spelling) { throw expected("an inner or a left join") }
    let (isCross, isLeft) = (current.spelling == "cross", current.spelling == "left")
    guard take("cross") || take("left") || take("inner") || current.spelling == "join" else { return nil }
    if isLeft { _ = take("outer") }
    try expect("join")
    var source = try source()
    source.isLeftJoined = isLeft
    guard !isCross else { return source }
    try expect("on")
    source.condition = try expression()
    return source
  }

  /// Larger numbers mean all rows.
  private mutating func rowCount() throws -> Int {
    let failure = expected("a number of rows")
    guard let text = try operand().literal?.text, let count = UInt64(text) else { throw failure }
    return Int(min(count, 1 << 30 - 1))
  }

  // MARK: Changes

  private mutating func insert() throws -> SearchWrite {
    try expect("into")
    let table = try tableName()
    let columns = try bracketed { try $0.list { try $0.name() } }
    try expect("values")
    let values = try bracketed { try $0.list { try $0.value() } }
    guard current.spelling != "," else { throw SearchFailure("INSERT takes one row") }
    guard values.count == columns.count else {
      throw SearchFailure("INSERT has \(columns.count) columns and \(values.count) values")
    }
    return SearchWrite(command: .add, table: table, values: Array(zip(columns, values)))
  }

  private mutating func update() throws -> SearchWrite {
    var write = SearchWrite(command: .update, table: try tableName())
    try expect("set")
    write.values = try list { parser in
      let column = try parser.name()
      try parser.expect("=")
      return (column, try parser.value())
    }
    if take("where") { write.condition = try expression() }
    return write
  }

  private mutating func value() throws -> SearchLiteral {
    let offset = current.offset
    guard let literal = try expression().literal else {
      throw SearchLexer.error("a value that is written is a number, a string or `?`", at: offset)
    }
    return literal
  }

  // MARK: Tokens

  var current: SearchToken { tokens[position] }

  var isAtName: Bool {
    current.kind == .quotedName || current.kind == .word && !Self.reserved.contains(current.spelling)
  }

  mutating func take(_ spelling: String) -> Bool {
    guard tokens[position].spelling == spelling else { return false }
    position += 1
    return true
  }

  mutating func expect(_ spelling: String) throws {
    guard take(spelling) else { throw expected(spelling.uppercased().cited) }
  }

  func expected(_ wanted: String) -> SearchFailure {
    let found = current.kind == .end ? "the end" : current.text.cited
    return SearchLexer.error("\(wanted) is expected, not \(found)", at: current.offset)
  }

  mutating func name() throws -> String {
    guard isAtName else { throw expected("a name") }
    position += 1
    return tokens[position - 1].text
  }

  private mutating func tableName() throws -> String {
    let first = try name()
    return first == "database" && take(".") ? try name() : first
  }

  mutating func list<Item>(countMax: Int = itemsMax, _ item: (inout Self) throws -> Item) throws -> [Item] {
    var items = [try item(&self)]
    while take(",") {
      guard items.count < countMax else { throw SearchFailure("a list has at most \(countMax) items") }
      items.append(try item(&self))
    }
    return items
  }

  mutating func bracketed<Value>(_ inner: (inout Self) throws -> Value) throws -> Value {
    bracketDepth += 1
    defer { bracketDepth -= 1 }
    guard bracketDepth <= 200 else {
      throw SearchLexer.error("brackets are nested more than 200 deep", at: current.offset)
    }
    try expect("(")
    let value = try inner(&self)
    try expect(")")
    return value
  }
}
