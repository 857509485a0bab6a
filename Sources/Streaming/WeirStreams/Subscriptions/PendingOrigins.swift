import WeirRuntime

/// The origins of the rows in a queue, each with the range of queue positions that its rows lie in.
///
/// Positions ascend in the order of the queue. The owner of the queue holds a lock for all calls.
struct PendingOrigins {
  private struct Entry {
    let origin: RowOrigin
    let first: Int
    var last: Int
  }

  /// Ascending by `first`.
  private var entries: [Entry] = []
  /// The last joint origin. It is reused, so that queues further down do not get a new entry for each batch.
  private var joint: RowOrigin?

  /// Records rows at the end of the queue.
  mutating func add(_ origin: RowOrigin?, at position: Int) {
    guard let origin else { return }
    if let index = entries.lastIndex(where: { $0.origin === origin }) {
      entries[index].last = position
    } else {
      entries.append(Entry(origin: origin, first: position, last: position))
    }
  }

  /// Records that all rows before a position are done.
  mutating func remove(before position: Int) { entries.removeAll { $0.last < position } }

  /// The position of the last rows of exactly this origin; -1 for none.
  func lastPosition(of origin: RowOrigin?) -> Int { entries.last { $0.origin === origin }?.last ?? -1 }

  /// The positions of the pending rows that `owner` waits for; nil when there are none.
  func positions(of owner: RowOrigin) -> ClosedRange<Int>? {
    entries.reduce(nil) { known, entry in
      guard entry.origin.belongs(to: owner) else { return known }
      return (known?.lowerBound ?? entry.first)...max(known?.upperBound ?? 0, entry.last)
    }
  }

  /// The origin of the pending rows before a position, a joint one for several; nil when they have none.
  mutating func origin(before position: Int) -> RowOrigin? {
    guard let oldest = entries.first, oldest.first < position else { return nil }
    guard entries.count > 1, entries[1].first < position else { return oldest.origin }
    var seen: Set<ObjectIdentifier> = []
    let members = entries.prefix { $0.first < position }
      .flatMap { $0.origin.members.isEmpty ? [$0.origin] : $0.origin.members }
      .filter { seen.insert(ObjectIdentifier($0)).inserted }
    if joint.map({ Set($0.members.map(ObjectIdentifier.init)) }) != seen { joint = RowOrigin(members: members) }
    return joint
  }
}

extension RowOrigin? {
  /// Runs `body` for the origin, if there is one.
  func acting<Value>(_ body: () throws -> Value) rethrows -> Value {
    guard let self else { return try body() }
    return try self.acting(body)
  }
}
