import WeirHost

/// The ASCII word that identifies a format on disk. Its last character is the version.
///
/// A new version keeps the other characters and ends with the next digit: `weirdb01` is followed by `weirdb02`, and a
/// mark without a number, such as `weirstrm`, by `weirstr2`. A reader of several versions looks for the older marks
/// first, and asks the newest one to refuse the rest.
package struct FormatMark: Sendable, ExpressibleByStringLiteral {
  package let bytes: [UInt8]

  package init(stringLiteral text: String) { bytes = Array(text.utf8) }

  /// Whether `found` begins with this mark.
  /// - Throws: `.io` when it begins with a later version of the mark.
  @discardableResult
  package func matches(_ found: some Collection<UInt8>, in path: String) throws -> Bool {
    let word = Array(found.prefix(bytes.count))
    guard word.count == bytes.count, word.dropLast() == bytes.dropLast(), let version = word.last, let own = bytes.last
    else { return false }
    if version == own { return true }
    let isDigit = { (byte: UInt8) in (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) }
    let isLetter = (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(version | 0x20)
    guard isLetter || isDigit(version) && version > (isDigit(own) ? own : UInt8(ascii: "1")) else { return false }
    let (theirs, ours) = (String(decoding: word, as: UTF8.self), String(decoding: bytes, as: UTF8.self))
    throw FilePlace(path).newer("the format `\(theirs)`, and this version reads `\(ours)`")
  }
}

extension FilePlace {
  /// The error for a file of a later version: it has a newer mark, or its checksum is right and a code in it unknown.
  /// - Parameter content: completes the sentence "it has …".
  package func newer(_ content: String) -> KernelError {
    KernelError(.io, "the file '\(path)' was written by a newer Weir: it has \(content); upgrade Weir to read it")
  }
}
