import WeirHost
import WeirRuntime
import WeirTables

/// Parquet files as parts: each is one or more row groups. Columns are matched by name, and one that a file lacks is
/// null there.
final class ParquetParts: FileParts, @unchecked Sendable {
  // Unchecked: nothing changes after `init`, and only the thread of the query gives notices.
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
  private let disk: any Disk
  private let site: Site

  /// Smaller row groups go together, because each read has to open the file.
  private static let partRowsMin = 1 << 18

  init(_ paths: [String], in session: SessionContext) throws {
    (disk, site) = (session.host.disk, session.site)
    shape = TableSnapshot(differentNames: [], columns: [])
    let connection = try DuckDBConnection.serial(on: site.host)
    var fieldsBySchema: [[UInt8]: [ArrowField]] = [:]
    var (names, seen, spellings) = ([String](), Set<String>(), [String: String]())
    for path in paths {
      try Interruption.check()
      do {
        let reader = try ParquetReader(path, on: disk, connection)
        let footer = try ParquetFooter(reader.file, path: path)
        let fields = try fieldsBySchema[footer.schemaBytes] ?? reader.fields(footer)
        fieldsBySchema[footer.schemaBytes] = fields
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
      failures[name] = KernelError(error.kind, "column `\(name)`: \(error.text)")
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

  var paths: [String] { parts.map(\.path) }

  func rowCount(of part: Int) throws -> Int {
    _ = try parts[part].file.get()
    return parts[part].rows.count
  }

  func read(_ indices: [Int], of index: Int) throws -> [Vector] {
    let (part, names) = (parts[index], indices.map { shape.names[$0] })
    let file = files[try part.file.get()]
    if let failure = names.lazy.compactMap({ self.failures[$0] }).first { throw failure }
    site.notifyOnce(names.flatMap { notices[$0] ?? [] }.sorted())
    let stored = names.compactMap { file.columns[$0] }
    var vectors: ArraySlice<Vector> = []
    if !stored.isEmpty {
      let reader = try ParquetReader(part.path, on: disk, DuckDBConnection.serial(on: site.host))
      guard try reader.file.size() == file.footer.fileSize else { throw KernelError(.io, "'\(part.path)' has changed") }
      do {
        vectors = try reader.read(stored, rows: part.rows, isWhole: part.rows.count == file.footer.rowCount)[...]
      } catch let error as KernelError where error.kind == .range || error.kind == .type {
        throw KernelError(error.kind, "'\(part.path)': \(error.text)", hint: error.hint)
      }
    }
    return try zip(indices, names).map { index, name in
      guard file.columns[name] == nil else { return vectors.removeFirst() }
      let empty = shape.columns[index]
      let nulls = try Vector.nulls(empty.type, count: part.rows.count, scale: empty.scale)
      return empty is ArrayVector ? ArrayVector(offsets: Array(0...part.rows.count), values: nulls) : nulls
    }
  }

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

extension ParquetColumn {
  /// A text that is equal for columns which are read as the same type.
  fileprivate var typeKey: String {
    let own = type.map { "\($0.type.name) \($0.scale)" }
    let parts = [field.format, element.format, element.extensionName, field.periodFrequency, own]
    return parts.map { $0 ?? "" }.joined(separator: "|") + (element.milliseconds == .ifNeeded ? "" : "|ms")
  }
}
