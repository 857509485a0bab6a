import WeirTables

/// An object that other sites may have under the same name.
package protocol NamedObject: AnyObject, Sendable {
  /// - Throws: `.name` where the session's site has none.
  func counterpart(in session: SessionContext) throws -> Cell
}

/// A handle that a built-in function can open again in a later process.
package protocol ReopenableObject {
  /// The name of that function, and its arguments.
  var openingCall: [String] { get }
}

/// The name of a shared object.
private final class SharedName: NamedObject {
  let name: String
  /// The user who has shared the original.
  let sharer: String?

  init(_ name: String, at site: Site) {
    self.name = name
    sharer = site.shared.secured(name).sharer
  }

  func counterpart(in session: SessionContext) throws -> Cell {
    guard let value = session.shared.value(name) else {
      throw KernelError(.name, "Nothing is shared as `\(name)` on \(session.site.alias).")
    }
    guard let other = session.shared.secured(name).sharer, other != sharer, other != session.principal.identity.name,
      value.table?.isReplicated != true
    else { return value }
    var identity: Identity = Identity()
    identity.user = other
    guard session.site.users.isAdministrator(identity) else {
      throw KernelError.noPrivilege("Another user has shared `\(name)` on \(session.site.alias)")
    }
    return value
  }
}

extension Parcel {
  /// The same value, with the receiver's objects in the place of shared and other named objects of `site`.
  func relocated(from site: Site) -> Parcel {
    switch self {
    case .value(let value):
      if let name = site.shared.name(of: value.cell) { return .counterpart(of: SharedName(name, at: site)) }
      guard value.cell.heapKind == .resource, let object = value.cell.object as? any NamedObject else { return self }
      return .counterpart(of: object)
    case .tuple(let members, let isColumnar):
      return .tuple(members.map { $0.relocated(from: site) }, isColumnar: isColumnar)
    case .dictionary(let keys, let values, let isOrdered):
      return .dictionary(keys: keys, values: values.map { $0.relocated(from: site) }, isOrdered: isOrdered)
    case .script(let name, let definition, let module, let captures):
      return .script(
        name: name, definition, module: module, captures: captures.map { ($0.name, $0.value.relocated(from: site)) })
    case .partial(let target, let bound):
      return .partial(target.relocated(from: site), bound.map { $0.relocated(from: site) })
    case .template(let base, let template): return .template(base.relocated(from: site), template)
    case .composed(let first, let second):
      return .composed(first.relocated(from: site), second.relocated(from: site))
    case .builtin, .dataSource, .exchanged, .counterpart: return self
    }
  }
}
