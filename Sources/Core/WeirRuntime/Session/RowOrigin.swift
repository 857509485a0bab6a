import Synchronization
import WeirHost

/// Identifies the session or job that appends rows to a stream, so that statements wait only for their own rows.
///
/// A task acts for one origin at a time. A handler acts for the origin of the rows that it handles.
package final class RowOrigin: Sendable {
  /// The period in which one task acts for an origin.
  package final class Scope {
    package let origin: RowOrigin
    /// Nil if the task only handles rows of the origin.
    let writes: SessionWrites?
    private let task = TaskID.current
    /// Read and written by `task` only.
    fileprivate var isOver = false

    fileprivate init(_ origin: RowOrigin, isOwn: Bool) {
      self.origin = origin
      writes = isOwn ? origin.writes : nil
    }

    /// Whether the calling task opened the scope and is still inside it. Much faster than `RowOrigin.scope`.
    package var isCurrent: Bool { task == TaskID.current && !isOver }
  }

  private static let scopeOfTask = TaskLocal<Scope>(isInherited: true)

  /// Nil in tasks that work for no session, such as timers.
  package static var scope: Scope? { scopeOfTask.value }
  package static var current: RowOrigin? { scope?.origin }

  /// The origins that a joint origin stands for; empty for a session or a job.
  package let members: [RowOrigin]
  package let writes: SessionWrites = SessionWrites()
  /// The origins that have waited for the job of this one.
  private let heirs = Mutex<[RowOrigin]>([])

  /// - Parameter members: for a batch with rows of several origins; none of them is joint.
  package init(members: [RowOrigin] = []) { self.members = members }

  /// Runs `body`, whose rows belong to this origin.
  /// - Parameter isOwn: true for the statements of the session or job itself, and false for handlers.
  package func acting<Value: ~Copyable>(isOwn: Bool = false, _ body: () throws -> Value) rethrows -> Value {
    let scope = Scope(self, isOwn: isOwn)
    defer { scope.isOver = true }
    return try RowOrigin.scopeOfTask.withValue(scope, body)
  }

  /// Like `acting`, but a task that has an origin keeps it: sessions that a statement calls write on its behalf.
  func actingByDefault<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    guard RowOrigin.scope == nil else { return try body() }
    return try acting(isOwn: true, body)
  }

  /// Makes the origin of the calling task an owner of this origin's rows.
  func handOver() {
    guard let heir = RowOrigin.current else { return }
    heirs.withLock { heirs in if !heirs.contains(where: { $0 === heir }) { heirs.append(heir) } }
  }

  /// Whether the statements of `owner` wait for the rows of this origin.
  package func belongs(to owner: RowOrigin) -> Bool {
    if self === owner { return true }
    var (waiting, seen) = ([self], Set<ObjectIdentifier>())
    while let origin = waiting.popLast() {
      if origin === owner { return true }
      if seen.insert(ObjectIdentifier(origin)).inserted { waiting += origin.members + origin.heirs.withLock { $0 } }
    }
    return false
  }
}
