import WeirHost

/// A copy of the files that opening cuts in a damaged `SegmentedLog`, kept for checks and rescues.
///
/// Opening takes a missing end for that of a crash: it cuts the last file and the index. So a folder `damaged1`,
/// `damaged2`, … of the log first gets both files, and `error.txt` with the error of the check.
package struct DamagedLogCopy {
  package let folder: String
  private let disk: any Disk

  private static let prefix: String = "damaged"
  private static let errorName: String = "error.txt"

  /// The copies in the directory of a log, the oldest first.
  package static func all(in directory: String, on disk: any Disk) throws -> [DamagedLogCopy] {
    try numbers(in: directory, on: disk).map {
      DamagedLogCopy(folder: FilePath.join(directory, "\(prefix)\($0)"), disk: disk)
    }
  }

  private static func numbers(in directory: String, on disk: any Disk) throws -> [Int] {
    let names: [String] = try onDisk { try disk.list(directory) }
    return names.compactMap { $0.hasPrefix(prefix) ? Int($0.dropFirst(prefix.count)) : nil }.sorted()
  }

  /// Opens a log with an exact index, and makes a copy first if synced entries are missing.
  /// - Throws: `.io`; what `open` throws.
  package static func preserving(
    _ directory: String, on disk: any Disk, by open: () throws -> SegmentedLog
  ) throws -> SegmentedLog {
    guard let copy = try make(in: directory, on: disk) else { return try open() }
    do { return try open() } catch {
      // The log stays closed, and is its own evidence.
      if try copy.hasSameEntries(as: directory) {
        try onDisk {
          try disk.rename(FilePath.join(copy.folder, "index.log"), to: FilePath.join(directory, "index.log"))
          try disk.removeTree(copy.folder)
        }
      }
      throw error
    }
  }

  private static func make(in directory: String, on disk: any Disk) throws -> DamagedLogCopy? {
    guard try !SegmentedLog.hasMarkedEnds(in: directory, on: disk), let damage = try damage(in: directory, on: disk)
    else { return nil }
    // A crash has come between the copy and the opening.
    if let last = try all(in: directory, on: disk).last, try last.hasSameEntries(as: directory) { return nil }
    let number: Int = try (numbers(in: directory, on: disk).last ?? 0) + 1
    let (draft, folder) = (FilePath.join(directory, prefix + ".new"), FilePath.join(directory, "\(prefix)\(number)"))
    let files: [String] = try ["index.log"] + [lastFile(in: directory, on: disk)].compactMap { $0?.name }
    try onDisk {
      try disk.removeTree(draft)
      try disk.makeDirectories(draft)
      for name in files {
        let (old, new) = (try disk.map(FilePath.join(directory, name)), FilePath.join(draft, name))
        try withExtendedLifetime(old) { try disk.open(new, .truncate).write(old.bytes, at: 0) }
      }
      try disk.write(Array(damage.utf8), to: FilePath.join(draft, errorName))
      try disk.sync((files + [errorName]).map { FilePath.join(draft, $0) } + [draft])
      try disk.rename(draft, to: folder)
      try disk.syncDirectory(directory)
    }
    return DamagedLogCopy(folder: folder, disk: disk)
  }

  private static func damage(in directory: String, on disk: any Disk) throws -> String? {
    do {
      try SegmentedLog.verify(in: directory, on: disk)
      return nil
    } catch let error as KernelError where error.isOfUnreadableFile && error.cause != .systemLimit {
      if error.cause == .deviceFailure { throw error }
      return error.text
    }
  }

  private static func lastFile(in directory: String, on disk: any Disk) throws -> (number: Int, name: String)? {
    try onDisk { try disk.list(directory) }.compactMap { name in SegmentFiles.number(name).map { ($0, name) } }
      .max { $0.0 < $1.0 }
  }

  /// The error that the check of the log gave.
  package var damage: String {
    get throws {
      let path: String = FilePath.join(folder, Self.errorName)
      guard try onDisk({ try disk.exists(path) }) else { return "rows are missing" }
      return String(decoding: try onDisk { try disk.copiedContents(of: path) }, as: UTF8.self)
    }
  }

  /// Whether the last file of a log is still as it was copied.
  private func hasSameEntries(as directory: String) throws -> Bool {
    let name: String? = try Self.lastFile(in: folder, on: disk)?.name
    guard try name == Self.lastFile(in: directory, on: disk)?.name else { return false }
    guard let name else { return true }
    let files: [LogReader] = try [folder, directory].map { folder in
      try onDisk { try LogReader(mapping: FilePath.join(folder, name), on: disk) }
    }
    let isSame: Bool = files[0].bytes.elementsEqual(files[1].bytes)
    for file in files { try file.requireRead(through: file.bytes.count) }
    return isSame
  }

  /// The entries that opening has removed.
  package struct Remainder {
    /// The number of their file.
    let file: Int
    /// The offset at which the log went on without them.
    let offset: Int
    fileprivate let path: String
    fileprivate let rescue: LogRescue

    /// Calls `body` with the entries that the rescue keeps.
    func read(_ body: (SegmentedLog.Entry) throws -> Void) throws {
      try rescue.read(path, preamble: 2) { bytes, place in
        let entry = try SegmentFiles.entry(LogReader.Record(kind: .whole, bytes: bytes, place: place))
        if entry.firstOffset >= offset, rescue.isKeeping { try body(entry) }
      }
    }
  }

  /// Nil if opening has removed no bytes.
  package func remainder(by rescue: LogRescue) throws -> Remainder? {
    guard let (number, name) = try Self.lastFile(in: folder, on: disk),
      try !hasSameEntries(as: FilePath.parent(of: folder))
    else { return nil }
    let path: String = FilePath.join(folder, name)
    var reader = try onDisk { try LogReader(mapping: path, on: disk) }
    var end = 0
    // Opening has kept the entries before the first bad record.
    while case .success(let record?) = Result(catching: { try reader.next() }) {
      if record.kind == .whole { end = try SegmentFiles.entry(record).endOffset }
    }
    try reader.requireRead(through: reader.bytes.count)
    return Remainder(file: number, offset: end, path: path, rescue: rescue)
  }
}
