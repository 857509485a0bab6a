import WeirHost

/// A small file beside a log that says how long the log was after a sync.
///
/// A log that has lost whole sectors at its end looks like one whose writer has crashed. The mark tells them apart:
///
///     try log.sync()
///     LogEndMark(path, byteCount: log.byteCount).write(on: disk)
///     // At the next opening, before the log is changed:
///     try LogEndMark.read(path, on: disk)?.require(end: endOfLastRecord)
///
/// Logs only grow, so an old mark is still true. That is why a mark is not synced, and a torn one counts as none.
package struct LogEndMark: Sendable, Equatable {
  private let path: String
  /// The number of the last file, for a log of several files.
  package let fileNumber: Int64
  /// The end of the last record in that file.
  package let byteCount: Int

  private static let kind: FormatMark = "weirend1"

  package init(_ path: String, fileNumber: Int64 = 0, byteCount: Int) {
    self.path = path
    self.fileNumber = fileNumber
    self.byteCount = byteCount
  }

  private var bytes: [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(fileNumber)
    encoder.add(Int64(byteCount))
    return ManifestFile.framed(encoder.bytes, kind: Self.kind)
  }

  /// Nil for a mark that is missing or torn.
  /// - Throws: `HostError` when the disk fails, `.io` for the mark of a newer version.
  package static func read(_ path: String, on disk: any Disk) throws -> LogEndMark? {
    guard try disk.exists(path) else { return nil }
    let bytes = try disk.copiedContents(of: path)
    let fieldBytes = 2 * MemoryLayout<Int64>.size
    guard try kind.matches(bytes, in: path), bytes.count >= fieldBytes else { return nil }
    let mark = try Array(bytes.suffix(fieldBytes)).withUnsafeBytes { fields in
      var decoder = ByteDecoder(fields, at: FilePlace(path))
      return LogEndMark(path, fileNumber: try decoder.number(), byteCount: Int(try decoder.number(Int64.self)))
    }
    return mark.bytes == bytes ? mark : nil
  }

  /// The length of a file that is known to be synced; 0 if the mark is about another one.
  package func byteCount(ofFile number: Int64) -> Int { number == fileNumber ? byteCount : 0 }

  /// - Precondition: the records of the log and the name of its file are on the disk.
  package func write(on disk: any Disk) {
    do { try disk.open(path, .readWrite).write(bytes, at: 0) } catch {
      // The records are safe. Only the check of their length is missing, until the next mark.
    }
  }

  /// - Parameter end: the end of the last record that could be read.
  /// - Throws: `.io` when the log was longer.
  package func require(end: FilePlace) throws {
    guard end.offset < byteCount else { return }
    throw loss(end.damaged("its records end there, but they were written up to byte \(byteCount)").text)
  }

  /// The error for a log whose last file is gone.
  package func missingFile(_ logPath: String) -> KernelError { loss("the file '\(logPath)' is missing") }

  private func loss(_ text: String) -> KernelError {
    KernelError(
      .io, text,
      hint: "restore it from a copy, run `weir recover`, or remove '\(path)' to go on without the lost records",
      cause: .corruption)
  }
}
