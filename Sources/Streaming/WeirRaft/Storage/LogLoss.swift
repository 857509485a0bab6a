import WeirHost
import WeirLog

/// A damaged log that was given up: its term, its vote and its length.
///
/// Entries in it may have been acknowledged, so the server does not vote before it has committed as much again: else a
/// majority could forget what it has promised (Alagappan and others, "Protocol-Aware Recovery for Consensus-Based
/// Storage", 2018).
struct LogLoss {
  private static let kind: FormatMark = "weirloss"

  /// How often a log was given up; the next one has this number in its name.
  let count: Int
  let hardState: HardState
  let votesFrom: LogIndex

  static func logDirectory(_ directory: String, _ loss: LogLoss?) -> String {
    FilePath.join(directory, loss.map { "log-\($0.count)" } ?? "log")
  }

  private static func path(_ directory: String) -> String { FilePath.join(directory, "loss") }

  static func read(_ directory: String, on disk: any Disk) throws -> LogLoss? {
    guard try onDisk({ try disk.exists(path(directory)) }) else { return nil }
    return try ManifestFile.read(path(directory), kind: kind, on: disk) { decoder in
      let (count, votesFrom) = (try decoder.count(), try decoder.count())
      let (term, vote) = (try decoder.count(), Int(try decoder.number(Int64.self)))
      return LogLoss(
        count: count, hardState: HardState(term: term, votedFor: vote < 0 ? nil : vote), votesFrom: votesFrom)
    }
  }

  func write(_ directory: String, on disk: any Disk) throws {
    var encoder = ByteEncoder()
    encoder.add(UInt64(count))
    encoder.add(UInt64(votesFrom))
    encoder.add(UInt64(hardState.term))
    encoder.add(Int64(hardState.votedFor ?? -1))
    try ManifestFile.replace(Self.path(directory), kind: Self.kind, with: encoder.bytes, on: disk)
  }
}

extension RaftStorage {
  /// Gives up a log that `open` refuses. The next `open` begins an empty one, which the leader fills.
  ///
  /// Where the last records cannot be read, the server may have forgotten a vote: it never votes again, and has to be
  /// removed from its group and added under another number.
  /// - Throws: `.io`.
  package static func acceptLoss(_ directory: String, on disk: any Disk) throws {
    let earlier = try LogLoss.read(directory, on: disk)
    let damaged = LogLoss.logDirectory(directory, earlier)
    var (hardState, lastIndex) = (earlier?.hardState ?? HardState(), earlier?.votesFrom ?? 0)
    let isEndKnown = try SegmentedLog.salvage(damaged, on: disk) { entry in
      switch try RaftRecord(entry.bytes, at: FilePlace(damaged)) {
      case .hardState(let state): hardState = state
      case .entry(_, let index): lastIndex = max(lastIndex, index)
      case .reset: break
      }
    }
    // A snapshot that cannot be read comes from the leader again.
    if (try? readSnapshot(directory, on: disk)) == nil {
      try onDisk { try disk.removeTree(snapshotPath(directory)) }
    }
    let loss = LogLoss(
      count: (earlier?.count ?? 0) + 1, hardState: hardState, votesFrom: isEndKnown ? lastIndex : .max)
    try loss.write(directory, on: disk)
    try onDisk { try disk.removeTree(damaged) }
  }

  /// Gives up all files of a server without reading them: the caller knows from the other servers what it may have
  /// promised. Until the next `open` has begun an empty log, `requireFiles` fails.
  /// - Parameters:
  ///   - hardState: a term that no server has exceeded, with a vote, so that the server gives no second one.
  ///   - votesFrom: the last index of the leader of that term.
  /// - Throws: `.io`.
  package static func discard(
    _ directory: String, hardState: HardState, votesFrom: LogIndex, on disk: any Disk
  ) throws {
    try onDisk { try disk.makeDurableDirectories(directory) }
    let names = try onDisk { try disk.list(directory) }
    let count = (1...).first { !names.contains("log-\($0)") } ?? 1
    try LogLoss(count: count, hardState: hardState, votesFrom: votesFrom).write(directory, on: disk)
    try onDisk {
      for name in try disk.list(directory) where name != "loss" { try disk.removeTree(FilePath.join(directory, name)) }
      try disk.syncDirectory(directory)
    }
  }
}
