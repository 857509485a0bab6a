import WeirHost
import WeirRuntime
import WeirTables

extension Session {
  /// Defines a function of scalars. For vectors and the columns of a query it is applied element by element.
  ///
  /// ```swift
  /// try session.register("fee(amount, [rate])") { (amount: Double, rate: Double?) in amount * (rate ?? 0.001) }
  /// ```
  ///
  /// - Parameters:
  ///   - signature: as for a function of `Value`s, or the name alone.
  ///   - body: an optional parameter gets nil for a null or an omitted argument. Where another parameter would get a
  ///     null, the result is null without a call. Scalars are repeated beside vectors, which must have one length.
  /// - Throws: `WeirError` of kind `syntax` for an invalid signature, `arguments` when `body` has other parameters.
  @_disfavoredOverload
  public func register<each Argument: ScalarConvertible, Result: ScalarConvertible>(
    _ signature: String, _ body: @escaping @Sendable (repeat each Argument) throws -> Result
  ) throws {
    var types: [String] = []
    for type in repeat (each Argument).self { types.append(type.scalarType) }
    try register(signature, types, giving: Result.scalarType) { row in
      do {
        return try body(repeat try row.next((each Argument).self)).scalarElement
      } catch is TypedRow.NullArgument {
        return .null
      }
    }
  }

  private func register(
    _ signature: String, _ types: [String], giving resultName: String,
    _ body: @escaping @Sendable (TypedRow) throws -> ScalarElement
  ) throws {
    let parameters = types.indices.map { "x\($0 + 1)" }.joined(separator: ", ")
    let complete = signature.contains("(") ? signature : "\(signature)(\(parameters))"
    guard let resultType = ElementType(named: resultName) else {
      throw WeirError(kind: "type", message: "there is no type `\(resultName)`")
    }
    let name = String(complete.prefix { $0 != "(" })
    let function = try HostFunction.make(complete) { arguments in
      try TypedRow(of: name, arguments, count: types.count).results(of: resultType, body)
    }
    guard function.parameters.most == types.count else {
      throw WeirError(kind: "arguments", message: "`\(complete)` does not fit a closure of \(types.count) parameters")
    }
    context.register(function, as: function.name)
  }
}

/// The arguments of a typed function, read one row at a time.
private final class TypedRow {
  struct NullArgument: Error {}

  private let function: String
  /// A scalar is a vector of one element, with the stride 0.
  private var arguments: [(vector: Vector, stride: Int)] = []
  private var (row, position) = (0, 0)

  init(of function: String, _ values: [Value?], count: Int) throws {
    self.function = function
    for index in 0..<count {
      let value = (index < values.count ? values[index] : nil) ?? .null
      guard value.form == .scalar || value.form == .vector else {
        throw KernelError.type("\(function): argument \(index + 1) must be a scalar or vector, got a \(value.form)")
      }
      arguments.append(try value.content.vector.map { ($0, 1) } ?? (Vector.repeating(value.content, count: 1), 0))
    }
  }

  func results(of type: ElementType, _ body: (TypedRow) throws -> ScalarElement) throws -> Value {
    let counts = Set(arguments.filter { $0.stride == 1 }.map(\.vector.count))
    guard counts.count <= 1 else { throw KernelError.shape("\(function): the vectors differ in length") }
    let results = try Vector.empty(type, capacity: counts.first ?? 1)
    for row in 0..<(counts.first ?? 1) {
      try Interruption.check(atRow: row)
      (self.row, position) = (row, 0)
      switch try body(self) {
      case .null: try results.append(.null(type))
      case .bool(let flag): try results.append(.bool(flag))
      case .integer(let integer): try results.append(.long(integer))
      case .number(let number): try results.append(.double(number))
      case .text(let text): try results.append(.string(text))
      }
    }
    return Value(counts.isEmpty ? results.cell(at: 0) : .vector(results))
  }

  /// The next argument of the row.
  /// - Throws: `NullArgument`; `.type` for an element of another type.
  func next<Argument: ScalarConvertible>(_ type: Argument.Type) throws -> Argument {
    let (vector, stride) = arguments[position]
    position += 1
    let cell = vector.cell(at: row * stride)
    if let element = try TypedRow.element(cell), let argument = Argument(element: element) { return argument }
    guard !cell.isNull else { throw NullArgument() }
    throw KernelError.type(
      "\(function): argument \(position) must be \(type.scalarType), got \(ValueDescription.short(cell))")
  }

  private static func element(_ cell: borrowing Cell) throws -> ScalarElement? {
    guard cell.isScalar else { return nil }
    guard !cell.isNull else { return .null }
    switch cell.elementType.category {
    case .logical: return .bool(cell.rawInteger != 0)
    case .integral, .temporal: return .integer(cell.rawInteger)
    case .floating, .decimal: return .number(try cell.asDouble())
    default: return cell.stringValue.map(ScalarElement.text)
    }
  }
}
