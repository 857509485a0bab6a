import WeirHost
import WeirLog
import WeirStorage

/// The spare copy of a journal's image, which only `weir recover` reads. `spare3` has the first bytes of
/// `journal3.log`, up to the end of its image.
///
/// It is synced with the draft of its journal, gets its name before that, and is removed with that journal. So it
/// names no segment that the journal's own image does not. The first journal has an empty image, so only a rescue makes
/// its spare.
struct JournalSpare {
  let directory: String
  let disk: any Disk

  static let draftName: String = "spare.new"
  private static let stem: String = "spare"

  /// The number in the name of a spare; nil for other names.
  static func number(_ name: String) -> Int? { name.hasPrefix(stem) ? Int(name.dropFirst(stem.count)) : nil }

  private func path(_ number: Int) -> String { FilePath.join(directory, "\(Self.stem)\(number)") }
  private var draftPath: String { FilePath.join(directory, Self.draftName) }

  // MARK: Writing

  /// Copies the draft of a journal, which has only its image so far.
  /// - Parameter tell: gets a notice if the disk refuses the copy.
  func draft(from log: SharedLog, tell: (String) -> Void) throws {
    do {
      let copy: any OpenFile = try disk.open(draftPath, .truncate)
      try Self.copy(log.byteCount, from: try disk.open(log.path, .read), to: copy)
      try copy.sync()
    } catch let refusal as HostError {
      // A full disk must not prevent the image that frees it. The next image gets a spare.
      try onDisk { try disk.removeTree(draftPath) }
      tell(SpareNotice.text(for: FilePath.join(directory, "journal*.log"), refusal))
    }
  }

  /// Gives the draft its name. Without a draft, it removes the spare of an earlier attempt.
  func name(_ number: Int) throws(HostError) {
    if try disk.exists(draftPath) {
      try disk.rename(draftPath, to: path(number))
    } else {
      try disk.removeTree(path(number))
    }
  }

  /// Removes the files for a journal that is not completed.
  func abandon(_ number: Int) throws(HostError) { for path in [draftPath, path(number)] { try disk.removeTree(path) } }

  private static func copy(_ count: Int, from source: any OpenFile, to target: any OpenFile) throws {
    let chunk: UnsafeMutableRawBufferPointer = .allocate(byteCount: min(count, 1 << 20), alignment: 16)
    defer { chunk.deallocate() }
    for offset in stride(from: 0, to: count, by: 1 << 20) {
      let read: Int = min(try source.read(into: chunk, at: offset), count - offset)
      try target.write(UnsafeRawBufferPointer(rebasing: chunk[..<read]), at: offset)
    }
  }

  // MARK: Checks and rescues

  /// Gives a notice if the spare of the newest journal is damaged. A rescue removes it instead.
  func check(_ check: HomeCheck) throws {
    guard let number = try disk.list(directory).compactMap(SeriesJournal.number).max(), try disk.exists(path(number))
    else { return }
    let read = { try SeriesJournal.requireImage(in: path(number), on: disk) }
    if check.rescue == nil { return try check.checkSpare(at: path(number), of: SeriesCheck.owner, read) }
    if try check.failure(of: read) != nil { try disk.remove(path(number)) }
  }

  /// Writes the spare over the damaged image of the newest journal, whose later records then follow it again.
  /// - Returns: the text of a gap if such records may be lost without a trace; nil also if nothing is restored.
  func restoreImage(_ check: HomeCheck, _ rescue: HomeRescue) throws -> String? {
    func isIntact(_ path: String) throws -> Bool {
      try check.failure { try SeriesJournal.requireImage(in: path, on: disk) } == nil
    }
    let newest: Int? = try disk.list(directory).compactMap(SeriesJournal.number).max()
    if newest == 0, try !isIntact(SeriesJournal.path(directory, 0)) {
      try SeriesJournal.makeFirstSpare(in: directory, on: disk) { rescue.report($0, of: SeriesCheck.owner) }
    }
    let candidates: [Int] = try disk.list(directory).compactMap(Self.number).filter { $0 == newest ?? $0 }.sorted()
    guard let number = try candidates.last(where: { try isIntact(path($0)) }),
      case let journal = SeriesJournal.path(directory, number), try !isIntact(journal)
    else { return nil }
    let spare: any OpenFile = try disk.open(path(number), .read)
    let file: any OpenFile = try disk.open(journal, .readWrite)
    let count: Int = try spare.size()
    // The last byte of an image is not zero, and neither is the header of the next record.
    var seam: [UInt8] = Array(repeating: 0, count: 32)
    _ = try seam.withUnsafeMutableBytes { try file.read(into: $0, at: count - 1) }
    try Self.copy(count, from: spare, to: file)
    let sector: Int = LogFragment.sectorBytes
    if try file.size() == count { try file.truncate(to: (count + sector - 1) / sector * sector) }
    rescue.report("the image in '\(journal)' is restored from its spare copy", of: SeriesCheck.owner)
    guard seam.allSatisfy({ $0 == 0 }) else { return nil }
    return "'\(journal)' has lost any records after its image, so later rows and tables may be missing, and deleted "
      + "ones may be back"
  }
}
