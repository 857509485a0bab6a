import WeirLog
import WeirTables

/// A `.dom` file: the text of a module as `saveModule` writes it.
///
/// A mark, the checksum of all behind it, the length of the text, and the text as an LZ4 block; where that would be no
/// shorter, the length is 0 and the text is plain.
package enum PackedModule {
  private static let mark: FormatMark = "WVDM"

  package static func encode(_ text: [UInt8]) -> [UInt8] {
    let block = text.withUnsafeBytes { LZ4Block.compress($0) }
    var content = ByteEncoder()
    content.add(UInt64(block == nil ? 0 : text.count))
    content.add(block ?? text)
    var file = ByteEncoder()
    file.add(mark.bytes)
    file.add(content.bytes.withUnsafeBytes { Checksum.of($0) })
    file.add(content.bytes)
    return file.bytes
  }

  /// - Throws: `.io` for bytes that `encode` did not make.
  package static func decode(_ file: [UInt8], in path: String) throws -> [UInt8] {
    try file.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: FilePlace(path))
      guard try mark.matches(try decoder.run(mark.bytes.count), in: path) else {
        throw FilePlace(path).damaged("there is no module that `saveModule` wrote")
      }
      let sum = try decoder.number(UInt32.self)
      let place = decoder.next
      let content = try decoder.rest()
      guard Checksum.of(content) == sum else { throw place.damaged("the checksum is wrong") }
      var parts = ByteDecoder(content, at: place)
      let count = try parts.count()
      let start = parts.next
      let text = try parts.rest()
      return count == 0 ? Array(text) : try LZ4Block.decompress(text, count: count, at: start)
    }
  }
}
