import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The snapshot of an engine that does not run, for a builder that plans which engine will resume it.
///
///     guard let state = try StoredState(of: "bars", in: directory, on: disk, for: session) else { return }
///     if state.differences(from: request.fingerprint).isEmpty { try state.write(as: "bars2", in: next) }
package final class StoredState {
  /// The states, without the header and the counters.
  package var columns: [Vector]
  let rules: LegacyRules
  private let start: [Vector]
  private let fingerprint: StateFingerprint
  private let disk: any Disk

  /// Completes a checkpoint that a crash has interrupted, also its offsets.
  /// - Returns: nil for an engine without a snapshot.
  /// - Throws: `.io` for a damaged file.
  package init?(of engine: String, in directory: String, on disk: any Disk, for session: SessionContext) throws {
    let file: SnapshotFile = SnapshotFile(member: try Self.member(engine, in: directory, on: disk), disk: disk)
    try file.recover()
    guard let contents = try file.read() else { return nil }
    _ = try StreamHub.of(session).completeOffsets(of: contents.record, on: disk)
    let header: SnapshotHeader = try SnapshotHeader(of: contents.columns)
    self.disk = disk
    fingerprint = header.fingerprint
    rules = header.rules
    start = Array(contents.columns[..<2])
    columns = Array(contents.columns[2...])
  }

  private static func member(
    _ engine: String, in directory: String, on disk: any Disk
  ) throws -> CheckpointRecord.Member {
    CheckpointRecord.Member(name: engine, directory: try onDisk { try disk.canonical(directory) })
  }

  /// The names of the arguments in which an engine differs from the one that has saved this state.
  package func differences(from engine: StateFingerprint) -> [String] { engine.differences(from: fingerprint) }

  /// The functions and arguments that have changed since it was computed, although it still has the right layout.
  package func edits(in engine: StateFingerprint) -> [String] {
    let hasRows: Bool = (2..<max(2, start[0].count)).contains { start[0].cell(at: $0).rawInteger > 0 }
    return hasRows && !columns.isEmpty ? engine.edits(since: fingerprint) : []
  }

  /// Writes it as a snapshot of another engine, which is no member of a checkpoint yet.
  package func write(as engine: String, in directory: String) throws {
    let member: CheckpointRecord.Member = try Self.member(engine, in: directory, on: disk)
    let states: [UInt8] = try SnapshotFile.encoded(start + columns)
    try SnapshotFile.commit(CheckpointRecord(members: [member]), [(SnapshotFile(member: member, disk: disk), states)])
  }
}
