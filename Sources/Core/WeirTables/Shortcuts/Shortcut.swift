import Synchronization
import WeirHost

/// A faster way to a result that the engine can also compute in a plain way. The plain way defines the result.
///
///     guard Shortcut.topRows.isOn else { return nil }
///     if Shortcut.blocks.pays(rows, from: 16_384) { … }
///
/// The switches hold for the whole process, because kernels have no session. The layout of stored data and of the
/// states of streams must not depend on them.
package enum Shortcut: Int, CaseIterable, Sendable {
  /// Equal parts of a query are computed once.
  case sharedExpressions
  /// An item is computed for all groups at once, and not group by group.
  case groupedEvaluation
  /// Aggregates are computed for parts of the rows, and then merged.
  case mergedAggregates
  /// Rows that a limit leaves out are dropped before the items are computed.
  case topRows
  /// Joins and subqueries are rewritten.
  case planner
  /// Row-wise expressions run block by block, or once for each distinct value.
  case blocks
  /// A statement keeps its plan for its next run.
  case cachedPlans
  /// Hot loops and functions are compiled to typed instructions, and the cells of tables are accessed in place.
  case typedLoops
  /// The body of a script function runs once for many calls.
  case inlining
  /// A query finds its rows by the index of a key.
  case keyLookups
  /// Partitions, blocks and time ranges that the conditions exclude are not read.
  case pruning
  /// A scan masks the deleted rows of a partition, and does not copy the others.
  case rowMasks
  /// Long vectors have their own kernels, many of which use threads.
  case largeKernels
  /// Queries and engines compute a single row as scalars, and small messages reuse their buffers.
  case singleRows
  /// The literals of an `insert` into a time-series table go straight into its columns.
  case typedInserts
  /// A stream that writes passed windows takes several small statements as one input.
  case joinedStatements
  /// Aggregates of time-series tables use the stored summaries of rows in their place.
  case summaries
  /// The typed instructions of hot loops are translated to machine code.
  case machineCode
  /// Single rows that wait for a subscription go through its handler together.
  case joinedRows
  /// The writer of a slow feed takes its rows through the engines itself, instead of waking a worker.
  case writerDelivery

  package var name: String { "\(self)" }

  @inline(__always)
  package var isOn: Bool { ExecutionMode.bits & 1 << rawValue == 0 }

  /// The size from which the shortcut is taken; `.max` when it is off.
  /// - Parameters:
  ///   - usual: the size from which it saves time.
  ///   - eager: the size in the eager mode.
  @inline(__always)
  package func threshold(_ usual: Int, eager: Int = 2) -> Int {
    let bits = ExecutionMode.bits
    return bits == 0 ? usual : bits & 1 << rawValue != 0 ? .max : ExecutionMode.size(usual, eager: eager)
  }

  /// Whether the shortcut is taken for work of this size.
  @inline(__always)
  package func pays(_ size: Int, from usual: Int, eager: Int = 2) -> Bool { size >= threshold(usual, eager: eager) }
}

/// The setting `executionMode`, which decides when a `Shortcut` is taken.
package enum ExecutionMode: String, CaseIterable, Sendable {
  /// Each shortcut is taken where it saves time.
  case normal
  /// No shortcut is taken.
  case plain
  /// The shortcuts are also taken for a few rows, so that small tests reach them.
  case eager

  /// The environment variable with the mode in which a process starts.
  package static let variable = "WEIR_EXECUTION_MODE"

  private static let eagerBit = 1 << Shortcut.allCases.count
  /// A bit for each shortcut that is off, and `eagerBit`.
  private static let switches = Atomic(SystemProcess.environment(variable).flatMap(Self.init)?.switches ?? 0)

  fileprivate static var bits: Int { switches.load(ordering: .relaxed) }

  private var switches: Int {
    switch self {
    case .normal: 0
    case .plain: Self.eagerBit - 1
    case .eager: Self.eagerBit
    }
  }

  package static var current: ExecutionMode { bits & eagerBit != 0 ? .eager : bits == eagerBit - 1 ? .plain : .normal }

  /// The size of the pieces in which work is done, such as the rows of a block.
  package static func size(_ usual: Int, eager: Int) -> Int { bits & eagerBit == 0 ? usual : min(usual, eager) }

  /// Sets the mode of the process.
  /// - Precondition: no script runs, because a kernel may ask twice and rely on one answer.
  package func apply(without disabled: [Shortcut] = []) {
    Self.switches.store(disabled.reduce(switches) { $0 | 1 << $1.rawValue }, ordering: .relaxed)
  }
}
