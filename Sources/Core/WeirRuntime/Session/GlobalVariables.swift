import WeirTables

/// The global variables of a session. Each name has a slot, which is never reused: lowered code keeps slot numbers.
package final class GlobalVariables {
  private var slots: [String: Int] = [:]
  private(set) package var names: [String] = []
  /// The values by slot. They move when a name is added, so no pointer may be kept across a call that runs a script.
  private(set) package var cells: UnsafeMutablePointer<Cell>
  private var capacity = 64
  /// The names that `const` defined.
  package private(set) var constants: Set<String> = [] {
    didSet { constantChanges &+= 1 }
  }
  /// Grows when there are other constants.
  private(set) var constantChanges = 0
  /// For a `peach` worker: the caller's variables. An unset name is copied from there on first read. The caller's
  /// variables do not change meanwhile.
  var origin: GlobalVariables? {
    didSet { originChanges += 1 }
  }
  /// Counts changes of `origin`: a variable that was not found there is looked up again only after a change.
  private(set) var originChanges = 0

  package init() { cells = .allocate(capacity: capacity) }

  deinit {
    cells.deinitialize(count: names.count)
    cells.deallocate()
  }

  /// The slot of `name`; a new slot has the value `Cell.missing`.
  package func slot(of name: String) -> Int {
    if let slot = slots[name] { return slot }
    if names.count == capacity { grow() }
    (cells + names.count).initialize(to: .missing)
    slots[name] = names.count
    names.append(name)
    return names.count - 1
  }

  /// The slot of `name`, when it has one.
  func knownSlot(of name: String) -> Int? { slots[name] }

  /// The slot of a name that has a value.
  private func definedSlot(_ name: String) -> Int? {
    if let slot = slots[name], !cells[slot].isMissing { return slot }
    guard let origin, let original = origin.slots[name], GlobalVariables.isPlain(origin.cells[original]) else {
      return nil
    }
    let slot = slot(of: name)
    cells[slot] = origin.cells[original].copiedForAssignment()
    return slot
  }

  /// Whether a value can be read in another session: no code, and nothing that has some inside.
  private static func isPlain(_ value: borrowing Cell) -> Bool {
    guard !value.isMissing else { return false }
    switch value.heapKind {
    case .function, .instance, .resource, .dictionary: return false
    default: return value.elementType != .any
    }
  }

  /// Empties all slots.
  package func forgetAll() {
    for slot in names.indices { cells[slot] = .missing }
    constants = []
  }

  private func grow() {
    let fresh = UnsafeMutablePointer<Cell>.allocate(capacity: capacity * 2)
    fresh.moveInitialize(from: cells, count: names.count)
    cells.deallocate()
    cells = fresh
    capacity *= 2
  }

  /// Whether the variable has a value.
  package func isDefined(_ name: String) -> Bool { definedSlot(name) != nil }

  /// The value of a variable, the object itself; nil when it has none.
  package func value(_ name: String) -> Cell? {
    guard let slot = definedSlot(name) else { return nil }
    return cells[slot].copy()
  }

  package func set(_ name: String, _ value: consuming Cell) {
    // Swift reads `cells` before it evaluates an index, and a new slot can move them.
    let slot = slot(of: name)
    cells[slot] = value
  }

  package func remove(_ name: String) {
    constants.remove(name)
    guard let slot = slots[name] else { return }
    cells[slot] = .missing
  }

  /// Makes the variable a constant.
  package func freeze(_ name: String) { constants.insert(name) }

  /// The variables with values, in the order of their first use.
  package var definedNames: [String] { names.filter { isDefined($0) } }
}
