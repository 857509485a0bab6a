import WeirCommandIO

/// Where an engine shows values, in the order in which they come up. Calls may come from several threads.
package protocol UnitOutput: AnyObject, Sendable {
  /// The format of the texts passed to `show`.
  var format: OutputFormat { get }

  /// How values are laid out where the format is for people.
  var view: ValueView { get }

  /// Whether the last value is kept, to be shown once more.
  var keepsLast: Bool { get }

  /// The value of an expression at the top level: as the console shows it, without a newline at the end, or as a value
  /// object on one line.
  func show(_ text: String)

  /// The argument of `print`: as the console shows it and, only where the format is JSON, as a value object on one
  /// line.
  func print(_ text: String, jsonValue: @autoclosure () -> String)

  /// The table that was just shown lacks rows, and has no line with its size.
  func noteOmittedRows(_ size: String)

  /// A statement has changed rows, such as "2 rows deleted".
  func noteChangedRows(_ count: String)

  /// A statement at the top level is done.
  func endStatement()
}

extension UnitOutput {
  package var view: ValueView { .standard }
  package var keepsLast: Bool { false }
  package func noteOmittedRows(_ size: String) {}
  package func noteChangedRows(_ count: String) {}
  package func endStatement() {}
}
