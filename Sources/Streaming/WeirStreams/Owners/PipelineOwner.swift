import WeirHost
import WeirRuntime
import WeirTables

/// The run of a stream graph, as its engines and subscriptions know it. They get it when they are created.
///
///     try PipelineOwner(of: session).acting { try createEnginesAndSubscribe() }
package final class PipelineOwner: Sendable {
  private static let current: TaskLocal<PipelineOwner> = TaskLocal<PipelineOwner>(isInherited: true)

  let user: StreamOwner
  /// Requested when the graph has to stop.
  package let cancellation: Cancellation

  package init(of session: SessionContext) {
    user = StreamOwner(of: session)
    cancellation = session.cancellation
  }

  /// The graph that builds its parts on the calling task. A handler that runs meanwhile is no part of that work.
  static var builder: PipelineOwner? { PipelineNode.current.value == nil ? current.value : nil }

  /// The graph for which the calling task works.
  package static var ofTask: PipelineOwner? { PipelineNode.current.value?.owner ?? builder }

  /// Whether the results of the calling task wait in memory if a table refuses them.
  package static var keepsRefusedRows: Bool { PipelineOutputs.member != nil }

  package func acting(_ body: () throws -> Void) throws { try Self.current.withValue(self, body) }

  /// - Throws: `<NoPrivilege>` unless the user of the task is the owner or an administrator.
  func requireControl(of part: String) throws {
    guard let caller = StreamOwner.limitedCaller, !user.admits(caller) else { return }
    throw Self.refusal(of: part)
  }

  static func refusal(of part: String) -> KernelError {
    .noPrivilege("\(part) belongs to a stream graph of another user")
  }
}
