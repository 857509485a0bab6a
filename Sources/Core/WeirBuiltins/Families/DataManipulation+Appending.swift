import WeirAnalytics
import WeirQueries
import WeirRuntime
import WeirTables

// Concatenation, and changes of variables in place.
extension StandardCatalog {
  static let appending: [Builtin] = [
    Builtin("append!(mutable obj, newData)", aliases: ["push!"]) { call in try Mutation.append(call) }
      .onRows(.moving).takingParts(1),
    Builtin("appendTuple!(mutable X, Y, [wholistic=false])") { call in
      let isWhole = try call.bool(2, default: false)
      if let lists = call[0].vector as? ArrayVector {
        try Loss.check(call[1], for: lists)
        try Joining.append(call[1], to: lists)
        return call[0].copy()
      }
      guard let tuple = call[0].tuple else { throw call.expected(0, "a tuple") }
      guard let added = call[1].vector else { throw call.expected(1, "a tuple") }
      if isWhole {
        tuple.push(.vector(added))
      } else {
        for index in 0..<added.count { tuple.push(added.cell(at: index)) }
      }
      return call[0].copy()
    },
    Builtin("join(X, Y)") { call in
      if let first = call[0].vector, let added = call[1].vector, case let typed = try first.preceding(added),
        typed !== first
      {
        return try Joining.joined(.vector(typed), call[1])
      }
      let joined = try Joining.joined(Joining.widened(call[0], for: call[1]), call[1])
      if call[1].elementType.isLiteral, let vector = joined.vector { try Loss.check(call[1], for: vector) }
      return joined
    },
    Builtin("join!(mutable X, Y)") { call in
      if let vector = call[0].vector {
        try Loss.check(call[1], for: vector)
        if let added = call[1].vector { try Loss.check(added, following: vector, in: "vector") }
        try Joining.append(call[1], to: vector)
      } else if let table = call[0].table {
        try table.update(.addColumnByUpdate) { snapshot in
          let joined = try Joining.joined(table, call[1]).snapshot
          (snapshot.names, snapshot.columns) = (joined.names, joined.columns)
        }
      } else {
        call.arguments[0] = try Joining.joined(call[0], call[1])
      }
      return call[0].copy()
    },
    Builtin("pop!(mutable X)") { call in
      let vector = try call.vector(0)
      guard vector.count > 0 else { throw call.invalid(0, "has no elements") }
      let last = vector.cell(at: vector.count - 1)
      try Mutation.keep(call, Array(0..<(vector.count - 1)))
      return last
    },
    Builtin("removeHead!(mutable obj, n)") { call in
      let count = try call.vector(0).count
      let removed = try Mutation.removedCount(call, of: count)
      return try Mutation.keep(call, Array(removed..<count))
    },
    Builtin("removeTail!(mutable obj, n)") { call in
      let count = try call.vector(0).count
      let removed = try Mutation.removedCount(call, of: count)
      return try Mutation.keep(call, Array(0..<(count - removed)))
    },
    Builtin("remove!(mutable obj, index)") { call in
      let count = try call.vector(0).count
      let places = try call.vectorOrScalar(1).longs()
      var removed: Set<Int> = []
      for row in 0..<places.count {
        try Interruption.check(atRow: row)
        let place = Int(places.pointer(Int64.self)[row])
        guard place >= 0, place < count else {
          throw KernelError.range("\(call.name): index \(place) is out of range: the vector has \(count) elements")
        }
        removed.insert(place)
      }
      return try Mutation.keep(call, (0..<count).filterRows { !removed.contains($0) })
    },
    Builtin("replace(X, oldValue, newValue)", axis: .elementwise) { call in
      if let target = call[0].vector { try Loss.check(call[2], for: target) }
      return .vector(try Mutation.replaced(call))
    }.usingScalars(.own),
    Builtin("replace!(mutable X, oldValue, newValue)") { call in
      if let target = call[0].matrix?.values ?? call[0].vector { try Loss.check(call[2], for: target, call[0].form) }
      if let matrix = call[0].matrix {
        let values = try call.withFirst(.vector(matrix.values)) { try Mutation.replaced($0) }
        call.arguments[0] = .matrix(try matrix.withValues(values))
      } else {
        try Mutation.overwrite(try call.vector(0), with: try Mutation.replaced(call))
      }
      return call[0].copy()
    },
  ]
}

/// Changes a variable's value in place.
enum Mutation {
  static func append(_ call: borrowing Call) throws -> Cell {
    if call.count == 2, try appendScalar(call.arguments) || appendAccepted(call.arguments) != nil {
      return call[0].copy()
    }
    if call[0].heapKind != .vector { try call.checkColumnOrder(of: 1, into: call[0]) }
    if let table = call[0].databaseTable, let parts = try call[1].tableParts() {
      _ = try parts.append(to: table, in: call.session)
      return call[0].copy()
    }
    if let spilled = call[1].spilledResult { call.arguments[1] = .table(try spilled.table()) }
    switch call[0].heapKind {
    case .vector: try appendNamed(call, to: call[0].unsafeObject(as: Vector.self))
    case .table: try appendRows(call, to: call[0].unsafeObject(as: Table.self))
    case .set:
      let set = call[0].unsafeObject(as: SetObject.self)
      try Loss.check(call[1], for: set.elements, .set)
      if let other = call[1].set {
        try set.insert(contentsOf: other.elements)
      } else {
        try set.insert(contentsOf: try call.vectorOrScalar(1))
      }
    case .matrix: call.arguments[0] = .matrix(try Joining.joined(call[0].unsafeObject(as: MatrixObject.self), call[1]))
    case .resource:
      guard let target = call[0].rowTarget else { throw call.expected(0, "a vector, tuple, matrix, set or table") }
      if call[0].segmentedTable == nil, let tuple = call[1].tuple {
        try target.appendValues(tuple)
      } else {
        try target.append(try call.table(1).columns)
      }
    case .dictionary:
      guard let other = call[1].dictionary else { throw call.expected(1, "a dictionary") }
      let values = try other.values
      try Loss.check(.vector(try other.keys), .vector(values), for: call[0].unsafeObject(as: DictionaryObject.self))
      try call[0].unsafeObject(as: DictionaryObject.self).set(try other.keys) { values.cell(at: $0) }
    default: throw call.expected(0, "a vector, tuple, matrix, set or table")
    }
    return call[0].copy()
  }

  /// The step of a loop that builds a vector, without counting references. False for other arguments.
  @inline(__always)
  private static func appendScalar(_ arguments: UnsafeMutablePointer<Cell>) throws -> Bool {
    let (target, value) = (arguments[0].raw, arguments[1].raw)
    guard target.kindByte == HeapKind.vector.byte, value.isPlain || value.kindByte == HeapKind.string.byte else {
      return false
    }
    return try target.withObject(as: Vector.self) { vector in
      guard !vector.storage.isNested else { return false }
      if vector.storage.isFixedWidth, value.tag != vector.scalarTag { try Loss.check(arguments[1], for: vector) }
      try vector.append(arguments[1])
      return true
    }
  }

  /// The step of a loop that feeds a table with tables. Nil for other arguments.
  @inline(__always)
  static func appendAccepted(_ arguments: UnsafeMutablePointer<Cell>) throws -> Int? {
    let (target, rows) = (arguments[0].raw, arguments[1].raw)
    guard target.kindByte == HeapKind.table.byte, rows.kindByte == HeapKind.table.byte else { return nil }
    return try target.withObject(as: Table.self) { table in
      try rows.withObject(as: Table.self) { try table.appendAccepted($0) }
    }
  }

  private static func appendNamed(_ call: borrowing Call, to vector: Vector) throws {
    guard !call[1].isMissing else { throw KernelError.arguments("\(call.name): the argument `newData` is missing") }
    try Loss.check(call[1], for: vector)
    if let added = call[1].vector { try Loss.check(added, following: vector, in: "vector") }
    try Joining.append(call[1], to: vector)
  }

  private static func appendRows(_ call: borrowing Call, to table: Table) throws {
    if let other = call[1].table {
      try table.append(other.columns)
      return
    }
    if let row = call[1].dictionary {
      try table.appendEntries(row)
      return
    }
    guard let tuple = call[1].tuple else { throw call.expected(1, "a table") }
    var columns: [Vector] = []
    for index in 0..<tuple.count {
      try Interruption.check(atRow: index)
      let cell = tuple.cell(at: index)
      columns.append(try cell.vector ?? Vector.repeating(cell, count: 1))
    }
    try table.append(columns)
  }

  /// Gives the vector in the first argument the elements of `source`, which are of its type and number.
  static func overwrite(_ vector: Vector, with source: Vector) throws { try vector.takeOver(source) }

  /// Leaves the rows `kept` of the vector in the first argument.
  @discardableResult
  static func keep(_ call: borrowing Call, _ kept: [Int]) throws -> Cell {
    try call.vector(0).keep(kept)
    return call[0].copy()
  }

  static func removedCount(_ call: borrowing Call, of count: Int) throws -> Int {
    let wanted = try call.int(1)
    guard wanted >= 0 else { throw call.invalid(1, "must not be negative") }
    return min(wanted, count)
  }

  /// The vector in the first argument with the second argument's value replaced by the third's.
  static func replaced(_ call: borrowing Call) throws -> Vector {
    guard call[0].stringValue == nil else {
      throw KernelError(
        .type, "\(call.name): `X` must be a vector or matrix, got one string",
        hint: "`strReplace(text, old, new)` replaces parts of a string")
    }
    let vector = try call.vectorOrScalar(0)
    guard let lists = vector as? ArrayVector, call[1].isScalar, call[2].isScalar else {
      return try replaced(in: vector, call)
    }
    return ArrayVector(offsets: lists.offsets, values: try replaced(in: lists.values, call))
  }

  private static func replaced(in vector: Vector, _ call: borrowing Call) throws -> Vector {
    if !vector.storage.isNested, !call[1].isScalar || !call[2].isScalar {
      throw call.expected(call[1].isScalar ? 2 : 1, "a scalar")
    }
    let both = try Vector.empty(vector.type, capacity: 2, scale: vector.scale)
    try both.append(call[1])
    try both.append(call[2])
    let extended = try vector.emptyLike(capacity: vector.count + 2)
    try extended.append(contentsOf: vector)
    try extended.append(contentsOf: both)
    let old = vector.count
    return try extended.gather((0..<vector.count).mapRows { VectorEquality.areEqual(extended, $0, old) ? old + 1 : $0 })
  }
}
