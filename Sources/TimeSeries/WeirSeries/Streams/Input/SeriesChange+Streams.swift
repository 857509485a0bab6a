import WeirTables

extension SeriesChange {
  /// The changes of each store as one: its rows lie one behind the other, whatever other stores got between them.
  static func joined(_ changes: [SeriesChange]) -> [SeriesChange] {
    var joined: [SeriesChange] = []
    var places: [ObjectIdentifier: Int] = [:]
    for change in changes where !change.isNothing {
      guard let place = places[ObjectIdentifier(change.store)] else {
        places[ObjectIdentifier(change.store)] = joined.count
        joined.append(change)
        continue
      }
      joined[place].inserted = joined[place].inserted.lowerBound..<change.inserted.upperBound
      joined[place].replaced += change.replaced
      joined[place].deleted += change.deleted
      joined[place].omissions += change.omissions
    }
    return joined
  }

  /// The number of inserted rows whose key came again within some changes.
  static func repeatedKeyCount(_ changes: [SeriesChange]) -> Int {
    guard changes.contains(where: { !$0.replaced.isEmpty }) else { return 0 }
    return joined(changes).reduce(0) { count, change in count + change.replaced.count(where: change.inserted.contains) }
  }

  /// Treats the deleted rows whose key is among the inserted ones as replaced.
  mutating func pairDeletedRows() {
    guard !inserted.isEmpty, !deleted.isEmpty else { return }
    let paired = Set(deleted.filter { row in store.successor(of: row).map(inserted.contains) == true })
    replaced += paired.sorted()
    deleted.removeAll(where: paired.contains)
  }

  /// The change to all tables of the store.
  var whole: StreamChange {
    StreamChange(inserted: RowNumbers(inserted), replaced: replaced, deleted: deleted, omissions: omissions)
  }

  /// The change to the tables of one source.
  func part(of source: StreamSource) -> StreamChange {
    guard let table = source.table, table.family != nil else { return whole }
    return parts(isWanted: { $0 == table.ordinal }).first?.1 ?? StreamChange()
  }

  /// Rows that came again with the values that they had, and those that they replaced: together no change.
  func repeatedRows() -> Set<Int> {
    var repeated: Set<Int> = []
    for old in replaced where old < inserted.lowerBound {
      guard let new = store.successor(of: old), inserted.contains(new), store.haveEqualValues(old, new) else {
        continue
      }
      repeated.formUnion([old, new])
    }
    // A key may have come several times.
    for row in replaced where row >= inserted.lowerBound && store.successor(of: row).map(repeated.contains) == true {
      repeated.insert(row)
    }
    return repeated
  }

  /// The changes to single children of a super table, in the order in which they first occur.
  func parts(isWanted: (Int32) -> Bool) -> [(table: Int32, StreamChange)] {
    var parts: [(table: Int32, change: StreamChange)] = []
    var places: [Int32: Int] = [:]
    func change(_ row: Int, _ body: (inout StreamChange) -> Void) {
      let table = store.owners[row]
      if let last = parts.last, last.table == table { return body(&parts[parts.count - 1].change) }
      if let place = places[table] { return body(&parts[place].change) }
      guard isWanted(table) else { return }
      places[table] = parts.count
      parts.append((table, StreamChange(omissions: omissions)))
      body(&parts[parts.count - 1].change)
    }
    for row in inserted { change(row) { $0.inserted.add(row) } }
    for row in replaced { change(row) { $0.replaced.append(row) } }
    for row in deleted { change(row) { $0.deleted.append(row) } }
    return parts
  }
}
