import WeirHost
import WeirTables

/// An atomic change of several tables on disk: two-phase commit.
///
/// The first table is the coordinator and writes last. Each other table first logs its part as prepared. The record or
/// manifest with the coordinator's own part is the decision, so the change needs no more syncs than its parts. A
/// prepared part without a decision did not take place. When a table is opened with a prepared part, it reads the
/// decision from the coordinator's files. The coordinator keeps the last decision about each table for ever; this
/// suffices, because a table prepares a change only after it knows the earlier decisions.
struct StoredBatch {
  /// One table's part.
  struct Part {
    let files: TableFiles
    /// Needed only after a failed write. A transaction has to copy columns for it.
    let old: () -> TableSnapshot
    let next: TableSnapshot
    /// How the files get from one to the other.
    let change: () throws -> TableFiles.Change
  }

  private let parts: [Part]

  init(_ parts: [Part]) { self.parts = parts }

  /// Brings the change to the disk. When this returns, it is there.
  /// - Precondition: the locks of all tables are held.
  /// - Throws: `.io`, `.interrupted`, `.unsupported`; each table on disk is then the one it was, as far as the disk
  ///   lets itself be written.
  func commit() throws {
    for part in parts { try part.files.makeCertain(part.old) }
    for part in parts { try part.files.leaveDoubt() }
    // Removing a prepared part in doubt may have failed.
    for part in parts { try part.files.makeCertain(part.old) }
    let changes = try parts.map { (part: $0, change: try $0.change()) }.filter { !$0.change.isNothing }
    guard let (first, change) = changes.first else { return }
    guard changes.count > 1 else { return try first.files.commit(change, first.next) }
    try StoredBatch.commit(first, change, Array(changes.dropFirst()))
  }

  private static func commit(
    _ coordinator: Part, _ change: TableFiles.Change, _ others: [(part: Part, change: TableFiles.Change)]
  ) throws {
    let version = coordinator.files.version + change.statementCount
    var prepared: [TableFiles] = []
    do {
      for (part, change) in others {
        try part.files.prepare(change, part.next, for: try reference(to: coordinator.files, version, from: part.files))
        prepared.append(part.files)
      }
      try coordinator.files.decide(change, coordinator.next, participants: prepared.map(\.participant))
    } catch {
      if isUndone(coordinator) {
        for files in prepared { files.dropPrepared() }
      } else {
        Doubt.begin(coordinator.files, prepared)
      }
      throw error
    }
    for files in prepared { files.makePrepared() }
  }

  /// Whether the disk has no decision, and gets none any more.
  private static func isUndone(_ coordinator: Part) -> Bool {
    do {
      try coordinator.files.makeCertain(coordinator.old)
      return true
    } catch { return false }
  }

  private static func reference(
    to coordinator: TableFiles, _ version: Int, from files: TableFiles
  ) throws -> BatchReference {
    let (target, start) = try onDisk {
      (try files.disk.canonical(coordinator.place.directory), try files.disk.canonical(files.place.directory))
    }
    return BatchReference(
      identity: coordinator.identity, name: coordinator.place.name,
      relativeDirectory: FilePath.relative(target, from: start), directory: target, version: version)
  }
}

extension TableFiles.Change {
  fileprivate var isNothing: Bool { if case .none = self { true } else { false } }
}
