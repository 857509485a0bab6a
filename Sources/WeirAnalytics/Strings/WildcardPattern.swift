import WeirTables

/// A pattern of the operator `like`: `%` matches any text, `?` one character, and others match themselves.
package struct WildcardPattern: Sendable {
  /// The parts between the wildcards. The first one has to match at the start, the last one at the end.
  private let parts: [[UInt8]]
  private let ignoresCase: Bool
  /// The whole pattern when it has a `?`: characters have one to four bytes, so the parts have no fixed length.
  private let singles: [UInt8]?
  private let single: UInt8

  /// - Parameter single: the wildcard for one character; `_` in standard SQL.
  package init(_ pattern: String, ignoresCase: Bool, single: UInt8 = UInt8(ascii: "?")) {
    (self.ignoresCase, self.single) = (ignoresCase, single)
    let bytes = ignoresCase ? pattern.utf8.map(WildcardPattern.lowered) : Array(pattern.utf8)
    singles = bytes.contains(single) ? bytes : nil
    parts = bytes.split(separator: UInt8(ascii: "%"), omittingEmptySubsequences: false).map(Array.init)
  }

  package func matches(_ text: TextBytes) -> Bool {
    if let singles { return matches(singles, text) }
    guard let first = parts.first, let last = parts.last, isPart(first, text, at: 0) else { return false }
    if parts.count == 1 { return text.count == first.count }
    var position = first.count
    for part in parts.dropFirst().dropLast() {
      guard let found = find(part, text, from: position) else { return false }
      position = found + part.count
    }
    return text.count - last.count >= position && isPart(last, text, at: text.count - last.count)
  }

  /// Goes on behind the last `%`, a character later each time, until the rest matches.
  private func matches(_ pattern: [UInt8], _ text: TextBytes) -> Bool {
    var (place, position) = (0, 0)
    var retry: (place: Int, position: Int)?
    while position < text.count {
      if place < pattern.count, pattern[place] == UInt8(ascii: "%") {
        place += 1
        retry = (place, position)
      } else if place < pattern.count, pattern[place] == single {
        place += 1
        position = WildcardPattern.next(text, position)
      } else if place < pattern.count, isPart([pattern[place]], text, at: position) {
        place += 1
        position += 1
      } else if let last = retry {
        position = WildcardPattern.next(text, last.position)
        place = last.place
        retry = (place, position)
      } else {
        return false
      }
    }
    return pattern[place...].allSatisfy { $0 == UInt8(ascii: "%") }
  }

  /// Where the character behind the one at `position` begins.
  private static func next(_ text: TextBytes, _ position: Int) -> Int {
    var next = position + 1
    while next < text.count, text[next] & 0xC0 == 0x80 { next += 1 }
    return next
  }

  private func find(_ part: [UInt8], _ text: TextBytes, from start: Int) -> Int? {
    var position = start
    while position + part.count <= text.count {
      if isPart(part, text, at: position) { return position }
      position += 1
    }
    return nil
  }

  private func isPart(_ part: [UInt8], _ text: TextBytes, at position: Int) -> Bool {
    guard position + part.count <= text.count else { return false }
    for index in part.indices {
      let byte = text[position + index]
      guard (ignoresCase ? WildcardPattern.lowered(byte) : byte) == part[index] else { return false }
    }
    return true
  }

  private static func lowered(_ byte: UInt8) -> UInt8 { byte &- 65 < 26 ? byte | 32 : byte }
}
