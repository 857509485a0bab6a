import WeirHost
import WeirTables

/// Takes the report of a value that an expression has lost.
protocol ReportingTarget: AnyObject {
  func report(_ text: String)
}

/// The names and errors that queries share with streams.
enum StreamTerms {
  /// The target of the stream whose work the task does. Expressions report to it what they lose.
  static let targetOfTask = TaskLocal<AnyObject>()

  /// The tag that tells the partitions of a stream apart.
  static let groupNumberName = "groupid"

  /// Whether a name is one of those that the tag goes by.
  static func isGroupNumber(_ name: String) -> Bool {
    name.lowercased() == groupNumberName || name.lowercased() == "group_id"
  }

  static func unsupported(_ text: String) -> KernelError { .unsupported("Unsupported stream query: \(text)") }
}
