import WeirRuntime
import WeirTables

/// A join by equal keys, in parts. One input, the probe, is scanned, and each of its parts is joined with the others.
///
/// The others are collected first. If one does not fit, it is dealt into buckets together with the probe. A table with
/// the same VALUE partitions as the probe is not collected: each part reads the partition that it matches.
final class PartedJoin {
  private let plan: LogicalPlan
  private let inputs: [LogicalPlan]
  private let keys: [JoinKey]
  private let method: JoinMethod
  private let inOrder: Bool
  private let frame: Frame
  private let estimates: [Int]
  private let probe: Int

  /// The rows of an input that costs next to nothing when each part is joined with it.
  private static let smallRowsMax = 1 << 14
  /// A part of the probe with more rows is cut in two when its matches do not fit.
  private static let halvedRowsMin = 1 << 12

  /// Nil for a join that needs all its rows at once.
  init?(_ plan: LogicalPlan, inOrder: Bool, _ frame: Frame) throws {
    switch plan.step {
    case .table: return nil
    case .innerJoin(let all, let own):
      inputs = all
      keys = own
      method = .equal
    case .join(let join, let left, let right):
      method = join.source.method
      guard join.conditions != nil, [.left, .leftFirst, .right, .full, .asof].contains(method) else { return nil }
      inputs = [left, right]
      keys = method == .asof ? join.keys.dropLast() : join.keys
    }
    guard !keys.isEmpty || method == .asof else { return nil }
    self.plan = plan
    self.inOrder = inOrder
    self.frame = frame
    let estimates = try inputs.map(PlanExecution(frame).rowsEstimate)
    self.estimates = estimates
    probe = method == .equal ? estimates.firstIndex { $0 == estimates.max() } ?? 0 : 0
  }

  /// Whether the right rows without a match are kept. They are known only when all left rows of their key are there.
  private var keepsRight: Bool { method == .right || method == .full }

  /// Whether the join needs no disk, and does about the same work as in memory.
  var streams: Bool {
    guard case .table = inputs[probe].step, !keepsRight, probe == 0 || !inOrder else { return false }
    return inputs.indices.allSatisfy {
      $0 == probe || estimates[$0] <= Self.smallRowsMax || partitionKey(of: $0) != nil
    }
  }

  /// The keys between the probe and another input.
  private func keys(to other: Int) -> [(probe: PlanValue, other: PlanValue)] {
    keys.flatMap { [($0.left, $0.right), ($0.right, $0.left)] }.filter { own, theirs in
      own.columns.allSatisfy(inputs[probe].columns.contains)
        && theirs.columns.allSatisfy(inputs[other].columns.contains)
    }
  }

  /// The key by whose values both the probe and another input are partitioned.
  private func partitionKey(of other: Int) -> (probe: Int, other: PlanValue)? {
    func level(_ input: LogicalPlan) -> (column: Int, type: ElementType)? {
      guard case .table(let source) = input.step, case .segments(let view) = source.kind, view.isExact,
        view.levels.count == 1, view.levels[0].scheme.kind == .value,
        let column = view.shape.columnIndex(view.levels[0].column)
      else { return nil }
      return (input.columns.lowerBound + column, view.shape.columns[column].type)
    }
    guard !keepsRight, probe == 0 || !inOrder, let own = level(inputs[probe]), let theirs = level(inputs[other]),
      own.type == theirs.type,
      let key = keys(to: other).first(where: { $0.probe.column == own.column && $0.other.column == theirs.column })
    else { return nil }
    return (own.column, key.other)
  }

  // MARK: Running

  /// The rows of one input that are joined at once, and their positions among all its rows.
  private struct Piece {
    let rows: SourceRows
    var numbers: Vector?
  }

  private struct Collected {
    let rows: SpilledRows
    let choice: ColumnChoice
  }

  func scan(_ parts: PlanParts, _ take: (SourceRows) throws -> Void) throws {
    let others = inputs.indices.filter { $0 != probe }
    let aligned = others.filter { estimates[$0] > parts.budget.partRowsMin && partitionKey(of: $0) != nil }
    var collected: [Int: Collected] = [:]
    for index in others where !aligned.contains(index) { collected[index] = try collect(index, parts) }
    let large = others.filter { keepsRight || collected[$0]?.rows.isSpilled == true && !keys(to: $0).isEmpty }
    let partner = large.max { collected[$0]?.rows.rowCount ?? 0 < collected[$1]?.rows.rowCount ?? 0 }
    var pieces: [Int: Piece] = [:]
    var scanned = inputs[probe]
    for index in others where index != partner {
      guard let input = collected.removeValue(forKey: index) else { continue }
      let rows = input.choice.rows(try input.rows.all())
      pieces[index] = Piece(rows: rows)
      guard method == .equal else { continue }
      for (own, other) in keys(to: index) where own.column != nil {
        scanned.filters += other.column.map { [pruning(own, by: $0, of: rows, index)] } ?? []
      }
    }
    scanned = PushFilters.apply(to: scanned)
    let sorter = inOrder && (probe > 0 || partner != nil) ? RowSorter(parts.budget) : nil
    var choice: ColumnChoice?
    func join(_ own: [Int: Piece]) throws {
      let rows: SourceRows
      let order: [SortKey]
      do { (rows, order) = try joined(pieces.merging(own) { $1 }, traces: sorter != nil, parts) } catch {
        // Each row of the probe may have many matches.
        guard ScriptError(error, at: .none).kind == .memory, !keepsRight, let piece = own[probe],
          piece.rows.rowCount > Self.halvedRowsMin
        else { throw error }
        for half in 0..<2 {
          let range = RowPieces.range(half, of: 2, rows: piece.rows.rowCount)
          var smaller = own
          smaller[probe] = Piece(
            rows: piece.rows.keeping(Array(range)), numbers: piece.numbers?.slice(range.lowerBound, range.count))
          try join(smaller)
        }
        return
      }
      guard let sorter else { return try rows.forEachPart(parts.budget, take) }
      let kept = choice ?? parts.choice(rows, of: plan)
      choice = kept
      try sorter.add(try kept.columns(of: SelectedRows(rows, parts.budget.threads)), keys: order)
    }
    if let partner, let input = collected.removeValue(forKey: partner) {
      try joinBuckets(scanned, with: input, partner, parts, join)
    } else {
      var count = 0
      try parts.scan(scanned, inOrder: inOrder, joinsPartitions: aligned.isEmpty) { rows in
        let numbers = sorter == nil ? nil : try Vector.rowNumbers(count..<count + rows.rowCount)
        count += rows.rowCount
        try join([probe: Piece(rows: rows, numbers: numbers)])
      }
    }
    if let choice { try sorter?.finish { try take(choice.rows($0)) } }
  }

  private func collect(_ index: Int, _ parts: PlanParts) throws -> Collected? {
    var input: Collected?
    // These methods pick a right row by its position.
    try parts.scan(inputs[index], inOrder: inOrder || method == .leftFirst || method == .asof) { rows in
      let own = input ?? Collected(rows: SpilledRows(parts.budget), choice: parts.choice(rows, of: inputs[index]))
      input = own
      try own.rows.append(try own.choice.columns(of: SelectedRows(rows, parts.budget.threads)))
    }
    return input
  }

  private func rowSet(_ rows: SourceRows, of index: Int) -> RowSet {
    RowSet(rows, firstColumn: inputs[index].columns.lowerBound, label: "a part", frame.session.host.threads)
  }

  /// A condition that leaves out the partitions without a key of these rows.
  private func pruning(_ value: PlanValue, by column: Int, of rows: SourceRows, _ index: Int) -> Predicate {
    var predicate = Predicate(implied: value, among: KeySet(rowSet(rows, of: index), column: column))
    predicate.role = .pruning
    return predicate
  }

  private func joinBuckets(
    _ scanned: LogicalPlan, with input: Collected, _ partner: Int, _ parts: PlanParts,
    _ join: ([Int: Piece]) throws -> Void
  ) throws {
    var sides: [(index: Int, choice: ColumnChoice, keys: [PlanValue], buckets: HashBuckets)] = []
    func addSide(_ index: Int, _ choice: ColumnChoice, _ keys: [PlanValue]) {
      var next = choice.kept.count
      let places = keys.map { key in
        if let column = key.column, let place = choice.kept.firstIndex(of: column - inputs[index].columns.lowerBound) {
          return place
        }
        next += 1
        return next - 1
      }
      let computed = zip(keys, places).filter { $1 >= choice.kept.count }.map(\.0)
      sides.append((index, choice, computed, HashBuckets(keys: places, parts.budget)))
    }
    func deal(_ rows: SourceRows, _ side: Int) throws {
      let (index, choice, keys, buckets) = sides[side]
      let numbers = buckets.rowCount..<buckets.rowCount + rows.rowCount
      try buckets.add(
        try choice.columns(of: SelectedRows(rows, parts.budget.threads))
          + keys.map { try rowSet(rows, of: index).vector($0, frame) } + (inOrder ? [Vector.rowNumbers(numbers)] : []))
    }
    func begin(_ rows: SourceRows) throws {
      let theirs = rowSet(input.choice.rows(try input.rows.noRows()), of: partner)
      let own = rowSet(rows.keeping([]), of: probe)
      // The join itself reports a key that cannot be computed.
      let hashed = try keys(to: partner).filter { key in
        try frame.tolerating {
          try HashBuckets.hashAlike(own.vector(key.probe, frame), theirs.vector(key.other, frame))
        }
          ?? false
      }
      addSide(probe, parts.choice(rows, of: inputs[probe]), hashed.map(\.probe))
      addSide(partner, input.choice, hashed.map(\.other))
    }
    var empty: SourceRows?
    try parts.scan(scanned, inOrder: inOrder) { rows in
      // A part without rows may have guessed the types of its columns.
      empty = sides.isEmpty && rows.rowCount == 0 ? rows : nil
      guard rows.rowCount > 0 else { return }
      if sides.isEmpty { try begin(rows) }
      try deal(rows, 0)
    }
    if let empty {
      try begin(empty)
      try deal(empty, 0)
    }
    try input.rows.forEachPart { try deal(input.choice.rows($0), 1) }
    try HashBuckets.forEach(sides.map(\.buckets)) { columns in
      let pieces = zip(sides, columns).map { side, columns in
        (side.index, Piece(rows: side.choice.rows(columns), numbers: inOrder ? columns.last : nil))
      }
      try join(Dictionary(uniqueKeysWithValues: pieces))
    }
  }

  /// Runs the join on pieces of its inputs.
  /// - Parameter traces: whether to give the keys by which the rows of all such runs sort into the written order.
  private func joined(
    _ pieces: [Int: Piece], traces: Bool, _ parts: PlanParts
  ) throws -> (rows: SourceRows, order: [SortKey]) {
    // For each input, the list of the result that has the positions of its rows.
    var lists: [Int] = []
    var index = -1
    let own = plan.mappingInputs { input in
      index += 1
      guard var rows = pieces[index]?.rows else {
        var table = input
        if let key = partitionKey(of: index), let rows = pieces[probe]?.rows {
          table.filters.append(pruning(key.other, by: key.probe, of: rows, probe))
        }
        return table
      }
      if traces { rows.parts.append(nil) }
      lists.append((lists.last ?? -1) + rows.parts.count)
      return input.replaced(by: rows)
    }
    let rows = try parts.rows(own, inOrder: inOrder)
    guard traces else { return (rows, []) }
    // The matches of one row of the probe come together, and in their order.
    let ordering = method == .right ? [1] : method == .full ? [0, 1] : Array(0...probe)
    let order = try ordering.map { index in
      let numbers = try pieces[index]?.numbers ?? Vector.rowNumbers(0..<(pieces[index]?.rows.rowCount ?? 0))
      return SortKey(try rows.parts[lists[index]].map { try numbers.gather($0) } ?? numbers, nullsFirst: false)
    }
    return (rows, order)
  }
}
