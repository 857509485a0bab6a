import WeirHost
import WeirTables

/// The first and the last bytes of a text file that rows are appended to. They show its encoding, and whether its last
/// line is complete.
struct TextEnds {
  private let path: String
  private let head: [UInt8]
  private let tail: [UInt8]

  /// The length of each end. A loop of small appends reads both ends each time.
  private static let endBytes = 16 << 10

  /// - Parameter isCompressed: whether the name of the file promises gzip.
  /// - Throws: `.io` for a file to which no UTF-8 can be appended: UTF-16, damaged gzip, or gzip against its name.
  init(_ file: any OpenFile, path: String, isCompressed: Bool) throws {
    self.path = path
    let size = try file.size()
    var first = try TextEnds.read(file, 0..<min(size, TextEnds.endBytes))
    // A wide table has a long header.
    if !first.contains(10) { first = try TextEnds.read(file, 0..<min(size, 64 * TextEnds.endBytes)) }
    guard first.withUnsafeBufferPointer(GzipStream.isCompressed) == isCompressed else {
      let reason = isCompressed ? "it is no gzip file" : "it is a gzip file, but its name does not end in .gz"
      throw KernelError(.io, "cannot append to '\(path)': \(reason)")
    }
    if isCompressed {
      head = try TextEnds.decompressedHead(first, path: path)
      tail = try TextEnds.decompressedTail(file, size: size, path: path)
    } else {
      head = first
      tail = try TextEnds.read(file, max(0, size - TextEnds.endBytes)..<size)
    }
    if let name = DecodedText.wideEncoding(of: head) { throw encodingError(name) }
  }

  /// The cells of the first record below any titles; none if it is longer than the head.
  func firstRecord(_ format: TextFormat) -> [String] {
    guard let end = head.count < Self.endBytes ? head.count : head.lastIndex(of: 10) else { return [] }
    let start: Int = head.starts(with: DecodedText.byteOrderMark) ? DecodedText.byteOrderMark.count : 0
    let copy = head[start..<end].withUnsafeBufferPointer(TextPieces.padded)
    defer { copy.deallocate() }
    guard let base = copy.baseAddress, case let count = copy.count - TextPieces.marginBytes,
      head[start..<end].contains(where: { $0 > 32 })
    else { return [] }
    let opening = TextOpening(UnsafeBufferPointer(start: base, count: count), format)
    let scanner = FieldScanner(opening.format, limit: base + count)
    return scanner.record(at: base + opening.skippedBytes)?.fields.map(\.text) ?? []
  }

  var lacksLineEnd: Bool { tail.last ?? 10 != 10 && tail != DecodedText.byteOrderMark }

  /// Accepts ASCII, which all code pages share, and bytes that a script has converted to a code page itself.
  /// - Throws: `.io` for other UTF-8, when the file is not UTF-8.
  func requireSameEncoding(_ chunk: UnsafeRawBufferPointer) throws {
    guard chunk.contains(where: { $0 >= 0x80 }), !head.starts(with: DecodedText.byteOrderMark) else { return }
    // Each end is cut at an ASCII character, so that no character is cut.
    let headEnd = head.count < TextEnds.endBytes ? head.count : head.lastIndex { $0 < 0x80 } ?? 0
    let sample = Array(head[..<headEnd]) + tail.drop { $0 >= 0x80 }
    guard String(validating: sample, as: UTF8.self) == nil, String(validating: chunk, as: UTF8.self) != nil else {
      return
    }
    throw encodingError("in another encoding")
  }

  private func encodingError(_ encoding: String) -> KernelError {
    KernelError(
      .io, "cannot append UTF-8 to '\(path)', which is \(encoding)",
      hint: "convert the file first: `saveText(loadText(path, encoding=NAME), path)`")
  }

  private static func read(_ file: any OpenFile, _ range: Range<Int>) throws -> [UInt8] {
    try BufferPool.checkRoom(bytes: range.count)
    var bytes = [UInt8](repeating: 0, count: range.count)
    let count = try bytes.withUnsafeMutableBytes { try file.read(into: $0, at: range.lowerBound) }
    bytes.removeLast(range.count - count)
    return bytes
  }

  // MARK: gzip

  private static func decompressedHead(_ first: [UInt8], path: String) throws -> [UInt8] {
    var head: [UInt8] = []
    let gzip = try GzipStream(compressing: false)
    do {
      try first.withUnsafeBytes { try gzip.decompress($0, path: path) { head += $0.prefix(endBytes - head.count) } }
    } catch let error as KernelError where error.kind == .io {
      // These bytes may end within a member. A damaged end of the file is reported with the tail.
    }
    return head
  }

  /// The last bytes of the last member that has any. Members are searched from the end, so that an append does not
  /// decompress all earlier ones.
  private static func decompressedTail(_ file: any OpenFile, size: Int, path: String) throws -> [UInt8] {
    var searched = 0
    while true {
      let length = min(size, max(endBytes, searched * 4))
      let bytes = try read(file, size - length..<size)
      for start in (0..<length - searched).reversed() where bytes[start] == 0x1F {
        let isWhole = length == size && start == 0
        do {
          guard let tail = try tail(ofMembers: bytes[start...], path: path), isWhole || !tail.isEmpty else { continue }
          return tail
        } catch let error as KernelError where error.kind == .io && !isWhole {
          // Compressed bytes can look like the beginning of a member.
        }
      }
      guard length < size else { throw DecodedText.shorterError(path) }
      searched = length
    }
  }

  /// - Returns: nil for bytes that do not begin as gzip.
  private static func tail(ofMembers bytes: ArraySlice<UInt8>, path: String) throws -> [UInt8]? {
    guard bytes.withUnsafeBufferPointer(GzipStream.isCompressed) else { return nil }
    var tail: [UInt8] = []
    try bytes.withUnsafeBytes { bytes in
      try GzipStream(compressing: false).decompress(bytes, path: path) { chunk in
        try Interruption.check()
        tail += chunk.suffix(endBytes)
        tail.removeFirst(max(0, tail.count - endBytes))
      }
    }
    return tail
  }
}
