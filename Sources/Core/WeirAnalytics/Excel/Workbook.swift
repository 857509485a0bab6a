import WeirHost
import WeirTables

/// The sheet of a workbook that is read.
package enum SheetChoice: Sendable {
  case named(String)
  case index(Int)

  /// Returns the names of the sheets of a workbook, and none for any other file.
  package static func names(in bytes: UnsafeRawBufferPointer, path: String) throws -> [String] {
    guard ZipArchive.begins(bytes), case let file = MappedFile(copying: bytes),
      try ZipArchive(file, path: path).isDocument
    else { return [] }
    return try Workbook(file, path: path).sheets.map(\.name)
  }
}

/// An Excel workbook (`.xlsx`): its list of sheets, and the strings and styles that they share.
/// - Source: ECMA-376, part 1, section 18.
final class Workbook: XMLHandler {
  struct Sheet {
    let name: String
    let part: String
    let isVisible: Bool
  }

  let path: String
  private(set) var sheets: [Sheet] = []
  private(set) var strings: [[UInt8]] = []
  /// Whether day 0 is 1 January 1904, as in workbooks of old Macs.
  private(set) var isFrom1904: Bool = false
  private let archive: ZipArchive
  /// The parts by their relationship's type, such as `styles`, and the worksheets by its id.
  private var parts: [String: String] = [:]
  private var sheetParts: [String: String] = [:]
  private var directory: String = ""
  private var formatCodes: [String: String] = [:]
  private var styles: [SheetNumberFormat] = []
  /// The list of the style sheet that is being read. Other lists have elements with the same names.
  private var list: String = ""
  private var string = SheetString()

  /// - Throws: `.io` for another archive, `.value` for invalid XML.
  init(_ file: MappedFile, path: String) throws {
    self.path = path
    archive = try ZipArchive(file, path: path)
    if entry("_rels/.rels") != nil { try parse("_rels/.rels", with: self) }
    let main: String = parts["officeDocument"] ?? "xl/workbook.xml"
    let name: Substring = main.split(separator: "/").last ?? ""
    directory = String(main.dropLast(name.count))
    if entry(main) != nil, name.hasSuffix(".xml") {
      try parse("\(directory)_rels/\(name).rels", with: self)
      try parse(main, with: self)
    }
    guard !sheets.isEmpty else {
      throw KernelError(
        .io, "'\(path)' is a zip archive, but no .xlsx workbook",
        hint: "unpack the archive, or save the sheet as .xlsx or CSV")
    }
    for kind in ["styles", "sharedStrings"] {
      let part: String = parts[kind] ?? "\(directory)\(kind).xml"
      if entry(part) != nil { try parse(part, with: self) }
    }
  }

  var sheetNames: String {
    sheets.prefix(20).map(\.name.debugDescription).joined(separator: ", ") + (sheets.count > 20 ? ", ..." : "")
  }

  /// - Parameter choice: nil for the first visible sheet.
  func sheet(_ choice: SheetChoice?) throws -> Sheet {
    let wanted: String
    switch choice {
    case nil: return sheets.first(where: \.isVisible) ?? sheets[0]
    case .index(let index):
      if sheets.indices.contains(index) { return sheets[index] }
      wanted = "with the index \(index), counted from 0"
    case .named(let name):
      if let sheet = sheets.first(where: { $0.name.lowercased() == name.lowercased() }) { return sheet }
      wanted = name.debugDescription
    }
    throw KernelError.value("'\(path)' has no sheet \(wanted); its sheets are \(sheetNames)")
  }

  func format(ofStyle index: Int) -> SheetNumberFormat { styles.indices.contains(index) ? styles[index] : .number }

  /// Names are case-insensitive, and some writers put backslashes into them.
  @inline(never)
  private func entry(_ part: String) -> ZipArchive.Entry? {
    func words(_ name: String) -> [Substring] { name.lowercased().split { $0 == "/" || $0 == "\\" } }
    var wanted: [Substring] = []
    for word in words(part) where word != "." {
      if word == ".." { _ = wanted.popLast() } else { wanted.append(word) }
    }
    return archive.entries.first { words($0.name) == wanted }
  }

  @inline(never)
  func parse(_ part: String, with handler: any XMLHandler) throws {
    guard let entry = entry(part) else { throw KernelError(.io, "'\(path)' lacks its part \(part.debugDescription)") }
    let stream = try XMLStream(handler)
    do {
      try archive.read(entry, to: stream.add)
      try stream.finish()
    } catch let error as KernelError where error.kind == .value {
      throw error.prefixed("'\(path)', part \(part.debugDescription): ")
    }
  }

  func begin(_ name: String, _ attributes: XMLAttributes) {
    switch name {
    case "Relationship":
      guard let kind = attributes["Type"]?.split(separator: "/").last, let target = attributes["Target"] else { return }
      let part: String = target.hasPrefix("/") ? target : directory + target
      if kind == "worksheet" { sheetParts[attributes["Id"] ?? ""] = part } else { parts[String(kind)] = part }
    case "sheet":
      guard let part = sheetParts[attributes["id"] ?? ""] else { return }
      let isVisible: Bool = attributes["state"] ?? "visible" == "visible"
      sheets.append(Sheet(name: attributes["name"] ?? "", part: part, isVisible: isVisible))
    case "workbookPr": if let flag = attributes["date1904"] { isFrom1904 = flag == "1" || flag == "true" }
    case "numFmts", "cellXfs": list = name
    case "numFmt" where list == "numFmts": formatCodes[attributes["numFmtId"] ?? ""] = attributes["formatCode"]
    case "xf" where list == "cellXfs":
      let id: String = attributes["numFmtId"] ?? "0"
      styles.append(formatCodes[id].map(SheetNumberFormat.init(code:)) ?? SheetNumberFormat(id: Int(id) ?? 0))
    default: string.begin(name)
    }
  }

  func end(_ name: String, text: [UInt8]) throws {
    if name == list { list = "" }
    guard name == "si" else { return string.end(name, text: text) }
    if strings.count == strings.capacity { try BufferPool.checkRoom(bytes: 64 * strings.count) }
    strings.append(string.take())
  }
}
