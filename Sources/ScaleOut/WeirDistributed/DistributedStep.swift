import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// One step of a `DistributedPlan`: a function from a partition of each input to a partition of the result. An input
/// that `isWhole` goes to every partition.
final class DistributedStep {
  /// The way in which rows reach the step or leave it. Dask moves them.
  enum Kind: String {
    /// Takes a partition of a Dask frame.
    case frame
    /// Has no input, and reads files.
    case files
    case map
    /// Takes all partitions of its input, in their order.
    case gather
    /// Gives rows with `offsets`. Each target gets its rows from all partitions, in their order.
    case deal
    /// Deals rows that aggregates have made fewer.
    case dealGroups
    /// Has the partitions of one input after those of the other.
    case append
  }

  struct Run {
    let inputs: [PartitionTable]
    let partition: Int
    /// The number of targets of a step that deals.
    let targetCount: Int
    let frame: Frame
  }

  typealias Body = (Run) throws -> PartitionTable

  let kind: Kind
  let text: String
  let inputs: [DistributedStep]
  /// Whether there is one partition, which is in order.
  let isWhole: Bool
  /// Whether the rows have their order partition after partition.
  let isOrdered: Bool
  /// The result of inputs without rows.
  let shape: PartitionTable
  /// Whether the rows are known to be few enough for every worker.
  var isSmall: Bool
  /// For `frame` its name and the columns; for `files` their paths, a line for each partition.
  var details: [String] = []
  private let body: Body

  /// - Parameter isOrdered: nil for a step that keeps the order of its first input.
  init(
    _ kind: Kind = .map, _ text: String, _ inputs: [DistributedStep], isOrdered: Bool? = nil,
    shape: PartitionTable? = nil, _ frame: Frame, _ body: @escaping Body
  ) throws {
    self.kind = kind
    self.text = text
    self.inputs = inputs
    self.body = body
    isWhole = kind == .gather || kind == .map && inputs.allSatisfy(\.isWhole)
    isSmall = isWhole
    self.isOrdered = isWhole || isOrdered ?? inputs[0].isOrdered
    var trial = try shape ?? body(Run(inputs: inputs.map(\.shape), partition: 0, targetCount: 1, frame: frame))
    if self.isOrdered { trial.order = [] }
    self.shape = trial
  }

  var deals: Bool { kind == .deal || kind == .dealGroups }

  /// - Parameter pieces: for each input the tables that have arrived.
  func run(_ pieces: [[PartitionTable]], partition: Int, targetCount: Int, _ frame: Frame) throws -> PartitionTable {
    var tables = try pieces.enumerated().map { try $1.isEmpty ? inputs[$0].shape : PartitionTable($1) }
    for (index, input) in inputs.enumerated() where input.deals && !input.inputs[0].isOrdered {
      tables[index] = try tables[index].sorted()
    }
    var result = try body(Run(inputs: tables, partition: partition, targetCount: targetCount, frame: frame))
    if isOrdered { result.order = [] }
    return result
  }

  // MARK: Steps that move rows

  /// All rows in one partition.
  func gathered(_ frame: Frame) throws -> DistributedStep {
    try isWhole ? self : DistributedStep(.gather, "gather on one worker", [self], frame) { try $0.inputs[0].sorted() }
  }

  /// All rows in one partition, for a step that cannot be split. They are measured before any of them moves.
  /// - Parameter limit: the most bytes that may move.
  func gathered(for obstacle: SplitObstacle, limit: Int, _ frame: Frame) throws -> DistributedStep {
    guard !isWhole else { return self }
    let sizes = try DistributedStep(.map, "measure", [self], isOrdered: true, frame) { run in
      let size = [run.inputs[0].rowCount, run.inputs[0].columns.reduce(0) { $0 + $1.byteCount }]
      return PartitionTable(columns: try size.map { try Vector.repeating(.long(Int64($0)), count: 1) })
    }
    let checked = try DistributedStep(.map, "check the size", [self, sizes.gathered(frame)], frame) { run in
      let totals = try run.inputs[1].columns.map { column in
        try (0..<column.count).reduce(0) { try $0 + Int(column.cell(at: $1).asInt64()) }
      }
      guard totals[1] > limit else { return run.inputs[0] }
      throw ScriptError(
        .memory,
        "\(obstacle.text), so one worker would get \(totals[0]) rows of \(totals[1]) bytes; "
          + "the limit is \(limit) bytes",
        at: obstacle.span, hint: "divide the rows by a key, as `context by` does, or raise `gather_limit`")
    }
    return try checked.gathered(frame)
  }

  /// Rows with equal keys in one partition, in their order.
  /// - Parameter isNumbered: whether later steps need the order among the rows of different keys.
  func dealt(
    _ kind: Kind = .deal, by text: String, isNumbered: Bool = true, _ frame: Frame,
    keys: @escaping (PartitionTable, Frame) throws -> [Vector]
  ) throws -> DistributedStep {
    try DistributedStep(kind, "shuffle by \(text)", [self], isOrdered: false, frame) { run in
      var rows = run.inputs[0]
      if isNumbered { rows.order = try rows.keys(partition: run.partition) }
      return try rows.dealt(by: rows.rowCount > 0 ? keys(run.inputs[0], run.frame) : [], into: run.targetCount)
    }
  }

  /// The rows in the order of one process, partition after partition.
  func ordered(_ frame: Frame) throws -> DistributedStep {
    guard !isOrdered else { return self }
    let samples = try DistributedStep(.map, "sample the order", [self], frame) { run in
      let rows = run.inputs[0]
      let kept = try rows.keeping(Array(stride(from: 0, to: rows.rowCount, by: rows.rowCount / Self.sampleCount + 1)))
      return PartitionTable(columns: kept.order.map(\.vector), order: kept.order)
    }
    // A whole step forgets its keys, so they are columns too.
    let cut = try DistributedStep(.deal, "shuffle by ranges of the order", [self, samples.gathered(frame)], frame) {
      let keys = zip($0.inputs[1].columns, $0.inputs[0].order).map { column, key in
        SortKey(column, descending: key.descending, nullsFirst: key.nullsFirst)
      }
      return try $0.inputs[0].cut(at: PartitionTable(columns: $0.inputs[1].columns, order: keys), into: $0.targetCount)
    }
    return try DistributedStep(.map, "restore the order", [cut], isOrdered: true, frame) { $0.inputs[0] }
  }

  /// A step that gives each column the widest type that it has in any partition.
  func withCommonTypes(_ frame: Frame) throws -> DistributedStep {
    let samples = try DistributedStep(.map, "sample the types", [self], frame) { run in
      try run.inputs[0].keeping(run.inputs[0].rowCount > 0 ? [0] : [])
    }
    return try DistributedStep(.map, "convert to common types", [self, samples.gathered(frame)], frame) { run in
      var rows = run.inputs[0]
      guard run.inputs[1].rowCount > 0 else { return rows }
      rows.columns = try zip(rows.columns, run.inputs[1].columns).map { own, common in
        if own.isEmpty { return try common.emptyLike(capacity: 0) }
        return try own.type == common.type && own.scale == common.scale
          ? own : own.cast(to: common.type, scale: common.scale)
      }
      return rows
    }
  }

  private static let sampleCount = 256

  /// The first of the rows that are equal in their columns, and in the first `keyCount` keys of their order.
  func distinct(keyCount: Int, comparing columns: Range<Int>? = nil, _ frame: Frame) throws -> DistributedStep {
    let keys = { (rows: PartitionTable) -> [Vector] in
      columns.map { Array(rows.columns[$0]) } ?? rows.columns + rows.order.prefix(keyCount).map(\.vector)
    }
    func firstOfEach(_ input: DistributedStep) throws -> DistributedStep {
      try DistributedStep(.map, "distinct", [input], frame) { run in
        let groups = try RowGrouping.make(keys: keys(run.inputs[0]), threads: run.frame.session.host.threads)
        return try run.inputs[0].keeping(groups.firstRows)
      }
    }
    return try firstOfEach(firstOfEach(self).dealt(by: "all columns", frame) { rows, _ in keys(rows) })
  }
}

extension ScriptError {
  /// The refusal of a part of a query that cannot be computed apart.
  static func undistributable(_ reason: String, at span: SourceSpan, hint: String? = nil) -> ScriptError {
    ScriptError(.unsupported, "\(reason), so it cannot run on many machines", at: span, hint: hint)
  }
}
