import CKernels
import WeirRuntime
import WeirTables

// Taking elements, rows and columns out of values, as `x[i]` does.
extension StandardCatalog {
  static let indexing: [Builtin] = [
    Builtin("at(X, [index])") { call in
      guard call.has(1) else {
        return .vector(try Places.repeated(try call[0].matrix?.values ?? call.vectorOrScalar(0)))
      }
      if call[0].heapKind == .function, let arguments = call[1].tuple {
        return try Subscript.called(call[0], arguments, call.session)
      }
      return try FunctionCall.subscripted(call[0], call.arguments + 1, count: 1, session: call.session)
    },
    Builtin("eachAt(X, index)") { call in
      guard let indexes = call[1].tuple, !indexes.isColumnar, call[0].heapKind != .function else {
        return try FunctionCall.subscripted(call[0], call.arguments + 1, count: 1, session: call.session)
      }
      let result = AnyVector(capacity: indexes.count)
      for index in 0..<indexes.count { result.push(try Indexing.read(call[0], indexes.cell(at: index))) }
      return .vector(result)
    },
    Builtin("row(obj, index)") { call in try Subscript.row(call[0], call[1]) },
    Builtin("col(obj, index)", aliases: ["column"]) { call in try Subscript.column(call[0], call[1]) }.onRows(.moving),
    Builtin("cell(obj, row, col)") { call in
      guard call[1].isScalar, call[2].isScalar else { throw call.expected(call[1].isScalar ? 2 : 1, "an integer") }
      return try Indexing.read(call[0], call[1], call[2])
    },
    Builtin("cells(obj, row, col)") { call in
      let rows = try call.vectorOrScalar(1)
      let columns = try call.vectorOrScalar(2)
      guard rows.count == columns.count else {
        throw KernelError.shape("cells: \(rows.count) rows and \(columns.count) columns do not make pairs")
      }
      var values = VectorBuilder(capacity: rows.count)
      for index in 0..<rows.count {
        try values.add(try Indexing.read(call[0], rows.cell(at: index), columns.cell(at: index)))
      }
      return .vector(try values.finish())
    },
    Builtin("slice(obj, [rowIndex|index], [colIndex])") { call in
      guard call.count > 1 else { throw KernelError.arguments("slice: `rowIndex` or `colIndex` must be given") }
      // An empty argument selects a whole dimension, as between brackets.
      return try Indexing.read(call[0], indexes: call.arguments + 1, count: call.count - 1)
    },
  ]
}

/// Indexing along one axis of a value, and functions called with an index.
private enum Subscript {
  static func called(_ function: borrowing Cell, _ arguments: AnyVector, _ session: SessionContext) throws -> Cell {
    let slab = ArgumentSlab(count: arguments.count)
    for index in 0..<arguments.count { slab[index] = arguments.cell(at: index) }
    return try FunctionCall.applyValue(function, slab.cells, count: slab.count, session: session)
  }

  static func row(_ value: borrowing Cell, _ index: borrowing Cell) throws -> Cell {
    switch value.heapKind {
    case .matrix:
      let rows = try Indexing.read(value, index, .missing)
      guard index.isScalar, let matrix = rows.matrix else { return rows }
      return .vector(matrix.values)
    case .table: return try Indexing.read(value, index)
    case .vector:
      guard let vector = value.vector, vector.storage == .array || vector.storage == .any, index.isScalar else {
        return try Indexing.read(value, index, .missing)
      }
      let position = try index.asInt64()
      guard position >= 0, position < vector.count else { return .void }
      return vector.cell(at: Int(position))
    default:
      throw KernelError.type("row: `obj` must be a vector, matrix or table, got \(ValueDescription.short(value))")
    }
  }

  static func column(_ value: borrowing Cell, _ index: borrowing Cell) throws -> Cell {
    switch value.heapKind {
    case .matrix: return try Indexing.read(value, index)
    case .table:
      let columns = try Indexing.read(value, .missing, index)
      guard index.isScalar, let only = columns.table?.snapshot.columns.first else { return columns }
      return .vector(only.sharingHeader())
    case .vector:
      guard let vector = value.vector, vector.storage != .array, vector.storage != .any else {
        return try Indexing.read(value, index)
      }
      return value.copy()
    default:
      throw KernelError.type("column: `obj` must be a vector, matrix or table, got \(ValueDescription.short(value))")
    }
  }
}

private enum Places {
  /// The places of true in a mask; each place of an integer as often as it says.
  static func repeated(_ vector: Vector) throws -> Vector {
    guard vector.rowType.isIntegerLike else {
      throw KernelError.type(
        "at: `X` must be BOOL or integers, got \(vector.storage == .array ? "an array vector" : vector.type.name)")
    }
    if vector.type == .bool {
      // Room that no place takes is never touched.
      let room: FixedVector = try FixedVector(.int, count: vector.count)
      let count: Int = weir_true_rows(vector.pointer(Int8.self), vector.count, 0, room.pointer(Int32.self))
      let result: FixedVector = try FixedVector(.int, count: count)
      withExtendedLifetime(room) { result.pointer(Int32.self).update(from: room.pointer(Int32.self), count: count) }
      return result
    }
    let longs: Vector = try vector.cast(to: .long)
    defer { withExtendedLifetime(longs) {} }
    // A null is negative.
    let counts: UnsafeMutablePointer<Int64> = longs.pointer(Int64.self)
    var total: Int64 = 0
    for index in 0..<longs.count {
      guard counts[index] < Int64(Int32.max) - total else { throw KernelError.memory("at: out of memory") }
      total += max(0, counts[index])
    }
    let result = try FixedVector(.int, count: Int(total))
    var target = result.pointer(Int32.self)
    for index in 0..<longs.count where counts[index] > 0 {
      target.update(repeating: Int32(truncatingIfNeeded: index), count: Int(counts[index]))
      target += Int(counts[index])
    }
    return result
  }
}
