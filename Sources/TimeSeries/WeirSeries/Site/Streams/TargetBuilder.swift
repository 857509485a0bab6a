import WeirRuntime
import WeirSyntax
import WeirTables

/// Finds or makes the table that a stream writes to, and says which of its columns and tags get what.
final class TargetBuilder {
  private let create: CreateStreamStatement
  private let name: String
  private let database: SeriesDatabase
  private let output: [SeriesColumn]
  private let keys: [WindowScope.Key]
  private let context: QueryContext

  init(
    _ create: CreateStreamStatement, _ name: String, _ database: SeriesDatabase, output: [SeriesColumn],
    keys: [WindowScope.Key], _ context: QueryContext
  ) {
    (self.create, self.name, self.database) = (create, name, database)
    (self.output, self.keys, self.context) = (output, keys, context)
  }

  /// - Parameter order: for an existing super table, the output column of each value that it gets; nil for all in
  ///   their order.
  /// - Returns: a target whose table may have to be added to its database.
  func build(order: [Int]? = nil) throws -> StreamTarget {
    if create.event != nil, keys.isEmpty { return try normalTable() }
    if let family = database.superTable(name) { return try existing(family, order) }
    guard !database.hasTable(name) else {
      throw KernelError.value("a stream writes to a super table, and `\(name)` is none")
    }
    try database.requireNew(name)
    return try new(name)
  }

  func target(
    _ destination: StreamTarget.Destination, _ sources: [Int?], _ tags: [StreamTarget.Tag]
  ) throws -> StreamTarget {
    guard sources.compactMap({ $0 }).allSatisfy(output.indices.contains) else { throw wrongColumnCount(sources.count) }
    let target = StreamTarget(
      destination, sources: sources, types: output.map(\.type), tags: tags,
      tagValues: try (create.tags ?? []).map { tag in
        try tag.value.map(keyValue) ?? { _ in .null }
      }, from: context.clock, childName: try childName())
    // The newer form lets partitions share a table.
    if create.subtable != nil, create.event == nil, !context.owner.legacy.sharesSubtables {
      target.owners = SubtableOwners()
    }
    return target
  }

  // MARK: A normal table

  /// The target of events that have no partitions.
  private func normalTable() throws -> StreamTarget {
    guard create.tags == nil, create.subtable == nil else {
      throw KernelError.value("only the partitions of a stream have tags and names of their own")
    }
    guard database.superTable(name) == nil else {
      throw KernelError.value("`\(name)` is a super table: without `partition by` a stream writes to a normal one")
    }
    if let table = database.table(name) {
      guard table.family == nil else { throw KernelError.value("`\(name)` belongs to a super table") }
      return try target(.table(table), try sources(in: table.columns), [])
    }
    try database.requireNew(name)
    let (columns, hasSecondKey) = try newColumns()
    try requireDifferent(columns)
    let table = try SeriesTable(
      name, in: database, columns: columns, hasSecondKey: hasSecondKey, created: context.site.now)
    return try target(.table(table), columns.indices.map { $0 }, [])
  }

  // MARK: A new super table

  private func new(_ name: String) throws -> StreamTarget {
    let (columns, hasSecondKey) = try newColumns()
    let tags = try newTags(beside: columns)
    try requireDifferent(columns + tags.map(\.column))
    let family = try SuperTable(
      name, in: database, columns: columns, tags: tags.map(\.column), hasSecondKey: hasSecondKey,
      created: context.site.now)
    return try target(.family(family), columns.indices.map { $0 }, tags.map(\.source))
  }

  private func newColumns() throws -> (columns: [SeriesColumn], hasSecondKey: Bool) {
    var columns = output
    var hasSecondKey = false
    if !create.columns.isEmpty {
      guard create.columns.count == output.count else { throw wrongColumnCount(create.columns.count) }
      for (index, column) in create.columns.enumerated() { columns[index].name = column.name.seriesText }
      if let place = create.columns.firstIndex(where: \.isKey), place > 0 {
        guard place == 1, [.integer, .unsigned, .text].contains(columns[1].type.form) else {
          throw KernelError(
            .value, "only the second column, an integer or a text, can belong to the key", rule: .keyPosition)
        }
        hasSecondKey = true
      }
    }
    guard columns.count > 1 else { throw StreamTerms.unsupported("a stream gives a value beside the time") }
    return (columns, hasSecondKey)
  }

  private func requireDifferent(_ columns: [SeriesColumn]) throws {
    var seen: Set<String> = []
    for column in columns where !seen.insert(column.name).inserted {
      throw KernelError(.name, "Column already exists: \(column.name)")
    }
  }

  private func newTags(beside columns: [SeriesColumn]) throws -> [(column: SeriesColumn, source: StreamTarget.Tag)] {
    guard let written = create.tags else {
      if create.event != nil { return keyTags }
      // The output of another stream brings such a tag as a column.
      let names = [StreamTerms.groupNumberName, "group_id"] + columns.indices.map { "group_id\($0)" }
      let free = names.first { columns.index(of: $0) == nil } ?? StreamTerms.groupNumberName
      return [(SeriesColumn(name: free, type: .groupNumber), .groupNumber)]
    }
    return try written.enumerated().map { index, tag in
      let source = tag.value == nil ? self.source(of: tag.name.seriesText) : .computed(index)
      let known: DataType = if case .key(let index) = source { keys[index].expression.type } else { .text }
      return (SeriesColumn(name: tag.name.seriesText, type: try tag.type.map { try DataType($0) } ?? known), source)
    }
  }

  /// All keys of an event's partitions; the name of a child has another one as a tag.
  private var keyTags: [(column: SeriesColumn, source: StreamTarget.Tag)] {
    keys.enumerated().map { index, key in
      let isTable = key.column == SeriesSource.tableName
      let name = isTable ? "tag_tbname" : key.column ?? key.text
      return (
        SeriesColumn(name: name, type: isTable ? DataType(.varchar, length: 270) : key.expression.type), .key(index)
      )
    }
  }

  /// The partition expression that is called as a tag.
  private func source(of tag: String) -> StreamTarget.Tag {
    let place = keys.firstIndex(where: { $0.alias == tag }) ?? keys.firstIndex(where: { $0.column == tag })
    return place.map { .key($0) } ?? .null
  }

  // MARK: A super table that is there

  private func existing(_ family: SuperTable, _ order: [Int]?) throws -> StreamTarget {
    try target(.family(family), try sources(in: family.columns, order), try existingTags(family))
  }

  /// For each column of a table that is there the output column that it takes.
  private func sources(in columns: [SeriesColumn], _ order: [Int]? = nil) throws -> [Int?] {
    let order: [Int] = order ?? Array(output.indices)
    var sources = [Int?](repeating: nil, count: columns.count)
    if create.columns.isEmpty {
      guard order.count == columns.count else { throw wrongColumnCount(columns.count) }
      for index in sources.indices { sources[index] = order[index] }
    } else {
      guard create.columns.count == order.count else { throw wrongColumnCount(create.columns.count) }
      for (index, column) in create.columns.enumerated() {
        guard let place = columns.index(of: column.name), sources[place] == nil else {
          throw ScriptError(.name, "the target has no column `\(column.name.text)`", at: column.name.span)
        }
        sources[place] = order[index]
      }
      guard sources[0] != nil else { throw KernelError.value("a stream writes the timestamps of its target") }
    }
    if create.event != nil { try compare(columns, taking: sources) }
    return sources
  }

  /// Compares the columns of a target of the newer form with those of the query.
  /// - Throws: `.name` where both have some names in different orders, so that values would change places.
  private func compare(_ columns: [SeriesColumn], taking sources: [Int?]) throws {
    let (own, given) = (columns.map(\.name), output.map(\.name))
    if create.columns.isEmpty, own != given {
      let lists = "(\(own.joined(separator: ", "))), and the query gives (\(given.joined(separator: ", ")))"
      guard Set(given).count < given.count || own.filter(given.contains) == given.filter(own.contains) else {
        throw ScriptError(
          .name, "the target `\(name)` has the columns \(lists)", at: create.target?.span ?? create.span,
          hint: "write the items in the order of the target, or list their columns after its name")
      }
      try reportDifference("has the columns \(lists): they are written by position")
    }
    for case let (column, source?) in zip(columns, sources) { try compareType(of: column, with: output[source].type) }
  }

  private func compareType(of column: SeriesColumn, with type: DataType) throws {
    guard column.type.kind != type.kind else { return }
    try reportDifference("has `\(column.name)` as \(column.type.name), and gets \(type.name): values are converted")
  }

  /// Reports a difference between a stream of the newer form and its target, for which TDengine refuses the stream.
  private func reportDifference(_ text: String) throws {
    if context.owner.isPortable { throw ServerLimit.streamTarget.refusal(at: create.target?.span ?? create.span) }
    context.site.site.notifyOnce(["the target `\(name)` \(text); TDengine refuses such a stream"])
  }

  private func existingTags(_ family: SuperTable) throws -> [StreamTarget.Tag] {
    guard let written = create.tags else {
      if create.event != nil {
        let tags = keyTags
        return try family.tags.map { tag in
          guard let key = tags.first(where: { $0.column.name == tag.name }) else { return .null }
          try compareType(of: tag, with: key.column.type)
          return key.source
        }
      }
      return family.tags.map { StreamTerms.isGroupNumber($0.name) ? .groupNumber : .null }
    }
    guard Set(written.map(\.name.seriesText)).count == written.count else {
      throw KernelError(.name, "a tag of the target is named twice")
    }
    var tags = [StreamTarget.Tag](repeating: .null, count: family.tags.count)
    for (index, tag) in written.enumerated() {
      let number = StreamTerms.isGroupNumber(tag.name.seriesText) ? StreamTerms.groupNumberName : nil
      guard let place = family.tags.index(of: tag.name) ?? family.tags.firstIndex(where: { $0.name == number }) else {
        throw ScriptError(.name, "the target has no tag `\(tag.name.text)`", at: tag.name.span)
      }
      if create.event != nil, let type = tag.type { try compareType(of: family.tags[place], with: try DataType(type)) }
      tags[place] = tag.value == nil ? source(of: tag.name.seriesText) : .computed(index)
    }
    return tags
  }

  private func wrongColumnCount(_ expected: Int) -> KernelError {
    .shape("the query gives \(output.count) columns for \(expected) of the target")
  }

  // MARK: Names of children

  private func childName() throws -> StreamTarget.KeyValue? {
    guard let expression = create.subtable else { return nil }
    guard try context.binder(KeyScope(keys)).bind(expression).type.form == .text else {
      throw ScriptError(.type, "the name of a subtable is a text", at: expression.span)
    }
    return try keyValue(expression)
  }

  /// An expression over the key of a partition.
  private func keyValue(_ expression: Expression) throws -> StreamTarget.KeyValue {
    let bound = try context.binder(KeyScope(keys)).bind(expression)
    let forms = keys.map(\.expression.type.form)
    return { key in
      let number = Scalar.integer(key.isEmpty ? 0 : StreamTarget.groupNumber(key))
      let columns = try zip(key + [number], forms + [.integer]).map { try Vector.repeating($0, $1, count: 1) }
      return Scalar(try bound.values(RowBatch(columns, count: 1, now: 0)), at: 0, bound.type.form)
    }
  }
}

/// The names that `subtable(…)` and tags can use: the expressions of `partition by`, also as `%%1` and `%%tbname`,
/// and `_tgrpid`.
private final class KeyScope: ExpressionScope {
  private let keys: [WindowScope.Key]

  init(_ keys: [WindowScope.Key]) { self.keys = keys }

  func whole(_ expression: Expression) -> VectorExpression? {
    keys.index(repeatedBy: expression).map { .column($0, keys[$0].expression.type) }
  }

  func column(_ name: Identifier, of table: String?) -> VectorExpression? {
    var wanted = name.seriesText
    if wanted == "_tgrpid" { return .column(keys.count, .bigint) }
    if wanted.hasPrefix("%%") {
      wanted.removeFirst(2)
      if let number = Int(wanted), keys.indices.contains(number - 1) {
        return .column(number - 1, keys[number - 1].expression.type)
      }
    }
    return keys.firstIndex { $0.alias == wanted || $0.column == wanted }.map { .column($0, keys[$0].expression.type) }
  }
}
