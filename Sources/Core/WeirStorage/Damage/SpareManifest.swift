import Synchronization
import WeirHost
import WeirLog

/// A manifest with a second copy, which only `weir recover` reads.
///
///     try SpareManifest(of: path, on: disk).replace(kind: mark, with: contents)
///     try removeReplacedFiles()
///
/// When `replace` or `renew` returns, the durable spare equals the manifest, or there is none because the disk has
/// refused it, which gives a `SpareNotice`. A crash can leave the two one write apart. So a process calls `renew`
/// before it removes files that an earlier one has left.
struct SpareManifest {
  static let suffix: String = ".spare"

  let manifest: String
  let spare: String
  private let disk: any Disk

  /// - Parameter spare: nil for a file beside the manifest.
  init(of manifest: String, at spare: String? = nil, on disk: any Disk) {
    self.manifest = manifest
    self.spare = spare ?? manifest + Self.suffix
    self.disk = disk
  }

  /// Replaces both files. One sync of their directory makes both names durable.
  /// - Throws: `.io`. Each file has the old or the new contents then, and the spare the old ones if the manifest has.
  func replace(kind: FormatMark, with contents: [UInt8]) throws {
    let bytes: [UInt8] = ManifestFile.framed(contents, kind: kind)
    try onDisk {
      let target: String = try disk.followingLinks(manifest)
      try put(bytes, at: target)
      try putSpare(bytes)
      for folder in Set([target, spare].map(FilePath.parent(of:))).sorted() { try disk.syncDirectory(folder) }
    }
  }

  /// Makes the spare equal to the manifest.
  /// - Precondition: the manifest is intact.
  func renew() throws {
    let bytes: [UInt8] = try disk.copiedContents(of: manifest)
    // A missing or unreadable spare is replaced too.
    if (try? disk.copiedContents(of: spare)) == bytes { return }
    try putSpare(bytes)
    try disk.syncDirectory(FilePath.parent(of: spare))
  }

  func exists() throws -> Bool { try disk.status(of: spare)?.kind == .file }

  private func putSpare(_ bytes: [UInt8]) throws(HostError) {
    do { try put(bytes, at: spare) } catch {
      // A full disk must not prevent the drop that frees it. The next write makes a new spare.
      for path in [spare, spare + ".tmp"] { try disk.removeTree(path) }
      SpareNotice.give(for: manifest, error)
    }
  }

  /// Replaces a file atomically, and leaves the sync of its directory to the caller.
  private func put(_ bytes: [UInt8], at path: String) throws(HostError) {
    let draft: String = path + ".tmp"
    do {
      let file: any OpenFile = try disk.open(draft, .truncate)
      try file.write(bytes, at: 0)
      try file.sync()
      try disk.rename(draft, to: path)
    } catch { throw error.naming(path, for: draft) }
  }
}

/// The notice that a write has succeeded without its spare copy.
package enum SpareNotice {
  /// Passes a notice to the session of the calling task. This module knows no sessions, so the runtime sets it.
  package static let receiver: Mutex<Callback<String, Void>?> = Mutex(nil)

  package static func text(for path: String, _ error: HostError) -> String {
    "'\(path)' is stored without its spare copy (\(error.reason)), so damage to it can lose rows until a later write "
      + "makes one"
  }

  static func give(for path: String, _ error: HostError) { give(text(for: path, error)) }
  static func give(_ text: String) { receiver.withLock { $0 }?(text) }
}

extension HomeCheck {
  /// Gives a notice for a damaged spare copy, which costs no row. A rescue renews it instead.
  /// - Precondition: in a rescue, the manifest is intact.
  func checkSpare(_ copy: SpareManifest, of owner: String) throws {
    cover(copy.spare)
    guard try copy.exists() else { return }
    guard rescue == nil else { return try copy.renew() }
    try checkSpare(at: copy.spare, of: owner) { try FramedFile.verify(copy.spare, as: .manifest, on: disk) }
  }

  /// Gives a notice if the check of an existing spare copy fails.
  package func checkSpare(at path: String, of owner: String, _ check: () throws -> Void) throws {
    guard let reason = try failure(of: check), try disk.exists(path) else { return }
    notices.append("\(owner): \(reason) (it is a spare copy, so no data is lost; a later write replaces it)")
  }

  /// Repairs a manifest in a rescue: by correcting one wrong bit, or else from its spare copy.
  /// - Parameter read: reads the manifest.
  /// - Returns: whether `read` has succeeded afterwards.
  func repair(_ copy: SpareManifest, _ rescue: HomeRescue, read: () throws -> Void) throws -> Bool {
    _ = try rescue.correct(manifest: copy.manifest)
    if try failure(of: read) == nil { return true }
    guard try copy.exists() else { return false }
    let remains: [UInt8] = try disk.exists(copy.manifest) ? disk.copiedContents(of: copy.manifest) : []
    let spare: [UInt8] = try disk.copiedContents(of: copy.spare)
    try disk.replace(copy.manifest, with: spare)
    guard try failure(of: read) == nil else { return false }
    let doubt: String =
      "then the rows of the last write are missing, or are in only some of its tables, and rows that it deleted or "
      + "replaced are back"
    rescue.noteRestored(copy.manifest, from: spare, remains: remains, ifBehind: doubt)
    return true
  }
}
