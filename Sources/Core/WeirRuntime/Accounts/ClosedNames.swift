import WeirTables

/// A name in a `grant` or `deny`, as it was written. One that ends with `*` stands for all that begin like it.
enum ObjectName: Sendable, Hashable {
  case database(String)
  case table(String)

  /// Nil for a right to other things, such as `VIEW_EXEC`.
  init?(_ name: String, of right: String) {
    if right.hasPrefix("TABLE_") {
      self = .table(name)
    } else if right.hasPrefix("DB") {
      self = .database(name)
    } else {
      return nil
    }
  }
}

extension SecuredObject.Kind {
  /// Whether all accounts may use an object until a `grant` or `deny` names it.
  var startsOpen: Bool { self != .partitioned && self != .catalog }

  /// The form in which names of this kind are compared.
  func normalized(_ name: String) -> String {
    switch self {
    case .partitioned, .catalog, .search: return name
    case .wide: return String(name.map { $0 == "/" ? "." : $0 })
    case .series: return String(name.lowercased().map { $0 == "/" ? "." : $0 })
    case .shared:
      // DolphinDB names the node, too: `node:trades` or `trades@node`.
      guard !name.contains("/") else { return name }
      let afterNode = name.lastIndex(of: ":").map { name[name.index(after: $0)...] } ?? name[...]
      return String(afterNode.prefix { $0 != "@" })
    }
  }
}

extension SecuredObject {
  /// The full names whose rights apply to the table.
  var tableNames: [String] { [table, superTable].compactMap { $0.map(path) } }

  /// The key in `AccountSet.owners`. Objects of two kinds may have one name.
  var ownerKey: String { kind.rawValue + " " + name }
}

/// An index of the objects that a `grant` or `deny` has named, which are closed to users without a right.
struct ClosedNames: Sendable {
  private struct Patterns {
    var names: Set<String> = []
    var prefixes: [String] = []

    mutating func insert(_ name: String) {
      if name.hasSuffix("*") { prefixes.append(String(name.dropLast())) } else { names.insert(name) }
    }

    func matches(_ name: String) -> Bool { names.contains(name) || prefixes.contains { name.hasPrefix($0) } }

    /// Whether a pattern matches some name that begins with `start`.
    func matchesAny(after start: String) -> Bool {
      matches(start) || (Array(names) + prefixes).contains { $0.hasPrefix(start) }
    }
  }

  private var databases: [SecuredObject.Kind: Patterns] = [:]
  private var tables: [SecuredObject.Kind: Patterns] = [:]

  init(_ accounts: AccountSet) {
    var named = accounts.grantedNames
    for rights in accounts.users.values.map(\.rights) + Array(accounts.groups.values) {
      for (right, names) in rights.denied { named.formUnion(names.compactMap { ObjectName($0, of: right) }) }
    }
    for kind in SecuredObject.Kind.allCases where kind.startsOpen {
      for object in named {
        switch object {
        case .database(let name): databases[kind, default: Patterns()].insert(kind.normalized(name))
        case .table(let name): tables[kind, default: Patterns()].insert(kind.normalized(name))
        }
      }
    }
  }

  /// The names in `grant` and `deny` that may mean tables of a time-series database, without the database.
  func seriesTables(in database: String) -> (names: Set<String>, prefixes: [String]) {
    guard let patterns = tables[.series] else { return ([], []) }
    let start = SecuredObject.Kind.series.normalized(database) + "."
    let inside = { (name: String) in name.hasPrefix(start) ? String(name.dropFirst(start.count)) : nil }
    return (Set(patterns.names.compactMap(inside)), patterns.prefixes.compactMap(inside))
  }

  /// A database counts as closed when one of its tables is: dropping it would remove that table.
  func contains(_ object: SecuredObject) -> Bool {
    let kind = object.kind
    if let database = object.database, databases[kind]?.matches(kind.normalized(database)) == true { return true }
    guard let patterns = tables[kind] else { return false }
    guard object.table != nil else { return patterns.matchesAny(after: kind.normalized(object.path(""))) }
    // The name of a shared table has no node.
    return object.tableNames.contains { patterns.matches(kind == .shared ? $0 : kind.normalized($0)) }
  }
}
