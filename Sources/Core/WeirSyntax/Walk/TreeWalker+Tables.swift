// The children of the statements that create and change tables.
extension TreeWalker {
  @inline(never)
  mutating func walkAll(_ insert: inout InsertStatement) throws {
    try walkEach(&insert.targets) { try $0.walkAll(&$1) }
  }

  @inline(never)
  private mutating func walkAll(_ target: inout InsertStatement.Target) throws {
    try walk(&target.table)
    if var subtable = target.subtable {
      try walkAll(&subtable.tagValues)
      try walkAll(&subtable.options)
      if rewrites { target.subtable = subtable }
    }
    switch target.rows {
    case .values(var rows):
      try walkAll(&rows)
      if rewrites { target.rows = .values(rows) }
    case .query(var query):
      try walk(&query)
      if rewrites { target.rows = .query(query) }
    case .table(var table):
      try walk(&table)
      if rewrites { target.rows = .table(table) }
    case .file(var path):
      try walk(&path)
      if rewrites { target.rows = .file(path) }
    }
  }

  @inline(never)
  mutating func walkAll(_ update: inout UpdateStatement) throws {
    try walk(&update.table)
    try walkAll(&update.settings)
    if var source = update.source {
      try mapChildren(of: &source)
      if rewrites { update.source = source }
    }
    try walkAll(&update.conditions)
    if var grouping = update.grouping {
      try walk(&grouping)
      if rewrites { update.grouping = grouping }
    }
    try walkAll(&update.having)
  }

  @inline(never)
  mutating func walkAll(_ delete: inout DeleteStatement) throws {
    try walk(&delete.table)
    if var source = delete.source {
      try mapChildren(of: &source)
      if rewrites { delete.source = source }
    }
    try walkAll(&delete.conditions)
    if var grouping = delete.grouping {
      try walk(&grouping)
      if rewrites { delete.grouping = grouping }
    }
    try walkAll(&delete.having)
  }

  @inline(never)
  private mutating func walkAll(_ settings: inout [UpdateStatement.Setting]) throws {
    try walkEach(&settings) { walker, setting in
      try walker.walk(assigned: &setting.column)
      try walker.walk(&setting.value)
    }
  }

  @inline(never)
  mutating func walkAll(_ columns: inout [ColumnDefinition]) throws {
    try walkEach(&columns) { try $0.walkAll(&$1) }
  }

  @inline(never)
  private mutating func walkAll(_ column: inout ColumnDefinition) throws {
    try walkAll(&column.options)
    try walkAll(&column.value)
  }

  @inline(never)
  mutating func walkAll(_ tables: inout [CreateSubtable]) throws {
    try walkEach(&tables) { walker, table in
      try walker.walkAll(&table.clause.tagValues)
      try walker.walkAll(&table.clause.options)
      try walker.walkAll(&table.file)
    }
  }

  @inline(never)
  mutating func walkAll(_ create: inout CreateNamedStatement) throws {
    try walkAll(&create.options)
    if var query = create.query {
      try walk(&query)
      if rewrites { create.query = query }
    }
  }

  @inline(never)
  mutating func walkAll(_ alter: inout AlterTableStatement) throws {
    try walkEach(&alter.changes) { try $0.walkAll(&$1) }
    try walkEach(&alter.furtherTags) { try $0.walkAll(&$1.settings) }
  }

  @inline(never)
  private mutating func walkAll(_ change: inout AlterTableStatement.Change) throws {
    switch change {
    case .dropColumns, .renameColumn, .dropTag, .renameTag, .setSource: return
    case .addColumns(var columns):
      try walkAll(&columns)
      if rewrites { change = .addColumns(columns) }
    case .modifyColumn(var column):
      try walkAll(&column)
      if rewrites { change = .modifyColumn(column) }
    case .setCompression(let name, var options):
      try walkAll(&options)
      if rewrites { change = .setCompression(name, options) }
    case .addTag(var tag):
      try walkAll(&tag)
      if rewrites { change = .addTag(tag) }
    case .modifyTag(var tag):
      try walkAll(&tag)
      if rewrites { change = .modifyTag(tag) }
    case .setTags(var settings):
      try walkAll(&settings)
      if rewrites { change = .setTags(settings) }
    case .options(var options):
      try walkAll(&options)
      if rewrites { change = .options(options) }
    }
  }
}
