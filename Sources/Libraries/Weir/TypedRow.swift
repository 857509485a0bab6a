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
    /// Nil unless the parameter takes the instants of a time-series query.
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

  init(of function: String, _ values: [Value?], _ types: [ValueType?], giving type: ElementType) throws {
    self.function = function
    for (index, wanted) in types.enumerated() {
      let value: Value = (index < values.count ? values[index] : nil) ?? .null
      guard value.form == .scalar || value.form == .vector else {
        throw KernelError.type("\(function): argument \(index + 1) must be a scalar or vector, got a \(value.form)")
      }
      let vector: Vector = try value.content.vector ?? Vector.repeating(value.content, count: 1)
      let takesInstants: Bool = wanted?.elementType.hasDate != false && vector.type.hasDate
      let origin: ColumnOrigin? = takesInstants ? try series?.origin(of: vector) ?? value.origins?.first ?? nil : nil
      parameters.append(Parameter(vector: vector, stride: value.form == .vector ? 1 : 0, origin: origin))
    }
    let counts: Set<Int> = Set(parameters.filter { $0.stride == 1 }.map(\.vector.count))
    guard counts.count <= 1 else { throw KernelError.shape("\(function): the vectors differ in length") }
    rowCount = counts.first
    givesInstants = type == .timestamp
    column = try Vector.empty(
      givesInstants ? series?.timeType ?? type : type, capacity: counts.first ?? 1,
      scale: type.isDecimal ? Self.resultScale : 0)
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
  func next<Argument: FieldConvertible>(_ type: Argument.Type) throws -> Argument {
    let parameter: Parameter = parameters[position]
    let (vector, index) = (parameter.vector, row * parameter.stride)
    position += 1
    let instant: Field? = parameter.origin.flatMap { Field(vector, at: index, from: $0, wanted: type.fieldType) }
    let field: Field? = instant ?? Field(vector, at: index)
    if let argument = field.flatMap(Argument.init(field:)) { return argument }
    guard field != .null else { throw NullArgument() }
    let cell: Cell = vector.cell(at: index)
    // A number takes a time as the count of its units.
    if cell.isScalar, cell.elementType.category == .temporal, let count = Argument(field: .integer(cell.rawInteger)) {
      return count
    }
    // The shortest text of a number has none of the digits that its binary form adds.
    if case .number(let number)? = field, type.fieldType == .decimal128,
      let exact = try FixedDecimal("\(number)").map(Field.decimal)
        ?? Field(try cell.cast(to: .decimal128, scale: number.magnitude < 1 ? Self.resultScale : 0)),
      let decimal = Argument(field: exact)
    {
      return decimal
    }
    let wanted: String = type.fieldType?.description ?? "\(type)"
    throw KernelError.type("\(function): argument \(position) must be \(wanted), got \(ValueDescription.short(cell))")
  }

  // MARK: Results

  func add(_ result: Field) throws {
    var field: Field = series == nil ? result.local(in: SessionZone.ofTask.value) : result
    switch result {
    case .integer(.min): throw Value.nullInteger
    case .decimal(let number): field = .decimal(number.rounded(toAtMost: column.scale))
    case .text(let text) where series != nil && text.isEmpty:
      if let strings = column as? StringVector { return try strings.appendEmptyText() }
    default: break
    }
    guard try !field.append(to: column) else { return }
    throw KernelError.range(
      "\(function): the result \(result.shortText) is out of the range of \(column.columnTypeName)")
  }
}
