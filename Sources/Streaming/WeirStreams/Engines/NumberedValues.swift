import WeirTables

/// The different values of a key column, numbered in the order in which they first come.
struct NumberedValues {
  private let storage: Storage
  private let isInteger: Bool
  private var integers = NumberedIntegers()
  /// The values of a column of strings or symbols. Their codes follow their order, except that null has code 0.
  private let texts: SymbolDictionary?
  private var numberOfNullText = Int.max
  /// The values of a column of neither integers nor strings, and their index.
  private var values: Vector
  private var index = KeyIndex()
  /// For symbols the number of each code of `dictionary`; -1 for one that has not come.
  private var numberOfCode: [Int32] = []
  private var dictionary: SymbolDictionary?
  /// The rows that have come with other dictionaries since.
  private var rowsOfOthers = 0

  /// - Parameter column: of the type that is to come.
  init(_ column: Vector) throws {
    (storage, isInteger) = (column.storage, column.storage.isInteger)
    texts = column.storage == .string || column.storage == .symbol ? SymbolDictionary() : nil
    values = try column.emptyLike(capacity: 0)
  }

  var count: Int {
    if let texts { return numberOfNullText == .max ? texts.count - 1 : texts.count }
    return isInteger ? integers.count : values.count
  }

  @inline(__always)
  private func number(ofText code: Int32) -> Int {
    code == 0 ? numberOfNullText : Int(code) <= numberOfNullText ? Int(code) - 1 : Int(code)
  }

  /// The number of a scalar of the column's type; nil when it has not come yet.
  @inline(__always)
  func known(_ value: borrowing Cell) -> Int? {
    if isInteger { return integers.known(Int64(bitPattern: value.raw.bits)) }
    guard let texts else { return index.find(value, in: values) }
    guard let code = texts.code(of: value), code > 0 || numberOfNullText != .max else { return nil }
    return number(ofText: code)
  }

  /// As `known`, for a caller that would else copy all references of this value.
  @inline(never)
  mutating func knownInPlace(_ value: borrowing Cell) -> Int? { known(value) }

  /// The number of a scalar of the column's type, which may be new.
  mutating func number(adding value: borrowing Cell) throws -> Int {
    try isInteger ? integers.number(of: Int64(bitPattern: value.raw.bits)) : number(of: value)
  }

  /// Writes the number of each value.
  mutating func write(_ column: Vector, into numbers: UnsafeMutablePointer<Int32>) throws {
    switch storage {
    case .int8: integers.write(column.pointer(Int8.self), count: column.count, into: numbers)
    case .int16: integers.write(column.pointer(Int16.self), count: column.count, into: numbers)
    case .int32: integers.write(column.pointer(Int32.self), count: column.count, into: numbers)
    case .int64: integers.write(column.pointer(Int64.self), count: column.count, into: numbers)
    case .symbol: try write(symbols: column, into: numbers)
    default:
      for row in 0..<column.count {
        try Interruption.check(atRow: row)
        numbers[row] = Int32(try number(of: column.cell(at: row)))
      }
    }
  }

  private mutating func write(symbols column: Vector, into numbers: UnsafeMutablePointer<Int32>) throws {
    guard let symbols = column as? SymbolVector else { preconditionFailure("symbols in a vector of another kind") }
    if dictionary !== symbols.dictionary {
      // Two inputs may take turns. Their few rows must not pay for an array as long as their dictionaries.
      rowsOfOthers += symbols.count
      guard 8 * rowsOfOthers >= symbols.dictionary.count else {
        for row in 0..<symbols.count { numbers[row] = Int32(number(adding: symbols.symbol(at: row))) }
        return
      }
      rowsOfOthers = 0
      dictionary = symbols.dictionary
      numberOfCode.removeAll(keepingCapacity: true)
    }
    let codes = symbols.pointer(Int32.self)
    for row in 0..<symbols.count {
      let code = Int(codes[row])
      if code < numberOfCode.count, numberOfCode[code] >= 0 {
        numbers[row] = numberOfCode[code]
        continue
      }
      if code >= numberOfCode.count {
        numberOfCode += Array(repeating: -1, count: max(code + 1, numberOfCode.count * 2) - numberOfCode.count)
      }
      numberOfCode[code] = Int32(number(adding: symbols.symbol(at: row)))
      numbers[row] = numberOfCode[code]
    }
  }

  private mutating func number(adding text: String) -> Int {
    guard let texts else { preconditionFailure("a text in a column of another type") }
    if text.isEmpty, numberOfNullText == .max { numberOfNullText = count }
    return number(ofText: texts.code(adding: text))
  }

  private mutating func number(of value: borrowing Cell) throws -> Int {
    if texts != nil { return number(adding: value.stringValue ?? value.text) }
    if let known = index.find(value, in: values) { return known }
    try values.append(value)
    _ = index.insert(values.count - 1, values)
    return values.count - 1
  }
}
