import Synchronization
import WeirRuntime
import WeirTables

// The rights that other users need for an engine.
extension StreamEngine {
  /// The engine in `grant` and `deny`, where it has the rights of a shared table.
  var secured: SecuredObject {
    var object = SecuredObject(.shared, table: name)
    object.sharer = owner()
    return object
  }

  func protect() {
    isProtected.store(true, ordering: .relaxed)
    recipe?.creation.isProtected.store(true, ordering: .relaxed)
  }

  /// - Throws: `.value` if the engine is protected, and the user of the task lacks the right.
  @inline(__always)
  func require(_ access: TableAccess) throws {
    if access != .read { try TableTransaction.requireNoStrictOne(toChange: "a stream engine") }
    if isProtected.load(ordering: .relaxed) { try requireRight(access) }
  }

  @inline(never)
  private func requireRight(_ access: TableAccess) throws {
    guard let caller = Principal.current, let users = caller.policy as? UserDirectory else { return }
    if let refusal = try users.refusal(access, to: secured, for: caller.identity, isProtected: true) { throw refusal }
  }
}
