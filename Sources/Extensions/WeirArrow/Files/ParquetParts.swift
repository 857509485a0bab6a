import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Parquet files as parts: each is one or more row groups. Columns are matched by name, and one that a file lacks is
/// null there.
final class ParquetParts: ColumnFileParts, @unchecked Sendable {
  // Unchecked: nothing changes after `init`.
  private struct File {
    let footer: ParquetFooter
    /// The index in `layouts`.
    let layout: Int
  }

  private struct Part {
    let path: String
    /// An error for a file that cannot be read, which fails only a query that needs it.
    let file: Result<Int, any Error>
    var groups = 0..<0
    var rows = 0..<0
  }

  private(set) var shape: TableSnapshot
  private var files: [File] = []
  /// The columns that some files have in common, at their indices in `shape`. A layout may end early.
  private var layouts: [[ParquetColumn?]] = []
  private var parts: [Part] = []
  /// The errors of the columns that cannot be read, by index.
  private var failures: [Int: KernelError] = [:]
  /// The notices that reading a column gives, by index.
  private var notices: [Int: Set<String>] = [:]
  /// The indices of the columns that lose the zone UTC.
  private var utcColumns: Set<Int> = []
  private let observer: (any ImportObserver)?
  private let disk: any Disk
  private let site: Site

  /// Smaller row groups go together, because each part has a fixed cost.
  private static let partRowsMin = 1 << 18

  init(_ paths: [String], on disk: any Disk, in session: SessionContext) throws {
    (self.disk, site) = (disk, session.site)
    observer = session.importObserver
    shape = TableSnapshot(differentNames: [], columns: [])
    var names = Names()
    for (path, result) in zip(paths, try footers(of: paths)) {
      try Interruption.check()
      do {
        let footer: ParquetFooter = try result.get()
        if files.last?.footer.hasColumns(of: footer) != true { layouts.append(try layout(of: footer, path, &names)) }
        add(path, File(footer: footer, layout: layouts.count - 1))
      } catch {
        parts.append(Part(path: path, file: .failure(error)))
      }
    }
    if files.isEmpty { _ = try parts[0].file.get() }
    guard !names.all.isEmpty else { throw KernelError.value("'\(paths[0])' has no column to read") }
    let zone: String? = session.timeSeriesZone?.name
    var shapes: [(column: ParquetColumn, empty: Vector)] = []
    let columns: [Vector] = try names.all.indices.map { try unify($0, named: names.all[$0], zone: zone, &shapes) }
    shape = TableSnapshot(differentNames: names.all, columns: columns)
  }

  /// The distinct names of the columns of all files.
  private struct Names {
    private(set) var all: [String] = []
    private var indices: [String: Int] = [:]
    /// The first spelling of each name, by its lower case.
    private var spellings: [String: String] = [:]

    /// Returns the index of each name of a file. A name gets the case that it first had, as a query ignores case. The
    /// names of one file stay different.
    mutating func add(_ given: [String]) -> [Int] {
      var taken = Set(given)
      let names: [String] = taken.count == given.count ? given : ColumnNames.unique(given, separator: "_")
      if taken.count < given.count { taken = Set(names) }
      indices.reserveCapacity(names.count)
      spellings.reserveCapacity(names.count)
      return names.map { own in
        let key: String = own.lowercased()
        let first: String? = spellings[key]
        if first == nil { spellings[key] = own }
        let name: String = first.map { taken.insert($0).inserted ? $0 : own } ?? own
        if let index = indices[name] { return index }
        indices[name] = all.count
        all.append(name)
        return all.count - 1
      }
    }
  }

  private func layout(of footer: ParquetFooter, _ path: String, _ names: inout Names) throws -> [ParquetColumn?] {
    var columns: [ParquetColumn] = try ParquetColumn.all(of: footer) {
      try ParquetReader(path, on: disk, site.host, nil, footer: footer).duckDBFields()
    }
    // An unnamed index of integers only numbers the rows.
    columns.removeAll { $0.field.format == "l" && ArrowReader.isPandasIndex($0.name) }
    let indices: [Int] = names.add(columns.map { $0.name })
    var layout = [ParquetColumn?](repeating: nil, count: names.all.count)
    for place in columns.indices where columns[place].leaf?.annotation != .null {
      layout[indices[place]] = columns[place]
    }
    return layout
  }

  private func column(_ index: Int, of file: File) -> ParquetColumn? {
    index < layouts[file.layout].count ? layouts[file.layout][index] : nil
  }

  private func footers(of paths: [String]) throws -> [Result<ParquetFooter, any Error>] {
    var footers: [Result<ParquetFooter, any Error>] = []
    try site.host.threads.mapInWaves(paths.count) { index in
      Result {
        let path: String = paths[index]
        let file: any OpenFile = try (disk as? any URLDisk)?.openRanges(path) ?? ParquetReader.open(path, on: disk)
        return try ParquetFooter(file, path: path)
      }
    } take: {
      footers += $0
    }
    return footers
  }

  private func add(_ path: String, _ file: File) {
    // DuckDB finds a part of a file by its row numbers.
    let canSplit: Bool =
      file.footer.rowGroups.count > 1
      && !file.footer.nodes.contains { $0.name.lowercased() == ParquetReader.rowNumberName }
    var part = Part(path: path, file: .success(files.count))
    for (index, group) in file.footer.rowGroups.enumerated() {
      if canSplit, part.rows.count >= Self.partRowsMin {
        parts.append(part)
        part.groups = index..<index
        part.rows = part.rows.upperBound..<part.rows.upperBound
      }
      part.groups = part.groups.lowerBound..<index + 1
      part.rows = part.rows.lowerBound..<part.rows.upperBound + group.rowCount
    }
    parts.append(part)
    files.append(file)
  }

  /// Makes all files read a column in one type.
  /// - Parameter shapes: a column of each type that has occurred, and its vector without rows.
  /// - Returns: the column without rows.
  private func unify(
    _ index: Int, named name: String, zone: String?, _ shapes: inout [(column: ParquetColumn, empty: Vector)]
  ) throws -> Vector {
    var common: Vector?
    do {
      for layout in layouts.indices where index < layouts[layout].count {
        guard layouts[layout][index]?.element.format.utf8.first == UInt8(ascii: "t"),
          var field = layouts[layout][index]?.field
        else { continue }
        let times = ArrowTimes(zone: zone) { self.notices[index, default: []].insert($0) }
        times.noting { _ in self.utcColumns.insert(index) }.apply(to: &field, column: name)
        layouts[layout][index]?.field = field
      }
      let isFar: Bool =
        hasMicroseconds(index) && files.contains { column(index, of: $0)?.hasFarTimestamps(in: $0.footer) == true }
      for layout in layouts.indices where index < layouts[layout].count {
        if isFar, let field = layouts[layout][index]?.field, field.format.hasPrefix("tsu"),
          field.milliseconds == .ifNeeded
        {
          layouts[layout][index]?.field.milliseconds = .exact
        }
        guard let column = layouts[layout][index] else { continue }
        let known: Int? = shapes.indices.last { shapes[$0].column.hasType(of: column) }
        if known == nil { shapes.append((column, try column.emptyVector(on: site.host.disk))) }
        let own: Vector = shapes[known ?? shapes.count - 1].empty
        common = try common.map { $0 === own ? own : try Self.commonColumn($0, own) } ?? own
      }
    } catch let error as KernelError {
      failures[index] = KernelError(error.kind, "column `\(name)`: \(error.text)", cause: error.cause)
    }
    let empty: Vector = try common?.sharingHeader() ?? .empty(.double)
    for layout in layouts.indices where index < layouts[layout].count {
      layouts[layout][index]?.type = (empty.type, empty.scale, empty.storage == .array)
    }
    return empty
  }

  private func hasMicroseconds(_ index: Int) -> Bool {
    layouts.contains { index < $0.count && $0[index]?.element.format.utf8.starts(with: "tsu".utf8) == true }
  }

  /// - Throws: `.type` when no type holds the values of both.
  private static func commonColumn(_ left: Vector, _ right: Vector) throws -> Vector {
    let (first, second) = (TypeDesignator.name(of: left), TypeDesignator.name(of: right))
    if first == second { return left }
    if !(left is ArrayVector), !(right is ArrayVector) {
      let types = [left.type, right.type]
      if types.allSatisfy(\.isDecimal) { return try .empty(.decimal128, scale: max(left.scale, right.scale)) }
      if types.allSatisfy({ $0 == .string || $0 == .symbol }) { return try .empty(.string) }
      if types.allSatisfy({ $0.category == .integral }) {
        return left.storage.width > right.storage.width ? left : right
      }
      if types.allSatisfy({ $0.category == .integral || $0.category == .floating }) { return try .empty(.double) }
      if types.allSatisfy({ $0 == .datetime || $0 == .timestamp || $0 == .nanotimestamp }) {
        return left.type.nanosecondsPerUnit < right.type.nanosecondsPerUnit ? left : right
      }
    }
    throw KernelError.type("it is \(first) in one file and \(second) in another")
  }

  /// Whether `commonColumn` would keep the type of a column for any further file. A column of only nulls has no type.
  func hasFinalType(_ index: Int) -> Bool {
    let empty: Vector = shape.columns[index]
    let widens: Bool =
      switch empty.type {
      case .float, .symbol, .datetime, .timestamp: true
      // A far time in any file makes a column of microseconds a TIMESTAMP.
      case .nanotimestamp: hasMicroseconds(index)
      default: empty.type.category == .integral || empty.type.isDecimal
      }
    return !widens && failures[index] == nil && files.contains { column(index, of: $0) != nil }
  }

  var paths: [String] { parts.map(\.path) }

  func rowCount(of part: Int) throws -> Int {
    _ = try parts[part].file.get()
    return parts[part].rows.count
  }

  /// DuckDB parses the footer again for each read.
  var readsSingleColumns: Bool { files.allSatisfy { $0.footer.obstacles.isEmpty } }

  func read(_ indices: [Int], of part: Int) throws -> [Vector] { try read(indices, of: parts[part], at: nil) }

  func read(_ index: Int, of part: Int, at positions: [Int]?) throws -> Vector {
    try read([index], of: parts[part], at: positions)[0]
  }

  private func read(_ indices: [Int], of part: Part, at positions: [Int]?) throws -> [Vector] {
    let file: File = files[try part.file.get()]
    for index in indices { if let failure = failures[index] { throw failure } }
    let columns: [ParquetColumn?] = indices.map { column($0, of: file) }
    let stored: [ParquetColumn] = columns.compactMap { $0 }
    var vectors: ArraySlice<Vector> = []
    if !stored.isEmpty {
      let reader = try ParquetReader(part.path, on: disk, site.host, observer, footer: file.footer)
      do { vectors = try reader.read(stored, rows: part.rows, at: positions)[...] } catch let error as KernelError
        where error.kind == .range || error.kind == .type
      {
        throw error.prefixed("'\(part.path)': ")
      }
    }
    return try indices.indices.map { place in
      guard columns[place] == nil else { return vectors.removeFirst() }
      let (empty, count) = (shape.columns[indices[place]], positions?.count ?? part.rows.count)
      let nulls: Vector = try Vector.nulls(empty.type, count: count, scale: empty.scale)
      guard empty.storage == .array else { return nulls }
      try BufferPool.checkRoom(rowNumbers: count)
      return ArrayVector(offsets: Array(0...count), values: nulls)
    }
  }

  func giveNotices(of column: Int) {
    if let own = notices[column] { site.notifyOnce(own.sorted()) }
    if utcColumns.contains(column) { observer?.note(.utcZone) }
  }

  // MARK: Statistics

  func valueRanges(of index: Int) throws -> (low: Vector, high: Vector)? {
    let empty: Vector = shape.columns[index]
    guard !(empty is ArrayVector), !empty.type.isDecimal, failures[index] == nil else { return nil }
    let type = empty.type == .symbol ? .string : empty.type
    let (low, high) = (try Vector.empty(type), try Vector.empty(type))
    for part in parts {
      let (lows, highs) = (try Vector.empty(type), try Vector.empty(type))
      if case .success(let file) = part.file, let column = column(index, of: files[file]) {
        for group in files[file].footer.rowGroups[part.groups] {
          try column.appendRange(of: group, in: files[file].footer, low: lows, high: highs)
        }
      }
      try low.append(try Self.extreme(of: lows, isGreatest: false))
      try high.append(try Self.extreme(of: highs, isGreatest: true))
    }
    return (low, high)
  }

  /// Null if any end is unknown.
  private static func extreme(of ends: Vector, isGreatest: Bool) throws -> Cell {
    guard ends.count > 0, !(0..<ends.count).contains(where: ends.isNull) else { return .null(ends.type) }
    guard ends.count > 1 else { return ends.cell(at: 0) }
    let order = try SortKernel.order(keys: [SortKey(ends)])
    return ends.cell(at: order[isGreatest ? order.count - 1 : 0])
  }
}

extension ParquetColumn {
  /// Whether both columns are read as the same type.
  fileprivate func hasType(of other: ParquetColumn) -> Bool {
    guard field.format == other.field.format, field.periodFrequency == other.field.periodFrequency,
      type?.type == other.type?.type, type?.scale == other.type?.scale, type?.isArray == other.type?.isArray
    else { return false }
    let (left, right): (ArrowField, ArrowField) = (element, other.element)
    return left.format == right.format && left.extensionName == right.extensionName
      && left.milliseconds == right.milliseconds
  }
}
