import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// `f(x) over (partition by … order by … rows between … and …)`: one value per row, computed from the rows of its
/// window.
final class OverNode: Node {
  /// A side of a window's frame.
  enum Bound {
    case unbounded
    case preceding(Node)
    case currentRow
    case following(Node)
  }

  struct FrameClause {
    let unit: WindowFrame.Unit
    let start: Bound
    let end: Bound
  }

  private let name: String
  /// Nil for a function that has a meaning outside of `over` only.
  private let windowFunction: QueryFunction?
  /// The function, when it is not one that exists for windows only.
  let function: Function?
  let arguments: [Node]
  let partition: [Node]
  let order: [(node: Node, item: OrderItem)]
  let frameClause: FrameClause?
  /// Any column: it says how many rows there are.
  let anyColumn: Node

  init(
    _ name: String, _ function: Function?, _ arguments: [Node], partition: [Node],
    order: [(node: Node, item: OrderItem)], frameClause: FrameClause?,
    anyColumn: Node, span: SourceSpan
  ) {
    self.name = name
    windowFunction = QueryFunction(rawValue: name)
    self.function = function
    self.arguments = arguments
    self.partition = partition
    self.order = order
    self.frameClause = frameClause
    self.anyColumn = anyColumn
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    do {
      guard let count = try anyColumn.eval(frame).vector?.count else {
        throw KernelError.type("`over` needs the rows of a query")
      }
      let rows = try WindowPartitions(
        partition: try partition.map { try column($0, frame, count) },
        order: try order.map {
          SortKey(
            try column($0.node, frame, count), descending: $0.item.isDescending,
            nullsFirst: $0.item.nulls.map { $0 == .first })
        },
        count: count, threads: frame.session.host.threads)
      return .vector(try rows.inRowOrder(try values(rows, frame, count)))
    } catch { throw placed(error) }
  }

  private func column(_ node: Node, _ frame: Frame, _ count: Int) throws -> Vector {
    let value = try node.eval(frame, rowCount: count)
    guard let vector = value.vector else { return try Vector.repeating(value, count: 1).repeatedRuns([0, count]) }
    guard vector.count == count else {
      throw KernelError.shape("a column of \(vector.count) values in a window of \(count) rows")
    }
    return vector
  }

  /// One value per row, in the order of the partitions.
  private func values(_ rows: WindowPartitions, _ frame: Frame, _ count: Int) throws -> Vector {
    switch windowFunction {
    case .rowNumber, .rank, .denseRank, .percentRank, .cumulativeDistribution, .ntile:
      let isShare = windowFunction == .percentRank || windowFunction == .cumulativeDistribution
      guard count > 0 else { return try Vector.empty(isShare ? .double : .int) }
      return try rankings(rows, frame, count, isShare: isShare)
    case .lead, .lag: return try shifted(rows, frame, count)
    case .firstValue, .lastValue, .nthValue: return try picked(rows, frame, count)
    case .interval, .roll, nil: return try aggregated(rows, frame, count)
    }
  }

  // MARK: Functions for windows only

  private func rankings(_ rows: WindowPartitions, _ frame: Frame, _ count: Int, isShare: Bool) throws -> Vector {
    let parts = windowFunction == .ntile ? try number(0, frame, default: nil) : 1
    guard parts > 0 else { throw KernelError.value("ntile: the number of parts must be positive") }
    let result = try FixedVector(isShare ? .double : .int, count: count)
    let (ranks, shares) = (
      result.raw.assumingMemoryBound(to: Int32.self), result.raw.assumingMemoryBound(to: Double.self)
    )
    let function = windowFunction
    let peers = function == .rowNumber || function == .ntile ? Peers() : try rows.peers()
    for range in rows.partitions {
      var peerGroup: Int32 = 0
      for place in range {
        try Interruption.check(atRow: place)
        switch function {
        case .rank: ranks[place] = Int32(peers.start(place) - range.lowerBound + 1)
        case .denseRank:
          if place == peers.start(place) { peerGroup += 1 }
          ranks[place] = peerGroup
        case .percentRank:
          shares[place] = range.count > 1 ? Double(peers.start(place) - range.lowerBound) / Double(range.count - 1) : 0
        case .cumulativeDistribution: shares[place] = Double(peers.end(place) - range.lowerBound) / Double(range.count)
        case .ntile: ranks[place] = Int32(OverNode.part(place - range.lowerBound, of: range.count, parts) + 1)
        default: ranks[place] = Int32(place - range.lowerBound + 1)
        }
      }
    }
    return withExtendedLifetime(rows) { result }
  }

  /// The part of a row when the first parts are one larger than the others.
  private static func part(_ place: Int, of count: Int, _ parts: Int) -> Int {
    let (size, larger) = count.quotientAndRemainder(dividingBy: parts)
    let inLarger = larger * (size + 1)
    return place < inLarger ? place / (size + 1) : larger + (place - inLarger) / max(size, 1)
  }

  private func number(_ index: Int, _ frame: Frame, default fallback: Int?) throws -> Int {
    guard index < arguments.count else {
      guard let fallback else { throw KernelError.arguments("\(name) needs another argument") }
      return fallback
    }
    let value = try arguments[index].eval(frame)
    guard value.isScalar, value.elementType.isIntegerLike, !value.isNull else {
      throw KernelError.type("\(name) needs an integer, got \(ValueDescription.short(value))")
    }
    return try Int(value.asInt64())
  }

  private func firstArgument(_ rows: WindowPartitions, _ frame: Frame, _ count: Int) throws -> Vector {
    guard let first = arguments.first else { throw KernelError.arguments("\(name) needs an argument") }
    return try rows.arranged(try column(first, frame, count))
  }

  private func shifted(_ rows: WindowPartitions, _ frame: Frame, _ count: Int) throws -> Vector {
    let source = try firstArgument(rows, frame, count)
    let offset = try number(1, frame, default: 1) * (windowFunction == .lag ? -1 : 1)
    var places: [Int] = []
    places.reserveCapacity(count)
    for range in rows.partitions {
      for place in range {
        let (target, overflow) = place.addingReportingOverflow(offset)
        places.append(!overflow && range.contains(target) ? target : -1)
      }
    }
    guard arguments.count > 2 else { return try source.gather(places) }
    let fallback = try arguments[2].eval(frame)
    let values = AnyVector(capacity: count)
    for place in places { values.push(place < 0 ? fallback.copy() : source.cell(at: place)) }
    return try Vector.assembled(scalars: values)
  }

  private func picked(_ rows: WindowPartitions, _ frame: Frame, _ count: Int) throws -> Vector {
    let source = try firstArgument(rows, frame, count)
    let nth = windowFunction == .nthValue ? try number(1, frame, default: nil) : 1
    guard nth >= 1 else { throw KernelError.value("nth_value counts from 1") }
    var places: [Int] = []
    places.reserveCapacity(count)
    try forEachFrame(rows, frame) { range in
      places.append(
        range.count < nth ? -1 : windowFunction == .lastValue ? range.upperBound - 1 : range.lowerBound + nth - 1)
    }
    return try source.gather(places)
  }

  // MARK: Aggregates

  private func aggregated(_ rows: WindowPartitions, _ frame: Frame, _ count: Int) throws -> Vector {
    guard let function else { throw KernelError(.name, "there is no function `\(name)` for windows") }
    let repeatsFirst: Bool = function.isAggregate && (function is BuiltinFunction || arguments.count == 1)
    let columns = try arguments.enumerated().map { index, node -> Vector? in
      let value: Cell = try node.eval(frame, rowCount: count)
      // `count(1)` has a value in each row. Other scalars are parameters.
      if index == 0, value.isScalar, !value.isVoid, repeatsFirst {
        return try Vector.repeating(value, count: 1).repeatedRuns([0, count])
      }
      guard let vector = value.vector, vector.count == count else { return nil }
      return try rows.arranged(vector)
    }
    if let column = try kernelValues(function, columns, rows, frame, count) { return column }
    return try frame.session.step("\(name) over a window") {
      frame.session.profile?.note("a call for each frame: no kernel for windows takes this call")
      return try Vector.assembled(scalars: try calledValues(function, columns, rows, frame, count))
    }
  }

  /// The values by the function's kernel for windows; nil where it has none.
  private func kernelValues(
    _ function: Function, _ arguments: [Vector?], _ rows: WindowPartitions, _ frame: Frame, _ count: Int
  ) throws -> Vector? {
    let columns = arguments.compactMap { $0 }
    guard let declaration = (function as? BuiltinFunction)?.declaration, let kernel = declaration.windowed,
      !columns.isEmpty, columns.count == arguments.count, declaration.takesKernel(for: columns)
    else { return nil }
    let frames = try WindowFrames(frameClause, rows, frame)
    let (threads, batches) = (frame.session.host.threads, rows.batches)
    let results = ParallelColumns(count: batches.count)
    try threads.forEachParallel(batches.count) { index in
      try Interruption.check()
      let places = rows.offsets[batches[index].lowerBound]..<rows.offsets[batches[index].upperBound]
      let ranges = frames.ranges(ofPartitions: batches[index], threads)
      if let values = try kernel(columns.map { $0.slice(places.lowerBound, places.count) }, ranges) {
        results.set(index, values)
      }
    }
    let parts = batches.indices.compactMap { results[$0] }
    return parts.count == batches.count ? try Vector.concatenated(parts) : nil
  }

  private func calledValues(
    _ function: Function, _ columns: [Vector?], _ rows: WindowPartitions, _ frame: Frame, _ count: Int
  ) throws -> AnyVector {
    let slab = ArgumentSlab(count: arguments.count)
    for (index, column) in columns.enumerated() where column == nil { slab[index] = try arguments[index].eval(frame) }
    let values = AnyVector(capacity: count)
    var known: (range: Range<Int>, place: Int)?
    try forEachFrame(rows, frame) { range in
      if let known, known.range == range { return values.push(values.cell(at: known.place)) }
      for (index, column) in columns.enumerated() {
        if let column { slab[index] = .vector(column.slice(range.lowerBound, range.count)) }
      }
      known = (range, values.count)
      values.push(try frame.session.call(function, slab.cells, count: arguments.count))
    }
    return values
  }

  /// The places of each row's frame, partition after partition.
  private func forEachFrame(_ rows: WindowPartitions, _ frame: Frame, _ body: (Range<Int>) throws -> Void) throws {
    let frames = try WindowFrames(frameClause, rows, frame)
    for partition in rows.partitions {
      for place in partition { try body(frames.range(place, in: partition)) }
    }
  }
}
