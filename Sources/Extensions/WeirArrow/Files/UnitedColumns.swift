import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Applies `FileUnion` to files that declare their types, so that each file's columns are read in the common type and
/// zone.
///
///     for file in files { columns.add(file.path, file.columns, hasRows: file.rowCount > 0) }
///     try columns.unite { column, file in … }
///     let vectors = try columns.read([0, 2], of: file, rowCount: rowCount) { try decode($0) }
struct UnitedColumns<Column: DeclaredColumn>: Sendable {
  /// The messages for a query that reads a column.
  private struct Messages {
    var notices: [String] = []
    var failure: KernelError?
  }

  /// A column for each type that has occurred, which spares the others the work of `declaration(of:)`.
  private typealias Known = [(column: Column, declaration: FileUnion.Declaration)]

  private(set) var union: FileUnion = FileUnion()
  /// The columns, without rows.
  private(set) var shape: TableSnapshot = TableSnapshot(differentNames: [], columns: [])
  /// The columns that consecutive files have in common, at their indices in `shape`. A layout may end early.
  private var layouts: [[Column?]] = []
  /// The index in `layouts` for each file.
  private var fileLayouts: [Int] = []
  private var messages: [Int: Messages] = [:]
  private let site: Site
  private let sessionZone: SessionZone
  private let widened: WidenedColumns
  /// The keys that `widened` had at the start.
  private let widenedKeys: Set<String>

  init(in session: SessionContext) {
    site = session.site
    sessionZone = session.zone
    widened = session.widenedColumns
    widenedKeys = widened.all
  }

  /// - Parameter columns: nil for those of the file before.
  mutating func add(_ path: String, _ columns: [Column]?, hasRows: Bool) {
    defer { fileLayouts.append(layouts.count - 1) }
    guard let columns else { return union.addLikeLast(path, hasRows: hasRows) }
    var names: [String] = columns.map { $0.name }
    if Set(names).count < names.count { names = ColumnNames.unique(names, separator: "_") }
    let indices: [Int?] = union.match(names)
    union.add(path, indices, names: names, hasRows: hasRows)
    layouts.append(indices.map { $0.flatMap { columns[$0].hasNullType ? nil : columns[$0] } })
  }

  /// Nil where a file lacks the column, or gives it no type.
  func column(_ index: Int, of file: Int) -> Column? {
    index < layouts[fileLayouts[file]].count ? layouts[fileLayouts[file]][index] : nil
  }

  /// See `FileParts.zone(of:)`.
  func zone(of index: Int) -> String? {
    let fields: [ArrowField] = layouts.compactMap { index < $0.count ? $0[index]?.field.values : nil }
    return fields.lazy.compactMap(\.zone).first ?? (fields.contains(where: \.isTimestamp) ? "" : nil)
  }

  func hasFailed(_ index: Int) -> Bool { messages[index]?.failure != nil }

  // MARK: Uniting

  /// Chooses the types and zones, after all files have been added.
  /// - Parameters:
  ///   - isFar: whether a file shows that its microseconds lie beyond the years of NANOTIMESTAMP.
  ///   - hasValues: whether a column of a file has a value that is not null.
  mutating func unite(
    isFar: (Column, _ file: Int) -> Bool, hasValues: (Column, _ file: Int) throws -> Bool
  ) throws {
    var known: Known = []
    var empties: [Vector] = []
    for index in union.names.indices {
      widen(index, isFar: isFar)
      var choice: FileUnion.Choice?
      do {
        choice = try choose(index, &known, hasValues: hasValues)
        if let name = choice?.zone, !name.isEmpty, choice?.failure == nil {
          sessionZone.adopt(try sessionZone.current ?? TimeZone.ofArrow(name, on: site.host.disk))
        }
      } catch let error as KernelError where error.kind != .interrupted {
        messages[index] = Messages(failure: error)
      }
      if let failure = choice?.failure { messages[index] = Messages(failure: failure) }
      empties.append(try choice?.empty.sharingHeader() ?? .empty(.double))
      try apply(type: empties[index].columnType, to: index)
    }
    shape = TableSnapshot(differentNames: union.names, columns: empties)
  }

  /// Applies the wider types that statistics or an earlier run of the query have asked for.
  private mutating func widen(_ index: Int, isFar: (Column, _ file: Int) -> Bool) {
    let hasFarTimes: Bool =
      layouts.contains { index < $0.count && $0[index]?.field.format.utf8.starts(with: "tsu".utf8) == true }
      && fileLayouts.indices.contains { file in column(index, of: file).map { isFar($0, file) } == true }
    guard hasFarTimes || !widenedKeys.isEmpty else { return }
    for layout in layouts.indices where index < layouts[layout].count {
      guard let field = layouts[layout][index]?.field, let type = field.values.widerType,
        hasFarTimes && field.format.hasPrefix("tsu") || widenedKeys.contains(key(index, type))
      else { continue }
      layouts[layout][index]?.field.values.widen(digits: .exact)
      layouts[layout][index]?.type = nil
    }
  }

  private func key(_ index: Int, _ wider: ElementType) -> String {
    "\(wider.name)\0\(union.names[index])\0\(union.files[0].path)"
  }

  /// Nil if no file gives the column a type.
  /// - Throws: `.type` if Weir has no type for the column of a file.
  private func choose(
    _ index: Int, _ known: inout Known, hasValues: (Column, _ file: Int) throws -> Bool
  ) throws -> FileUnion.Choice? {
    var declarations: [FileUnion.Declaration] = []
    var places: [Int] = [Int](repeating: -1, count: layouts.count)
    for layout in layouts.indices where index < layouts[layout].count {
      guard let column = layouts[layout][index] else { continue }
      var found: Int? = known.indices.last { known[$0].column.isDeclared(like: column) }
      if found == nil {
        let path: String = union.files[fileLayouts.firstIndex(of: layout) ?? 0].path
        let own = try KernelError.inFile(path) { try KernelError.inColumn(column.name) { try declaration(of: column) } }
        known.append((column, own))
        found = known.count - 1
      }
      let own: FileUnion.Declaration = known[found ?? 0].declaration
      places[layout] = declarations.firstIndex { $0.isSame(as: own) } ?? declarations.count
      if places[layout] == declarations.count { declarations.append(own) }
    }
    guard !declarations.isEmpty else { return nil }
    return try union.choose(index, among: declarations) { place in
      try fileLayouts.indices.first { file in
        try places[fileLayouts[file]] == place && column(index, of: file).map { try hasValues($0, file) } == true
      }
    }
  }

  private func declaration(of column: Column) throws -> FileUnion.Declaration {
    let values: ArrowField = column.field.values
    guard let zone = values.zone else {
      return FileUnion.Declaration(try column.emptyVector(on: site.host.disk), zone: values.isTimestamp ? "" : nil)
    }
    // The zone may be unknown here, which matters only if it is chosen.
    var plain: Column = column
    plain.field.values.format = String(values.format.prefix(4))
    let name: String = sessionZone.current != nil || TimeZone.arrowNamesOfUTC.contains(zone) ? "UTC" : zone
    return FileUnion.Declaration(try plain.emptyVector(on: site.host.disk), zone: name)
  }

  private mutating func apply(type: ColumnType, to index: Int) throws {
    var notices: Set<String> = []
    for layout in layouts.indices where index < layouts[layout].count {
      layouts[layout][index]?.type = type
      if let notice = layouts[layout][index]?.notice { notices.insert(notice) }
      guard var field = layouts[layout][index]?.field, field.values.format.utf8.first == UInt8(ascii: "t") else {
        continue
      }
      // Files without values leave the session without a zone.
      if field.values.zone != nil { field.values.targetZone = sessionZone.current ?? .utc }
      try ArrowTimes(zone: nil) { notices.insert($0) }.apply(to: &field, column: union.names[index], on: site.host.disk)
      layouts[layout][index]?.field = field
    }
    if !notices.isEmpty { messages[index, default: Messages()].notices = notices.sorted() }
  }

  // MARK: Reading

  /// Some rows of some columns of a file. A column that the file lacks is null.
  /// - Parameter decode: reads at least one column of the file, and converts it to its `type`.
  /// - Throws: an error with the cause `changedInput` for a value that needs a wider type, which the next run of the
  ///   query then has.
  func read(
    _ indices: [Int], of file: Int, rowCount: Int, decode: ([Column]) throws -> [Vector]
  ) throws -> [Vector] {
    for index in indices { if let failure = messages[index]?.failure { throw failure } }
    let columns: [Column?] = indices.map { column($0, of: file) }
    let stored: [Column] = columns.compactMap { $0 }
    var vectors: ArraySlice<Vector> = []
    do { if !stored.isEmpty { vectors = try decode(stored)[...] } } catch let error as KernelError
      where error.kind == .range || error.kind == .type
    {
      // Only a read of one column shows which one has failed.
      if indices.count > 1 {
        return try indices.map { try read([$0], of: file, rowCount: rowCount, decode: decode)[0] }
      }
      throw explaining(error.prefixed("'\(union.files[file].path)': "), in: stored[0], at: indices[0])
    }
    return try indices.indices.map { place in
      try columns[place] == nil
        ? .nulls(shape.columns[indices[place]].columnType, count: rowCount) : vectors.removeFirst()
    }
  }

  private func explaining(_ error: KernelError, in column: Column, at index: Int) -> KernelError {
    guard error.kind == .range else { return error }
    // A date may not fit the timestamps of another file.
    let wider: ElementType? = shape.columns[index].type.hasDate ? .timestamp : column.field.values.widerType
    // The least `int64` usually stands for a missing value, which a decimal would add to sums.
    guard let wider, column.field.values.format != "l", !widenedKeys.contains(key(index, wider)) else {
      return error.hinting(column.rangeHint)
    }
    widened.insert(key(index, wider))
    return error.hinting(column.rangeHint).caused(by: .changedInput)
  }

  /// Tells the user how the values of a column are changed.
  func giveNotices(of index: Int) { site.notifyOnce(messages[index]?.notices ?? []) }
}

extension ArrowField {
  var isTimestamp: Bool { format.utf8.starts(with: "ts".utf8) }

  fileprivate func isRead(like other: ArrowField) -> Bool {
    format == other.format && periodFrequency == other.periodFrequency && extensionName == other.extensionName
      && milliseconds == other.milliseconds && isWidened == other.isWidened
      && children.elementsEqual(other.children) { $0.isRead(like: $1) }
      && dictionary.elementsEqual(other.dictionary) { $0.isRead(like: $1) }
  }
}

extension DeclaredColumn {
  /// Whether both columns are read as the same type, in the same zone.
  fileprivate func isDeclared(like other: Self) -> Bool {
    field.isRead(like: other.field) && type?.type == other.type?.type && type?.scale == other.type?.scale
      && type?.isArray == other.type?.isArray
  }
}
