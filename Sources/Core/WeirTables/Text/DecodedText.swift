import WeirHost

/// The text of a user's file as UTF-8. Scripts, modules, tests, settings, JSON and CSV are all decoded here.
///
/// The steps are: gzip, the byte order mark or else the given encoding, line ends. A file that needs none of them stays
/// mapped.
package struct DecodedText: Sendable {
  /// UTF-8, but for invalid bytes, which stay unchanged. Lines end with LF or CR LF.
  package private(set) var file: MappedFile
  /// The offset of the text in `file`, after a byte order mark.
  package private(set) var start = 0
  /// The encoding in which the file was read.
  package private(set) var encoding: String = "UTF-8"

  package static let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]
  /// The number of bytes from which the line ends are guessed.
  private static let probeBytes = 64 << 10

  package var bytes: TextBytes { TextBytes(rebasing: file.bytes.bindMemory(to: UInt8.self)[start...]) }

  /// - Parameters:
  ///   - path: for errors.
  ///   - encoding: a name that `iconv` knows; nil for UTF-8. A byte order mark takes precedence.
  /// - Throws: `.io` for damaged gzip or UTF-16, and for an encoding that the system has no table for.
  package init(_ original: MappedFile, path: String, encoding: String? = nil) throws {
    original.watch()
    file = original
    if GzipStream.isCompressed(bytes) { replace(with: try decompressed(path)) }
    if let unit = CodeUnit(of: bytes) {
      replace(with: try unit.utf8(of: bytes, path: path))
    } else if let encoding, !["UTF-8", "UTF8"].contains(encoding.uppercased()),
      !bytes.starts(with: DecodedText.byteOrderMark)
    {
      guard let converter = CharacterConverter(from: encoding, to: "UTF-8") else {
        throw KernelError(.io, "cannot read '\(path)' as \(encoding), which `iconv -l` does not list")
      }
      try BufferPool.checkRoom(bytes: 3 * bytes.count)
      var utf8: [UInt8] = []
      DecodedText.appendUTF8(of: bytes, converter, to: &utf8)
      replace(with: utf8)
      self.encoding = encoding
    }
    if bytes.starts(with: DecodedText.byteOrderMark) { start = DecodedText.byteOrderMark.count }
    let probe = bytes.prefix(DecodedText.probeBytes)
    let endsWithReturns = DecodedText.endsLinesWithReturns(probe)
    // A Windows file that was converted twice ends its lines with CR CR LF.
    if endsWithReturns || probe.prefix(while: { $0 != 10 }).suffix(2).elementsEqual([13, 13]) {
      replace(with: DecodedText.withLineFeeds(bytes, convertsReturns: endsWithReturns))
    }
    // A copy has zeros for the bytes that were lost.
    if original.hasLostBytes { throw DecodedText.shorterError(path) }
  }

  /// The text of a script or of settings, with LF for every kind of line end.
  /// - Throws: as `init`, and `.io` for binary data.
  package static func string(_ bytes: [UInt8], path: String) throws -> String {
    if bytes.starts(with: avro.mark) { throw KernelError(.io, "cannot read '\(path)': \(avro.advice)") }
    let text = try DecodedText(bytes.withUnsafeBytes { MappedFile(copying: $0) }, path: path)
    let utf8 = withExtendedLifetime(text) { withLineFeeds(text.bytes, convertsReturns: true) }
    guard String(validating: utf8, as: UTF8.self) != nil || !utf8.contains(where: { $0 < 9 || $0 == 0x7F }) else {
      throw KernelError(.io, "cannot read '\(path)': it is not UTF-8 text")
    }
    return ForeignBytes.text(utf8)
  }

  /// Converts a text to UTF-8, and keeps the bytes that `converter` rejects.
  package static func appendUTF8(of bytes: TextBytes, _ converter: CharacterConverter, to result: inout [UInt8]) {
    var position: Int = 0
    while position < bytes.count {
      position += converter.convert(TextBytes(rebasing: bytes[position...]), into: &result)
      if position < bytes.count { result.append(bytes[position]) }
      position += 1
    }
  }

  /// The lines of a string with any line ends, without a byte order mark.
  package static func lines(of text: String) -> [Substring] {
    let body = text.unicodeScalars.first == "\u{FEFF}" ? Substring(text.unicodeScalars.dropFirst()) : text[...]
    return body.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }
  }

  /// Whether a stream that begins with these bytes has to be decoded before it can be split at LF.
  package static func hidesLineFeeds(_ head: [UInt8]) -> Bool {
    head.withUnsafeBufferPointer { GzipStream.isCompressed($0) || CodeUnit(of: $0) != nil }
      || endsLinesWithReturns(head)
  }

  /// `UTF-16` or `UTF-32` for a text that begins with its byte order mark; nil for other texts.
  package static func wideEncoding(of head: [UInt8]) -> String? {
    head.withUnsafeBufferPointer { CodeUnit(of: $0) }.map { "UTF-\($0.width * 8)" }
  }

  package static func shorterError(_ path: String) -> KernelError { KernelError(.io, "'\(path)' has become shorter") }

  private mutating func replace(with bytes: [UInt8]) {
    (file, start) = (bytes.withUnsafeBytes { MappedFile(copying: $0) }, 0)
  }

  private func decompressed(_ path: String) throws -> [UInt8] {
    var result: [UInt8] = []
    try GzipStream(compressing: false).decompress(file.bytes, path: path) { chunk in
      try Interruption.check()
      if result.count + chunk.count > result.capacity { try BufferPool.checkRoom(bytes: 2 * result.capacity) }
      result += chunk
    }
    try BufferPool.checkRoom(bytes: result.count)
    return result
  }

  /// Whether lines end with CR alone, as on old Macs: the first line does, and no more lines end with LF.
  private static func endsLinesWithReturns(_ bytes: some BidirectionalCollection<UInt8>) -> Bool {
    guard let first = bytes.firstIndex(where: { $0 == 10 || $0 == 13 }), bytes[first] == 13,
      let next = bytes[first...].first(where: { $0 != 13 }), next != 10
    else { return false }
    return zip(bytes, bytes.dropFirst()).count { $0 == 13 && $1 != 10 } >= bytes.count { $0 == 10 }
  }

  /// Removes each CR before an LF.
  /// - Parameter convertsReturns: every other CR becomes an LF.
  private static func withLineFeeds(_ bytes: TextBytes, convertsReturns: Bool) -> [UInt8] {
    guard bytes.contains(13) else { return Array(bytes) }
    var result: [UInt8] = []
    result.reserveCapacity(bytes.count)
    var returns = 0
    for byte in bytes {
      if byte == 10 { result.removeLast(returns) }
      returns = byte == 13 ? returns + 1 : 0
      result.append(byte == 13 && convertsReturns ? 10 : byte)
    }
    return result
  }

  /// The code unit of UTF-16, which Excel calls "Unicode Text", or of UTF-32.
  private struct CodeUnit {
    let width: Int
    let isLittleEndian: Bool

    /// Recognises a byte order mark; nil for other bytes.
    init?(of bytes: TextBytes) {
      let head = Array(bytes.prefix(4))
      if head == [0xFF, 0xFE, 0, 0] || head == [0, 0, 0xFE, 0xFF] {
        (width, isLittleEndian) = (4, head[0] != 0)
      } else if head.starts(with: [0xFF, 0xFE]) || head.starts(with: [0xFE, 0xFF]) {
        (width, isLittleEndian) = (2, head[0] == 0xFF)
      } else {
        return nil
      }
    }

    func utf8(of bytes: TextBytes, path: String) throws -> [UInt8] {
      guard bytes.count % width == 0 else {
        throw KernelError(.io, "'\(path)' is UTF-\(width * 8) and ends in the middle of a character")
      }
      func units<Unit: FixedWidthInteger & BitwiseCopyable>() -> [Unit] {
        stride(from: 0, to: bytes.count, by: width).map { offset in
          let unit = UnsafeRawBufferPointer(bytes).loadUnaligned(fromByteOffset: offset, as: Unit.self)
          return isLittleEndian ? Unit(littleEndian: unit) : Unit(bigEndian: unit)
        }
      }
      let text =
        width == 2
        ? String(decoding: units() as [UInt16], as: UTF16.self) : String(decoding: units() as [UInt32], as: UTF32.self)
      return Array(text.utf8)
    }
  }
}

extension Disk {
  /// Reads a script or settings; see `DecodedText.string`.
  package func text(of path: String) throws -> String {
    try DecodedText.string(try onDisk { try contents(of: path) }, path: path)
  }
}

extension DecodedText {
  /// The first bytes of an Avro file, in which taosdump stores tags and rows, and the advice for one.
  package static let avro: (mark: [UInt8], advice: String) = (
    Array("Obj\u{1}".utf8),
    "it is an Avro file, which Weir does not read; for a dump of TDengine, load it into a server with `taosdump -i`, "
      + "and then use `weir copy http://HOST:6041/DB DB --home DIR`"
  )
}
