import WeirTables

// The ways to compute all calls of a batch at once. Each gives nil for operands that it does not take.
extension BatchOperation {
  func kernelValues(_ values: [BatchValue], _ scope: BatchScope) throws -> BatchValue? {
    if case .index = kind { return try elements(of: values[0], at: values[1], count: scope.count) }
    if let result = try rowwise(values, scope) { return result }
    guard case .call(let function) = kind, let segments = values[0].lists?.segments else { return nil }
    if function.name == "size" { return .scalars(try segments.sizes()) }
    let arguments = ArgumentSlab(count: values.count)
    var columns: [Vector] = []
    for (index, value) in values.enumerated() {
      if let (column, own) = value.lists {
        guard own.offsets == segments.offsets, column.type.isNumeric || column.type.isTemporal else { return nil }
        columns.append(column)
        arguments[index] = .vector(column)
      } else {
        guard let held = value.held, held.cell.vector == nil else { return nil }
        arguments[index] = held.cell.copy()
      }
    }
    guard function.parameters.accept(arguments.cells, arguments.count) else { return nil }
    scope.frame.state.pointee.callSpan = span
    let call = Call(arguments.cells, count: arguments.count, state: scope.frame.state, function: function)
    if function.declaration.running != nil, !function.isAggregate {
      let indices = values.indices.filter { values[$0].lists != nil }
      return try function.declaration.runningValues(call, columnsAt: indices, segments.offsets).map {
        .lists($0, segments)
      }
    }
    return try aggregates(function.declaration, call, columns, segments).flatMap { try BatchValue(elementsOf: $0) }
  }

  private func aggregates(
    _ function: Builtin, _ call: borrowing Call, _ columns: [Vector], _ segments: Segments
  ) throws -> Vector? {
    let sizes = segments.extremes.map { segments[$0].count }
    guard function.groupList == nil, sizes.allSatisfy({ $0 <= RowRanges.separateRowsMax }) else { return nil }
    let isPlain = columns.count == call.count
    if isPlain, let result = try function.windowed?(columns, segments.ranges) { return result }
    guard sizes[0] > 0 else { return nil }
    if let kernel = function.groupedCall { return try kernel(call, segments.grouping()) }
    return isPlain ? try function.grouped?(columns, segments.grouping()) : nil
  }

  // MARK: Row-wise operations

  /// One evaluation on the rows of all calls. The scalar of a call is repeated for the rows of its lists.
  func rowwise(_ values: [BatchValue], _ scope: BatchScope) throws -> BatchValue? {
    let segments = values.lazy.compactMap(\.lists).first?.segments
    guard let rows = try rowOperands(values, hasLists: segments != nil, count: scope.count) else { return nil }
    let arguments = ArgumentSlab(count: values.count)
    for (index, value) in values.enumerated() {
      switch value {
      case .same(let held) where !rows.contains(index) || held.cell.isScalar: arguments[index] = held.cell.copy()
      case .scalars(let column) where rows.contains(index):
        arguments[index] = .vector(try segments.map { try column.repeatedRuns($0.offsets) } ?? column)
      case .lists(let column, let own) where rows.contains(index) && own.offsets == segments?.offsets:
        arguments[index] = .vector(column)
      default: return nil
      }
    }
    guard let column = try evaluate(over: arguments, scope.frame).vector, column.isFlat,
      column.count == segments?.rowCount ?? scope.count
    else { return nil }
    return try segments.map { .lists(column, $0) } ?? BatchValue(elementsOf: column)
  }

  /// The operands that may be columns, because a row gives what a scalar gives.
  private func rowOperands(_ values: [BatchValue], hasLists: Bool, count: Int) throws -> Range<Int>? {
    let isLedByList = values[0].lists != nil
    switch kind {
    case .elementwise: return values.indices
    case .choice: return isLedByList || !hasLists && values[1].scalarTag == values[2].scalarTag ? values.indices : nil
    case .index, .other: return nil
    case .call(let function):
      let declaration = function.declaration
      guard !declaration.takesWholeColumns, let rows = declaration.rowArguments(of: values.count),
        !declaration.isAnchored(try values.map { try $0.held.map { try KnownArgument($0.cell) } ?? .unknown })
      else { return nil }
      let hasOneType = values.allSatisfy { $0.scalarTag == values[0].scalarTag }
      let hasNullLimit =
        try declaration.scalarUse == .limits
        && values.dropFirst().contains { try $0.held == nil && $0.lists == nil && $0.column(count: count).hasNull }
      let isAlike =
        switch declaration.scalarUse {
        case .asRows, .leading: !hasLists || isLedByList || declaration.operation != nil
        case .limits: !hasNullLimit && (!hasLists || isLedByList)
        case .parameters: values.dropFirst().allSatisfy { $0.held != nil }
        case .firstValid, .selection: hasOneType || isLedByList && values.count == 2 && values[1].held != nil
        case .own: isLedByList && values.dropFirst().allSatisfy { $0.held != nil }
        case .condition: false
        }
      return isAlike ? rows : nil
    }
  }

  // MARK: Indexing

  /// `x[mask]`, `x[i]` and `x[a:b]`.
  private func elements(of container: BatchValue, at index: BatchValue, count: Int) throws -> BatchValue? {
    let isPosition = index.scalarTag == Cell.intTag || index.scalarTag == Cell.longTag
    if isPosition, let vector = container.held?.cell.vector, vector.isFlat {
      return try Indexing.read(.vector(vector), .vector(index.column(count: count))).vector.flatMap {
        try BatchValue(elementsOf: $0)
      }
    }
    guard let (values, segments) = container.lists else { return nil }
    if let (mask, own) = index.lists, mask.type == .bool, own.offsets == segments.offsets {
      return try segments.filter(values, by: mask)
    }
    if let ends = index.held?.cell.pair?.elements, ends.type == .int {
      let shortest = segments[segments.extremes[0]].count
      let first = ends.isNull(at: 0) ? 0 : Int(ends.cell(at: 0).rawInteger)
      let end = ends.isNull(at: 1) ? nil : Int(ends.cell(at: 1).rawInteger)
      guard first >= 0, first <= end ?? shortest, end ?? 0 <= shortest else { return nil }
      let ranges = (0..<count).map { segments[$0].prefix(end ?? segments[$0].count).dropFirst(first) }
      let joined = Segments(joining: ranges)
      return .lists(try joined.gather(ranges, of: values), joined)
    }
    guard isPosition else { return nil }
    let positions = try index.column(count: count).cast(to: .long)
    let rows = (0..<count).map { call in
      let position = Int(positions.pointer(Int64.self)[call])
      return position >= 0 && position < segments[call].count ? segments.offsets[call] + position : -1
    }
    return try BatchValue(elementsOf: values.gather(rows))
  }
}

extension Builtin {
  /// The average number of rows below which a call costs more than the rows of its group.
  private static let smallGroupRows = 32

  /// The values of many small groups, by one step of the incremental form; nil unless the function has one that is a
  /// loop over numbers or times.
  /// - Parameter indices: the arguments that have the rows of all groups.
  package func runningValues(_ call: borrowing Call, columnsAt indices: [Int], _ offsets: [Int]) throws -> Vector? {
    let (groupCount, argumentCount) = (offsets.count - 1, call.count)
    let columns = indices.compactMap { call[$0].vector }
    guard let running, offsets[groupCount] < Self.smallGroupRows * groupCount,
      columns.allSatisfy({ $0.type.isNumeric || $0.type.isTemporal }),
      running.columns.filter({ $0 < argumentCount }) == indices
    else { return nil }
    let function = try running.make(call)
    guard function.isPlain, function.partCount == nil else { return nil }
    var ids = [Int](repeating: 0, count: offsets[groupCount])
    for group in 0..<groupCount { for row in offsets[group]..<offsets[group + 1] { ids[row] = group } }
    return try function.step(columns, BatchGroups(ids, groupCount: groupCount))
  }
}
