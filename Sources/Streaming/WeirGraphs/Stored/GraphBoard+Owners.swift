import WeirRuntime
import WeirStreams
import WeirTables

// The names that a graph keeps for its owner from its submission to its drop, also while it does not run.
extension GraphBoard {
  func reserveNames(at site: Site) {
    PartNames.reserve(at: site) { [weak self, weak site] part in
      guard let self, let site else { return [] }
      // A record that cannot be read has no names.
      let entries: [GraphEntry] = (try? self.visible(at: site)) ?? self.all
      return entries.filter { !$0.isDestroyed && $0.record.has(part) }.map { entry in
        entry.record.owner.isDeleted(at: site) ? UserDirectory.administrator : entry.record.owner.name
      }
    }
  }
}

extension GraphRecord {
  fileprivate func has(_ part: PartNames.Part) -> Bool {
    switch part {
    case .subscription(let table, let action): subscriptions.contains { $0.table == table && $0.action == action }
    case .engine(let name): GraphWiring.mayName(engine: name, in: definition)
    }
  }
}

extension SessionContext {
  /// Checks that the user may add a graph or a table to the catalog in its full name. It would keep the owner of that
  /// catalog from dropping it. A catalog of the administrator is open to all.
  /// - Throws: `<NoPrivilege>`
  func requireCatalog(of fullName: String) throws {
    let words: [Substring] = fullName.split(separator: ".")
    let catalog: SecuredObject = SecuredObject(.catalog, database: String(words[0]))
    if words.count == 3, site.users.hasOwner(catalog) { try AccessGate.require(.alter, to: catalog) }
  }
}
