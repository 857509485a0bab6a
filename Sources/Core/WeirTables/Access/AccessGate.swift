import Synchronization
import WeirHost

/// The one check of rights to tables and databases.
///
/// Each kind of table calls it where it gives out rows or takes a change, so built-ins and statements check nothing:
///
///     func partitions() throws -> any PartitionView {
///       try AccessGate.require(.read, to: secured)
///       return try view()
///     }
///
/// The user is the `Principal` of the calling task.
@usableFromInline
package enum AccessGate {
  private static let active = Atomic(false)

  /// False until some site of the process has accounts. Until then every check passes after one load.
  @usableFromInline package static var isActive: Bool { active.load(ordering: .acquiring) }

  package static func activate() { active.store(true, ordering: .releasing) }

  /// - Parameter principal: nil for that of the task.
  /// - Throws: `.value` with `<NoPrivilege>`; `.unsupported` for a change that a strict transaction cannot roll back.
  package static func require(
    _ access: TableAccess, to object: @autoclosure () -> SecuredObject, for principal: Principal? = nil
  ) throws {
    if access != .read, access != .describe, TableTransaction.isRunning {
      switch object().kind {
      case .wide, .search: try TableTransaction.requireNoStrictOne(toChange: "a wide table or search table")
      case .catalog: try TableTransaction.requireNoStrictOne(toChange: "a catalog")
      case .shared where access == .drop: try TableTransaction.requireNoStrictOne(toChange: "a shared name")
      case .shared, .partitioned, .series: break
      }
    }
    guard isActive, let principal = principal ?? Principal.current else { return }
    if let refusal = try principal.policy.refusal(access, to: object(), for: principal.identity) { throw refusal }
  }

  /// Whether `require` would pass; for listings, which leave out the objects that a user may not see.
  package static func permits(
    _ access: TableAccess, to object: @autoclosure () -> SecuredObject, for principal: Principal? = nil
  ) throws -> Bool {
    guard isActive, let principal = principal ?? Principal.current else { return true }
    return try principal.policy.refusal(access, to: object(), for: principal.identity) == nil
  }

  package static func noteCreation(of object: SecuredObject) throws {
    guard let principal = Principal.current else { return }
    try principal.policy.noteCreation(of: object, by: principal.identity)
  }

  package static func noteRemoval(of object: SecuredObject) throws {
    try Principal.current?.policy.noteRemoval(of: object)
  }

  package static func noteRenaming(of object: SecuredObject, to newObject: SecuredObject) throws {
    try Principal.current?.policy.noteRenaming(of: object, to: newObject)
  }
}

extension Table {
  /// Passes the gate under each name that the table is shared or published under.
  package func require(_ access: TableAccess) throws {
    guard AccessGate.isActive else { return }
    for object in securedNames.withLock({ $0 }) { try AccessGate.require(access, to: object) }
  }

  /// Passes the gate for reading a shared table, which a session may have held since it had the right.
  @inline(__always)
  package func requireRightToRead() throws { if isShared { try require(.read) } }

  /// Whether a shortcut may read the rows without passing the gate.
  @inline(__always)
  var needsNoRight: Bool { !AccessGate.isActive || !isShared }

  /// The names that the table is shared or published under.
  package var securedObjects: [SecuredObject] { securedNames.withLock { $0 } }

  /// Makes the rights to `object` apply to this table. A shared name is kept once for each call.
  package func secure(as object: SecuredObject) {
    securedNames.withLock { if object.kind == .shared || !$0.contains(object) { $0.append(object) } }
  }

  /// Replaces the user who has shared this table.
  package func replaceSharer(_ user: String, by heir: String) {
    securedNames.withLock { names in
      for index in names.indices where names[index].sharer == user { names[index].sharer = heir }
    }
  }

  /// Ends the rights that apply through a shared name. A replicated table keeps the name that it was created with.
  package func release(sharedName name: String) {
    securedNames.withLock { names in
      if let index = names.lastIndex(where: { $0.kind == .shared && $0.table == name }) { names.remove(at: index) }
    }
  }
}
