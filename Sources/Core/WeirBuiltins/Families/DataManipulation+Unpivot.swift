import WeirAnalytics
import WeirRuntime
import WeirTables

// Columns to rows, and the numbers of rows.
extension StandardCatalog {
  static let unpivoting: [Builtin] = [
    Builtin("unpivot(obj, [keyColNames], valueColNames, [func])", body: unpivot).onRows(.sorting).calling,
    Builtin("rowNo(X)") { call in
      let count = try call.vectorOrScalar(0).count
      let numbers = try FixedVector(.int, count: count)
      let target = numbers.pointer(Int32.self)
      try Interruption.inChunks(count) { start, end in
        for row in start..<end { target[row] = Int32(truncatingIfNeeded: row) }
      }
      return .vector(numbers)
    }.onRows(.combining).takingPivot,
    Builtin(
      alongRows: "sumbars(X, Y)", axis: .vector,
      running: RunningForm(columns: 0..<1) { call in
        let limit = try call.double(1)
        guard limit.hasValue, limit.isFinite else { throw call.invalid(1, "must be a number") }
        return try .backwardSums(limit: limit, like: try call.vectorOrScalar(0))
      }),
    Builtin("snippet(X)") { call in .string(try ConsoleDisplay.text(call[0])) },
    Builtin("geoWithin(X, polygonVertices, [containBoundary=true])") { call in
      let corners = try call.vector(1)
      guard call[0].elementType == .point else { throw call.expected(0, "a POINT or a vector of them") }
      guard corners.type == .point, corners.count >= 3, !corners.hasNull else {
        throw call.invalid(1, "must be at least 3 points, none of them null")
      }
      let points = try call.vectorOrScalar(0)
      let (polygon, withBorder) = (Polygon(corners), try call.bool(2, default: true))
      let result = try inPieces(points, call) { try polygon.contain($0, withBorder: withBorder) }
      return call[0].isScalar ? result.cell(at: 0) : .vector(result)
    }.takingRowByRow(0),
  ]

  private static func unpivot(_ call: borrowing Call) throws -> Cell {
    let table = try call.table(0).snapshot
    let keys = try call.has(1) && !call[1].isVoid ? call.strings(1) : []
    let names = try call.strings(2)
    guard !names.isEmpty else { throw call.invalid(2, "must name a column") }
    let keyColumns = try keys.map { table.columns[try Table.require($0, in: table)] }
    let columns = try names.map { table.columns[try Table.require($0, in: table)] }
    try BufferPool.checkRoom(rows: table.rowCount, columns: names.count)
    let order = try (0..<(names.count * table.rowCount)).mapRows { $0 % max(table.rowCount, 1) }
    let types = try labels(names, call).repeatedRuns((0...names.count).map { $0 * table.rowCount })
    var values = try columns[0].emptyLike(capacity: order.count)
    let areNumbers: Bool = columns.allSatisfy { ($0.type.isNumeric || $0.type.isDecimal) && $0.type != .bool }
    for column in columns where areNumbers && column.type != values.type {
      values = try FileUnion.commonType(values, column) ?? values
    }
    for (name, column) in zip(names, columns) {
      guard areNumbers || column.type == columns[0].type, column.storage.isNested == columns[0].storage.isNested else {
        throw KernelError.type(
          "unpivot: the columns `\(names[0])` and `\(name)` are of different types, \(columns[0].type.name) and \(column.type.name)"
        )
      }
      values = try values.widened(toHold: column)
      try values.append(
        contentsOf: column.type == values.type ? column : column.cast(to: values.type, scale: values.scale))
    }
    return .table(
      try Table(
        names: keys + ["valueType", "value"], columns: try keyColumns.map { try $0.gather(order) } + [types, values]))
  }

  /// The column names, or the results of the function for them.
  private static func labels(_ names: [String], _ call: borrowing Call) throws -> Vector {
    guard call.has(3), !call[3].isVoid else { return try StringVector(names) }
    let function = try call.function(3)
    let argument = ArgumentSlab(count: 1)
    var labels = VectorBuilder(capacity: names.count)
    for name in names {
      argument[0] = .string(name)
      let label = try call.session.call(function, argument.cells, count: 1)
      guard label.isScalar else { throw call.invalid(3, "must give a scalar, got a \(label.form)") }
      try labels.add(label)
    }
    return try labels.finish()
  }
}

/// A polygon by its corners; the last one is joined to the first.
private struct Polygon {
  private let sides: [(from: (x: Double, y: Double), to: (x: Double, y: Double))]

  init(_ corners: Vector) {
    sides = (0..<corners.count).map {
      (Polygon.coordinates(corners, $0), Polygon.coordinates(corners, ($0 + 1) % corners.count))
    }
  }

  private static func coordinates(_ vector: Vector, _ row: Int) -> (x: Double, y: Double) {
    let bits = vector.pointer(Wide.self)[row]
    return (Double(bitPattern: bits.low), Double(bitPattern: bits.high))
  }

  func contain(_ points: Vector, withBorder: Bool) throws -> Vector {
    let result = try FixedVector(.bool, count: points.count)
    for row in 0..<points.count {
      try Interruption.check(atRow: row)
      let point = Polygon.coordinates(points, row)
      result.pointer(Int8.self)[row] =
        points.isNull(at: row) ? 0 : (isOnBorder(point) ? withBorder : isInside(point)) ? 1 : 0
    }
    return result
  }

  private func isOnBorder(_ point: (x: Double, y: Double)) -> Bool {
    sides.contains { from, to in
      let cross = (to.x - from.x) * (point.y - from.y) - (to.y - from.y) * (point.x - from.x)
      return cross == 0 && min(from.x, to.x) <= point.x && point.x <= max(from.x, to.x) && min(from.y, to.y) <= point.y
        && point.y <= max(from.y, to.y)
    }
  }

  /// Whether a ray from the point crosses an odd number of sides.
  private func isInside(_ point: (x: Double, y: Double)) -> Bool {
    sides.count { from, to in
      (from.y > point.y) != (to.y > point.y)
        && point.x < (to.x - from.x) * (point.y - from.y) / (to.y - from.y) + from.x
    } % 2 == 1
  }
}
