import WeirHost

/// The recursive lock of a site's time-series databases. Long work on one database runs without it.
///
/// A writer *claims* its database, and may then release the lock for steps that touch nothing else. Until the claim
/// ends, other tasks leave that database alone:
///
/// - A statement names its databases when it takes the lock. It waits for their claims without the lock, in the order
///   of arrival.
/// - A statement that meets a claimed database later *lends* the lock: only tasks with a claim may take it meanwhile.
///   Those never wait for a database, so there is no deadlock.
/// - Before long work, the task offers a `DatabaseVersion`. Queries then read that, and do not wait for the claim.
/// - Long work that only reads needs no claim: the task leaves the lock with a version of its own (`unlocked`).
final class SeriesLock: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under `lock`.

  /// The databases that a statement needs.
  enum Scope {
    case databases([String])
    /// Databases that it only reads, so that a version of each is enough.
    case reading([String])
    case all

    static let none = Scope.databases([])

    /// Empty for `all`.
    var names: [String] {
      switch self {
      case .databases(let names), .reading(let names): names
      case .all: []
      }
    }

    var isAll: Bool { if case .all = self { true } else { false } }
    var forReading: Scope { isAll ? .all : .reading(names) }
  }

  /// The state of the task that holds the lock. A task takes it along when it releases the lock for a while.
  struct Holder {
    fileprivate var depth = 0
    fileprivate(set) var claim: String?
    /// The number of nested statements.
    var statementDepth = 0
    /// Whether a function runs that a stream or view calls: the streams and their tables are in use then.
    var isCalling = false
    /// The instant of the statement, in nanoseconds since 1970.
    var now: Int64 = 0
    /// Work that the task does when it has left the lock.
    fileprivate var deferredWork: (() -> Void)?
    /// The versions that `reading` has found, and its `depth`. A nested statement may write, and must not see them.
    fileprivate var reading: (versions: [DatabaseVersion], depth: Int)?
  }

  private let lock = TaskLock()
  private let monitor = Monitor()
  var holder = Holder()
  private var claims: [String] = []
  /// The states of claimed databases before their running statements.
  private var versions: [DatabaseVersion] = []
  /// The statements that wait to begin, in the order of their arrival.
  private var queue: [(ticket: Int, scope: Scope)] = []
  /// The states of the tasks with a claim that have released the lock.
  private var releasedHolders: [TaskID: Holder] = [:]
  private var nextTicket = 0
  private(set) var isLent = false

  var isHeldByThisTask: Bool { lock.isHeldByThisTask }
  var hasClaims: Bool { !claims.isEmpty }

  /// Whether the holder may call `claiming` and `unlocked`.
  var mayUnlock: Bool { holder.depth == 1 && holder.claim == nil }
  /// Whether a statement waits for the end of all claims.
  var isAwaitedAsWhole: Bool { queue.contains { $0.scope.isAll } }

  /// Whether the holder may touch a database without waiting. With a claim it touches no other.
  func mayTouch(_ database: String) -> Bool {
    claims.isEmpty || (holder.claim.map { $0 == database } ?? !claims.contains(database))
  }

  func withLock<Value: ~Copyable>(on scope: Scope = .none, _ body: () throws -> Value) rethrows -> Value {
    let isWithinReleasedWork = enter(scope)
    defer { leave(isWithinReleasedWork) }
    return try body()
  }

  /// Runs `body` under the lock if that is free within a time. It ignores claims and the queue, so `body` only reads,
  /// and only databases that it `mayTouch`.
  /// - Precondition: the task is in no statement.
  func peek(withinMilliseconds milliseconds: Int, _ body: () -> Void) throws {
    guard try lock.take(for: "the time-series databases", until: Deadline(milliseconds: milliseconds)) else { return }
    defer { lock.release() }
    body()
  }

  /// - Returns: whether the task takes the lock within work for which it has released it.
  @inline(never)
  private func enter(_ scope: Scope) -> Bool {
    defer { holder.depth += 1 }
    guard !lock.isHeldByThisTask else {
      wait(for: scope)
      return false
    }
    lock.take()
    // A task that needs the lock within released work keeps its claim, and must not wait for it.
    if !claims.isEmpty, let own = releasedHolders[.current] {
      holder = own
      return true
    }
    if isLent || !claims.isEmpty || !queue.isEmpty { waitInQueue(for: scope) }
    return false
  }

  @inline(never)
  private func leave(_ isWithinReleasedWork: Bool) {
    holder.depth -= 1
    if isWithinReleasedWork { _ = takeHolder() }
    guard holder.depth == 0 else { return }
    let work = holder.deferredWork.take()
    lock.release()
    work?()
  }

  /// Runs work when the present call of `withLock` has released the lock, also after an error.
  /// - Parameter comesFirst: whether it runs before the work that was deferred earlier, which may wait for it.
  /// - Returns: false, with nothing done, for a nested call and under a claim.
  func deferUntilRelease(comesFirst: Bool = false, _ work: @escaping () -> Void) -> Bool {
    guard holder.depth == 1, holder.claim == nil else { return false }
    let earlier = holder.deferredWork
    holder.deferredWork = {
      if comesFirst { work() }
      earlier?()
      if !comesFirst { work() }
    }
    return true
  }

  /// Waits in the middle of a statement until no other task has a claim in the scope.
  func wait(for scope: @autoclosure () -> Scope) {
    guard !claims.isEmpty, holder.claim == nil, isClaimed(scope()) else { return }
    isLent = true
    while isClaimed(scope()) { sleep() }
    isLent = false
    wakeAll()
  }

  /// - Precondition: `mayUnlock`, and no other task has claimed the database.
  func claiming<Value>(_ database: String, _ body: () throws -> Value) rethrows -> Value {
    claims.append(database)
    holder.claim = database
    defer {
      claims.removeAll { $0 == database }
      versions.removeAll { $0.database.name == database }
      holder.claim = nil
      wakeAll()
      while isLent { sleep() }
    }
    return try body()
  }

  /// Runs work on the claimed database without the lock. Without a claim the lock stays held.
  func released<Value>(_ work: () throws -> Value) rethrows -> Value {
    guard holder.claim != nil else { return try work() }
    let own = takeHolder()
    let outer = releasedHolders.updateValue(own, forKey: .current)
    lock.release()
    defer {
      lock.take()
      releasedHolders[.current] = outer
      holder = own
    }
    return try work()
  }

  // MARK: Versions

  /// Lets queries read a version of the claimed database until the claim ends.
  func offer(_ version: DatabaseVersion) {
    precondition(holder.claim == version.database.name, "only the task with the claim offers a version")
    versions.append(version)
    wakeAll()
  }

  /// Whether queries read a version of the database that the holder has claimed.
  var hasOfferedVersion: Bool { versions.contains { $0.database.name == holder.claim } }

  /// Runs `body` with the lock. There, `version(of:)` gives the versions of claimed databases.
  /// - Parameter body: changes no database.
  func reading<Value>(_ databases: [String] = [], _ body: () throws -> Value) rethrows -> Value {
    try withLock(on: .reading(databases)) {
      let outer = holder.reading
      holder.reading = versions.isEmpty || holder.claim != nil ? nil : (versions, holder.depth)
      defer { holder.reading = outer }
      return try body()
    }
  }

  private static let ownVersion = TaskLocal<DatabaseVersion>()

  /// Runs work in the middle of a statement as if that had ended. There, `version(of:)` gives a version that no other
  /// task has. Afterwards the statement waits for all claims, and any database may have changed.
  /// - Parameter work: changes no database.
  func unlocked(reading version: DatabaseVersion, _ work: () throws -> Void) rethrows {
    precondition(mayUnlock, "a nested statement and a claim cannot leave the lock")
    var own = takeHolder()
    lock.release()
    defer {
      lock.take()
      waitInQueue(for: .all)
      holder = own
    }
    own.deferredWork.take()?()
    // In a simulation, the seed decides here which other tasks run meanwhile.
    monitor.withLock { monitor.wait(milliseconds: 0) }
    try Self.ownVersion.withValue(version, work)
  }

  func version(of database: String) -> SeriesDatabase? {
    if let own = Self.ownVersion.value?.database, own.name == database { return own }
    guard let reading = holder.reading, reading.depth == holder.depth else { return nil }
    return reading.versions.first { $0.database.name == database }?.database
  }

  // MARK: Waiting

  /// The databases of a scope for whose claims and earlier statements it has to wait.
  private func awaitedNames(_ scope: Scope) -> [String] {
    guard case .reading(let names) = scope, !versions.isEmpty else { return scope.names }
    return names.filter { name in !versions.contains { $0.database.name == name } }
  }

  private func isClaimed(_ scope: Scope) -> Bool {
    scope.isAll ? !claims.isEmpty : awaitedNames(scope).contains(where: claims.contains)
  }

  private func waitInQueue(for scope: Scope) {
    let ticket = nextTicket
    func mustWait() -> Bool {
      isLent || isClaimed(scope)
        || queue.contains { $0.ticket < ticket && $0.scope.names.contains(where: awaitedNames(scope).contains) }
    }
    guard mustWait() else { return }
    nextTicket += 1
    queue.append((ticket, scope))
    repeat { sleep() } while mustWait()
    queue.removeAll { $0.ticket == ticket }
    wakeAll()
  }

  private func takeHolder() -> Holder {
    defer { holder = Holder(now: holder.now) }
    return holder
  }

  private func sleep() {
    let own = takeHolder()
    monitor.withLock {
      lock.release()
      monitor.wait()
    }
    lock.take()
    holder = own
  }

  private func wakeAll() { monitor.withLock { monitor.wakeAll() } }
}

extension SeriesLock {
  /// A write of fewer rows keeps the lock, because it ends within about a millisecond.
  static let claimedRowsMin = 1 << 13
}
