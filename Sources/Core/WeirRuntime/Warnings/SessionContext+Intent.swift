import WeirHost
import WeirSyntax
import WeirTables

// The text around a finding may show that its result is meant. These checks run only just before a warning.
extension SessionContext {
  /// The bytes that are searched on each side of a finding.
  private static let nearBytes: Int = 2048

  /// Whether the script also takes the remainder of a division, or multiplies its quotient by the divisor.
  func meansWholeQuotient(at span: SourceSpan) -> Bool {
    let division: [UInt8] = text(of: span).utf8.filter { $0 > 32 }
    guard let sign = division.lastIndex(of: UInt8(ascii: "/")) else { return false }
    let left: String = String(decoding: division[..<sign], as: UTF8.self)
    let right: String = String(decoding: division[(sign + 1)...], as: UTF8.self)
    let forms: [String] = [
      "\(left)%\(right)", "mod(\(left),\(right))", "\(left)/\(right)*\(right)", "(\(left)/\(right))*\(right)",
    ]
    return forms.contains { isWritten($0, near: span) }
  }

  /// Whether a loss is that of the digits of `now()`, which no script can choose.
  func cutsClockReading(_ loss: Loss, at span: SourceSpan) -> Bool {
    guard loss.kind == .lostTime, var example = loss.example, isWritten("now(", near: span),
      let time = example.withUTF8({ TemporalParser.parse($0, as: .timestamp) })
    else { return false }
    return (-1...60_000).contains(localTime / 1_000_000 - time)
  }

  /// Whether some tokens stand near a location, with any blanks between them.
  private func isWritten(_ tokens: String, near span: SourceSpan) -> Bool {
    guard let bytes = sources[span]?.bytes, let first = tokens.utf8.first else { return false }
    let near: Range<Int> = (Int(span.start) - Self.nearBytes..<Int(span.end) + Self.nearBytes)
    return near.clamped(to: bytes.indices).contains { start in
      guard bytes[start] == first, start == 0 || !Self.joins(bytes[start - 1], first) else { return false }
      var next: Int = start
      for byte in tokens.utf8 {
        while next < bytes.count, bytes[next] <= 32 { next += 1 }
        guard next < bytes.count, bytes[next] == byte else { return false }
        next += 1
      }
      return next == bytes.count || !Self.joins(bytes[next - 1], bytes[next])
    }
  }

  /// Whether two adjacent bytes belong to one word.
  private static func joins(_ first: UInt8, _ second: UInt8) -> Bool { isOfWord(first) && isOfWord(second) }

  private static func isOfWord(_ byte: UInt8) -> Bool {
    byte &- 48 <= 9 || (byte | 32) &- 97 <= 25 || byte == UInt8(ascii: "_") || byte >= 128
  }

  /// Warns of a table from `create table` that the data directory does not keep. Scripts also make such tables for
  /// intermediate results, so a table is quiet if the script goes on to use it.
  /// - Throws: `.value` for a table that looks like a time series, whose author may expect it to be stored.
  func warnOfTemporaryTable(_ name: String, startsWithTime: Bool, at span: SourceSpan) throws {
    guard !site.settings.isInMemory, !site.settings.isHomeTemporary, !hasTemporaryHome, !site.settings.isReadOnly,
      !host.isSimulated, let source = sources[span]
    else { return }
    let hint: String =
      "to store it, first run `create database d` and `use d`, or create a dfs:// table; "
      + "else write `create local temporary table`"
    guard !startsWithTime else {
      let text: String = "no database is in use, so the table `\(name)` would not be stored"
      throw ScriptError(KernelError(refusing: .temporaryTable, text, spelling: hint), at: span)
    }
    guard !givenWarnings.has(.init(warning: .temporaryTable, span: span)) else { return }
    guard source.isSQLFile || !Self.uses(name, in: source.bytes.dropFirst(Int(span.end))) else {
      return expect([.temporaryTable], at: span)
    }
    try warn(.temporaryTable, at: span, "the table `\(name)` is in memory, and ends with the session", hint: hint)
  }

  /// Whether a text names a table other than as the target of an `insert`.
  private static func uses(_ name: String, in text: ArraySlice<UInt8>) -> Bool {
    var rest: ArraySlice<UInt8> = text
    var isTarget: Bool = false
    while let start = rest.firstIndex(where: isOfWord) {
      let word: ArraySlice<UInt8> = rest[start...].prefix(while: isOfWord)
      if !isTarget, word.elementsEqual(name.utf8) { return true }
      isTarget = word.elementsEqual("into".utf8) { $0 | 32 == $1 }
      rest = rest[word.endIndex...]
    }
    return false
  }
}
