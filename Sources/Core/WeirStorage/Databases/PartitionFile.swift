import Synchronization
import WeirHost
import WeirLog
import WeirTables

/// The directory with the files of one table in one partition.
struct PartitionFolder: Sendable {
  let path: String
  let disk: any Disk
  /// The number of directories from the database down to this one.
  private let depth: Int

  init(_ labels: [String], table: Int, in database: String, on disk: any Disk) {
    path = (labels + [Database.folder(of: table)]).reduce(database) { FilePath.join($0, $1) }
    self.disk = disk
    depth = labels.count + 1
  }

  /// The directory of the database, this one, and those between them.
  var pathsFromDatabase: [String] { Array(sequence(first: path) { FilePath.parent(of: $0) }.prefix(depth + 1)) }

  /// Also removes the directories of the partition that are empty then.
  func removeIfEmpty() { EmptyDirectories.remove(path, depth: depth, on: disk) }
}

/// A data file of a partition, written once. `c3.17` is file 17 and has column 3; `cols.18` is a `CompactFile`.
///
/// The file is deleted after the last `DatabaseFile` of its columns, unless the table still lists one of them.
final class PartitionFile: Sendable {
  typealias Part = (column: Int, content: DatabaseFile.Content)

  let number: Int
  let identity: ColumnFile.Identity
  let isCompact: Bool
  let path: String
  let folder: PartitionFolder
  private let isKept: Atomic<Bool> = Atomic(false)
  private let heldBytes: Mutex<[UInt8]?> = Mutex(nil)
  /// False for a held file that nobody has begun to write.
  private let mayExist: Atomic<Bool> = Atomic(true)
  private let directory: Mutex<CompactFile?> = Mutex(nil)
  /// The bytes of a small compact file, so that a merge opens it once for all its columns.
  private let contents: LoadedColumn = LoadedColumn()

  private static let cachedBytesMax: Int = 128 << 10

  /// - Parameter column: the number of the only column; nil for a compact file.
  init(number: Int, identity: ColumnFile.Identity, column: Int?, in folder: PartitionFolder) {
    self.number = number
    self.identity = identity
    self.folder = folder
    isCompact = column == nil
    path = Self.path(number: number, column: column, in: folder)
  }

  /// Writes a new file. Its bytes may not be durable yet.
  convenience init(writing parts: [Part], number: Int, in folder: PartitionFolder) throws {
    precondition(!parts.isEmpty, "a file has no column")
    let column: Int? = parts.count == 1 && !parts[0].content.isImage ? parts[0].column : nil
    let path: String = Self.path(number: number, column: column, in: folder)
    let identity: ColumnFile.Identity
    do { identity = try Self.write(parts, to: path, on: folder.disk) } catch {
      Self.remove(path, on: folder.disk)
      throw error
    }
    self.init(number: number, identity: identity, column: column, in: folder)
  }

  /// Makes a held compact file.
  convenience init(holding parts: [Part], number: Int, in folder: PartitionFolder) {
    let (bytes, identity) = CompactFile.encoded(parts)
    self.init(number: number, identity: identity, column: nil, in: folder)
    hold(bytes)
  }

  /// The bytes of a file that only a `TableLog` has on the disk.
  var held: [UInt8]? { heldBytes.withLock { $0 } }

  /// - Parameter bytes: nil when the file is durable.
  func hold(_ bytes: [UInt8]?) {
    mayExist.store(bytes == nil, ordering: .releasing)
    heldBytes.withLock { $0 = bytes }
  }

  /// The file stays held, because it may not be durable yet.
  func writeHeldBytes() throws {
    guard let held else { return }
    mayExist.store(true, ordering: .releasing)
    EmptyDirectories.claim(folder.path)
    defer { EmptyDirectories.release(folder.path) }
    try onDisk { try folder.disk.makeDirectories(folder.path) }
    try Self.write(held, to: path, on: folder.disk)
  }

  deinit { if !isKept.load(ordering: .acquiring) { remove() } }

  func remove() {
    guard mayExist.exchange(false, ordering: .acquiringAndReleasing) else { return }
    Self.remove(path, on: folder.disk)
    folder.removeIfEmpty()
  }

  /// Called at the end of a `DatabaseFile` that the table lists.
  func keep() { isKept.store(true, ordering: .releasing) }

  private static func path(number: Int, column: Int?, in folder: PartitionFolder) -> String {
    folder.path + (column.map { "/c\($0)." } ?? "/cols.") + String(number)
  }

  private static func write(_ parts: [Part], to path: String, on disk: any Disk) throws -> ColumnFile.Identity {
    let file: (bytes: [UInt8], identity: ColumnFile.Identity)
    switch parts[0].content {
    case _ where parts.count > 1, .image: file = CompactFile.encoded(parts)
    case .plain(let encoded): return try ColumnFile.write(encoded, to: path, on: disk, syncs: false)
    case .packed(let bytes, let identity): file = (bytes, identity)
    }
    try write(file.bytes, to: path, on: disk)
    return file.identity
  }

  private static func write(_ bytes: [UInt8], to path: String, on disk: any Disk) throws {
    try onDisk {
      let opened: any OpenFile = try disk.open(path, .truncate)
      try bytes.withUnsafeBytes { try ColumnFile.write($0, to: opened, at: 0) }
    }
  }

  /// The sweep of the next process removes a file that cannot be removed now.
  private static func remove(_ path: String, on disk: any Disk) {
    // The last reference may go under any `Mutex`.
    do { try Simulation.keepingTurn { try disk.remove(path) } } catch { return }
  }

  // MARK: Reading

  func exists() throws -> Bool { try held != nil || onDisk { try folder.disk.exists(path) } }
  func byteCount() throws -> Int { try held?.count ?? onDisk { try folder.disk.status(of: path)?.size ?? 0 } }

  /// Returns the bytes of a column: the mapped file, or a verified copy of a part of a compact one.
  /// - Throws: `.io` for a missing or damaged file.
  func image(of column: Int) throws -> MappedFile {
    if let held { return try held.withUnsafeBytes { try copy(of: column, in: $0) } }
    // Damage is reported from the bytes on the disk, which the user may have restored since.
    if let cached = contents.present {
      let bytes: UnsafeRawBufferPointer = UnsafeRawBufferPointer(start: cached.raw, count: cached.count)
      if let image = withExtendedLifetime(cached, { try? copy(of: column, in: bytes) }) { return image }
    }
    if let known = directory.withLock({ $0 }), known.byteCount > Self.cachedBytesMax,
      let image = try onDisk({ try known.read(column, from: try folder.disk.open(path, .read)) })
    {
      return image
    }
    let file: MappedFile = try onDisk { try folder.disk.map(path) }
    guard isCompact else { return file }
    defer { withExtendedLifetime(file) {} }
    let image: MappedFile = try copy(of: column, in: file.bytes)
    guard file.bytes.count <= Self.cachedBytesMax, let start = file.bytes.baseAddress else { return image }
    _ = try contents.column {
      let kept: FixedVector = try FixedVector(.char, count: file.bytes.count)
      kept.raw.copyMemory(from: start, byteCount: kept.count)
      return (kept, isMapped: false)
    }
    return image
  }

  /// Returns a column for another compact file, without decoding it.
  /// - Throws: `.io` for a missing or damaged file.
  func part(of column: Int) throws -> Part {
    precondition(isCompact, "only the columns of a compact file move")
    let image: MappedFile
    do { image = try self.image(of: column) } catch { throw try exists() ? error : FilePlace(path).missing }
    let isPacked: Bool = directory.withLock { $0?.isPacked(column) } ?? false
    return withExtendedLifetime(image) { (column, .image(Array(image.bytes), isPacked: isPacked)) }
  }

  /// Whether the file has no other columns than these, such as one that an earlier release has dropped.
  /// - Throws: `.io` for a missing or damaged file.
  func hasOnly(_ columns: [Int]) throws -> Bool {
    guard isCompact else { return true }
    if directory.withLock({ $0 == nil }) { _ = try image(of: columns[0]) }
    return directory.withLock { $0?.columnCount } == columns.count
  }

  private func copy(of column: Int, in bytes: UnsafeRawBufferPointer) throws -> MappedFile {
    let known: CompactFile = try directory.withLock { $0 } ?? CompactFile(bytes, path, identity: identity)
    directory.withLock { $0 = known }
    return MappedFile(copying: try known.image(of: column, in: bytes))
  }

  /// Reads the footer in the result of `image(of:)`; nil for a column in its memory layout.
  func packed(_ column: Int, in image: MappedFile) throws -> PackedColumn? {
    guard let known = directory.withLock({ $0 }) else { return try PackedColumn(image, path, identity: identity) }
    return known.isPacked(column) ? try PackedColumn(image, path, identity: nil) : nil
  }

  /// Decodes the result of `image(of:)` for a column in its memory layout.
  func plainColumn(in image: MappedFile) throws -> (Vector, isMapped: Bool) {
    guard isCompact else {
      let column: Vector = try ColumnFile.read(image, path, symbols: nil, identity: identity)
      return (column, isMapped: image.bytes.count >= ColumnFile.mappedBytesMin)
    }
    var decoder: ByteDecoder = ByteDecoder(image.bytes, at: FilePlace(path))
    return (try withExtendedLifetime(image) { try ColumnLayout.decodeColumn(&decoder) }, isMapped: false)
  }

  /// Checks the bytes on the disk, also if they are in memory.
  /// - Parameter columns: the columns that the table lists. Damage to dropped and replaced ones costs no row.
  func verify(_ columns: [Int]) throws {
    // The log has a checksum of its own.
    guard held == nil else { return }
    guard try exists() else { throw FilePlace(path).missing }
    guard isCompact else { return try ColumnFile.verify(path, on: folder.disk, identity: identity) }
    let file: MappedFile = try onDisk { try folder.disk.map(path) }
    try withExtendedLifetime(file) {
      let found: CompactFile = try CompactFile(file.bytes, path, identity: identity)
      for column in columns { _ = try found.image(of: column, in: file.bytes) }
    }
  }
}
