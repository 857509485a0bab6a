import CLibrary

/// Converts between strings and the names of the system, which are bytes that need not be UTF-8.
///
/// A byte that is not UTF-8 becomes a private-use character from U+10FE80 to U+10FEFF, as `ForeignBytes` has it in the
/// strings of scripts.
enum SystemName {
  private static let escapes: ClosedRange<UInt32> = 0x10FE80...0x10FEFF

  /// - Parameter name: ends with a zero.
  static func text(_ name: UnsafePointer<CChar>) -> String {
    var rest = UnsafeRawBufferPointer(start: name, count: strlen(name))[...]
    // Only characters that begin with F4 can be mistaken for an escape.
    if !rest.contains(0xF4), let text = String(validatingCString: name) { return text }
    var text = ""
    while let first = rest.first {
      let character = (1...4).lazy.compactMap { [rest] in String(validating: rest.prefix($0), as: UTF8.self) }.first
      if let scalar = character?.unicodeScalars.first, !escapes.contains(scalar.value) {
        text.unicodeScalars.append(scalar)
        rest = rest.dropFirst(UTF8.width(scalar))
      } else {
        text += String(decoding: [0xF4, 0x8F, 0xBA | first >> 6 & 1, 0x80 | first & 0x3F], as: UTF8.self)
        rest = rest.dropFirst()
      }
    }
    return text
  }

  /// The original bytes of a name, and a zero after them.
  static func bytes(_ text: String) -> [CChar] {
    guard text.utf8.contains(0xF4) else { return Array(text.utf8CString) }
    let bytes = text.unicodeScalars.flatMap { scalar in
      escapes.contains(scalar.value) ? [UInt8(truncatingIfNeeded: scalar.value)] : Array(scalar.utf8)
    }
    return bytes.map { CChar(truncatingIfNeeded: $0) } + [0]
  }
}
