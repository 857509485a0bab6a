import WeirTables

/// Concatenates values.
package enum Joining {
  /// `left` followed by `right` as a new vector: of the type of `left` when it is a typed vector or scalar, else a
  /// tuple.
  package static func joined(_ left: borrowing Cell, _ right: borrowing Cell) throws -> Cell {
    if let matrix = left.matrix { return .matrix(try joined(matrix, right)) }
    if let table = left.table { return .table(try joined(table, right)) }
    guard let vector = left.vector else { return .vector(try joinedScalar(left, right)) }
    if vector.type == .void || vector.isEmpty && vector.type == .any, let other = right.vector, other.type != .void {
      let result = try other.emptyLike(capacity: vector.count + other.count)
      for _ in 0..<vector.count { try result.append(.void) }
      try result.append(contentsOf: other)
      return .vector(result)
    }
    let result = vector.sharingHeader()
    try append(right, to: result)
    return .vector(result)
  }

  /// A scalar or vector in a type that also holds the values of `later`; see `Vector.widened`.
  package static func widened(_ first: borrowing Cell, for later: borrowing Cell) throws -> Cell {
    guard first.elementType != later.elementType || first.elementType.isDecimal, !first.isVoid,
      let own = try first.isScalar ? Vector.repeating(first, count: 1) : first.vector,
      let others = try later.isScalar ? Vector.repeating(later, count: 1) : later.vector,
      case let wide = try own.widened(toHold: others), wide !== own
    else { return first.copy() }
    return first.isScalar ? wide.cell(at: 0) : .vector(wide)
  }

  private static func joinedScalar(_ left: borrowing Cell, _ right: borrowing Cell) throws -> Vector {
    guard left.isScalar else { throw KernelError.type("a \(left.form) cannot be joined") }
    if right.tuple != nil || !right.isScalar && right.vector == nil || left.elementType.category == .other {
      let tuple = AnyVector(capacity: 2)
      tuple.push(left.copy())
      try append(right, to: tuple)
      return tuple
    }
    let isPromoted = left.isVoid || left.elementType.category == .integral && right.elementType.isFloating
    let type = isPromoted ? right.elementType : left.elementType
    let result = try Vector.empty(
      type, capacity: 1 + RowSelection.count(right), scale: left.isVoid ? right.scale : left.scale)
    try result.append(left)
    try append(right, to: result)
    return result
  }

  /// Appends to a vector: a scalar, or the elements of a vector or tuple. A tuple gets the value as one element, a
  /// columnar tuple the rows of a tuple.
  /// - Throws: `.type` when an element cannot be converted.
  package static func append(_ value: borrowing Cell, to vector: Vector) throws {
    if let lists = vector as? ArrayVector { return try appendRows(value, to: lists) }
    if let tuple = vector as? AnyVector {
      if tuple.isColumnar, let rows = value.tuple {
        try tuple.append(contentsOf: rows)
      } else {
        tuple.push(value.copiedForAssignment())
      }
      return
    }
    if let added = value.tuple {
      try ValueWalk.check()
      // Converted first: when a member does not fit, the vector stays unchanged.
      let members = try vector.emptyLike(capacity: added.count)
      for index in 0..<added.count { try append(added.cell(at: index), to: members) }
      return try vector.append(contentsOf: members)
    }
    if let added = value.vector { return try vector.append(contentsOf: added.asNulls(like: vector) ?? added) }
    if let pair = value.pair { return try vector.append(contentsOf: pair.elements) }
    guard value.isScalar else {
      throw KernelError.type(
        "Incompatible type. Expected: \(vector.type.name), Actual: \("\(value.form)".uppercased())")
    }
    try vector.append(value)
  }

  /// A typed vector is one row; a tuple or array vector is a row per element.
  private static func appendRows(_ value: borrowing Cell, to lists: ArrayVector) throws {
    if let rows = value.vector as? ArrayVector { return try lists.append(contentsOf: rows) }
    if let rows = value.tuple { return try lists.append(contentsOf: rows) }
    try lists.append(value)
  }

  /// Adds columns to a matrix: those of another matrix, or the elements of a vector.
  package static func joined(_ left: MatrixObject, _ right: borrowing Cell) throws -> MatrixObject {
    let values = left.values.sharingHeader()
    var labels = left.columnLabels?.sharingHeader()
    if let matrix = right.matrix {
      guard matrix.rows == left.rows else {
        throw KernelError.shape("a matrix of \(matrix.rows) rows cannot be joined to one of \(left.rows)")
      }
      try values.append(contentsOf: matrix.values)
      if let present = labels, let added = matrix.columnLabels {
        try present.append(contentsOf: added)
      } else {
        labels = nil
      }
    } else {
      let added = try right.vector ?? Vector.repeating(right, count: 1)
      guard left.rows > 0, added.count % left.rows == 0 else {
        throw KernelError.shape("\(added.count) values do not fill whole columns of a matrix of \(left.rows) rows")
      }
      try values.append(contentsOf: added)
      if let label = right.vector?.label, added.count == left.rows {
        try labels?.append(.string(label.text))
      } else {
        labels = nil
      }
    }
    let columns = left.rows == 0 ? left.columns + (right.matrix?.columns ?? 0) : values.count / left.rows
    return try MatrixObject(
      values: values, rows: left.rows, columns: columns, rowLabels: left.rowLabels, columnLabels: labels)
  }

  /// Adds columns to a table.
  package static func joined(_ left: Table, _ right: borrowing Cell) throws -> Table {
    let snapshot = left.snapshot
    if let table = right.table {
      let other = table.snapshot
      return try Table(names: snapshot.names + other.names, columns: snapshot.columns + other.columns)
    }
    guard let column = right.vector else {
      throw KernelError.type("a table can be joined with a table or a vector, not with a \(right.form)")
    }
    let columns = snapshot.columns + [column.sharingHeader()]
    return try Table(names: snapshot.names + [freeName(snapshot.names)], columns: columns)
  }

  private static func freeName(_ names: [String]) -> String {
    var number = names.count
    while names.contains("C\(number)") { number += 1 }
    return "C\(number)"
  }
}
