import Synchronization
import WeirHost
import WeirTables

/// Shared tables and other objects by name, for all sessions of a process.
package final class SharedObjects: @unchecked Sendable {
  // Unchecked: the cells lie behind the gate; what they refer to guards itself.
  private let gate = ReaderGate()
  private var cells: [String: Shelf] = [:]
  /// The names of each shared object, by its address.
  private var namesOfObjects: [UInt64: Set<String>] = [:]
  /// How often something was shared or removed. Counted behind the gate, looked at in front of it.
  private let changes = Atomic(0)

  /// A cell in a dictionary, which holds copyable values only.
  private final class Shelf {
    let place: UnsafeMutablePointer<Cell>
    /// The user who has shared the object.
    var sharer: String?
    var cell: Cell { unsafeAddress { UnsafePointer(place) } }

    init(_ cell: consuming Cell) {
      place = .allocate(capacity: 1)
      place.initialize(to: cell)
    }

    deinit {
      place.deinitialize(count: 1)
      place.deallocate()
    }
  }

  package init() { gate.allowWidening() }

  /// As many tables as can be shared.
  private static let countMax = 65_535

  /// The object as the user of the task may have it: an `UnreadableTable` in place of one without the right to read.
  package func value(_ name: String) -> Cell? {
    var value = Cell.missing
    _ = read(name, into: &value)
    if value.isMissing { return nil }
    return value
  }

  /// Whether a table is shared under a name, whatever the rights of the user.
  package func isTable(_ name: String) -> Bool { gate.read { cells[name]?.cell.isAnyTable ?? false } }

  /// Passes the gate for a name, also while nothing is shared under it.
  package func require(_ access: TableAccess, to name: String) throws {
    try AccessGate.require(access, to: secured(name))
  }

  /// The secured objects whose names, in small letters, are `name`; one for `name` itself while none is shared.
  package func secured(inAnyCase name: String) -> [SecuredObject] {
    let names = gate.read { cells.keys.filter { $0.lowercased() == name } }
    return (names.isEmpty ? [name] : names.sorted()).map(secured)
  }

  package func secured(_ name: String) -> SecuredObject {
    var object = SecuredObject(.shared, table: name)
    object.sharer = gate.read { cells[name]?.sharer }
    return object
  }

  /// Gives the objects of a deleted user to the administrator, so that a later account of that name does not own them.
  func disown(_ user: String) {
    gate.write {
      changes.add(1, ordering: .releasing)
      for shelf in cells.values where shelf.sharer == user {
        shelf.sharer = UserDirectory.administrator
        for table in shelf.cell.tablesInMemory { table.replaceSharer(user, by: UserDirectory.administrator) }
      }
    }
  }

  /// Makes sessions look their shared objects up again, because rights have changed.
  func expireLeases() { gate.write { _ = changes.add(1, ordering: .releasing) } }

  /// The first name under which an object is shared; nil for none.
  package func name(of value: borrowing Cell) -> String? {
    guard value.isHeap else { return nil }
    let bits = value.bits
    return gate.read { name(of: bits) }
  }

  /// - Precondition: the gate is held.
  private func name(of bits: UInt64) -> String? { namesOfObjects[bits]?.min() }

  /// - Precondition: the gate is held for writing.
  private func take(_ name: String) -> Shelf? {
    guard let shelf = cells.removeValue(forKey: name) else { return nil }
    for table in shelf.cell.tablesInMemory { table.release(sharedName: name) }
    let bits = shelf.cell.bits
    namesOfObjects[bits]?.remove(name)
    if namesOfObjects[bits]?.isEmpty == true { namesOfObjects[bits] = nil }
    return shelf
  }

  /// The identity of the object under a name; nil where there is none.
  func bits(of name: String) -> UInt64? { gate.read { cells[name]?.cell.bits } }

  /// How often something was shared or removed, as a session that looks now sees it.
  @inline(__always) var changeCount: Int { changes.load(ordering: .acquiring) }

  /// Puts what is shared under a name into `value`, `.missing` for nothing.
  /// - Returns: how often something had been shared or removed by then.
  func read(_ name: String, into value: inout Cell) -> Int {
    let count = gate.read {
      value = cells[name]?.cell.copy() ?? .missing
      return changes.load(ordering: .relaxed)
    }
    guard AccessGate.isActive, let target = value.rowTarget else { return count }
    do {
      try require(.read, to: name)
      try value.tablesInMemory.first?.require(.read)
    } catch {
      value = Cell(object: UnreadableTable(value, target, as: secured(name), refusal: error), kind: .resource)
    }
    return count
  }

  /// Shares an object; another one that has the name loses it. Sharing the same object again has no effect.
  /// - Throws: `.name` when a stream table is shared under another name; `.range` when there are too many objects.
  package func share(_ name: String, _ value: consuming Cell) throws {
    try share(name, value, by: Principal.current?.identity.name)
  }

  /// - Returns: whether the object existed.
  @discardableResult
  package func remove(_ name: String) -> Bool {
    // Released after the lock, because the last reference to an object may free much memory.
    let removed = gate.write {
      changes.add(1, ordering: .releasing)
      return take(name)
    }
    return removed != nil
  }

  func removeAll() {
    let removed = gate.write {
      changes.add(1, ordering: .releasing)
      defer { (cells, namesOfObjects) = ([:], [:]) }
      return cells
    }
    withExtendedLifetime(removed) {}
  }

  /// The names in alphabetical order.
  package var names: [String] { gate.read { cells.keys.sorted() } }
}

extension SharedObjects {
  /// Shares an object for a user other than that of the task; nil for nobody.
  package func share(_ name: String, _ value: consuming Cell, by sharer: String?) throws {
    let shelf = Shelf(value)
    shelf.sharer = sharer
    // Released after the lock, because the last reference to an object may free much memory.
    let former: Shelf? = try gate.write {
      if let known = cells[name], known.cell.isHeap, known.cell.bits == shelf.cell.bits { return nil }
      if let table = shelf.cell.table, table.kind.isStream,
        let other = self.name(of: shelf.cell.bits)
      {
        throw KernelError(.name, "The stream table has already been shared as '\(other)'.")
      }
      guard cells.count < SharedObjects.countMax else {
        throw KernelError.range("no more than \(SharedObjects.countMax) objects can be shared")
      }
      changes.add(1, ordering: .releasing)
      let former = take(name)
      cells[name] = shelf
      var object = SecuredObject(.shared, table: name)
      object.sharer = shelf.sharer
      for table in shelf.cell.tablesInMemory { table.secure(as: object) }
      namesOfObjects[shelf.cell.bits, default: []].insert(name)
      return former
    }
    withExtendedLifetime(former) {}
  }
}

extension SessionContext {
  /// Shares a table, dictionary or engine, so that several sessions may use it at once.
  /// Another object that has the name loses it, and a stream table its subscriptions.
  /// - Parameter isReadOnly: no session may change the table until it is shared again for writing.
  /// - Throws: `.type` for values that cannot be shared, `.name` when the name belongs to another table of this
  ///   session.
  package func share(_ value: borrowing Cell, as name: String, isReadOnly: Bool = false) throws {
    try shared.require(.create, to: name)
    // A further name could make the table read-only, or close it to others.
    try value.tablesInMemory.first?.require(.alter)
    let partitioned = value.partitionedTable
    guard value.heapKind == .table || value.heapKind == .dictionary || value.heapKind == .resource else {
      throw KernelError.type(
        "only tables, dictionaries and engines can be shared, got \(ValueDescription.short(value))")
    }
    if isReadOnly, partitioned != nil || value.table.map({ $0.kind.isStream || $0.kind == .multiVersion }) ?? true {
      throw KernelError.unsupported("only regular, keyed and indexed tables can be shared to be read only")
    }
    if let own = globals.value(name), own.heapKind == .table, own.bits != value.bits {
      throw KernelError(.name, "The name '\(name)' is that of another table of this session.")
    }
    let known = shared.bits(of: name)
    // The table that has the name loses it.
    if known != value.bits {
      if known != nil {
        try TableTransaction.requireNoStrictOne(toChange: "a shared name")
        try checkReplication(of: name)
        try site.services.willReplace(name)
      }
      value.dictionary?.beginSharing()
    }
    try shared.share(name, value.copy())
    if let known, known != value.bits {
      leases.end()
      site.users.endProtection(ofSharedTable: name)
      site.services.didRemove(name)
    }
    value.table?.isShared = true
    partitioned?.isShared = true
    value.table?.isReadOnly = isReadOnly
  }
}
