import WeirSyntax
import WeirTables

/// An item of a query over windows.
struct WindowItem {
  let name: String
  let expression: VectorExpression
  /// Whether it has no value of its own where a window has no rows.
  var isFilled: Bool
  /// Whether it reads a tag that is the same for all rows of the partition.
  var readsTag = false
}

/// A query that gives one row for each window of each partition, bound to its source. Queries and streams run the same
/// one.
struct WindowedQuery {
  let source: SeriesSource
  /// The columns of the source that it reads.
  let used: Set<Int>
  /// Those that the keys are computed from.
  let keyColumns: Set<Int>
  let filter: VectorExpression?
  let keys: [WindowScope.Key]
  var program: PartitionProgram
  var encoder: RowEncoder
  let values: [(value: WindowValue, type: DataType)]
  var calls: [Call] = []
  var constants: [Constant] = []
  let items: [WindowItem]
  let fill: GapFill?
  /// Ticks behind the last row of a session that its `_wend` lies in a stream; 0 in a query.
  var sessionTail: Int64 = 0
  /// For a stream: whether another thread may compute its expressions.
  var runsOnAnyThread = false

  /// Whether a count is among the aggregates.
  var countsRows: Bool { program.aggregates.contains { $0.function == .count || $0.function == .countRows } }

  /// Whether a value of a window also depends on the rows beside it.
  var looksBeyondWindows: Bool { program.looksBeyondWindows }

  /// A function of the script language for all rows of a window.
  struct Call {
    let call: ScriptCall
    /// What it reads of each row.
    let inputs: [Int]
  }

  /// An input that must have one value in each window: see `BareColumns`.
  struct Constant {
    let input: Int
    /// Called, on the thread of the statement, if it has several.
    let report: () throws -> Void
  }

  /// A window with rows, or one between others that has none.
  struct Row {
    let partition: Int
    var start: Int64
    var end: Int64
    /// Its index among the windows of the partition; nil without rows.
    let place: Int?
  }
}
