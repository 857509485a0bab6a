import WeirHost
import WeirTables

// The bodies of vectors.
extension WireDecoder {
  /// Reads the scale that precedes decimals; 0 for other types.
  func scale(_ code: UInt8) throws -> Int {
    WireDecoder.decimalType(code) == nil ? 0 : try checkedScale(Int(try reader.number(Int32.self)), code)
  }

  private static func decimalType(_ code: UInt8) -> ElementType? {
    ElementType(rawValue: code & ~WireType.arrayBase).flatMap { $0.isDecimal ? $0 : nil }
  }

  func checkedScale(_ scale: Int, _ code: UInt8) throws -> Int {
    guard let type = WireDecoder.decimalType(code) else { return 0 }
    guard 0...DecimalScale.max(type) ~= scale else { throw reader.malformed("a \(type.name) has the scale \(scale)") }
    return scale
  }

  mutating func elements(_ code: UInt8, count: Int, scale: Int) throws -> Vector {
    // Every element counts as a byte at least. This check also keeps the products below from overflowing.
    try reader.expect(count)
    guard count <= Int32.max else { throw reader.malformed("a vector has \(count) elements") }
    if code == ElementType.void.rawValue { return try voids(count) }
    if code == WireType.codedSymbol { return try codedSymbols(count) }
    if code == WireType.dateMinute { return try dateMinutes(count) }
    guard let type = ElementType(rawValue: code & ~WireType.arrayBase) else { throw WireDecoder.unsupported(code) }
    if code >= WireType.arrayBase, type.storage.isFixedWidth { return try arrays(type, count: count, scale: scale) }
    switch type.storage {
    case _ where code >= WireType.arrayBase: throw WireDecoder.unsupported(code)
    case .string: return try strings(type, count: count)
    case .symbol: return try symbols(count)
    case .any:
      guard type == .any else { throw WireDecoder.unsupported(code) }
      let tuple = AnyVector(capacity: min(count, 1024))
      for _ in 0..<count { tuple.push(try object()) }
      return tuple
    default: return try numbers(type, count: count, scale: scale)
    }
  }

  // MARK: Fixed width

  private mutating func numbers(_ type: ElementType, count: Int, scale: Int = 0) throws -> FixedVector {
    let width = type.storage.width
    try reader.expect(count * width)
    let vector = try FixedVector(type, count: 0, capacity: min(count, trustedBytes / width), scale: scale)
    try append(count, to: vector)
    return vector
  }

  /// A VOID vector has no bytes on the wire. Its memory counts towards the size of the message.
  private func voids(_ count: Int) throws -> Vector {
    try reader.charge(count)
    try reader.reserve(count)
    return try Vector.nulls(.void, count: count, scale: 0)
  }

  /// The memory that is allocated before its bytes arrive. It grows with the input, so a false length takes little.
  private var trustedBytes: Int { (4 << 20) + 32 * reader.consumed }

  private mutating func append(_ count: Int, to vector: FixedVector) throws {
    var left = count
    while left > 0 {
      let step = min(left, trustedBytes / vector.storage.width)
      let target = try vector.extend(step)
      try reader.read(into: target, count: step * vector.storage.width)
      if reader.isBigEndian { WireType.swapBytes(target, count: step, of: vector.type) }
      normalize(target, count: step, vector.type)
      left -= step
    }
  }

  /// Converts elements whose form in memory differs from that on the wire.
  private mutating func normalize(_ elements: UnsafeMutableRawPointer, count: Int, _ type: ElementType) {
    switch type {
    case .void: elements.initializeMemory(as: Int8.self, repeating: .null, count: count)
    case .bool:
      let flags = elements.assumingMemoryBound(to: Int8.self)
      for row in 0..<count { flags[row] = flags[row] == 0 || flags[row] == .min ? flags[row] : 1 }
    case .duration:
      let words = elements.assumingMemoryBound(to: Int64.self)
      for row in 0..<count {
        let packed = WireDuration.decode(words[row])
        if packed == nil { refuse(KernelError.value("a DURATION has the unknown unit \(words[row] >> 32)")) }
        words[row] = packed ?? .null
      }
    default: break
    }
  }

  /// The language has no DATEMINUTE: such values become DATETIME.
  private mutating func dateMinutes(_ count: Int) throws -> Vector {
    let vector = try numbers(.datetime, count: count)
    let values = vector.pointer(Int32.self)
    for row in 0..<count where !values[row].isNull {
      let (seconds, overflow) = values[row].multipliedReportingOverflow(by: 60)
      if overflow { refuse(KernelError.range("a DATEMINUTE is outside of the range of DATETIME")) }
      values[row] = seconds
    }
    return vector
  }

  private mutating func arrays(_ type: ElementType, count: Int, scale: Int) throws -> Vector {
    let values = try FixedVector(type, count: 0, scale: scale)
    var offsets = [0]
    while offsets.count <= count {
      let (rows, width) = (Int(try reader.number(UInt16.self)), try reader.number(UInt8.self))
      _ = try reader.number(UInt8.self)
      guard rows > 0, offsets.count - 1 + rows <= count, width == 1 || width == 2 || width == 4 else {
        throw reader.malformed("a block of an array vector has \(rows) rows with counts of \(width) bytes")
      }
      try reader.reserve(rows * MemoryLayout<Int>.stride)
      var end = values.count
      for _ in 0..<rows {
        switch width {
        case 1: end += Int(try reader.number(UInt8.self))
        case 2: end += Int(try reader.number(UInt16.self))
        default: end += try reader.count()
        }
        offsets.append(end)
      }
      try reader.expect((end - values.count) * type.storage.width)
      try append(end - values.count, to: values)
    }
    return ArrayVector(offsets: offsets, values: values)
  }

  // MARK: Strings

  private func strings(_ type: ElementType, count: Int) throws -> Vector {
    let vector = try StringVector(type, count: 0)
    try vector.reserve(min(count, trustedBytes / 8))
    let add = { (bytes: TextBytes) in try ForeignBytes.withText(of: bytes) { try vector.appendBytes($0) } }
    for _ in 0..<count {
      try reader.reserve(8)
      if type == .blob { try reader.withBytes(try reader.count(), add) } else { try reader.withBytes(before: 0, add) }
    }
    return vector
  }

  private func symbols(_ count: Int) throws -> Vector {
    let (codes, dictionary) = (try FixedVector(.int, count: 0), SymbolDictionary())
    for _ in 0..<count { try codes.extend(1).storeBytes(of: try symbol(in: dictionary), as: Int32.self) }
    return SymbolVector(codes: codes, dictionary: dictionary)
  }

  private func symbol(in dictionary: SymbolDictionary) throws -> Int32 {
    let known = dictionary.count
    let code = dictionary.code(adding: try reader.text())
    try reader.reserve(code < known ? 4 : 64)
    return code
  }

  private mutating func codedSymbols(_ count: Int) throws -> Vector {
    let (id, size) = (try reader.number(Int32.self), try reader.count())
    if size > 0 {
      try reader.expect(size)
      let dictionary = SymbolDictionary()
      var codes: [Int32] = []
      for _ in 0..<size { codes.append(try symbol(in: dictionary)) }
      symbolBases[id] = (dictionary, codes)
    }
    let base = symbolBases[id] ?? (SymbolDictionary(), [])
    let vector = try numbers(.int, count: count)
    let indices = vector.pointer(Int32.self)
    for row in 0..<count {
      guard base.codes.indices.contains(Int(indices[row])) else {
        throw reader.malformed("a SYMBOL has the index \(indices[row]) in a base of \(base.codes.count)")
      }
      indices[row] = base.codes[Int(indices[row])]
    }
    return SymbolVector(codes: vector, dictionary: base.dictionary)
  }
}
