import WeirAnalytics
import WeirHost
import WeirTables

/// The values of one message that binds parameters, for one table or several. See `ParameterColumn` for their types.
package struct ParameterBlock {
  /// Empty when the message names no tables.
  package private(set) var tableNames: [String] = []
  /// The number of rows of each table.
  package private(set) var rowCounts: [Int] = []
  /// Each has an element for each table.
  package private(set) var tags: [Vector] = []
  /// Each has the rows of all tables.
  package private(set) var columns: [Vector] = []
  /// For each column: the null rows that keep their stored value, and the code of the type of its numbers.
  package private(set) var details: [(keptRows: [Int], typeCode: Int?)] = []

  private static let columnsMax = 4096

  // MARK: stmt2

  /// Decodes the binary message 9, after its version and column index.
  /// - Throws: `.value` for bytes that are no such message; `.type`, `.range`.
  package init(stmt2 bytes: UnsafeRawBufferPointer) throws {
    var header = MessageReader(bytes)
    guard try header.uint32() == bytes.count else { throw KernelError.value("the block is not as long as it says") }
    let (tableCount, tagCount, columnCount) = (try header.uint32(), try header.uint32(), try header.uint32())
    let (namesOffset, tagsOffset, columnsOffset) = (try header.uint32(), try header.uint32(), try header.uint32())
    guard tableCount <= bytes.count / 2, max(tagCount, columnCount) <= Self.columnsMax else {
      throw KernelError.value("the block has fewer tables or columns than it says")
    }
    if namesOffset > 0 { tableNames = try Self.names(try header.starting(at: namesOffset), count: tableCount) }
    if tagsOffset > 0, tagCount > 0 {
      let read = try Self.columns(try header.starting(at: tagsOffset), count: tagCount, tableCount: tableCount)
      guard !read.rowCounts.contains(0) else { throw KernelError.shape("a tag has no value") }
      // The Node.js connector repeats the tags for each row of a table. TDengine takes the first.
      let starts = read.rowCounts.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1) }
      tags = try read.columns.map { try $0.finish() }
      if starts.last != tableCount { tags = try tags.map { try $0.gather(starts.dropLast()) } }
    }
    if columnsOffset > 0, columnCount > 0 {
      let reader = try header.starting(at: columnsOffset)
      let read = try Self.columns(reader, count: columnCount, tableCount: tableCount)
      rowCounts = read.rowCounts
      for column in read.columns { try add(column) }
    }
  }

  /// Decodes the binary message 11, after its version. It has a column for every parameter, also for tags and names.
  /// - Throws: as for `stmt2`.
  package init(stmt2Columns bytes: UnsafeRawBufferPointer) throws {
    var header = MessageReader(bytes)
    guard try header.uint32() == bytes.count else { throw KernelError.value("the block is not as long as it says") }
    let (rowCount, _, count) = (try header.uint32(), try header.uint32(), try header.uint32())
    guard count <= Self.columnsMax else { throw KernelError.value("the block has too many columns") }
    var reader = try header.starting(at: try header.uint32())
    for _ in 0..<count {
      let column = ParameterColumn()
      guard try Self.append(&reader, to: column) == rowCount else {
        throw KernelError.shape("the parameters have different numbers of values")
      }
      try add(column)
    }
    rowCounts = [count == 0 ? 0 : rowCount]
  }

  private mutating func add(_ column: ParameterColumn) throws {
    columns.append(try column.finish())
    details.append((column.keptRows, column.boundType.map { Int($0.rawValue) }))
  }

  /// Takes the names and tags out of the columns. Rows with the same name in a row become one table.
  /// - Precondition: the block is one of `stmt2Columns`, and has columns at these indices.
  package mutating func separate(nameIndex: Int?, tagIndices: [Int]) throws {
    let rowCount = rowCounts[0]
    var starts = rowCount == 0 ? [] : [0]
    if let nameIndex {
      guard let names = columns[nameIndex] as? StringVector else { throw KernelError.type("a table has no name") }
      starts = (0..<rowCount).filter { $0 == 0 || !names.bytes(at: $0).elementsEqual(names.bytes(at: $0 - 1)) }
      tableNames = starts.map { names.text(at: $0) }
    }
    rowCounts = zip(starts, starts.dropFirst() + [rowCount]).map { $1 - $0 }
    tags = try tagIndices.map { try columns[$0].gather(starts) }
    let others: [Int] = columns.indices.filter { $0 != nameIndex && !tagIndices.contains($0) }
    columns = others.map { columns[$0] }
    details = others.map { details[$0] }
  }

  private static func names(_ reader: MessageReader, count: Int) throws -> [String] {
    var reader = reader
    var lengths = MessageReader(try reader.run(2 * count))
    return try (0..<count).map { _ in
      let name = try reader.run(try lengths.uint16())
      return String(decoding: UnsafeRawBufferPointer(rebasing: name.prefix { $0 != 0 }), as: UTF8.self)
    }
  }

  private static func columns(
    _ reader: MessageReader, count: Int, tableCount: Int
  ) throws -> (columns: [ParameterColumn], rowCounts: [Int]) {
    var reader = reader
    // The lengths of the tables follow from those of their columns.
    _ = try reader.run(4 * tableCount)
    let columns = (0..<count).map { _ in ParameterColumn() }
    // A message may have a table for each row, so that counting references would cost as much as reading.
    let targets = columns.map(Unmanaged.passUnretained)
    let rowCounts = try [Int].build(tableCount) { rowCounts in
      for table in 0..<tableCount {
        try Interruption.check(atRow: table)
        for index in 0..<count {
          let rowCount = try targets[index]._withUnsafeGuaranteedRef { try append(&reader, to: $0) }
          guard index == 0 || rowCount == rowCounts[table] else {
            throw KernelError.shape("the parameters have different numbers of values")
          }
          rowCounts[table] = rowCount
        }
      }
    }
    return (columns, rowCounts)
  }

  /// Reads the values of one column of one table.
  /// - Returns: their number.
  @inline(__always)
  private static func append(_ outer: inout MessageReader, to column: ParameterColumn) throws -> Int {
    var reader = MessageReader(try outer.run(try outer.uint32() - 4))
    let (code, count) = (try reader.uint32(), try reader.uint32())
    let nulls = try reader.run(count)
    var lengths = try reader.uint8() == 0 ? nil : MessageReader(try reader.run(4 * count))
    var data = MessageReader(try reader.run(try reader.uint32()))
    if nulls.contains(2) { column.noteKeptRows(nulls) }
    guard nulls.contains(0) else {
      try column.appendNulls(count)
      return count
    }
    let type = try RestType(code: code)
    if let width = type.width, !type.isDecimal {
      try column.append(type, try data.run(count * width), count: count) { nulls[$0] != 0 }
      return count
    }
    for row in 0..<count {
      guard let length = try lengths?.uint32() else { throw KernelError.value("the block has no lengths of strings") }
      let bytes = try data.run(length)
      if nulls[row] == 0 { try column.append(string: bytes) } else { try column.appendNulls(1) }
    }
    return count
  }

  // MARK: stmt

  /// Decodes a block in the format of results, as the binary messages 1 and 2 have it.
  /// - Throws: as for `stmt2`.
  package init(block bytes: UnsafeRawBufferPointer) throws {
    var reader = MessageReader(bytes)
    _ = try reader.run(8)
    let (rowCount, columnCount) = (try reader.uint32(), try reader.uint32())
    _ = try reader.run(12)
    guard columnCount <= Self.columnsMax else { throw KernelError.value("the block has too many columns") }
    var types = MessageReader(try reader.run(5 * columnCount))
    var lengths = MessageReader(try reader.run(4 * columnCount))
    for _ in 0..<columnCount {
      let (code, scale) = (Int(try types.uint8()), try types.uint32() & 0xFF)
      let column = ParameterColumn()
      // The type of a column of nulls may be 0.
      let type = code == 0 ? RestType.bool : try RestType(code: code)
      let index = try reader.run(type.width == nil ? 4 * rowCount : (rowCount + 7) / 8)
      let data = try reader.run(try lengths.uint32())
      if code == 0 {
        try column.appendNulls(rowCount)
      } else if type.width == nil {
        try Self.appendStrings(type, offsets: index, data, to: column)
      } else {
        try Self.appendNumbers(type, scale: scale, nulls: index, data, count: rowCount, to: column)
      }
      try add(column)
    }
    rowCounts = [columns.isEmpty ? 0 : rowCount]
  }

  private static func appendNumbers(
    _ type: RestType, scale: Int, nulls: UnsafeRawBufferPointer, _ bytes: UnsafeRawBufferPointer, count: Int,
    to column: ParameterColumn
  ) throws {
    func isNull(_ row: Int) -> Bool { nulls[row >> 3] & (0x80 >> UInt8(row & 7)) != 0 }
    var reader = MessageReader(bytes)
    let data = try reader.run(count * (type.width ?? 0))
    guard type.isDecimal else { return try column.append(type, data, count: count, isNull: isNull) }
    for row in 0..<count {
      let units =
        type == .decimal64
        ? Int128(data.loadUnaligned(fromByteOffset: 8 * row, as: Int64.self))
        : data.loadUnaligned(fromByteOffset: 16 * row, as: Int128.self)
      guard !isNull(row) else {
        try column.appendNulls(1)
        continue
      }
      let digits = String(repeating: "0", count: scale) + String(units.magnitude)
      try column.append("\(units < 0 ? "-" : "")\(digits.dropLast(scale)).\(digits.suffix(scale))0")
    }
  }

  private static func appendStrings(
    _ type: RestType, offsets: UnsafeRawBufferPointer, _ data: UnsafeRawBufferPointer, to column: ParameterColumn
  ) throws {
    var offsets = MessageReader(offsets)
    // Values that overlap would let a small block fill the memory.
    var room = data.count
    while offsets.remainingCount > 0 {
      let offset = try offsets.uint32()
      guard offset != Int(UInt32.max) else {
        try column.appendNulls(1)
        continue
      }
      var reader = try MessageReader(data).starting(at: offset)
      let bytes = try reader.run(type == .blob ? reader.uint32() : reader.uint16())
      room -= bytes.count
      guard room >= 0 else { throw KernelError.value("the strings of the block overlap") }
      if type == .nchar { try column.append(try text(ofUTF32: bytes)) } else { try column.append(string: bytes) }
    }
  }

  private static func text(ofUTF32 bytes: UnsafeRawBufferPointer) throws -> String {
    var reader = MessageReader(bytes)
    var text = String.UnicodeScalarView()
    while reader.remainingCount > 0 {
      guard let scalar = Unicode.Scalar(try reader.uint32()) else { throw KernelError.value("an NCHAR is not UTF-32") }
      text.append(scalar)
    }
    return String(text)
  }

  /// Decodes the lists of the actions `bind` and `set_tags`.
  /// - Throws: `.shape`, `.type`, `.range`.
  package init(lists: [[JSONValue]]) throws {
    guard lists.count <= Self.columnsMax, lists.allSatisfy({ $0.count == lists[0].count }) else {
      throw KernelError.shape("the parameters have different numbers of values")
    }
    columns = try lists.map { values in
      let column = ParameterColumn()
      try column.append(values)
      return try column.finish()
    }
    rowCounts = [lists.first?.count ?? 0]
  }
}

extension RestType {
  @inline(__always)
  fileprivate init(code: Int) throws {
    guard let type = UInt8(exactly: code).flatMap(RestType.init(rawValue:)) else {
      throw KernelError.type("there is no type \(code)")
    }
    self = type
  }
}
