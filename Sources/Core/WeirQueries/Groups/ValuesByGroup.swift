import WeirRuntime
import WeirTables

/// The values of an expression for all groups, in the order of the groups.
enum ValuesByGroup {
  /// A scalar for each group, all of one type.
  case scalars(Vector)
  /// A vector of one element for each group, all of one type: the result of `rowSum(max(x), min(x))`.
  case singles(Vector)
  /// A value for each row, all of one type. The value of a group is the vector of its rows.
  case rows(Vector)
  /// Any other value for each group.
  case cells(AnyVector)
  /// One value for all groups, as the only element of a tuple.
  case same(AnyVector)

  init(same value: consuming Cell) {
    let tuple = AnyVector(capacity: 1)
    tuple.push(value)
    self = .same(tuple)
  }

  /// Values as a column if they have one type apart from NULL. A vector of one element counts as a scalar.
  /// - Parameter offsets: where the rows of each group begin, if a scalar may stand for each row of its group.
  init(joining values: AnyVector, offsets: [Int]?) throws {
    let cells = AnyVector(capacity: values.count)
    var types: Set<Int> = []
    var areScalars = true
    for group in 0..<values.count {
      var value = values.cell(at: group)
      if let vector = value.vector, vector.count == 1, vector.storage != .array { value = vector.cell(at: 0) }
      if !value.isScalar { areScalars = false }
      let type = value.vector.map { ($0.type, $0.scale) } ?? (value.isScalar ? (value.elementType, value.scale) : nil)
      if let (type, scale) = type, type != .void { types.insert(Int(type.rawValue) << 8 | scale) }
      if type == nil { types.formUnion([-1, -2]) }
      cells.push(value)
    }
    if types.count == 1, areScalars {
      self = .scalars(try Vector.assembled(scalars: cells))
    } else {
      self = .cells(cells)
    }
    guard types.count == 1, !areScalars, let offsets else { return }
    var column = ColumnBuilder(capacity: offsets[values.count])
    for group in 0..<values.count { try column.add(values.cell(at: group), count: offsets[group + 1] - offsets[group]) }
    self = .rows(try column.finish())
  }

  /// The scalars that are the elements of a column; nil when its elements are lists or have no type.
  init?(elementsOf column: Vector) throws {
    guard column.hasScalarType else { return nil }
    // An element of a SYMBOL vector is a STRING.
    self = .scalars(column.storage == .symbol ? try column.converted(to: .string, scale: 0) : column)
  }

  /// The most compact form of some values.
  /// - Parameter rowCount: gives the number of rows of a group.
  /// - Precondition: there is a value.
  init(_ cells: AnyVector, rowCount: (Int) -> Int) throws {
    self = .cells(cells)
    try cells.withCells { values in
      let all = 0..<cells.count
      if values[0].isScalar {
        let tag = values[0].tag
        // The scale of a DECIMAL128 is not in its tag.
        guard all.allSatisfy({ values[$0].tag == tag && (!values[$0].isHeap || values[$0].scale == values[0].scale) }),
          !values[0].isVoid, values[0].elementType.category != .other, values[0].elementType != .symbol
        else { return }
        let column = try Vector.empty(values[0].elementType, capacity: all.count, scale: values[0].scale)
        for group in all { try column.append(values[group]) }
        self = .scalars(column)
      } else if let first = values[0].vector, first.hasScalarType {
        var total = 0
        for group in all {
          guard let own = values[group].vector, own.count == rowCount(group), own.hasType(of: first) else { return }
          total += own.count
        }
        guard all.count > 1 else { return self = .rows(first) }
        let column = try first.emptySharingSymbols(capacity: total)
        for group in all { try column.append(contentsOf: values[group].unsafeObject(as: Vector.self)) }
        self = .rows(column)
      }
    }
  }

  var vector: Vector {
    switch self {
    case .scalars(let vector), .singles(let vector), .rows(let vector): vector
    case .cells(let tuple), .same(let tuple): tuple
    }
  }

  var isScalars: Bool { if case .scalars = self { true } else { false } }
  var isSingles: Bool { if case .singles = self { true } else { false } }
  var isRows: Bool { if case .rows = self { true } else { false } }
  var isSame: Bool { if case .same = self { true } else { false } }

  /// Whether an operation can take the values of all groups as one operand.
  var isColumnOrScalar: Bool { isScalars || isRows || isSame && vector.cell(at: 0).isScalar }

  /// - Precondition: `isColumnOrScalar`.
  var type: (type: ElementType, scale: Int) {
    isSame ? (vector.cell(at: 0).elementType, vector.cell(at: 0).scale) : (vector.type, vector.scale)
  }

  /// - Precondition: `isColumnOrScalar`.
  var hasNull: Bool { isSame ? vector.cell(at: 0).isNull : vector.hasNull }

  /// A scalar for each group.
  /// - Precondition: the values are `scalars`, or the `same`.
  func column(groupCount: Int) throws -> Vector {
    guard isSame else { return vector }
    let value = vector.cell(at: 0)
    guard value.isScalar else { return try GuessedColumn.make() }
    return try value.isVoid ? Vector.nulls(.void, count: groupCount) : Vector.repeating(value, count: groupCount)
  }

  /// The value of a group with these rows.
  func cell(of group: Int, rows: Range<Int>) -> Cell {
    switch self {
    case .scalars(let vector): vector.cell(at: group)
    case .singles(let vector): .vector(vector.slice(group, 1))
    case .rows(let vector): .vector(vector.slice(rows.lowerBound, rows.count))
    case .cells(let tuple): tuple.cell(at: group)
    case .same(let tuple): tuple.cell(at: 0)
    }
  }

  /// The values of consecutive groups with these rows, for one thread.
  func part(_ groups: Range<Int>, rows: Range<Int>) throws -> ValuesByGroup {
    guard !isSame else { return self }
    guard case .rows(let vector) = self else {
      let own = vector.slice(groups.lowerBound, groups.count)
      return (own as? AnyVector).map { .cells($0) } ?? (isSingles ? .singles(own) : .scalars(own))
    }
    let own = vector.slice(rows.lowerBound, rows.count)
    // Each slice counts a reference to its buffer, for which threads would compete.
    if rows.count < 64 * groups.count { try (own as? FixedVector)?.makeUnique() }
    return .rows(own)
  }
}

extension Vector {
  /// Whether the elements are scalars of a known type.
  var hasScalarType: Bool { !storage.isNested && type != .void }

  func hasType(of other: Vector) -> Bool { scalarTag == other.scalarTag && storage == other.storage }
}
