import Synchronization
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// The handles, functions, code and instances that a workspace has given to the host program.
///
/// Each of them may refer to a table on disk, and so to the lock of the home. A `Value` therefore holds a `HostHandle`
/// in the place of the object, and the end of the workspace can release the objects.
///
///     let held = HostHandles.wrapping(result, from: session)
///     let result = try HostHandles.unwrapping(held)
final class HostHandles: SiteService, @unchecked Sendable {
  // Unchecked: the reference to the site is never written.
  private struct State {
    var objects: [Int: EmbeddedValue] = [:]
    var nextKey = 0
  }

  private let state = Mutex(State())
  private weak var site: Site?

  private init(_ site: Site) { self.site = site }

  /// The value with a `HostHandle` for each object in it. Tables and shared dictionaries are not searched.
  static func wrapping(_ value: consuming Cell, from session: SessionContext) -> Cell {
    // Without memory for a copy, the value keeps its objects until it is released.
    let wrapped = try? replacing(in: value) { object in
      guard !SendableValue.isPlain(object.cell) else { return nil }
      let handles = session.site.services.service { HostHandles(session.site) }
      return EmbeddedValue(Cell(object: handles.add(object), kind: .resource))
    }
    guard let wrapped else { return value }
    return wrapped.cell.copy()
  }

  /// The value with the object of each `HostHandle` in it.
  /// - Parameter keepsClosed: whether a handle whose object was released stays in the value.
  /// - Throws: `.runtime` for such a handle, unless `keepsClosed`; `.memory`.
  static func unwrapping(_ value: borrowing Cell, keepsClosed: Bool = false) throws -> Cell {
    let unwrapped = try replacing(in: value) { held in
      guard let handle = held.cell.object as? HostHandle else { return nil }
      let object = handle.owner.state.withLock { $0.objects[handle.key] }
      guard object != nil || keepsClosed else { throw HostHandle.closed }
      return object
    }
    guard let unwrapped else { return value.copy() }
    return unwrapped.cell.copy()
  }

  /// A copy of a value in which `replace` has replaced objects; nil when it has replaced none.
  private static func replacing(
    in value: borrowing Cell, _ replace: (EmbeddedValue) throws -> EmbeddedValue?
  ) throws -> EmbeddedValue? {
    switch value.heapKind {
    case .function, .code, .instance, .resource: return try replace(EmbeddedValue(value.copy()))
    case .vector:
      guard let tuple = value.tuple, let replaced = try replacing(among: tuple, replace) else { return nil }
      return EmbeddedValue(.vector(replaced))
    case .dictionary:
      guard let old = value.dictionary, old.valueType == .any, !old.isShared,
        let members = try old.values as? AnyVector, let replaced = try replacing(among: members, replace)
      else { return nil }
      let new = try DictionaryObject(
        keys: try old.keys, values: replaced, isOrdered: old.isOrdered, isSynchronized: old.isSynchronized)
      return EmbeddedValue(.dictionary(new))
    default: return nil
    }
  }

  private static func replacing(
    among members: AnyVector, _ replace: (EmbeddedValue) throws -> EmbeddedValue?
  ) throws -> AnyVector? {
    try ValueWalk.check()
    var replaced: [Int: EmbeddedValue] = [:]
    for index in 0..<members.count {
      if let new = try members.withCell(index, { try replacing(in: $0, replace) }) { replaced[index] = new }
    }
    guard !replaced.isEmpty else { return nil }
    let copy = AnyVector(capacity: members.count)
    for index in 0..<members.count {
      if let new = replaced[index] { copy.push(new.cell.copy()) } else { copy.push(members.cell(at: index)) }
    }
    copy.isColumnar = members.isColumnar
    return copy
  }

  private func add(_ object: EmbeddedValue) -> HostHandle {
    let key = state.withLock { state in
      state.nextKey += 1
      state.objects[state.nextKey] = object
      return state.nextKey
    }
    return HostHandle(key, of: self)
  }

  /// The object is released outside of the mutex, because it may hold other handles.
  fileprivate func remove(_ key: Int) {
    withExtendedLifetime(state.withLock { $0.objects.removeValue(forKey: key) }) {}
  }

  func checkRemoval(of name: String) {}
  func settle() {}
  func finish(isWanted: Bool) -> [ScriptError] { [] }

  /// Releases the databases and their tables. A function or another handle does not tell what it refers to, so these
  /// are released too if the home is locked.
  func release(_ check: LeakCheck) {
    let isLocked = site?.databases.home.isLocked == true
    for (key, object) in state.withLock({ $0.objects }) {
      if isLocked || object.cell.databaseTable != nil || object.cell.databaseHandle?.database != nil { remove(key) }
    }
  }
}

/// An object of a workspace, as a `Value` holds it. A script gets this handle only after the object was released.
private final class HostHandle: HeapObject, TextRepresentable, RowTarget, ReadableRows {
  let key: Int
  let owner: HostHandles

  static let closed = KernelError(.runtime, "the value belongs to a workspace that is closed")

  init(_ key: Int, of owner: HostHandles) {
    self.key = key
    self.owner = owner
  }

  deinit { owner.remove(key) }

  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  var displayText: String { "<handle of a closed workspace>" }
  var kind: TableKind { .regular }
  func columnShape() throws -> TableSnapshot { throw Self.closed }
  func append(_ columns: [Vector]) throws -> Int { throw Self.closed }
  func readableRows() throws -> TableSnapshot? { throw Self.closed }
}
