import WeirHost
import WeirLog
import WeirStorage

/// The folders of a cluster on the disk, locked for this process. Used by one command at a time.
package final class SearchStore {
  let root: String
  private let topicRoot: String
  private let disk: any Disk
  private let locks: [any FileLock]
  private let inventory: Inventory
  private let owners: SearchTopicOwners
  private var openTopics: [String: SearchTopic] = [:]

  /// The lock whose holder is the server of a store.
  package static func lockPath(in root: String) -> String { root + "/havenask.lock" }

  init(_ configuration: SearchConfiguration, on disk: any Disk) throws {
    (root, topicRoot, self.disk) = (configuration.storeRoot, configuration.topicRoot, disk)
    inventory = Inventory(of: configuration.home, on: disk)
    owners = SearchTopicOwners(storeRoot: root, topicRoot: topicRoot, disk: disk)
    locks = try [Self.lockPath(in: root), topicRoot + "/swift.lock"].map { path in
      try disk.makeDurableDirectories(FilePath.parent(of: path))
      var holder: Int?
      // Commands take the lock for a moment, to see whether a server runs.
      for _ in 0..<20 {
        switch try disk.lock(path) {
        case .taken(let lock): return lock
        case .refused(let process): holder = process
        }
        disk.waitForOthers(milliseconds: 10)
      }
      throw Self.inUse(FilePath.parent(of: path), by: holder)
    }
    try claimTopicsOfTables()
  }

  /// Takes the topic of each table unless its owner has that table too: the owner may be unknown, or this store before
  /// it was moved.
  private func claimTopicsOfTables() throws {
    for name in try tableNames() where try disk.exists("\(topicsDirectory)/\(name)") {
      if let owner = try owners.owner(of: name), try disk.exists("\(owner)/\(Self.tablesFolder)/\(name)") { continue }
      try owners.claim(name)
    }
  }

  package static func inUse(_ root: String, by process: Int?) -> SearchFailure {
    SearchFailure("the store '\(root)' is in use by \(process.map { "process \($0)" } ?? "another process")")
  }

  private static let tablesFolder = "havenask-tables"
  private var tablesDirectory: String { "\(root)/\(Self.tablesFolder)" }
  private var topicsDirectory: String { topicRoot + "/swift-topics" }
  func directory(ofTable name: String) -> String { "\(tablesDirectory)/\(name)" }

  func tableNames() throws -> [String] { try names(in: tablesDirectory) }
  func topicNames() throws -> [String] { try names(in: topicsDirectory).filter(owners.isOwn) }
  /// The topics below the same root that this store does not own.
  func foreignTopicNames() throws -> [String] { try names(in: topicsDirectory).filter { try !owners.isOwn($0) } }

  private func names(in directory: String) throws -> [String] {
    guard try disk.exists(directory) else { return [] }
    return try disk.list(directory).filter { try isInUse("\(directory)/\($0)") }
  }

  /// Whether a folder has a table or a topic. One that has lost its manifest counts, so that opening it reports the
  /// loss and nothing overwrites its rows.
  func isInUse(_ directory: String) throws -> Bool {
    guard try disk.status(of: directory)?.kind == .directory else { return false }
    return try disk.exists("\(directory)/\(SearchTopic.manifestName)")
      || files(in: directory).hasLostManifest { name in
        // A crash while a topic is made leaves logs without records.
        name == SearchTable.documentsName
          || name.hasSuffix(".log") && (try? RecordLog.hasRecords("\(directory)/\(name)", on: disk)) != false
      }
  }

  private func files(in directory: String) -> ManifestDirectory {
    ManifestDirectory(directory, manifestName: SearchTopic.manifestName, on: disk)
  }

  /// Opens a topic; nil when there is none.
  /// - Throws: `SearchFailure` for a topic of another store.
  func topic(_ name: String) throws -> SearchTopic? {
    if openTopics[name] == nil, try names(in: topicsDirectory).contains(name) {
      guard try owners.isOwn(name) else { throw try owners.refusal(name) }
      openTopics[name] = try SearchTopic.open("\(topicsDirectory)/\(name)", on: disk)
    }
    return openTopics[name]
  }

  func makeTopic(_ name: String, keyName: String, partitions: Int) throws -> SearchTopic {
    guard try !isForeign(name) else { throw try owners.refusal(name) }
    try owners.claim(name)
    let topic = try SearchTopic.create("\(topicsDirectory)/\(name)", keyName: keyName, partitions: partitions, on: disk)
    openTopics[name] = topic
    return topic
  }

  /// Syncs the topics and closes their files.
  func closeTopics() throws {
    defer {
      for topic in openTopics.values { topic.close() }
      openTopics = [:]
    }
    for topic in openTopics.values { try topic.sync() }
  }

  func removeTable(_ name: String) throws { try remove(directory(ofTable: name)) }

  private func removeFiles(ofTopic name: String) throws {
    openTopics.removeValue(forKey: name)?.discard()
    try remove("\(topicsDirectory)/\(name)")
  }

  /// Leaves a topic of another store alone.
  func removeTopic(_ name: String) throws {
    guard try !isForeign(name) else { return }
    try removeFiles(ofTopic: name)
    try owners.release(name)
  }

  /// Whether the folder of a topic exists, and this store does not own it.
  private func isForeign(_ name: String) throws -> Bool {
    try disk.exists("\(topicsDirectory)/\(name)") && !owners.isOwn(name)
  }

  /// Removes all tables and their topics.
  func removeTables() throws {
    for name in try tableNames() {
      try removeFromInventory(table: name)
      try removeTable(name)
      try removeTopic(name)
    }
    try disk.removeTree(tablesDirectory)
  }

  /// Removes the topics of this store.
  func removeTopics() throws {
    guard try disk.exists(topicsDirectory) else { return }
    for name in try disk.list(topicsDirectory)
    where try disk.status(of: "\(topicsDirectory)/\(name)")?.kind == .directory {
      try removeTopic(name)
    }
    if try disk.list(topicsDirectory).isEmpty { try disk.removeTree(topicsDirectory) }
  }

  private func remove(_ directory: String) throws {
    if try isInUse(directory) { try inventory.remove("\(directory)/\(SearchTopic.manifestName)", keepsLoss: true) }
    try files(in: directory).remove()
  }

  /// - Throws: `.io` if the inventory lists a topic that the store does not have.
  func requireNoLoss(ofTopic name: String) throws {
    let manifest = "\(topicsDirectory)/\(name)/\(SearchTopic.manifestName)"
    if try inventory.entry(of: manifest) != nil { throw FilePlace(manifest).missing }
  }

  private func manifests(ofTable name: String) -> [String] {
    [directory(ofTable: name), "\(topicsDirectory)/\(name)"].map { "\($0)/\(SearchTopic.manifestName)" }
  }

  /// Called before a table is made. See `Inventory.noteCreation`.
  func noteCreation(ofTable name: String) throws {
    for path in manifests(ofTable: name) { try inventory.noteCreation(of: path) }
  }

  /// Called before a table is deleted, whose topic may be lost.
  func removeFromInventory(table name: String) throws {
    for path in manifests(ofTable: name) { try inventory.remove(path) }
  }

  /// Adds a table and its topic to the inventory of the home.
  func addToInventory(table name: String) throws {
    for path in manifests(ofTable: name) {
      try inventory.addUnlisted(path, of: SearchCheck.owner(name), as: .manifest)
    }
  }
}
