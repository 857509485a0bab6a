import WeirHost
import WeirTables

/// Which partitions of a table are being written to: by one write each, known by its task. A write takes all of its
/// partitions at once or none, so that no two wait for each other.
final class PartitionLocks: @unchecked Sendable {
  // Unchecked: what changes is guarded by the monitor.
  private struct Holder {
    let task: TaskID
    /// As users see it.
    let write: Int
    /// Whether all other writes wait for it, also those that do not wait for each other.
    var isAwaited = false
  }

  private let monitor = Monitor()
  private var held: [String: Holder] = [:]
  /// The task that locks the whole table, or waits for this lock.
  private var whole: Holder?
  private var writeCount = 0

  private let givesUp: Bool

  private static let waitMilliseconds = 180_000

  /// - Parameter givesUp: whether a write that waits fails after some time.
  init(givesUp: Bool = true) { self.givesUp = givesUp }

  /// Runs `body` as the only writer of some partitions.
  ///
  /// - Parameters:
  ///   - waits: for another write of one of them; else that is an error.
  ///   - directory: of the database, for errors.
  /// - Throws: `.value` when a partition is locked, `.interrupted` while it waits.
  func hold<Result>(_ paths: [String], waits: Bool, in directory: String, _ body: () throws -> Result) throws -> Result
  {
    try take(
      waits: waits,
      busy: {
        self.whole.map { ("", $0) } ?? paths.lazy.compactMap { path in self.held[path].map { (path, $0) } }.first
      }, in: directory
    ) { holder in
      for path in paths { held[path] = holder }
    }
    defer { release { for path in paths { held[path] = nil } } }
    return try body()
  }

  /// Runs `body` with all partitions locked; waits for their writers.
  /// - Parameter isAwaited: whether writes that come meanwhile wait, also where they would fail.
  func holdAll<Result>(in directory: String, isAwaited: Bool = false, _ body: () throws -> Result) throws -> Result {
    try take(
      waits: true,
      busy: { self.whole.map { ("", $0) } ?? self.held.sorted { $0.key < $1.key }.first.map { ($0.key, $0.value) } },
      in: directory
    ) { whole = Holder(task: $0.task, write: $0.write, isAwaited: isAwaited) }
    defer { release { whole = nil } }
    return try body()
  }

  private func take(
    waits: Bool, busy: () -> (path: String, holder: Holder)?, in directory: String, _ enter: (Holder) -> Void
  ) throws {
    let task = TaskID.current
    let deadline = givesUp ? Deadline(milliseconds: PartitionLocks.waitMilliseconds) : .never
    try monitor.withLock {
      while let (path, holder) = busy() {
        guard holder.task != task else {
          throw KernelError.value("a table cannot be changed by the statement that is changing it")
        }
        guard waits || holder.isAwaited, !deadline.isOver else {
          let chunk = directory + (path.isEmpty ? "" : "/" + path)
          throw KernelError.value(
            "<ChunkInTransaction>The openChunks operation failed because the chunk '\(chunk)' is currently locked and in use by transaction \(holder.write). RefId:S00002"
          )
        }
        try Interruption.explaining { () throws(WaitFailure) in
          try monitor.waitInterruptibly(for: "a partition of \(directory)", until: deadline)
        }
      }
      writeCount += 1
      enter(Holder(task: task, write: writeCount))
    }
  }

  private func release(_ leave: () -> Void) {
    monitor.withLock {
      leave()
      monitor.wakeAll()
    }
  }
}
