import WeirHost
import WeirRuntime
import WeirTables

/// The class of an error in a pipeline. It decides what happens to the rows of the call that has failed.
///
///     do { try table.append(rows) } catch where FailureClass(of: error, writing: target) == .passing { keep(rows) }
///     do { try function.call(rows) } catch where FailureClass(of: error) == .rejected { try callForEach(rows) }
package enum FailureClass: Equatable {
  /// The values are at fault. The rows are tried singly, and those that fail become dead letters.
  case rejected
  /// The call has failed as a whole, as when the service behind a function is down. Its rows become dead letters
  /// without another call.
  case undelivered
  /// Weir's own write has met a fault of the disk, a shortage, another writer, or a Raft group without a leader. The
  /// rows wait, and are written later.
  case passing
  /// The batch is incomplete. No checkpoint passes it, so that a restart computes it again.
  case stop(Reason)

  package enum Reason {
    case interruption
    /// A function has met a fault of the disk, another writer, or a Raft group without a leader. Or it needs more
    /// memory than a `ShortageWait` can get it.
    case storage
  }

  private static let outages: [ErrorCause?] = [
    .diskFull, .systemLimit, .deviceFailure, .writeConflict, .noLeader, .brokerOutage, .shortage(.memory),
    .shortage(.descriptors),
  ]

  /// - Parameter target: the table, if the error is that of Weir's own write; nil for a computation or a function.
  @inline(never)
  package init(of error: any Error, writing target: EmbeddedValue? = nil) {
    let error: ScriptError = ScriptError(error, at: .none)
    if error.kind == .interrupted {
      self = .stop(.interruption)
    } else if Self.outages.contains(error.cause) {
      self = target == nil ? .stop(.storage) : .passing
    } else if error.kind == .io {
      self = target == nil ? .undelivered : .passing
    } else if error.kind == .memory {
      self = .stop(.storage)
    } else {
      self = error.cause == .warning ? .undelivered : .rejected
    }
  }

  /// Whether the rows of the call will not come again, and so need dead letters.
  /// - Parameter inPipeline: whether the call belongs to a pipeline with checkpoints.
  package func losesRows(inPipeline: Bool) -> Bool {
    switch self {
    case .rejected, .undelivered: true
    case .passing, .stop(.interruption): false
    case .stop(.storage): !inPipeline
    }
  }
}
