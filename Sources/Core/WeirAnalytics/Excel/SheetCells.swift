import WeirHost
import WeirTables

/// Parses the cells of a worksheet into fields of CSV. Strings, and only strings, stand in quotes.
final class SheetCells: XMLHandler {
  /// A row that has values.
  struct Row {
    /// Counted from 1, as Excel shows it.
    let number: Int
    let firstColumn: Int
    var lastColumn: Int
    /// The offsets of its fields in `fields`.
    var bytes: Range<Int>
    var valueCount: Int = 0
    var stringCount: Int = 0
  }

  private(set) var rows: [Row] = []
  private(set) var fields = ByteBuffer()
  /// The cells that are read as null: errors such as `#DIV/0!`, and formulas that were never calculated.
  private(set) var lostCount: Int = 0
  private(set) var firstLoss: String = ""

  private let workbook: Workbook
  private let skippedRows: Int
  private var isInData: Bool = false
  private var row: Int = 0
  private var column: Int = 0
  private var type: String = ""
  private var style: Int = 0
  private var hasFormula: Bool = false
  private var value: [UInt8] = []
  private var string = SheetString()
  private var checkedBytes: Int = 1 << 20

  /// Excel's own limits.
  private static let rowsMax: Int = 1 << 20
  private static let columnsMax: Int = 1 << 14
  private static let bytesMax: Int = 1 << 30
  private static let commas: [UInt8] = Array(repeating: UInt8(ascii: ","), count: columnsMax)

  init(_ workbook: Workbook, skippedRows: Int) {
    self.workbook = workbook
    self.skippedRows = skippedRows
  }

  deinit { fields.deallocate() }

  func begin(_ name: String, _ attributes: XMLAttributes) throws {
    switch name {
    case "c" where isInData:
      let letters = attributes["r"]?.utf8.prefix(4).prefix { $0 >= UInt8(ascii: "A") }
      column = try next(letters?.reduce(0) { $0 * 26 + Int($1 & 31) }, after: column, "column", Self.columnsMax)
      type = attributes["t"] ?? "n"
      style = attributes["s"].flatMap { Int($0) } ?? 0
      hasFormula = false
      value.removeAll(keepingCapacity: true)
    case "row" where isInData:
      row = try next(attributes["r"].flatMap { Int($0) }, after: row, "row", Self.rowsMax)
      column = 0
    case "f": hasFormula = true
    case "sheetData": isInData = true
    default: string.begin(name)
    }
  }

  private func next(_ given: Int?, after last: Int, _ noun: String, _ most: Int) throws -> Int {
    let number: Int = given ?? last + 1
    guard number > last, number <= most else {
      throw KernelError.value("\(noun) \(number) follows \(noun) \(last), but they must ascend from 1 to \(most)")
    }
    return number
  }

  func end(_ name: String, text: [UInt8]) throws {
    switch name {
    case "v": value += text
    case "c" where isInData:
      let inline: [UInt8] = string.take()
      if row > skippedRows { try inline.isEmpty ? addValue() : add(inline, isString: true) }
    case "sheetData": isInData = false
    default: string.end(name, text: text)
    }
  }

  private func addValue() throws {
    if type == "str" || type == "inlineStr" { return try add(SheetString.unescaped(value), isString: true) }
    let written = String(decoding: value.filter { $0 > 32 }, as: UTF8.self)
    guard !written.isEmpty else { return hasFormula ? try lose("a formula without a stored result") : () }
    let text: String?
    switch type {
    case "s":
      guard let index = Int(written), workbook.strings.indices.contains(index) else {
        throw KernelError.value("the cell \(reference) refers to a string that the workbook lacks")
      }
      return try add(workbook.strings[index], isString: true)
    case "b": text = written == "0" || written == "false" ? "false" : "true"
    case "d": text = value.withUnsafeBufferPointer { CellKind($0).type.isTemporal } ? written : nil
    case "e": text = nil
    default: text = workbook.format(ofStyle: style).text(of: written, isFrom1904: workbook.isFrom1904)
    }
    guard let text else {
      return try lose((type == "e" ? "the error " : "the invalid value ") + String(written.prefix(40)).debugDescription)
    }
    try add(Array(text.utf8), isString: false)
  }

  /// The cell's name, such as `B7`.
  private var reference: String {
    var text = String(row)
    var rest: Int = column
    while rest > 0 {
      text = String(Unicode.Scalar(UInt8(65 + (rest - 1) % 26))) + text
      rest = (rest - 1) / 26
    }
    return text
  }

  private func lose(_ reason: String) throws {
    if lostCount == 0 { firstLoss = "\(reference), which has \(reason)" }
    lostCount += 1
    try add([], isString: false)
  }

  @inline(never)
  private func add(_ bytes: [UInt8], isString: Bool) throws {
    if isString, bytes.isEmpty { return }
    if rows.last?.number != row {
      rows.append(Row(number: row, firstColumn: column, lastColumn: column, bytes: fields.count..<fields.count))
    }
    var last: Row = rows.removeLast()
    Self.commas.prefix(column - last.lastColumn).withUnsafeBufferPointer { fields.append($0) }
    bytes.withUnsafeBufferPointer { isString || $0.isEmpty ? fields.appendQuoted($0) : fields.append($0) }
    last.lastColumn = column
    last.bytes = last.bytes.lowerBound..<fields.count
    last.valueCount += 1
    if isString { last.stringCount += 1 }
    rows.append(last)
    guard fields.count > checkedBytes else { return }
    guard fields.count <= Self.bytesMax else { throw KernelError.value("the cells exceed the limit of 1 GiB") }
    checkedBytes *= 2
    try BufferPool.checkRoom(bytes: checkedBytes)
  }
}
