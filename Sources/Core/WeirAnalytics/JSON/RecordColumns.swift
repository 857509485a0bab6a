import WeirHost
import WeirTables

/// Collects the records of many small messages as columns of given types. A message is added whole or not at all.
///
///     var records = try RecordColumns([.init(name: "v", type: .int, scale: 0)], times: times)
///     try records.add(json: bytes)
///     let columns = try records.take()
///
/// Unlike a cast, it refuses a value that its column cannot hold.
package struct RecordColumns {
  package struct Field: Sendable {
    package let name: String
    package let type: ElementType
    package let scale: Int
    /// Whether the column goes to a time-series table, which keeps the values that scripts take for null. It then has
    /// empty strings, and gets a wider type for the smallest integer of its own and for a BIGINT UNSIGNED.
    package var isExact = false

    package init(name: String, type: ElementType, scale: Int) {
      self.name = name
      self.type = type
      self.scale = scale
    }
  }

  private let fields: [Field]
  private let names: [[UInt8]]
  private let times: RecordTimes
  private var columns: [Vector] = []
  package private(set) var rowCount = 0

  // The state within one JSON message.
  private var depth = 0
  /// The depth of the members of a record: 1 in an object, 2 in an array of objects.
  private var recordDepth = 1
  /// The column of the member whose value follows; nil for a member that is skipped.
  private var column: Int?
  /// The column after that of the last member. Messages mostly list their members in the order of the columns.
  private var expected = 0
  private var failure: (any Error)?
  /// For each skipped name, the column that it resembles.
  private var resembled: [String: Int?] = [:]
  /// The members of the present object that resemble a column. One counts if the object has no member for that column.
  private var substitutes: [(column: Int, name: String, value: [UInt8], isQuoted: Bool)] = []
  /// Whether the next value is that of the last substitute.
  private var awaitsSubstitute = false

  package init(_ fields: [Field], times: RecordTimes) throws {
    self.fields = fields
    self.times = times
    names = fields.map { Array($0.name.utf8) }
    _ = try take()
  }

  /// Returns the rows so far, and starts anew.
  package mutating func take() throws -> [Vector] {
    let full = columns
    columns = try fields.map { try Vector.empty($0.type == .symbol ? .string : $0.type, scale: $0.scale) }
    rowCount = 0
    return try zip(full, fields).map { try $1.type == .symbol && !$1.isExact ? $0.cast(to: .symbol) : $0 }
  }

  /// Adds an object, or an array of objects. A missing member is null. Members of other names are skipped, unless
  /// they resemble a missing one.
  /// - Throws: `.value`
  package mutating func add(json bytes: TextBytes) throws {
    depth = 0
    failure = nil
    (substitutes, awaitsSubstitute) = ([], false)
    try addWhole { records in
      try JSONParser.read(bytes, into: &records)
      if let failure = records.failure { throw failure }
    }
  }

  /// Adds rows of cells without quotes. An empty cell is null, and a row may end with a line ending.
  /// - Throws: `.value`
  package mutating func add(delimited bytes: TextBytes, by delimiter: UInt8, rowDelimiter: UInt8) throws {
    try addWhole { records in
      for var row in bytes.split(separator: rowDelimiter) {
        while row.last == 0x0A || row.last == 0x0D { row = row.dropLast() }
        if row.isEmpty { continue }
        try Interruption.check(atRow: records.rowCount)
        let cells = row.split(separator: delimiter, omittingEmptySubsequences: false)
        guard cells.count == records.fields.count else {
          throw KernelError.value("a row has \(cells.count) cells, and the parser \(records.fields.count) columns")
        }
        for (index, cell) in cells.enumerated() { try records.append(TextBytes(rebasing: cell), to: index) }
        records.rowCount += 1
      }
    }
  }

  @inline(__always)
  private mutating func addWhole(_ add: (inout Self) throws -> Void) throws {
    let first = rowCount
    do { try add(&self) } catch {
      columns = columns.map { $0.slice(0, first) }
      rowCount = first
      throw error
    }
  }

  private mutating func append(_ text: TextBytes, to index: Int, isQuoted: Bool = false) throws {
    let column = columns[index]
    if text.isEmpty {
      if isQuoted, fields[index].isExact, let strings = column as? StringVector { return try strings.appendEmptyText() }
      return try column.append(.null(column.type, scale: column.scale))
    }
    if column.type.isLiteral {
      return try ForeignBytes.withText(of: text) { try unsafeDowncast(column, to: StringVector.self).appendBytes($0) }
    }
    let type = fields[index].type
    let value = try self.value(text, type, scale: column.scale, isQuoted: isQuoted)
    guard value.isNull else { return try column.append(value) }
    guard fields[index].isExact, let (number, wider) = Self.edgeInteger(text, type) else {
      let shown = ForeignBytes.text(TextBytes(rebasing: text.prefix(60)))
      throw KernelError.value("`\(fields[index].name)` must be \(type.name), got '\(shown)'")
    }
    if column.type != wider { columns[index] = try column.cast(to: wider) }
    try columns[index].append(try ScalarParser.parse(String(number), as: wider, scale: 0))
  }

  /// An integer that a column of a time-series table holds beyond the type that scripts have for that column, with the
  /// type that holds it; nil for any other text.
  private static func edgeInteger(_ text: TextBytes, _ type: ElementType) -> (Int128, ElementType)? {
    let isPlain = JSONNumber.isInteger(text)
    let parsed = isPlain ? Int128(ForeignBytes.text(text)) : JSONNumber.integer(text, isPlain: false).map { Int128($0) }
    guard let number = parsed else { return nil }
    switch type {
    case .char where number == Int128(Int8.min): return (number, .short)
    case .short where number == Int128(Int16.min): return (number, .int)
    case .int where number == Int128(Int32.min): return (number, .long)
    case .long where UInt64(exactly: number) != nil: return (number, .decimal128)
    default: return nil
    }
  }

  /// - Returns: null for a text that is no value of the type.
  private mutating func value(_ text: TextBytes, _ type: ElementType, scale: Int, isQuoted: Bool) throws -> Cell {
    switch type.category {
    case .floating:
      guard let number = JSONNumber.isPlain(text) ? JSONNumber.double(text) : NumberScan.slowDouble(text),
        type == .double ? number.isFinite : Float(number).isFinite
      else { return .null(type) }
      return type == .float ? .float(Float(number)) : .double(number)
    case .temporal: return Self.integer(times.value(text, type, isQuoted: isQuoted), type)
    case .integral:
      let isPlain = JSONNumber.isInteger(text)
      // A CHAR is a number, as in the vendor's plug-in. A single byte that is no digit stands for itself.
      if type == .char, text.count == 1, !isPlain { return .integer(Int64(Int8(bitPattern: text[0])), type) }
      return Self.integer(JSONNumber.integer(text, isPlain: isPlain), type)
    default: return try ScalarParser.parse(ForeignBytes.text(text), as: type, scale: scale)
    }
  }

  /// - Returns: null for no number, and for one that the type cannot hold.
  private static func integer(_ number: Int64?, _ type: ElementType) -> Cell {
    guard let number, Cell.wrapped(number, to: type.storage) == number else { return .null(type) }
    return .integer(number, type)
  }
}

extension RecordColumns: JSONBuilder {
  private mutating func fail(_ text: String) { failure = failure ?? KernelError.value(text) }
  private mutating func failAsNoRecord() { fail("an object or an array of objects is expected") }

  mutating func begin(isObject: Bool) {
    if depth == 0 { recordDepth = isObject ? 1 : 2 }
    if depth == recordDepth - 1, !isObject { failAsNoRecord() }
    if depth == recordDepth, let column { fail("`\(fields[column].name)` must be no object or array") }
    if exchange(&awaitsSubstitute, with: false) { substitutes.removeLast() }
    column = nil
    depth += 1
  }

  mutating func add(name bytes: TextBytes) {
    guard depth == recordDepth else { return }
    let isExpected = expected < names.count && names[expected].elementsEqual(bytes)
    column = isExpected ? expected : names.firstIndex { $0.elementsEqual(bytes) }
    if let column { expected = column + 1 } else { skip(String(decoding: bytes, as: UTF8.self)) }
  }

  private mutating func skip(_ name: String) {
    if resembled[name] == nil {
      resembled.updateValue(fields.firstIndex { Misspelling.isLikely(name, of: $0.name) }, forKey: name)
    }
    guard case let index?? = resembled[name] else { return }
    substitutes.append((index, name, [], false))
    awaitsSubstitute = true
  }

  private mutating func add(value bytes: TextBytes, isQuoted: Bool) {
    guard depth >= recordDepth else { return failAsNoRecord() }
    if exchange(&awaitsSubstitute, with: false) {
      substitutes[substitutes.count - 1].value = Array(bytes)
      substitutes[substitutes.count - 1].isQuoted = isQuoted
    }
    guard let index = column.take(), failure == nil else { return }
    guard columns[index].count == rowCount else { return fail("an object has `\(fields[index].name)` twice") }
    do { try append(bytes, to: index, isQuoted: isQuoted) } catch { failure = error }
  }

  mutating func add(string bytes: TextBytes) { add(value: bytes, isQuoted: true) }
  mutating func add(number digits: TextBytes) { add(value: digits, isQuoted: false) }
  mutating func addNull() { add(value: TextBytes(start: nil, count: 0), isQuoted: false) }

  mutating func add(_ flag: Bool) {
    let isText = (awaitsSubstitute ? substitutes.last?.column : column).map { fields[$0].type.isLiteral } == true
    var text: String = isText ? String(flag) : flag ? "1" : "0"
    text.withUTF8 { add(string: $0) }
  }

  mutating func endArray(count: Int) { depth -= 1 }

  mutating func endObject(count: Int) throws {
    depth -= 1
    guard depth == recordDepth - 1, failure == nil else { return }
    while let (index, name, value, isQuoted) = substitutes.popLast() {
      guard columns[index].count == rowCount else { continue }
      try Misspelling.requireSameLetters(key: name, column: fields[index].name)
      try value.withUnsafeBufferPointer { try append($0, to: index, isQuoted: isQuoted) }
    }
    var missingCount = 0
    for column in columns where column.count == rowCount {
      try column.append(.null(column.type, scale: column.scale))
      missingCount += 1
    }
    if missingCount == columns.count { fail("an object has none of the parser's columns") }
    rowCount += 1
    expected = 0
  }
}
