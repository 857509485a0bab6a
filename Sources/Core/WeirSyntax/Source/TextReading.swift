/// The rules by which a text is split into tokens. A stream, view or topic stores the raw value beside its text.
package enum TextReading: String, Sendable {
  case script
  /// A request of a TDengine client. Each statement is read as TDengine's SQL if it is such SQL, and else as a script.
  case request
  /// A `.sql` file: a request with the comments and continuation lines of TDengine's shell.
  case sqlFile = "file"
  /// A stored statement that was read as TDengine's SQL.
  case storedSQL = "sql"
  /// A stored statement of a `.sql` file that was read as a script.
  case storedFileScript = "file script"

  /// Whether `--` and a `#` at the start of a line open comments, and a backslash joins two lines.
  var hasShellLines: Bool { self != .script && self != .request }
  var triesSeriesSQL: Bool { self != .script && self != .storedFileScript }
}
