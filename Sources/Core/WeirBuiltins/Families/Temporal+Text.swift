import WeirAnalytics
import WeirRuntime
import WeirTables

// Moments from text and to text.
extension StandardCatalog {
  static let temporalText: [Builtin] = [
    Builtin("temporalParse(X, format)", aliases: ["datetimeParse"], axis: .elementwise) { call in
      let pattern = try call.datePattern(1)
      return try mapping(call) { texts in
        guard texts.rowType.isLiteral || texts.rowType == .void || texts.rowType == .char else {
          throw call.expected(0, "a string")
        }
        let dates = try inPieces(texts, call) { try TextRows.mapped($0, pattern.parse(each:)) }
        try call.checkMatches(of: texts, in: dates)
        return dates
      }
    }.joiningScalars.takingWholeColumns,
    Builtin("temporalFormat(X, format)", aliases: ["datetimeFormat"], axis: .elementwise) { call in
      let pattern = try call.datePattern(1)
      return try mapping(call) { try temporalTexts($0, pattern, call) }
    }.usingScalars(.parameters).takingWholeColumns,
  ]

  /// - Throws: `.type` when the elements are not temporal.
  static func temporalTexts(_ values: Vector, _ pattern: TemporalPattern, _ call: borrowing Call) throws -> Vector {
    guard values.rowType.isTemporal || values.type == .void else {
      throw KernelError.type("a temporal value is expected, got \(values.type.name)")
    }
    guard values.type != .void else { return try StringVector(count: values.count) }
    return try pattern.formatTabulated(values) ?? inPieces(values, call, pattern.format(each:))
  }
}
