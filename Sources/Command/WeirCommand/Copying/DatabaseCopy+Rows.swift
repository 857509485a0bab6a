import WeirAnalytics
import WeirHost
import WeirServer
import WeirWire

extension DatabaseCopy {
  /// Copies the tables and rows after a position. One statement inserts into as many tables as fit.
  func copyTables(from start: CopyPosition) throws {
    let batch = StatementBatch("insert into", to: target, reject: omitRow)
    batch.willFlush = announce
    batch.didFlush = confirm
    try forEachTable { table in
      guard try create(table), !start.isPast(table) else { return }
      let resumed: CopyPosition? = start.table == table.name ? start : nil
      guard !table.tags.isEmpty else {
        let count: Int = try source.rowCount(of: table.name, where: conditions(for: table))
        return try copyRows(of: table.name, table, after: resumed?.key, expecting: count, into: batch)
      }
      try source.forEachPage(
        selecting: ["tbname"] + table.tags.map(\.item), modifier: "tags ", from: source.path(table.name),
        startingAt: resumed?.child
      ) { page in
        for child in page where !canName(child.name) { omit(child.name, because: "the target cannot take its name") }
        let children = page.filter { canName($0.name) }
        try create(children, of: table)
        let counts: [String: Int] = try rowCounts(of: children.map(\.name), in: table)
        for (name, _) in children where counts[name, default: 0] > 0 && !omittedTables.contains(name) {
          let key: [JSONValue]? = resumed?.child == name ? resumed?.key : nil
          try copyRows(of: name, table, after: key, expecting: counts[name, default: 0], into: batch)
        }
      }
    }
    try batch.flush()
  }

  /// The number of the target's rows in the time range that come after a position.
  func targetRowCount(of table: CopiedTable, after last: CopyPosition) throws -> Int {
    func count(_ bound: [String]) throws -> Int {
      try target.rowCount(of: table.name, where: conditions(for: table) + bound)
    }
    guard last.table == table.name else { return try last.isPast(table) ? 0 : count([]) }
    let later: [String] = try Self.conditions(after: last.key, of: table.keys)
    guard !table.tags.isEmpty else { return try count(later) }
    let child: String = SQLValues.quoted(last.child)
    return try count(["tbname = \(child)"] + later) + count(["tbname > \(child)"])
  }

  /// The rows that children have in the time range, which saves a request for each child. A reply may be cut, so the
  /// children that it lacks are asked for again.
  private func rowCounts(of names: [String], in table: CopiedTable) throws -> [String: Int] {
    var counts: [String: Int] = [:]
    var left: [String] = names
    while !left.isEmpty {
      let isListed: String = "tbname in (\(left.map(SQLValues.quoted).joined(separator: ",")))"
      let rows: String = source.path(table.name) + CopiedDatabase.filter([isListed] + conditions(for: table))
      for row in try source.run("select tbname, count(*) from \(rows) group by tbname", width: 2) {
        counts[row[0].text ?? ""] = row[1].number.flatMap { Int($0) } ?? 0
      }
      let rest: [String] = left.filter { counts[$0] == nil }
      left = rest.count < left.count ? rest : []
    }
    return counts
  }

  /// Reads until a page is empty, or until a short page completes the expected number of rows. A table with busy
  /// writers has no empty page.
  private func copyRows(
    of name: String, _ table: CopiedTable, after first: [JSONValue]?, expecting: Int, into batch: StatementBatch
  ) throws {
    let keys: [CopiedTable.Column] = table.keys
    let types: [RestType] = table.columns.map(\.type)
    let query: String = "select \(table.columns.map(\.item).joined(separator: ", ")) from \(source.path(name))"
    let order: String = " order by \(keys.map(\.quoted).joined(separator: ", ")) limit \(table.pageLength)"
    let head: String = " \(target.path(name)) (\(table.columns.map(\.quoted).joined(separator: ","))) values "
    var bound: [String] = try Self.conditions(after: first ?? [], of: keys)
    var missing: Int = expecting
    while true {
      let rows = try source.run(
        query + CopiedDatabase.filter(conditions(for: table) + bound) + order, width: types.count)
      for row in rows {
        let values: String = try RestClient.literals(row, of: types)
        if RestClient.hasReplacedBytes(values) { doubtfulRowCount += 1 }
        try batch.add(StatementBatch.Part(table: name, head: head, text: "(" + values + ")"))
        position = CopyPosition(
          isNormalTable: table.tags.isEmpty, table: table.name, child: name,
          key: keys.count == 1 ? [row[0]] : [row[0], row[1]], rowCount: position.rowCount + 1)
      }
      missing -= rows.count
      guard !rows.isEmpty, missing > 0 || rows.count == table.pageLength else { return }
      let next: [String] = try Self.conditions(after: position.key, of: keys)
      guard next != bound else { throw KernelError(.io, "\(request.source) returns the same rows of `\(name)` again") }
      bound = next
    }
  }

  /// The conditions for the rows after a key; none for an empty key.
  private static func conditions(after key: [JSONValue], of columns: [CopiedTable.Column]) throws -> [String] {
    let later: [String] = try zip(columns, key).map { "\($0.quoted) > \(try $0.literal($1))" }
    guard later.count == 2 else { return later }
    return ["\(columns[0].quoted) >= \(try columns[0].literal(key[0]))", "(\(later[0]) or \(later[1]))"]
  }
}
