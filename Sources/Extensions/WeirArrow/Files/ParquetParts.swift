import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Parquet files as parts: each is one or more row groups, or a piece of a long one.
final class ParquetParts: ColumnFileParts, @unchecked Sendable {
  // Unchecked: nothing changes after `init`.
  private struct Part {
    let path: String
    /// The index in `footers`. An error for a file that cannot be read, which fails only a query that needs it.
    let file: Result<Int, any Error>
    var rows: Range<Int> = 0..<0
  }

  private var footers: [ParquetFooter] = []
  private var parts: [Part] = []
  private var columns: UnitedColumns<ParquetColumn>
  /// Lets one read run at a time; nil unless the files have pages of which only one may fit into memory.
  private var longPageLock: RecursiveLock?
  private let observer: (any ImportObserver)?
  private let disk: any Disk
  private let site: Site

  /// Smaller row groups go together, because each part has a fixed cost.
  private static let partRowsMin: Int = 1 << 18
  /// A row group that is too long for the memory limit is cut into pieces of at most this size.
  private static let pieceRowsMax: Int = 1 << 20

  init(_ paths: [String], on disk: any Disk, in session: SessionContext) throws {
    self.disk = disk
    site = session.site
    observer = session.importObserver
    columns = UnitedColumns(in: session)
    var stored: [ParquetColumn] = []
    for (path, result) in zip(paths, try footers(of: paths)) {
      try Interruption.check()
      do {
        let footer: ParquetFooter = try result.get()
        let isNew: Bool = footers.last?.hasColumns(of: footer) != true
        if isNew {
          stored = try ParquetColumn.all(of: footer, zoneDisk: site.host.disk) {
            try ParquetReader(path, on: disk, site, nil, footer: footer).duckDBFields()
          }
        }
        columns.add(path, isNew ? stored.filter { !$0.numbersRows(in: footer) } : nil, hasRows: footer.rowCount > 0)
        addParts(of: path, footer, isDecodedByWeir: stored.allSatisfy { $0.obstacle == nil })
      } catch {
        parts.append(Part(path: path, file: .failure(error)))
      }
    }
    if footers.isEmpty { _ = try parts[0].file.get() }
    guard !union.names.isEmpty else { throw KernelError.value("'\(paths[0])' has no column to read") }
    let files: [FileUnion.File] = union.files
    try columns.unite(isFar: { $0.hasFarTimestamps(in: footers[$1]) }) {
      hasValues($0, in: files[$1].path, footers[$1])
    }
    for (file, footer) in zip(files, footers) {
      try footer.checkRowCount(of: file.path, needsAllRows: true, at: .none, in: session)
    }
  }

  private func open(_ path: String) throws -> any OpenFile {
    try (disk as? any URLDisk)?.openRanges(path) ?? ParquetReader.open(path, on: disk)
  }

  private func footers(of paths: [String]) throws -> [Result<ParquetFooter, any Error>] {
    var footers: [Result<ParquetFooter, any Error>] = []
    try site.host.threads.mapInWaves(paths.count) { index in
      Result { try ParquetFooter(try open(paths[index]), path: paths[index]) }
    } take: {
      footers += $0
    }
    return footers
  }

  /// Reads the column up to its first value, if the footer does not tell.
  private func hasValues(_ column: ParquetColumn, in path: String, _ footer: ParquetFooter) -> Bool {
    if let known = column.hasValues(in: footer) { return known }
    // The query reports a column that cannot be read.
    guard let reader = try? ParquetReader(path, on: disk, site, nil, footer: footer) else { return true }
    var rows: Range<Int> = 0..<min(footer.rowCount, 1024)
    while !rows.isEmpty {
      guard (try? reader.read([column], rows: rows)[0].hasValues) == false else { return true }
      rows = (rows.upperBound..<footer.rowCount).prefix(Self.pieceRowsMax)
    }
    return false
  }

  // MARK: Parts

  /// - Parameter isDecodedByWeir: false if DuckDB reads a column, which would decode a row group for each of its
  ///   pieces.
  private func addParts(of path: String, _ footer: ParquetFooter, isDecodedByWeir: Bool) {
    // DuckDB finds a part of a file by its row numbers.
    let canSplit: Bool =
      isDecodedByWeir || !footer.nodes.contains { $0.name.lowercased() == ParquetReader.rowNumberName }
    var part = Part(path: path, file: .success(footers.count))
    for group in footer.rowGroups {
      let count: Int = isDecodedByWeir ? pieceCount(of: group, in: path, footer) : 1
      for piece in 1...count {
        if piece > 1 || canSplit && part.rows.count >= Self.partRowsMin {
          parts.append(part)
          part.rows = part.rows.upperBound..<part.rows.upperBound
        }
        part.rows = part.rows.lowerBound..<group.firstRow + group.rowCount * piece / count
      }
    }
    parts.append(part)
    footers.append(footer)
  }

  private func pieceCount(of group: ParquetFooter.RowGroup, in path: String, _ footer: ParquetFooter) -> Int {
    let size: Int = ExecutionMode.size(Self.pieceRowsMax, eager: 100)
    // A sum of pieces is rounded differently, and so a group that fits into memory stays whole.
    let wholeRowsMax: Int = max(size + size / 2, ExecutionMode.size(MemoryLimit.bytes / 128, eager: 0))
    guard group.rowCount > wholeRowsMax, let largest = group.columns.max(by: { $0.plainSize < $1.plainSize }),
      let file = try? open(path),
      let pageRows = try? ParquetPages(file, size: footer.fileSize, verifiesChecksums: false).firstValueCount(
        of: largest)
    else { return 1 }
    // DuckDB and fastparquet write such pages. Each piece decompresses its whole page.
    if pageRows > Self.pieceRowsMax { longPageLock = RecursiveLock() }
    return min((group.rowCount + size - 1) / size, 1 << 11)
  }

  /// Whether a query on only these objects of a data set may trust the type of a column.
  func hasFinalType(_ index: Int) -> Bool {
    let own: [(column: ParquetColumn, footer: ParquetFooter)] = footers.indices.compactMap { file in
      columns.column(index, of: file).map { ($0, footers[file]) }
    }
    let type: ElementType = shape.columns[index].type
    let mayChange: Bool =
      switch type {
      case .float, .symbol, .datetime, .timestamp: true
      // A far time in any file makes a column of microseconds a TIMESTAMP.
      case .nanotimestamp: own.contains { $0.column.element.format.hasPrefix("tsu") }
      default: type.category == .integral || type.isDecimal
      }
    return !mayChange && !columns.hasFailed(index) && own.contains { $0.column.hasValues(in: $0.footer) != false }
  }

  var shape: TableSnapshot { columns.shape }
  var union: FileUnion { columns.union }
  var paths: [String] { parts.map(\.path) }
  func zone(of column: Int) -> String? { columns.zone(of: column) }

  func rowCount(of part: Int) throws -> Int {
    _ = try parts[part].file.get()
    return parts[part].rows.count
  }

  /// DuckDB parses the footer again for each read.
  var readsSingleColumns: Bool { footers.allSatisfy { $0.obstacles.isEmpty } }
  var readsAhead: Bool { longPageLock == nil }

  func read(_ indices: [Int], of part: Int) throws -> [Vector] { try read(indices, of: parts[part], at: nil) }

  func read(_ index: Int, of part: Int, at positions: [Int]?) throws -> Vector {
    guard let longPageLock else { return try read([index], of: parts[part], at: positions)[0] }
    return try longPageLock.withLock { try read([index], of: parts[part], at: positions)[0] }
  }

  private func read(_ indices: [Int], of part: Part, at positions: [Int]?) throws -> [Vector] {
    let file: Int = try part.file.get()
    return try columns.read(indices, of: file, rowCount: positions?.count ?? part.rows.count) { stored in
      try ParquetReader(part.path, on: disk, site, observer, footer: footers[file])
        .read(stored, rows: part.rows, at: positions)
    }
  }

  func giveNotices(of column: Int) { columns.giveNotices(of: column) }

  // MARK: Statistics

  func valueRanges(of index: Int) throws -> (low: Vector, high: Vector)? {
    let empty: Vector = shape.columns[index]
    guard !(empty is ArrayVector), !empty.type.isDecimal, !columns.hasFailed(index) else { return nil }
    let type = empty.type == .symbol ? .string : empty.type
    let (low, high) = (try Vector.empty(type), try Vector.empty(type))
    for part in parts {
      let (lows, highs) = (try Vector.empty(type), try Vector.empty(type))
      if case .success(let file) = part.file, let column = columns.column(index, of: file) {
        for group in footers[file].groups(of: part.rows) where group.rowCount > 0 {
          try column.appendRange(of: group, in: footers[file], low: lows, high: highs)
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
