import WeirHost
import WeirRuntime
import WeirSeries
import WeirTables

/// The arguments of a typed function, read one row at a time, and its results.
final class TypedRow {
  struct NullArgument: Error {}

  private struct Parameter {
    /// A scalar is a vector of one element, with the stride 0.
    let vector: Vector
    let stride: Int
    /// Nil for a type that is made from a `ScalarElement`.
    let exactType: (any FieldScalar.Type)?
    let origin: ColumnOrigin?
  }

  /// The scale of decimal results. A query needs one that does not depend on the values.
  private static let resultScale: Int = 18

  private let function: String
  /// Nil unless a query on time-series tables calls the function.
  private let series: CallOrigins? = CallOrigins.current.value
  private var parameters: [Parameter] = []
  /// Nil if all arguments are scalars.
  private let rowCount: Int?
  private let givesInstants: Bool
  private let column: Vector
  private var row: Int = 0
  private var position: Int = 0

  /// - Parameter asFields: whether the results are those of a `FieldScalar`.
  init(
    of function: String, _ values: [Value?], _ types: [(any FieldScalar.Type)?], giving type: ElementType,
    asFields: Bool
  ) throws {
    self.function = function
    for (index, exactType) in types.enumerated() {
      let value: Value = (index < values.count ? values[index] : nil) ?? .null
      guard value.form == .scalar || value.form == .vector else {
        throw KernelError.type("\(function): argument \(index + 1) must be a scalar or vector, got a \(value.form)")
      }
      let vector: Vector = try value.content.vector ?? Vector.repeating(value.content, count: 1)
      let origin: ColumnOrigin? = exactType != nil && vector.type.hasDate ? try series?.origin(of: vector) : nil
      parameters.append(
        Parameter(vector: vector, stride: value.form == .vector ? 1 : 0, exactType: exactType, origin: origin))
    }
    let counts: Set<Int> = Set(parameters.filter { $0.stride == 1 }.map(\.vector.count))
    guard counts.count <= 1 else { throw KernelError.shape("\(function): the vectors differ in length") }
    rowCount = counts.first
    givesInstants = asFields && type == .timestamp
    column = try Vector.empty(
      givesInstants ? series?.timeType ?? type : type, capacity: counts.first ?? 1,
      scale: asFields && type.isDecimal ? Self.resultScale : 0)
  }

  /// - Parameter body: reads the arguments of a row, and adds its result.
  func results(_ body: (TypedRow) throws -> Void) throws -> Value {
    // A script that the function runs is no part of the query.
    CallOrigins.current.value = nil
    defer { CallOrigins.current.value = series }
    for row in 0..<(rowCount ?? 1) {
      try Interruption.check(atRow: row)
      self.row = row
      position = 0
      try body(self)
    }
    let shown: Vector = givesInstants ? try series?.showing(column) ?? column : column
    return Value(rowCount == nil ? shown.cell(at: 0) : .vector(shown))
  }

  // MARK: Arguments

  /// The next argument of the row.
  /// - Throws: `NullArgument`; `.type` for an element of another type.
  func next<Argument: ScalarConvertible>(_ type: Argument.Type) throws -> Argument {
    let (vector, index) = (parameters[position].vector, row * parameters[position].stride)
    position += 1
    if let exactType = parameters[position - 1].exactType, let argument = exact(exactType, as: type, at: index) {
      return argument
    }
    let cell: Cell = vector.cell(at: index)
    // A cell takes the empty string of a time-series table for null.
    let isEmptyText: Bool = cell.isNull && vector.storage == .string && !vector.isNull(at: index)
    if let element = isEmptyText ? .text("") : try Self.element(cell), let argument = Argument(element: element) {
      return argument
    }
    guard !cell.isNull || isEmptyText else { throw NullArgument() }
    throw KernelError.type(
      "\(function): argument \(position) must be \(type.scalarType), got \(ValueDescription.short(cell))")
  }

  /// - Precondition: both types are the same.
  private func exact<Own: FieldScalar, Argument>(_ own: Own.Type, as type: Argument.Type, at index: Int) -> Argument? {
    let (vector, origin) = (parameters[position - 1].vector, parameters[position - 1].origin)
    let field: Field? = origin.flatMap { Field(vector, at: index, from: $0, wanted: nil) } ?? Field(vector, at: index)
    return field.flatMap(Own.init(field:)).flatMap { $0 as? Argument }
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

  // MARK: Results

  func add(_ result: ScalarElement) throws {
    switch result {
    case .null: try column.append(.null(column.type, scale: column.scale))
    case .bool(let flag): try column.append(.bool(flag))
    case .integer(let integer):
      if integer == .min { throw Value.nullInteger }
      try column.append(.long(integer))
    case .number(let number): try column.append(.double(number))
    case .text(let text):
      if series != nil, text.isEmpty, let strings = column as? StringVector { return try strings.appendEmptyText() }
      try column.append(.string(text))
    }
  }

  func add(exact result: Field) throws {
    var field: Field = result
    if case .decimal(let number) = result { field = .decimal(number.rounded(toAtMost: column.scale)) }
    guard try !field.append(to: column) else { return }
    throw KernelError.range(
      "\(function): the result \(result.shortText) is out of the range of \(column.columnTypeName)")
  }
}
