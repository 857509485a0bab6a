import WeirTables

extension SecuredObject.Kind {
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

/// An index of the tables that a `grant` or `deny` has named, where that name alone changes who may use them.
struct ClosedNames: Sendable {
  private struct Patterns {
    var names: Set<String> = []
    var prefixes: [String] = []

    /// A name that ends with `*` stands for all that begin like it.
    init(_ written: Set<String>, of kind: SecuredObject.Kind) {
      for name in written.map(kind.normalized) {
        if name.hasSuffix("*") { prefixes.append(String(name.dropLast())) } else { names.insert(name) }
      }
    }
  }

  private let shared: Patterns
  private let deniedSeries: Patterns

  init(_ accounts: AccountSet) {
    var denied: Set<String> = []
    for rights in accounts.users.values.map(\.rights) + Array(accounts.groups.values) {
      for (right, names) in rights.denied where right.hasPrefix("TABLE_") { denied.formUnion(names) }
    }
    shared = Patterns(denied.union(accounts.grantedTables), of: .shared)
    deniedSeries = Patterns(denied, of: .series)
  }

  /// The names in a `deny` that may mean tables of a time-series database, without the database.
  func seriesTables(in database: String) -> (names: Set<String>, prefixes: [String]) {
    let start = SecuredObject.Kind.series.normalized(database) + "."
    let inside = { (name: String) in name.hasPrefix(start) ? String(name.dropFirst(start.count)) : nil }
    return (Set(deniedSeries.names.compactMap(inside)), deniedSeries.prefixes.compactMap(inside))
  }

  func contains(sharedTable name: String) -> Bool {
    shared.names.contains(name) || shared.prefixes.contains { name.hasPrefix($0) }
  }
}
