import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Reads the columns of a Parquet file. The footer decides for each column whether Weir or DuckDB decodes it.
///
/// ```swift
/// let reader = try ParquetReader(path, on: disk, site, nil)
/// let vectors = try reader.read(try reader.columns(), rows: 0..<reader.footer.rowCount)
/// ```
struct ParquetReader {
  let path: String
  let footer: ParquetFooter
  /// DuckDB reads this open file too, so it never sees a URL or a pattern, and the rules of the disk hold.
  private let file: any OpenFile
  private let site: Site
  private var host: Host { site.host }
  private let observer: (any ImportObserver)?

  /// The name under which DuckDB numbers the rows of a file.
  static let rowNumberName: String = "file_row_number"
  /// Words in DuckDB's errors about valid files.
  private static let limitWords = ["only supported", "not supported", "Not implemented", "Int96", "MAP_KEY_VALUE"]

  /// - Parameters:
  ///   - disk: that of the session, with its rules.
  ///   - site: has the settings, and the disk with the time zones.
  ///   - footer: the file's footer, if it has been read before.
  init(
    _ path: String, on disk: any Disk, _ site: Site, _ observer: (any ImportObserver)?, footer: ParquetFooter? = nil
  ) throws {
    self.path = path
    self.site = site
    self.observer = observer
    file = try ParquetReader.open(path, on: disk)
    guard try footer == nil || footer?.fileSize == file.size() else { throw KernelError(.io, "'\(path)' has changed") }
    self.footer = try footer ?? ParquetFooter(file, path: path)
  }

  static func open(_ path: String, on disk: any Disk) throws -> any OpenFile {
    let kind = try disk.status(of: path)?.kind
    guard kind != .file else { return try disk.open(path, .read) }
    let query = "`select * from \"\(path)\"`"
    guard kind != .directory else { throw KernelError(.io, "'\(path)' is a folder", hint: "\(query) reads its files") }
    let hint = path.contains("*") ? "give one file, or write \(query)" : nil
    throw KernelError(.io, "there is no file '\(path)'", hint: hint)
  }

  func columns() throws -> [ParquetColumn] {
    try ParquetColumn.all(of: footer, zoneDisk: host.disk, duckDBFields: duckDBFields)
  }

  /// The types that DuckDB gives the children of the schema's root.
  func duckDBFields() throws -> [ArrowField] {
    let fields = try explaining { try DuckDBConnection.serial(on: host).fields(of: "from read_parquet(\(source()))") }
    guard fields.count == footer.nodes.count else {
      throw KernelError.damagedParquet(path, "its schema is inconsistent")
    }
    return fields
  }

  /// - Parameters:
  ///   - rows: counted from the start of the file.
  ///   - positions: only these rows, counted from the first of `rows`. They ascend strictly. Nil for all.
  /// - Throws: `.io` for a damaged file; `.type`, `.range` and `.unsupported` with the name of a column.
  func read(_ chosen: [ParquetColumn], rows: Range<Int>, at positions: [Int]? = nil) throws -> [Vector] {
    guard rows.count <= Table.rowsMax else { throw KernelError.range("a table has at most \(Table.rowsMax) rows") }
    let foreign: [Int] = chosen.indices.filter { chosen[$0].obstacle != nil }
    let fetched: [Vector] = foreign.isEmpty ? [] : try fetch(foreign.map { chosen[$0] }, rows: rows)
    let names: [String] = chosen.map { $0.name }
    // Many short columns are worth threads too.
    let vectors: [Vector] = try host.threads.forColumns(names, rows: rows.count * chosen.count) { index in
      if let place = foreign.firstIndex(of: index) {
        return try positions.map { try fetched[place].gather($0) } ?? fetched[place]
      }
      do { return try decode(chosen[index], rows, positions) } catch let error as KernelError where error.kind == .range
      {
        throw error.hinting(chosen[index].rangeHint)
      }
    }
    return try chosen.indices.map { index in
      try KernelError.inColumn(names[index]) { try chosen[index].converted(vectors[index]) }
    }
  }

  // MARK: Weir's decoder

  private var pages: ParquetPages {
    ParquetPages(file, size: footer.fileSize, verifiesChecksums: site.settings.configuration.verifiesParquetChecksums)
  }

  private func decode(_ column: ParquetColumn, _ rows: Range<Int>, _ positions: [Int]?) throws -> Vector {
    guard let leaf = column.decodedLeaf, positions == nil || leaf.listLevel == nil else {
      let needed: Range<Int> = positions.map { rows.prefix(($0.last ?? -1) + 1) } ?? rows
      let whole: Vector = try column.rangeIndex?.vector(rows: needed) ?? decode(column, needed, nil)
      return try positions.map { try whole.gather($0) } ?? whole
    }
    // The ranges count from the start of their groups.
    let groups: [(group: ParquetFooter.RowGroup, range: Range<Int>)] = footer.groups(of: rows).compactMap { group in
      let own: Range<Int> = rows.lowerBound - group.firstRow..<rows.upperBound - group.firstRow
      return group.rowCount > 0 ? (group, own.clamped(to: 0..<group.rowCount)) : nil
    }
    // The footer may lie about the values, so only their pages make a vector that is much larger than the file.
    let most: Int = max(1 << 20, 4 * footer.fileSize)
    let stated: Int = groups.reduce(0) { sum, own in
      let count: Int = own.range.count < own.group.rowCount ? own.range.count : own.group.columns[leaf.leaf].valueCount
      return min(sum + min(max(count, 0), most), most)
    }
    do {
      let builder = try ParquetVectorBuilder(column, leaf, capacity: positions?.count ?? stated, on: host.disk)
      let decoder = try ParquetDecoder(leaf, into: builder, from: pages, footer.pageIndex)
      try (positions ?? []).withUnsafeBufferPointer { all in
        var next: Int = 0
        for (group, range) in groups {
          let (first, firstRow): (Int, Int) = (next, group.firstRow - rows.lowerBound)
          while next < all.count, all[next] < firstRow + group.rowCount { next += 1 }
          let own: UnsafeBufferPointer<Int>? = positions == nil ? nil : UnsafeBufferPointer(rebasing: all[first..<next])
          try decoder.append(range, of: group, at: own, firstRow: firstRow)
        }
      }
      let vector: Vector = try decoder.finish()
      if builder.hasEmptyStrings, leaf.listLevel == nil { observer?.note(.emptyStrings) }
      return vector
    } catch let damage as PageDamage {
      throw damage.error(in: path)
    }
  }

  // MARK: DuckDB

  private func fetch(_ chosen: [ParquetColumn], rows: Range<Int>) throws -> [Vector] {
    if let failure = chosen.lazy.compactMap({ $0.libraryFailure }).first ?? Self.libraryFailure {
      let subject: String = "the column `\(chosen[0].name)` of '\(path)' \(chosen[0].obstacle ?? "")"
      throw failure.prefixed("\(subject), so it ").hinting("or select only the other columns")
    }
    try verifyPages(of: chosen, rows: rows)
    let items: String = chosen.map(\.expression).joined(separator: ", ")
    let range: String = "\(Self.rowNumberName) between \(rows.lowerBound) and \(rows.upperBound - 1)"
    let isWhole: Bool = rows.count == footer.rowCount
    let tail: String = isWhole ? ")" : ", \(Self.rowNumberName) = true) where \(range)"
    let vectors: [Vector] = try explaining {
      // A long read gets threads of its own, unless it is one of a query's parts.
      let isLong: Bool = isWhole && rows.count >= 1 << 19
      let connection: DuckDBConnection = try isLong ? DuckDBConnection(on: host) : DuckDBConnection.serial(on: host)
      return try connection.query("select \(items) from read_parquet(\(source())\(tail)", observer: observer) {
        $1 = chosen[$0].field
      }
    }
    // Some versions of DuckDB end a stream at an error without reporting it.
    guard vectors[0].count == rows.count else {
      throw KernelError.damagedParquet(path, "\(vectors[0].count) of \(rows.count) rows are there")
    }
    return vectors
  }

  /// DuckDB ignores checksums.
  private func verifyPages(of chosen: [ParquetColumn], rows: Range<Int>) throws {
    let pages: ParquetPages = pages
    for top in Set(chosen.map(\.topIndex)) {
      let (first, end): (Int, Int) = (footer.nodes[top].leaf, footer.nodes.dropFirst(top + 1).first?.leaf ?? .max)
      for group in footer.groups(of: rows) {
        for chunk in group.columns.prefix(end).dropFirst(first) {
          do { try pages.verify(chunk) } catch let damage as PageDamage { throw damage.error(in: path) }
        }
      }
    }
  }

  /// The error of loading DuckDB's library; nil if it is there.
  static var libraryFailure: KernelError? {
    do { _ = try DuckDBLibrary.shared() } catch { return KernelError(converting: error) }
    return nil
  }

  private func source() throws -> String { DuckDBConnection.literal(try file.pathForDuckDB()) }

  private func explaining<Value>(_ body: () throws -> Value) throws -> Value {
    do { return try body() } catch let failure as DuckDBFailure {
      let reason = failure.message(naming: file, path)
      guard ParquetReader.limitWords.contains(where: { reason.contains($0) }) else {
        throw KernelError.damagedParquet(path, reason)
      }
      throw KernelError.unsupported("'\(path)' uses a feature of Parquet that DuckDB does not read (\(reason))")
    }
  }
}

extension SessionContext {
  /// The rules for the times of Parquet files.
  var arrowTimes: ArrowTimes {
    ArrowTimes(zone: zone) { [site] in site.notifyOnce([$0]) }.noting { self.importObserver?.note($0) }
  }
}

extension OpenFile {
  /// - Throws: `.unsupported` for a file of a simulated disk.
  func pathForDuckDB() throws -> String {
    guard let systemPath else { throw KernelError.unsupported("Parquet files need the machine's disk") }
    return systemPath
  }
}

extension DuckDBFailure {
  /// The message, with `path` in the place of the path that DuckDB had for the file.
  func message(naming file: any OpenFile, _ path: String) -> String {
    message.split(separator: file.systemPath ?? path, omittingEmptySubsequences: false).joined(separator: path)
  }
}
