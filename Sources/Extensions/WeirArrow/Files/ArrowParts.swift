import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// An Arrow IPC file as one part. Only the columns that a query uses are decoded, so the others may have any type.
final class ArrowParts: FileParts, @unchecked Sendable {
  // Unchecked: nothing changes after `init`.
  private enum Column {
    case stored(name: String)
    /// A column that was read or computed when the file was opened, or the error that a query gets for it.
    case ready(Result<Vector, any Error>)
  }

  let paths: [String]
  let shape: TableSnapshot
  private let file: IPCFile
  private let columns: [Column]
  /// The notices that reading each column gives.
  private let notices: [[String]]
  /// The indices of the columns that lose the zone UTC.
  private let utcColumns: Set<Int>
  private let observer: (any ImportObserver)?
  private let totalRowCount: Int
  private let zone: String?
  private let site: Site

  init(_ path: String, on disk: any Disk, in session: SessionContext) throws {
    let mapped = try disk.map(path)
    let (site, zone) = (session.site, session.timeSeriesZone?.name)
    let observer = session.importObserver
    let file = try KernelError.inFile(path) { try IPCFile(mapped) }
    let rowCount = try KernelError.inFile(path) { try file.rowCount() }
    var names: [String] = []
    var empties: [Vector] = []
    var columns: [Column] = []
    var notices: [[String]] = []
    var utcColumns: Set<Int> = []
    for var field in file.columnFields where !ArrowReader.isPandasIndex(field.name) {
      let name = field.name
      var own: [String] = []
      let times = ArrowTimes(zone: zone) { own.append($0) }.noting { _ in utcColumns.insert(names.count) }
      times.apply(to: &field, column: name)
      var column = Column.stored(name: name)
      var empty: Vector
      do {
        // The disk of a remote session refuses the files of time zones.
        let reader = try KernelError.inFile(path) {
          try KernelError.inColumn(name) { try ArrowColumnReader(field, on: site.host.disk) }
        }
        empty = reader.vector
        if reader.mayChangeType {
          let values = try Self.read([name], of: file, at: path, zone: zone, site, observer)[0]
          column = .ready(.success(values))
          empty = values.slice(0, 0)
        }
      } catch let error as KernelError where error.kind != .interrupted {
        column = .ready(.failure(error))
        empty = try .empty(.double)
      }
      names.append(name)
      empties.append(empty)
      columns.append(column)
      notices.append(own)
    }
    let pandas = PandasMetadata(file.pandasText)
    if let index = pandas.rangeIndex(besides: names, rowCount: names.isEmpty ? nil : rowCount) {
      names.append(index.name)
      empties.append(try .empty(.long))
      columns.append(.ready(.success(try index.vector())))
      notices.append([])
      totalRowCount = index.count
    } else {
      totalRowCount = rowCount
    }
    paths = [path]
    shape = try KernelError.inFile(path) { try TableSnapshot(names: names, columns: empties) }
    self.file = file
    self.columns = columns
    self.notices = notices
    self.utcColumns = utcColumns
    self.observer = observer
    self.zone = zone
    self.site = site
  }

  /// The name of each stored column, its Arrow type, and the type that it is read as, which is empty if Weir has none.
  var storedTypes: [[String]] {
    let fields: [ArrowField] = file.columnFields.filter { !ArrowReader.isPandasIndex($0.name) }
    return fields.enumerated().map { index, field in
      if case .ready(.failure) = columns[index] { return [field.name, field.typeName, ""] }
      return [field.name, field.typeName, TypeDesignator.name(of: shape.columns[index])]
    }
  }

  /// - Returns: the columns in the order of `names`.
  private static func read(
    _ names: [String], of file: IPCFile, at path: String, zone: String?, _ site: Site, _ observer: (any ImportObserver)?
  ) throws -> [Vector] {
    guard !names.isEmpty else { return [] }
    return try KernelError.inFile(path) {
      // `giveNotices` gives the notices of the columns that a query uses.
      let times = ArrowTimes(zone: zone) { _ in }.noting { if $0 == .emptyStrings { observer?.note($0) } }
      let table = try file.read(columns: names, times: times, on: site.host).table?.snapshot
      return try names.map { name in
        guard let table, let index = table.names.firstIndex(of: name) else {
          throw KernelError.invalidArrow("it has no column `\(name)`")
        }
        return table.columns[index]
      }
    }
  }

  var hasFolderKeys: Bool { false }
  func rowCount(of part: Int) -> Int { totalRowCount }

  func read(_ indices: [Int], of part: Int) throws -> [Vector] {
    let names = indices.compactMap { index -> String? in
      if case .stored(let name) = columns[index] { name } else { nil }
    }
    var stored = try Self.read(names, of: file, at: paths[0], zone: zone, site, observer)[...]
    return try indices.map { index in
      guard case .ready(let values) = columns[index] else { return stored.removeFirst() }
      return try values.get().sharingHeader()
    }
  }

  func valueRanges(of column: Int) -> (low: Vector, high: Vector)? { nil }
  func giveNotices(of column: Int) {
    site.notifyOnce(notices[column])
    if utcColumns.contains(column) { observer?.note(.utcZone) }
  }
}

extension KernelError {
  /// Runs `body`, and adds the path of a file to its errors.
  static func inFile<Value>(_ path: String, _ body: () throws -> Value) throws -> Value {
    do { return try body() } catch let error as KernelError where error.kind != .interrupted {
      throw error.prefixed("'\(path)': ")
    }
  }
}
