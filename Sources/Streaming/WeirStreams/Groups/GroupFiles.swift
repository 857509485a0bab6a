import WeirHost
import WeirLog

/// The files of the stream graphs of a Raft group. They are a part of its replicated state.
///
///     var files = GroupFiles()
///     try files.apply(from: &decoder)  // an entry of the log, or a snapshot
package struct GroupFiles: Sendable, Equatable {
  /// A change that cannot fail, because the leader has checked it.
  struct Change {
    enum Kind: UInt8 {
      /// Creates a missing file, and gives it `number` bytes.
      case resize = 1
      /// Writes `bytes` at the offset `number`.
      case write
      case makeDirectory, remove
      /// `bytes` are the new path.
      case rename
    }

    let kind: Kind
    let path: String
    var number: Int = 0
    var bytes: [UInt8] = []
  }

  private static let mark: FormatMark = "weirgfs1"

  /// By their absolute paths.
  private(set) var contents: [String: [UInt8]] = [:]
  private var directories: Set<String> = []

  package init() {}

  package var isEmpty: Bool { directories.isEmpty }

  func isDirectory(_ path: String) -> Bool { path == "/" || directories.contains(path) }

  /// The paths of all files and directories, in ascending order.
  var paths: [String] { (Array(directories) + contents.keys).sorted() }

  mutating func apply(_ change: Change) {
    let path: String = change.path
    switch change.kind {
    case .resize, .write:
      // A file that was removed while it was open takes no writes.
      guard var file = contents.removeValue(forKey: path) ?? (change.kind == .resize ? [] : nil) else { return }
      let end: Int = change.number + change.bytes.count
      file += [UInt8](repeating: 0, count: max(0, change.number - file.count))
      file.replaceSubrange(
        change.number..<(change.kind == .resize ? file.count : min(end, file.count)), with: change.bytes)
      contents[path] = file
    case .makeDirectory: directories.insert(path)
    case .remove:
      contents[path] = nil
      directories.remove(path)
    case .rename:
      for old in paths where old == path || old.hasPrefix(path + "/") {
        let new: String = String(decoding: change.bytes + old.utf8.dropFirst(path.utf8.count), as: UTF8.self)
        if directories.remove(old) != nil { directories.insert(new) }
        contents[new] = contents.removeValue(forKey: old)
      }
    }
  }

  // MARK: Stored form

  static func encode(_ changes: [Change], into encoder: inout ByteEncoder) {
    encoder.add(mark.bytes)
    encoder.add(UInt64(changes.count))
    for change in changes {
      encoder.add(change.kind.rawValue)
      encoder.add(change.path)
      encoder.add(UInt64(change.number))
      encoder.add(UInt64(change.bytes.count))
      encoder.add(change.bytes)
    }
  }

  /// Writes the changes that rebuild these files.
  package func encode(into encoder: inout ByteEncoder) {
    var changes: [Change] = []
    for path in paths {
      changes.append(Change(kind: isDirectory(path) ? .makeDirectory : .resize, path: path))
      if let bytes = contents[path] { changes.append(Change(kind: .write, path: path, bytes: bytes)) }
    }
    Self.encode(changes, into: &encoder)
  }

  /// Whether a decoder is at encoded changes.
  /// - Throws: `.io` for those of a later version.
  package static func isNext(in decoder: ByteDecoder) throws -> Bool {
    var rest: ByteDecoder = decoder
    return try mark.matches(try rest.rest(), in: decoder.next.path)
  }

  /// - Throws: `.io`
  package mutating func apply(from decoder: inout ByteDecoder) throws {
    guard try Self.isNext(in: decoder) else { throw decoder.next.damaged("it is no change of the files of graphs") }
    _ = try decoder.run(Self.mark.bytes.count)
    for _ in 0..<(try decoder.count()) {
      guard let kind = Change.Kind(rawValue: try decoder.number()) else {
        throw decoder.next.newer("an unknown change of a file")
      }
      var change: Change = Change(kind: kind, path: try decoder.text(), number: try decoder.count())
      change.bytes = Array(try decoder.run(try decoder.count()))
      apply(change)
    }
  }
}
