import WeirAnalytics
import WeirRuntime
import WeirTables

// Finding nulls and filling them.
extension StandardCatalog {
  static let nullHandling: [Builtin] = nullTests + nullFilling

  static let nullTests: [Builtin] = [
    Builtin("isNull(X)", axis: .elementwise, scalar: { ScalarForms.isNull($0, true) }) { call in
      try NullTests.test(call[0], inverted: false)
    },
    Builtin("isValid(X)", axis: .elementwise, scalar: { ScalarForms.isNull($0, false) }) { call in
      try NullTests.test(call[0], inverted: true)
    },
    Builtin("hasNull(X)") { call in
      .bool(NullTests.hasNull(call[0]))
    },
    Builtin("isVoid(X)") { call in
      .bool(call[0].isVoid || call[0].isMissing)
    }.onRows(.describing),
    Builtin("isNothing([X])") { call in .bool(!call.has(0) || call[0].isNothing) },
    Builtin("isNanInf(X, [includeNull=false])", axis: .elementwise) { call in
      let includesNull = try call.bool(1, default: false)
      return try NullTests.numbers(call) { value in !value.isFinite || includesNull && value.isNull }
    }.onScalars { ScalarForms.isNanInf($0) },
    Builtin("ifNull(X, Y)", rowwiseFrom: 1) { call in try NullTests.choose(call, fromSecondWhereNull: false) }
      .usingScalars(.selection).onScalars { ScalarForms.choice($0, takesSecondForNull: false) },
    Builtin("ifValid(X, Y)", rowwiseFrom: 1) { call in try NullTests.choose(call, fromSecondWhereNull: true) }
      .usingScalars(.selection).onScalars { ScalarForms.choice($0, takesSecondForNull: true) },
  ]

  static let nullFilling: [Builtin] = [
    Builtin(
      "ffill(obj, [limit])",
      running: RunningForm(columns: 0..<1) { call in
        try .filling(limit: try NullFilling.limit(call), like: try call.vector(0))
      }
    ) { call in
      try NullFilling.neighbours(call, Filling.forward)
    }.takingPivot,
    Builtin("bfill(obj, [limit])") { call in
      try NullFilling.neighbours(call, Filling.backward)
    }.onRows(.combining).takingPivot,
    Builtin("lfill(obj)") { call in
      try SeriesForms.each(call, 0, numericOnly: true) { .vector(try Filling.linear($0)) }
    }.onRows(.combining).takingPivot,
    Builtin("ffill!(mutable obj, [limit])") { call in
      try NullFilling.inPlace(call) { try NullFilling.neighbours($0, Filling.forward) }
    },
    Builtin("bfill!(mutable obj, [limit])") { call in
      try NullFilling.inPlace(call) { try NullFilling.neighbours($0, Filling.backward) }
    },
    Builtin("lfill!(mutable obj)") { call in
      try NullFilling.inPlace(call) { call in
        try SeriesForms.each(call, 0, numericOnly: true) { .vector(try Filling.linear($0)) }
      }
    },
    Builtin("nullFill(X, Y)", rowwiseFrom: 2) { call in
      try call.checkFill()
      return try NullFilling.replacement(call)
    }.takingPivot.usingScalars(.leading).onScalars { ScalarForms.filled($0) },
    Builtin("nullFill!(mutable X, Y)") { call in
      try call.checkFill()
      return try NullFilling.inPlace(call) { try NullFilling.replacement($0) }
    }.onRows(.moving),
    Builtin("nanInfFill(X, Y)", rowwiseFrom: 1) { call in
      let fill = try call.double(1)
      return try SeriesForms.each(call, 0, numericOnly: true) { column in
        let values = try column.doubles()
        let result = try FixedVector(.double, count: values.count)
        for row in 0..<values.count {
          try Interruption.check(atRow: row)
          let value = values.pointer(Double.self)[row]
          result.pointer(Double.self)[row] = value.isFinite ? value : fill
        }
        return .vector(column.type == .float ? try result.cast(to: .float) : result)
      }
    }.usingScalars(.parameters).onScalars { ScalarForms.nanInfFilled($0) },
    Builtin("fill!(mutable obj, index, value)") { call in
      try NullFilling.assign(call)
      return call[0].copy()
    },
    Builtin(
      "interpolate(mutable X, [method='linear'], [limit], [inplace=false], [limitDirection='forward'], [limitArea], [index])"
    ) { call in try NullFilling.interpolate(call) }.takingPivot,
  ]
}

/// Common code of the tests for null.
enum NullTests {
  static func test(_ value: borrowing Cell, inverted: Bool) throws -> Cell {
    guard let vector = value.vector else { return .bool(value.isNull != inverted) }
    if let lists = vector as? ArrayVector {
      return .vector(ArrayVector(offsets: lists.offsets, values: try lists.values.nullFlags(inverted: inverted)))
    }
    return .vector(try vector.nullFlags(inverted: inverted))
  }

  static func hasNull(_ value: borrowing Cell) -> Bool {
    switch value.heapKind {
    case .vector: value.unsafeObject(as: Vector.self).hasNull
    case .matrix: value.unsafeObject(as: MatrixObject.self).values.hasNull
    case .table: value.unsafeObject(as: Table.self).snapshot.columns.contains { $0.hasNull }
    case .pair: value.unsafeObject(as: PairObject.self).elements.hasNull
    default: value.isNull
    }
  }

  static func numbers(_ call: borrowing Call, _ answer: (Double) -> Bool) throws -> Cell {
    let values = try call.vectorOrScalar(0).doubles()
    let result = try FixedVector(.bool, count: values.count)
    for row in 0..<values.count { result.pointer(Int8.self)[row] = answer(values.pointer(Double.self)[row]) ? 1 : 0 }
    return try SeriesForms.likeArgument(call, result)
  }

  /// Element by element the first argument or the second.
  static func choose(_ call: borrowing Call, fromSecondWhereNull: Bool) throws -> Cell {
    if call[0].isScalar, call[1].isScalar {
      return call[0].isNull == fromSecondWhereNull ? call[1].copy() : call[0].copy()
    }
    let rows = elements(call, 0)?.count ?? elements(call, 1)?.count ?? 1
    let first = try elements(call, 0) ?? Vector.repeating(call[0], count: rows)
    let second = try elements(call, 1) ?? Vector.repeating(call[1], count: rows)
    guard first.count == second.count else { throw KernelError.shape("\(call.name): `X` and `Y` differ in length") }
    try Loss.checkRange(
      of: try second.gather((0..<rows).filter { first.isNull(at: $0) == fromSecondWhereNull }), second.type, for: first)
    let both = try first.emptyLike(capacity: rows * 2)
    try both.append(contentsOf: first)
    try both.append(contentsOf: second)
    let chosen = try both.gather((0..<rows).mapRows { first.isNull(at: $0) == fromSecondWhereNull ? $0 + rows : $0 })
    if let matrix = call[0].matrix { return .matrix(try matrix.withValues(chosen)) }
    if call[0].pair != nil { return .pair(PairObject(chosen)) }
    return .vector(chosen)
  }

  private static func elements(_ call: borrowing Call, _ index: Int) -> Vector? {
    call[index].vector ?? call[index].matrix?.values ?? call[index].pair?.elements
  }
}

/// Common code of functions that fill nulls.
enum NullFilling {
  static func neighbours(_ call: borrowing Call, _ fill: (Vector, Int?) throws -> Vector) throws -> Cell {
    let limit = try limit(call)
    return try columns(call) { try fill($0, limit) }
  }

  static func limit(_ call: borrowing Call) throws -> Int? {
    guard call.has(1), !call[1].isNull else { return nil }
    let limit = try call.int(1)
    guard limit > 0 else { throw call.invalid(1, "must be greater than 0") }
    return limit
  }

  static func replacement(_ call: borrowing Call) throws -> Cell {
    if call[0].isScalar {
      guard call[0].isNull else { return call[0].copy() }
      if let replacements = call[1].vector, !call[0].isVoid {
        return .vector(try Filling.elementwise(try Vector.repeating(call[0], count: replacements.count), replacements))
      }
      guard call[1].isScalar else { throw call.expected(1, "a scalar") }
      return call[0].isVoid
        ? call[1].copy() : try Filling.constant(try Vector.repeating(call[0], count: 1), call[1]).cell(at: 0)
    }
    if call[1].isScalar { return try columns(call) { try Filling.constant($0, call[1]) } }
    let replacements = try call[1].matrix?.values ?? call.vector(1)
    if let matrix = call[0].matrix {
      return .matrix(try matrix.withValues(try Filling.elementwise(matrix.values, replacements)))
    }
    return .vector(try Filling.elementwise(try call.vector(0), replacements))
  }

  /// A vector as a whole, columns of a matrix or table; the elements of a tuple of vectors.
  private static func columns(_ call: borrowing Call, _ fill: (Vector) throws -> Vector) throws -> Cell {
    switch call[0].heapKind {
    case .vector:
      let vector = call[0].unsafeObject(as: Vector.self)
      guard let tuple = vector as? AnyVector,
        (0..<tuple.count).allSatisfy({ index in tuple.withCell(index) { $0.vector != nil } }), tuple.count > 0
      else {
        return .vector(try fill(vector))
      }
      return try SeriesForms.each(call, 0) { .vector(try fill($0)) }
    case .set: throw call.expected(0, "a vector, matrix or table")
    default: return try SeriesForms.each(call, 0) { .vector(try fill($0)) }
    }
  }

  /// Gives the first argument's variable the elements of what `body` makes of it.
  static func inPlace(_ call: borrowing Call, _ body: (borrowing Call) throws -> Cell) throws -> Cell {
    if let table = call[0].table, table.admitsOtherUpdates {
      try table.excludingWriters(for: .update) { _ = try inPlace(call, body) }
      return call[0].copy()
    }
    let result = try body(call)
    if let vector = call[0].vector, let filled = result.vector {
      try vector.removeAll()
      try vector.append(contentsOf: filled)
    } else if let table = call[0].table, let filled = result.table?.snapshot {
      try table.update(.update) { $0.columns = filled.columns }
    } else {
      call.arguments[0] = result.copy()
    }
    return call[0].copy()
  }

  static func assign(_ call: borrowing Call) throws {
    guard let dimensions = call[1].tuple, !dimensions.isColumnar else {
      return try Indexing.write(call[0], call[1], call[2])
    }
    func dimension(_ index: Int) -> Cell {
      let cell = dimensions.cell(at: index)
      return cell.isVoid ? .missing : cell.copy()
    }
    switch dimensions.count {
    case 1: try Indexing.write(call[0], dimension(0), .missing, call[2])
    case 2: try Indexing.write(call[0], dimension(0), dimension(1), call[2])
    default: throw call.invalid(1, "must have one or two dimensions")
    }
  }

  static func interpolate(_ call: borrowing Call) throws -> Cell {
    let values = try call.vector(0)
    guard values.isNumericLike else { throw call.expected(0, "a vector of numbers") }
    guard let method = GapFilling.Method(rawValue: try call.string(1, default: "linear")) else {
      throw call.invalid(1, "must be 'linear', 'pad', 'nearest' or 'krogh'")
    }
    guard let direction = GapFilling.Direction(rawValue: try call.string(4, default: "forward")) else {
      throw call.invalid(4, "must be 'forward', 'backward' or 'both'")
    }
    guard let area = GapFilling.Area(rawValue: try call.string(5, default: "")) else {
      throw call.invalid(5, "must be '', 'inside' or 'outside'")
    }
    let limit = call.has(2) && !call[2].isNull ? try call.int(2) : nil
    let abscissas = call.has(6) && !call[6].isVoid ? try call.vector(6) : nil
    let filled = try GapFilling(method: method, limit: limit, direction: direction, area: area).filled(
      values, abscissas: abscissas)
    guard try call.bool(3, default: false) else { return .vector(filled) }
    try values.removeAll()
    try values.append(contentsOf: filled)
    return call[0].copy()
  }
}
