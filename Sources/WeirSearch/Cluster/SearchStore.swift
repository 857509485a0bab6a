import WeirHost
import WeirLog

/// The folders of a cluster on the disk, locked for this process. Used by one command at a time.
package final class SearchStore {
  let root: String
  private let topicRoot: String
  private let disk: any Disk
  private let locks: [any FileLock]
  private var openTopics: [String: SearchTopic] = [:]

  /// The lock whose holder is the server of a store.
  package static func lockPath(in root: String) -> String { root + "/havenask.lock" }

  init(_ configuration: SearchConfiguration, on disk: any Disk) throws {
    (root, topicRoot, self.disk) = (configuration.storeRoot, configuration.topicRoot, disk)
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
  }

  package static func inUse(_ root: String, by process: Int?) -> SearchFailure {
    SearchFailure("the store '\(root)' is in use by \(process.map { "process \($0)" } ?? "another process")")
  }

  private var tablesDirectory: String { root + "/havenask-tables" }
  private var topicsDirectory: String { topicRoot + "/swift-topics" }
  func directory(ofTable name: String) -> String { "\(tablesDirectory)/\(name)" }

  func tableNames() throws -> [String] { try names(in: tablesDirectory) }
  func topicNames() throws -> [String] { try names(in: topicsDirectory) }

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
  func topic(_ name: String) throws -> SearchTopic? {
    if openTopics[name] == nil, try topicNames().contains(name) {
      openTopics[name] = try SearchTopic.open("\(topicsDirectory)/\(name)", on: disk)
    }
    return openTopics[name]
  }

  func makeTopic(_ name: String, keyName: String, partitions: Int) throws -> SearchTopic {
    let topic = try SearchTopic.create("\(topicsDirectory)/\(name)", keyName: keyName, partitions: partitions, on: disk)
    openTopics[name] = topic
    return topic
  }

  /// Syncs the topics and closes their files.
  func closeTopics() throws {
    defer { openTopics = [:] }
    for topic in openTopics.values { try topic.sync() }
  }

  func removeTable(_ name: String) throws { try remove(directory(ofTable: name)) }

  func removeTopic(_ name: String) throws {
    openTopics[name] = nil
    try remove("\(topicsDirectory)/\(name)")
  }

  /// Removes all tables and their topics.
  func removeTables() throws {
    for name in try tableNames() {
      try removeTable(name)
      try removeTopic(name)
    }
    try disk.removeTree(tablesDirectory)
  }

  func removeTopics() throws {
    for name in try topicNames() { try removeTopic(name) }
    try disk.removeTree(topicsDirectory)
  }

  private func remove(_ directory: String) throws { try files(in: directory).remove() }
}
