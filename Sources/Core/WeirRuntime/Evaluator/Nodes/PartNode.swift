import WeirTables

/// `x[i]`, `x[i, j]` or `x.name`. As an argument that a function changes, a member of a tuple, dictionary or instance
/// gets the new value, at any depth. Other parts, such as columns and slices, are copies.
class PartNode: Node {
  /// One path for each call that is running, the innermost last.
  private var paths: [MemberPath] = []

  /// Evaluates the part, and adds its steps to `path`.
  func locate(_ frame: Frame, _ path: MemberPath) throws -> Cell { try eval(frame) }

  /// Evaluates the expression before the bracket or dot, and adds its steps to `path`.
  final func locate(container: Node, _ frame: Frame, _ path: MemberPath) throws -> Cell {
    if let part = container as? PartNode { return try part.locate(frame, path) }
    path.isStored = container is LocalNode || container is GlobalNode || container is FieldNode
    return try container.eval(frame)
  }

  final override func take(_ frame: Frame) throws -> Cell {
    let path = MemberPath(copiesMembers: !frame.session.legacy.copiesTupleMembers)
    var part = try locate(frame, path)
    if path.changesCopy {
      part = .missing
      part = try path.memberToChange()
    }
    paths.append(path)
    return part
  }

  final override func commit(_ value: borrowing Cell) throws { try paths.last?.store(value) }

  final override func restore(_ frame: Frame, _ value: consuming Cell) { paths.removeLast() }
}

/// The keys that lead to a member, for storing its new value.
///
/// Copies of a tuple share its vectors, and sessions share the members of a shared dictionary. A function changes a
/// copy of a shared member, which replaces it. The path starts at the innermost container that is changed in place.
final class MemberPath {
  /// Missing when the part is not a member.
  private var root = Cell.missing
  /// The keys from `root` to the container of the member.
  private var outerKeys: [HeldValue] = []
  private var key = Cell.missing
  /// The member as it was read.
  private var original = Cell.missing
  /// False in stored code of earlier formats.
  private let copiesMembers: Bool
  /// Whether a variable or another container holds the last value. A column, for example, is a temporary value.
  fileprivate var isStored = false
  /// Whether a change goes to a copy of the member.
  fileprivate private(set) var changesCopy = false

  fileprivate init(copiesMembers: Bool) { self.copiesMembers = copiesMembers }

  /// Adds the step from `container` to `member`.
  func add(_ member: borrowing Cell, of container: borrowing Cell, at key: borrowing Cell) {
    let isTuple = container.tuple?.isColumnar == false
    let hasMembers = isTuple || container.dictionary != nil || container.instance != nil
    guard hasMembers, key.isScalar else { return clear() }
    if changesCopy {
      outerKeys.append(HeldValue(self.key.copy()))
    } else {
      root = container.copy()
      outerKeys = []
    }
    self.key = key.copy()
    original = member.copy()
    isStored = isStored || !isTuple
    let isShared: Bool
    switch member.heapKind {
    case .vector where isTuple: isShared = isStored
    case .vector, .matrix, .set, .dictionary: isShared = container.dictionary?.isShared == true
    default: isShared = false
    }
    changesCopy = copiesMembers && isShared
  }

  /// Records that the last value is not a member, so that a change of it is not stored.
  func clear() {
    root = .missing
    isStored = false
    changesCopy = false
  }

  /// The member itself, after it was separated from the copies of its tuples. Returns a copy of a member of a shared
  /// dictionary, and of a tuple, which could otherwise come to contain itself.
  fileprivate func memberToChange() throws -> Cell {
    guard root.tuple != nil, original.tuple == nil else { return original.copiedForAssignment() }
    original = .missing
    var member = root.copy()
    for step in outerKeys + [HeldValue(key.copy())] {
      try MemberPath.separate(at: step.cell, in: member)
      member = try Indexing.read(member, step.cell)
    }
    original = member.copy()
    return member
  }

  /// Replaces a member of a tuple by a copy if something else has it too.
  private static func separate(at key: borrowing Cell, in container: borrowing Cell) throws {
    guard let tuple = container.tuple else { return }
    // After a write, the tuple has its own cells. Only then does the reference count show whether a member is shared.
    let index = Int(try key.asInt64())
    try tuple.set(index, try Indexing.read(container, key))
    let isShared = tuple.withCell(index) { $0.isSharedObject }
    if isShared { try tuple.set(index, tuple.cell(at: index).copiedForAssignment()) }
  }

  /// Does nothing when the member was changed in place.
  fileprivate func store(_ value: borrowing Cell) throws {
    guard !root.isMissing, value.tag != original.tag || value.bits != original.bits else { return }
    try store(value, in: root, depth: 0)
  }

  private func store(_ value: borrowing Cell, in container: borrowing Cell, depth: Int) throws {
    guard depth < outerKeys.count else { return try MemberPath.write(value, to: container, at: key) }
    let step = outerKeys[depth]
    try MemberPath.separate(at: step.cell, in: container)
    let inner = try Indexing.read(container, step.cell)
    try store(value, in: inner, depth: depth + 1)
    try MemberPath.write(inner, to: container, at: step.cell)
  }

  private static func write(_ value: borrowing Cell, to container: borrowing Cell, at key: borrowing Cell) throws {
    if let instance = container.instance { return try instance.assign(key.text, value) }
    if let tuple = container.tuple { return try tuple.set(Int(try key.asInt64()), value) }
    try Indexing.write(container, key, value)
  }
}
