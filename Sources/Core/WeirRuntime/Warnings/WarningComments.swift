import WeirSyntax
import WeirTables

/// The comments of a text that silence warnings.
///
///     // weir: ignore-file integer-division
///     // weir: ignore lost-fraction, lost-value
///     update t set n = n * 0.5
///     x = int(s)  // weir: ignore cut-string
struct WarningComments {
  private var entries: [(names: [Substring], bytes: Range<Int>)] = []

  init(_ source: SourceText) {
    let bytes: [UInt8] = source.bytes
    let mark: [UInt8] = Array("weir: ignore".utf8)
    func lineEnd(_ offset: Int) -> Int { bytes[min(offset, bytes.count)...].firstIndex(of: 10) ?? bytes.count }
    var end: Int = 0
    for offset in bytes.indices where bytes[offset] == mark[0] && offset >= end && bytes[offset...].starts(with: mark) {
      let start: Int = source.startOfLine(at: UInt32(offset))
      end = lineEnd(offset)
      let before: [UInt8] = bytes[start..<offset].filter { $0 > 32 }
      guard ["//", "/*", "--"].contains(String(decoding: before.suffix(2), as: UTF8.self)) else { continue }
      let words: [Substring] = String(decoding: bytes[(offset + mark.count)..<end], as: UTF8.self)
        .split { !$0.isLetter && $0 != "-" }
      let isForFile: Bool = words.first == "-file"
      let names: [Substring] = Array(words.dropFirst(isForFile ? 1 : 0).prefix(while: Self.isName))
      entries.append((names, isForFile ? bytes.indices : start..<(before.count == 2 ? lineEnd(end + 1) : end)))
    }
  }

  /// An unknown word with a hyphen counts as a name. Any other word begins an explanation.
  private static func isName(_ word: Substring) -> Bool {
    Warning(rawValue: String(word)) != nil || word.first != "-" && word.contains("-")
  }

  func silences(_ warning: Warning, at span: SourceSpan) -> Bool {
    entries.contains { $0.bytes.overlaps(span.range) && $0.names.contains(warning.rawValue[...]) }
  }
}
