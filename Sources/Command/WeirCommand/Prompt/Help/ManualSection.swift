import CManual
import WeirCommandIO

/// A part of the manual, from one heading to the next.
package struct ManualSection: Sendable {
  package let page: String
  /// The page and the anchor of the heading, as in `testing#in-ci`; the page alone for its first section.
  let address: String
  /// Markdown, beginning with the heading.
  package private(set) var lines: [Substring]

  var heading: String { String(lines[0].drop { $0 == "#" || $0 == " " }) }

  /// All sections in the order of reading. They are split when they are first used.
  package static let all: [ManualSection] = {
    var (sections, entry) = ([ManualSection](), weir_manual_pages())
    while let name = entry.pointee.name, let text = entry.pointee.text {
      sections += split(String(cString: text), page: String(cString: name))
      entry += 1
    }
    return sections
  }()

  private static func split(_ text: String, page: String) -> [ManualSection] {
    var (sections, isCode) = ([ManualSection](), false)
    for line in WordMatching.lines(of: text) {
      if line.hasPrefix("```") { isCode.toggle() }
      if sections.isEmpty || !isCode && line.hasPrefix("#") {
        let address = sections.isEmpty ? page : "\(page)#\(anchor(line))"
        sections.append(ManualSection(page: page, address: address, lines: []))
      }
      sections[sections.count - 1].lines.append(line)
    }
    return sections
  }

  /// The anchor that links to a heading use.
  private static func anchor(_ heading: Substring) -> String {
    let title = heading.drop { $0 == "#" || $0 == " " }.lowercased()
    return String(title.filter { $0.isLetter || $0.isNumber || " -_".contains($0) }.map { $0 == " " ? "-" : $0 })
  }

  /// The sections of a page, or one section. The address may be written as a link: `docs/testing.md#in-ci`.
  static func at(_ address: String) -> [ManualSection] {
    let address = address.lowercased().trimmingPrefix("docs/").split(separator: "#").map {
      $0.hasSuffix(".md") ? $0.dropLast(3) : $0
    }.joined(separator: "#")
    return all.filter { $0.page == address || $0.address == address }
  }
}
