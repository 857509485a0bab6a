import WeirRuntime
import WeirSyntax
import WeirTables

// The warnings about parts of a statement that have no effect. All throw `.value` when all warnings are errors.
extension StatementRun {
  /// Whether a warning may tell the user about a table. The statement itself does not need that right.
  private func permits(_ access: TableAccess, to table: SeriesSite.Found?) throws -> Bool {
    try table.map { table in try AccessGate.permits(access, to: table.secured) } ?? false
  }

  // MARK: Tags

  /// A writer repeats its tags in every statement, so a session hears of one tag of a super table only so often.
  private static let tagWarningsMax: Int = 3

  /// Reports the values of a `using` clause that differ from the tags of a table that exists.
  func reportIgnoredTags(_ clause: SubtableClause, of table: SeriesTable, _ reader: ValueReader) throws {
    guard let family = table.family, family.name == clause.superTable.last.seriesText,
      clause.tagValues.count == (clause.tagNames.isEmpty ? family.tags.count : clause.tagNames.count)
    else { return }
    for (index, written) in clause.tagValues.enumerated() {
      guard let tag = clause.tagNames.isEmpty ? index : family.tags.index(of: clause.tagNames[index]) else { continue }
      switch written.kind {
      case .constant(.string(let literal)) where table.tags[tag].letters == literal.text: continue
      case .constant(.number(let literal)) where literal.bigint.map(Scalar.integer) == table.tags[tag]: continue
      case .constant, .name:
        try reportIgnoredTag(tag, of: table, reader) { try reader.value(written, for: family.tags[tag]) }
      // An expression may call script code, or give another value each time.
      default: continue
      }
    }
  }

  /// - Parameter value: reads the given value. One that is null or invalid says nothing about the tag.
  func reportIgnoredTag(_ tag: Int, of table: SeriesTable, _ reader: ValueReader, value: () throws -> Scalar) throws {
    // A value that is not stored has no losses of its own.
    guard let receiver = LossReceiver.suspend() else { return }
    let given: Scalar = (try? value()) ?? .null
    LossReceiver.ofTask.value = receiver
    // A tag that is given as `now` means the creation of the table.
    guard !given.isNull, given != table.tags[tag], given != .integer(reader.now), let family = table.family,
      family.tags[tag].type.kind != .json || Self.members(ofJSON: given) != Self.members(ofJSON: table.tags[tag])
    else { return }
    let key: String = "ignored-tag \(family.database.name) \(family.name) \(tag) "
    guard
      session.fails(on: .ignoredTag)
        || (0..<Self.tagWarningsMax).contains(where: { session.notices.isFirst(key + "\($0)") })
    else { return }
    let mayRead: Bool = try permits(.read, to: .table(table))
    try Loss(
      .ignoredTag, count: 1, target: "the tag `\(table.tagColumns[tag].name)` of a table that exists",
      example: mayRead ? "`\(table.name)` has \(table.tags[tag].literal), not \(given.literal)" : nil,
      hint: "change a tag with `alter table … set tag`"
    ).report()
  }

  /// The members of a JSON tag, without their order and their blanks.
  private static func members(ofJSON tag: Scalar) -> Set<String> {
    Set((tag.letters ?? "").filter { !$0.isWhitespace }.split { "{,}".contains($0) }.map(String.init))
  }

  // MARK: History

  /// Warns of a new stream that leaves out the stored rows of its source, and whose target has no results either.
  func warnOfSkippedHistory(of stream: SeriesStream, _ create: CreateStreamStatement) throws {
    let isExplicit: Bool = create.options.contains { if case .fillHistory = $0.kind { true } else { false } }
    guard !stream.options.fillsHistory, !isExplicit, stream.options.trigger != .forceWindowClose, create.target != nil,
      !site.isRepeating, stream.source.lastTime != nil, stream.target.store.rowCount == 0
    else { return }
    if case .period? = create.event?.kind { return }
    let first: Int64 = max(0, stream.expiry(now: site.now))
    let count: Int = try stream.source.rowCount(first...stream.source.source.precision.ticksMax, of: nil)
    guard count > 0 else { return }
    let rows: String = stream.source.store.isVirtual ? "rows" : count == 1 ? "1 row" : "\(count) rows"
    try session.warn(
      .skippedHistory, at: create.name.span, "`\(stream.source.name)` has \(rows) that the stream skips",
      hint: create.event == nil
        ? "write `fill_history 1` to process stored rows, or `fill_history 0` if only new rows are meant"
        : "write `stream_options(fill_history)` to process stored rows")
  }

  // MARK: If not exists

  /// Warns if the statement of a stream, view or topic is not the stored one.
  func warnOfKeptDefinition(_ stored: JournalStatement, of kind: String, _ name: Identifier, text: String) throws {
    guard !site.isRepeating, !text.isEmpty, !isSame(text, as: stored, of: kind) else { return }
    try session.warn(
      .keptDefinition, at: name.span, "the \(kind) `\(name.text)` exists with another definition, which stays",
      hint: "drop the \(kind) to create it anew")
  }

  /// Warns if a stored table lacks a part of a definition. Further columns and longer strings may come from `alter`.
  func warnOfKeptTable(_ create: CreateTableStatement, in database: SeriesDatabase) throws {
    let name: Identifier = create.name.last
    let (table, family) = (database.table(name.seriesText), database.superTable(name.seriesText))
    // An invalid definition is no error here.
    guard !site.isRepeating, let columns = try? columns(create.columns), let tags = try? self.columns(create.tags),
      let stored = family?.columns ?? table?.columns,
      case let lacksKey = create.columns.dropFirst().first?.isKey == true
        && (family?.store ?? table?.store)?.hasSecondKey == false,
      let difference = Self.difference(columns, from: stored, "column")
        ?? (lacksKey ? "`\(columns[1].name)` is no part of its key" : nil)
        ?? Self.difference(tags, from: family?.tags ?? table?.tagColumns ?? [], "tag")
    else { return }
    guard try permits(.describe, to: family.map { .family($0) } ?? table.map { .table($0) }) else { return }
    try session.warn(
      .keptDefinition, at: name.span,
      "the table `\(name.text)` exists with another definition, which stays: \(difference)",
      hint: "change it with `alter \(family == nil ? "table" : "stable")`, or drop it")
  }

  private static func difference(_ written: [SeriesColumn], from stored: [SeriesColumn], _ kind: String) -> String? {
    var previous: Int = -1
    for column in written {
      guard let index = stored.index(of: column.name) else { return "it has no \(kind) `\(column.name)`" }
      let type: DataType = stored[index].type
      if type.kind != column.type.kind || type.length < column.type.length {
        return "`\(column.name)` is \(type.declaration), not \(column.type.declaration)"
      }
      if index < previous { return "`\(column.name)` comes before `\(stored[previous].name)`" }
      previous = index
    }
    return nil
  }

  /// Whether two statements on one object differ at most in their spelling.
  private func isSame(_ text: String, as stored: JournalStatement, of kind: String) -> Bool {
    let new = Self.body(of: text, kind, stored.reading, using: session.timeSeriesDatabase ?? "")
    let old = Self.body(of: stored.text, kind, stored.reading, using: stored.database)
    return new.words.elementsEqual(old.words) { (written: [String], kept: [String]) -> Bool in
      written == kept || Self.isName(written, of: kept, in: old.database)
        || Self.isName(kept, of: written, in: new.database)
    }
  }

  private static func isName(_ qualified: [String], of name: [String], in database: String) -> Bool {
    qualified.first == database && qualified.dropFirst().elementsEqual(name)
  }

  private static let tableKeywords: [[String]] = [["from"], ["join"], ["into"], ["stable"]]

  /// The words after the name of a stream, view or topic, with qualified tables, and the database that is in use there.
  private static func body(
    of text: String, _ kind: String, _ reading: TextReading?, using database: String
  ) -> (words: ArraySlice<[String]>, database: String) {
    var rest: ArraySlice<[String]> = words(of: text, reading).drop { $0 != [kind] }.dropFirst()
    if rest.starts(with: [["if"], ["not"], ["exists"]]) { rest = rest.dropFirst(3) }
    let qualifier: String? = rest.popFirst()?.dropLast().last
    // A view reads the tables of its own database.
    let own: String = kind == "view" ? qualifier ?? database : database
    // For each open parenthesis, whether it has a query. In the others, `from` belongs to a function such as `trim`.
    var hasQuery: [Bool] = []
    for index in rest.indices.dropLast() {
      if rest[index] == ["("] { hasQuery.append(rest[index + 1] == ["select"]) }
      if rest[index] == [")"] { _ = hasQuery.popLast() }
      guard hasQuery.last != false, tableKeywords.contains(rest[index]), rest[index + 1].count == 1,
        let first = rest[index + 1][0].first, first.isLetter || first.isNumber || first == "_"
      else { continue }
      rest[index + 1].insert(own, at: 0)
    }
    return (rest, own)
  }

  /// The tokens of a statement, with the parts of a qualified name together. Only quotes keep capitals.
  private static func words(of text: String, _ reading: TextReading?) -> [[String]] {
    let source: SourceText = SourceText(name: "", text: text, reading: reading)
    var names: TimeSeriesNames = TimeSeriesNames()
    names.isDatabaseInUse = true
    var words: [[String]] = []
    var followsDot: Bool = false
    for token in tokenize(source, names) where token.kind != .semicolon && token.kind != .endOfText {
      defer { followsDot = token.kind == .dot }
      let written: String = String(decoding: source.bytes[Int(token.start)..<Int(token.end)], as: UTF8.self)
      let word: String
      switch token.kind {
      case .dot: continue
      case .word, .closedWord: word = written.filter { $0 != "`" }
      case .singleQuoted, .doubleQuoted: word = "'" + unescaped(written)
      default: word = written.lowercased()
      }
      if followsDot, !words.isEmpty { words[words.count - 1].append(word) } else { words.append([word]) }
    }
    return words
  }

  /// A string without its quotes, and without the escapes that only one kind of quotes needs.
  private static func unescaped(_ quoted: String) -> String {
    var rest: Substring = quoted.dropFirst().dropLast()
    var kept: String = ""
    while let letter = rest.popFirst() {
      if letter != "\\" || (rest.first != "'" && rest.first != "\"") { kept.append(letter) }
      if letter == "\\", let next = rest.popFirst() { kept.append(next) }
      if letter == quoted.first, rest.first == letter { rest.removeFirst() }
    }
    return kept
  }
}
