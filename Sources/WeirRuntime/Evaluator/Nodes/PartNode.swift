import WeirTables

/// `x[i]`, `x[i, j]` or `x.name`. As an argument that a function changes, a member of a tuple, dictionary or instance
/// gets the new value. Other parts, such as columns and slices, are copies.
class PartNode: Node {
  private final class TakenMember {
    let container: Cell
    let key: Cell
    /// The value that the container holds.
    let original: Cell

    init(_ container: borrowing Cell, _ key: borrowing Cell, _ original: borrowing Cell) {
      self.container = container.copy()
      self.key = key.copy()
      self.original = original.copy()
    }
  }

  /// One entry for each call that is running, the innermost last; nil for a part that is a copy.
  private var taken: [TakenMember?] = []

  /// Remembers where `value` has come from. Each `take` of a subclass ends with this call.
  final func noteTaken(_ value: borrowing Cell, from container: borrowing Cell, at key: borrowing Cell) {
    let hasMembers = container.tuple?.isColumnar == false || container.dictionary != nil || container.instance != nil
    taken.append(hasMembers && key.isScalar ? TakenMember(container, key, value) : nil)
  }

  final func noteTakenCopy() { taken.append(nil) }

  final override func commit(_ value: borrowing Cell) throws {
    guard let member = taken.last ?? nil, value.tag != member.original.tag || value.bits != member.original.bits else {
      return
    }
    if let instance = member.container.instance { return try instance.assign(member.key.text, value) }
    if let tuple = member.container.tuple { return try tuple.set(Int(try member.key.asInt64()), value) }
    try Indexing.write(member.container, member.key, value)
  }

  final override func restore(_ frame: Frame, _ value: consuming Cell) { taken.removeLast() }
}
