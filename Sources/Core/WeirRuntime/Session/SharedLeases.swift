import WeirTables

/// The shared objects that a session has looked at, kept by it until its statement ends.
///
/// Sessions on several threads that counted a reference for every look at one object would fight for the count, which
/// takes longer than what they look for. So each session counts one for all its looks.
package final class SharedLeases {
  private let objects: SharedObjects
  private var leases: [String: SharedLease] = [:]
  private let held = Held()

  /// The leases that hold an object, so that the end of a statement does not visit all names that the session knows.
  fileprivate final class Held { var leases: [Unmanaged<SharedLease>] = [] }

  init(_ objects: SharedObjects) { self.objects = objects }

  /// The lease of a name: one object for as long as the session lives, whatever is shared under it.
  func lease(of name: String) -> SharedLease {
    if let known = leases[name] { return known }
    let lease = SharedLease(name, objects, held)
    leases[name] = lease
    return lease
  }

  /// How often something was shared or removed, read without counting a reference that sessions have in common.
  @inline(__always) var changeCount: Int { objects.changeCount }

  /// Gives everything back.
  package func end() {
    guard !held.leases.isEmpty else { return }
    let all = held.leases
    held.leases = []
    for lease in all where !lease.takeUnretainedValue().end() { held.leases.append(lease) }
  }
}

/// A cache of the lease of one name, kept by a statement, so that a look-up counts no reference. Valid as long as the
/// session, to which the statement belongs.
struct LeasePlace {
  private var lease: Unmanaged<SharedLease>?

  @inline(__always)
  mutating func lease(of name: String, in session: SessionContext) -> Unmanaged<SharedLease> {
    let found = lease ?? .passUnretained(session.leases.lease(of: name))
    lease = found
    return found
  }
}

/// The object that was shared under a name when the session last looked it up.
final class SharedLease {
  private let name: String
  private let objects: SharedObjects
  private let held: SharedLeases.Held
  /// When the session looked, as `objects` counts; -1 while it has nothing.
  private var changes = -1
  /// The object, or `.missing`.
  private let cell: UnsafeMutablePointer<Cell>
  /// Calls that look at the object now, without counting references to it.
  private var lookers = 0
  /// Whether the object is an `UnreadableTable`, which only a full look-up may give out.
  private var isUnreadable = false

  fileprivate init(_ name: String, _ objects: SharedObjects, _ held: SharedLeases.Held) {
    self.name = name
    self.held = held
    self.objects = objects
    cell = .allocate(capacity: 1)
    cell.initialize(to: .missing)
  }

  deinit {
    cell.deinitialize(count: 1)
    cell.deallocate()
  }

  /// What is shared under the name now; nil for nothing.
  @inline(__always)
  func value() -> Cell? {
    if changes != objects.changeCount { return changedValue() }
    return cell.pointee.isMissing ? nil : cell.pointee.copy()
  }

  @inline(never)
  private func changedValue() -> Cell? {
    var value = Cell.missing
    let now = objects.read(name, into: &value)
    let result = value.isMissing ? nil : value.copy()
    // A call that is looking keeps what it looks at.
    if lookers == 0 {
      if changes < 0 { held.leases.append(.passUnretained(self)) }
      changes = now
      isUnreadable = AccessGate.isActive && value.unreadableTable != nil
      cell.pointee = value
    }
    return result
  }

  /// Calls `body` with the words of what is shared under the name, which hold no reference of their own, and which the
  /// session keeps meanwhile.
  /// - Returns: nil, without a call, when there is nothing, or something else than a call further out looks at.
  @inline(__always)
  func look(_ body: (RawCell) throws -> Cell?) rethrows -> Cell? {
    if changes != objects.changeCount, !isRenewed() { return nil }
    guard !cell.pointee.isMissing, !isUnreadable else { return nil }
    lookers &+= 1
    defer { lookers &-= 1 }
    return try body(cell.pointee.raw)
  }

  @inline(never)
  private func isRenewed() -> Bool {
    _ = changedValue()
    return changes == objects.changeCount
  }

  /// - Returns: false while a call looks at the object.
  fileprivate func end() -> Bool {
    guard lookers == 0 else { return false }
    changes = -1
    cell.pointee = .missing
    return true
  }
}
