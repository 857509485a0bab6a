import WeirRuntime
import WeirTables

/// The values that script code gave while a stream was bound. They are stored with the stream, so that binding it after
/// a restart runs no script code and gives the same plan.
final class BindingResults {
  /// By the name of the call or subquery; nil for a call that failed.
  var values: [String: EmbeddedValue?] = [:]
  /// The columns of the query of a stream with a trigger of its own.
  var columns: [SeriesColumn]?
  /// False once the stream runs: calls are then no longer stored.
  var isBinding = true
  let names = CallNames()
  /// An expression that format 6 computed as another one of the stream. It is not stored.
  var collision: String?

  /// Whether the stream may call script code for its rows.
  var callsScripts: Bool { !values.isEmpty }

  /// The stored value of a call, or that of `call`, which is then stored.
  func value(of key: String, _ call: () throws -> Cell?) throws -> Cell? {
    guard isBinding else { return try call() }
    if let known = values[key] {
      guard let known else { return nil }
      return known.cell.copiedForAssignment()
    }
    guard let value = try call() else {
      values.updateValue(nil, forKey: key)
      return nil
    }
    values[key] = EmbeddedValue(value.copiedForAssignment())
    return value
  }
}
