import WeirRuntime
import WeirTables

/// A script that is parsed once, and runs with other values each time. Use it on the thread of its session.
///
/// ```swift
/// let prices = try session.prepare("exec price from trades where sym = ?")
/// for name in ["A", "B"] { print(try prices.query(name).decode(Double.self)) }
/// ```
///
/// A parameter is `?` or `$name`: see ``Script``. The script sees the variables, functions and tables of each run.
public struct PreparedScript {
  let unit: PreparedUnit
  let session: Session

  /// The number of `?`.
  public var parameterCount: Int { unit.parameters.count }
  /// The names after `$`, in the order of the text.
  public var parameterNames: [String] { unit.parameters.names }

  /// Runs the script, and gives the value of its last statement; nil when that has none.
  /// - Throws: `WeirError`; of kind `arguments` unless each parameter has one value.
  @discardableResult
  public func execute(_ values: any Bindable..., named: [String: any Bindable] = [:]) throws -> Value? {
    try execute(values: values, named: named)
  }

  /// Runs the script with an array of values.
  @discardableResult
  public func execute(values: [any Bindable], named: [String: any Bindable] = [:]) throws -> Value? {
    let names: [String] = named.isEmpty ? [] : Array(named.keys)
    return try session.execute(unit, count: values.count, names: names) { index in
      let given: (any Bindable)? = index < values.count ? values[index] : named[parameterNames[index - values.count]]
      return try given?.boundValue() ?? .null
    }
  }

  /// Runs the script, and gives the rows of its last statement: see ``Rows/init(_:)``.
  /// - Throws: as `execute`; of kind `type` when the last statement gives no rows.
  public func query(_ values: any Bindable..., named: [String: any Bindable] = [:]) throws -> Rows {
    try query(values: values, named: named)
  }

  /// Gives the rows of the script for an array of values.
  public func query(values: [any Bindable], named: [String: any Bindable] = [:]) throws -> Rows {
    try Rows(result: try execute(values: values, named: named))
  }
}

extension Rows {
  fileprivate init(result: Value?) throws {
    guard let result else { throw WeirError(.type, "the last statement of the script gives no rows") }
    try self.init(result)
  }
}

extension Session {
  /// - Parameter value: gives the value for an index: first those of each `?`, then those of the unit's names.
  package func execute(
    _ unit: PreparedUnit, count: Int, names: [String], _ value: (Int) throws -> Value
  ) throws -> Value? {
    try valueOfLastStatement {
      try unit.check(count: count, names: names)
      try unit.run(in: context) { (index: Int, exactForm: inout Cell) throws -> Cell in
        let bound = try value(index)
        exactForm = bound.exactForm
        return try bound.withLocalColumns(in: context).argument()
      }
    }
  }

  /// Parses a script with parameters, for many runs.
  /// - Parameters:
  ///   - text: runs as it is, so it must not contain input that you do not trust.
  ///   - name: the name of the script in error messages.
  /// - Throws: `WeirError` of kind `syntax`.
  public func prepare(_ text: String, name: String = "script") throws -> PreparedScript {
    PreparedScript(unit: try run { try PreparedUnit(text, name: name, in: context) }, session: self)
  }

  /// Runs a script with its values, and gives the value of its last statement; nil when that has none. The session
  /// keeps the plans of its last texts, so a repeated script is nearly as quick as a prepared one.
  /// - Parameter timeLimit: as for `evaluate`.
  /// - Throws: `WeirError`.
  @discardableResult
  public func execute(_ script: Script, timeLimit: Swift.Duration? = nil) throws -> Value? {
    try run(timeLimit) {
      var result: Value?
      try context.withUnit(for: script.text) { unit in
        result = try PreparedScript(unit: unit, session: self).execute(values: script.values, named: script.named)
      }
      return result
    }
  }

  /// Runs a script with its values, and gives the rows of its last statement: see ``Rows/init(_:)``.
  /// - Throws: `WeirError`.
  public func query(_ script: Script, timeLimit: Swift.Duration? = nil) throws -> Rows {
    try Rows(result: try execute(script, timeLimit: timeLimit))
  }

  /// Runs a script, and gives its rows as Swift values: see ``Rows/decode(_:)``.
  public func query<Record: Decodable>(
    _ script: Script, as type: Record.Type, timeLimit: Swift.Duration? = nil
  ) throws -> [Record] {
    try query(script, timeLimit: timeLimit).decode(type)
  }
}
