import Synchronization
import WeirHost
import WeirTables

/// A column that was read. It stays in memory while somebody uses it, and longer where that costs little or saves much.
final class LoadedColumn: Sendable {
  private struct State {
    /// A column of `RecentColumns`.
    var held: Vector?
    weak var shared: Vector?
  }

  private let state = Mutex(State())

  /// The column, if it is in memory.
  var present: Vector? { state.withLock { $0.held ?? $0.shared } }

  /// - Parameter read: makes the column, where it is not there any more. `isMapped` says whether its elements lie in a
  ///   file. The system takes such pages back when it needs them, but they count against `maxMemSize`.
  func column(_ read: () throws -> (Vector, isMapped: Bool)) throws -> Vector {
    if let present { return present }
    let (column, isMapped) = try read()
    state.withLock { state in
      if column.isKeptByFile { state.held = column } else { state.shared = column }
    }
    let isFree = isMapped && MemoryLimit.bytes == .max
    let lists = column as? ArrayVector
    let elements = lists?.values ?? column
    let offsetBytes = (lists?.count ?? 0) * MemoryLayout<Int>.stride
    let bytes =
      (isFree ? 0 : elements.count * elements.storage.width) + offsetBytes + (column.textDictionary?.byteCount ?? 0)
      + ((column as? SymbolVector)?.dictionary.count ?? 0) * Self.bytesOfString
    let holdsMapping = isMapped && column.isKeptByFile
    if bytes > 0 || holdsMapping { RecentColumns.add(self, bytes: bytes, isMapped: holdsMapping) }
    return column
  }

  /// A short string, with its slot in the dictionary.
  private static let bytesOfString = 100

  /// From now on the column goes with its last user.
  fileprivate func release() {
    state.withLock { state in
      state.shared = state.held ?? state.shared
      state.held = nil
    }
  }
}

/// Columns that are computed from immutable files, each identified by the numbers of the columns that it depends on.
final class DerivedColumns: Sendable {
  private let columns = Mutex<[[Int]: LoadedColumn]>([:])
  private let scanCount: Atomic<Int> = Atomic(0)

  /// Returns the number of scans so far, with this one.
  func countScan() -> Int { scanCount.add(1, ordering: .relaxed).newValue }

  func isPresent(_ key: [Int]) -> Bool { columns.withLock { $0[key] }?.present != nil }

  /// Records that a column is needed.
  /// - Returns: whether it was needed before.
  func noteRequest(_ key: [Int]) -> Bool {
    columns.withLock { columns in
      if columns[key] != nil { return true }
      columns[key] = LoadedColumn()
      return false
    }
  }

  /// - Parameter compute: makes the column when it is not in memory.
  func column(_ key: [Int], _ compute: () throws -> Vector) throws -> Vector {
    let loaded = columns.withLock { columns in
      if let known = columns[key] { return known }
      let new = LoadedColumn()
      columns[key] = new
      return new
    }
    return try loaded.column { (try compute(), isMapped: false) }
  }
}

extension Vector {
  /// Whether a `LoadedColumn` holds such a column for as long as the memory allows.
  var isKeptByFile: Bool {
    (storage == .array ? type.storage : storage).isFixedWidth || storage == .symbol || textDictionary != nil
  }

  /// This vector, or a copy if it would keep a dictionary in memory of which it uses little.
  /// - Parameter share: the strings for each row that a dictionary may have.
  package func withoutLargeDictionary(beyond share: Int = 16) throws -> Vector {
    guard let dictionary = textDictionary, count * share < dictionary.count else { return self }
    let own = try emptyLike(capacity: count)
    try own.append(contentsOf: self)
    return own
  }
}

/// The columns that were read last, and are held: else each query would decode their blocks and look up their strings
/// anew. They take at most an eighth of the memory and `mappedCountMax` mappings, and go when memory is short.
private enum RecentColumns {
  private struct Entry {
    weak var column: LoadedColumn?
    let cost: Int
  }

  /// Columns in the order in which they were read, with the sum of their costs.
  private struct Queue {
    private var entries: [Entry] = []
    private var cost = 0
    /// The number of entries at which those of deleted files are removed.
    private var sweptCount = 1024

    /// - Returns: the columns that a sweep has looked at. The caller lets go of them outside the lock.
    mutating func add(_ column: LoadedColumn, cost: Int) -> [LoadedColumn] {
      entries.append(Entry(column: column, cost: cost))
      self.cost += cost
      guard entries.count >= sweptCount else { return [] }
      let present = entries.compactMap(\.column)
      entries.removeAll { $0.column == nil }
      self.cost = entries.reduce(0) { $0 + $1.cost }
      sweptCount = 2 * entries.count + 1024
      return present
    }

    /// - Returns: the oldest columns, which have left the queue.
    mutating func shrink(to costMax: Int) -> [LoadedColumn] {
      var count = 0
      while cost > costMax {
        cost -= entries[count].cost
        count += 1
      }
      defer { entries.removeFirst(count) }
      return entries.prefix(count).compactMap(\.column)
    }
  }

  /// Linux allows a process 65,530 mappings, which threads and large vectors need too.
  private static let mappedCountMax = 1800
  private static let byBytes = Mutex(Queue())
  private static let mapped = Mutex(Queue())
  private static let registration: Void = BufferPool.addCache { shrink(bytes: 0, mappings: 0) }

  static func add(_ column: LoadedColumn, bytes: Int, isMapped: Bool) {
    _ = registration
    if bytes > 0 { _ = byBytes.withLock { $0.add(column, cost: bytes) } }
    if isMapped { _ = mapped.withLock { $0.add(column, cost: 1) } }
    shrink(bytes: min(MemoryLimit.bytes, SystemPages.physicalBytes) / 8, mappings: mappedCountMax)
  }

  private static func shrink(bytes: Int, mappings: Int) {
    let released = byBytes.withLock { $0.shrink(to: bytes) } + mapped.withLock { $0.shrink(to: mappings) }
    for column in released { column.release() }
  }
}
