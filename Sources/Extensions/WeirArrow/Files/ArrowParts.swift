import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// A column of an Arrow IPC file.
struct IPCColumn: DeclaredColumn {
  static let loaderName: String = "feather::load"

  var field: ArrowField
  var type: ColumnType?
  /// A range index of pandas, which only the file's metadata describes.
  var rangeIndex: PandasMetadata.RangeIndex?

  var name: String { field.name }
  var hasNullType: Bool { field.format == "n" }
  var notice: String? { nil }
}

/// Arrow IPC files, each as one part. Only the columns that a query uses are decoded, so the others may have any type.
final class ArrowParts: FileParts {
  private struct File: @unchecked Sendable {
    // Unchecked: nothing changes the mapped bytes.
    let path: String
    let content: IPCFile
    let rowCount: Int
  }

  let paths: [String]
  private let files: [File]
  private let columns: UnitedColumns<IPCColumn>
  private let observer: (any ImportObserver)?
  private let site: Site

  init(_ paths: [String], on disk: any Disk, in session: SessionContext) throws {
    var files: [File] = []
    var columns = UnitedColumns<IPCColumn>(in: session)
    for path in paths {
      let mapped: MappedFile = try disk.map(path)
      let content: IPCFile = try KernelError.inFile(path) { try IPCFile(mapped) }
      var rowCount: Int = try KernelError.inFile(path) { try content.rowCount() }
      var own: [IPCColumn] = try KernelError.inFile(path) { try content.columnFields(on: session.site.host) }
        .map { IPCColumn(field: $0) }
      let pandas: PandasMetadata = PandasMetadata(content.pandasText)
      if let index = pandas.rangeIndex(
        besides: own.map(\.name), rowCount: own.isEmpty ? nil : rowCount, unnamed: PandasMetadata.indexName)
      {
        own.append(IPCColumn(field: ArrowField(name: index.name, format: "l"), rangeIndex: index))
        rowCount = index.count
      }
      files.append(File(path: path, content: content, rowCount: rowCount))
      columns.add(path, own, hasRows: rowCount > 0)
    }
    try columns.unite(isFar: { _, _ in false }) { column, file in
      // The query reports a column that cannot be read.
      (try? ArrowParts.read([column], of: files[file], session.site, nil)[0].hasValues) ?? true
    }
    self.paths = paths
    self.files = files
    self.columns = columns
    observer = session.importObserver
    site = session.site
  }

  private static func read(
    _ columns: [IPCColumn], of file: File, _ site: Site, _ observer: (any ImportObserver)?
  ) throws -> [Vector] {
    let fields: [ArrowField] = columns.filter { $0.rangeIndex == nil }.map(\.field)
    // `giveNotices` gives the notices of the columns that a query uses.
    let times = ArrowTimes(zone: nil) { _ in }.noting { observer?.note($0) }
    var table: TableSnapshot?
    if !fields.isEmpty {
      // The disk of a remote session refuses the files of time zones.
      table = try file.content.read(columns: fields.map(\.name), times: times, on: site.host) { own in
        own = fields.first { $0.name == own.name } ?? own
      }.table?.snapshot
    }
    return try columns.map { column in
      let stored: Vector? = table.flatMap { all in all.names.firstIndex(of: column.name).map { all.columns[$0] } }
      guard let values = try column.rangeIndex?.vector() ?? stored else {
        throw KernelError.invalidArrow("it has no column `\(column.name)`")
      }
      return try KernelError.inColumn(column.name) { try column.converted(values) }
    }
  }

  var shape: TableSnapshot { columns.shape }
  var union: FileUnion { columns.union }
  /// One file is no data set.
  var hasFolderKeys: Bool { paths.count > 1 }
  func rowCount(of part: Int) -> Int { files[part].rowCount }
  func zone(of column: Int) -> String? { columns.zone(of: column) }

  func read(_ indices: [Int], of part: Int) throws -> [Vector] {
    try columns.read(indices, of: part, rowCount: files[part].rowCount) { stored in
      do { return try Self.read(stored, of: files[part], site, observer) } catch let error as KernelError
        where ![.range, .type, .interrupted].contains(error.kind)
      {
        throw error.prefixed("'\(paths[part])': ")
      }
    }
  }

  func valueRanges(of column: Int) -> (low: Vector, high: Vector)? { nil }
  func giveNotices(of column: Int) { columns.giveNotices(of: column) }
}

extension KernelError {
  /// Runs `body`, and adds the path of a file to its errors.
  static func inFile<Value>(_ path: String, _ body: () throws -> Value) throws -> Value {
    do { return try body() } catch let error as KernelError where error.kind != .interrupted {
      throw error.prefixed("'\(path)': ")
    }
  }
}
