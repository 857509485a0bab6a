import WeirSyntax

/// A text of stored code, with the texts that it depends on. It has either functions and classes of a script, or a
/// module. Its names keep their meaning in every session, whatever that session defines or uses.
///
///     let stored = try session.storedUnit(for: "net(price)").archive
///     let net = try StoredUnit(archive: stored).map { try other.open($0).functions["net"] }
package final class StoredUnit: Sendable {
  struct Header {
    /// Empty for the functions of a script.
    var module: String = ""
    /// The function view that the text defines; empty for a dependency, and for other code.
    var view: String = ""
    /// The owner of the function view that the text was stored with; empty for other code.
    var owner: String = ""
    var legacy: LegacyRules = .current
    /// Whether a remote session wrote or stored the text.
    var isRemote: Bool = false
  }

  let header: Header
  /// Empty for a module of built-in functions.
  let text: String
  /// The units that define the other names of the text. A key is the name of a function, or that of a module with `::`
  /// at its end.
  let links: [String: StoredUnit]

  init(_ header: Header, text: String, links: [String: StoredUnit]) {
    self.header = header
    self.text = text
    self.links = links
  }

  /// The former meanings that the text keeps.
  package var legacy: LegacyRules { header.legacy }

  /// The name of the text in errors.
  var sourceName: String {
    if !header.view.isEmpty { return "function view " + header.view }
    return header.module.isEmpty ? "stored code" : "stored module " + header.module
  }

  // MARK: Archives

  private static let mark: String = "// unit1"
  private static let linePrefix: String = "//|"

  static func isArchive(_ text: String) -> Bool { text.hasPrefix(mark) }

  /// All units as comments, each after its dependencies, and this one last. A unit has a line with its header and its
  /// links, in which units are numbered from 0, and then the lines of its text. Equal units are written once.
  package var archive: String {
    var records: [String] = []
    var numbers: [ObjectIdentifier: Int] = [:]
    _ = add(to: &records, &numbers)
    return records.joined(separator: "\n")
  }

  @inline(never)
  private func add(to records: inout [String], _ numbers: inout [ObjectIdentifier: Int]) -> Int {
    if let known = numbers[ObjectIdentifier(self)] { return known }
    var targets: [String] = []
    for name in links.keys.sorted() {
      if let number = links[name]?.add(to: &records, &numbers) { targets.append("\(name)=\(number)") }
    }
    var record: String = [
      Self.mark, String(header.legacy.format), header.isRemote ? "remote" : "local", header.module, header.view,
      targets.joined(separator: ","), header.owner,
    ].joined(separator: ";")
    for line in Self.lines(of: text) { record += "\n" + Self.linePrefix + line }
    let number: Int = records.firstIndex(of: record) ?? records.count
    if number == records.count { records.append(record) }
    numbers[ObjectIdentifier(self)] = number
    return number
  }

  /// Returns nil for a text that `archive` of this release or an earlier one did not make.
  package convenience init?(archive: String) {
    var units: [StoredUnit] = []
    var rest: ArraySlice<String> = Self.lines(of: archive)[...]
    while let first = rest.popFirst() {
      let fields: [String] = first.split(separator: ";", maxSplits: 6, omittingEmptySubsequences: false).map(
        String.init)
      guard fields.count == 7, fields[0] == Self.mark, let format = UInt8(fields[1]),
        format <= LegacyRules.currentFormat
      else { return nil }
      var links: [String: StoredUnit] = [:]
      for link in fields[5].split(separator: ",") {
        let sides: [Substring] = link.split(separator: "=")
        guard sides.count == 2, let number = Int(sides[1]), units.indices.contains(number) else { return nil }
        links[String(sides[0])] = units[number]
      }
      var lines: [String] = []
      while rest.first?.utf8.starts(with: Self.linePrefix.utf8) == true {
        lines.append(String(decoding: rest.removeFirst().utf8.dropFirst(Self.linePrefix.count), as: UTF8.self))
      }
      let header: Header = Header(
        module: fields[3], view: fields[4], owner: fields[6], legacy: LegacyRules(format: format),
        isRemote: fields[2] == "remote")
      units.append(StoredUnit(header, text: lines.joined(separator: "\n"), links: links))
    }
    guard let last = units.last else { return nil }
    self.init(last.header, text: last.text, links: last.links)
  }

  /// Splits bytes, because `\r\n` is one character.
  static func lines(of text: String) -> [String] {
    text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
  }
}

extension SourceText {
  var storedUnit: StoredUnit? { origin as? StoredUnit }
}
