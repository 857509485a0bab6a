import WeirHost
import WeirSyntax
import WeirTables

/// The part of an external value that a scalar or vector of the script language cannot hold. A parameter keeps it in a
/// second variable, which closures, metacode and stored streams capture together with the first.
///
/// The exact form has as many elements as the value, and its type says what it is:
///
/// | type | meaning |
/// |---|---|
/// | TIMESTAMP, NANOTIMESTAMP | The instant in UTC. The value is a local time, perhaps with fewer digits. |
/// | BOOL | True for an empty string, which the script language takes for null. |
/// | LONG | The nanoseconds of a length of time that is too long for a DURATION. |
///
/// A null element, or VOID as a whole, adds nothing to the value.
package enum ExactForm {
  private static let mark = "'"

  /// The name of the variable with the exact form of another one. No script can write it.
  package static func variable(of name: String) -> String { name + mark }

  package static func isVariable(_ name: String) -> Bool { name.hasSuffix(mark) }

  /// The name of the variable that has the value of a parameter for a NANOTIMESTAMP column.
  package static func finerVariable(of name: String) -> String { name + "^" }

  /// The value for a NANOTIMESTAMP column. A `Date` is a TIMESTAMP, and only its exact form has all digits.
  /// - Parameter zone: that of the session; nil if it has none.
  static func finer(_ value: borrowing Cell, _ exact: borrowing Cell, in zone: TimeZone?) throws -> Cell {
    guard value.elementType == .timestamp, exact.elementType == .nanotimestamp else { return value.copy() }
    return try local(value, exact, as: .nanotimestamp, in: zone ?? .utc)
  }

  /// Whether an exact form has instants.
  package static func hasInstants(_ exact: borrowing Cell) -> Bool { !exact.isVoid && exact.elementType.isDateTime }

  /// The value with the local times of its instants in a zone.
  /// - Parameter type: nil for the type of the value.
  /// - Precondition: `hasInstants(exact)`.
  package static func local(
    _ value: borrowing Cell, _ exact: borrowing Cell, as type: ElementType? = nil, in zone: TimeZone
  ) throws -> Cell {
    let given: Vector = try value.vector ?? Vector.repeating(value, count: 1)
    let instants: Vector = try exact.vector ?? Vector.repeating(exact, count: 1)
    guard given.type.isDateTime, !given.storage.isNested, given.count == instants.count else { return value.copy() }
    var times: Vector = try zone.imported(instants).cast(to: type ?? given.type)
    if times.hasNull {
      let (known, others): (Vector, Vector) = (times, try given.cast(to: times.type))
      times = try FixedVector.ofIntegers(known.type, count: known.count) { known.time(at: $0) ?? others.time(at: $0) }
    }
    return value.isScalar ? times.cell(at: 0) : .vector(times.sharingHeader())
  }

  /// Some names in ascending order, each parameter followed by its further variables.
  package static func withVariables(of names: Set<String>) -> [String] {
    names.sorted().flatMap { name -> [String] in
      ScriptParameters.isVariableName(name) ? [name, variable(of: name), finerVariable(of: name)] : [name]
    }
  }
}

extension Expression {
  /// The name in the tree of a `?` or `$name`; nil for any other expression.
  package var parameterName: String? {
    guard case .name(let name) = kind, ScriptParameters.isVariableName(name.text) else { return nil }
    return name.text
  }
}
