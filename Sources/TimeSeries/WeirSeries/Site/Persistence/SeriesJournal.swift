import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

/// The file that makes time-series databases durable: an image of everything, and after it the effects since.
///
/// When the effects have become larger than the image, a new file with a new image takes its place. So a file has no
/// more than twice the size of its image, or `statementBytesMin` more.
final class SeriesJournal {
  /// Called with each record, its location, and the format of its file.
  typealias Replay = (JournalRecord, FilePlace, _ format: Int) throws -> Void

  let directory: String
  let disk: any Disk
  private var log: SharedLog
  private(set) var number: Int
  private let syncer: JournalSync
  let syncing: LogFlush
  var isNameDurable: Bool { syncer.isNameDurable }
  /// Where the image ends.
  private var imageBytes: Int

  /// The records behind the state of an image that is being written; nil when none is.
  private var later: [[UInt8]]?
  /// About the memory that such records have taken since the image was begun.
  private var laterBytes = 0
  /// Whether a sync may promise that records in `later` are on the disk.
  private var hasSyncedLater = false

  /// Records of effects that have been applied, and that the disk has refused. They go before any other record.
  private var queued: [[UInt8]] = []
  /// Whether the file has a record whose effects have not all taken place.
  private var isOutdated = false
  /// Counts the records that this process has added.
  private(set) var recordCount = 0
  /// The end mark as this process has found or written it.
  private var mark: LogEndMark?
  /// The size of the file below which a failed renewal is not tried again.
  private var retryBytes = 0

  /// The mark of the file is `weirmap6` for an image of format 10, `weirmap5` for format 9, `weirmap4` for formats 6
  /// to 8, `weirmap3` for formats 4 and 5, `weirmap2` for format 3, and `weirmap1` for format 2.
  private static let version = 6
  /// The first version with the present `JournalLayout`. The first journal has no image, so it keeps this mark.
  private static let layoutVersion = 4
  static let format = JournalLayout.presentFormat
  /// The first version whose records are effects.
  private static let effectsVersion = 2
  private static let identity: UInt64 = 0x7365_7269_6573
  /// There may be so many bytes of statements, however small the image is: `timeSeriesJournalSize`.
  var statementBytesMin = 64 << 20

  private init(_ directory: String, _ disk: any Disk, _ log: SharedLog, number: Int, imageBytes: Int) {
    (self.directory, self.disk, self.log) = (directory, disk, log)
    (self.number, self.imageBytes) = (number, imageBytes)
    let syncer: JournalSync = JournalSync(log, on: disk)
    self.syncer = syncer
    syncing = LogFlush { [weak syncer] in try syncer?.sync() }
  }

  // MARK: Files

  static func path(_ directory: String, _ number: Int) -> String {
    FilePath.join(directory, "journal\(number).log")
  }

  static func number(_ name: String) -> Int? {
    guard name.hasPrefix("journal"), name.hasSuffix(".log") else { return nil }
    return Int(name.dropFirst(7).dropLast(4))
  }

  private static let draftName = "journal.new"

  private static let markName = "length"

  /// The newest file in a directory; nil when there is none.
  /// - Throws: `.io` when other files show that there was one.
  private static func newest(_ directory: String, _ disk: any Disk) throws -> Int? {
    let names = try onDisk { try disk.exists(directory) ? try disk.list(directory) : [] }
    if let newest = names.compactMap(number).max() { return newest }
    guard names.contains(where: { $0 == markName || SegmentDirectory.number($0) ?? JournalSpare.number($0) != nil })
    else { return nil }
    let lost = try readMark(directory, disk).map { "journal\($0.fileNumber).log" } ?? "journal*.log"
    throw KernelError(
      .io,
      "the file '\(FilePath.join(directory, lost))' is missing, but other files of time-series databases are there: "
        + "restore it from a copy, or remove the directory '\(directory)'",
      hint: "`weir recover` rescues the other data", cause: .corruption)
  }

  private static func readMark(_ directory: String, _ disk: any Disk) throws -> LogEndMark? {
    try onDisk { try LogEndMark.read(FilePath.join(directory, markName), on: disk) }
  }

  /// - Parameter end: the end of the last record in the file `number`.
  /// - Throws: `.io` when the journal was longer at the last orderly end.
  private static func require(_ mark: LogEndMark?, end: FilePlace, of number: Int, in directory: String) throws {
    guard let mark, mark.fileNumber >= number else { return }
    guard mark.fileNumber == number else { throw mark.missingFile(path(directory, Int(mark.fileNumber))) }
    try mark.require(end: end)
  }

  /// Whether a directory has databases.
  static func exists(in directory: String, on disk: any Disk) throws -> Bool { try newest(directory, disk) != nil }

  /// Makes a file with an image and nothing else, which is no journal yet.
  /// - Parameters:
  ///   - tell: gets a notice if the disk refuses the `JournalSpare`; nil for an image that needs none.
  ///   - image: adds the records of the image.
  static func draft(
    in directory: String, _ disk: any Disk, isFirst: Bool = false, tell: ((String) -> Void)?,
    _ image: ((UnsafeRawBufferPointer) throws -> Void) throws -> Void
  ) throws -> SharedLog {
    let log = try SharedLog.create(
      FilePath.join(directory, draftName), on: disk, identity: identity, version: isFirst ? layoutVersion : version)
    try image { try log.append($0) }
    try JournalRecord.imageEnd.encoded().withUnsafeBytes { try log.append($0) }
    try log.sync()
    if let tell { try JournalSpare(directory: directory, disk: disk).draft(from: log, tell: tell) }
    return log
  }

  /// Makes the spare of a damaged first journal, unless another release has written that. All first journals of one
  /// format begin with the same bytes.
  static func makeFirstSpare(in directory: String, on disk: any Disk, tell: @escaping (String) -> Void) throws {
    guard try markedVersion(ofDamaged: path(directory, 0), on: disk) >= layoutVersion else { return }
    _ = try draft(in: directory, disk, isFirst: true, tell: tell) { _ in }
    try JournalSpare(directory: directory, disk: disk).name(0)
    try disk.remove(FilePath.join(directory, draftName))
  }

  /// - Throws: `.io` for the mark of a newer release, which counts only under a right checksum.
  private static func markedVersion(ofDamaged path: String, on disk: any Disk) throws -> Int {
    do { return try SharedLog.version(of: path, on: disk, newest: version) } catch let refusal {
      do { try FramedFile.verify(path, as: .log, on: disk) } catch { return version }
      throw refusal
    }
  }

  /// Gives a draft its name, which has still to reach the disk.
  private static func name(_ log: SharedLog, _ number: Int, in directory: String, _ disk: any Disk) throws {
    log.path = path(directory, number)
    try onDisk { try disk.rename(FilePath.join(directory, draftName), to: path(directory, number)) }
  }

  /// Begins a journal without databases.
  static func create(in directory: String, on disk: any Disk) throws -> SeriesJournal {
    try onDisk { try disk.makeDurableDirectories(directory) }
    let log = try draft(in: directory, disk, isFirst: true, tell: nil) { _ in }
    try name(log, 0, in: directory, disk)
    let journal = SeriesJournal(directory, disk, log, number: 0, imageBytes: log.byteCount)
    journal.syncer.follow(log)
    try journal.sync()
    return journal
  }

  /// Opens the newest journal, and removes what a crash has left of others.
  /// - Throws: `.io` for a damaged file, naming it and the byte; what `replay` throws. The file is unchanged then.
  static func open(in directory: String, on disk: any Disk, _ replay: Replay) throws -> SeriesJournal {
    guard let number = try newest(directory, disk) else { return try create(in: directory, on: disk) }
    var reading = try Reading(directory, number, disk)
    let path = path(directory, number)
    let mark = try readMark(directory, disk)
    var imageBytes: Int?
    func check(_ end: FilePlace) throws {
      if imageBytes == nil { throw cutImage(at: end) }
      try require(mark, end: end, of: number, in: directory)
    }
    let log = try SharedLog.open(
      path, on: disk, identity: identity, version: reading.version,
      syncedBytes: mark?.byteCount(ofFile: Int64(number)) ?? 0, afterReading: check
    ) { bytes, place in
      try reading.take(bytes, at: place, replay)
      imageBytes = reading.imageBytes
    }
    let journal = SeriesJournal(directory, disk, log, number: number, imageBytes: imageBytes ?? 0)
    journal.mark = mark
    try onDisk {
      try disk.makeDurableDirectories(directory)
      try journal.removeOthers()
    }
    return journal
  }

  /// An image is synced before its file gets the name of a journal, so no crash leaves a part of one.
  private static func cutImage(at end: FilePlace) -> KernelError {
    end.damaged("it ends within its image of the databases, so a part of it is missing")
  }

  /// Checks the start of a journal or of its spare, up to the end of the image.
  /// - Throws: `.io` for a missing file, and for a damaged or incomplete image.
  static func requireImage(in path: String, on disk: any Disk) throws {
    let found: Int = try SharedLog.version(of: path, on: disk, newest: version)
    var position: LogPosition?
    var isWhole: Bool = false
    do {
      try SharedLog.look(path, on: disk, identity: identity, version: found, from: &position) { bytes, _ in
        isWhole = isWhole || bytes.first == JournalRecord.Kind.imageEnd.rawValue
      }
    } catch  where isWhole {
      // The damage is in a later record.
    }
    guard isWhole else { throw cutImage(at: FilePlace(path, position?.byteOffset ?? 0)) }
  }

  /// How far a process has read a journal.
  struct Reading {
    fileprivate var number: Int?
    fileprivate var version = 0
    fileprivate var position: LogPosition?
    fileprivate var imageBytes: Int?
    var hasBegun: Bool { position != nil }

    init() {}

    /// - Throws: `.io` for a file of a newer release.
    fileprivate init(_ directory: String, _ number: Int, _ disk: any Disk) throws {
      self.number = number
      version = try SharedLog.version(of: path(directory, number), on: disk, newest: SeriesJournal.version)
    }

    fileprivate mutating func take(_ bytes: UnsafeRawBufferPointer, at place: FilePlace, _ replay: Replay) throws {
      let record = try JournalRecord(bytes, at: place)
      if case .imageEnd = record { imageBytes = place.offset }
      try replay(record, place, version < SeriesJournal.layoutVersion ? version + 1 : SeriesJournal.format)
    }
  }

  /// Whether the file that was read is no longer the newest. The new one begins with an image of everything.
  static func isReplaced(since reading: Reading, in directory: String, on disk: any Disk) throws -> Bool {
    try reading.number != nil && newest(directory, disk) != reading.number
  }

  /// Reads the records that a journal has got since, without changing it.
  static func look(in directory: String, on disk: any Disk, _ reading: inout Reading, _ replay: Replay) throws {
    // The mark is read first, because the writer may move it meanwhile.
    let mark = reading.hasBegun ? nil : try readMark(directory, disk)
    guard let number = try reading.number ?? newest(directory, disk) else { return }
    if reading.number == nil { reading = try Reading(directory, number, disk) }
    let path = path(directory, number)
    var position = reading.position
    try SharedLog.look(path, on: disk, identity: identity, version: reading.version, from: &position) { bytes, place in
      try reading.take(bytes, at: place, replay)
    }
    reading.position = position
    let end = FilePlace(path, position?.byteOffset ?? 0)
    if reading.imageBytes == nil { throw cutImage(at: end) }
    try require(mark, end: end, of: number, in: directory)
  }

  /// Passes the intact records of a damaged journal to `replay`.
  /// - Returns: false if there is no file.
  static func read(in directory: String, on disk: any Disk, by rescue: LogRescue, _ replay: Replay) throws -> Bool {
    guard let number = try disk.list(directory).compactMap(number).max() else { return false }
    var reading = Reading()
    reading.version = try markedVersion(ofDamaged: path(directory, number), on: disk)
    let mark = try rescue.mark(FilePath.join(directory, markName))
    let length = mark?.fileNumber == Int64(number) ? mark?.byteCount : nil
    try rescue.read(path(directory, number), length: length ?? 0) { record, place in
      try record.withUnsafeBytes { try reading.take($0, at: place, replay) }
    }
    if let mark, mark.fileNumber > number {
      try rescue.noteGap(FilePlace(path(directory, Int(mark.fileNumber))).missing.text)
    } else if reading.imageBytes == nil, rescue.gaps.isEmpty {
      try rescue.noteGap("'\(path(directory, number))' is cut short")
    }
    return true
  }

  /// Replaces a damaged journal by an empty one.
  static func recreate(in directory: String, on disk: any Disk) throws -> SeriesJournal {
    for name in try disk.list(directory) where number(name) ?? JournalSpare.number(name) != nil || name == markName {
      try disk.remove(FilePath.join(directory, name))
    }
    return try create(in: directory, on: disk)
  }

  private func removeOthers() throws(HostError) {
    for name in try disk.list(directory) {
      let isDraft: Bool = name == SeriesJournal.draftName || name == JournalSpare.draftName
      let isOld: Bool = SeriesJournal.number(name).map { $0 < number } ?? isDraft
      if JournalSpare.number(name).map({ $0 != number }) ?? isOld { try disk.remove(FilePath.join(directory, name)) }
    }
  }

  // MARK: Records

  /// False for a file of format 2, an outdated one, and one whose state on the disk is unknown. `renew` replaces it.
  var isWritable: Bool { log.version >= SeriesJournal.effectsVersion && !needsRepair }

  /// Whether an earlier release began the file. One of format 3 takes all effects except the options of tables, so a
  /// full disk or a damaged segment, which prevents a new image, does not prevent the drop that removes the cause.
  var hasEarlierFormat: Bool { log.version < SeriesJournal.layoutVersion }

  /// Whether the file may differ from the databases, because a write or a statement has failed.
  var needsRepair: Bool { log.isBroken || isOutdated }

  /// Whether the file has exactly the effects that were applied.
  var hasAllRecords: Bool { !needsRepair && queued.isEmpty }

  /// Whether it also takes records, and no other file is about to replace it.
  var isComplete: Bool { isWritable && hasAllRecords && !isRenewing }

  /// Adds a record, which outlives the process.
  /// - Throws: `.io`; then nothing was added.
  func append(_ record: [UInt8]) throws { try record.withUnsafeBytes { try append($0) } }

  func append(_ record: UnsafeRawBufferPointer) throws {
    if isOutdated { throw KernelError(.io, "the journal is being replaced after another statement failed: try again") }
    if !queued.isEmpty { try appendQueued() }
    try log.append(record)
    if isRenewing { keepForDraft(Array(record)) }
    recordCount += 1
  }

  /// Adds a record of effects that have been applied already.
  func appendOrQueue(_ record: [UInt8]) {
    queued.append(record)
    if isRenewing { keepForDraft(record) }
    recordCount += 1
    guard isWritable else { return }
    do { try appendQueued() } catch {
      // Queries go on. The next statement that changes something tries again, and reports the error.
    }
  }

  private func keepForDraft(_ record: [UInt8]) {
    later?.append(record)
    laterBytes += record.count + 48
  }

  private func appendQueued() throws {
    var count = 0
    defer { queued.removeFirst(count) }
    for record in queued {
      try record.withUnsafeBytes { try log.append($0) }
      count += 1
    }
  }

  /// Replaces a record whose effects could not all be applied. If others have followed it, the file is outdated.
  /// - Parameter record: nil when no effect was applied.
  /// - Returns: false when the file may still have the old record.
  func amend(_ number: Int, to record: [UInt8]?) -> Bool {
    guard number > 0 else { return true }
    guard number == recordCount else {
      isOutdated = true
      return false
    }
    do { try log.removeLast() } catch {
      // The log is broken now, until its repair or an image removes the record.
    }
    _ = later?.popLast()
    if let record { appendOrQueue(record) }
    return !log.isBroken
  }

  /// Returns when all records have reached the disk.
  func sync() throws {
    if isRenewing { hasSyncedLater = true }
    try log.sync()
    try syncer.sync()
  }

  /// Has the records so far synced before the next acknowledgement, and else in the background.
  func syncSoon(by timer: SyncTimer) {
    if isRenewing { hasSyncedLater = true }
    SessionWrites.current?.note(sync: syncing)
    timer.add(syncing)
  }

  /// Syncs the file and records its length, so that the next process notices a file that was cut.
  func markEnd() throws {
    try sync()
    let end = LogEndMark(FilePath.join(directory, Self.markName), fileNumber: Int64(number), byteCount: log.byteCount)
    guard end != mark else { return }
    end.write(on: disk)
    mark = end
  }

  /// Gives the disk back the room that is reserved for further records.
  func trim() throws { try log.trim() }

  /// Whether a new image is due. While one is written: whether the next one is.
  var isLong: Bool {
    guard later == nil else { return laterBytes > statementBytesMin }
    return log.byteCount - imageBytes > max(imageBytes, statementBytesMin) && log.byteCount >= retryBytes
  }

  var isRenewing: Bool { later != nil }

  /// Replaces the file by one with an image of the present state.
  /// - Throws: `.io`; then the old file stays.
  func renew(
    with image: ((UnsafeRawBufferPointer) throws -> Void) throws -> Void, tell: @escaping (String) -> Void
  ) throws {
    beginRenewal()
    do {
      let draft = try SeriesJournal.draft(in: directory, disk, tell: tell, image)
      try finishRenewal(draft, imageBytes: draft.byteCount)
    } catch {
      abandonRenewal()
      throw error
    }
    isOutdated = false
    do {
      try sync()
      try removeOthers()
    } catch {
      // The next `sync` tries again, and the next opening removes the old file.
    }
  }

  /// Keeps the records that follow for the file that gets an image of the present state.
  func beginRenewal() { (later, laterBytes, hasSyncedLater) = ([], 0, false) }

  /// The records that the draft lacks so far. The caller adds them and syncs the draft, which needs no lock.
  /// - Precondition: no statement is running, which could still amend its record.
  func takeRecordsForDraft() -> [[UInt8]] {
    defer { (later, hasSyncedLater) = ([], false) }
    return later ?? []
  }

  /// Removes the draft, which may fill the disk.
  func abandonRenewal() {
    (later, retryBytes) = (nil, log.byteCount + log.byteCount / 8)
    do {
      try disk.removeTree(FilePath.join(directory, SeriesJournal.draftName))
      try JournalSpare(directory: directory, disk: disk).abandon(number + 1)
    } catch {
      // The next opening removes the files that stay.
    }
  }

  /// Puts a file with an image into the place of everything so far, with the records since. Its name has still to reach
  /// the disk.
  /// - Parameter draft: made by `draft`, and synced.
  /// - Throws: `.io`; then the old file stays, and takes more records.
  func finishRenewal(_ draft: SharedLog, imageBytes: Int) throws {
    defer { later = nil }
    for record in later ?? [] { try record.withUnsafeBytes { try draft.append($0) } }
    if hasSyncedLater { try draft.sync() }
    try onDisk { try JournalSpare(directory: directory, disk: disk).name(number + 1) }
    try SeriesJournal.name(draft, number + 1, in: directory, disk)
    log = draft
    number += 1
    (self.imageBytes, queued, retryBytes) = (imageBytes, [], 0)
    syncer.follow(draft)
  }

  /// Makes the name of the file `number` durable, and removes the files before it. It needs no lock.
  /// - Returns: false when a power failure can still bring an earlier file back. The next `sync` tries again.
  func removeFiles(before number: Int) -> Bool {
    do { try disk.syncDirectory(directory) } catch { return false }
    do {
      for name in try disk.list(directory) {
        guard let own = SeriesJournal.number(name) ?? JournalSpare.number(name), own < number else { continue }
        try disk.remove(FilePath.join(directory, name))
      }
    } catch {
      // The next image or opening removes the old file.
    }
    return true
  }

  /// Called when `removeFiles` has succeeded for the present file.
  func noteDurableName() { syncer.noteDurableName(of: log.fileSync) }
}
