import WeirHost

/// Marks the task that starts a graph from its stored definition. A check that refuses a new definition lets such a one
/// pass, because an earlier release may have accepted it.
///
///     try StoredDefinition.starting { try createEngines() }
package final class StoredDefinition: Sendable {
  private static let current: TaskLocal<StoredDefinition> = TaskLocal()

  package static var isStarting: Bool { current.value != nil }

  package static func starting<Result>(_ body: () throws -> Result) rethrows -> Result {
    try current.withValue(StoredDefinition(), body)
  }
}
