extension Parser {
  /// `create …`, chosen by the word behind it.
  ///
  /// grammar: create
  mutating func parseCreate() throws(SyntaxError) -> Statement.Kind {
    let start = advance().start
    let reading = storedReading
    let saved = mode
    enterQueryStatement()
    defer { mode = saved }
    switch current.keyword {
    case .table: return try parseCreateTable(.table)
    case .stable: return try parseCreateTable(.superTable)
    case .vtable: return try parseCreateVirtualTable()
    case .tsma, .recursive: return .createNamed(try parseCreateTSMA())
    case .local where isNext(.temporary):
      advance()
      advance()
      guard isAt(.table) else { throw expected("`table`") }
      return try parseCreateTable(.temporary)
    case .database: return .createDatabase(try parseCreateDatabase())
    case .stream:
      var statement = try parseCreateStream(from: start)
      statement.reading = reading
      return .createStream(statement)
    case .snode: return .placeNode(try parseNodePlacement())
    case .catalog, .schema, .topic, .view, .index: return .createNamed(try parseCreateNamed())
    case .or where isNext(.replace):
      advance()
      advance()
      guard isAt(.view) else { throw missingDefinition() ?? expected("`view`") }
      var statement = try parseCreateNamed()
      statement.replaces = true
      return .createNamed(statement)
    default:
      throw missingDefinition()
        ?? expected("`table`, `stable`, `database`, `stream`, `catalog` or `schema` after `create`")
    }
  }

  mutating func takeIfNotExists() -> Bool { take(.if, .not, .exists) }

  /// grammar: createTable
  private mutating func parseCreateTable(_ kind: CreateTableStatement.Kind) throws(SyntaxError) -> Statement.Kind {
    advance()
    let ifNotExists = takeIfNotExists()
    if kind == .table, isAt(.using), isName(peek(1)) || peek(1).kind == .closedWord, !isNext(.using) {
      return .createSubtables([try parseSubtableFile(ifNotExists)])
    }
    let name = try parseQualifiedName("the table's name")
    if isAt(.using) { return .createSubtables(try parseSubtables(ifNotExists, name)) }
    if isAt(.as) {
      throw SyntaxError(
        "`create table … as` is not supported", at: span(current), hint: "write `\(name.last.text) = select …`")
    }
    guard isAt(.leftParenthesis) else { throw expected("`(` and the columns") }
    var statement = CreateTableStatement(
      kind: kind, ifNotExists: ifNotExists, name: name, columns: try parseColumnDefinitions())
    if isAt(.tags), peek(1).kind == .leftParenthesis {
      advance()
      statement.tags = try parseColumnDefinitions()
    }
    try refuseSources(statement.columns + statement.tags)
    try refuseInheritance(0)
    statement.partitionedBy = try parsePartitionedBy()
    statement.options = try parseOptions()
    return .createTable(statement)
  }

  /// `c1 using s tags (1) c2 using s tags (2) …`
  ///
  /// grammar: createSubtables
  private mutating func parseSubtables(
    _ ifNotExists: Bool, _ name: QualifiedName
  ) throws(SyntaxError) -> [CreateSubtable] {
    var result = [CreateSubtable(ifNotExists: ifNotExists, name: name, clause: try parseSubtableClause())]
    while true {
      guard startsSubtable() else { return result }
      let ifNotExists = takeIfNotExists()
      let name = try parseQualifiedName("a table's name")
      result.append(CreateSubtable(ifNotExists: ifNotExists, name: name, clause: try parseSubtableClause()))
    }
  }

  /// `using s (tbname, g) file 'children.csv'`
  ///
  /// grammar: subtableFile
  private mutating func parseSubtableFile(_ ifNotExists: Bool) throws(SyntaxError) -> CreateSubtable {
    advance()
    let superTable = try parseQualifiedName("a super table's name")
    guard isAt(.leftParenthesis) else { throw expected("`(`, `tbname` and the tags of the file") }
    let fields = try parseIdentifierList("a tag's name")
    let clause = SubtableClause(superTable: superTable, tagNames: fields, tagValues: [])
    try expect(.file, "and its path in quotes")
    guard isString(0) else { throw expected("a path in quotes") }
    var children = CreateSubtable(ifNotExists: ifNotExists, name: superTable, clause: clause)
    children.file = parseStringToken()
    return children
  }

  private func startsSubtable() -> Bool {
    if isAt(.if), isNext(.not) { return true }
    guard isName(current) || isAt(.closedWord) else { return false }
    return isNext(.using) || (peek(1).kind == .dot && isNext(.using, 3))
  }

  /// `(name type …, …)`; the commas may be left out.
  ///
  /// grammar: columnDefinitions
  mutating func parseColumnDefinitions() throws(SyntaxError) -> [ColumnDefinition] {
    let opening = try expect(.leftParenthesis)
    let saved = mode
    enterBracket()
    defer { mode = saved }
    var columns: [ColumnDefinition] = []
    repeat {
      if isAt(.rightParenthesis), !columns.isEmpty { break }
      columns.append(try parseColumnDefinition())
    } while take(.comma) || startsColumnDefinition()
    try expectClosing(.rightParenthesis, for: opening)
    return columns
  }

  /// A name and a type stand here. `not null`, `primary key` and the like are options of the column before.
  private func startsColumnDefinition() -> Bool {
    guard identifierHere() != nil, isName(peek(1)) else { return false }
    let isConstraint = [current, peek(1)].contains { Self.constraintWords.contains($0.keyword) }
    return !isConstraint && !isNext(.comment)
  }

  private static let constraintWords: Set<Keyword> = [.not, .null, .primary, .composite]

  /// grammar: columnDefinition
  mutating func parseColumnDefinition() throws(SyntaxError) -> ColumnDefinition {
    let name = try parseIdentifier("a column's name")
    var column = ColumnDefinition(name: name, type: try parseTypeName())
    if isAt(.from), !endsLine(current), isSourceName(1) {
      advance()
      column.source = try parseSourceName()
    } else if !mode.newlinesEnd, take(.assign) {
      column.value = try parseExpression()
    }
    if isAt(.leftBracket) { column.options = try parseArguments(closing: .rightBracket) }
    column.isKey = take(.primary, .key) || take(.composite, .key)
    while isAt(.identifier), !endsLine(current), !startsColumnDefinition() {
      column.options.append(try parseWordOption())
      // TDengine's `show create table` has the key after the options.
      if take(.primary, .key) || take(.composite, .key) { column.isKey = true }
    }
    return column
  }

  /// `catalog c`, `schema s`, `view v as select …`, `topic t as database d`
  ///
  /// grammar: createNamed
  private mutating func parseCreateNamed() throws(SyntaxError) -> CreateNamedStatement {
    let reading = storedReading
    let kind = advance().keyword.rawValue
    beginStoredDefinition()
    let ifNotExists = takeIfNotExists()
    let name = try parseQualifiedName("a name")
    var statement = CreateNamedStatement(kind: kind, ifNotExists: ifNotExists, name: name)
    statement.reading = reading
    if kind == "index", startsIndexedTag() {
      advance()
      let table = try parseQualifiedName("a table's name")
      statement.indexed = (table, try parseIdentifierList("a tag's name")[0])
      return statement
    }
    // `with meta` and `only meta` become options of one word each.
    while kind == "topic", isAt(.identifier), ["with", "only", "meta"].contains(text(current).lowercased()) {
      let word = advance()
      statement.options.append(Argument(keyword: Identifier(text(word), span: span(word)), value: nil))
    }
    if !isAt(.as) { statement.options = try parseOptions() }
    guard take(.as) else { return statement }
    if kind == "topic", isAt(.database) || isAt(.stable) {
      let isDatabase = advance().keyword == .database
      let first = index
      let name = try parseQualifiedName("a name")
      statement.topicSource = (isDatabase, name)
      guard !isDatabase, isAt(.where) else { return statement }
      let saved = mode
      enterQueryStatement()
      defer { mode = saved }
      // The condition is bound as that of a query for the names of the children.
      var query = SelectStatement()
      query.items = [SelectItem(expression: Expression(.quotedColumn("tbname"), span: name.span))]
      index = first
      query.source = TableSource(.table(try parseTableReference()), alias: nil, span: name.span)
      query.conditions = try parseConditions()
      statement.query = query
    } else {
      statement.query = isAt(.leftParenthesis) ? try parseSubquery() : try parseQuery()
    }
    return statement
  }

  /// `on s (g)`, `on d.s (g)`
  private func startsIndexedTag() -> Bool {
    let opening = peek(2).kind == .dot ? 4 : 2
    return isAt(.on) && peek(opening).kind == .leftParenthesis && peek(opening + 2).kind == .rightParenthesis
  }

  /// grammar: createDatabase
  private mutating func parseCreateDatabase() throws(SyntaxError) -> CreateDatabaseStatement {
    advance()
    let ifNotExists = takeIfNotExists()
    let name = try parseQualifiedName("the database's name")
    let partitions = try parsePartitionedBy()
    let options = try parseOptions()
    return CreateDatabaseStatement(ifNotExists: ifNotExists, name: name, partitionedBy: partitions, options: options)
  }
}
