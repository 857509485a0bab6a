import WeirHost
import WeirRuntime
import WeirTables

// Encodes vectors as Arrow arrays. Numbers keep their memory, and get a validity bitmap if they have nulls.
extension ArrowColumn {
  /// A struct with a child for each column.
  /// - Throws: `.type`, with the name of a column that has no Arrow type.
  package static func encoding(_ table: TableSnapshot, _ threads: any Threads) throws -> ArrowColumn {
    let result = ArrowColumn(format: "+s", length: table.rowCount)
    result.children = try threads.forColumns(table.names, rows: table.rowCount) { index in
      let column = try encoding(table.columns[index])
      column.name = table.names[index]
      return column
    }
    return result
  }

  /// - Throws: `.type` for a tuple whose elements have no common type.
  package static func encoding(_ vector: Vector) throws -> ArrowColumn {
    switch vector {
    case let symbols as SymbolVector: return try dictionary(symbols)
    case let strings as StringVector: return try texts(strings)
    case let rows as ArrayVector: return try list(rows)
    case let tuple as AnyVector: return try encoding(typed(tuple))
    default: return try fixedWidth(vector)
    }
  }

  private static func fixedWidth(_ vector: Vector) throws -> ArrowColumn {
    switch vector.type {
    case .void:
      let column = ArrowColumn(format: "n", length: vector.count)
      (column.nullCount, column.buffers) = (vector.count, [])
      return column
    case .bool:
      let flags = vector.pointer(Int8.self)
      return try ArrowColumn("b", vector, data: try bitmap(vector.count) { flags[$0] != 0 })
    case .char: return try ArrowColumn("c", vector)
    case .short: return try ArrowColumn("s", vector)
    case .int: return try ArrowColumn("i", vector)
    case .long: return try ArrowColumn("l", vector)
    case .float: return try ArrowColumn("f", vector)
    case .double: return try ArrowColumn("g", vector)
    case .date: return try ArrowColumn("tdD", vector)
    case .month: return try ArrowColumn("tdD", vector.cast(to: .date))
    case .second: return try ArrowColumn("tts", vector)
    case .minute: return try ArrowColumn("tts", vector.cast(to: .second))
    case .time: return try ArrowColumn("ttm", vector)
    case .nanotime: return try ArrowColumn("ttn", vector)
    case .datetime, .dateHour: return try ArrowColumn("tss:", vector, data: try seconds(vector))
    case .timestamp: return try ArrowColumn("tsm:", vector)
    case .nanotimestamp: return try ArrowColumn("tsn:", vector)
    case .decimal32, .decimal64, .decimal128: return try decimals(vector)
    case .uuid: return try uuids(vector)
    default: return try encoding(vector.cast(to: .string))
    }
  }

  /// An array of fixed width with the nulls of `vector`.
  /// - Parameter data: nil to share the elements of `vector`.
  private convenience init(_ format: String, _ vector: Vector, data: Vector? = nil) throws {
    self.init(format: format, length: vector.count)
    buffers.append(data ?? vector.sharingHeader())
    let raw = UnsafeRawPointer(vector.raw)
    switch vector.storage {
    case .int8: try markNulls { raw.assumingMemoryBound(to: Int8.self)[$0] == .min }
    case .int16: try markNulls { raw.assumingMemoryBound(to: Int16.self)[$0] == .min }
    case .int32: try markNulls { raw.assumingMemoryBound(to: Int32.self)[$0] == .min }
    case .int64: try markNulls { raw.assumingMemoryBound(to: Int64.self)[$0] == .min }
    case .float: try markNulls { ArrowColumn.isNull(raw.assumingMemoryBound(to: Float.self)[$0]) }
    case .double: try markNulls { ArrowColumn.isNull(raw.assumingMemoryBound(to: Double.self)[$0]) }
    default: try markNulls { vector.isNull(at: $0) }
    }
    withExtendedLifetime(vector) {}
  }

  /// Tests for null and NaN with one comparison, so that the loop is vectorised.
  @inline(__always)
  private static func isNull<Number: FloatingPoint>(_ number: Number) -> Bool {
    !(abs(number + Number.greatestFiniteMagnitude) > 0)
  }

  @inline(__always)
  private func markNulls(_ isNull: (Int) -> Bool) throws {
    var count = 0
    for row in 0..<length { count &+= isNull(row) ? 1 : 0 }
    nullCount = count
    if count > 0 { buffers[0] = try ArrowColumn.bitmap(length) { !isNull($0) } }
  }

  @inline(__always)
  private static func bitmap(_ count: Int, _ isSet: (Int) -> Bool) throws -> Vector {
    let bitmap = try FixedVector(.long, count: (count + 63) / 64)
    let words = bitmap.pointer(UInt64.self)
    for index in 0..<bitmap.count {
      var word: UInt64 = 0
      let first = index &* 64
      for bit in 0..<min(64, count &- first) { word |= (isSet(first &+ bit) ? 1 : 0) &<< UInt64(bit) }
      words[index] = word
    }
    return bitmap
  }

  private static func seconds(_ vector: Vector) throws -> Vector {
    let seconds = try FixedVector(.long, count: vector.count)
    let (source, target) = (vector.pointer(Int32.self), seconds.pointer(Int64.self))
    let factor: Int64 = vector.type == .dateHour ? 3600 : 1
    for row in 0..<vector.count { target[row] = Int64(source[row]) &* factor }
    return seconds
  }

  private static func decimals(_ vector: Vector) throws -> ArrowColumn {
    let digits = DecimalScale.max(vector.type)
    guard vector.type != .decimal128 else { return try ArrowColumn("d:\(digits),\(vector.scale)", vector) }
    let wide = try FixedVector(.int128, count: vector.count)
    let target = wide.pointer(Wide.self)
    var largest: UInt64 = 0
    for row in 0..<vector.count {
      let stored = vector.storage == .int32 ? Int64(vector.pointer(Int32.self)[row]) : vector.pointer(Int64.self)[row]
      let number = vector.isNull(at: row) ? 0 : stored
      largest = max(largest, number.magnitude)
      target[row] = Wide(Int128(number))
    }
    // The integer of a decimal holds some numbers with one more digit, which would make the array invalid.
    let precision = Int128(largest) < DecimalScale.power(digits) ? digits : digits + 1
    return try ArrowColumn("d:\(precision),\(vector.scale)", vector, data: wide)
  }

  private static func uuids(_ vector: Vector) throws -> ArrowColumn {
    let bytes = try FixedVector(.int128, count: vector.count)
    let (source, target) = (vector.pointer(Wide.self), bytes.pointer(Wide.self))
    for row in 0..<vector.count { target[row] = Wide(low: source[row].high.bigEndian, high: source[row].low.bigEndian) }
    let column = try ArrowColumn("w:16", vector, data: bytes)
    column.extensionName = uuidExtension
    return column
  }

  private static func texts(_ strings: StringVector) throws -> ArrowColumn {
    let isBlob = strings.type == .blob
    var byteCount = 0
    for row in 0..<strings.count { byteCount += strings.bytes(at: row).count }
    let (offsets, data) = (try FixedVector(.long, count: strings.count + 1), try FixedVector(.char, count: byteCount))
    let ends = offsets.pointer(Int.self)
    ends[0] = 0
    func write(_ bytes: TextBytes, _ row: Int) {
      if let start = bytes.baseAddress { (data.raw + ends[row]).copyMemory(from: start, byteCount: bytes.count) }
      ends[row + 1] = ends[row] + bytes.count
    }
    for row in 0..<strings.count {
      let bytes = strings.bytes(at: row)
      if isBlob { ForeignBytes.withBytes(of: bytes) { write($0, row) } } else { write(bytes, row) }
    }
    let column = ArrowColumn(format: isBlob ? "Z" : "U", length: strings.count)
    column.buffers += [offsets, data]
    try column.markNulls { strings.isNull(at: $0) }
    return column
  }

  /// The dictionary has only the strings that occur, in ascending order: pandas groups and sorts by its categories.
  private static func dictionary(_ symbols: SymbolVector) throws -> ArrowColumn {
    let codes = symbols.pointer(Int32.self)
    var newCodes = [Int32](repeating: 0, count: symbols.dictionary.count)
    var used: [(code: Int, text: String)] = []
    for row in 0..<symbols.count where codes[row] != 0 && newCodes[Int(codes[row])] == 0 {
      newCodes[Int(codes[row])] = 1
      used.append((Int(codes[row]), symbols.symbol(at: row)))
    }
    used.sortInline { $0.text.utf8.lexicographicallyPrecedes($1.text.utf8) }
    for (rank, entry) in used.enumerated() { newCodes[entry.code] = Int32(rank) }
    let indices = try FixedVector(.int, count: symbols.count)
    let target = indices.pointer(Int32.self)
    for row in 0..<symbols.count { target[row] = newCodes[Int(codes[row])] }
    let column = ArrowColumn(format: "i", length: symbols.count)
    column.buffers.append(indices)
    column.dictionary = try texts(StringVector(used.map(\.text)))
    try column.markNulls { codes[$0] == 0 }
    return column
  }

  /// A row of one null element is the null of an array vector; an empty row stays an empty list.
  private static func list(_ rows: ArrayVector) throws -> ArrowColumn {
    let (starts, offsets) = (rows.offsets, try FixedVector(.long, count: rows.count + 1))
    func isNull(_ row: Int) -> Bool { starts[row + 1] - starts[row] == 1 && rows.values.isNull(at: starts[row]) }
    let column = ArrowColumn(format: "+L", length: rows.count)
    try column.markNulls(isNull)
    // A null list gives up its element: Parquet writers refuse one that has some.
    let ends = offsets.pointer(Int.self)
    var kept: [Int] = []
    ends[0] = 0
    for row in 0..<rows.count {
      let count = isNull(row) ? 0 : starts[row + 1] - starts[row]
      if column.nullCount > 0 { kept += starts[row]..<starts[row] + count }
      ends[row + 1] = ends[row] + count
    }
    column.buffers.append(offsets)
    column.children = [try encoding(column.nullCount > 0 ? rows.values.gather(kept) : rows.values)]
    column.children[0].name = "item"
    return column
  }

  /// A tuple of scalars of one type as a vector, and one of vectors of one type as an array vector.
  static func typed(_ tuple: AnyVector) throws -> Vector {
    if (0..<tuple.count).allSatisfy({ tuple.withCell($0) { $0.isVoid } }) {
      return try .nulls(.void, count: tuple.count)
    }
    let collapsed = try ResultAssembly.collapsed(tuple)
    guard collapsed.storage == .any else { return collapsed }
    let rows = (0..<tuple.count).compactMap { tuple.cell(at: $0).vector }
    guard rows.count == tuple.count, let first = rows.first, first.rowType != .any,
      rows.allSatisfy({ $0.rowType == first.type && $0.scale == first.scale })
    else { throw KernelError.type("Arrow has no type for ANY with mixed values; convert them, as with `string`") }
    let lists = try ArrayVector(first.type, scale: first.scale)
    for row in rows { try lists.append(.vector(row)) }
    return lists
  }
}
