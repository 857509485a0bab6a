import WeirAnalytics
import WeirRuntime
import WeirTables

// From one type to another. The functions that are named after types convert any form, and without an argument give the
// null of their type.
extension StandardCatalog {
  static let conversion: [Builtin] = conversionToNumbers + conversionToTexts + conversionOfBits

  /// The function called `name`, which converts to `type`.
  @inline(never)
  private static func caster(_ name: String, _ type: ElementType) -> Builtin {
    let cast = Builtin("\(name)([X])", scalar: { Cell.keptNumber($0, as: type) }, rowwiseFrom: 1) { call in
      guard call.has(0) else { return .null(type) }
      return try converted(call, to: type)
    }
    return type.isNumeric ? cast.onScalars { ScalarForms.converted($0, to: type) } : cast
  }

  /// A tuple stays a tuple where its elements become strings.
  private static func converted(_ call: borrowing Call, to type: ElementType) throws -> Cell {
    if call[0].isHeap { try ValueWalk.check() }
    switch call[0].heapKind {
    case .function, .code, .instance, .resource: if type == .string { return .string(try ConsoleDisplay.text(call[0])) }
    default: break
    }
    guard type.isLiteral, let tuple = call[0].tuple, !call.session.legacy.joinsTextsOfTuples else {
      return try castInPieces(call, to: type)
    }
    let texts = AnyVector(capacity: tuple.count)
    for index in 0..<tuple.count {
      try Interruption.check(atRow: index)
      texts.push(try call.withFirst(tuple.cell(at: index)) { try converted($0, to: type) })
    }
    if tuple.count == 0 { texts.typeIfEmpty = type }
    texts.isColumnar = tuple.isColumnar
    return .vector(texts)
  }

  private static let conversionToNumbers: [Builtin] = [
    caster("bool", .bool),
    caster("char", .char),
    caster("short", .short),
    caster("int", .int),
    caster("long", .long),
    caster("float", .float),
    caster("double", .double),
    decimal("decimal32", .decimal32),
    decimal("decimal64", .decimal64),
    decimal("decimal128", .decimal128),
    decimalType(.decimal32),
    decimalType(.decimal64),
    decimalType(.decimal128),
    Builtin("decimalMultiply(X, Y, scale)", rowwiseFrom: 1, body: decimalMultiply),
    Builtin("cast(X, Y)", rowwiseFrom: 1) { call in
      if let shape = call[1].pair { return .matrix(try reshaped(call, 0, shape)) }
      let (type, scale) = try call.elementType(1)
      guard TypeDesignator.isArray(call[1]) else { return try castInPieces(call, to: type, scale: scale) }
      return .vector(try arrayVector(call, 0, type, scale))
    }.onScalars { ScalarForms.cast($0) },
    Builtin("asis(obj)") { call in
      call[0].copy()
    }.takingRowByRow(0),
    Builtin("parseInteger(X, type, [radix=10])", aliases: ["parseInt"], body: parseInteger),
  ]

  private static func decimal(_ name: String, _ type: ElementType) -> Builtin {
    let most = DecimalScale.max(type)
    return Builtin("\(name)([X], [scale=0])", rowwiseFrom: 1) { call in
      let scale = try call.int(1, default: 0)
      guard scale >= 0, scale <= most else {
        throw KernelError.range("Scale out of bound (valid range: [0, \(most)], but get: \(scale))")
      }
      guard call.has(0) else { return .null(type, scale: scale) }
      return try castInPieces(call, to: type, scale: scale)
    }
  }

  /// `DECIMAL32(2)`: the constant of a type with a scale.
  private static func decimalType(_ type: ElementType) -> Builtin {
    let most = DecimalScale.max(type)
    return Builtin("\(type.name)(scale)") { call in
      let scale = try call.int(0)
      guard scale >= 0, scale <= most else {
        throw KernelError.range("Scale out of bound (valid range: [0, \(most)], but get: \(scale))")
      }
      return .int(TypeDesignator.constant(type, scale: scale))
    }
  }

  private static let conversionToTexts: [Builtin] = [
    Builtin("string([X])", scalar: { ScalarForms.text($0) }, rowwiseFrom: 1) { call in
      guard call.has(0) else { return .string("") }
      return try converted(call, to: .string)
    },
    caster("symbol", .symbol),
    caster("blob", .blob),
    caster("uuid", .uuid),
    caster("ipaddr", .ipAddress),
    caster("int128", .int128),
    caster("duration", .duration),
  ]
}

// MARK: Bodies

extension StandardCatalog {
  /// The elements of argument `index` as a matrix of the shape that a pair `rows:columns` gives; an end that is null
  /// follows from the other one.
  static func reshaped(_ call: borrowing Call, _ index: Int, _ shape: PairObject) throws -> MatrixObject {
    let values = try call[index].matrix?.values ?? call.vectorOrScalar(index)
    let ends = try (0..<2).map { end -> Int? in
      let size = try shape.elements.cell(at: end).asInt64()
      return size.isNull ? nil : Int(size)
    }
    guard values.storage != .any, values.storage != .array else {
      throw call.expected(index, "a vector of scalars or a matrix")
    }
    return try MatrixAssembly.reshaped(values, rows: ends[0], columns: ends[1])
  }

  /// Argument `index`, a tuple of vectors or a vector, as an array vector.
  private static func arrayVector(
    _ call: borrowing Call, _ index: Int, _ type: ElementType, _ scale: Int
  ) throws -> Vector {
    let rows = try ArrayVector(type, scale: scale)
    try rows.append(contentsOf: try call.vectorOrScalar(index))
    return rows
  }

  /// The product as `*` computes it, when `scale` is not possible: a factor is a float, or `scale` is out of range.
  private static func decimalMultiply(_ call: borrowing Call) throws -> Cell {
    let scale = try call.int(2)
    let (left, right) = (try call.vectorOrScalar(0), try call.vectorOrScalar(1))
    let scales = [left, right].filter { $0.type.isDecimal }.map(\.scale)
    guard !scales.isEmpty else { throw call.expected(0, "a DECIMAL") }
    let isPossible =
      scales.count == 1 ? scale == scales[0] : scale >= min(scales[0], scales[1]) && scale <= scales[0] + scales[1]
    guard isPossible, !left.type.isFloating, !right.type.isFloating else {
      return try OperatorKernel.apply(.multiply, call[0], call[1])
    }
    let product = try DecimalProduct.of(left, right, scale: scale)
    return call[0].isScalar && call[1].isScalar ? product.cell(at: 0) : .vector(product)
  }

  private static func parseInteger(_ call: borrowing Call) throws -> Cell {
    let type = try call.elementType(1).type
    let radix = try call.int(2, default: 10)
    guard type.category == .integral else { throw call.expected(1, "CHAR, SHORT, INT or LONG") }
    guard (2...16).contains(radix) else { throw call.invalid(2, "must be from 2 to 16") }
    func parsed(_ texts: Vector) throws -> Vector {
      guard texts.rowType.isLiteral else { throw call.expected(0, "strings") }
      return try inPieces(texts, call) { try TextRows.integers($0, type) { try IntegerText.leading($0, radix: radix) } }
    }
    switch call[0].form {
    case .scalar: return try parsed(try Vector.repeating(call[0], count: 1)).cell(at: 0)
    case .matrix:
      return .matrix(
        try call[0].matrix.map { try $0.withValues(try parsed($0.values)) } ?? { throw call.expected(0, "strings") }())
    case .pair: return .pair(PairObject(try parsed(try call[0].pair?.elements ?? call.vector(0))))
    default: return .vector(try parsed(try call.vector(0)))
    }
  }
}
