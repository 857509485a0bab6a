import WeirHost
import WeirTables

/// Reads the documents of data files: lines `key=value` that end with 0x1F LF, and 0x1E LF after each document.
struct SearchDataFile {
  private let message: SearchMessage
  private(set) var documentCount = 0
  /// Documents without a key, or with a number that does not parse.
  private(set) var badCount = 0
  private var firstBad: String?
  private var unknownFields: Set<String> = []

  private static let documentBytesMax = 64 << 20
  private static let unknownFieldsMax = 20
  private static let commands: [(name: [UInt8], command: SearchMessage.Command)] = [
    (Array("add".utf8), .add), (Array("update_field".utf8), .update), (Array("delete".utf8), .delete),
  ]

  init(_ schema: SearchSchema) { message = SearchMessage(schema) }

  var warnings: [String] {
    unknownFields.sorted().map { "the field \($0.cited) is not in the schema and is ignored" }
      + (firstBad.map { ["\(badCount) of \(badCount + documentCount) documents are left out; the first: \($0)"] } ?? [])
  }

  /// Calls `body` with each good document of a file.
  /// - Throws: with the path and the byte, for a file that is cut or not of this format.
  mutating func read(_ file: MappedFile, path: String, _ body: (SearchMessage) throws -> Void) throws {
    let text = try DecodedText(file, path: path)
    defer { withExtendedLifetime(text) {} }
    try ForeignBytes.withText(of: text.bytes) { bytes in
      var offset = 0
      while true {
        while offset < bytes.count, bytes[offset] == 10 || bytes[offset] == 13 { offset += 1 }
        guard offset < bytes.count else { return }
        let start = offset
        if let fault = readDocument(bytes, &offset) {
          throw SearchFailure("'\(path)', byte \(offset + text.start): \(fault)")
        }
        if let fault = message.fault() {
          badCount += 1
          firstBad = firstBad ?? "'\(path)', byte \(start + text.start): \(fault)"
        } else {
          documentCount += 1
          try body(message)
        }
      }
    }
    if file.hasLostBytes { throw DecodedText.shorterError(path) }
  }

  /// Reads one document into `message`.
  /// - Returns: a fault of the format; then `offset` is its location.
  private mutating func readDocument(_ bytes: TextBytes, _ offset: inout Int) -> String? {
    let start = offset
    var command: SearchMessage.Command?
    message.reset()
    while true {
      let (end, next) = Self.mark(in: bytes, from: offset)
      guard end < bytes.count, end - start <= Self.documentBytesMax else {
        offset = start
        return end < bytes.count ? "the document is larger than 64 MiB" : "the document has no end mark (0x1E)"
      }
      if bytes[end] == 0x1E {
        guard end == offset else { return "the line has no end mark (0x1F)" }
        offset = command == nil ? start : next
        guard let command else { return "the document has no `CMD`" }
        message.command = command
        return nil
      }
      guard let equal = bytes[offset..<end].firstIndex(of: UInt8(ascii: "=")) else { return "the line has no `=`" }
      let (name, value) = (bytes.part(offset, equal), bytes.part(equal + 1, end))
      if name.count == 3, name.elementsEqual("CMD".utf8) {
        guard command == nil else { return "a second `CMD`: the document before it has no end mark (0x1E)" }
        command = Self.commands.first { $0.name.count == value.count && value.has($0.name, at: 0) }?.command
        if command == nil { return "unknown CMD \(String(decoding: value, as: UTF8.self).cited)" }
      } else if !message.set(name, to: value), unknownFields.count < Self.unknownFieldsMax {
        unknownFields.insert(String(decoding: name, as: UTF8.self))
      }
      offset = next
    }
  }

  /// The next 0x1F or 0x1E before a line end or the end of the file, and the offset after it.
  private static func mark(in bytes: TextBytes, from start: Int) -> (index: Int, next: Int) {
    for index in start..<bytes.count where bytes[index] | 1 == 0x1F {
      let next = index + 1 < bytes.count && bytes[index + 1] == 13 ? index + 2 : index + 1
      if next == bytes.count { return (index, next) }
      if bytes[next] == 10 { return (index, next + 1) }
    }
    return (bytes.count, bytes.count)
  }
}
