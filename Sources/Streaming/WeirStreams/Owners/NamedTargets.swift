import WeirRuntime
import WeirTables

/// The owners of the engines and shared tables that a handler names. Another node resolves these names anew, and must
/// not give the rows to another user.
///
///     let targets = NamedTargets(of: handler, in: session)
///     try targets.requireSameOwners(in: sessionOnNextLeader)
package struct NamedTargets: Sendable {
  /// The ids of their `StreamNode`s.
  package let ids: [String]
  /// The names of their owners, by these ids.
  private var owners: [String: String] = [:]

  package init(of handler: borrowing Cell, in session: SessionContext) {
    ids = DataflowTargets(of: handler, in: session).ids(in: session)
    for id in ids { owners[id] = Self.owner(of: id, in: session) }
  }

  /// - Throws: `<NoPrivilege>` if a name has another owner here, who is neither the user nor an administrator.
  package func requireSameOwners(in session: SessionContext) throws {
    for id in ids {
      guard let other = Self.owner(of: id, in: session), other != owners[id], other != session.principal.identity.name
      else { continue }
      var identity: Identity = Identity()
      identity.user = other
      if session.site.users.isAdministrator(identity) { continue }
      throw KernelError.noPrivilege("`\(Self.name(in: id))` on \(session.site.alias) belongs to another user")
    }
  }

  private static func name(in id: String) -> String { String(id.drop { $0 != ":" }.dropFirst()) }

  /// Nil for a missing object, and for a replicated table, which is the same on all members.
  private static func owner(of id: String, in session: SessionContext) -> String? {
    let name: String = name(in: id)
    if id == StreamNode.Kind.engine.id(name) { return EngineBoard.of(session).own(name)?.user }
    guard id == StreamNode.Kind.table.id(name), session.shared.value(name)?.table?.isReplicated == false else {
      return nil
    }
    return session.shared.secured(name).sharer
  }
}
