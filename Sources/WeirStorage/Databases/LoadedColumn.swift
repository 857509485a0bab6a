import Synchronization
import WeirHost
import WeirTables

/// A column that was read. It stays in memory while somebody uses it, and longer where that costs little or saves much.
final class LoadedColumn: Sendable {
  private struct State {
    /// A column in mapped memory, which the system takes back when it needs it, or one of `RecentColumns`.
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
    let bytes =
      (isFree ? 0 : column.count * column.storage.width) + (column.textDictionary?.byteCount ?? 0)
      + ((column as? SymbolVector)?.dictionary.count ?? 0) * Self.bytesOfString
    if bytes > 0 { RecentColumns.add(self, bytes: bytes) }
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

extension Vector {
  /// Whether a `LoadedColumn` holds such a column for as long as the memory allows.
  var isKeptByFile: Bool { storage.isFixedWidth || storage == .symbol || textDictionary != nil }

  /// This vector, or a copy if it would keep a dictionary in memory of which it uses little.
  /// - Parameter share: the strings for each row that a dictionary may have.
  package func withoutLargeDictionary(beyond share: Int = 16) throws -> Vector {
    guard let dictionary = textDictionary, count * share < dictionary.count else { return self }
    let own = try emptyLike(capacity: count)
    try own.append(contentsOf: self)
    return own
  }
}

/// The columns that were decoded last, and are held: else each query would decode their blocks and look up their
/// strings anew. They take at most an eighth of the memory, and go when it is short.
private enum RecentColumns {
  private struct Entry {
    weak var column: LoadedColumn?
    let bytes: Int
  }

  private struct State {
    /// In the order in which they were read.
    var entries: [Entry] = []
    var bytes = 0
  }

  private static let state = Mutex(State())
  private static let registration: Void = BufferPool.addCache { shrink(to: 0) }

  static func add(_ column: LoadedColumn, bytes: Int) {
    _ = registration
    state.withLock { state in
      state.entries.append(Entry(column: column, bytes: bytes))
      state.bytes += bytes
    }
    shrink(to: min(MemoryLimit.bytes, SystemPages.physicalBytes) / 8)
  }

  private static func shrink(to bytesMax: Int) {
    let released = state.withLock { state in
      var count = 0
      while state.bytes > bytesMax, count < state.entries.count {
        state.bytes -= state.entries[count].bytes
        count += 1
      }
      defer { state.entries.removeFirst(count) }
      return state.entries.prefix(count).compactMap(\.column)
    }
    for column in released { column.release() }
  }
}
