import WeirHost
import WeirLog

/// The files of one partition, as they were at one moment.
///
/// `<time>.log` has the records after that time, and the time is that of the last record in the file before it.
/// `<time>.rows` is a snapshot of the rows after the record of that time. Both are `SharedLog`s whose first record is
/// the version mark. A `LogEndMark` beside the directory has the end of the log at its last sync.
struct ShardFiles: Sendable {
  enum Kind: String {
    case log, rows

    var mark: FormatMark { self == .log ? "weirwlg1" : "weirwrw1" }
  }

  let directory: String
  let disk: any Disk
  /// The times in the names of the log files, ascending. Unless it is empty, it contains `snapshotTime`.
  var logTimes: [Int64] = []
  /// 0 without a snapshot.
  var snapshotTime: Int64 = 0
  /// The time of the last record; 0 without records.
  var lastTime: Int64 = 0
  /// Where `refresh` has stopped, so that a process which follows another one reads only the new records.
  var scanned: (file: Int64, end: LogPosition, lastTime: Int64)?

  func path(_ kind: Kind, _ time: Int64) -> String { FilePath.join(directory, "\(time).\(kind.rawValue)") }

  var markPath: String { directory + ".end" }

  static func times(of kind: Kind, in names: [String]) -> [Int64] {
    names.compactMap { name in
      Int64(name.prefix { $0 != "." }).flatMap { $0 >= 0 && name == "\($0).\(kind.rawValue)" ? $0 : nil }
    }.sorted()
  }

  /// Lists the files, and reads the last log file to find its last record.
  /// - Throws: `HostError` when the disk fails, `.io` for missing or damaged files.
  mutating func refresh() throws {
    // The mark is read first, because another process may move it meanwhile.
    let mark = try LogEndMark.read(markPath, on: disk)
    let names = try disk.exists(directory) ? try disk.list(directory) : []
    logTimes = Self.times(of: .log, in: names)
    snapshotTime = Self.times(of: .rows, in: names).last ?? 0
    lastTime = logTimes.last ?? 0
    if let mark, mark.fileNumber > logTimes.last ?? -1 { throw mark.missingFile(path(.log, mark.fileNumber)) }
    if logTimes.isEmpty, snapshotTime == 0 { return }
    guard logTimes.contains(snapshotTime) else {
      throw KernelError.corruption("the file '\(path(.log, snapshotTime))' is missing, or a snapshot that replaces it")
    }
    let file = try open(.log, lastTime)
    if let scanned, scanned.file == lastTime {
      file.position = scanned.end
      lastTime = scanned.lastTime
    }
    while let bytes = try file.next() { lastTime = try WriteRecord(bytes).time }
    scanned = (logTimes.last ?? 0, file.position, lastTime)
    if mark?.fileNumber == logTimes.last { try mark?.require(end: file.place) }
  }

  /// Opens a file for reading, after its version mark.
  func open(_ kind: Kind, _ time: Int64) throws -> SharedLogCursor {
    let file = try SharedLogCursor(path(kind, time), on: disk, identity: UInt64(time))
    let place = file.place
    guard let mark = try file.next(), try kind.mark.matches(mark, in: place.path) else {
      throw place.damaged("its version mark is missing")
    }
    return file
  }

  /// Makes a durable file. It gets its name only when it is complete.
  func create(_ kind: Kind, _ time: Int64, _ fill: (SharedLog) throws -> Void = { _ in }) throws -> SharedLog {
    let temporary = FilePath.join(directory, "\(kind.rawValue).tmp")
    if logTimes.isEmpty { try disk.makeDurableDirectories(directory) }
    do {
      let log = try SharedLog.create(temporary, on: disk, identity: UInt64(time))
      try kind.mark.bytes.withUnsafeBytes { try log.append($0) }
      try fill(log)
      try log.sync()
      try disk.rename(temporary, to: path(kind, time))
      log.path = path(kind, time)
      try disk.syncDirectory(directory)
      return log
    } catch {
      // The first error is the one to report. A file that stays is overwritten by the next attempt.
      try? disk.remove(temporary)
      throw error
    }
  }

  /// Gives the disk back the zeros that a log has reserved after its records.
  /// - Precondition: the log gets no more records.
  func trim(_ log: SharedLog) throws {
    let sector = LogFragment.sectorBytes
    try disk.open(log.path, .existing).truncate(to: (log.byteCount + sector - 1) / sector * sector)
  }

  func remove(_ kind: Kind, _ time: Int64) throws {
    try disk.remove(path(kind, time))
    // Files go in their order, also when the power fails: a gap would look like damage.
    try disk.syncDirectory(directory)
  }
}
