import WeirHost
import WeirSyntax
import WeirTables

extension SessionContext {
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
