import WeirSyntax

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
  /// The texts of hints by the position of the next token, and the hints of the SELECTs around this position.
  private let hintTexts: [Int: String]
  private var hints = SearchHints()
  /// The queries of WITH that names can refer to, each with the number of its tables.
  private var commonTables: [String: (query: SearchSelect, tableCount: Int)] = [:]
  /// The names after FROM, in all subqueries.
  private var readTables: Set<String> = []
  private static let groupingSetsMax = 256

  static let reserved = Set(
    """
    select distinct all from where group by having order limit offset as join inner left right full outer cross on and
    or not in between like case when then else end is null true false union intersect except with exists asc desc
    values set using natural
    """.split(whereSeparator: \.isWhitespace).map(String.init))

  static func statement(
    _ text: String, parameters: [SearchLiteral]
  ) throws -> (statement: SearchStatement, tables: Set<String>) {
    let (tokens, hints) = try text.withSearchBytes(SearchLexer.tokens)
    var parser = SearchParser(tokens: tokens, hints: hints, parameters: parameters[...])
    guard parser.current.kind != .end else { throw SearchFailure("the request has no query") }
    let statement = try parser.statement()
    let hasEnded = parser.take(";")
    guard parser.current.kind == .end else {
      throw hasEnded ? SearchFailure("a request has only one query") : parser.expected("the end of the query")
    }
    guard parser.parameters.isEmpty else {
      throw SearchFailure("dynamic_params has \(parser.parameters.count) more values than the query has `?`")
    }
    return (statement, parser.readTables)
  }

  private init(tokens: [SearchToken], hints: [Int: String], parameters: ArraySlice<SearchLiteral>) {
    (self.tokens, hintTexts, self.parameters) = (tokens, hints, parameters)
  }

  private mutating func statement() throws -> SearchStatement {
    if take("insert") { return .write(try insert()) }
    if take("update") { return .write(try update()) }
    guard take("delete") else { return .select(try query()) }
    try expect("from")
    let table = try tableName()
    return .write(SearchWrite(command: .delete, table: table, condition: take("where") ? try expression() : nil))
  }

  // MARK: SELECT

  /// SELECTs with the operators between them, and the order and the limit of the whole.
  mutating func query() throws -> SearchSelect {
    let outer = commonTables
    defer { commonTables = outer }
    if take("with") { _ = try list { try $0.commonTable() } }
    var select = try combination(isIntersection: false)
    guard ["order", "limit", "offset"].contains(current.spelling) else { return select }
    if select.limit != nil || select.offset > 0 || !select.order.isEmpty {
      select = SearchSelect(allOf: .subquery(select))
    }
    if take("order") {
      try expect("by")
      select.order = try list { (try $0.expression(), !$0.take("asc") && $0.take("desc")) }
    }
    if take("limit") {
      let first = try rowCount()
      (select.offset, select.limit) = take(",") ? (first, try rowCount()) : (0, first)
    }
    if take("offset") { select.offset = try rowCount() }
    return select
  }

  var isAtQuery: Bool { current.spelling == "(" && ["select", "with"].contains(tokens[position + 1].spelling) }

  private mutating func commonTable() throws {
    let (name, countBefore) = (try name(), tableCount)
    try expect("as")
    let query = try bracketed { try $0.query() }
    commonTables[name] = (query, tableCount - countBefore)
    tableCount = countBefore
  }

  /// INTERSECT binds more strongly than UNION and EXCEPT.
  private mutating func combination(isIntersection: Bool) throws -> SearchSelect {
    func operand(_ parser: inout Self) throws -> SearchSelect {
      guard isIntersection else { return try parser.combination(isIntersection: true) }
      return parser.current.spelling == "(" ? try parser.bracketed { try $0.query() } : try parser.select()
    }
    var left = try operand(&self)
    while let kind = SetOperation.Kind(rawValue: current.spelling), (kind == .intersect) == isIntersection {
      position += 1
      let isAll = !take("distinct") && take("all")
      left = SearchSelect(allOf: .combined(kind, isAll: isAll, left, try operand(&self)))
    }
    return left
  }

  private mutating func select() throws -> SearchSelect {
    guard take("select") else { throw expected("SELECT, INSERT, UPDATE or DELETE") }
    let outer = hints
    defer { hints = outer }
    if let text = hintTexts[position] { try hints.add(text) }
    var select = SearchSelect()
    select.isDistinct = !take("all") && take("distinct")
    select.items = try list { try $0.item() }
    try expect("from")
    select.sources = [try source()]
    while let joined = try join() { select.sources.append(joined) }
    if take("where") { select.condition = try expression() }
    if take("group") {
      try expect("by")
      try grouping(of: &select)
    }
    if take("having") { select.having = try expression() }
    return select
  }

  private mutating func grouping(of select: inout SearchSelect) throws {
    var (keys, sets) = ([SearchExpression](), [[Int]()])
    /// One key, or keys in brackets.
    func set(_ parser: inout Self) throws -> [Int] {
      var ahead = parser
      // Brackets may also begin an expression, as in `(a + b) * 2`; then the other branch reports any error.
      let listed = try? ahead.bracketed { $0.current.spelling == ")" ? [] : try $0.list { try $0.expression() } }
      let start = keys.count
      if let listed, listed.count != 1 {
        parser = ahead
        keys += listed
      } else {
        keys.append(try parser.expression())
      }
      return Array(start..<keys.count)
    }
    repeat {
      let (word, next) = (current.spelling, current.kind == .end ? "" : tokens[position + 1].spelling)
      var own: [[Int]]
      if word == "grouping" && next == "sets" || (word == "rollup" || word == "cube") && next == "(" {
        position += word == "grouping" ? 2 : 1
        let parts = try bracketed { try $0.list(countMax: word == "cube" ? 8 : Self.groupingSetsMax, set) }
        own = word == "grouping" ? parts : (0...parts.count).reversed().map { Array(parts[..<$0].joined()) }
        if word == "cube" { own = parts.reduce([[]]) { sets, part in sets.map { $0 + part } + sets } }
      } else {
        own = [try set(&self)]
      }
      guard sets.count * own.count <= Self.groupingSetsMax, keys.count <= Self.itemsMax else {
        throw SearchFailure("GROUP BY has at most \(Self.groupingSetsMax) sets and \(Self.itemsMax) keys")
      }
      sets = sets.flatMap { first in own.map { first + $0 } }
    } while take(",")
    (select.groupKeys, select.groupingSets) = (keys, sets.count > 1 ? sets : [])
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
    let (start, isCall) = (position, current.kind == .word && tokens[position + 1].spelling == "(")
    var source: SearchSelect.Source
    if current.spelling == "(" {
      source = .init(kind: .subquery(try bracketed { try $0.query() }), alias: try alias())
    } else if isCall, take("unnest") {
      source = try unnested()
    } else if isCall, take("table") {
      source = .init(kind: try bracketed { try $0.tableFunction() }, alias: try alias())
    } else {
      let name = try tableName()
      if commonTables[name] == nil { readTables.insert(name) }
      tableCount += commonTables[name]?.tableCount ?? 0
      source = .init(kind: commonTables[name].map { .subquery($0.query) } ?? .table(name), alias: try alias() ?? name)
    }
    tableCount += 1
    guard tableCount <= Self.tablesMax else { throw SearchFailure("a query has at most \(Self.tablesMax) tables") }
    source.hints = hints
    guard case .table = source.kind else { return source }
    for text in (start + 1...position).compactMap({ hintTexts[$0] }) { try source.hints.add(text) }
    return source
  }

  /// `(list) [WITH ORDINALITY] [AS name(value [, position])]`.
  private mutating func unnested() throws -> SearchSelect.Source {
    let list = try bracketed { try $0.expression() }
    let hasPositions = take("with")
    if hasPositions { try expect("ordinality") }
    let alias = try alias()
    var names = [alias ?? "EXPR$0"] + (hasPositions ? ["ORDINALITY"] : [])
    if current.spelling == "(" {
      let given = try bracketed { try $0.list { try $0.name() } }
      guard given.count == names.count else {
        throw SearchFailure("this UNNEST gives \(names.count) columns, not \(given.count)")
      }
      names = given
    }
    return .init(kind: .unnested(list, names: names), alias: alias)
  }

  /// `name('text', …, (SELECT …))`.
  private mutating func tableFunction() throws -> SearchSelect.Source.Kind {
    let name = try name()
    return try bracketed { parser in
      var texts: [String] = []
      while parser.current.spelling != "(" {
        let failure = parser.expected("a string, or a query in brackets")
        guard let text = try parser.operand().literal?.text else { throw failure }
        texts.append(text)
        try parser.expect(",")
      }
      return .function(name, texts, try parser.bracketed { try $0.query() })
    }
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
    let columns = try bracketed { try $0.list { try $0.columnName() } }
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
      let column = try parser.columnName()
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
