/// What a long string remembers, so that a loop over its bytes or characters does not read all of it in each turn. It
/// is one word, because threads share strings.
private struct TextSurvey {
  enum Kind: UInt64 { case ascii = 1, unicode, withForeignBytes }

  let kind: Kind
  /// The character that was looked up last, and its offset in bytes.
  var character: Int = 0
  var offset: Int = 0

  /// A shorter string is read again.
  static let bytesMin: Int = 64
  static let offsetMax: Int = 1 << 31 - 1

  init(_ bytes: TextBytes) {
    kind = bytes.isASCII ? .ascii : ForeignBytes.firstEscape(bytes, from: 0) == nil ? .unicode : .withForeignBytes
  }

  init?(bits: UInt64) {
    guard let kind = Kind(rawValue: bits & 3) else { return nil }
    self.kind = kind
    character = Int(truncatingIfNeeded: bits >> 2) & Self.offsetMax
    offset = Int(truncatingIfNeeded: bits >> 33)
  }

  var bits: UInt64 {
    offset > Self.offsetMax ? kind.rawValue : kind.rawValue | UInt64(character) << 2 | UInt64(offset) << 33
  }

  /// Moves to a character, or to the end of a text that has fewer.
  mutating func move(to wanted: Int, in bytes: TextBytes) {
    if wanted < character - wanted { (character, offset) = (0, 0) }
    while character < wanted, offset < bytes.count {
      repeat { offset += 1 } while offset < bytes.count && bytes[offset] & 0xC0 == 0x80
      character += 1
    }
    while character > wanted {
      repeat { offset -= 1 } while bytes[offset] & 0xC0 == 0x80
      character -= 1
    }
  }
}

extension StringObject {
  private func survey(of bytes: TextBytes) -> TextSurvey {
    guard bytes.count >= TextSurvey.bytesMin else { return TextSurvey(bytes) }
    if let known = TextSurvey(bits: survey.load(ordering: .relaxed)) { return known }
    let found: TextSurvey = TextSurvey(bytes)
    survey.store(found.bits, ordering: .relaxed)
    return found
  }

  /// Calls `body` with the original bytes; see `ForeignBytes`.
  @inline(never)
  package func withBytes(_ body: (TextBytes) throws -> Void) rethrows {
    var text: String = value
    try text.withUTF8 { bytes in
      survey(of: bytes).kind == .withForeignBytes ? try ForeignBytes.withBytes(of: bytes, body) : try body(bytes)
    }
  }

  /// At most `count` Unicode characters. The time follows the distance from the part that was asked for last.
  /// - Precondition: `start` and `count` are not negative.
  package func characters(from start: Int, count: Int) -> String {
    var text: String = value
    return text.withUTF8 { bytes in
      let first: Int = min(start, bytes.count)
      let end: Int = first + min(count, bytes.count - first)
      var place: TextSurvey = survey(of: bytes)
      guard place.kind != .ascii else { return String(decoding: bytes.bytes(first..<end), as: UTF8.self) }
      place.move(to: first, in: bytes)
      if bytes.count >= TextSurvey.bytesMin { survey.store(place.bits, ordering: .relaxed) }
      let offset: Int = place.offset
      place.move(to: end, in: bytes)
      return String(decoding: bytes.bytes(offset..<place.offset), as: UTF8.self)
    }
  }
}
