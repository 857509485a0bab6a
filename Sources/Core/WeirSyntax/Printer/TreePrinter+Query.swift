extension TreePrinter {
  package func text(_ query: SelectStatement) -> String {
    var text = plainText(query)
    var binding: SetOperation.Kind?
    for operation in query.setOperations {
      if operation.kind == .intersect, let binding, binding != .intersect { text = "(\(text))" }
      binding = operation.kind
      text += " \(operation.kind.rawValue) \(operation.isAll ? "all " : "")\(memberText(operation.query))"
    }
    return (commonTables(query) + [text]).joined(separator: " ")
  }

  /// The clauses at the end of a query without parentheses would be those of all.
  private func memberText(_ query: SelectStatement) -> String {
    let isPlain =
      query.order.isEmpty && query.limit == nil && query.commonTables.isEmpty && query.setOperations.isEmpty
    return isPlain ? text(query) : "(\(text(query)))"
  }

  /// Without `with` and other queries.
  private func plainText(_ query: SelectStatement) -> String {
    // After a written `select *`, positions would also count the keys that `group by` adds.
    if var members = query.sortedMembers, members.grouping.contains(where: { $0.kind == .group }),
      query.order.contains(where: { if case .constant = $0.expression.kind { true } else { false } }),
      let last = members.setOperations.popLast()
    {
      members.isExec = query.isExec
      let first: String =
        last.kind == .intersect && members.commonTables.isEmpty ? "(\(text(members)))" : text(members)
      let words: [String] = [first, last.kind.rawValue + (last.isAll ? " all" : ""), "(\(text(last.query)))"]
      let whole: String = (words + endParts(query)).joined(separator: " ")
      return query.setOperations.isEmpty ? whole : "(\(whole))"
    }
    var parts: [String] = []
    parts.append(query.isExec ? "exec" : "select")
    if !query.hints.isEmpty { parts.append("[\(query.hints.joined(separator: ","))]") }
    if query.isDistinct { parts.append("distinct") }
    if query.readsTags, fidelity > .label { parts.append("tags") }
    if let top = query.top { parts.append("top \(topText(top.count))") }
    parts.append(query.items.map(text).joined(separator: ","))
    if let source = query.source { parts.append("from \(text(source))") }
    parts += filterParts(query) + windowParts(query) + endParts(query)
    return parts.joined(separator: " ")
  }

  private func topText(_ count: Expression) -> String {
    if case .pair(let low?, let high?) = count.kind { return "\(text(low)):\(text(high))" }
    return text(count)
  }

  private func commonTables(_ query: SelectStatement) -> [String] {
    guard !query.commonTables.isEmpty else { return [] }
    let tables = query.commonTables.map { table in
      let columns = table.columns.isEmpty ? "" : "(" + table.columns.map(word).joined(separator: ",") + ")"
      return "\(word(table.name))\(columns) as (\(text(table.query)))"
    }
    return ["with \(tables.joined(separator: ", "))"]
  }

  private func filterParts(_ query: SelectStatement) -> [String] {
    var parts: [String] = []
    if !query.conditions.isEmpty { parts.append("where \(list(query.conditions))") }
    if !query.partition.isEmpty { parts.append("partition by " + query.partition.map(text).joined(separator: ",")) }
    parts += query.grouping.map(text)
    return parts
  }

  private func windowParts(_ query: SelectStatement) -> [String] {
    var parts: [String] = []
    if !query.range.isEmpty { parts.append("range(\(list(query.range, separator: ", ")))") }
    if let every = query.every { parts.append("every(\(text(every)))") }
    if let window = query.window { parts.append(text(window)) }
    if let clause = query.trueFor { parts.append("true_for(\(text(clause)))") }
    if let fill = query.fill {
      parts.append("fill(\(([fill.mode.rawValue] + fill.values.map(text)).joined(separator: ", ")))")
      if !fill.surround.isEmpty { parts.append("surround(\(list(fill.surround, separator: ", ")))") }
    }
    return parts
  }

  private func endParts(_ query: SelectStatement) -> [String] {
    var parts: [String] = []
    if let having = query.having { parts.append("having \(text(having))") }
    if !query.namedWindows.isEmpty {
      let windows = query.namedWindows.map { "\($0.name.text) as (\(text($0.clause)))" }
      parts.append("window \(windows.joined(separator: ", "))")
    }
    if !query.order.isEmpty { parts.append("order by " + query.order.map(text).joined(separator: ",")) }
    if let limit = query.partitionLimit { parts.append(partitionLimit(limit)) }
    if let limit = query.limit { parts.append(text(limit)) }
    if query.isMap { parts.append("map") }
    return parts
  }

  private func text(_ limit: LimitClause) -> String {
    switch (limit.count, limit.offset) {
    case (let count?, let offset?): "limit \(text(offset)), \(text(count))"
    case (let count?, nil): "limit \(text(count))"
    case (nil, let offset): "offset \(offset.map { text($0) } ?? "0")"
    }
  }

  private func partitionLimit(_ limit: LimitClause) -> String {
    "slimit \(limit.count.map { text($0) } ?? "")" + (limit.offset.map { " soffset \(text($0))" } ?? "")
  }

  func text(_ item: SelectItem) -> String {
    let value = text(item.expression)
    if let range = item.aliasRange { return "\(value) as \(range.first.text)...\(range.last.text)" }
    if let macro = item.aliasMacro { return "\(value) as \(text(macro))" }
    if item.isBareAlias, let alias = item.aliases.first { return "\(value) \(alias.text)" }
    return value + aliasText(item.aliases)
  }

  func text(_ clause: GroupingClause) -> String {
    let word =
      switch clause.kind {
      case .group: "group by"
      case .context: "context by"
      case .cumulativeGroup: "cgroup by"
      case .pivot: "pivot by"
      }
    let sets = clause.sets.map { set in "(\(set.map { text(clause.keys[$0].expression) }.joined(separator: ",")))" }
    let keys =
      sets.isEmpty
      ? clause.keys.map(text).joined(separator: ",") : "grouping sets (\(sets.joined(separator: ",")))"
    let sort = clause.sort.isEmpty ? "" : " csort " + clause.sort.map(text).joined(separator: ",")
    return "\(word) \(keys)\(sort)"
  }

  func text(_ item: OrderItem) -> String {
    let nulls =
      switch item.nulls {
      case .first: " nulls first"
      case .last: " nulls last"
      case nil: ""
      }
    if isExact, !item.hasDirection, !item.isDescending { return text(item.expression) + nulls }
    return "\(text(item.expression)) \(item.isDescending ? "desc" : "asc")\(nulls)"
  }

  func text(_ clause: TrueForClause) -> String {
    func limit(_ limit: TrueForClause.Limit) -> String {
      let parts = [limit.length.map { text($0) }, limit.count.map { "count \(text($0))" }]
      return parts.compactMap { $0 }.joined(separator: limit.isEither ? " or " : " and ")
    }
    let parts = [
      clause.window.map(limit), clause.start.map { "start(\(limit($0)))" }, clause.end.map { "end(\(limit($0)))" },
    ]
    return parts.compactMap { $0 }.joined(separator: ", ")
  }

  func text(_ window: WindowClause) -> String {
    switch window {
    case .interval(let length, let offset, let sliding):
      "interval(\(text(length))\(offset.map { ", " + text($0) } ?? ""))"
        + (sliding.map { " sliding(\(text($0)))" } ?? "")
    case .session(let column, let tolerance): "session(\(text(column)), \(text(tolerance)))"
    case .state(let states, let extend, let zeroth):
      "state_window(\(list(states, separator: ", ")))" + (extend.map { " extend(\(text($0)))" } ?? "")
        + (zeroth.isEmpty ? "" : " zeroth_state(\(list(zeroth, separator: ", ")))")
    case .event(let start, let end): "event_window start with \(text(start)) end with \(text(end))"
    case .external(let query, let name): "external_window ((\(text(query))) \(columnName(name.text)))"
    case .count(let count, let sliding, let columns):
      "count_window(\(list([count] + [sliding].compactMap { $0 } + columns, separator: ", ")))"
    }
  }

  func text(_ source: TableSource) -> String {
    let plain =
      switch source.kind {
      case .table(let table): tableText(table)
      case .product(let left, let right): "\(text(left)),\(text(right))"
      case .join(let kind, let left, let right, let condition, let columns):
        "\(text(left)) \(source.isNatural ? "natural " : "")\(text(kind)) join \(operandText(right))"
          + (condition.map { " on \(text($0))" } ?? "")
          + (columns.isEmpty ? "" : " using (" + columns.map(word).joined(separator: ",") + ")")
          + (source.reach.offsets.isEmpty ? "" : " window_offset(\(list(source.reach.offsets, separator: ", ")))")
          + (source.reach.limit.map { " jlimit \(text($0))" } ?? "")
      }
    let names = source.columnNames.isEmpty ? "" : " (" + source.columnNames.map(word).joined(separator: ",") + ")"
    let isEnclosed = source.alias != nil && source.isJoin
    return (isEnclosed ? "(\(plain))" : plain) + (source.alias.map { " as \(word($0))" } ?? "") + names
  }

  private func operandText(_ source: TableSource) -> String {
    source.isJoin && source.alias == nil ? "(\(text(source)))" : text(source)
  }

  private func tableText(_ table: Expression) -> String {
    if case .select(let query) = table.kind { return "(\(text(query)))" }
    return text(table, above: .postfix)
  }

  private func text(_ kind: JoinKind) -> String {
    switch kind {
    case .inner: "inner"
    case .left: "left"
    case .leftSemi: "left semi"
    case .right: "right"
    case .full: "full"
    case .cross: "cross"
    case .leftAnti: "left anti"
    case .rightSemi: "right semi"
    case .rightAnti: "right anti"
    case .leftAsof: "left asof"
    case .rightAsof: "right asof"
    case .leftWindow: "left window"
    case .rightWindow: "right window"
    }
  }
}

extension TableSource {
  fileprivate var isJoin: Bool { if case .table = kind { false } else { true } }
}
