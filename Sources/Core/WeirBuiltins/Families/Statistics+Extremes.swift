import WeirAnalytics
import WeirRuntime
import WeirTables

// The largest, the smallest and where they are; the first and the last.
extension StandardCatalog {
  static let statisticsExtremes: [Builtin] = [
    Builtin(
      "max(X, [Y])", isAggregate: true,
      grouped: { columns, grouping in columns.count == 1 ? try Aggregate.maximum.byGroup(columns, grouping) : nil },
      windowed: { columns, ranges in columns.count == 1 ? try Aggregate.maximum.byRange(columns, ranges) : nil },
      merge: .maximum, operation: .maximum, rowwiseFrom: 2
    ) { call in try extreme(call, .maximum, call.session.configured(.maximum)) }
    .fusing.skippingNulls.ignoringOrder.using(by: .choosing),
    Builtin(
      "min(X, [Y])", isAggregate: true,
      grouped: { columns, grouping in columns.count == 1 ? try Aggregate.minimum.byGroup(columns, grouping) : nil },
      windowed: { columns, ranges in columns.count == 1 ? try Aggregate.minimum.byRange(columns, ranges) : nil },
      merge: .minimum, operation: .minimum, rowwiseFrom: 2
    ) { call in try extreme(call, .minimum, pairsByKey(call) ? .minimum : .minimumOrNull) }
    .fusing.skippingNulls.ignoringOrder.using(by: .choosing),
    Builtin("maxIgnoreNull(X, Y)") { call in
      try OperatorKernel.apply(.maximum, call[0], call[1])
    }.takingRowByRow(0...1).onScalars { ScalarForms.extreme($0, isMaximum: true) },
    Builtin("minIgnoreNull(X, Y)") { call in
      try OperatorKernel.apply(.minimum, call[0], call[1])
    }.takingRowByRow(0...1).onScalars { ScalarForms.extreme($0, isMaximum: false) },
    place("imax", isLargest: true, isLast: false),
    place("imin", isLargest: false, isLast: false),
    place("imaxLast", isLargest: true, isLast: true),
    place("iminLast", isLargest: false, isLast: true),
    Builtin("atImax(location, value)", isAggregate: true) { call in
      try atExtreme(call, isLargest: true)
    }.merging(by: .element("atImax", at: "max")).grouping { try elements($0, at: .maximum, $1) },
    Builtin("atImin(location, value)", isAggregate: true) { call in
      try atExtreme(call, isLargest: false)
    }.merging(by: .element("atImin", at: "min")).grouping { try elements($0, at: .minimum, $1) },
  ]

  static let statisticsPlaces: [Builtin] = [
    Builtin(
      "first(X)", axis: .aggregate, grouped: Aggregate.first.byGroup, windowed: Aggregate.first.byRange, merge: .first
    ) { call in
      call[0].isScalar
        ? call[0].copy() : try Aggregate.first.whole([try PairAxis.column(call, 0)], call.session.threads)
    }.using(by: .choosing),
    Builtin(
      "last(X)", axis: .aggregate, grouped: Aggregate.last.byGroup, windowed: Aggregate.last.byRange, merge: .last
    ) { call in
      call[0].isScalar
        ? call[0].copy() : try Aggregate.last.whole([try PairAxis.column(call, 0)], call.session.threads)
    }.using(by: .choosing),
    Builtin(
      "firstNot(X, [k])", axis: .aggregate,
      grouped: { columns, grouping in columns.count == 1 ? try Aggregate.firstPresent.byGroup(columns, grouping) : nil
      },
      windowed: { columns, ranges in columns.count == 1 ? try Aggregate.firstPresent.byRange(columns, ranges) : nil },
      merge: .firstPresent
    ) { call in try firstNot(call, fromEnd: false) }
    .merging(by: .again("firstNot(X, option)", "firstNot(part)", option: "NULL")).using(by: .choosing),
    Builtin(
      "lastNot(X, [k])", axis: .aggregate,
      grouped: { columns, grouping in columns.count == 1 ? try Aggregate.lastPresent.byGroup(columns, grouping) : nil },
      windowed: { columns, ranges in columns.count == 1 ? try Aggregate.lastPresent.byRange(columns, ranges) : nil },
      merge: .lastPresent
    ) { call in try firstNot(call, fromEnd: true) }
    .merging(by: .again("lastNot(X, option)", "lastNot(part)", option: "NULL")).using(by: .choosing),
    Builtin("mode(X)", axis: .aggregate, grouped: Aggregate.mode.byGroup, windowed: Aggregate.mode.byRange) { call in
      try Aggregate.mode.whole([try call.aggregateColumn(0)], call.session.threads)
    },
  ]

  @inline(never)
  private static func place(_ name: String, isLargest: Bool, isLast: Bool) -> Builtin {
    Builtin("\(name)(X)", axis: .aggregate) { call in
      .int(try ExtremePlace.find(try call.aggregateColumn(0), isLargest: isLargest, isLast: isLast) ?? -1)
    }.merging(by: .position(name, of: isLargest ? "max" : "min")).using(by: .measuring)
  }

  private static func atExtreme(_ call: borrowing Call, isLargest: Bool) throws -> Cell {
    guard let (locations, values) = PairAxis.lists(call) else {
      return try PairAxis.apply(call) { try element(of: $1, at: $0, isLargest: isLargest) }
    }
    let indices: Vector = try RowValues(lists: locations).extremePlaces(isLargest: isLargest, isLast: false)
    let picked: Vector = try RowPicks.pick(RowValues(lists: values), indices)
    // The type is that of the scalars of `element`, and only a null scalar is a SYMBOL.
    let hasStrings: Bool = picked.storage == .symbol && (0..<picked.count).contains { !picked.isNull(at: $0) }
    return .vector(hasStrings ? try picked.cast(to: .string) : picked)
  }

  private static func element(of values: Vector, at location: Vector, isLargest: Bool) throws -> Cell {
    guard location.count == values.count else {
      throw KernelError.shape("the location has \(location.count) elements, the values \(values.count)")
    }
    guard let row = try ExtremePlace.find(location, isLargest: isLargest) else {
      return .null(values.type, scale: values.scale)
    }
    return values.cell(at: row)
  }

  /// For each group the element of the second argument in the first row where the first one has its extreme.
  private static func elements(_ call: borrowing Call, at extreme: Aggregate, _ groups: RowGrouping) throws -> Vector? {
    guard let location = call[0].vector, let values = call[1].vector, location.count == groups.rowCount,
      values.count == groups.rowCount, [.int32, .int64, .double].contains(location.storage),
      let best = try extreme.byGroup([location], groups), best.storage == location.storage
    else { return nil }
    var rows = [Int](repeating: -1, count: groups.groupCount)
    let ids = groups.ids.pointer(Int32.self)
    @inline(__always) func find<Element: BitwiseCopyable & Equatable>(_ type: Element.Type) throws {
      let (own, wanted) = (location.pointer(type), best.pointer(type))
      try Interruption.inChunks(location.count) { start, end in
        for row in start..<end where own[row] == wanted[Int(ids[row])] && rows[Int(ids[row])] < 0 {
          rows[Int(ids[row])] = row
        }
      }
    }
    switch location.storage {
    case .int32: try find(Int32.self)
    case .int64: try find(Int64.self)
    default: try find(Double.self)
    }
    for group in try best.nullRows() { rows[group] = -1 }
    return try values.gather(rows, groups.threads)
  }

  /// One argument: column by column. Two: element by element.
  private static func extreme(
    _ call: borrowing Call, _ aggregate: Aggregate, _ operation: BinaryOperation
  ) throws -> Cell {
    if call.has(1) { return try OperatorKernel.apply(operation, call[0], call[1]) }
    if call[0].vector is FixedVector {
      return try aggregate.whole([try call.aggregateColumn(0)], call.session.threads)
    }
    let rule = Builtin("\(call.name)(X)", axis: .aggregate) { call in
      try aggregate.whole([try call.aggregateColumn(0)], call.session.threads)
    }
    return try AxisRule.aggregate.apply(rule, call)
  }

  private static func firstNot(_ call: borrowing Call, fromEnd: Bool) throws -> Cell {
    let column = try call.aggregateColumn(0)
    let excluded: Vector? = try excludedValue(call, 1)?.converted(to: column.type, scale: column.scale)
    for step in 0..<column.count {
      let row = fromEnd ? column.count - 1 - step : step
      if column.isNull(at: row) { continue }
      if let excluded, KeyHash.equals(column, row, excluded.cell(at: 0)) { continue }
      return column.cell(at: row)
    }
    return .null(column.type, scale: column.scale)
  }

  /// Whether two arguments are matched by keys or labels. A key that one of them lacks is no null, and keeps its value.
  private static func pairsByKey(_ call: borrowing Call) -> Bool {
    guard call.has(1) else { return false }
    if call[0].dictionary != nil { return call[1].dictionary != nil }
    guard let left = call[0].matrix, let right = call[1].matrix else { return false }
    return left.isIndexed && right.isIndexed && !left.values.hasNull && !right.values.hasNull
  }
}
