import WeirHost

/// The operator `in`.
package enum InOperator {
  /// So many integers are compared with each row, in vector registers.
  static var comparedKeysMax: Int { 4 }

  /// Whether each of `values` occurs in `keys`: BOOL in the form of `values`. False when `keys` is NULL.
  ///
  /// - Parameter keys: a scalar, vector, set or matrix, the keys of a dictionary or of a keyed or indexed table, the
  ///   only column of another table.
  /// - Throws: `.type` when the types cannot be compared, `.shape` for a table of several columns without a key.
  package static func contains(_ values: borrowing Cell, in keys: borrowing Cell) throws -> Cell {
    if let table = keys.table, table.kind.overwrites, table.snapshot.key != nil {
      // The index would round a fraction.
      if values.elementType.isFloating, case let rows = table.snapshot, let names = rows.key?.columns, names.count == 1,
        let column = rows.columnIndex(names[0]), !rows.columns[column].type.isFloating
      {
        return try contains(values, in: .vector(rows.columns[column]))
      }
      return try contains(values, inKeysOf: table)
    }
    if keys.isScalar, keys.isNull {
      return try OperatorKernel.mapElements(values, "in") { try Vector.repeating(.bool(false), count: $0.count) }
    }
    if let found: Cell = try probe(keys, for: values) { return found }
    let isScalar: Bool = keys.isScalar
    let keys = try keyVector(keys)
    if let tuple = keys as? AnyVector { return try contains(values, inTuple: tuple) }
    return try OperatorKernel.mapElements(try plain(values), "in") { own in
      // `x in (0)` is a list of one member.
      if isScalar { return try contains(own, inAnyOf: [keys]) }
      return try contains(own, in: keys)
    }
  }

  /// Looks a scalar up in the index of a set or dictionary; nil where its keys have to be converted or compared, and
  /// for a shared dictionary.
  package static func isKey(_ value: borrowing Cell, of keys: borrowing Cell) -> Bool? {
    guard value.isScalar else { return nil }
    guard keys.heapKind == .set else {
      return keys.heapKind == .dictionary ? DictionaryObject.hasKey(value.raw, in: keys.raw) : nil
    }
    let set: SetObject = keys.unsafeObject(as: SetObject.self)
    return isIndexed(value.elementType, among: set.elements.type) ? set.contains(value) : nil
  }

  /// Whether values are keys of a type without a conversion.
  private static func isIndexed(_ own: ElementType, among type: ElementType) -> Bool {
    own == type && (type.isIntegerLike || type.isTemporal)
      || (own == .string || own == .symbol) && (type == .string || type == .symbol)
  }

  /// Looks a few values up in the index of a set or dictionary; nil where its keys have to be converted or compared.
  private static func probe(_ keys: borrowing Cell, for values: borrowing Cell) throws -> Cell? {
    let (set, dictionary): (SetObject?, DictionaryObject?) = (keys.set, keys.dictionary)
    guard let type: ElementType = set?.elements.type ?? dictionary?.keyType,
      let count: Int = values.isScalar ? 1 : values.vector.flatMap({ $0.storage.isNested ? nil : $0.count }),
      Shortcut.keyLookups.pays(set?.count ?? dictionary?.count ?? 0, from: 8 * count, eager: 0),
      isIndexed(values.elementType, among: type)
    else { return nil }
    return try OperatorKernel.mapElements(values, "in") { values in
      let found = try FixedVector(.bool, count: values.count)
      for row in 0..<values.count {
        let value: Cell = values.cell(at: row)
        found.pointer(Int8.self)[row] = try set?.contains(value) ?? dictionary?.contains(value) == true ? 1 : 0
      }
      return found
    }
  }

  private static func keyVector(_ keys: borrowing Cell) throws -> Vector {
    switch keys.heapKind {
    case .set: return keys.unsafeObject(as: SetObject.self).elements
    case .dictionary: return try keys.unsafeObject(as: DictionaryObject.self).keys
    case .matrix: return keys.unsafeObject(as: MatrixObject.self).values
    case .pair: return keys.unsafeObject(as: PairObject.self).elements
    case .vector:
      let vector = keys.unsafeObject(as: Vector.self)
      return (vector as? ArrayVector)?.values ?? vector
    case .table:
      let columns = try keys.unsafeObject(as: Table.self).snapshotForQuery().columns
      guard columns.count == 1 else {
        throw KernelError.shape("`in` needs a table of one column, got \(columns.count) columns")
      }
      return columns[0]
    case .function, .code, .instance, .resource:
      throw KernelError.type("`in` is not defined for a \(keys.elementType.name)")
    case nil, .string, .wide: return try Vector.repeating(keys, count: 1)
    }
  }

  /// - Parameter values: for several key columns a tuple with the values of each; for one column they can be a scalar
  ///   or vector.
  private static func contains(_ values: borrowing Cell, inKeysOf table: Table) throws -> Cell {
    guard let tuple = values.tuple else {
      return try OperatorKernel.mapElements(try plain(values), "in") { try table.holds([$0]) }
    }
    let answers = try table.holds(
      try (0..<tuple.count).map { place in
        let key = tuple.cell(at: place)
        return try key.vector ?? Vector.repeating(key, count: 1)
      })
    let isOneKey = (0..<tuple.count).allSatisfy { tuple.cell(at: $0).isScalar }
    return isOneKey ? answers.cell(at: 0) : .vector(answers)
  }

  /// A set as the vector of its members.
  private static func plain(_ values: borrowing Cell) throws -> Cell {
    if let set = values.set { return .vector(set.elements) }
    return values.copy()
  }

  private static func contains(_ values: borrowing Cell, inTuple keys: AnyVector) throws -> Cell {
    if values.isScalar || values.vector?.storage.isNested == false, let lists = try typedLists(keys) {
      return try OperatorKernel.mapElements(values, "in") { try contains($0, inAnyOf: lists) }
    }
    if values.isScalar { return .bool(try isMember(values, of: keys)) }
    let vector = try FlatOrTuple.elements(values)
    let result = try FixedVector(.bool, count: vector.count)
    for row in 0..<vector.count {
      result.pointer(Int8.self)[row] = try isMember(vector.cell(at: row), of: keys) ? 1 : 0
    }
    return .vector(result)
  }

  /// The members of a tuple, one list for each type; nil when a member is no scalar.
  static func typedLists(_ tuple: AnyVector) throws -> [Vector]? {
    var lists: [Vector] = []
    for index in 0..<tuple.count {
      let member = tuple.cell(at: index)
      let (type, scale) = (member.elementType, member.scale)
      guard member.isScalar, type.category != .other else { return nil }
      if let list = lists.first(where: { $0.type == type && $0.scale == scale }) {
        try list.append(member)
      } else {
        lists.append(try Vector.repeating(member, count: 1))
      }
    }
    return lists
  }

  /// `x in (a, b)` is `x = a or x = b`: every member is compared by itself. Among members of several types, those that
  /// cannot be compared with `x` are not equal to it.
  private static func contains(_ values: Vector, inAnyOf lists: [Vector]) throws -> Vector {
    let result = try FixedVector(.bool, count: values.count)
    result.pointer(Int8.self).update(repeating: 0, count: values.count)
    for list in lists where lists.count == 1 || isComparable(values.type, list.type) {
      let answers = try contains(values, in: list)
      for row in 0..<values.count { result.pointer(Int8.self)[row] |= answers.pointer(Int8.self)[row] }
    }
    return result
  }

  private static func isComparable(_ left: ElementType, _ right: ElementType) -> Bool {
    let isText = (left.isLiteral || left == .char, right.isLiteral || right == .char)
    if isText.0 && isText.1 { return true }
    let (hasMoment, hasWide) = (left.isTemporal || right.isTemporal, left.category == .wide || right.category == .wide)
    if left.isLiteral || right.isLiteral { return hasMoment || hasWide }
    return left.isTemporal == right.isTemporal && (left.category == .wide) == (right.category == .wide)
  }

  private static func isMember(_ value: borrowing Cell, of keys: AnyVector) throws -> Bool {
    try (0..<keys.count).contains { index in
      try keys.withCell(index) { try ObjectEquality.equals($0, value, tolerance: 0, ignoringType: true) }
    }
  }

  /// One answer per element of a flat vector.
  static func contains(_ values: Vector, in keys: Vector) throws -> Vector {
    if values.type == .void { return try Vector.repeating(.bool(keys.hasNull), count: values.count) }
    if keys.type == .void || keys.count == 0 {
      return try Vector.repeating(.bool(false), count: values.count)
    }
    let (values, keys) = try aligned(values, keys)
    if let mapped = try values.mappingDictionary(SerialThreads(), { try contains($0, in: keys) }) { return mapped }
    let members = values.count >= max(keys.count, 1024) ? try MemberSet(keys: keys, for: values.type) : nil
    if let found = try members?.contains(values) { return found }
    if values.storage == .string { return try TextIndex(keys, SerialThreads()).contains(values) }
    let result = try FixedVector(.bool, count: values.count)
    let target = result.pointer(Int8.self)
    switch values.storage {
    case .int8: try search(values.pointer(Int8.self), values.count, keys.pointer(Int8.self), keys.count, target)
    case .int16: try search(values.pointer(Int16.self), values.count, keys.pointer(Int16.self), keys.count, target)
    case .int32: try search(values.pointer(Int32.self), values.count, keys.pointer(Int32.self), keys.count, target)
    case .int64: try search(values.pointer(Int64.self), values.count, keys.pointer(Int64.self), keys.count, target)
    case .symbol: searchSymbols(values, keys, target)
    default: try searchCells(values, keys, target)
    }
    return result
  }

  private static func search<Element: FixedWidthInteger>(
    _ values: UnsafeMutablePointer<Element>, _ count: Int, _ keys: UnsafeMutablePointer<Element>, _ keyCount: Int,
    _ result: UnsafeMutablePointer<Int8>
  ) throws {
    if (1...comparedKeysMax).contains(keyCount) {
      let (a, b, c, d) = (keys[0], keys[1 % keyCount], keys[2 % keyCount], keys[3 % keyCount])
      return try Interruption.inChunks(count) { start, end in
        for row in start..<end {
          let value = values[row]
          result[row] = (value == a ? 1 : 0) | (value == b ? 1 : 0) | (value == c ? 1 : 0) | (value == d ? 1 : 0)
        }
      }
    }
    let members = IntegerMembers(keyCount) { Int64(truncatingIfNeeded: keys[$0]) }
    var row = 0
    while row < count {
      try Interruption.check(atRow: row)
      result[row] = members.contains(Int64(truncatingIfNeeded: values[row])) ? 1 : 0
      row &+= 1
    }
  }

  private static func searchSymbols(_ values: Vector, _ keys: Vector, _ result: UnsafeMutablePointer<Int8>) {
    guard let symbols = values as? SymbolVector else { return }
    // A string that the dictionary lacks is in no row.
    let known: [Int32] = (0..<keys.count).compactMap { symbols.dictionary.code(of: keys.text(at: $0)) }
    let codes = symbols.pointer(Int32.self)
    guard symbols.dictionary.count <= 8 * symbols.count else {
      let members = IntegerMembers(known.count) { Int64(known[$0]) }
      for row in 0..<symbols.count { result[row] = members.contains(Int64(codes[row])) ? 1 : 0 }
      return
    }
    var answers = [Int8](repeating: 0, count: symbols.dictionary.count)
    for code in known { answers[Int(code)] = 1 }
    for row in 0..<symbols.count { result[row] = answers[Int(codes[row])] }
  }

  private static func searchCells(_ values: Vector, _ keys: Vector, _ result: UnsafeMutablePointer<Int8>) throws {
    let index = try KeyIndex(over: keys)
    for row in 0..<values.count {
      try Interruption.check(atRow: row)
      result[row] = index.find(row, of: values, in: keys) != nil ? 1 : 0
    }
  }

  /// Both of one type.
  private static func aligned(_ values: Vector, _ keys: Vector) throws -> (Vector, Vector) {
    let types = (values.type, keys.type)
    if types.0 == types.1, values.scale == keys.scale { return (values, keys) }
    if types.0 == .symbol, types.1.isLiteral || types.1 == .char { return (values, keys) }
    if types.0.isNumeric, types.1.isNumeric {
      let common = types.0.isFloating && types.1.isIntegerLike ? .double : NumericOperators.promoted(types.0, types.1)
      return (try values.cast(to: common), try keys.cast(to: common))
    }
    if types.0.isLiteral || types.0 == .char, types.1.isLiteral || types.1 == .char {
      return (try values.cast(to: .string), try keys.cast(to: .string))
    }
    if types.0.isLiteral, types.1.isTemporal || types.1.category == .wide {
      return (try values.read(as: types.1), keys)
    }
    if types.1.isLiteral, types.0.isTemporal || types.0.category == .wide {
      return (values, try keys.read(as: types.0))
    }
    if types.0 == .bool && types.1.isLiteral || types.0.isLiteral && types.1 == .bool {
      // A BOOL equals its word, as with `==`.
      func codes(_ side: Vector) throws -> Vector {
        guard side.type.isLiteral else { return try side.cast(to: .int) }
        let codes = try Vector.empty(.int, capacity: side.count)
        for row in 0..<side.count {
          let text = side.text(at: row).lowercased()
          guard Double(text) == nil else { throw incomparable(types.0, types.1) }
          try codes.append(text.isEmpty ? .void : .integer(text == "true" ? 1 : text == "false" ? 0 : 2, .int))
        }
        return codes
      }
      return (try codes(values), try codes(keys))
    }
    if types.0.isTemporal, types.1.isTemporal {
      guard let common = TemporalOperators.commonType(types.0, types.1) else { throw incomparable(types.0, types.1) }
      return (try TemporalAlignment.convert(values, to: common), try TemporalAlignment.convert(keys, to: common))
    }
    if types.1.isDecimal, let exact = try DecimalScale.alignedForSearch(values, keys) { return exact }
    if types.1.isDecimal, types.0.isIntegerLike || types.0.isLiteral {
      return (try values.cast(to: types.1, scale: keys.scale), keys)
    }
    if types.0.isDecimal && types.1.isNumeric || types.0.isNumeric && types.1.isDecimal {
      return (try values.cast(to: .double), try keys.cast(to: .double))
    }
    if types.0.isTemporal, types.1.isIntegerLike {
      return (try TemporalOperators.raw(values).cast(to: .long), try keys.cast(to: .long))
    }
    throw incomparable(types.0, types.1)
  }

  private static func incomparable(_ left: ElementType, _ right: ElementType) -> KernelError {
    .type("`in` is not defined for \(left.name) among \(right.name)")
  }
}

/// The elements of a value that has several.
enum FlatOrTuple {
  /// - Throws: `.type` when `value` is no vector, set or matrix.
  static func elements(_ value: borrowing Cell) throws -> Vector {
    switch value.heapKind {
    case .vector: return value.unsafeObject(as: Vector.self)
    case .set: return value.unsafeObject(as: SetObject.self).elements
    case .matrix: return value.unsafeObject(as: MatrixObject.self).values
    case .pair: return value.unsafeObject(as: PairObject.self).elements
    default: throw KernelError.type("a vector is expected, got a \(value.form)")
    }
  }
}

/// A set of 64-bit integers that is built once and then asked.
struct IntegerMembers {
  private var slots: [Int64]
  private var isTaken: [Bool]
  private let mask: Int

  init(_ count: Int, _ member: (Int) -> Int64) {
    var capacity = 16
    while capacity < count * 2 { capacity *= 2 }
    mask = capacity - 1
    slots = Array(repeating: 0, count: capacity)
    isTaken = Array(repeating: false, count: capacity)
    for index in 0..<count { insert(member(index)) }
  }

  private mutating func insert(_ value: Int64) {
    var slot = Int(truncatingIfNeeded: KeyHash.mix(UInt64(bitPattern: value))) & mask
    while isTaken[slot], slots[slot] != value { slot = (slot + 1) & mask }
    slots[slot] = value
    isTaken[slot] = true
  }

  @inline(__always)
  func contains(_ value: Int64) -> Bool {
    var slot = Int(truncatingIfNeeded: KeyHash.mix(UInt64(bitPattern: value))) & mask
    while isTaken[slot] {
      if slots[slot] == value { return true }
      slot = (slot + 1) & mask
    }
    return false
  }
}
