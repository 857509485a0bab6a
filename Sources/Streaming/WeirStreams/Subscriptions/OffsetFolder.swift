import Synchronization
import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

/// The directory in which a site stores the offsets of its subscriptions, in one file for each `TopicKey`.
///
///     let file = try folder.open("localhost:8848:local8848/trades/sums", syncs: true)
///     try file.store(41)
///     try folder.stored("standby:8850:node2/trades/sums")  // 41
///
/// Until release 0.7.0 the name of a file had the publisher's address. Such a file is renamed when it is next written.
final class OffsetFolder: @unchecked Sendable {
  // Unchecked: the reference to the site is written once.
  private weak var site: Site?
  private let directory: String
  private let disk: any Disk
  private let isReadOnly: Bool
  /// The aliases of the other nodes that the site has known. Their topics outlive a cluster that is dropped.
  private let otherNodes: Mutex<Set<String>> = Mutex([])

  init(of site: Site, on group: GroupDisk? = nil) {
    self.site = site
    directory = group.map { $0.home + "/offsets" } ?? site.settings.offsetDirectory
    disk = group ?? site.host.disk
    isReadOnly = site.settings.isReadOnly
  }

  // MARK: Topics

  func key(of topic: String) -> TopicKey {
    TopicKey(topic) { alias in
      guard let site, alias != site.alias else { return false }
      let present: [String] = site.network?.nodeNames ?? []
      return otherNodes.withLock { known in
        known.formUnion(present)
        return known.contains(alias)
      }
    }
  }

  /// The name that a topic of an earlier process has in this one.
  func presentName(of topic: String) -> String {
    guard let site, let slash = topic.firstIndex(of: "/") else { return topic }
    let network: (any PublishingNetwork)? = site.network as? any PublishingNetwork
    let publisher: String? =
      switch key(of: topic).publisher {
      case .local: StreamHub.publisher(site)
      case .node(let alias): network?.publisher(ofNode: alias)
      case .group(let id): network?.publisher(ofGroup: id)
      case .unknown: nil
      }
    return publisher.map { $0 + String(topic[slash...]) } ?? topic
  }

  // MARK: Files

  private func path(_ name: String) -> String { FilePath.join(directory, name + TopicOffset.fileEnding) }

  private func exists(_ name: String) throws -> Bool {
    guard TopicKey.isFileName(name) else { return false }
    return try onDisk { try disk.exists(path(name)) }
  }

  /// The names of all files, without their endings.
  private func names() throws -> [String] {
    let files: [String] = try onDisk { try disk.exists(directory) ? try disk.list(directory) : [] }
    return files.filter { $0.hasSuffix(TopicOffset.fileEnding) }
      .map { String($0.dropLast(TopicOffset.fileEnding.count)) }
  }

  private func names(of own: TopicKey) throws -> [String] {
    let text: String = own.text
    return try names().filter { $0 == text || $0.hasSuffix(own.path) && key(of: $0) == own }
  }

  private func names(ofTable table: String) throws -> [String] {
    let own: String = TopicKey.flattened(table)
    let starts: [String] = [",\(own),", ",\(TopicKey.shortened(own)),"]
    return try names().filter { name in
      let other: TopicKey = key(of: name)
      return other.publisher == .local && starts.contains { (other.path + ",").hasPrefix($0) }
    }
  }

  /// The file with the offset of a topic; nil for none. Of the files with an address it takes that with the topic's
  /// own, or else the one that was written last.
  private func find(_ topic: String) throws -> String? {
    let own: TopicKey = key(of: topic)
    for name in [own.text, TopicKey.flattened(topic)] where try exists(name) { return path(name) }
    var latest: (path: String, time: Int64, offset: Int)?
    for file in try names(of: own).sorted().map(path) {
      let time: Int64 = try onDisk { try disk.status(of: file) }?.modified ?? 0
      guard let offset = try TopicOffset.stored(in: file, on: disk) else { continue }
      if latest.map({ ($0.time, $0.offset) < (time, offset) }) ?? true { latest = (file, time, offset) }
    }
    return latest?.path
  }

  /// Gives the file of a topic the name of its key.
  /// - Returns: its path, also while there is no such file.
  private func adopt(_ topic: String) throws -> String {
    let own: String = path(key(of: topic).text)
    guard let found = try find(topic), found != own else { return own }
    if isReadOnly { return found }
    try onDisk {
      try disk.rename(found, to: own)
      try disk.syncCommit(in: directory)
    }
    return own
  }

  private func remove(names: [String]) throws {
    // A file with an address goes first, or a crash in between would make it the topic's file.
    for name in names.filter({ key(of: $0).text != $0 }) + names.filter({ key(of: $0).text == $0 }) {
      try onDisk {
        try disk.remove(path(name))
        try disk.syncCommit(in: directory)
      }
    }
  }

  /// The directory of the journal of a topic, beside its offset.
  func journalPath(of topic: String) -> String { FilePath.join(directory, key(of: topic).text + JournalFiles.ending) }

  func journalPaths(ofTable table: String) throws -> [String] {
    try names(ofTable: table).map { FilePath.join(directory, $0 + JournalFiles.ending) }
  }

  // MARK: Offsets

  /// - Parameter syncs: whether an offset is to outlive the machine, and not the process alone.
  func open(_ topic: String, syncs: Bool) throws -> TopicOffset {
    try TopicOffset(at: try adopt(topic), on: disk, syncs: syncs)
  }

  /// Nil where no offset is stored.
  func stored(_ topic: String) throws -> Int? {
    try find(presentName(of: topic)).flatMap { try TopicOffset.stored(in: $0, on: disk) }
  }

  /// - Returns: false when there was none.
  func remove(_ topic: String) throws -> Bool {
    let found: [String] = try names(of: key(of: topic))
    try remove(names: found)
    return !found.isEmpty
  }

  /// Removes the offsets of all subscriptions of a table: one that gets its name counts its rows anew.
  func removeAll(ofTable table: String) throws { try remove(names: try names(ofTable: table)) }

  /// Takes the file that a checkpoint names, and gives it the checkpoint's offset unless it was changed or removed.
  func complete(_ offset: CheckpointRecord.Offset) throws {
    let file: String = try adopt(offset.topic)
    guard try onDisk({ try disk.exists(file) }) else { return }
    let version: Int = try TopicOffset.version(in: file, on: disk)
    guard version == TopicOffset.leftToSnapshots || offset.stored != offset.handled && version == offset.stored else {
      return
    }
    try TopicOffset(at: file, on: disk, syncs: true).store(offset.handled)
  }

  /// Lowers the offsets of a table's subscriptions to its last row on disk. A handler may have got rows that a crash
  /// kept from the disk; new rows take their offsets, and have to be delivered.
  /// - Parameter end: the offset of the table's next row.
  func cutAll(ofTable table: String, below end: Int) throws {
    guard let site else { return }
    for name in try names(ofTable: table) {
      guard let file = try find(StreamHub.publisher(site) + key(of: name).path) else { continue }
      let isBeyond: Bool = (try TopicOffset.stored(in: file, on: disk) ?? -1) >= end
      // The rounds of its journal would stand for the new rows, whose results every table would then skip.
      if isBeyond || end == 0 {
        try StreamHub.removeJournal(in: FilePath.join(directory, name + JournalFiles.ending), at: site)
      }
      guard isBeyond else { continue }
      // Synced before the first new row is, or another crash would make the old offset look valid.
      try TopicOffset(at: file, on: disk, syncs: true).cut(below: end)
    }
  }
}
