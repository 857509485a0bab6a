import WeirRuntime
import WeirTables

// Values written as a format says.
extension StandardCatalog {
  static let stringFormats: [Builtin] = [
    Builtin("format(X, format)", axis: .elementwise) { call in
      let text = try call.string(1)
      return try mapping(call) { values in
        values.type.isTemporal
          ? try temporalTexts(values, try call.datePattern(1), call)
          : try decimalTexts(values, try DecimalPattern(text), call)
      }
    }.usingScalars(.parameters).takingWholeColumns,
    Builtin("decimalFormat(X, format)", axis: .elementwise) { call in
      let pattern = try DecimalPattern(try call.string(1))
      return try mapping(call) { try decimalTexts($0, pattern, call) }
    }.usingScalars(.parameters),
    Builtin("stringFormat(format, [args...])") { call in
      try naming(call.name) { try StringTemplate(call.string(0)).value(call) }
    }.takingRowByRow(1...),
  ]

  private static func decimalTexts(_ values: Vector, _ pattern: DecimalPattern, _ call: borrowing Call) throws -> Vector
  {
    guard values.rowType.isNumeric || values.rowType.isDecimal || values.rowType == .void else {
      throw KernelError.type("numbers are expected, got \(values.type.name)")
    }
    return try inPieces(values, call, pattern.format(each:))
  }
}
