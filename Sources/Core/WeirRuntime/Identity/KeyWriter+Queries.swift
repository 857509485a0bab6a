import WeirSyntax

// Subqueries and metacode. Their names are resolved only when they run, so they count as they are written.
extension KeyWriter {
  func add(_ tag: Tag, _ query: SelectStatement) {
    add(tag)
    closed { add(query) }
  }

  func add(_ metacode: Metacode) {
    add(.metacode)
    switch metacode {
    case .expression(let expression): add(expression)
    case .item(let item):
      add(.named)
      add([item])
    case .list(let items):
      add(.unique)
      add(items)
    case .statement(let statement):
      if let expression = statement.expression { add(expression) } else { add(sourceOf: metacode) }
    }
  }

  func add(_ window: OverClause) {
    add(window.base.map { [$0] } ?? [])
    add(window.partition)
    add(window.order)
    add(option: window.frame?.unit)
    for bound in [window.frame?.start, window.frame?.end] {
      switch bound {
      case nil: add(0)
      case .unboundedPreceding: add(1)
      case .currentRow: add(2)
      case .unboundedFollowing: add(3)
      case .preceding(let distance):
        add(4)
        add(distance)
      case .following(let distance):
        add(5)
        add(distance)
      }
    }
  }

  func add(_ table: InlineTable) {
    add(.inlineTable)
    add(table.columns.map(\.name))
    for column in table.columns {
      add(column.type)
      add(column.isKey)
    }
    switch table.rows {
    case .values(let rows):
      add(rows.count)
      for row in rows { add(row) }
    case .file(let path, let hasHeader, let delimiter):
      add(-1)
      add(path)
      add(hasHeader)
      add(delimiter)
    }
  }

  @inline(never)
  private func add(_ query: SelectStatement) {
    for flag in [query.isExec, query.isDistinct, query.readsTags, query.isMap] { add(flag) }
    add(option: query.form)
    add(query.hints)
    add(query.commonTables.count)
    for table in query.commonTables {
      add([table.name] + table.columns)
      add(table.query)
    }
    add(query.items)
    if let source = query.source { add(source) } else { add(-1) }
    add(query.conditions)
    add(query.grouping.count)
    for clause in query.grouping {
      add(option: clause.kind)
      add(clause.keys)
      add(clause.sets.count)
      for set in clause.sets { for number in [set.count] + set { add(number) } }
      add(clause.sort)
    }
    add(query.namedWindows.map(\.name))
    for window in query.namedWindows { add(window.clause) }
    add(query.order)
    add([query.top?.count, query.having, query.limit?.count, query.limit?.offset])
    addTimeSeriesClauses(of: query)
    add(query.setOperations.count)
    for operation in query.setOperations {
      add(option: operation.kind)
      add(operation.isAll)
      add(operation.query)
    }
  }

  private func addTimeSeriesClauses(of query: SelectStatement) {
    add(query.partition)
    add(query.range)
    add([query.every, query.partitionLimit?.count, query.partitionLimit?.offset])
    for limit in [query.trueFor?.window, query.trueFor?.start, query.trueFor?.end] {
      add([limit?.length, limit?.count])
      add(limit?.isEither == true)
    }
    add(option: query.fill?.mode)
    add(query.fill?.values ?? [])
    add(query.fill?.surround ?? [])
    switch query.window {
    case nil: add(0)
    case .interval(let length, let offset, let sliding):
      add(1)
      add([length, offset, sliding])
    case .session(let column, let tolerance):
      add(2)
      add([column, tolerance])
    case .state(let states, let extend, let zeroth):
      add(3)
      add(states)
      add([extend] + zeroth)
    case .event(let start, let end):
      add(4)
      add([start, end])
    case .count(let count, let sliding, let columns):
      add(5)
      add([count, sliding] + columns)
    case .external(let windows, let name):
      add(6)
      add(windows)
      add([name])
    }
  }

  private func add(_ source: TableSource) {
    switch source.kind {
    case .table(let table):
      add(0)
      add(table)
    case .product(let left, let right):
      add(1)
      add(left)
      add(right)
    case .join(let kind, let left, let right, let condition, let columns):
      add(2)
      add(option: kind)
      add(left)
      add(right)
      add(condition)
      add(columns)
    }
    add(source.alias.map { [$0] } ?? [])
    add(source.columnNames)
    add(source.isNatural)
    add([source.reach.limit] + source.reach.offsets)
  }

  private func add(_ items: [SelectItem]) {
    add(items.count)
    for item in items {
      add([item.expression, item.aliasMacro])
      add(item.aliases)
      add(item.aliasRange.map { [$0.first, $0.last] } ?? [])
      add(item.isBareAlias)
    }
  }

  private func add(_ items: [OrderItem]) {
    add(items.map(\.expression))
    for item in items {
      add(item.isDescending)
      add(option: item.nulls)
    }
  }
}
