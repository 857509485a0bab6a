import WeirAnalytics
import WeirHost
import WeirTables

/// Files of which only some store a partition key as a column: Polars does, and pandas does not. In the others, the
/// folder gives the value.
struct PartlyStoredKeys: ColumnFileParts {
  private struct Key {
    /// The value of each part's folder, in the type of the column.
    let values: Vector
    /// The parts whose files lack the column.
    let parts: Set<Int>
  }

  let shape: TableSnapshot
  /// By column, the files whose folders give its value.
  private(set) var supplied: [Int: Set<String>] = [:]
  /// The errors of the keys whose folders have a zone while their column has none, or the reverse.
  private var failures: [Int: KernelError] = [:]
  private let files: any FileParts
  private var keys: [Int: Key] = [:]

  /// Nil if the files have no such key.
  init?(_ files: any FileParts) throws {
    guard files.hasFolderKeys else { return nil }
    self.files = files
    let paths: [String] = files.paths
    var columns: [Vector] = files.shape.columns
    for (name, _, texts) in try FolderKeys.columns(of: paths) {
      guard let column = files.shape.columnIndex(name) else { continue }
      let lacking: Set<String> = Set(files.union.paths(lacking: column))
      let parts: Set<Int> = Set(paths.indices.filter { lacking.contains(paths[$0]) })
      let isStored: Bool = lacking.count < files.union.files.count { $0.hasRows }
      var own: [String] = paths.indices.map { parts.contains($0) ? texts[$0] : "" }
      if isStored, columns[column].type.hasDate, columns[column].type != .date {
        failures[column] = try files.zone(of: column).flatMap {
          try Self.mixedZones(of: column, in: files, zone: $0, keys: own)
        }
        own = own.map { FolderKeys.localTime($0) ?? $0 }
      }
      guard !parts.isEmpty, let values = try FolderKeys.values(own, beside: isStored ? columns[column] : nil) else {
        continue
      }
      columns[column] = try values.emptyLike(capacity: 0)
      keys[column] = Key(values: values, parts: parts)
      // The folder of a null has the key too, but no text.
      supplied[column] = Set(parts.filter { !own[$0].isEmpty || paths[$0].contains("\(name)=") }.map { paths[$0] })
    }
    guard !keys.isEmpty else { return nil }
    shape = TableSnapshot(differentNames: files.shape.names, columns: columns)
  }

  /// - Parameter keys: the text of each part whose folder gives the value.
  private static func mixedZones(
    of column: Int, in files: any FileParts, zone: String, keys: [String]
  ) throws -> KernelError? {
    let all: [FileUnion.File] = files.union.files
    let part: Int? = keys.firstIndex { !$0.isEmpty && (FolderKeys.localTime($0, in: .utc) == nil) != zone.isEmpty }
    guard let path = part.map({ files.paths[$0] }) else { return nil }
    let firstFiles: [Int?] = [
      all.firstIndex { $0.hasRows && $0.index(of: column) != nil }, all.firstIndex { $0.path == path },
    ]
    let declarations: [FileUnion.Declaration] = [zone, zone.isEmpty ? "UTC" : ""].map {
      FileUnion.Declaration(files.shape.columns[column], zone: $0)
    }
    return try files.union.choose(column, among: declarations) { firstFiles[$0] }.failure
  }

  var union: FileUnion { files.union }
  var storesRows: Bool { files.storesRows }
  var paths: [String] { files.paths }
  var readsSingleColumns: Bool { (files as? any ColumnFileParts)?.readsSingleColumns == true }
  var readsAhead: Bool { (files as? any ColumnFileParts)?.readsAhead != false }
  func rowCount(of part: Int) throws -> Int { try files.rowCount(of: part) }

  func giveNotices(of column: Int) throws {
    if let failure = failures[column] { throw failure }
    try files.giveNotices(of: column)
  }

  func read(_ columns: [Int], of part: Int) throws -> [Vector] {
    try zip(columns, try files.read(columns, of: part)).map { try completed($1, column: $0, of: part) }
  }

  func read(_ column: Int, of part: Int, at positions: [Int]?) throws -> Vector {
    guard let files = files as? any ColumnFileParts else { preconditionFailure("these files are read whole") }
    return try completed(try files.read(column, of: part, at: positions), column: column, of: part)
  }

  private func completed(_ stored: Vector, column: Int, of part: Int) throws -> Vector {
    guard let key = keys[column] else { return stored }
    guard key.parts.contains(part) else { return try stored.converted(to: key.values.columnType, shape.names[column]) }
    try BufferPool.checkRoom(rowNumbers: stored.count)
    return try key.values.gather(Array(repeating: part, count: stored.count))
  }

  func valueRanges(of column: Int) throws -> (low: Vector, high: Vector)? {
    let stored: (low: Vector, high: Vector)? = try files.valueRanges(of: column)
    guard let key = keys[column] else { return stored }
    guard !key.values.type.isDecimal else { return nil }
    let type: ElementType = key.values.type == .symbol ? .string : key.values.type
    func ends(_ own: Vector?) throws -> Vector {
      let (ends, keys): (Vector, Vector) = (try .empty(type), try key.values.cast(to: type))
      let known: Vector? = own?.type == type ? own : nil
      for part in 0..<keys.count {
        let source: Vector? = key.parts.contains(part) ? keys : known
        if let source { try ends.append(source.cell(at: part)) } else { try ends.append(.null(type)) }
      }
      return ends
    }
    return (try ends(stored?.low), try ends(stored?.high))
  }
}
