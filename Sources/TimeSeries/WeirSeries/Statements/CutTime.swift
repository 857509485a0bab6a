import WeirHost

/// Records that the binder has cut a time of the script or of a subquery, while it binds a value that is to be stored.
final class CutTime: @unchecked Sendable {
  // Unchecked: only the binding task uses it.
  static let ofTask: TaskLocal<CutTime> = TaskLocal()

  var example: String?
}
