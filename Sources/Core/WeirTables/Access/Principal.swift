import Synchronization
import WeirHost

/// The users on whose behalf code runs.
package struct Identity: Sendable {
  /// The user who is logged in.
  package var user = "admin"
  /// The author of the stored view, stream or partition function that runs. A login does not replace it.
  package var author: String?
  /// The owner of the function view that runs.
  package var viewOwner: String?
  /// Whether the rules for remote sessions hold.
  package var isRemote = false

  package init() {}

  /// The user whose rights count.
  package var name: String { viewOwner ?? author ?? user }
}

/// The source of decisions for `AccessGate`: the accounts of a site.
package protocol AccessPolicy: AnyObject, Sendable {
  /// - Returns: the `<NoPrivilege>` error; nil when the access is allowed.
  func refusal(_ access: TableAccess, to object: SecuredObject, for identity: Identity) throws -> KernelError?
  /// Makes the user the owner of a new object.
  func noteCreation(of object: SecuredObject, by identity: Identity) throws
  func noteRemoval(of object: SecuredObject) throws
  /// Moves the rights to a table to its new name.
  func noteRenaming(of object: SecuredObject, to newObject: SecuredObject) throws
}

/// An identity with the accounts that judge it. A session shares its principal with the tasks that work for it.
@usableFromInline
package final class Principal: Sendable {
  package let policy: any AccessPolicy
  private let state: Mutex<Identity>

  private static let ofTask = TaskLocal<Principal>(isInherited: true)

  package init(_ identity: Identity, judgedBy policy: any AccessPolicy) {
    self.policy = policy
    state = Mutex(identity)
  }

  /// The principal of the calling task; nil in the process's own background work.
  package static var current: Principal? { ofTask.value }

  package var identity: Identity {
    get { state.withLock { $0 } }
    set { state.withLock { $0 = newValue } }
  }

  /// A principal that keeps the present identity when the session logs in again.
  package func copy() -> Principal { Principal(identity, judgedBy: policy) }

  /// Runs `body` with this as the principal of the task.
  @usableFromInline
  package func takingOverTask<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    try Self.ofTask.withValue(self, body)
  }

  /// Runs code that borrows the task of another user, such as an engine. It costs nothing while there are no accounts.
  @inlinable @inline(__always)
  package func acting<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    guard AccessGate.isActive else { return try body() }
    return try takingOverTask(body)
  }
}
