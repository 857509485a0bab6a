import WeirSyntax
import WeirTables

/// A column or tag as it was declared.
package struct SeriesColumn: Sendable, Hashable {
  package var name: String
  package var type: DataType

  /// What a column of a table holds, in the form in which values are computed with.
  func values(of stored: Vector, _ precision: TimePrecision) throws -> Vector {
    switch type.form {
    case .time: try precision.ticks(of: stored)
    case .integer where stored.type.isTemporal: try stored.longs()
    case .real: try stored.cast(to: .double)
    case .decimal(let scale): try stored.cast(to: .decimal128, scale: scale)
    case .unsigned: try stored.widened(to: .decimal128)
    case .text: stored
    case .boolean, .integer: try stored.cast(to: .long)
    }
  }

  /// Computed values as a column of a table holds them.
  func stored(_ values: Vector, _ precision: TimePrecision) throws -> Vector {
    if type.form == .time { return try precision.stored(values) }
    if case .session(let element) = type.kind, element.isTemporal {
      let units = try values.cast(to: element.storage == .int32 ? .int : .long)
      return (units as? FixedVector)?.reinterpreted(as: element) ?? units
    }
    let storage = type.storage(precision)
    if case .integer = type.kind { return try values.packed(as: storage.element) }
    return try values.cast(to: storage.element, scale: storage.scale)
  }
}

extension [SeriesColumn] {
  package func index(of name: Identifier) -> Int? { firstIndex { $0.name == name.seriesText } }

  func index(of name: String) -> Int? { firstIndex { $0.name == name } }
}
