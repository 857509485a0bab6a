import WeirAnalytics
import WeirSyntax

extension LanguageServer {
  // MARK: Formatting

  /// One edit for each line that `weir fmt` would change; null for a text that cannot be formatted.
  /// - Parameter range: limits the edits to its lines.
  func formatting(of document: EditorDocument, in range: JSONValue?) throws(EditorRequestError) -> JSONValue {
    let text = document.text
    guard text.bytes.count <= EditorWorkspace.fileBytesMax else { return .null }
    let selection = range == nil ? nil : try text.offsets(of: range)
    let lines = text.lines
    let joined = Array(lines.map { text.bytes[$0] }.joined(separator: [10]))
    let formatted: [UInt8]
    do {
      formatted = Array(try ScriptFormatter.format(SourceText(name: document.path, bytes: joined), indent: indent).utf8)
    } catch {
      // Editors format on saving, and the diagnostics show a syntax error already.
      if case .changesMeaning = error { log("\(document.path) is not formatted, because its meaning would change") }
      return .null
    }
    let edits = zip(lines, formatted.split(separator: 10, omittingEmptySubsequences: false)).compactMap {
      line, new -> JSONValue? in
      let old = text.bytes[line]
      let isSelected = selection.map { $0.isEmpty ? line.touches($0.lowerBound) : $0.overlaps(line) } ?? true
      guard isSelected, old != new else { return nil }
      // A short edit leaves the cursor where it is. Its ends lie between characters.
      var head = zip(old, new).prefix { $0 == $1 }.count
      while head > 0, head < old.count, old[old.startIndex + head] & 0xC0 == 0x80 { head -= 1 }
      var tail = zip(old.dropFirst(head).reversed(), new.dropFirst(head).reversed()).prefix { $0 == $1 }.count
      while tail > 0, old[old.endIndex - tail] & 0xC0 == 0x80 { tail -= 1 }
      let inserted = String(decoding: new.dropFirst(head).dropLast(tail), as: UTF8.self)
      return ["range": text.range(of: line.lowerBound + head..<line.upperBound - tail), "newText": .string(inserted)]
    }
    return .array(edits)
  }

  // MARK: Quick fixes

  /// The fixes of the hints in a range: the name that was meant, or the removal of unreachable code.
  func quickFixes(of document: EditorDocument, in range: JSONValue?) throws(EditorRequestError) -> JSONValue {
    let (text, selection) = (document.text, try document.text.offsets(of: range))
    _ = workspace.partialAnalysis(of: document)
    let fixes = (document.revision?.hints ?? []).compactMap { hint -> JSONValue? in
      var replaced = hint.span.range
      guard replaced.lowerBound <= selection.upperBound, selection.lowerBound <= replaced.upperBound,
        hint.suggestion != nil || hint.rule == .unreachableCode
      else { return nil }
      if hint.suggestion == nil { replaced = wholeLines(of: replaced, in: text) ?? replaced }
      let edit: JSONValue = ["range": text.range(of: replaced), "newText": .string(hint.suggestion ?? "")]
      return [
        "title": .string(hint.suggestion.map { "Change to `\($0)`" } ?? "Remove the unreachable code"),
        "kind": "quickfix", "diagnostics": [diagnostic(of: hint, in: document)],
        "edit": ["changes": .fields(present: [(document.uri, JSONValue.array([edit]))])],
      ]
    }
    return .array(fixes)
  }

  /// The lines of a range with their line ends; nil if they have other code or a comment.
  private func wholeLines(of range: Range<Int>, in text: EditorText) -> Range<Int>? {
    let lines = text.lines
    guard let first = lines.last(where: { $0.lowerBound <= range.lowerBound }),
      let next = lines.first(where: { $0.lowerBound > range.upperBound })
    else { return nil }
    let around = text.bytes[first.lowerBound..<range.lowerBound] + text.bytes[range.upperBound..<next.lowerBound]
    return around.allSatisfy { $0 <= 32 || $0 == UInt8(ascii: ";") } ? first.lowerBound..<next.lowerBound : nil
  }
}
