import WeirHost

/// Values or rows that a conversion or a write does not keep. A routine counts them, and reports them before it changes
/// anything. A refused loss is an error. The statement adds up the others, and gives one note.
///
///     try Loss(.lostValue, count: 3, target: "the INT column `qty`", example: "3e9", hint: "use LONG").refuse()
package struct Loss: Sendable {
  package let kind: Warning
  package var count: Int
  /// The destination of the values, as a noun phrase.
  package let target: String
  /// The first lost value. No other field may contain data, because a recipient may lack the right to read it.
  package var example: String?
  package let hint: String
  package var isRefused: Bool

  private final class Tolerance {}
  private static let tolerance: TaskLocal<Tolerance> = TaskLocal(isInherited: true)

  package init(_ kind: Warning, count: Int, target: String, example: String?, hint: String, isRefused: Bool = false) {
    self.isRefused = isRefused
    self.kind = kind
    self.count = count
    self.target = target
    self.example = example
    self.hint = hint
  }

  /// The message, without the hint.
  package var text: String {
    let (one, many): (String, String) =
      switch kind {
      case .cutString where isRefused: ("string is no plain number for", "strings are no plain numbers for")
      case .cutString: ("string is read only in part for", "strings are read only in part for")
      case .lostFraction where isRefused: ("value has a fraction for", "values have fractions for")
      case .lostFraction: ("value is rounded for", "values are rounded for")
      case .lostTime: ("time is truncated for", "times are truncated for")
      case .lostRows where isRefused: ("row lies outside of", "rows lie outside of")
      case .lostRows: ("row is discarded by", "rows are discarded by")
      case .replacedRows: ("row is replaced by a later row for", "rows are replaced by later rows for")
      case .ignoredTag: ("value is ignored for", "values are ignored for")
      case .keptType, .nullColumn: ("value is no string for", "values are no strings for")
      default: ("value does not fit", "values do not fit")
      }
    let shown: String = example.map { count == 1 ? " (\($0))" : " (first: \($0))" } ?? ""
    return "\(count) \(count == 1 ? one : many) \(target)\(shown)"
  }

  /// Throws a refused loss, and passes any other to the statement of the calling task, if there is one.
  package func report() throws {
    try throwIfRefused()
    try LossReceiver.ofTask.value?.receive(self)
  }

  /// Reports the loss as an error.
  package func refuse() throws {
    var refused: Loss = self
    refused.isRefused = true
    try refused.report()
  }

  package func throwIfRefused() throws {
    guard isRefused, !Self.isTolerated else { return }
    var shown: Loss = self
    if LossReceiver.ofTask.value?.showsValues() != true { shown.example = nil }
    throw KernelError(refusing: kind, shown.text, spelling: hint)
  }

  package static var isTolerated: Bool { tolerance.value != nil }

  /// Runs work that is not new, such as the replay of a journal. No loss is refused in it.
  package static func tolerating<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    try tolerance.withValue(Tolerance(), body)
  }

  /// Rows that belong to no partition.
  /// - Parameter rows: the indices of such rows in `values`.
  package static func ofRows(_ rows: [Int], partitionedBy column: String, _ values: Vector, isAllowed: Bool) -> Loss {
    Loss(
      .lostRows, count: rows.count, target: "the partitioning on `\(column)`",
      example: example(values.cell(at: rows[0])),
      hint: "add partitions for these values, or leave the rows out"
        + (isAllowed ? "" : "; the setting `allowMissingPartitions=true` discards them"), isRefused: !isAllowed)
  }

  static func example(_ value: borrowing Cell) -> String {
    if value.isNull { return "null" }
    if let text = value.stringValue { return quoted(text) }
    // Scripts print only six decimal places.
    if value.elementType == .double { return "\(value.rawDouble)" }
    return value.elementType == .float ? "\(Float(value.rawDouble))" : value.text
  }

  /// A string as an example: in quotes, and shortened.
  package static func quoted(_ text: String) -> String {
    let start: String = String(text.unicodeScalars.prefix(40))
    return "\"\(start)\(start.utf8.count < text.utf8.count ? "…" : "")\""
  }
}

/// Connects the routines of this module to the session whose task runs them.
package final class LossReceiver {
  package static let ofTask: TaskLocal<LossReceiver> = TaskLocal()

  let receive: (Loss) throws -> Void
  /// Whether the recipient of an error may see the data in it.
  package var showsValues: () -> Bool = { true }

  package init(receive: @escaping (Loss) throws -> Void) { self.receive = receive }

  /// Stops the reports of the calling task, which is about to write rows that are not those of its statement.
  /// - Returns: the receiver, which the caller puts back into `ofTask`.
  package static func suspend() -> LossReceiver? {
    defer { ofTask.value = nil }
    return ofTask.value
  }
}
