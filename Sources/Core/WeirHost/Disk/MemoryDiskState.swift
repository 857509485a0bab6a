import CLibrary

/// The names of a `MemoryDisk` by normalised path: the visible ones, and those that survive a power loss.
struct MemoryDiskState {
  enum Node {
    case directory(DirectoryIdentity)
    case file(MemoryContent)
  }

  struct LockHolder {
    weak var lock: MemoryLock?
  }

  /// A change of names. It happens as a whole: a file that is moved is never under no name.
  enum NameChange {
    case add(String, Node)
    case remove(String)
    case move(String, String, Node)

    func apply(to nodes: inout [String: Node]) {
      switch self {
      case .add(let key, let node): nodes[key] = node
      case .remove(let key): nodes[key] = nil
      case .move(let key, let target, let node):
        nodes[key] = nil
        nodes[target] = node
        guard case .directory = node else { return }
        for inner in nodes.keys.filter({ $0.hasPrefix(key + "/") }) {
          nodes[target + inner.dropFirst(key.count)] = nodes.removeValue(forKey: inner)
        }
      }
    }
  }

  /// The new meaning of a name in a directory, wherever that directory is moved. A nil node removes the name.
  private struct Link {
    let directory: DirectoryIdentity
    let name: String
    let node: Node?
  }

  private static let root = DirectoryIdentity()
  private(set) var visible: [String: Node] = ["/": .directory(root)]
  private var durable: [DirectoryIdentity: [String: Node]] = [:]
  /// The atomic changes that lead from `durable` to `visible`.
  private var unsynced: [[Link]] = []
  /// Locks by normalised path. A power loss releases them.
  var locks: [String: LockHolder] = [:]

  var faults = DiskFaults()
  var changeCount = 0
  var isStopped = false
  /// The state after a power loss that has begun: see `MemoryDisk.beginPowerLoss`. It has at most one element.
  var remains: [MemoryDiskState] = []

  // MARK: Changes

  func requirePower(_ operation: String, _ path: String) throws(HostError) {
    if isStopped { throw HostError(operation, path: path, code: EIO) }
  }

  mutating func nextChange(_ operation: String, _ path: String) throws(HostError) -> ChangeOutcome {
    try requirePower(operation, path)
    changeCount += 1
    if let last = faults.lastChange, changeCount >= last {
      isStopped = true
      return .stops
    }
    let isFailing = faults.failingChange.map { changeCount >= $0 && changeCount < $0 + faults.failingCount } ?? false
    let isUnlucky = operation == "sync" ? faults.errors?.failsSync() : faults.errors?.failsWrite()
    return isFailing || isUnlucky == true ? .fails : .succeeds
  }

  /// Does something that counts as one change.
  mutating func change(_ operation: String, _ path: String, _ body: (inout MemoryDiskState) -> Void) throws(HostError) {
    let outcome = try nextChange(operation, path)
    if case .fails = outcome {} else { body(&self) }
    guard case .succeeds = outcome else { throw HostError(operation, path: path, code: EIO) }
  }

  mutating func apply(_ change: NameChange) {
    switch change {
    case .add(let key, let node): unsynced.append([link(key, to: node)])
    case .remove(let key): unsynced.append([link(key, to: nil)])
    case .move(let key, let target, let node): unsynced.append([link(key, to: nil), link(target, to: node)])
    }
    change.apply(to: &visible)
  }

  private func identity(of key: String) -> DirectoryIdentity? {
    if case .directory(let identity) = visible[key] { identity } else { nil }
  }

  private func link(_ key: String, to node: Node?) -> Link {
    guard let parent = identity(of: FilePath.parent(of: key)) else { preconditionFailure("\(key) has no directory") }
    return Link(directory: parent, name: FilePath.name(of: key), node: node)
  }

  private mutating func makeDurable(_ links: [Link]) {
    for link in links { durable[link.directory, default: [:]][link.name] = link.node }
  }

  mutating func syncNames(in directory: String) {
    let synced = identity(of: directory)
    let concerns = { (links: [Link]) in links.contains { $0.directory == synced } }
    for links in unsynced where concerns(links) { makeDurable(links) }
    unsynced.removeAll(where: concerns)
  }

  mutating func losePower(_ survival: Survival) {
    var survival = survival
    for links in unsynced where survival.next() { makeDurable(links) }
    unsynced = []
    let left = durableNodes(in: Self.root, at: "/", below: [])
    durable = [:]
    visible = ["/": .directory(Self.root)]
    for key in left.keys.sorted() {
      if case .file(let file) = left[key] {
        visible[key] = .file(file.afterPowerLoss(&survival))
      } else {
        visible[key] = .directory(DirectoryIdentity())
      }
      makeDurable([link(key, to: visible[key])])
    }
    locks = [:]
    faults = DiskFaults()
    isStopped = false
  }

  /// The durable nodes that can be reached from a directory, by path.
  private func durableNodes(
    in directory: DirectoryIdentity, at path: String, below ancestors: [DirectoryIdentity]
  ) -> [String: Node] {
    var nodes: [String: Node] = [:]
    for (name, node) in durable[directory] ?? [:] where !ancestors.contains(directory) {
      let key = FilePath.join(path, name)
      nodes[key] = node
      guard case .directory(let inner) = node else { continue }
      nodes.merge(durableNodes(in: inner, at: key, below: ancestors + [directory])) { first, _ in first }
    }
    return nodes
  }

  // MARK: Questions

  func requireParent(of key: String, _ operation: String, _ path: String) throws(HostError) {
    guard case .directory = visible[FilePath.parent(of: key)] else {
      throw HostError(operation, path: path, code: ENOENT)
    }
  }

  /// The directories whose sync makes the names in `directory` and on the path to it durable, from the root down.
  func unsyncedDirectories(on directory: String) -> [String] {
    var found = unsynced.joined().contains { $0.directory == identity(of: directory) } ? [directory] : []
    var child = directory
    while child != "/" {
      let own = identity(of: child)
      let isNew = unsynced.joined().contains { if case .directory(let new) = $0.node { new == own } else { false } }
      child = FilePath.parent(of: child)
      if isNew { found.append(child) }
    }
    return found.reversed()
  }

  func names(in directory: String) -> [String] {
    visible.keys.filter { $0 != "/" && FilePath.parent(of: $0) == directory }.map {
      String($0[$0.index(after: $0.lastIndex(of: "/")!)...])
    }
  }

  /// Of all files that have a name.
  var usedBytes: Int {
    visible.values.reduce(0) { sum, node in
      guard case .file(let file) = node else { return sum }
      return sum + file.withBytes { $0.count }
    }
  }
}

/// A lock on a file of a `MemoryDisk`.
final class MemoryLock: FileLock {}

/// The inode of a directory of a `MemoryDisk`, which stays the same through a rename.
final class DirectoryIdentity: Hashable, Sendable {
  static func == (left: DirectoryIdentity, right: DirectoryIdentity) -> Bool { left === right }
  func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
