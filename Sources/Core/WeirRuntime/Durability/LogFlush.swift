import Synchronization

/// A step that brings the pending writes of one log to its file, or to the disk. A log keeps the object, and gives it
/// to the `SessionWrites` and the `SyncTimer` after each write.
///
///     let sync = LogFlush { [weak log] in try log?.sync() }
///     SessionWrites.current?.note(sync: sync)
///     timer.add(sync)
package final class LogFlush: Sendable {
  package let run: @Sendable () throws -> Void

  /// - Parameter run: holds the log weakly, so that a dropped table frees its files. The caller holds no lock.
  package init(_ run: @escaping @Sendable () throws -> Void) { self.run = run }
}

/// The flushes that are due, in the order of their first writes.
final class FlushSet: Sendable {
  private let members: Mutex<(list: [LogFlush], known: Set<ObjectIdentifier>)> = Mutex(([], []))
  /// The flush of the last write. Further writes to its log take no lock.
  private let last: Atomic<ObjectIdentifier?> = Atomic(nil)

  var isEmpty: Bool { last.load(ordering: .sequentiallyConsistent) == nil }

  /// - Returns: whether the set was empty.
  @discardableResult
  func insert(_ flush: LogFlush) -> Bool {
    let id: ObjectIdentifier = ObjectIdentifier(flush)
    guard last.load(ordering: .sequentiallyConsistent) != id else { return false }
    return members.withLock { members in
      if members.known.insert(id).inserted { members.list.append(flush) }
      return last.exchange(id, ordering: .sequentiallyConsistent) == nil
    }
  }

  func removeAll() -> [LogFlush] {
    members.withLock { members in
      last.store(nil, ordering: .sequentiallyConsistent)
      return exchange(&members, with: ([], [])).list
    }
  }

  /// Runs and removes all flushes, also after an error.
  func run() -> [any Error] {
    removeAll().compactMap { flush in
      do { try flush.run() } catch { return error }
      return nil
    }
  }
}
