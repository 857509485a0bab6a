import WeirHost
import WeirTables

extension WireEncoder {
  private static let arrayBlockRowsMax = Int(UInt16.max)

  /// - Parameters:
  ///   - mayCode: whether a SYMBOL vector may be sent with its dictionary.
  ///   - isColumn: the columns of one table send a common dictionary once.
  mutating func add(_ vector: Vector, as form: WireForm = .vector, mayCode: Bool = true, isColumn: Bool = false) throws
  {
    let vector = try converted(vector)
    if let arrays = vector as? ArrayVector { return try addArrays(arrays) }
    // A few rows of a large dictionary are shorter as plain strings. Outside of a table, Java programs also expect
    // those for a vector without repetitions.
    if let symbols = vector as? SymbolVector, mayCode, form == .vector, symbols.count > 0,
      symbols.dictionary.count <= symbols.count + (isColumn ? 1 : -1)
    {
      return try addCoded(symbols, isColumn: isColumn)
    }
    try addHeader(vector.type.rawValue, form, vector.count, 1)
    try addBody(vector)
  }

  /// The vector in a type that clients read.
  func converted(_ vector: Vector) throws -> Vector {
    guard let arrays = vector as? ArrayVector else {
      return sentType(vector.type) == vector.type ? vector : try vector.cast(to: .double)
    }
    guard arrays.values.storage.isFixedWidth else { return AnyVector(vectors: (0..<arrays.count).map(arrays.row)) }
    return ArrayVector(offsets: arrays.offsets, values: try converted(arrays.values))
  }

  /// Writes the scale of decimals, and the elements. Those of a VOID vector take no bytes.
  mutating func addBody(_ vector: Vector) throws {
    if vector.type.isDecimal { try writer.add(count: vector.scale) }
    if let tuple = vector as? AnyVector {
      for row in 0..<tuple.count {
        symbolBases = [:]
        try add(tuple.cell(at: row))
      }
    } else if let strings = vector as? StringVector {
      try addStrings(strings)
    } else if let symbols = vector as? SymbolVector {
      for row in 0..<symbols.count { try writer.add(terminated: symbols.symbol(at: row)) }
    } else if vector.type != .void {
      try addNumbers(vector)
    }
  }

  private func addStrings(_ strings: StringVector) throws {
    let isBlob = strings.type == .blob
    for row in 0..<strings.count {
      try ForeignBytes.withBytes(of: strings.bytes(at: row)) { bytes in
        if isBlob { try writer.add(count: bytes.count) }
        try writer.add(UnsafeRawBufferPointer(bytes))
        if !isBlob { try writer.add(UInt8(0)) }
      }
    }
  }

  private func addNumbers(_ vector: Vector) throws {
    var sent = vector
    if writer.isBigEndian || vector.type == .duration || vector.type == .void {
      sent = try FixedVector(vector.type, count: vector.count)
      sent.raw.copyMemory(from: vector.raw, byteCount: vector.count * vector.storage.width)
      if vector.type == .void { sent.pointer(Int8.self).update(repeating: 1, count: sent.count) }
      if vector.type == .duration {
        let words = sent.pointer(Int64.self)
        for row in 0..<sent.count { words[row] = WireDuration.encode(words[row]) }
      }
      if writer.isBigEndian { WireType.swapBytes(sent.raw, count: sent.count, of: sent.type) }
    }
    try withExtendedLifetime(sent) {
      try writer.add(UnsafeRawBufferPointer(start: sent.raw, count: sent.count * sent.storage.width))
    }
  }

  private mutating func addCoded(_ symbols: SymbolVector, isColumn: Bool) throws {
    try addHeader(WireType.codedSymbol, .vector, symbols.count, 1)
    let known = isColumn ? symbolBases[ObjectIdentifier(symbols.dictionary)] : nil
    let strings = known == nil ? symbols.dictionary.strings : []
    try writer.add(count: known ?? nextSymbolBase)
    try writer.add(count: strings.count)
    // `check` has refused rows with a NUL, so no row refers to such a string.
    for text in strings { try writer.add(terminated: text.utf8.contains(0) ? "?" : text) }
    if known == nil {
      symbolBases[ObjectIdentifier(symbols.dictionary)] = nextSymbolBase
      nextSymbolBase += 1
    }
    try addNumbers(symbols.codes)
  }

  private func addArrays(_ arrays: ArrayVector) throws {
    let offsets = arrays.offsets
    try addHeader(WireType.arrayBase + arrays.type.rawValue, .vector, arrays.count, offsets[arrays.count])
    if arrays.type.isDecimal { try writer.add(count: arrays.scale) }
    for start in stride(from: 0, to: arrays.count, by: WireEncoder.arrayBlockRowsMax) {
      let rows = start..<min(arrays.count, start + WireEncoder.arrayBlockRowsMax)
      let longest = rows.reduce(0) { max($0, offsets[$1 + 1] - offsets[$1]) }
      let width: UInt8 = longest <= UInt8.max ? 1 : longest <= UInt16.max ? 2 : 4
      try writer.add(UInt16(rows.count))
      try writer.add(width)
      try writer.add(UInt8(0))
      for row in rows {
        let length = offsets[row + 1] - offsets[row]
        switch width {
        case 1: try writer.add(UInt8(length))
        case 2: try writer.add(UInt16(length))
        default: try writer.add(count: length)
        }
      }
      try addNumbers(arrays.values.slice(offsets[start], offsets[rows.upperBound] - offsets[start]))
    }
  }
}
