import WeirTables

/// The functions that tell about the server and the session: `select database()`.
struct SystemFunctions {
  static let names: Set<String> = [
    "database", "current_user", "user", "server_status", "server_version", "client_version", "sleep",
  ]

  /// The version whose statements this dialect has; scripts choose theirs by it.
  static let version = "3.3.7.0"

  let owner: QueryOwner

  /// - Returns: nil for any other function.
  /// - Throws: `.arguments` for arguments that the function does not take.
  func call(_ name: String, argumentCount: Int) throws -> VectorExpression? {
    guard SystemFunctions.names.contains(name) else { return nil }
    // The statement has slept before it began: see `SeriesSite.sleep`.
    if name == "sleep" { return .constant(.integer(0), .int) }
    guard argumentCount == 0 else { throw KernelError.arguments("`\(name)` takes no arguments") }
    return switch name {
    case "database": .constant(owner.database.map { .text($0) } ?? .null, .text)
    case "server_version", "client_version": .constant(.text(SystemFunctions.version), .text)
    case "server_status": .constant(.integer(1), .bigint)
    default: .constant(.text(owner.user), .text)
    }
  }
}
