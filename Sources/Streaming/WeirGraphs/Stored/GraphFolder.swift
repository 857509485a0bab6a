import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirTables

/// The folder `streamGraphs` of a home. It has a file `NAME.graph` and a folder `NAME.checkpoint` for each graph, and a
/// file `NAME.table` for each of their tables. The rows are with those of all persisted stream tables. A graph with a
/// dead-letter table also has the file `NAME.letters`, and one with stored results the journal `NAME.rounds`.
///
/// A Raft group has such a folder on its `GroupDisk`, for the graphs that follow its leader and for its tables.
package struct GraphFolder: Sendable {
  enum Kind: String { case graph, table, checkpoint, letters }

  let disk: any Disk
  /// Nil for the folder of a group, whose log cannot lose a single file.
  private let inventory: Inventory?
  private let directory: String

  package init(in home: String, on disk: any Disk) {
    self.disk = disk
    inventory = disk is GroupDisk ? nil : Inventory(of: home, on: disk)
    directory = FilePath.join(home, "streamGraphs")
  }

  init(of site: Site) { self.init(in: site.settings.directory, on: site.host.disk) }

  init(on group: GroupDisk) { self.init(in: group.home, on: group) }

  var group: GroupDisk? { disk as? GroupDisk }

  func journal(of graph: String) -> String { FilePath.join(directory, graph + JournalFiles.ending) }

  func path(_ name: String, _ kind: Kind) -> String { FilePath.join(directory, name + "." + kind.rawValue) }

  /// The directory of a graph's snapshots: its folder, or one inside it after the graph was changed.
  func checkpoint(of record: GraphRecord) -> String {
    let folder: String = path(record.name, .checkpoint)
    return record.revision == 0 ? folder : FilePath.join(folder, String(record.revision))
  }

  /// Removes the snapshots of all other revisions of a graph.
  func removeCheckpoints(except record: GraphRecord) throws {
    let folder: String = path(record.name, .checkpoint)
    try onDisk {
      let files: [String] = record.revision == 0 ? [] : try disk.paths(in: folder, of: .file)
      let stale: [String] = files + (try disk.paths(in: folder, of: .directory)).filter { $0 != checkpoint(of: record) }
      for path in stale { try disk.removeTree(path) }
      if !stale.isEmpty { try disk.syncCommit(in: folder) }
    }
  }

  /// The full names of the graphs or tables, in alphabetical order.
  func names(_ kind: Kind) throws -> [String] {
    try disk.paths(in: directory, of: .file).filter { $0.hasSuffix("." + kind.rawValue) }
      .map { String(FilePath.name(of: $0).dropLast(kind.rawValue.count + 1)) }.sorted()
  }

  /// Whether a graph or table has a file, or had one until it was lost.
  func knows(_ name: String, _ kind: Kind) throws -> Bool {
    let path: String = path(name, kind)
    return try onDisk { try disk.exists(path) } || inventory?.entry(of: path) != nil
  }

  /// The `GraphRecord.home` of a graph; nil without a record.
  func home(of name: String) throws -> String? {
    try knows(name, .graph) ? try GraphRecord.read(path(name, .graph), on: disk).home : nil
  }

  /// Takes the lock of the home, so that no second process runs the same graphs.
  static func prepareWriting(at site: Site) throws {
    guard !site.settings.isReadOnly else {
      throw KernelError(.immutable, "stream graphs cannot be changed: the home directory is only read (--read-only)")
    }
    try site.lockHome()
  }

  /// Replaces a file atomically. Only its owner can read it, because the arguments of a step may be passwords.
  func write(_ bytes: [UInt8], _ name: String, _ kind: Kind) throws {
    let path: String = path(name, kind)
    try onDisk { try disk.makeDurableDirectories(directory) }
    let mark: FormatMark = kind == .graph ? GraphRecord.mark : kind == .table ? GraphTableRecord.mark : LedgerFile.mark
    let contents: [UInt8] = ManifestFile.framed(bytes, kind: mark)
    // An unchanged graph starts on a full disk too. A file that cannot be read is replaced.
    if (try? disk.copiedContents(of: path)) == contents {
      try disk.syncCommit(in: directory)
    } else {
      try onDisk { _ = try disk.open(path + ".tmp", .ownerOnly) }
      try disk.commit(contents, to: path)
    }
    inventory?.add(path, of: Self.owner(name, kind), as: .presence)
  }

  func remove(_ name: String, _ kind: Kind) throws {
    let path: String = path(name, kind)
    if kind != .checkpoint { try inventory?.remove(path) }
    try onDisk {
      guard try disk.exists(path) else { return }
      try disk.removeTree(path)
      try disk.syncCommit(in: directory)
    }
  }

  /// The journal goes first, because it would be wrong for a graph without its checkpoint.
  func removeCheckpoint(of name: String, at site: Site) throws {
    try StreamHub.removeJournal(in: journal(of: name), on: group, at: site)
    try remove(name, .checkpoint)
  }

  /// Removes the checkpoint, the journal and the ledger of a graph that does not run.
  func removeProgress(of name: String, at site: Site) throws {
    try removeCheckpoint(of: name, at: site)
    try remove(name, .letters)
  }

  /// Copies the checkpoint, the journal and the ledger of a graph that does not run.
  func copyProgress(of name: String, from other: GraphFolder) throws {
    let folders: [String] = [path(name, .checkpoint), journal(of: name)].map(FilePath.name)
    try onDisk {
      var copies: [String] = []
      try PresentFiles(on: other.disk).walk(other.directory) { relative, file in
        guard folders.contains(String(relative.prefix { $0 != "/" })) || relative == name + ".letters" else {
          return false
        }
        let target: String = FilePath.join(directory, relative)
        try disk.makeDurableDirectories(file == nil ? target : directory)
        if file != nil { try disk.write(try other.disk.contents(of: other.directory + "/" + relative), to: target) }
        copies.append(target)
        return true
      }
      try disk.sync(copies)
    }
  }

  private static func owner(_ name: String, _ kind: Kind) -> String {
    (kind == .letters ? "the ledger of the dead letters of " : "the stream \(kind.rawValue) ") + name
  }

  package func check(_ check: HomeCheck) throws {
    for kind in [Kind.graph, .table, .letters] {
      for name in try names(kind) {
        let path: String = path(name, kind)
        try DefinitionCheck.attempt(path, of: Self.owner(name, kind), check) {
          if kind == .graph { _ = try GraphRecord.read(path, on: disk) }
          if kind == .table { _ = try GraphTableRecord.read(path, on: disk) }
          if kind == .letters { _ = try LedgerFile.read(path, on: disk) }
        }
      }
    }
  }
}
