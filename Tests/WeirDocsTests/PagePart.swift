/// A piece of a page. `Tests/README.md` describes the kinds of blocks under "The manual".
enum PagePart: Equatable {
  case prose(String)
  /// A fenced block; `info` is the text after its opening fence.
  case block(info: String, lines: [String])
  /// The lines between `<!-- generated: NAME -->` and `<!-- end -->`.
  case generated(name: String, lines: [String])

  private static let fence = "```"
  private static let generatedStart = "<!-- generated: "
  private static let generatedEnd = "<!-- end -->"

  /// - Throws: `PageError` for a block without an end.
  static func parse(_ lines: [String]) throws -> [PagePart] {
    var rest = lines[...]
    func body(of start: String, until end: String) throws -> [String] {
      guard let index = rest.firstIndex(of: end) else { throw PageError(description: "\(start) has no \(end)") }
      defer { rest = rest[(index + 1)...] }
      return Array(rest[..<index])
    }
    var parts: [PagePart] = []
    while let line = rest.popFirst() {
      if line.hasPrefix(fence) {
        parts.append(.block(info: String(line.dropFirst(fence.count)), lines: try body(of: line, until: fence)))
      } else if line.hasPrefix(generatedStart), let name = line.parts(between: generatedStart, and: " -->").first {
        parts.append(.generated(name: name, lines: try body(of: line, until: generatedEnd)))
      } else {
        parts.append(.prose(line))
      }
    }
    return parts
  }

  /// The lines that `parse` made this part from.
  var lines: [String] {
    switch self {
    case .prose(let line): [line]
    case .block(let info, let lines): [Self.fence + info] + lines + [Self.fence]
    case .generated(let name, let lines): ["\(Self.generatedStart)\(name) -->"] + lines + [Self.generatedEnd]
    }
  }

  /// Whether this is a `text` block that can hold the output of a `dos` block.
  var isOutput: Bool {
    guard case .block(let info, _) = self else { return false }
    return info == "text" || info.hasPrefix("text varies")
  }

  /// The targets of the links and pictures in a line of prose.
  var links: [String] {
    guard case .prose(let line) = self, line.utf8.contains(UInt8(ascii: "]")) else { return [] }
    let outsideCode = line.split(separator: "`", omittingEmptySubsequences: false).enumerated()
      .filter { $0.offset % 2 == 0 }.map(\.element).joined()
    return outsideCode.parts(between: "](", and: ")")
  }
}
