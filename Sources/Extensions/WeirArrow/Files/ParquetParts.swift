import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Parquet files as parts: each is one or more row groups. Columns are matched by name, and one that a file lacks is
/// null there.
final class ParquetParts: FilteringFileParts, @unchecked Sendable {
  // Unchecked: nothing changes after `init`.
  private struct File {
    let footer: ParquetFooter
    var columns: [String: ParquetColumn]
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
  private var parts: [Part] = []
  /// The errors of the columns that cannot be read, by name.
  private var failures: [String: KernelError] = [:]
  /// The notices that reading a column gives, by name.
  private var notices: [String: Set<String>] = [:]
  /// The names of the columns that lose the zone UTC.
  private var utcColumns: Set<String> = []
  private let observer: (any ImportObserver)?
  private let disk: any Disk
  private let site: Site

  /// Smaller row groups go together, because each read has to open the file.
  private static let partRowsMin = 1 << 18

  init(_ paths: [String], on disk: any Disk, in session: SessionContext) throws {
    (self.disk, site) = (disk, session.site)
    observer = session.importObserver
    shape = TableSnapshot(differentNames: [], columns: [])
    let connection = try DuckDBConnection.serial(on: site.host)
    var fieldsBySchema: [[UInt8]: [ArrowField]] = [:]
    var (names, seen, spellings) = ([String](), Set<String>(), [String: String]())
    for (path, result) in zip(paths, try footers(of: paths)) {
      try Interruption.check()
      do {
        let footer = try result.get()
        let fields =
          try fieldsBySchema[footer.schemaBytes] ?? ParquetReader(path, on: disk, connection, nil).fields(footer)
        fieldsBySchema[footer.schemaBytes] = fields
        if let last = files.last, last.footer.hasColumns(of: footer) {
          add(path, File(footer: footer, columns: last.columns))
          continue
        }
        let columns = ParquetColumn.all(of: footer, fields).filter { column in
          // An unnamed index of integers only numbers the rows.
          !ArrowReader.isPandasIndex(column.name) || column.field.format != "l"
        }
        let own = Self.respelt(ColumnNames.unique(columns.map(\.name), separator: "_"), &spellings)
        names += own.filter { seen.insert($0).inserted }
        add(path, File(footer: footer, columns: Dictionary(uniqueKeysWithValues: zip(own, columns))))
      } catch {
        parts.append(Part(path: path, file: .failure(error)))
      }
    }
    if files.isEmpty { _ = try parts[0].file.get() }
    guard !names.isEmpty else { throw KernelError.value("'\(paths[0])' has no column to read") }
    shape = try TableSnapshot(names: names, columns: names.map { try unify($0, zone: session.timeSeriesZone?.name) })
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

  /// The names of a file in the case that they first had, as a query ignores case. Names of one file stay different.
  /// - Parameter spellings: the names of the earlier files, by their lower case.
  private static func respelt(_ names: [String], _ spellings: inout [String: String]) -> [String] {
    var taken = Set(names)
    return names.map { name in
      let key = name.lowercased()
      if let first = spellings[key] { return taken.insert(first).inserted ? first : name }
      spellings[key] = name
      return name
    }
  }

  private func add(_ path: String, _ file: File) {
    // A part of a file is found by DuckDB's row numbers.
    let canSplit = file.columns.values.allSatisfy { $0.isStored && $0.name.lowercased() != ParquetReader.rowNumberName }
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
  /// - Returns: the column without rows.
  private func unify(_ name: String, zone: String?) throws -> Vector {
    let times = ArrowTimes(zone: zone) { self.notices[name, default: []].insert($0) }
      .noting { _ in self.utcColumns.insert(name) }
    let isFar = files.contains { $0.columns[name]?.hasFarTimestamps(in: $0.footer) == true }
    var common: Vector?
    var known: Set<String> = []
    do {
      for index in files.indices {
        guard var column = files[index].columns[name], column.leaf?.isNull != true else {
          files[index].columns[name] = nil
          continue
        }
        times.apply(to: &column.field, column: name)
        if isFar, column.field.format.hasPrefix("tsu"), column.field.milliseconds == .ifNeeded {
          column.field.milliseconds = .exact
        }
        files[index].columns[name] = column
        guard known.insert(column.typeKey).inserted else { continue }
        let own = try column.emptyVector(on: site.host.disk)
        common = try common.map { try Self.commonColumn($0, own) } ?? own
      }
    } catch let error as KernelError {
      failures[name] = KernelError(error.kind, "column `\(name)`: \(error.text)", cause: error.cause)
    }
    let empty = try common ?? .empty(.double)
    for index in files.indices { files[index].columns[name]?.type = (empty.type, empty.scale, empty is ArrayVector) }
    return empty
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
    let name: String = shape.names[index]
    let empty: Vector = shape.columns[index]
    let widens: Bool =
      switch empty.type {
      case .float, .symbol, .datetime, .timestamp: true
      // A far time in any file makes a column of microseconds a TIMESTAMP.
      case .nanotimestamp: files.contains { $0.columns[name]?.element.format.hasPrefix("tsu") == true }
      default: empty.type.category == .integral || empty.type.isDecimal
      }
    return !widens && failures[name] == nil && files.contains { $0.columns[name] != nil }
  }

  var paths: [String] { parts.map(\.path) }

  func rowCount(of part: Int) throws -> Int {
    _ = try parts[part].file.get()
    return parts[part].rows.count
  }

  func read(_ indices: [Int], of index: Int) throws -> [Vector] {
    let part = parts[index]
    let file = files[try part.file.get()]
    let stored = try storedColumns(indices, of: file)
    var vectors: [Vector] = []
    if !stored.isEmpty {
      let reader = try reader(of: part, DuckDBConnection.serial(on: site.host))
      vectors = try Self.naming(part.path) { try reader.read(stored, rows: part.rows, isWhole: isWhole(part)) }
    }
    return try completed(vectors, indices, of: file, rowCount: part.rows.count)
  }

  private func isWhole(_ part: Part) -> Bool { file(of: part)?.footer.rowCount == part.rows.count }

  private func file(of part: Part) -> File? {
    if case .success(let index) = part.file { files[index] } else { nil }
  }

  /// The columns that a file has of these.
  private func storedColumns(_ indices: [Int], of file: File) throws -> [ParquetColumn] {
    let names = indices.map { shape.names[$0] }
    if let failure = names.lazy.compactMap({ self.failures[$0] }).first { throw failure }
    return names.compactMap { file.columns[$0] }
  }

  func giveNotices(of column: Int) {
    site.notifyOnce(notices[shape.names[column]]?.sorted() ?? [])
    if utcColumns.contains(shape.names[column]) { observer?.note(.utcZone) }
  }

  private func reader(of part: Part, _ connection: DuckDBConnection) throws -> ParquetReader {
    let reader = try ParquetReader(part.path, on: disk, connection, observer)
    guard try reader.file.size() == file(of: part)?.footer.fileSize else {
      throw KernelError(.io, "'\(part.path)' has changed")
    }
    return reader
  }

  private static func naming<Value>(_ path: String, _ body: () throws -> Value) throws -> Value {
    do { return try body() } catch let error as KernelError where error.kind == .range || error.kind == .type {
      throw error.prefixed("'\(path)': ")
    }
  }

  /// Adds nulls for the columns that a file lacks.
  private func completed(_ stored: [Vector], _ indices: [Int], of file: File, rowCount: Int) throws -> [Vector] {
    var vectors = stored[...]
    return try indices.map { index in
      guard file.columns[shape.names[index]] == nil else { return vectors.removeFirst() }
      let empty = shape.columns[index]
      let nulls = try Vector.nulls(empty.type, count: rowCount, scale: empty.scale)
      return empty is ArrayVector ? ArrayVector(offsets: Array(0...rowCount), values: nulls) : nulls
    }
  }

  // MARK: Filters

  func conditions(for bounds: [ColumnBound], in indices: [Int]) throws -> [[String]] {
    var result = [[String]](repeating: [], count: indices.count)
    for bound in bounds where failures[shape.names[bound.column]] == nil {
      let ranges = try valueRanges(of: bound.column)
      var conditionsByForm: [String: String?] = [:]
      for (position, index) in indices.enumerated() {
        // A range index numbers the rows that DuckDB gives.
        guard let file = file(of: parts[index]), file.columns.values.allSatisfy(\.isStored),
          let column = file.columns[shape.names[bound.column]],
          ranges.map({ bound.covers($0.low.slice(index, 1), $0.high.slice(index, 1)) }) != true
        else { continue }
        let form = column.expression + column.typeKey
        let condition = conditionsByForm[form] ?? column.condition(for: bound.values)
        conditionsByForm[form] = .some(condition)
        if let condition { result[position].append(condition) }
      }
    }
    return result
  }

  func canReadTogether(_ first: Int, _ second: Int) -> Bool {
    guard let left = file(of: parts[first]), let right = file(of: parts[second]) else { return false }
    return isWhole(parts[first]) && isWhole(parts[second]) && left.footer.schemaBytes == right.footer.schemaBytes
      && !left.footer.nodes.contains { $0.name.lowercased() == ParquetReader.fileIndexName }
      && (left.footer.hasColumns(of: right.footer) || left.columns.allSatisfy { $1.isRead(as: right.columns[$0]) })
  }

  func read(
    _ indices: [Int], of batch: [Int], where conditions: [String], rowsMax: Int
  ) throws -> (rowCounts: [Int], columns: [Vector])? {
    let first = parts[batch[0]]
    let file = files[try first.file.get()]
    let stored = try storedColumns(indices, of: file)
    let connection = try DuckDBConnection.serial(on: site.host)
    let readers = try batch.map { try reader(of: parts[$0], connection) }
    let rows = isWhole(first) ? nil : first.rows
    let found = try Self.naming(first.path) {
      try readers[0].read(stored, and: Array(readers.dropFirst()), rows: rows, where: conditions, rowsMax: rowsMax)
    }
    guard let (rowCounts, vectors) = found else { return nil }
    return (rowCounts, try completed(vectors, indices, of: file, rowCount: rowCounts.reduce(0, +)))
  }

  // MARK: Statistics

  func valueRanges(of index: Int) throws -> (low: Vector, high: Vector)? {
    let (name, empty) = (shape.names[index], shape.columns[index])
    guard !(empty is ArrayVector), !empty.type.isDecimal, failures[name] == nil else { return nil }
    let type = empty.type == .symbol ? .string : empty.type
    let (low, high) = (try Vector.empty(type), try Vector.empty(type))
    for part in parts {
      let (lows, highs) = (try Vector.empty(type), try Vector.empty(type))
      if case .success(let file) = part.file, let column = files[file].columns[name] {
        for group in files[file].footer.rowGroups[part.groups] {
          try column.appendRange(of: group, low: lows, high: highs)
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

extension ParquetFooter {
  /// Whether `ParquetColumn.all` is the same for both files.
  fileprivate func hasColumns(of other: ParquetFooter) -> Bool {
    schemaBytes == other.schemaBytes && metadata == other.metadata
      && (metadata[PandasMetadata.key] == nil || rowCount == other.rowCount)
  }
}

extension ColumnBound {
  /// Whether the bound is known to hold for all values of a range. Each end has one element, null if it is unknown.
  fileprivate func covers(_ least: Vector, _ greatest: Vector) -> Bool {
    func ascend(_ left: Vector?, _ right: Vector?) -> Bool {
      guard let left, let right else { return true }
      guard left.count == 1, right.count == 1, !left.isNull(at: 0), !right.isNull(at: 0) else { return false }
      // The query reports a comparison that fails.
      do { return try OperatorKernel.apply(.lessOrEqual, left.cell(at: 0), right.cell(at: 0)).isTrue } catch {
        return false
      }
    }
    switch values {
    case .between(let low, let high): return ascend(low, least) && ascend(greatest, high)
    // The query has left out the parts whose only value is not in the list.
    case .among: return ascend(greatest, least)
    }
  }
}

extension ParquetColumn {
  fileprivate func isRead(as other: ParquetColumn?) -> Bool {
    expression == other?.expression && typeKey == other?.typeKey
  }

  /// A text that is equal for columns which are read as the same type.
  fileprivate var typeKey: String {
    let own = type.map { "\($0.type.name) \($0.scale)" }
    let parts = [field.format, element.format, element.extensionName, field.periodFrequency, own]
    return parts.map { $0 ?? "" }.joined(separator: "|") + (element.milliseconds == .ifNeeded ? "" : "|ms")
  }
}
