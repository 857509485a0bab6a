import WeirTables

/// A super table: the columns and tags that its children share, and the rows of all children.
package final class SuperTable {
  let name: String
  let database: SeriesDatabase
  let created: Int64
  private(set) var columns: [SeriesColumn]
  package private(set) var tags: [SeriesColumn]
  let store: RowStore
  var options = TableOptions()
  var hasSecondKey: Bool { store.hasSecondKey }
  /// Grows when a child gets other tags.
  private(set) var tagVersion = 0
  /// By their ordinal; nil for those that were dropped.
  private(set) var members: [SeriesTable?] = []
  private var tagColumns: [Vector]?
  /// The dropped children whose strings `tagColumns` still holds.
  private var staleCount = 0
  private var index: ChildIndex?
  /// For the last dictionary of symbols that has named children: the ordinal for each code, or -1 where none is known.
  private var symbolOrdinals: (dictionary: SymbolDictionary, byCode: [Int32])?

  /// Building the columns visits every ordinal, so at least this many drops come between two builds.
  private static let spareStaleCount = 4096

  init(
    _ name: String, in database: SeriesDatabase, columns: [SeriesColumn], tags: [SeriesColumn], hasSecondKey: Bool,
    created: Int64
  ) throws {
    (self.name, self.database, self.columns, self.tags) = (name, database, columns, tags)
    self.created = created
    store = try RowStore(columns, in: database, isFamily: true, hasSecondKey: hasSecondKey)
  }

  /// A copy for a `DatabaseVersion`, which `restoreChild` gives its children.
  init(copying other: SuperTable, in database: SeriesDatabase) {
    (name, self.database, columns, tags) = (other.name, database, other.columns, other.tags)
    (created, options) = (other.created, other.options)
    store = RowStore(copying: other.store)
    members = other.members.map { _ in nil }
    tagColumns = other.tagColumns?.map { $0.sharingHeader() }
  }

  /// In the order of their creation.
  var children: [SeriesTable] { members.compactMap { $0 } }

  func addChild(_ name: String, tags: [Scalar], created: Int64) -> SeriesTable {
    let child = SeriesTable(name, of: self, ordinal: members.count, tags: tags, created: created)
    members.append(child)
    store.addLine()
    // Others hold the columns as they were.
    tagColumns = tagColumns?.map { $0.sharingHeader() }
    do {
      for (place, column) in (tagColumns ?? []).enumerated() where place <= tags.count {
        try column.append(scalar: place == 0 ? .text(name) : tags[place - 1])
      }
    } catch {
      // The next reader builds the columns anew, and reports the lack of memory.
      tagColumns = nil
    }
    if let names = tagColumns?[0] as? StringVector { index?.add(names) } else { index = nil }
    return child
  }

  /// Removes the children that a failed insert has added, so that the next ones get their ordinals.
  /// - Precondition: they have no rows.
  func removeMembers(from count: Int) {
    if count < members.count { tagColumns = nil }
    for case let child? in members[count...] { database.remove(child) }
    members.removeSubrange(count...)
    store.removeLines(from: count)
  }

  /// Makes room for children that are restored in any order.
  func reserveMembers(_ count: Int) {
    while members.count < count {
      members.append(nil)
      store.addLine()
    }
  }

  func restoreChild(_ name: String, at ordinal: Int, tags: [Scalar], created: Int64) -> SeriesTable {
    let child = SeriesTable(name, of: self, ordinal: ordinal, tags: tags, created: created)
    members[ordinal] = child
    return child
  }

  /// The ordinals of the children with some names; -1 where there is none.
  func ordinals(of names: Vector) throws -> [Int32] {
    if let symbols = names as? SymbolVector,
      symbols.dictionary === symbolOrdinals?.dictionary || symbols.dictionary.count / 64 < names.count
    {
      return try ordinals(ofSymbols: symbols)
    }
    guard let names = try names.cast(to: .string) as? StringVector else { return [] }
    try findIndex()
    guard let index else { return [Int32](repeating: -1, count: names.count) }
    var last: Int32 = -1
    return (0..<names.count).map { row in
      last = index.ordinal(of: names.bytes(at: row), behind: last)
      return last
    }
  }

  /// Batches of one table share its dictionary, so each name is looked up once.
  private func ordinals(ofSymbols symbols: SymbolVector) throws -> [Int32] {
    var known = symbols.dictionary === symbolOrdinals?.dictionary ? symbolOrdinals?.byCode ?? [] : []
    symbolOrdinals = nil
    known += repeatElement(-1, count: symbols.dictionary.count - known.count)
    let codes = symbols.codes.pointer(Int32.self)
    var last: Int32 = -1
    let ordinals = try (0..<symbols.count).map { row in
      let code = Int(codes[row])
      if known[code] < 0 { known[code] = Int32(try ordinal(of: symbols.symbol(at: row), behind: last) ?? -1) }
      last = known[code]
      return last
    }
    symbolOrdinals = (symbols.dictionary, known)
    return ordinals
  }

  /// The ordinal of the child with a name; nil where there is none.
  /// - Parameter last: the ordinal of the name before, whose successor is tried first.
  func ordinal(of name: String, behind last: Int32 = -1) throws -> Int? {
    if index == nil { try findIndex() }
    var name = name
    let ordinal = name.isEmpty ? -1 : name.withUTF8 { index?.ordinal(of: $0, behind: last) ?? -1 }
    return ordinal < 0 ? nil : Int(ordinal)
  }

  private func findIndex() throws {
    if index == nil, let own = try childColumns()[0] as? StringVector { index = ChildIndex(own) }
  }

  func removeChild(_ child: SeriesTable) {
    (index, symbolOrdinals) = (nil, nil)
    members[child.ordinal] = nil
    store.removeAll(of: child.ordinal)
    staleCount += 1
    // Only new columns free these strings.
    if staleCount > database.memberCount + Self.spareStaleCount { tagColumns = nil }
    // Others hold the columns as they were.
    tagColumns = tagColumns?.map { $0.sharingHeader() }
    do {
      for (column, form) in zip(tagColumns ?? [], [.text] + tags.map(\.type.form)) {
        try column.set(child.ordinal, try Vector.of([.null], form).cell(at: 0))
      }
    } catch {
      // The next reader builds the columns anew, and reports the lack of memory.
      tagColumns = nil
    }
  }

  /// Lets all children go when the table is dropped: they refer to it, and would keep each other.
  func forgetChildren() {
    (tagColumns, index, symbolOrdinals) = (nil, nil, nil)
    members = members.map { _ in nil }
  }

  /// The names of the children, then their tags: an element for each ordinal, also of children that were dropped.
  func childColumns() throws -> [Vector] {
    if let tagColumns { return tagColumns }
    let names = try StringVector(members.map { $0?.name ?? "" })
    let columns =
      try [names]
      + tags.indices.map { index in
        try Vector.of(members.map { $0?.tags[index] ?? .null }, tags[index].type.form)
      }
    tagColumns = columns
    staleCount = 0
    return columns
  }

  // MARK: Changes

  func setTag(_ index: Int, of child: SeriesTable, to value: Scalar) {
    let known = tagColumns
    child.tags[index] = value
    noteTags()
    // A cell cannot tell the empty text from null.
    guard var columns = known, value != .text("") else { return }
    do {
      columns[index + 1] = columns[index + 1].sharingHeader()
      try columns[index + 1].set(child.ordinal, try Vector.of([value], tags[index].type.form).cell(at: 0))
      tagColumns = columns
    } catch {
      // The next reader builds the columns anew, and reports the lack of memory.
    }
  }

  func addTag(_ tag: SeriesColumn) {
    tags.append(tag)
    for child in children { child.tags.append(.null) }
    noteTags()
  }

  func dropTag(_ index: Int) {
    tags.remove(at: index)
    for child in children { child.tags.remove(at: index) }
    noteTags()
  }

  private func noteTags() {
    tagColumns = nil
    tagVersion += 1
    store.noteNames()
  }

  func renameTag(_ index: Int, to name: String) {
    store.noteNames()
    tags[index].name = name
  }

  func changeTagType(_ index: Int, to type: DataType) { tags[index].type = type }

  func addColumn(_ column: SeriesColumn) throws {
    try store.addColumn(column.type.storage(database.precision))
    columns.append(column)
  }

  func dropColumn(_ index: Int) {
    store.dropColumn(index)
    columns.remove(at: index)
  }

  func renameColumn(_ index: Int, to name: String) {
    store.noteNames()
    columns[index].name = name
  }

  func changeType(_ index: Int, to type: DataType) { columns[index].type = type }
}
