import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// The files of one engine: `<name>.snapshot`, its former version `<name>.old`, and `<name>.next` during a commit.
///
///     try SnapshotFile.commit(record, [(bars, barStates), (totals, totalStates)])
///     try totals.recover()
///     let contents = try totals.read()
///
/// All members but the first write `.next`. Replacing the snapshot of the first member then commits the checkpoint, and
/// the others are renamed. `recover` completes or discards a commit that was interrupted.
struct SnapshotFile {
  typealias Contents = (record: CheckpointRecord, columns: [Vector])

  private static let mark: FormatMark = "WEIRSTA2"
  /// Has no `CheckpointRecord`.
  private static let firstMark: FormatMark = "WEIRSTAT"

  let member: CheckpointRecord.Member
  let disk: any Disk

  private func path(_ ending: String) -> String { FilePath.join(member.directory, "\(member.name).\(ending)") }

  static func encoded(_ columns: [Vector]) throws -> [UInt8] {
    var encoder = ByteEncoder()
    // The pipeline waits meanwhile, and each growth of the buffer would copy the states.
    encoder.reserveCapacity(
      columns.reduce(0) { $0 + 64 + $1.count * ($1.storage.isFixedWidth ? $1.storage.width : 32) })
    encoder.add(UInt32(columns.count))
    for column in columns { try encoder.add(column) }
    return encoder.bytes
  }

  static func columns(from decoder: inout ByteDecoder) throws -> [Vector] {
    var columns: [Vector] = []
    for _ in 0..<(try decoder.number(UInt32.self)) { columns.append(try decoder.vector()) }
    return columns
  }

  // MARK: Reading

  /// - Returns: nil without a snapshot.
  /// - Throws: `.io` for a damaged file.
  func read() throws -> Contents? {
    // Between two renames only the former version exists.
    try read("snapshot") ?? read("old")
  }

  private func read(_ ending: String) throws -> Contents? {
    guard try exists(ending) else { return nil }
    return try ManifestFile.read(path(ending), kind: Self.mark, orEarlier: Self.firstMark, on: disk) { decoder, isOld in
      var record: CheckpointRecord = isOld ? CheckpointRecord() : try CheckpointRecord(from: &decoder)
      for (index, other) in record.members.enumerated() {
        record.members[index].directory = FilePath.normalized(FilePath.join(member.directory, other.directory))
      }
      return (record, try Self.columns(from: &decoder))
    }
  }

  private func exists(_ ending: String) throws -> Bool { try onDisk { try disk.exists(path(ending)) } }

  /// Makes `.next` the snapshot if its checkpoint was committed, and removes it otherwise.
  func recover() throws {
    guard let next: CheckpointRecord = try read("next")?.record, let first = next.members.first else { return }
    let committed: CheckpointRecord? = try SnapshotFile(member: first, disk: disk).read()?.record
    try onDisk {
      if let committed, committed.generation == next.generation, committed.hasMember(member.name) {
        // The process that wrote the commit record may have ended before it was durable.
        try disk.syncDirectory(first.directory)
        try install("next")
      } else {
        try disk.remove(path("next"))
      }
      try disk.syncDirectory(member.directory)
    }
  }

  // MARK: Writing

  /// Writes the snapshots of a checkpoint. After a crash or an error, all members recover this one or all the former.
  /// - Parameter parts: in the order of `record.members`, with the results of `encoded`.
  static func commit(_ record: CheckpointRecord, _ parts: [(file: SnapshotFile, states: [UInt8])]) throws {
    let first: SnapshotFile = parts[0].file
    let others: [SnapshotFile] = parts.dropFirst().map { $0.file }
    for part in parts { try part.file.recover() }
    try onDisk {
      for part in parts { try part.file.writeDraft(record, part.states) }
      for file in others { try file.disk.rename(file.path("tmp"), to: file.path("next")) }
      try syncDirectories(of: others)
      try first.install("tmp")
      try syncDirectories(of: [first])
      for file in others { try file.install("next") }
      try syncDirectories(of: others)
    }
  }

  private func writeDraft(_ record: CheckpointRecord, _ states: [UInt8]) throws {
    var own: CheckpointRecord = record
    for (index, other) in record.members.enumerated() {
      own.members[index].directory = FilePath.relative(other.directory, from: member.directory)
    }
    var encoder = ByteEncoder()
    own.encode(into: &encoder)
    encoder.add(states)
    try disk.write(ManifestFile.framed(encoder.bytes, kind: Self.mark), to: path("tmp"))
    try disk.sync([path("tmp")])
  }

  private func install(_ ending: String) throws {
    if try exists("snapshot") { try disk.rename(path("snapshot"), to: path("old")) }
    try disk.rename(path(ending), to: path("snapshot"))
  }

  private static func syncDirectories(of files: [SnapshotFile]) throws {
    var synced: Set<String> = []
    for file in files where synced.insert(file.member.directory).inserted {
      try file.disk.makeDurableDirectories(file.member.directory)
    }
  }
}
