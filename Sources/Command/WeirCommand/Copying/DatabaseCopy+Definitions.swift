import WeirAnalytics
import WeirRuntime
import WeirSeries
import WeirSyntax
import WeirWire

// Creates the database, its tables and their children in the target.
extension DatabaseCopy {
  /// TDengine keeps rows for ten years unless told otherwise, and has limits on `keep` and `duration`.
  var databaseDeclaration: String {
    let head: String = "create database `\(request.target.database)` precision '\(options.precision.rawValue)'"
    guard request.target.address != nil else {
      return "\(head) duration \(options.durationMinutes)m" + (options.keepMinutes.map { " keep \($0)m" } ?? "")
    }
    let keep: Int = max(1440, options.keepMinutes ?? options.precision.keepDaysMax * 1440)
    return "\(head) duration \(max(60, min(options.durationMinutes, keep / 3, 90 * 1440)))m keep \(keep)m"
  }

  /// The reason why `--portable` refuses a statement for a server; nil if it does not.
  private func refusal(of statement: String) -> String? {
    guard request.target.address != nil else { return nil }
    let text: SourceText = session.addSource(statement, name: "copy", reading: .request)
    let parsed: ParsedUnit = parseUnit(text, options: ParserOptions(.withoutSession))
    return parsed.diagnostics.first?.message
      ?? parsed.unit.statements.flatMap { session.catalog.refusals?($0, session, false) ?? [] }.first?.text
  }

  /// Creates a table unless the target has it.
  /// - Returns: false for a table that TDengine cannot have, which is reported.
  func create(_ table: CopiedTable) throws -> Bool {
    if let present = try target.table(table.name) {
      if request.range(options.precision).start != nil { try widen(present, for: table) }
      return true
    }
    let fitted: CopiedTable = try refusal(of: table.declaration(in: target)) == nil ? table : narrowed(table)
    if let reason = refusal(of: fitted.declaration(in: target)) {
      omit(table.name, because: reason)
      return false
    }
    try target.run(fitted.declaration(in: target))
    for (old, new) in zip(table.columns + table.tags, fitted.columns + fitted.tags) where old.length != new.length {
      tell("changed: `\(table.name)` has \(new.declaration), because TDengine needs a length")
    }
    return true
  }

  /// Lengthens the strings that have grown in the source since an earlier time range was copied.
  private func widen(_ present: CopiedTable, for table: CopiedTable) throws {
    let fitted: CopiedTable = try refusal(of: table.declaration(in: target)) == nil ? table : narrowed(table)
    for (role, wanted, found) in [("column", fitted.columns, present.columns), ("tag", fitted.tags, present.tags)] {
      for column in wanted where column.hasLength && !column.isSecondKey {
        guard found.contains(where: { $0.name == column.name && $0.length < column.length }) else { continue }
        do {
          _ = try target.client.run("alter table \(target.path(table.name)) modify \(role) \(column.declaration)")
          tell("changed: `\(table.name)` has \(column.declaration), because it has grown in the source")
        } catch let failure as RestFailure {
          tell("not changed: `\(table.name)` cannot have \(column.declaration): \(failure.message)")
        }
      }
    }
  }

  /// Gives the strings that Weir has without a length the one of their longest value, and at least 256.
  private func narrowed(_ table: CopiedTable) throws -> CopiedTable {
    func narrow(_ columns: [CopiedTable.Column], modifier: String) throws -> [CopiedTable.Column] {
      try columns.map { column in
        guard column.hasLength, column.length == DataType.lengthMax else { return column }
        var column: CopiedTable.Column = column
        let rows: String = "(select \(modifier)\(column.quoted) from \(source.path(table.name)))"
        let measure: String = column.type == .nchar ? "char_length" : "length"
        // No function gives the bytes of a shape.
        column.length =
          column.type == .geometry
          ? 8192 : max(256, try source.number("select max(\(measure)(\(column.quoted))) from \(rows)"))
        return column
      }
    }
    var result: CopiedTable = table
    result.columns = try narrow(table.columns, modifier: "")
    result.tags = try narrow(table.tags, modifier: "tags tbname, ")
    return result
  }

  /// Creates the children that the target lacks, and compares the tags of the others.
  /// - Throws: `CopyConflict` for other tags without `--overwrite`.
  func create(_ children: [(name: String, values: [JSONValue])], of table: CopiedTable) throws {
    guard !children.isEmpty else { return }
    var present: [[UInt8]: [JSONValue]] = [:]
    try target.forEachPage(
      selecting: ["tbname"] + table.tags.map(\.item), modifier: "tags ", from: target.path(table.name),
      where: ["tbname in (\(children.map { SQLValues.quoted($0.name) }.joined(separator: ",")))"]
    ) { page in
      for child in page { present[Array(child.name.utf8)] = child.values }
    }
    let batch = StatementBatch("create table", to: target) { self.omit($0.table, because: $1) }
    let clause: String = "using \(target.path(table.name)) (\(table.tags.map(\.quoted).joined(separator: ",")))"
    for (name, values) in children {
      let tags: [String] = try zip(table.tags, values).map { try $0.literal($1) }
      guard let old = present[Array(name.utf8)] else {
        let text: String = " \(target.path(name)) \(clause) tags (\(tags.joined(separator: ",")))"
        try batch.add(StatementBatch.Part(table: name, text: text))
        continue
      }
      for (index, tag) in table.tags.enumerated() where !tag.areEqual(old[index], values[index]) {
        guard request.overwrites else {
          throw CopyConflict(
            description: "`\(name)` has the tag \(tag.quoted) = \(try tag.literal(old[index])) in \(request.target), "
              + "and \(tags[index]) in the source; give --overwrite to replace it")
        }
        try target.run("alter table \(target.path(name)) set tag \(tag.quoted) = \(tags[index])")
      }
    }
    try batch.flush()
  }

  /// Sets `ttl` and `comment` of child tables and normal tables. Without `--overwrite`, the target keeps its own.
  func copyTableOptions() throws {
    let items: [String] = ["table_name", "`ttl`", "table_comment"]
    let hasOptions: String = "(`ttl` > 0 or table_comment is not null) and type in ('CHILD_TABLE', 'NORMAL_TABLE')"
    let list: String = "information_schema.ins_tables"
    try source.forEachPage(selecting: items, from: list, where: [source.isOwn, hasOptions]) { page in
      let wanted = Dictionary(page.map { ($0.name, $0.values) }) { first, _ in first }
      let isListed: String = "table_name in (\(page.map { SQLValues.quoted($0.name) }.joined(separator: ",")))"
      try target.forEachPage(selecting: items, from: list, where: [target.isOwn, isListed]) { present in
        for (name, old) in present where canName(name) {
          for (index, option) in ["ttl", "comment"].enumerated() {
            guard let value = wanted[name]?[index], value.scalarText != old[index].scalarText else { continue }
            let statement: String =
              "alter table \(target.path(name)) \(option) \(value.number ?? SQLValues.quoted(value.text ?? ""))"
            let isFree: Bool = request.overwrites || old[index].isNull || old[index].number == "0"
            if let reason = isFree ? refusal(of: statement) : "the target has its own" {
              tell("not copied: the `\(option)` of `\(name)`: \(reason)")
            } else {
              try target.run(statement)
            }
          }
        }
      }
    }
  }
}
