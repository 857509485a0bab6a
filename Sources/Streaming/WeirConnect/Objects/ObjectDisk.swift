import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// A bucket, or one file of a web server, as a disk for one call or query.
///
///     let file = try ObjectDisk.locate("s3://ticks/2024/*.csv", in: session)
///     for path in try file.disk.paths(matching: file.path) { read(try file.disk.map(path)) }
///
/// It keeps each listing and the latest downloads. A repeated download must find the version that was seen first.
final class ObjectDisk: URLDisk, @unchecked Sendable {
  // Unchecked: the lock of an entry guards its properties.
  private final class Entry: @unchecked Sendable {
    let lock = RecursiveLock()
    /// The outer nil of these two says that the server has not been asked.
    var status: ObjectStatus??
    var children: S3Bucket.Listing?? {
      didSet { subfolderCount = children??.values.count { $0.file.kind == .directory } ?? 0 }
    }
    private(set) var subfolderCount = 0
    weak var copy: (any OpenFile)?
  }

  private let store: any ObjectStore
  private let site: Site
  private let entries = Mutex<[ByteKey: Entry]>([:])
  /// The listings of the folders whose whole tree has been listed, by their paths.
  private let deepListings = Mutex<[ByteKey: S3Bucket.Listing]>([:])
  /// The number of listed subfolders of each folder.
  private let listedCounts = Mutex<[ByteKey: Int]>([:])
  /// The owner of the temporary files, with the oldest first.
  private let copies = Mutex<[(file: any OpenFile, size: Int)]>([])

  private static let copiesMax = 128
  /// A smaller object is downloaded at once, which takes fewer requests than its ranges.
  private static let rangedBytesMin = 1 << 20

  private init(_ store: any ObjectStore, at site: Site) {
    self.store = store
    self.site = site
  }

  static func locate(_ url: String, in session: SessionContext) throws -> DataFile {
    if url.lowercased().hasPrefix("s3:") {
      return DataFile(url, on: ObjectDisk(try S3Bucket(of: url, in: session), at: session.site))
    }
    let file = try WebFile(url, in: session)
    return DataFile(file.path, on: ObjectDisk(file, at: session.site))
  }

  private func entry(_ path: String) -> Entry {
    let name = ByteKey(path.hasSuffix("/") ? String(path.dropLast()) : path)
    return entries.withLock { entries in
      let entry: Entry = entries[name] ?? Entry()
      entries[name] = entry
      return entry
    }
  }

  /// The folder that lists a path, and the name there. All but one of the slashes between them belong to the name.
  private static func split(_ path: String) -> (folder: String, name: String) {
    let bytes: [UInt8] = Array(path.utf8)
    guard var slash = bytes.lastIndex(of: UInt8(ascii: "/")) else { return ("", path) }
    while slash > 0, bytes[slash - 1] == UInt8(ascii: "/") { slash -= 1 }
    return (String(decoding: bytes[..<slash], as: UTF8.self), String(decoding: bytes[(slash + 1)...], as: UTF8.self))
  }

  private func bucket() throws -> S3Bucket {
    guard let bucket = store as? S3Bucket else { throw KernelError(.io, "a web server's files can only be read") }
    return bucket
  }

  // MARK: Reading

  private func lookUp(_ path: String) throws -> ObjectStatus? {
    let own: Entry = entry(path)
    if store is S3Bucket, path.hasSuffix("/") { return try children(of: path).map { _ in .folder } }
    return try own.lock.withLock {
      // A pattern such as `date=*/0.parquet` asks for an object in each partition, and one listing has them all.
      let folder: String = Self.split(path).folder
      if FilePath.name(of: folder).contains("="), subfolderCount(of: Self.split(folder).folder) > 1 {
        _ = try children(of: folder)
      }
      if let known = knownStatus(of: path) { return known }
      if let bucket = store as? S3Bucket {
        var status: ObjectStatus? = try bucket.status(of: path)
        // An empty object may mark the folder of its name.
        if (status?.file.size ?? 0) == 0, try children(of: path) != nil { status = ObjectStatus.folder }
        own.status = .some(status)
      } else {
        // A presigned URL allows only GET, and a generated file has no size before it is sent.
        _ = try download(path)
      }
      return own.status ?? nil
    }
  }

  /// - Precondition: this task holds the lock of the path's entry.
  private func knownStatus(of path: String) -> ObjectStatus?? {
    if let known = entry(path).status { return .some(known) }
    let (folder, name): (String, String) = Self.split(path)
    let parent: Entry = entry(folder)
    return parent.lock.withLock { parent.children.map { $0?[ByteKey(name)] } }
  }

  private func children(of path: String) throws -> S3Bucket.Listing? {
    let own: Entry = entry(path)
    return try own.lock.withLock {
      if own.children == nil { own.children = .some(try deepListing(of: path) ?? bucket().list(path)) }
      return own.children ?? nil
    }
  }

  /// Zero for a folder that has not been listed.
  private func subfolderCount(of path: String) -> Int {
    let own: Entry = entry(path)
    return own.lock.withLock { own.subfolderCount }
  }

  /// The second subfolder that is listed gets the whole tree of its parent, which saves a request for each other one.
  /// A tree with many more objects than folders is given up.
  private func deepListing(of path: String) throws -> S3Bucket.Listing? {
    let folder: String = path.hasSuffix("/") ? String(path.dropLast()) : path
    if let known = deepListings.withLock({ $0[ByteKey(folder)] }) { return known }
    let parent: String = Self.split(folder).folder
    let listedCount: Int = listedCounts.withLock {
      $0[ByteKey(parent), default: 0] += 1
      return $0[ByteKey(parent), default: 0]
    }
    guard listedCount == 2, case let count = subfolderCount(of: parent), count > 2,
      let tree = try bucket().listings(below: parent, isDeep: true, pagesMax: count / 2)
    else { return nil }
    return deepListings.withLock { all in
      for (suffix, listing) in tree { all[ByteKey(parent + suffix.text)] = listing }
      return all[ByteKey(folder)]
    }
  }

  /// The local copy of an object; nil when there is no such object.
  private func download(_ path: String) throws -> (any OpenFile)? {
    let own: Entry = entry(path)
    return try own.lock.withLock {
      if let copy = own.copy { return copy }
      let file: any OpenFile = try temporaryFile()
      let bytesMax: Int = site.settings.configuration.bytes(of: "maxSpillSize") ?? .max
      let known: ObjectStatus? = knownStatus(of: path) ?? nil
      let status: ObjectStatus? = try store.download(path, version: known?.version) { bytes, offset in
        guard bytes.count <= bytesMax - offset else {
          throw KernelError(.io, "it is larger than the \(bytesMax >> 20) MB that `maxSpillSize` allows")
        }
        try file.write(bytes, at: offset)
      }
      if store is S3Bucket, let status, let known, status.file.size < known.file.size { throw S3Bucket.shortReply }
      own.status = .some(status)
      guard let size = status?.file.size else { return nil }
      // An attempt that was cut may have left more bytes.
      try file.truncate(to: size)
      own.copy = file
      copies.withLock { copies in
        copies.append((file, size))
        while copies.count > Self.copiesMax || copies.reduce(0, { $0 + $1.size }) > bytesMax { copies.removeFirst() }
      }
      return file
    }
  }

  private static let missing = KernelError(.io, "the server has no such file")

  func temporaryFile() throws -> any OpenFile { try site.host.disk.unnamedFile(in: site.settings.spillDirectory) }

  func status(of path: String) throws(HostError) -> FileStatus? {
    do { return try lookUp(path)?.file } catch { throw HostError("read", url: path, error) }
  }

  func list(_ directory: String) throws(HostError) -> [String] {
    do {
      guard let children = try children(of: directory) else { throw KernelError(.io, "the server has no such folder") }
      return children.keys.map(\.text).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    } catch { throw HostError("list", url: directory, error) }
  }

  func open(_ path: String, _ mode: OpenMode) throws(HostError) -> any OpenFile {
    guard mode == .read else { throw refusal("change", path) }
    do {
      guard let file = try download(path) else { throw Self.missing }
      return file
    } catch { throw HostError("read", url: path, error) }
  }

  func map(_ path: String) throws(HostError) -> MappedFile { try open(path, .read).mapped() }

  func openRanges(_ path: String) throws -> any OpenFile {
    guard let bucket = store as? S3Bucket, let status = try lookUp(path), status.file.size >= Self.rangedBytesMin
    else { return try open(path, .read) }
    return RangedObject(path, status, in: bucket)
  }

  func linkTarget(of path: String) -> String? { nil }
  func canonical(_ path: String) -> String { path }

  // MARK: Writing

  func upload(_ path: String, _ produce: (UserFile.Sink) throws -> Void) throws {
    let upload: S3Upload
    do { upload = try S3Upload(path, to: try bucket()) } catch { throw HostError("write", url: path, error) }
    do {
      try produce { bytes in
        do { try upload.add(bytes) } catch { throw HostError("write", url: path, error) }
      }
      do { try upload.finish() } catch { throw HostError("write", url: path, error) }
    } catch {
      do { try upload.abort() } catch { site.notifyOnce(["parts of '\(path)' may be left on the server: \(error)"]) }
      throw error
    }
  }

  func remove(_ path: String) throws(HostError) {
    do {
      let bucket: S3Bucket = try bucket()
      guard try bucket.status(of: path) != nil else { throw Self.missing }
      try bucket.send("DELETE", try bucket.key(of: path))
    } catch { throw HostError("remove", url: path, error) }
  }

  /// A folder of a bucket appears with its first object.
  func makeDirectory(_ path: String) throws(HostError) {
    guard store is S3Bucket else { throw refusal("make", path) }
  }

  private func refusal(_ operation: String, _ path: String) -> HostError {
    HostError(operation, url: path, KernelError(.io, "only whole files can be written, and only to a bucket of S3"))
  }

  func openShared(_ path: String) throws(HostError) -> any OpenFile { throw refusal("change", path) }
  func setModified(_ time: Int64, of path: String) throws(HostError) { throw refusal("set the time of", path) }
  func rename(_ path: String, to target: String) throws(HostError) { throw refusal("rename", path) }
  func removeDirectory(_ path: String) throws(HostError) { throw refusal("remove", path) }
  func syncDirectory(_ path: String) throws(HostError) { throw refusal("sync", path) }
  func syncPath(to directory: String) throws(HostError) { throw refusal("sync", directory) }
  func lock(_ path: String) throws(HostError) -> LockAttempt { throw refusal("lock", path) }
}

/// One version of an object, for which each read is a request.
private final class RangedObject: OpenFile {
  let path: String
  private let status: ObjectStatus
  private let bucket: S3Bucket

  init(_ path: String, _ status: ObjectStatus, in bucket: S3Bucket) {
    self.path = path
    self.status = status
    self.bucket = bucket
  }

  func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(HostError) -> Int {
    let end: Int = min(offset + buffer.count, size())
    guard offset < end else { return 0 }
    do {
      let bytes: [UInt8] = try bucket.bytes(offset..<end, of: path, version: status.version)
      buffer.copyBytes(from: bytes)
      return bytes.count
    } catch { throw HostError("read", url: path, error) }
  }

  func size() -> Int { status.file.size }
  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(HostError) { throw .readOnly(path) }
  func truncate(to size: Int) throws(HostError) { throw .readOnly(path) }
  func sync() {}
}
