import WeirSeries
import WeirTables

// Vectors: reading their columns, and new ones.
extension Value {
  /// The numbers of a vector, read in place; nil for other values, and when the elements have another storage: see
  /// `ColumnNumber`. A script can convert other types, and DECIMAL, as in `double(x)`.
  public func column<Number: ColumnNumber & Equatable>(of number: Number.Type = Number.self) -> Column<Number>? {
    guard let vector = content.vector, vector.storage == Value.storage(of: number), !vector.type.isDecimal else {
      return nil
    }
    // A new header: writes through other headers do not change this one.
    return Column(vector.sharingHeader())
  }

  /// The strings of a STRING, SYMBOL or BLOB vector, nil for nulls; a copy. Nil for other values.
  public var texts: [String?]? {
    guard let vector = content.vector, vector.type.isLiteral, vector.storage != .array else { return nil }
    return (0..<vector.count).map { vector.isNull(at: $0) ? nil : vector.text(at: $0) }
  }

  /// The element of a vector, pair or set at `index`; of an array vector, a row as a vector; of a table, a row as a
  /// dictionary by column names.
  /// - Precondition: this is one of them, and `index` is below `count`. `element(at:)` checks that instead.
  public subscript(index: Int) -> Value {
    guard let element = element(at: index) else { preconditionFailure("no element \(index) in a \(form) of \(count)") }
    return element
  }

  /// The element or row that the subscript gives; nil for other values, and when there is none at `index`.
  public func element(at index: Int) -> Value? {
    guard index >= 0, index < count else { return nil }
    // A row that exists fails only when memory does not hold its names.
    if form == .table { return try? Value(Indexing.read(content, .long(index))) }
    let vector = content.vector ?? content.pair?.elements ?? content.set?.elements
    if let strings = vector as? StringVector, strings.bytes(at: index).isEmpty, !strings.isNull(at: index) {
      return Value(strings.cell(at: index), origins: [.emptyText])
    }
    return vector.map { Value($0.cell(at: index), origins: zoneOrigins) }
  }

  /// The elements of a pair or set, the values of a dictionary, or the numbers of a matrix column by column, as a
  /// vector; nil for other values.
  /// - Throws: `WeirError` of kind `memory`.
  public var elements: Value? {
    get throws {
      let content = content
      let dictionary = try WeirError.catching { try content.dictionary?.values }
      let vector = content.pair?.elements ?? content.set?.elements ?? content.matrix?.values ?? dictionary
      return vector.map { Value(.vector($0.sharingHeader())) }
    }
  }

  /// The keys of a dictionary, in the order of its `elements`; nil for other values.
  /// - Throws: `WeirError` of kind `memory`.
  public var keys: Value? {
    get throws { try WeirError.catching { try content.dictionary?.keys }.map { Value(.vector($0)) } }
  }

  /// A vector of numbers, copied once. NaN becomes null.
  ///
  /// - Parameter type: the language's name of a type that is stored as `Number`, such as `TIMESTAMP` for `Int64`; nil
  ///   takes `Number.columnType`. Functions of the language make other types, as in
  ///   `session.call("decimal64", prices, Value(2))`.
  /// - Throws: `WeirError` of kind `type` when `type` has another storage, `memory` when there is not enough.
  public init<Number: ColumnNumber>(_ numbers: [Number], type: String? = nil) throws {
    try self.init(count: numbers.count, type: type) { (target: UnsafeMutableBufferPointer<Number>) in
      _ = target.update(from: numbers)
    }
  }

  /// A vector in which nil is null.
  /// - Throws: as `init(_:type:)`.
  public init<Number: ColumnNumber>(_ numbers: [Number?], type: String? = nil) throws {
    try self.init(count: numbers.count, type: type) { (target: UnsafeMutableBufferPointer<Number>) in
      for index in numbers.indices { target[index] = numbers[index] ?? Number.columnNull }
    }
  }

  /// A vector of LONG.
  /// - Throws: `WeirError` of kind `memory`.
  public init(_ integers: [Int]) throws {
    try self.init(integers.map { Int64($0) })
    hasNullInteger = integers.contains(.min)
  }

  /// A vector of LONG in which nil is null.
  /// - Throws: `WeirError` of kind `memory`.
  public init(_ integers: [Int?]) throws {
    try self.init(integers.map { $0.map { Int64($0) } })
    hasNullInteger = integers.contains(Int.min)
  }

  /// A vector whose elements `fill` writes directly, without a copy.
  ///
  /// - Parameters:
  ///   - type: as in `init(_:type:)`.
  ///   - fill: writes `count` numbers, `Number.columnNull` or NaN for nulls.
  /// - Throws: `WeirError` of kind `type`, `range` for a negative count or `memory`, and what `fill` throws.
  public init<Number: ColumnNumber>(
    count: Int, type: String? = nil, fill: (UnsafeMutableBufferPointer<Number>) throws -> Void
  ) throws {
    let vector = try WeirError.catching { try Value.makeVector(Number.self, count: count, type: type) }
    try withExtendedLifetime(vector) {
      try fill(UnsafeMutableBufferPointer(start: vector.pointer(Number.self), count: count))
      switch vector.storage {
      case .double: Value.replaceNaN(in: UnsafeMutableBufferPointer(start: vector.pointer(Double.self), count: count))
      case .float: Value.replaceNaN(in: UnsafeMutableBufferPointer(start: vector.pointer(Float.self), count: count))
      default: break
      }
    }
    self.init(Cell.vector(vector))
  }

  /// A vector of BOOL.
  /// - Throws: `WeirError` of kind `memory`.
  public init(_ flags: [Bool]) throws { try self.init(flags.map { $0 ? 1 : 0 as Int8 }, type: "BOOL") }

  /// A vector of STRING; nil gives the empty string, which is null.
  public init(_ texts: [String?]) throws {
    self.init(Cell.vector(try WeirError.catching { try StringVector(texts.map { $0 ?? "" }) }))
  }

  /// A vector of SYMBOL, for columns with few distinct strings.
  /// - Throws: `WeirError` of kind `memory`.
  public init(symbols texts: [String?]) throws {
    self.init(Cell.vector(try WeirError.catching { try StringVector(texts.map { $0 ?? "" }).cast(to: .symbol) }))
  }

  /// The language has null in its place.
  private static func replaceNaN<Number: ColumnNumber & FloatingPoint>(in numbers: UnsafeMutableBufferPointer<Number>) {
    for index in numbers.indices where numbers[index].isNaN { numbers[index] = Number.columnNull }
  }

  /// A tuple: a vector of values of any form and type.
  public init(tuple members: [Value]) {
    let tuple = AnyVector(capacity: members.count)
    for member in members { tuple.push(member.heldCell.deepCopyIfPossible()) }
    self.init(Cell.vector(tuple))
    hasNullInteger = members.contains { $0.hasNullInteger }
  }

  private static func makeVector<Number: ColumnNumber>(
    _ number: Number.Type, count: Int, type name: String?
  ) throws -> FixedVector {
    let wanted = name ?? Number.columnType
    guard let type = ElementType(named: wanted) else { throw KernelError.type("there is no type `\(wanted)`") }
    guard type.storage == storage(of: number), !type.isDecimal, type != .void else {
      throw KernelError.type("\(type.name) is not stored as \(number)")
    }
    guard count >= 0 else { throw KernelError.range("a vector cannot have \(count) elements") }
    return try FixedVector(type, count: count)
  }

  private static func storage(of number: any ColumnNumber.Type) -> Storage {
    switch number {
    case is Int8.Type: .int8
    case is Int16.Type: .int16
    case is Int32.Type: .int32
    case is Int64.Type: .int64
    case is Float.Type: .float
    default: .double
    }
  }
}
