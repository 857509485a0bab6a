import WeirHost
import WeirStorage

/// The copy of a damaged home that `weir recover` repairs. It lies in a subfolder of the target until it is complete.
struct RescueCopy {
  private let source: String
  private let target: String
  private let disk: any Disk
  var draft: String { FilePath.join(target, HomeRescue.draftName) }

  private static let chunkBytes = 1 << 20
  private static let pageBytes = 4096

  /// Makes the target directory.
  init(of source: String, in target: String, on disk: any Disk) throws {
    guard try disk.status(of: source)?.kind == .directory else {
      throw KernelError(.io, "there is no data directory '\(source)'")
    }
    guard try !BackupFolder(source, on: disk).hasPendingCommit() else {
      throw KernelError(.io, "the last backup into '\(source)' was interrupted", hint: "`weir verify` completes it")
    }
    for home in [source, target] { try HomeRescue.requireFinished(home, on: disk) }
    self.source = FilePath.normalized(source)
    self.target = try HomeBackup.resolved(target, beside: try disk.canonical(source), on: disk)
    self.disk = disk
    guard try disk.list(target).allSatisfy({ $0 == "lost+found" }) else {
      throw KernelError(.value, "'\(target)' is not empty", hint: "choose a new folder")
    }
  }

  /// Copies the files, lets `repair` change them, and moves them into the target. After an error the target is empty.
  func make(reportingTo rescue: HomeRescue, _ repair: () throws -> Void) throws {
    do {
      try withExtendedLifetime(try excludeWriters()) { try copyFiles(rescue) }
      try repair()
      var paths: [String] = []
      try PresentFiles(on: disk).walk(draft) { path, _ in
        paths.append(FilePath.join(draft, path))
        return true
      }
      try disk.sync(paths)
    } catch {
      try disk.removeTree(draft)
      throw KernelError(.io, namingOriginals(in: KernelError(converting: error).text))
    }
    for name in try disk.list(draft) { try disk.rename(FilePath.join(draft, name), to: FilePath.join(target, name)) }
    // The folder marks the target as incomplete, so it goes last.
    try disk.syncDirectory(target)
    try disk.removeDirectory(draft)
    try disk.syncDirectory(target)
  }

  /// Replaces the paths of the copy in a message by those that the user knows.
  func namingOriginals(in text: String) -> String {
    var (result, rest) = ("", text[...])
    while let start = rest.indices.first(where: { rest[$0...].hasPrefix(draft) }) {
      result += rest[..<start] + source
      rest = rest[start...].dropFirst(draft.count)
    }
    return result + rest
  }

  private func excludeWriters() throws -> (any FileLock)? {
    let path = FilePath.join(source, "lock")
    guard try disk.exists(path) else { return nil }
    switch try disk.lockUnchanged(path) {
    case .taken(let lock): return lock
    case .refused(let holder):
      throw KernelError(.io, "the process \(holder.map(String.init) ?? "") uses '\(source)': stop it first")
    }
  }

  private func copyFiles(_ rescue: HomeRescue) throws {
    try disk.makePrivateDirectory(draft)
    try disk.syncDirectory(target)
    var chunk = [UInt8](repeating: 0, count: Self.chunkBytes)
    try PresentFiles(on: disk).walk(source) { path, file in
      guard !HomeBackup.isSkipped(path, isDirectory: file == nil) else { return false }
      guard let file else {
        try disk.makeDirectory(FilePath.join(draft, path))
        return true
      }
      let copy = try disk.open(FilePath.join(draft, path), .ownerOnly)
      try copy.truncate(to: file.size)
      let lostCount = try chunk.withUnsafeMutableBytes { try self.copy(0..<file.size, of: file, to: copy, through: $0) }
      if lostCount > 0 {
        rescue.report("the disk cannot read \(lostCount) bytes of '\(copy.path)'; zeros replace them")
      }
      return true
    }
  }

  /// Copies a range in pieces of the buffer's size, and page by page where the device fails.
  /// - Returns: the number of unreadable bytes.
  private func copy(
    _ range: Range<Int>, of file: TreeFile, to target: any OpenFile, through buffer: UnsafeMutableRawBufferPointer
  ) throws -> Int {
    var lostCount = 0
    for offset in stride(from: range.lowerBound, to: range.upperBound, by: buffer.count) {
      let piece = UnsafeMutableRawBufferPointer(rebasing: buffer.prefix(range.upperBound - offset))
      do { try file.read(piece, offset) } catch let error as HostError where error.isDeviceFailure {
        let page = UnsafeMutableRawBufferPointer(rebasing: piece.prefix(Self.pageBytes))
        let bytes = offset..<offset + piece.count
        lostCount += page.count == piece.count ? page.count : try copy(bytes, of: file, to: target, through: page)
        continue
      }
      try target.write(UnsafeRawBufferPointer(piece), at: offset)
    }
    return lostCount
  }
}
