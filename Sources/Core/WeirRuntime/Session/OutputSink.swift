import WeirTables

/// Receives the output of a session.
package protocol OutputSink: AnyObject {
  /// The value of a top-level expression statement, as a reference of the statement's own.
  /// - Throws: `.interrupted` while a long text is made of it.
  func show(_ value: borrowing Cell, in session: SessionContext) throws
  /// What `print` was given; `text` is as the console shows it, without a final newline.
  func print(_ text: String, value: borrowing Cell, in session: SessionContext)
  /// Whether `show` also gets tables on disk and engines that a call returns for further calls.
  var takesHandles: Bool { get }
  /// A statement at the top level is done: what it gave should be seen before the next one takes its time.
  func endStatement()
}

extension OutputSink {
  package func endStatement() {}
  package var takesHandles: Bool { false }
}

/// The output of the command, which follows the habits of TDengine's shell.
package protocol ShellOutput: OutputSink {
  /// Whether the running statement ends with `\G`.
  var isVertical: Bool { get set }
  /// The value of `set max_binary_display_width`; nil before it.
  var cellWidth: Int? { get set }
  /// Whether values are written as CSV or JSON.
  var isForPrograms: Bool { get }
  /// A statement at the top level has updated or deleted rows, or inserted rows into time-series tables.
  /// - Parameter verb: "inserted", "updated" or "deleted".
  func noteChangedRows(_ count: Int, _ verb: String)
}
