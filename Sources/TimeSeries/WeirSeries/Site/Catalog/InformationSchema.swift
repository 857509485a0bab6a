import WeirAnalytics
import WeirRuntime
import WeirSyntax
import WeirTables

/// The tables that say which databases, tables and streams there are.
package struct InformationSchema {
  static let name = "information_schema"
  /// `information_schema`, and the one about what runs at present.
  package static let names: Set<String> = [name, "performance_schema"]

  let context: QueryContext
  let site: SeriesSite

  init(_ site: SeriesSite, _ context: QueryContext) {
    self.site = site
    self.context = context
  }

  func source(_ table: String) throws -> SeriesSource {
    let (columns, rows) = try content(table)
    let values = try columns.enumerated().map { index, column in
      try Vector.of(rows.map { $0[index] }, column.type.form)
    }
    return SeriesSource(
      columns.map { SeriesSource.Column(name: $0.name, table: table, type: $0.type) }
        + [SeriesSource.Column(name: SeriesSource.tableName, table: table, type: .text, isListed: false)],
      values + [try Vector.repeating(.text(table), .text, count: rows.count)], count: rows.count,
      context.clock.precision)
  }

  /// Nil for a table of another database.
  func columns(of name: QualifiedName) throws -> [SeriesColumn]? {
    guard name.parts.count == 2, InformationSchema.names.contains(name.parts[0].seriesText) else { return nil }
    return try content(name.last.seriesText).columns
  }

  typealias Content = (columns: [SeriesColumn], rows: [[Scalar]])

  private func content(_ table: String) throws -> Content { try Self.arranged(try known(table), as: table) }

  /// The columns of a table that Weir has values for.
  private func known(_ table: String) throws -> Content {
    switch table {
    case "ins_virtual_tables_referencing": references(of: site.databases.flatMap(\.tables))
    case "ins_databases": databases
    case "ins_stables": superTables
    case "ins_tables": tables
    case "ins_tags":
      tags(
        of: try site.databases.flatMap(\.tables).filter { table in
          try table.family != nil
            && AccessGate.permits(.read, to: SeriesSite.Found.table(table).secured, for: context.owner.principal)
        })
    case "ins_columns": columns
    case "ins_streams": streams
    case "ins_views": views(site.databases.flatMap(\.views))
    case "ins_topics": topics
    case "perf_queries": try queries()
    default: try system(table)
    }
  }

  /// The rows as the result of a `show`.
  func shown(_ content: Content) throws -> Table {
    let (columns, rows) = content
    let values = try columns.indices.map { index in try Vector.of(rows.map { $0[index] }, columns[index].type.form) }
    return try SeriesResult(columns: columns, values: values, count: rows.count, partitions: []).table(context.clock)
  }

  /// The id of the only vgroup of the database at an index. TDengine's begin with 2.
  func vgroup(ofDatabase index: Int) -> Scalar { .integer(Int64(index + 2)) }

  func text(_ name: String) -> SeriesColumn { SeriesColumn(name: name, type: .text) }
  func number(_ name: String) -> SeriesColumn { SeriesColumn(name: name, type: .bigint) }
  func time(_ name: String) -> SeriesColumn { SeriesColumn(name: name, type: .timestamp) }

  /// A moment that was noted in nanoseconds.
  func moment(_ nanoseconds: Int64) -> Scalar {
    .integer(context.clock.precision.ticks(ofNanoseconds: nanoseconds))
  }

  private var databases: Content {
    let columns = [
      text("name"), time("create_time"), number("ntables"), text("precision"), number("vgroups"), number("replica"),
      text("status"), number("wal_level"), text("duration"), text("keep"), text("cachemodel"),
      number("wal_fsync_period"), text("strict"), number("minrows"), number("maxrows"), number("comp"),
    ]
    // taosdump takes no null for these or for `keep`, so clients get TDengine's defaults and its longest `keep`.
    let isForClient = DeclaredColumns.isRecording
    let defaults: [Scalar] = [.text("on"), .integer(100), .integer(4096), .integer(2)].map { isForClient ? $0 : .null }
    let system = Self.names.sorted().map { name -> [Scalar] in
      let known: [Scalar] = [.text(name), .null, .integer(Int64(Self.tableNames(in: name).count)), .text("ms")]
      return known + [.null, .null, .text("ready")] + [Scalar](repeating: .null, count: 9)
    }
    let rows = site.databases.map { database -> [Scalar] in
      // TDengine has a `keep` for each of three tiers of storage.
      let longest: String? = isForClient ? "\(database.precision.keepDaysMax)d" : nil
      let length: String? = database.retention.keepMilliseconds.map(Retention.text) ?? longest
      let keep = length.map { [String](repeating: $0, count: 3) }
      let own: [Scalar] = [
        .text(database.name), moment(database.created), .integer(Int64(database.tables.count)),
        .text(database.precision.rawValue), .integer(1), .integer(1), .text("ready"),
        .integer(database.walLevel), .text(Retention.text(database.retention.spanMilliseconds)),
        keep.map { .text($0.joined(separator: ",")) } ?? .null, .text("none"),
        database.fsyncPeriod.map { .integer($0) } ?? .null,
      ]
      return own + defaults
    }
    return (columns, system + rows)
  }

  private var superTables: Content {
    let columns = [
      text("stable_name"), text("db_name"), time("create_time"), number("columns"), number("tags"),
      text("table_comment"), SeriesColumn(name: "isvirtual", type: .bool),
    ]
    let rows = site.databases.flatMap { database in
      database.superTables.map { family -> [Scalar] in
        [
          .text(family.name), .text(database.name), moment(family.created), .integer(Int64(family.columns.count)),
          .integer(Int64(family.tags.count)), family.options.shownComment, .integer(family.options.isVirtual ? 1 : 0),
        ]
      }
    }
    return (columns, rows)
  }

  private var tables: Content {
    let columns = [
      text("table_name"), text("db_name"), time("create_time"), number("columns"), text("stable_name"), number("uid"),
      number("vgroup_id"), number("ttl"), text("table_comment"), text("type"),
    ]
    let tables = site.databases.enumerated().flatMap { index, database in
      database.tables.map { ($0, vgroup(ofDatabase: index)) }
    }
    let rows = tables.enumerated().map { index, entry -> [Scalar] in
      let (table, vgroup) = entry
      return [
        .text(table.name), .text(table.database.name), moment(table.created), .integer(Int64(table.columns.count)),
        table.family.map { .text($0.name) } ?? .null, .integer(Int64(index + 1)), vgroup,
        .integer(table.options.ttlDays), table.options.shownComment, .text(table.typeName),
      ]
    }
    return (columns, rows)
  }

  /// `ins_tags` and `show tags`: a row for each tag of some tables.
  func tags(of tables: [SeriesTable]) -> Content {
    let columns = ["table_name", "db_name", "stable_name", "tag_name", "tag_type", "tag_value"].map(text)
    let rows = tables.flatMap { table -> [[Scalar]] in
      zip(table.tagColumns, table.tags).map { tag, value -> [Scalar] in
        [
          .text(table.name), .text(table.database.name), table.family.map { .text($0.name) } ?? .null, .text(tag.name),
          .text(tag.type.kind == .json && !isAsDeclared ? "JSON(16382)" : tag.type.declaration),
          written(value, as: tag.type),
        ]
      }
    }
    return (columns, rows)
  }

  /// The string of a tag's value, with TDengine's numbers of decimals.
  private func written(_ value: Scalar, as type: DataType) -> Scalar {
    switch (type.kind, value) {
    case (.bool, .integer(let flag)): .text(String(flag != 0))
    case (.float, .real(let number)): .text(NumberText.fixed(Double(Float(number)), digits: 5))
    case (.double, .real(let number)): .text(NumberText.fixed(number, digits: 9))
    case (.json, .text(let text)) where !isAsDeclared: .text(Self.withSortedKeys(text))
    default: value.converted(to: .text, context.clock)
    }
  }

  private var isAsDeclared: Bool { context.owner.legacy.showsColumnsAsDeclared }

  /// A JSON tag with its members in the order of their names. One with lists or objects stays as it is.
  private static func withSortedKeys(_ text: String) -> String {
    guard case .object(let members)? = try? JSONParser.document(text) else { return text }
    var parts: [String] = []
    for member in members.sorted(by: { $0.name.bytesPrecede($1.name) }) {
      let name: String = JSONDisplay.string(member.name)
      switch member.value {
      case .null: parts.append("\(name):null")
      case .bool(let flag): parts.append("\(name):\(flag)")
      case .number(let digits): parts.append("\(name):\(digits)")
      case .string(let string): parts.append("\(name):\(JSONDisplay.string(string))")
      case .array, .object: return text
      }
    }
    return "{\(parts.joined(separator: ","))}"
  }

  /// The bytes of a column in TDengine, where a string has two more for its length, and a letter of NCHAR has four.
  private func length(of type: DataType) -> Int {
    guard type.form == .text, !isAsDeclared else { return type.size }
    return type.size * (type.kind == .nchar ? 4 : 1) + 2
  }

  private var columns: Content {
    let columns = ["table_name", "db_name", "table_type", "col_name", "col_type"].map(text) + [number("col_length")]
    func rows(_ table: String, _ database: String, _ type: String, _ columns: [SeriesColumn]) -> [[Scalar]] {
      columns.map {
        [
          .text(table), .text(database), .text(type), .text($0.name), .text($0.type.declaration),
          .integer(Int64(length(of: $0.type))),
        ]
      }
    }
    return (
      columns,
      site.databases.flatMap { database in
        database.superTables.flatMap { rows($0.name, database.name, "SUPER_TABLE", $0.columns) }
          + database.tables.flatMap {
            rows($0.name, database.name, $0.typeName, $0.columns)
          }
      }
    )
  }

  /// `ins_views` and `show views`.
  func views(_ views: [SeriesView]) -> Content {
    (
      ["view_name", "db_name", "effective_user", "type", "query_sql"].map(text) + [time("create_time")],
      views.map { view -> [Scalar] in
        let words = [view.name, view.owner.database ?? "", view.owner.user, "NORMAL", view.definition.text]
        return words.map { .text($0) } + [moment(view.definition.now)]
      }
    )
  }

  private var streams: Content {
    let columns = [
      text("stream_name"), time("create_time"), text("sql"), text("status"), text("source_db"), text("target_db"),
      text("target_table"), number("watermark"), text("trigger"), text("message"), number("late_rows"),
      text("db_name"), number("notify_sent"), number("notify_queued"), number("notify_dropped"), text("notify_error"),
    ]
    func sending(_ outbox: NoticeOutbox?) -> [Scalar] {
      guard let outbox else { return [Scalar](repeating: .null, count: 4) }
      let states = outbox.routes.map(\.state)
      let counts = [states.map(\.sentCount), states.map(\.events.count), states.map(\.droppedCount)]
      return counts.map { .integer(Int64($0.reduce(0, +))) } + [outbox.failure.map(Scalar.text) ?? .null]
    }
    let rows = site.streams.map { stream -> [Scalar] in
      let own: [Scalar] = [
        .text(stream.name), moment(stream.created), .text(stream.text), .text(stream.status),
        .text(stream.sourceDatabase), .text(stream.targetDatabase), .text(stream.targetName),
        .integer(stream.options.watermark), .text(stream.options.trigger.name),
        stream.message.map { .text($0) } ?? .null,
        .integer(Int64(((stream.core as? WindowStreamCore)?.agenda.lateRows.count ?? 0) + stream.untreated.count)),
        .text(stream.database),
      ]
      return own + sending(stream.outbox)
    }
    let lost = site.lostStreams.map { stream -> [Scalar] in
      let known: [Scalar] = [
        .text(stream.name), moment(stream.definition.now), .text(Secrets.masked(stream.definition.text)),
        .text("failed"),
      ]
      let last: [Scalar] = [.text(stream.message), .null, .text(stream.database ?? stream.definition.database)]
      return known + [Scalar](repeating: .null, count: 5) + last + sending(nil)
    }
    return (columns, rows + lost)
  }
}

extension TableOptions {
  fileprivate var shownComment: Scalar { comment.map { .text($0) } ?? .null }
}

extension SeriesTable {
  fileprivate var typeName: String { (isVirtual ? "VIRTUAL_" : "") + (family == nil ? "NORMAL_TABLE" : "CHILD_TABLE") }
}
