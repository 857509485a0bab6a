import WeirTables

/// Whether a right was given or refused.
package enum RightState: String, Sendable { case none, allow, deny }

/// The rights of a user or group: for all objects, and for some by name.
package struct Rights: Sendable, Equatable {
  /// The error of a grant for some objects, where the right is denied for all.
  struct Conflict: Error { let objects: [String] }

  package internal(set) var general: [String: RightState] = [:]
  package internal(set) var allowed: [String: Set<String>] = [:]
  package internal(set) var denied: [String: Set<String>] = [:]
  /// Numbers that are set like rights, such as `QUERY_RESULT_MEM_LIMIT`.
  package var limits: [String: Double] = [:]

  package init() {}

  /// - Parameter objects: nil for all, which replaces the rights to single objects.
  /// - Throws: `Conflict` when the right is denied for all objects.
  package mutating func grant(_ right: String, _ objects: [String]?) throws {
    guard let objects else { return setGeneral(right, .allow) }
    if general[right] == .deny { throw Conflict(objects: objects) }
    denied[right, default: []].subtract(objects)
    allowed[right, default: []].formUnion(objects)
  }

  package mutating func deny(_ right: String, _ objects: [String]?) {
    guard let objects else { return setGeneral(right, .deny) }
    allowed[right, default: []].subtract(objects)
    denied[right, default: []].formUnion(objects)
  }

  package mutating func revoke(_ right: String, _ objects: [String]?) {
    guard let objects else { return setGeneral(right, .none) }
    allowed[right, default: []].subtract(objects)
    denied[right, default: []].subtract(objects)
  }

  private mutating func setGeneral(_ right: String, _ state: RightState) {
    general[right] = state
    (allowed[right], denied[right]) = (nil, nil)
  }

  /// Whether the right holds for an object.
  package func state(of right: String, for object: String, _ kind: SecuredObject.Kind = .partitioned) -> RightState {
    // The denial for all objects may be that of a group.
    if general[right] == .deny || Rights.matches(denied[right], object, kind) { return .deny }
    if Rights.matches(allowed[right], object, kind) { return .allow }
    return general[right] ?? .none
  }

  var mentionsCatalogs: Bool {
    [Array(general.keys), Array(allowed.keys), Array(denied.keys)].joined().contains { $0.hasPrefix("CATALOG_") }
  }

  /// A name that ends with `*` stands for all that begin like it.
  private static func matches(_ names: Set<String>?, _ object: String, _ kind: SecuredObject.Kind) -> Bool {
    guard let names else { return false }
    if names.contains(object) { return true }
    let object = kind.normalized(object)
    return names.contains { written in
      let name = kind.normalized(written)
      return name.hasSuffix("*") ? object.hasPrefix(name.dropLast()) : name == object
    }
  }

  /// Of a user together with groups: what one of them is denied, none may do.
  package func joined(with other: Rights) -> Rights {
    var joined = self
    for (right, state) in other.general where joined.general[right] != .deny && state != .none {
      joined.general[right] = state
    }
    joined.allowed.merge(other.allowed) { $0.union($1) }
    joined.denied.merge(other.denied) { $0.union($1) }
    for (right, names) in joined.denied { joined.allowed[right]?.subtract(names) }
    joined.limits.merge(other.limits) { own, _ in own }
    return joined
  }

  /// Moves the rights to a table or catalog to its new name. An object of another kind may have the same name.
  mutating func rename(_ object: SecuredObject, to name: String) {
    let prefix = object.kind == .catalog ? "CATALOG_" : "TABLE_"
    for right in Set(allowed.keys).union(denied.keys) where right.hasPrefix(prefix) {
      if allowed[right]?.remove(object.name) != nil { allowed[right]?.insert(name) }
      if denied[right]?.remove(object.name) != nil { denied[right]?.insert(name) }
    }
  }

  /// Removes the rights to an object and to the objects in it.
  mutating func forget(_ object: String) {
    let isPart: (String) -> Bool = { $0 == object || $0.hasPrefix(object + "/") }
    allowed = allowed.mapValues { $0.filter { !isPart($0) } }
    denied = denied.mapValues { $0.filter { !isPart($0) } }
  }
}
