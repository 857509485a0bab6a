import WeirRuntime
import WeirTables

// Values as the debugger lists them.
extension EmbeddedValue {
  private static let summaryLengthMax = 200
  private static let summaryElementsMax = 10

  /// The value in one line.
  var summary: String {
    let text = summary(showsMembers: true)
    let start = text.prefix(Self.summaryLengthMax)
    return start.split(whereSeparator: \.isNewline).joined(separator: " ") + (start.endIndex < text.endIndex ? "…" : "")
  }

  private func summary(showsMembers: Bool) -> String {
    if let table = cell.table {
      let rows = "\(table.rowCount) \(table.rowCount == 1 ? "row" : "rows")"
      return "table of \(rows) (\(table.columnNames.joined(separator: ", ")))"
    }
    if let matrix = cell.matrix { return "\(typeName) of \(matrix.rows) x \(matrix.columns)" }
    switch cell.heapKind {
    case .resource: return ValueDescription.short(cell)
    case .dictionary, .instance:
      guard showsMembers, let members = try? members(0..<Self.summaryElementsMax) else { return typeName }
      let texts = members.map { "\($0.name): \($0.value.summary(showsMembers: false))" }
      return (cell.instance == nil ? "{" : typeName + "{")
        + (texts + (memberCount > members.count ? ["..."] : [])).joined(separator: ", ") + "}"
    case .vector, .pair, .set, .function, .code:
      let options: DisplayOptions = DisplayOptions(rowsMax: 3, elementsMax: Self.summaryElementsMax)
      return ValueWalk.textOrReason { try ConsoleDisplay.text(cell, options: options) }
    default:
      if cell.isVoid || cell.isMissing || cell.isNull { return "NULL" }
      return cell.stringValue.map { "\"\($0)\"" } ?? ValueWalk.textOrReason { try ConsoleDisplay.text(cell) }
    }
  }

  /// As in `INT vector`.
  var typeName: String {
    switch cell.heapKind {
    case .table: "table"
    case .function: "function"
    case .dictionary: "dictionary"
    case .code: "metacode"
    case .resource: "resource"
    case .instance: cell.instance?.classObject.name ?? "instance"
    case .vector where cell.elementType == .any: "tuple"
    default: cell.isScalar ? cell.elementType.name : "\(cell.elementType.name) \(cell.form)"
    }
  }

  /// Whether the members are elements, which an editor may request in pages.
  var isIndexed: Bool { cell.table == nil && cell.instance == nil }

  private var elements: Vector? { cell.vector ?? cell.set?.elements ?? cell.pair?.elements }

  var memberCount: Int {
    if let table = cell.table { return table.columnNames.count }
    if let instance = cell.instance { return instance.fieldNames.count }
    return cell.dictionary?.count ?? cell.matrix?.columns ?? elements?.count ?? 0
  }

  /// The columns, entries, attributes or elements in a range, as far as they exist.
  func members(_ range: Range<Int>) throws -> [DebugVariable] {
    func list(_ count: Int, _ member: (Int) throws -> DebugVariable) rethrows -> [DebugVariable] {
      try range.clamped(to: 0..<count).map(member)
    }
    if let table = cell.table?.snapshot {
      return list(table.names.count) { (table.names[$0], EmbeddedValue(.vector(table.columns[$0]))) }
    }
    if let instance = cell.instance {
      let names = instance.fieldNames
      return list(names.count) { (names[$0], EmbeddedValue(instance.field(at: $0))) }
    }
    if let dictionary = cell.dictionary {
      let keys = try dictionary.keys
      return try list(keys.count) {
        (keys.cell(at: $0).text, EmbeddedValue(try dictionary.value(keys.cell(at: $0)) ?? .void))
      }
    }
    if let matrix = cell.matrix {
      return list(matrix.columns) { ("[\($0)]", EmbeddedValue(.vector(matrix.column($0)))) }
    }
    guard let elements else { return [] }
    return list(elements.count) { ("[\($0)]", EmbeddedValue(elements.cell(at: $0))) }
  }
}
