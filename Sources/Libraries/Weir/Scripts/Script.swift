/// A value for a parameter: every ``FieldConvertible`` type, ``Rows``, and ``SendableValue``.
///
/// ```swift
/// let values: [any Bindable] = ["A", 10.5]
/// try session.execute(Script(text: "insert into trades values (?, ?)", values: values))
/// ```
public protocol Bindable: Sendable {
  func boundValue() throws -> Value
}

/// A script with values for its parameters. An interpolation is bound as a value, and never becomes text.
///
/// ```swift
/// let name = "O'Hara"
/// let found = try session.query("select * from trades where sym = \(name) and price in \([10.5, 20.1])")
/// ```
///
/// A parameter may stand wherever a variable may, in both dialects, and for the lengths of time and counts of a query.
/// It is no name of a table or column, and the definition of a function or class takes none. Write no quotes around it.
public struct Script: Sendable, ExpressibleByStringInterpolation {
  /// The text, with a `?` for each interpolation.
  public private(set) var text: String
  private(set) var values: [any Bindable]
  private(set) var named: [String: any Bindable]

  /// - Parameters:
  ///   - text: runs as it is, so it must not contain input that you do not trust.
  ///   - values: one for each `?`.
  ///   - named: one for each `$name`, without the `$`.
  public init(text: String, values: [any Bindable] = [], named: [String: any Bindable] = [:]) {
    self.text = text
    self.values = values
    self.named = named
  }

  public init(stringLiteral text: String) { self.init(text: text) }
  public init(stringInterpolation: StringInterpolation) { self = stringInterpolation.script }

  public struct StringInterpolation: StringInterpolationProtocol, Sendable {
    fileprivate var script = Script(text: "")

    public init(literalCapacity: Int, interpolationCount: Int) {}

    public mutating func appendLiteral(_ literal: String) { script.text += literal }

    public mutating func appendInterpolation(_ value: some Bindable) {
      script.text += "?"
      script.values.append(value)
    }

    /// Binds nil as null.
    public mutating func appendInterpolation(_ value: (some FieldConvertible)?) {
      script.text += "?"
      script.values.append(value)
    }

    /// Binds a copy of a value, also of a shared table: see ``SendableValue``.
    public mutating func appendInterpolation(_ value: Value) { appendInterpolation(SendableValue(value)) }

    /// Adds a part of a script with its values, such as a condition.
    public mutating func appendInterpolation(script part: Script) {
      script.text += part.text
      script.values += part.values
      script.named.merge(part.named) { $1 }
    }

    /// Adds text that runs as it is, such as the name of a table.
    public mutating func appendInterpolation(raw text: String) { appendLiteral(text) }
  }
}
