import WeirHost

/// Where some entries of a `SegmentedLog` are, about one in each 64 KiB: reading begins close to what is wanted.
///
/// Its file is only a help: marks that are missing there, because the disk refused them or the power failed, cost time
/// and nothing else, and each mark is checked before it is used.
final class LogIndex {
  struct Mark {
    /// That the entry begins with.
    let offset: Int
    /// The number of the file that has the entry.
    let file: Int
    let position: LogPosition
  }

  private let file: any OpenFile
  /// Ascending.
  private var marks: [Mark] = []
  /// The number of marks that were given to the file.
  private var storedCount: Int
  /// Whether new marks wait for `store`, and removed ones leave the disk at once.
  let isExact: Bool

  private static let markBytes = 24
  private static let distanceBytes = 64 << 10

  /// - Throws: `.io`
  init(_ path: String, on disk: any Disk, isExact: Bool) throws {
    file = try onDisk { try disk.open(path, .readWrite) }
    marks = try LogIndex.marks(in: path, on: disk)
    storedCount = marks.count
    self.isExact = isExact
  }

  /// Reads the marks of a file without opening it for writing.
  static func marks(in path: String, on disk: any Disk) throws -> [Mark] {
    let bytes = try onDisk { try disk.copiedContents(of: path) }
    var marks: [Mark] = []
    for start in stride(from: 0, through: bytes.count - LogIndex.markBytes, by: LogIndex.markBytes) {
      let mark = bytes.withUnsafeBytes { LogIndex.decode(UnsafeRawBufferPointer(rebasing: $0[start...])) }
      // Behind a crash anything may stand here.
      guard mark.position.byteOffset > 0, marks.last.map({ $0.offset < mark.offset && $0.file <= mark.file }) ?? true
      else { break }
      marks.append(mark)
    }
    return marks
  }

  private static func decode(_ bytes: UnsafeRawBufferPointer) -> Mark {
    let number = { (offset: Int) in Int(truncatingIfNeeded: bytes.loadUnaligned(fromByteOffset: offset, as: Int64.self))
    }
    let short = { (offset: Int) in bytes.loadUnaligned(fromByteOffset: offset, as: UInt32.self) }
    let position = LogPosition(byteOffset: number(12), checksum: short(20), number: nil)
    return Mark(offset: number(0), file: Int(short(8)), position: position)
  }

  private static func encode(_ mark: Mark) -> [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(UInt64(mark.offset))
    encoder.add(UInt32(mark.file))
    encoder.add(UInt64(mark.position.byteOffset))
    encoder.add(mark.position.checksum)
    return encoder.bytes
  }

  /// The offsets from the first marked entry up to the start of the last one; nil without marks.
  var offsets: ClosedRange<Int>? { marks.last.map { marks[0].offset...$0.offset } }

  func last(in file: Int) -> Mark? { marks.last.flatMap { $0.file == file ? $0 : nil } }

  /// The last entry in a file that begins with an offset or before it.
  func lastMark(in file: Int, notAbove offset: Int) -> Mark? {
    var (low, high) = (0, marks.count)
    while low < high {
      let middle = (low + high) / 2
      if marks[middle].offset <= offset { low = middle + 1 } else { high = middle }
    }
    return low > 0 && marks[low - 1].file == file ? marks[low - 1] : nil
  }

  /// Remembers where an entry begins, unless there is a mark shortly before it.
  /// - Parameter isFinal: marks the entry in any case, so that its loss can be noticed.
  func note(_ mark: Mark, isFinal: Bool = false) {
    if let last = marks.last {
      guard last.offset < mark.offset else { return }
      let distance: Int = mark.position.byteOffset - last.position.byteOffset
      if last.file == mark.file, distance < LogIndex.distanceBytes, !isFinal { return }
    }
    marks.append(mark)
    if !isExact { store() }
  }

  /// Writes the marks before an offset that the file lacks.
  func store(before offset: Int = .max) {
    let due: ArraySlice<Mark> = marks[storedCount...].prefix { $0.offset < offset }
    guard !due.isEmpty else { return }
    do { try file.write(due.flatMap(LogIndex.encode), at: storedCount * LogIndex.markBytes) } catch {}
    storedCount += due.count
  }

  func removeMarks(where isWrong: (Mark) -> Bool) {
    let left = marks.filter { !isWrong($0) }
    guard left.count < marks.count else { return }
    storedCount = marks[..<storedCount].count { !isWrong($0) }
    marks = left
    do {
      try file.truncate(to: 0)
      try file.write(left[..<storedCount].flatMap(LogIndex.encode), at: 0)
      if isExact { try file.sync() }
    } catch {}
  }
}
