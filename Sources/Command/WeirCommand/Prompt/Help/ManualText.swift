/// The sections of the manual as plain text. A link becomes its words, and a last line lists the linked addresses.
///
///     ManualText(ManualSection.at("streams#handlers")).lines
package struct ManualText {
  /// One line for each paragraph, item or row of a table. Code is indented by four spaces, and must not be wrapped.
  package private(set) var lines: [(text: String, isCode: Bool)] = []

  package init(_ sections: [ManualSection]) {
    var addresses: [String] = []
    for section in sections {
      for (text, isCode) in Self.paragraphs(of: section) {
        guard !isCode else {
          lines.append(("    " + text, true))
          continue
        }
        let (plain, targets) = Self.withoutMarkup(text[...])
        lines.append((plain, false))
        for address in targets.compactMap({ Self.address(of: $0, on: section.page) }) {
          let isShown: Bool = sections.contains { $0.address == address }
          if !isShown, !addresses.contains(address) { addresses.append(address) }
        }
      }
    }
    while let last = lines.last, last.text.isEmpty || last.text == "---" { lines.removeLast() }
    if !addresses.isEmpty { lines += [("", false), ("See also: " + addresses.joined(separator: ", "), false)] }
  }

  /// Joins the lines of each paragraph, and drops fences, comments and the footer for contributors.
  private static func paragraphs(of section: ManualSection) -> [(text: String, isCode: Bool)] {
    var paragraphs: [(text: String, isCode: Bool)] = []
    var isCode: Bool = false
    var isOpen: Bool = false
    for line in section.lines where !line.hasPrefix("<!--") && !line.hasPrefix("For contributors: ") {
      let words: Substring = line.drop { $0 == " " }
      let isItem: Bool = words.hasPrefix("- ") || words.first?.isNumber == true && words.prefix(4).contains(". ")
      let isProse: Bool = !isCode && !words.isEmpty && !["#", "|", "```"].contains(where: words.hasPrefix)
      if line.hasPrefix("```") {
        isCode.toggle()
      } else if isOpen, isProse, !isItem {
        paragraphs[paragraphs.count - 1].text += " " + words
      } else {
        paragraphs.append((String(line), isCode))
      }
      isOpen = isProse
    }
    return paragraphs
  }

  /// Removes the targets of links and pictures, and the marks of bold text. Code in backquotes stays as it is.
  static func withoutMarkup(_ line: Substring) -> (text: String, targets: [Substring]) {
    var rest: Substring = line
    var text: [Character] = []
    var targets: [Substring] = []
    var brackets: [Int] = []
    while let character = rest.first {
      if character == "`" {
        let quotes: Substring = rest.prefix { $0 == "`" }
        let end: Substring.Index = rest[quotes.endIndex...].firstRange(of: quotes)?.upperBound ?? quotes.endIndex
        text += rest[..<end]
        rest = rest[end...]
      } else if rest.hasPrefix("**") {
        rest = rest.dropFirst(2)
      } else if rest.hasPrefix("]("), let end = rest.firstIndex(of: ")") {
        if let start = brackets.popLast() {
          text.removeSubrange((start > 0 && text[start - 1] == "!" ? start - 1 : start)...start)
        }
        targets.append(rest[..<end].dropFirst(2))
        rest = rest[end...].dropFirst()
      } else {
        if character == "[" { brackets.append(text.count) }
        if character == "]" { _ = brackets.popLast() }
        text.append(rest.removeFirst())
      }
    }
    return (String(text), targets)
  }

  /// Returns the address that `.manual` takes for a link on a page, or its URL; nil for any other file.
  private static func address(of target: Substring, on page: String) -> String? {
    if target.hasPrefix("http") { return String(target) }
    var path: String = target.hasPrefix("#") ? page + target : String(target)
    if let slash = page.firstIndex(of: "/"), !target.hasPrefix("#") {
      path = target.hasPrefix("../") ? String(target.dropFirst(3)) : page[...slash] + path
    }
    return ManualSection.at(path).first?.address
  }
}
