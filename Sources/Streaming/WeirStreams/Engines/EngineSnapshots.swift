import WeirHost
import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// The snapshots of one engine: it counts the rows until the next checkpoint, and encodes and restores the states.
/// Used under the lock of the engine.
final class EngineSnapshots {
  private let engine: String
  let directory: String
  /// Rows between two snapshots.
  let interval: Int
  /// The rules by which the engine computes. States do not record their types, so an engine that resumes keeps the
  /// rules of its snapshot.
  let rules: LegacyRules
  /// See `MetricValues`. It is the same for stored metrics and their original.
  private var valuesChecksum: UInt64 = 0
  /// The checksum of the metrics as they are given, which Raft groups and snapshots before format 10 have.
  private(set) var givenChecksum: UInt64 = 0
  let file: SnapshotFile
  /// The snapshot that `restore` has yet to decode.
  var contents: SnapshotFile.Contents?
  private let host: Host
  private var rowsSinceLast = 0
  /// The id of the last message that the engine took; -1 when it got rows without one.
  private var lastMessage: Int64 = -1
  /// Whether a script has made that id.
  private var hasOwnID = false

  /// - Parameter rules: for an engine without a snapshot.
  /// - Throws: `.io` when there is no such directory, and for a snapshot that is damaged or of a newer format.
  init(of engine: String, in directory: String, every interval: Int, rules: LegacyRules, on host: Host) throws {
    self.engine = engine
    self.directory = directory
    self.interval = interval
    self.host = host
    guard try onDisk({ try host.disk.status(of: directory)?.kind == .directory }) else {
      throw KernelError(.io, "The snapshot directory '\(directory)' does not exist.")
    }
    let path = try onDisk { try host.disk.canonical(directory) }
    file = SnapshotFile(member: CheckpointRecord.Member(name: engine, directory: path), disk: host.disk)
    try file.recover()
    contents = try file.read()
    // The next checkpoint replaces the commit record, which a member that is created later would need.
    for member in contents?.record.members ?? [] { try SnapshotFile(member: member, disk: host.disk).recover() }
    self.rules = try contents.map { try SnapshotHeader(of: $0.columns).rules } ?? rules
  }

  /// Notes the values in the metrics of the call that creates the engine.
  func noteValues(of call: borrowing Call, over inputs: [TableSnapshot]) throws {
    valuesChecksum = try MetricValues(of: call, over: inputs, isAsWritten: true).checksum
    givenChecksum = try MetricValues(of: call, over: inputs).checksum
  }

  /// For an engine without `snapshotDir`, which is saved with the engine of `other`.
  init(_ member: CheckpointRecord.Member, beside other: EngineSnapshots) {
    (engine, directory, interval) = (member.name, member.directory, .max)
    (host, rules) = (other.host, other.rules)
    file = SnapshotFile(member: member, disk: host.disk)
  }

  /// - Throws: `<NoPrivilege>` if the stored snapshot is that of another user.
  func requireAccess(for user: StreamOwner) throws {
    guard let contents, try SnapshotHeader(of: contents.columns).owner?.admits(user) == false else { return }
    throw KernelError.noPrivilege("The snapshot of '\(engine)' in \(directory) is that of another user")
  }

  /// Counts rows that were computed.
  /// - Parameter message: the id of the last row's message; nil for rows that came in another way.
  /// - Returns: whether a checkpoint is due.
  func took(_ rowCount: Int, message: MessageID?) -> Bool {
    if let message { (lastMessage, hasOwnID) = (message.value, !message.isOffset) }
    rowsSinceLast += rowCount
    return rowsSinceLast >= interval
  }

  /// - Parameter source: the offset of the pipeline's only source. It stands for the id of the last message, unless
  ///   the script makes its own ids.
  func copy(_ states: any SavedStates, of engine: StreamEngine, source: Int?) throws -> EngineCopy {
    if let source, !hasOwnID { lastMessage = Int64(source) }
    let now = host.clock.localNanoseconds() / 1_000_000
    var numbers = StateWriter()
    try numbers.add([lastMessage, now] + engine.rowCounts.map { Int64($0) })
    let marks: Vector = try header(engine.fingerprint, owner: engine.creator)
    let bytes = try SnapshotFile.encoded(numbers.columns + [marks] + (try states.encode()))
    rowsSinceLast = 0
    return EngineCopy(node: engine.pipelineNode, snapshots: self, states: bytes, message: lastMessage, time: now)
  }

  private func header(_ fingerprint: StateFingerprint, owner: StreamOwner? = nil) throws -> Vector {
    try SnapshotHeader(fingerprint: fingerprint, valuesChecksum: valuesChecksum, rules: rules, owner: owner).column()
  }

  /// Gives a new engine the states of the last snapshot, if there is one.
  /// - Parameter notify: gets the notice about metrics whose states were wrong.
  /// - Returns: the rows that each input had taken, the changed arguments that release 0.7.0 did not compare, and
  ///   the edits of `StateFingerprint`.
  /// - Throws: `.io` for a damaged file, `.value` for the snapshot of another engine.
  func restore(
    _ states: any SavedStates, of node: PipelineNode, fingerprint: StateFingerprint, notify: (String) -> Void
  ) throws -> (rowCounts: [Int], changed: [String], edits: [String])? {
    guard let (record, columns) = try contents.take() ?? file.read() else { return nil }
    let saved = try SnapshotHeader(of: columns)
    // An engine without states, such as a rule engine, can misread nothing.
    var changed = columns.count == 2 ? [] : fingerprint.differences(from: saved.fingerprint)
    let isSameEngine: Bool = fingerprint.signature == saved.fingerprint.signature
    let refusal = KernelError.value(
      "The snapshot of '\(engine)' has the states of other metrics, columns or keys. Remove it, or choose another name."
    )
    guard changed.isEmpty || isSameEngine else { throw refusal }
    do { try states.decode(Array(columns[2...])) } catch let error as KernelError where error.kind != .memory {
      guard isSameEngine else { throw refusal }
      throw KernelError(
        error.kind, "the snapshot of '\(engine)' does not fit the engine: \(error.text)",
        hint: "restore the former metrics, or remove the snapshot from \(directory) and replay the input")
    }
    if ![0, valuesChecksum, givenChecksum].contains(saved.valuesChecksum) {
      changed.removeAll { $0.hasPrefix("metrics") }
      notify(
        "weir: the engine `\(engine)` resumes from a snapshot that was computed with other values of the variables in "
          + "its metrics, so its next results mix both. To start afresh, drop the engine and remove its snapshot from "
          + "\(directory).")
    }
    if !saved.hasDistinctStates, !states.formerCollisions.isEmpty {
      notify(
        "weir: the snapshot of the engine `\(engine)` is from release 0.5.0 or earlier, which gave "
          + "\(states.formerCollisions.map { "`\($0)`" }.joined(separator: ", ")) the values of another metric. "
          + "The stored results of these metrics are wrong, and the windows that are open may lack their earlier rows. "
          + "To recompute them, drop the engine, remove its snapshot from \(directory), and replay its input.")
      // The mark keeps a later start from giving the notice again.
      let marked = try SnapshotFile.encoded([columns[0], try header(fingerprint)] + states.encode())
      try SnapshotFile.commit(record, [(file, marked)])
    }
    let numbers = try (0..<columns[0].count).map { try columns[0].cell(at: $0).asInt64() }
    lastMessage = numbers[0]
    // The checkpoint would have replaced any other id with the offset of its source.
    hasOwnID = lastMessage >= 0 && record.offsets.count == 1 && Int64(record.offsets[0].handled) != lastMessage
    let present: CheckpointRecord = try node.hub.completeOffsets(of: record, on: host.disk)
    node.hub.monitor.withLock {
      node.record = present
      (node.status.message, node.status.time) = (numbers[0], numbers[1])
    }
    let hasRows: Bool = columns.count > 2 && numbers[2...].contains { $0 > 0 }
    return (numbers[2...].map { Int($0) }, changed, hasRows ? fingerprint.edits(since: saved.fingerprint) : [])
  }
}
