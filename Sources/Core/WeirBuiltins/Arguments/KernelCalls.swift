import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Gives a kernel of vectors the first argument, a scalar as a vector of one, and gives back what it was: a scalar for
/// a scalar, rows for rows.
func mapping(_ call: borrowing Call, _ kernel: (Vector) throws -> Vector) throws -> Cell {
  try naming(call.name) {
    guard let vector = call[0].vector else {
      guard call[0].isScalar else { throw call.expected(0, "a scalar or vector") }
      return try kernel(try Vector.repeating(call[0], count: 1)).cell(at: 0)
    }
    guard let array = vector as? ArrayVector else { return .vector(try kernel(vector)) }
    return .vector(ArrayVector(offsets: array.offsets, values: try kernel(array.values)))
  }
}

/// Applies a kernel of strings to all strings in the first argument: a scalar, a vector, the values of a matrix or
/// dictionary, the members of a tuple, the string columns of a table. Other columns of a table stay unchanged.
func mappingTexts(_ call: borrowing Call, _ kernel: (Vector) throws -> Vector) throws -> Cell {
  try naming(call.name) { try TextMapping.apply(call[0], kernel) }
}

/// Maps texts by a kernel that may run on several threads at once, each with some of the rows.
func mappingTextsInPieces(_ call: borrowing Call, _ kernel: (Vector) throws -> Vector) throws -> Cell {
  try mappingTexts(call) { try inPieces($0, call, kernel) }
}

extension Call {
  /// The first argument if it is one STRING. A kernel then reads its bytes where they are, without a vector.
  var singleText: StringObject? {
    guard self[0].heapKind == .string, self[0].elementType == .string, Shortcut.typedLoops.isOn else { return nil }
    return self[0].unsafeObject(as: StringObject.self)
  }
}

/// Maps each text to an INT.
func mappingTexts(_ call: borrowing Call, toInts body: (TextBytes) throws -> Int) throws -> Cell {
  guard call[0].heapKind == .string else { return try mappingTextsInPieces(call) { try TextRows.ints($0, body) } }
  var result: Int = 0
  try call[0].unsafeObject(as: StringObject.self).withBytes { result = try body($0) }
  return .int(Int32(truncatingIfNeeded: result))
}

/// Maps each text to a BOOL.
func mappingTexts(_ call: borrowing Call, toBools body: (TextBytes) throws -> Bool) throws -> Cell {
  guard let text = call.singleText else { return try mappingTextsInPieces(call) { try TextRows.bools($0, body) } }
  var result: Bool = false
  try text.withBytes { result = try body($0) }
  return .bool(result)
}

/// Maps each text to a string, with the parameters of `TextRows.strings`.
/// - Parameter direct: a quicker kernel for a whole vector; it gives nil where `body` has to do the work.
func editingTexts(
  _ call: borrowing Call, keepsType: Bool = false, direct: (StringVector) throws -> Vector? = { _ in nil },
  _ body: (TextBytes, inout [UInt8]) throws -> Void
) throws -> Cell {
  if let text = call.singleText {
    var result: [UInt8] = []
    result.reserveCapacity(24)
    try naming(call.name) { try text.withBytes { try body($0, &result) } }
    // A vector refuses a longer one.
    if result.count <= StringReference.lengthMax { return .string(ForeignBytes.text(result)) }
  }
  return try mappingTextsInPieces(call) { texts in
    if let strings = texts as? StringVector, let result = try direct(strings) { return result }
    return try TextRows.strings(texts, keepsType: keepsType, body)
  }
}

/// Runs a kernel that goes row by row in `RowBlocks`, for many strings or values of a fixed width outside a query.
/// Symbols stay whole, so that the kernel sees each value once.
func inPieces(_ vector: Vector, _ call: borrowing Call, _ kernel: (Vector) throws -> Vector) throws -> Vector {
  guard vector.count >= textRowsInPiecesMin, vector is StringVector || vector is FixedVector else {
    return try kernel(vector)
  }
  let threads = call.session.host.threads
  if let mapped = try vector.mappingDictionary(threads, { try inPieces($0, call, kernel) }) { return mapped }
  // These kernels are costly, so each thread gets several morsels of a short vector too.
  let least = ExecutionMode.size(256, eager: 1)
  let blockRows = min(RowBlocks.defaultBlockRows, max(least, vector.count / (16 * threads.parallelism)))
  let blocks = RowBlocks(rowCount: vector.count, blockRows: blockRows, threads)
  return try withoutActuallyEscaping(kernel) { kernel in
    try blocks.column { try kernel(vector.slice($0.lowerBound, $0.count)) }
  }
}

/// Applies a costly function to the numbers of an argument, on several threads; see `ElementMath.map`.
package func mappingNumbersInPieces(_ call: borrowing Call, _ index: Int, _ body: (Double) -> Double) throws -> Cell {
  let name = call.name
  guard let numbers = call[index].vector as? FixedVector else { return try ElementMath.map(call[index], name, body) }
  return .vector(try inPieces(numbers, call) { try ElementMath.map(.vector($0), name, body).vector ?? $0 })
}

/// Converts the first argument; on several threads where strings are read or written, or decimals are made.
func castInPieces(_ call: borrowing Call, to type: ElementType, scale: Int = 0) throws -> Cell {
  let result = try castUnchecked(call, to: type, scale: scale)
  try call.checkCast(to: type, scale: scale, result: result)
  guard type.isFloating, case let own = call[0].elementType, own != type, call[0].set == nil,
    result.isScalar ? result.isNull : !own.isNumeric && !own.isDecimal, call.session.keepsFormerScalars(at: call.span)
  else { return result }
  return try OperatorKernel.mapElements(result, call.name) { try $0.withNullForNaN() }
}

private func castUnchecked(_ call: borrowing Call, to type: ElementType, scale: Int) throws -> Cell {
  if type.category == .integral, call[0].elementType.isDecimal { return try valueToRound(call).cast(to: type) }
  guard let vector = call[0].vector, vector.count >= textRowsInPiecesMin, vector.type != type, type != .symbol,
    vector is StringVector && !type.isLiteral || vector is FixedVector && (type.isLiteral || type.isDecimal)
  else { return try call[0].cast(to: type, scale: scale) }
  return .vector(try inPieces(vector, call) { try $0.cast(to: type, scale: scale) })
}

/// The first argument of a function that rounds it to an integer.
func valueToRound(_ call: borrowing Call) throws -> Cell {
  let isConverted = call[0].elementType.isDecimal && call.session.legacy.roundsDecimalsAsDoubles
  return isConverted ? try call[0].cast(to: .double) : call[0].copy()
}

/// The number of strings from which a second thread saves time.
private var textRowsInPiecesMin: Int { Shortcut.blocks.threshold(20_000) }

private enum TextMapping {
  static func apply(_ value: borrowing Cell, _ kernel: (Vector) throws -> Vector) throws -> Cell {
    switch value.heapKind {
    case .vector: return try applyToVector(value.unsafeObject(as: Vector.self), kernel)
    case .matrix:
      let matrix = value.unsafeObject(as: MatrixObject.self)
      return .matrix(try matrix.withValues(try kernel(matrix.values)))
    case .table: return try applyToTable(value.unsafeObject(as: Table.self), kernel)
    case .dictionary:
      let dictionary = value.unsafeObject(as: DictionaryObject.self)
      let values = try applyToVector(try dictionary.values, kernel)
      guard let vector = values.vector else { return values }
      return .dictionary(
        try DictionaryObject(keys: try dictionary.keys, values: vector, isOrdered: dictionary.isOrdered))
    case .pair:
      return .pair(PairObject(try kernel(value.unsafeObject(as: PairObject.self).elements)))
    default:
      guard value.isScalar else { throw KernelError.type("a string is expected, got \(ValueDescription.short(value))") }
      return try kernel(try Vector.repeating(value, count: 1)).cell(at: 0)
    }
  }

  private static func applyToVector(_ vector: Vector, _ kernel: (Vector) throws -> Vector) throws -> Cell {
    if let array = vector as? ArrayVector {
      return .vector(ArrayVector(offsets: array.offsets, values: try kernel(array.values)))
    }
    guard let tuple = vector as? AnyVector else { return .vector(try kernel(vector)) }
    let result = AnyVector(capacity: tuple.count)
    for index in 0..<tuple.count { result.push(try apply(tuple.cell(at: index), kernel)) }
    result.isColumnar = tuple.isColumnar
    return .vector(result)
  }

  private static func applyToTable(_ table: Table, _ kernel: (Vector) throws -> Vector) throws -> Cell {
    .table(try NonKeyColumns(table).map { $1.type.isLiteral || $1.type == .char ? try kernel($1) : $1 })
  }
}
