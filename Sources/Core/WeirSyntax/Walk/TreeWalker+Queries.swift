extension TreeWalker {
  /// Walks the clauses of a query, its common tables and the queries of its set operations.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package mutating func mapChildren(of query: inout SelectStatement) throws {
    try walkEach(&query.commonTables) { try $0.walk(&$1.query) }
    if var top = query.top {
      try walk(&top.count)
      if rewrites { query.top = top }
    }
    try walk(&query.items)
    if var source = query.source {
      try mapChildren(of: &source)
      if rewrites { query.source = source }
    }
    try walkAll(&query.conditions)
    try walkEach(&query.grouping) { try $0.walk(&$1) }
    try walkAll(&query.having)
    try walkEach(&query.namedWindows) { try $0.walkAll(&$1.clause) }
    try walkAll(&query.order)
    if var limit = query.limit {
      try walkAll(&limit.count)
      try walkAll(&limit.offset)
      if rewrites { query.limit = limit }
    }
    try walk(&query.partition)
    try walkAll(&query.range)
    try walkAll(&query.every)
    if var partitionLimit = query.partitionLimit {
      try walkAll(&partitionLimit.count)
      try walkAll(&partitionLimit.offset)
      if rewrites { query.partitionLimit = partitionLimit }
    }
    if var fill = query.fill {
      try walkAll(&fill.values)
      try walkAll(&fill.surround)
      if rewrites { query.fill = fill }
    }
    if var trueFor = query.trueFor {
      try walkAll(&trueFor)
      if rewrites { query.trueFor = trueFor }
    }
    if var window = query.window {
      try walkAll(&window)
      if rewrites { query.window = window }
    }
    try walkEach(&query.setOperations) { try $0.walk(&$1.query) }
  }

  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package mutating func mapChildren(of items: inout [SelectItem]) throws {
    try walkEach(&items) { walker, item in
      try walker.walk(&item.expression)
      try walker.walkAll(&item.aliasMacro)
    }
  }

  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package mutating func mapChildren(of grouping: inout GroupingClause) throws {
    try walk(&grouping.keys)
    try walkAll(&grouping.sort)
  }

  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package mutating func mapChildren(of source: inout TableSource) throws {
    switch source.kind {
    case .table(var table):
      try walk(&table)
      if rewrites { source.kind = .table(table) }
    case .join(let kind, var left, var right, var condition, let columns):
      try mapChildren(of: &left)
      try mapChildren(of: &right)
      try walkAll(&condition)
      if rewrites { source.kind = .join(kind, left, right, on: condition, using: columns) }
    case .product(var left, var right):
      try mapChildren(of: &left)
      try mapChildren(of: &right)
      if rewrites { source.kind = .product(left, right) }
    }
    try walkAll(&source.reach.offsets)
    try walkAll(&source.reach.limit)
  }

  @inline(never)
  mutating func walkAll(_ order: inout [OrderItem]) throws {
    try walkEach(&order) { try $0.walk(&$1.expression) }
  }

  @inline(never)
  mutating func walkAll(_ window: inout WindowClause) throws {
    switch window {
    case .interval(var length, var offset, var sliding):
      try walk(&length)
      try walkAll(&offset)
      try walkAll(&sliding)
      if rewrites { window = .interval(length: length, offset: offset, sliding: sliding) }
    case .session(var column, var tolerance):
      try walk(&column)
      try walk(&tolerance)
      if rewrites { window = .session(column, tolerance: tolerance) }
    case .state(var states, var extend, var zeroth):
      try walkAll(&states)
      try walkAll(&extend)
      try walkAll(&zeroth)
      if rewrites { window = .state(states, extend: extend, zeroth: zeroth) }
    case .event(var start, var end):
      try walk(&start)
      try walk(&end)
      if rewrites { window = .event(start: start, end: end) }
    case .count(var count, var sliding, var columns):
      try walk(&count)
      try walkAll(&sliding)
      try walkAll(&columns)
      if rewrites { window = .count(count, sliding: sliding, columns: columns) }
    case .external(var query, let name):
      try walk(&query)
      if rewrites { window = .external(query, name: name) }
    }
  }

  @inline(never)
  mutating func walkAll(_ trueFor: inout TrueForClause) throws {
    if var window = trueFor.window {
      try walkAll(&window.length)
      try walkAll(&window.count)
      if rewrites { trueFor.window = window }
    }
    if var start = trueFor.start {
      try walkAll(&start.length)
      try walkAll(&start.count)
      if rewrites { trueFor.start = start }
    }
    if var end = trueFor.end {
      try walkAll(&end.length)
      try walkAll(&end.count)
      if rewrites { trueFor.end = end }
    }
  }
}
