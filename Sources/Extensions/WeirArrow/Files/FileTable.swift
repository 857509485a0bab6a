import Synchronization
import WeirAnalytics
import WeirHost
import WeirQueries
import WeirRuntime
import WeirTables

/// Files of one format, cut into parts that are read by themselves. All methods are thread-safe.
protocol FileParts: Sendable {
  /// The columns, without rows.
  var shape: TableSnapshot { get }
  /// The columns that each readable file has.
  var union: FileUnion { get }
  /// Whether folders named `key=value` add columns.
  var hasFolderKeys: Bool { get }
  /// Whether a read of any column has to scan the bytes of all.
  var storesRows: Bool { get }
  /// The file of each part.
  var paths: [String] { get }
  func rowCount(of part: Int) throws -> Int
  func read(_ columns: [Int], of part: Int) throws -> [Vector]
  /// See `PartitionView`.
  func valueRanges(of column: Int) throws -> (low: Vector, high: Vector)?
  /// The zone that the files declare for a column of timestamps. It is empty for none, and nil for text files.
  func zone(of column: Int) -> String?
  /// Tells the user how the values of a column are changed, when a query uses it.
  /// - Throws: `.value` if its times have a zone in only some files.
  func giveNotices(of column: Int) throws
}

extension FileParts {
  var hasFolderKeys: Bool { true }
  var storesRows: Bool { false }
  func zone(of column: Int) -> String? { nil }
}

/// Files as a source of the engine: their columns, then the keys of their folders.
///
/// The engine asks for one column of one part at a time, and each read of a file has a fixed cost. So the table reads
/// ahead the columns that it expects next, up to a limit, and forgets each column when it has handed it out.
/// `ColumnFileScan` does this for files that store each column by itself.
final class FileTable: SegmentedTable, KeyedPartitions, FileNaming {
  private struct Read {
    let part: Int
    var columns: [Int]
  }

  private struct State {
    var rowCounts: [Int: Int] = [:]
    /// The parts that are open and that nothing was read of.
    var unread: Set<Int> = []
    /// The columns that were asked for, by part and in order.
    var asked: [Int: [Int]] = [:]
    /// The part whose first column was asked for last.
    var newestPart: Int?
    /// The columns that were read ahead, by part.
    var ahead: [Int: [Int: Vector]] = [:]
    var aheadCells = 0
  }

  let shape: TableSnapshot
  let files: any FileParts
  private let paths: [String]
  /// A value for each part.
  private let keys: [Vector]
  private let threads: any Threads
  private let state: Mutex<State>
  /// The columns of the files that the query names.
  private let expected: [Int]
  private let columnScan: ColumnFileScan?

  /// 64 MB of doubles, or a 16th of `maxMemSize`.
  static var aheadCellsMax: Int { min(1 << 23, MemoryLimit.bytes / 128) }

  /// - Parameter listed: the paths of all files, if only some are opened. They decide the keys and their types.
  init(_ files: any FileParts, among listed: [String] = [], threads: any Threads, namesFiles: Bool = false) throws {
    self.files = files
    self.threads = threads
    paths = files.paths
    state = Mutex(State())
    expected = []
    columnScan = ColumnFileScan(files, threads)
    // A column of the files hides a key of its name; see `PartlyStoredKeys`.
    let all: [String] = listed + files.paths
    let found = files.hasFolderKeys ? try FolderKeys.columns(of: all) : []
    var own = found.filter { files.shape.columnIndex($0.name) == nil }
    if namesFiles { own.append((ColumnLabel.fileName.text, try StringVector(all).cast(to: .symbol), all)) }
    keys = own.map { $0.values.slice(listed.count, files.paths.count) }
    let added: [Vector] = try own.map { try KeyComparisons.emptyColumn(for: $0.values, $0.texts) }
    if namesFiles { added.last?.label = .fileName }
    shape = try TableSnapshot(names: files.shape.names + own.map(\.name), columns: files.shape.columns + added)
  }

  /// - Precondition: all listed files are opened.
  func withFileNames() throws -> Cell {
    guard shape.columnIndex(ColumnLabel.fileName.text) == nil else { return copiedForAssignment() }
    return try FileTable(files, threads: threads, namesFiles: true).copiedForAssignment()
  }

  private init(_ table: FileTable, expecting columns: [Int]) {
    shape = table.shape
    files = table.files
    paths = table.paths
    keys = table.keys
    threads = table.threads
    state = Mutex(State(rowCounts: table.state.withLock { $0.rowCounts }))
    expected = columns
    columnScan = ColumnFileScan(files, threads)
  }

  var count: Int { paths.count }
  var levels: [PartitionLevel] { [] }
  var isExact: Bool { true }
  func place(of partition: Int, at level: Int) -> Int { partition }
  func path(of partition: Int) -> String { paths[partition] }

  /// A part that cannot be read reports that when it is opened.
  func rowCount(of part: Int) -> Int { (try? countRows(of: part)) ?? 0 }

  func valueRanges(of column: Int) throws -> (low: Vector, high: Vector)? {
    try key(column).map { ($0, $0) } ?? files.valueRanges(of: column)
  }

  /// The keys of a join then exclude parts by `valueRanges`.
  var takesBounds: Bool { files is any ColumnFileParts }

  func expecting(_ parts: [Int], columns: () -> [Int]) throws -> any PartitionView {
    FileTable(self, expecting: columnScan == nil ? columns().filter { key($0) == nil } : [])
  }

  func open(_ part: Int) throws -> any PartitionRows {
    let rowCount: Int = try countRows(of: part)
    if let columnScan {
      return columnScan.open(part, rowCount: rowCount) { [self] in try repeatedKey($0, of: part, count: $1) }
    }
    if rowCount > 0 {
      state.withLock { if $0.asked[part] == nil, $0.ahead[part] == nil { $0.unread.insert(part) } }
    }
    return ComputedRows(rowCount: rowCount) { [self] column in
      if let values = try repeatedKey(column, of: part, count: rowCount) { return values }
      guard rowCount > 0 else { return shape.columns[column].sharingHeader() }
      try files.giveNotices(of: column)
      return try read(column, of: part)
    }
  }

  private func repeatedKey(_ column: Int, of part: Int, count: Int) throws -> Vector? {
    guard let key = key(column) else { return nil }
    try BufferPool.checkRoom(rowNumbers: count)
    return try key.gather(Array(repeating: part, count: count))
  }

  func key(_ column: Int) -> Vector? {
    column < files.shape.columns.count ? nil : keys[column - files.shape.columns.count]
  }

  private func countRows(of part: Int) throws -> Int {
    if let known = state.withLock({ $0.rowCounts[part] }) { return known }
    try Interruption.check()
    let rowCount = try files.rowCount(of: part)
    state.withLock { $0.rowCounts[part] = rowCount }
    return rowCount
  }

  // MARK: Reading ahead

  private func read(_ column: Int, of part: Int) throws -> Vector {
    let reads = state.withLock { plan(column, of: part, &$0) }
    if reads.count > 1 || reads.first?.columns.count ?? 0 > 1 {
      threads.perform(count: reads.count) { index in
        // A failure counts only if the query asks for that column, which is then read again below.
        guard let vectors = try? checked(reads[index]) else { return }
        state.withLock { state in
          for (column, vector) in zip(reads[index].columns, vectors) {
            let old = state.ahead[reads[index].part, default: [:]].updateValue(vector, forKey: column)
            state.aheadCells += vector.count - (old?.count ?? 0)
          }
        }
      }
    }
    let known = state.withLock { state in
      let vector = state.ahead[part]?.removeValue(forKey: column)
      state.aheadCells -= vector?.count ?? 0
      return vector
    }
    return try known ?? checked(Read(part: part, columns: [column]))[0]
  }

  /// The reads that bring a column, and those that are expected after it. None if it has been read.
  private func plan(_ column: Int, of part: Int, _ state: inout State) -> [Read] {
    let earlier = state.asked[part] ?? []
    let pattern = state.newestPart.flatMap { state.asked[$0] } ?? []
    if earlier.isEmpty { state.newestPart = part }
    state.asked[part, default: []].append(column)
    state.unread.remove(part)
    guard state.ahead[part]?[column] == nil else { return [] }
    var read = Read(part: part, columns: [column])
    if earlier.isEmpty {
      // A query reads the same columns of each part, which are often all that it names.
      let cells: Int = (state.rowCounts[part] ?? 0) * expected.count
      let room: Int = FileTable.aheadCellsMax - state.aheadCells
      // One scan for all columns saves time, as long as those that a filter leaves unused do not fill the room.
      let takesAll: Bool = pattern.isEmpty ? cells <= room : files.storesRows && cells <= room - Self.aheadCellsMax / 2
      read.columns += Set(takesAll ? expected + pattern : pattern).subtracting([column]).sorted()
    } else {
      // `select *` reads the columns in order.
      let run = zip(earlier.reversed(), stride(from: column - 1, through: 0, by: -1)).prefix { $0 == $1 }.count
      if run > 2 { read.columns = Array(column..<min(column + run, files.shape.columns.count)) }
    }
    let next = pattern.isEmpty || !earlier.isEmpty ? [] : state.unread.filter { $0 > part }.sorted()
    var room = FileTable.aheadCellsMax - state.aheadCells
    return ([part] + next.prefix(threads.parallelism - 1)).compactMap { other in
      room -= (state.rowCounts[other] ?? 0) * read.columns.count
      guard room >= 0 else { return nil }
      state.unread.remove(other)
      return Read(part: other, columns: read.columns)
    }
  }

  private func checked(_ read: Read) throws -> [Vector] {
    let (vectors, rowCount) = (try files.read(read.columns, of: read.part), try countRows(of: read.part))
    guard vectors.allSatisfy({ $0.count == rowCount }) else {
      throw KernelError(.io, "'\(paths[read.part])' has changed")
    }
    return vectors
  }

  // MARK: As a table

  var typeName: String { "FILES" }
  var kind: TableKind { .regular }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  func columnShape() -> TableSnapshot { shape }
  func partitions() -> any PartitionView { self }

  private static let unchangeable = KernelError.unsupported("a query cannot change files")
  func check(_ operation: TableOperation) throws { throw Self.unchangeable }
  func append(_ columns: [Vector]) throws -> Int { throw Self.unchangeable }

  func update(
    _ operation: TableOperation, choosing choose: (any PartitionView) throws -> [Int],
    _ change: (inout TableSnapshot) throws -> [Int]?
  ) throws { throw Self.unchangeable }
}
