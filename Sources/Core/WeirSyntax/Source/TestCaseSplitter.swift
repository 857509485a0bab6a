/// Finds the unit tests of a text: each goes from a line that begins with `@testing` to the next one.
///
/// It looks at lines, not at the syntax: an open bracket or quote of one case does not take in the next ones.
package struct TestCaseSplitter {
  private let bytes: [UInt8]
  private var position = 0
  /// Whether a `/*` was found that is never closed.
  private var hasOpenComment = false

  private init(_ text: String) { bytes = Array(text.utf8) }

  /// The text before the first case, which may be empty, and the cases, each with the number of lines before it.
  package static func parts(of text: String) -> [(linesBefore: Int, text: String)] {
    var splitter = TestCaseSplitter(text)
    var parts: [(linesBefore: Int, text: String)] = []
    var (start, linesBefore) = (0, 0)
    func end(at place: Int) {
      let part = splitter.bytes[start..<place]
      parts.append((linesBefore, String(decoding: part, as: UTF8.self)))
      linesBefore += part.count { $0 == UInt8(ascii: "\n") }
      start = place
    }
    while splitter.position < splitter.bytes.count {
      if splitter.isAtCase { end(at: splitter.position) }
      splitter.skipLine()
    }
    end(at: splitter.bytes.count)
    return parts
  }

  private var isAtCase: Bool {
    let mark = "@testing".utf8
    let line = bytes[position...].drop { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }
    guard line.starts(with: mark) else { return false }
    return line.dropFirst(mark.count).first { $0 != UInt8(ascii: " ") } == UInt8(ascii: ":")
  }

  /// Goes to the next line, and on behind the block comments that begin on this one.
  private mutating func skipLine() {
    var quote: UInt8?
    while position < bytes.count, bytes[position] != UInt8(ascii: "\n") {
      let byte = bytes[position]
      if let opening = quote {
        if byte == opening { quote = nil }
        if byte == UInt8(ascii: "\\"), isNext("\\\"") || isNext("\\'") || isNext("\\\\") { position += 1 }
      } else if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "'") {
        quote = byte
      } else if isNext("//") {
        position = bytes[position...].firstIndex(of: UInt8(ascii: "\n")) ?? bytes.count
        continue
      } else if isNext("/*"), skipComment() {
        continue
      }
      position += 1
    }
    position = min(position + 1, bytes.count)
  }

  private func isNext(_ sign: StaticString) -> Bool {
    position + 1 < bytes.count && bytes[position] == sign.utf8Start[0] && bytes[position + 1] == sign.utf8Start[1]
  }

  /// - Returns: false when the comment that begins here is never closed.
  private mutating func skipComment() -> Bool {
    let start = position
    position += 2
    while !hasOpenComment, position < bytes.count {
      if isNext("*/") {
        position += 2
        return true
      }
      position += 1
    }
    (position, hasOpenComment) = (start, true)
    return false
  }
}
