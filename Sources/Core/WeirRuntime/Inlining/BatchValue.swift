import WeirTables

/// The values of an expression in a batch of calls. Each call has the value and the type that the interpreter gives it.
enum BatchValue {
  /// One value for all calls.
  case same(HeldValue)
  /// A scalar for each call. The vector is not of type SYMBOL or VOID, and not nested.
  case scalars(Vector)
  /// A vector for each call, all of one scalar type.
  case lists(Vector, Segments)
  /// Any other value for each call.
  case cells(AnyVector)
  /// The values of two branches that differ in type or form.
  indirect case branches(BatchSplit, taken: BatchValue, rest: BatchValue)

  /// The elements of a vector as scalars; nil when they are lists or have no type.
  init?(elementsOf column: Vector) throws {
    guard column.isFlat else { return nil }
    // An element of a SYMBOL vector is a STRING.
    self = .scalars(column.storage == .symbol ? try column.converted(to: .string, scale: 0) : column)
  }

  /// The most compact form of a value for each call.
  init(_ cells: AnyVector) throws {
    self = .cells(cells)
    try cells.withCells { values in
      let all = 0..<cells.count
      if let tag = values[0].columnTag {
        guard all.allSatisfy({ values[$0].columnTag == tag }) else { return }
        let column = try Vector.empty(values[0].elementType, capacity: all.count, scale: values[0].scale)
        for call in all { try column.append(values[call]) }
        self = .scalars(column)
      } else if let first = values[0].vector, first.isFlat {
        var offsets = [0]
        for call in all {
          guard let own = values[call].vector, own.isLike(first, count: own.count), own.label == nil else { return }
          offsets.append(offsets[call] + own.count)
        }
        let column = try first.emptyLike(capacity: offsets[all.count])
        for call in all { try column.append(contentsOf: values[call].unsafeObject(as: Vector.self)) }
        self = .lists(column, Segments(offsets))
      }
    }
  }

  var held: HeldValue? { if case .same(let value) = self { value } else { nil } }
  var scalars: Vector? { if case .scalars(let column) = self { column } else { nil } }
  var lists: (values: Vector, segments: Segments)? {
    if case .lists(let values, let segments) = self { (values, segments) } else { nil }
  }

  /// Whether each call is known to have a vector.
  var isVector: Bool { lists != nil || held?.cell.vector != nil }

  /// The `scalarTag` of `column`; nil unless all calls have a scalar of one type.
  var scalarTag: UInt64? { scalars?.scalarTag ?? held?.cell.columnTag }

  /// - Precondition: there is a `scalarTag`.
  func column(count: Int) throws -> Vector { try scalars ?? Vector.repeating(cell(at: 0), count: count) }

  @inline(never)
  func cell(at call: Int) -> Cell {
    switch self {
    case .same(let value): return value.cell.copiedForAssignment()
    case .scalars(let column): return column.cell(at: call)
    case .lists(let values, let segments): return .vector(values.slice(segments[call].lowerBound, segments[call].count))
    case .cells(let tuple): return tuple.withCell(call) { $0.copiedForAssignment() }
    case .branches(let split, let taken, let rest):
      let position = split.positions[call]
      return position < split.taken.count ? taken.cell(at: position) : rest.cell(at: position - split.taken.count)
    }
  }

  /// The values of some calls.
  /// - Precondition: `calls` is not empty.
  @inline(never)
  func selecting(_ calls: [Int]) throws -> BatchValue {
    switch self {
    case .same: return self
    case .scalars(let column): return .scalars(try column.gather(calls))
    case .lists(let values, let segments):
      let ranges = calls.map { segments[$0] }
      let joined = Segments(joining: ranges)
      return .lists(try joined.gather(ranges, of: values), joined)
    case .cells(let tuple):
      let cells = AnyVector(capacity: calls.count)
      for call in calls { cells.push(tuple.cell(at: call)) }
      return try BatchValue(cells)
    case .branches(let split, let taken, let rest):
      let (positions, border) = (calls.map { split.positions[$0] }, split.taken.count)
      let own = BatchSplit(positions.map { $0 < border ? 1 : 0 }, count: calls.count, taking: 1)
      return try own.join { isTaken, calls in
        try (isTaken ? taken : rest).selecting(calls.map { positions[$0] - (isTaken ? 0 : border) })
      }
    }
  }

  /// Whether a value is a tuple that refers to a vector or matrix, which other calls may share.
  var holdsReferences: Bool {
    switch self {
    case .scalars, .lists: false
    case .same(let value): value.cell.holdsReferences
    case .cells(let all): (0..<all.count).contains { all.withCell($0) { $0.holdsReferences } }
    case .branches(_, let taken, let rest): taken.holdsReferences || rest.holdsReferences
    }
  }

  /// The types of the scalars; ANY stands for other values.
  var scalarTypes: [ElementType] {
    if case .branches(_, let taken, let rest) = self { return taken.scalarTypes + rest.scalarTypes }
    return [scalars?.type ?? held.flatMap { $0.cell.isScalar ? $0.cell.elementType : nil } ?? .any]
  }

  /// The scalars converted to one type.
  /// - Precondition: `scalarTypes` has only numbers and VOID.
  @inline(never)
  func widened(to type: ElementType, count: Int) throws -> Vector {
    guard case .branches(let split, let taken, let rest) = self else {
      return try scalarTag == nil ? Vector.nulls(type, count: count) : column(count: count).cast(to: type)
    }
    return try split.interleave(
      taken.widened(to: type, count: split.taken.count), rest.widened(to: type, count: split.rest.count))
  }
}

extension Vector {
  /// Whether the elements are scalars of an ordinary type.
  var isFlat: Bool { !storage.isNested && type != .void && type.category != .other }
}

extension Cell {
  /// The `scalarTag` of a vector that gives this value back unchanged; nil when there is none.
  var columnTag: UInt64? {
    guard !isMissing, isScalar, !isVoid, elementType.category != .other, elementType != .symbol else { return nil }
    return UInt64(elementType.rawValue) | UInt64(scale) << 8
  }

  fileprivate var holdsReferences: Bool {
    tuple.map { all in (0..<all.count).contains { all.withCell($0) { !$0.isScalar } } } ?? false
  }

  /// Whether the value holds no code, and nothing that reading may change.
  var isInertData: Bool {
    switch heapKind {
    case nil, .string, .wide, .pair, .matrix: true
    case .vector:
      tuple.map { all in (0..<all.count).allSatisfy { all.withCell($0) { $0.tuple == nil && $0.isInertData } } } ?? true
    default: false
    }
  }
}
