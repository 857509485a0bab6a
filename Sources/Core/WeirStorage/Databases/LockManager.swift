import WeirHost
import WeirTables

/// The locks of the databases of one home: on databases, the names of their tables, tables and partitions.
///
///     try locks.hold(LockClaims(exclusive: [.table(id)]), .limited, in: path) { try alter() }
///
/// A request gets all its locks at once, or none. Requests that conflict are granted in the order of their arrival, so
/// none starves. Only a request that an earlier one is itself waiting for goes first.
final class LockManager: @unchecked Sendable {
  // Unchecked: the monitor guards what changes.
  enum Resource: Hashable {
    /// A directory: that of a database that is being made, or of backups.
    case directory(String)
    case database(ObjectIdentifier)
    /// The name of a table in a database, whichever table has it.
    case name(String, in: ObjectIdentifier)
    case table(ObjectIdentifier)
    /// All partitions of a table, also those that it does not have yet.
    case partitions(of: ObjectIdentifier)
    case partition(String, of: ObjectIdentifier)

    fileprivate var partitionPath: String? { if case .partition(let path, _) = self { path } else { nil } }
  }

  /// What a request does while another task holds one of its locks.
  enum Patience {
    case unlimited
    /// Waits for three minutes.
    case limited
    /// As `limited`, but fails after the task's `BusyTimeout` if the other task writes to one of the same partitions.
    case notForWriters
  }

  private final class Request {
    let claims: LockClaims
    let task = TaskID.current
    /// Ascends in the order of arrival. Users see it as the number of a transaction.
    var ticket = 0
    var isGranted = false

    init(_ claims: LockClaims) { self.claims = claims }
  }

  private let monitor = Monitor()
  /// The granted and the waiting requests, in the order of their arrival.
  private var requests: [Request] = []
  private var lastTicket = 0

  private static let waitMilliseconds = 180_000

  /// Runs `body` with locks.
  /// - Parameter path: of the database or directory, for errors.
  /// - Throws: `.value` when the request does not wait, or would wait for ever; `.interrupted` while it waits.
  @inline(__always)
  func hold<Value>(
    _ claims: LockClaims, _ patience: Patience, in path: String, _ body: () throws -> Value
  ) throws
    -> Value
  {
    let request = try take(claims, patience, in: path)
    defer { monitor.withLock { remove(request) } }
    return try body()
  }

  var isHeldByThisTask: Bool { monitor.withLock { requests.contains { $0.task == .current } } }

  /// Whether the calling task holds a lock, shared or exclusive.
  func holds(_ resource: Resource) -> Bool {
    monitor.withLock { requests.contains { $0.task == .current && $0.isGranted && $0.claims.contains(resource) } }
  }

  private func take(_ claims: LockClaims, _ patience: Patience, in path: String) throws -> Request {
    let request = Request(claims)
    let deadline = patience == .unlimited ? .never : Deadline(milliseconds: LockManager.waitMilliseconds)
    try monitor.withLock {
      lastTicket += 1
      request.ticket = lastTicket
      requests.append(request)
      do { try wait(request, patience, until: deadline, in: path) } catch {
        remove(request)
        throw error
      }
      request.isGranted = true
    }
    return request
  }

  private func remove(_ request: Request) {
    requests.removeAll { $0 === request }
    monitor.wakeAll()
  }

  private func wait(_ request: Request, _ patience: Patience, until deadline: Deadline, in path: String) throws {
    var isFirstWait = true
    let busyMilliseconds: Int = patience == .notForWriters ? BusyTimeout.ofTask.value?.milliseconds ?? 0 : 0
    let busyEnd: Deadline? = busyMilliseconds > 0 ? Deadline(milliseconds: busyMilliseconds) : nil
    let deadline: Deadline = max(deadline, busyEnd ?? deadline)
    while true {
      let obstacles = self.obstacles(of: request).filter { $0.isGranted || !waits($0, for: request.task) }
      guard let first = obstacles.first else { return }
      var end: Deadline = deadline
      for holder in obstacles where holder.isGranted {
        guard holder.task != request.task else { throw TableLock.reentered }
        let partition = request.claims.exclusive.intersection(holder.claims.exclusive).compactMap(\.partitionPath).min()
        guard patience == .notForWriters, let partition else { continue }
        guard let busyEnd, !busyEnd.isOver else { throw LockManager.inUse(path, partition, by: holder) }
        end = busyEnd
      }
      if waits(request, for: request.task, throughQueue: false) { throw TableLock.deadlock }
      if deadline.isOver { throw LockManager.inUse(path, "", by: first) }
      // With this wait, an earlier request may now be waiting for one that stands behind it.
      if exchange(&isFirstWait, with: false) { monitor.wakeAll() }
      try Interruption.explaining { () throws(WaitFailure) in
        try monitor.waitInterruptibly(for: "a lock of \(path)", until: end)
      }
    }
  }

  /// The granted and the earlier requests that conflict with one.
  private func obstacles(of request: Request) -> [Request] {
    requests.filter { ($0.isGranted || $0.ticket < request.ticket) && $0.claims.conflicts(with: request.claims) }
  }

  /// Whether a waiting request needs a lock that `task` holds, directly or through other waiting tasks.
  /// - Parameter throughQueue: whether it counts that a request stands behind another one.
  private func waits(_ request: Request, for task: TaskID, throughQueue: Bool = true) -> Bool {
    var (open, seen) = ([request], Set([request.task]))
    while let next = open.popLast() {
      for obstacle in obstacles(of: next) where obstacle.isGranted || throughQueue {
        if obstacle.task == task, obstacle.isGranted { return true }
        guard seen.insert(obstacle.task).inserted else { continue }
        open += requests.filter { $0.task == obstacle.task && !$0.isGranted }
      }
    }
    return false
  }

  private static func inUse(_ path: String, _ partition: String, by holder: Request) -> KernelError {
    let chunk = path + (partition.isEmpty ? "" : "/" + partition)
    return KernelError.value(
      "<ChunkInTransaction>The openChunks operation failed because the chunk '\(chunk)' is currently locked and in use by transaction \(holder.ticket). RefId:S00002"
    ).caused(by: .writeConflict)
  }
}

/// The time for which a task waits for another writer of its partitions. Without one, the write fails at once.
package final class BusyTimeout: Sendable {
  package static let ofTask: TaskLocal<BusyTimeout> = TaskLocal()

  let milliseconds: Int

  package init(milliseconds: Int) { self.milliseconds = milliseconds }
}

/// The locks of one request.
struct LockClaims {
  var shared: Set<LockManager.Resource> = []
  var exclusive: Set<LockManager.Resource> = []

  fileprivate func contains(_ resource: LockManager.Resource) -> Bool {
    shared.contains(resource) || exclusive.contains(resource)
  }

  fileprivate func conflicts(with other: LockClaims) -> Bool {
    exclusive.contains(where: other.contains) || shared.contains(where: other.exclusive.contains)
  }
}
