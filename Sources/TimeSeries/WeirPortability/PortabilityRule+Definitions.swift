import WeirRuntime
import WeirSeries
import WeirSyntax

// The limits on databases and tables.
extension PortabilityRule {
  static let definitions: [PortabilityRule] = [
    Self(
      "keep", "`keep` has one to three ascending lengths, each at least a day and three times `duration`",
      .statement(invalidKeep)),
    Self(
      "database-option", "options such as `replica` have a range, and those of TDengine 2, such as `days`, are gone",
      .statement { statement, _ in
        statement.databaseOptions.first { option in
          if ["day", "days", "blocks", "cache", "cachelast", "quorum", "fsync"].contains(option.word) { return true }
          guard let range = optionRanges[option.word], let number = option.value?.wholeNumber else { return false }
          return !range.contains(number)
        }?.keyword?.span
      }),
    Self(
      "fixed-option", "`alter database` does not change `duration`, `comp`, `pagesize` or `encrypt_algorithm`",
      .statement { statement, _ in
        guard case .maintainDatabase(let alter) = statement.kind else { return nil }
        let fixed = ["duration", "comp", "pagesize", "encrypt_algorithm"]
        return alter.options.first { fixed.contains($0.word) }?.keyword?.span
      }),
    Self(
      "table-option", "`ttl` is a whole number, and `comment` has at most 1,024 bytes",
      .statement { statement, _ in
        statement.tableOptions.first { option in
          guard case .constant(let value) = option.value?.kind else { return false }
          if option.word == "comment", case .string(let text) = value { return text.text.utf8.count > 1024 }
          return option.word == "ttl" && option.value?.wholeNumber == nil
        }?.keyword?.span
      }),
    Self(
      "composite-key", "the second column of a key is INT, BIGINT or VARCHAR, and comes with `create`",
      .statement { statement, _ in
        let (columns, tags) = statement.definitions
        guard case .createTable = statement.kind else { return (columns + tags).first(where: \.isKey)?.name.span }
        let types = ["timestamp", "int", "integer", "bigint", "varchar", "binary"]
        let key = columns.first { $0.isKey && !types.contains($0.type.words.first?.lowercased() ?? "") }
        return (key ?? tags.first(where: \.isKey))?.name.span
      }),
    Self(
      "column-option", "an option of a column has a value, as in `compress 'lz4'`",
      .statement { statement, _ in
        let options = statement.definitions.columns.flatMap(\.options)
        return options.first { $0.value == nil && !["not", "null"].contains($0.word) }?.keyword?.span
      }),
    Self(
      "topic-first", "Topic must be dropped first, then its database",
      .statement { statement, check in
        guard case .drop(let drop) = statement.kind, drop.kind == .database, let site = check.site else { return nil }
        return drop.names.first { name in site.topics.contains { $0.database == name.last.seriesText } }?.span
      }),
    Self(
      "type-name", "a string type has a length, and there is no BOOLEAN or NUMERIC",
      .statement { statement, _ in
        let defined = statement.definitions
        return (defined.columns + defined.tags).map(\.type).first { type in
          let word = type.words.first?.lowercased() ?? ""
          let needsLength = ["binary", "varchar", "nchar", "varbinary", "geometry"].contains(word)
          return needsLength ? type.parameters.isEmpty : ["boolean", "numeric"].contains(word)
        }?.span
      }),
    Self(
      "json-tag", "a JSON tag is the only tag of its super table, and no column is JSON",
      .statement { statement, _ in
        let (columns, tags) = statement.definitions
        return (columns + (tags.count > 1 ? tags : [])).first { DataType(known: $0.type)?.kind == .json }?.type.span
      }),
    Self(
      "row-size", "a row has at most 4,096 columns with its tags, and 65,531 bytes; a letter of NCHAR counts 4",
      .statement { statement, check in
        if case .createTable(let create) = statement.kind,
          create.kind == .virtualTable || create.options.contains(where: { $0.word == "virtual" })
        {
          return nil
        }
        let (defined, altered) = (statement.definitions, statement.altered(check))
        let count = 4096 - (altered?.tags.count ?? defined.tags.count)
        return excess(defined.columns, altered?.columns, count: count, bytes: 65_531)
      }),
    Self(
      "tags-size", "a super table has at most 128 tags, with 16,384 bytes",
      .statement { excess($0.definitions.tags, $0.altered($1)?.tags, count: 128, bytes: 16_384) }),
    Self(
      "super-table-change", "a super table has no `ttl`, and its columns keep their names",
      .statement { statement, check in
        guard case .alterTable(let alter) = statement.kind, case .family = check.table(alter.table) else { return nil }
        return alter.changes.compactMap { change -> SourceSpan? in
          switch change {
          case .renameColumn(let name, _): name.span
          case .options(let options): options.first { $0.word == "ttl" }?.keyword?.span
          default: nil
          }
        }.first
      }),
    Self(
      "stable-word", "`create stable` and `alter stable` name a super table",
      .statement { statement, check in
        switch statement.kind {
        case .createSubtables: break
        case .alterTable(let alter): guard case .table = check.table(alter.table) else { return nil }
        default: return nil
        }
        let text = check.session.sources[statement.span]?.text(statement.span) ?? ""
        let words = text.split(maxSplits: 2, whereSeparator: \.isWhitespace)
        return words.count > 1 && words[1].lowercased() == "stable" ? statement.span : nil
      }),
    Self(
      "modify-column", "`alter table` modifies one column at a time",
      .statement { statement, _ in
        guard case .alterTable(let alter) = statement.kind, alter.changes.count > 1,
          case .modifyColumn = alter.changes[0]
        else { return nil }
        return statement.span
      }),
    Self(
      "set-tag", "`set tag` names each tag once",
      .statement { statement, _ in
        guard case .alterTable(let alter) = statement.kind else { return nil }
        var seen: Set<String> = []
        return alter.tagSettings.compactMap(\.column.seriesName).first { !seen.insert($0.seriesText).inserted }?.span
      }),
    Self(
      "update", "`update` has no subqueries and no functions of the script language; TDengine 3.3 has no `update`",
      .statement { statement, _ in
        guard case .update(let update) = statement.kind else { return nil }
        let parts = (update.settings.map(\.value) + update.conditions).flatMap(\.sqlParts)
        return parts.first { $0.subquery != nil || $0.isScript }?.span
      }),
  ]

  private static let optionRanges: [String: ClosedRange<Int>] = [
    "replica": 1...3, "vgroups": 1...1024, "buffer": 3...16_384, "cachesize": 1...65_536, "comp": 0...2,
    "maxrows": 200...10_000_000, "minrows": 10...1_000_000, "pages": 64...Int(Int32.max) - 1, "pagesize": 1...16_384,
    "tsdb_pagesize": 1...16_384, "stt_trigger": 1...16, "single_stable": 0...1, "keep_time_offset": 0...23,
  ]

  private static func invalidKeep(_ statement: Statement, _ check: PortabilityCheck) -> SourceSpan? {
    let options = statement.databaseOptions
    guard let keep = options.last(where: { $0.word == "keep" }), let written = keep.value?.listed else { return nil }
    let lengths = written.compactMap(minutes)
    var duration = options.last { $0.word == "duration" }?.value.flatMap(minutes)
    if case .maintainDatabase(let alter) = statement.kind {
      duration = check.database(alter.database.seriesText).map { $0.retention.spanMilliseconds / 60_000 }
    }
    let isValid =
      lengths.count == written.count && lengths.count <= 3 && lengths == lengths.sorted()
      && lengths.allSatisfy { $0 >= 1440 && $0 / 3 >= duration ?? 0 }
    return isValid ? nil : keep.keyword?.span
  }

  /// A number of days, or a length such as `12h`.
  private static func minutes(_ length: Expression) -> Int64? {
    if let days = length.wholeNumber { return Int64(Int32(clamping: days)) * 1440 }
    return length.isDuration ? length.milliseconds.map { $0 / 60_000 } : nil
  }

  /// The last of some new or longer columns, if the table would be too wide with them.
  private static func excess(
    _ defined: [ColumnDefinition], _ present: [SeriesColumn]?, count: Int, bytes: Int
  ) -> SourceSpan? {
    let names = Set(defined.map(\.name.seriesText))
    let kept = (present ?? []).filter { !names.contains($0.name) }
    let types = kept.map(\.type) + defined.compactMap { DataType(known: $0.type) }
    return types.count > count || types.map(\.rowBytes).reduce(0, +) > bytes ? defined.last?.name.span : nil
  }
}

extension DataType {
  /// The bytes that TDengine reserves in a row. JSON and BLOB are stored elsewhere.
  fileprivate var rowBytes: Int {
    switch kind {
    case .bool: 1
    case .float: 4
    case .timestamp, .double: 8
    case .integer(let bytes, _): bytes
    case .decimal: length > 18 ? 16 : 8
    case .varbinary where length == Self.lengthMax, .json, .session: 0
    case .varchar, .varbinary, .geometry: length + 2
    case .nchar: 4 * length + 2
    }
  }
}

extension Expression {
  /// Nil for what is no fixed length of time, which the statement reports when it runs.
  func ticks(_ precision: TimePrecision) -> Int64? {
    do {
      let span = try TickSpan(self, precision)
      return span.isCalendar ? nil : span.ticks
    } catch { return nil }
  }

  var milliseconds: Int64? { ticks(.milliseconds) }
}

extension Argument {
  fileprivate var word: String { keyword?.text.lowercased() ?? "" }
}

extension Statement {
  fileprivate var databaseOptions: [Argument] {
    switch kind {
    case .createDatabase(let create): create.options
    case .maintainDatabase(let alter): alter.options
    default: []
    }
  }

  fileprivate var tableOptions: [Argument] {
    switch kind {
    case .createTable(let create): create.options
    case .createSubtables(let children): children.flatMap(\.clause.options)
    case .alterTable(let alter): alter.changes.flatMap { if case .options(let set) = $0 { set } else { [Argument]() } }
    default: []
    }
  }

  /// The columns and tags that it creates or changes.
  fileprivate var definitions: (columns: [ColumnDefinition], tags: [ColumnDefinition]) {
    if case .createTable(let create) = kind { return (create.columns, create.tags) }
    guard case .alterTable(let alter) = kind else { return ([], []) }
    var (columns, tags): ([ColumnDefinition], [ColumnDefinition]) = ([], [])
    for change in alter.changes {
      switch change {
      case .addColumns(let added): columns += added
      case .modifyColumn(let column): columns.append(column)
      case .addTag(let tag), .modifyTag(let tag): tags.append(tag)
      default: continue
      }
    }
    return (columns, tags)
  }

  fileprivate func altered(_ check: PortabilityCheck) -> TableShape? {
    if case .alterTable(let alter) = kind, !alter.isVirtual { check.table(alter.table)?.shape } else { nil }
  }
}
