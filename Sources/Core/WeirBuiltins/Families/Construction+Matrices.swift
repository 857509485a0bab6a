import WeirRuntime
import WeirTables

// Matrices, and what changes their shape.
extension StandardCatalog {
  static let constructionOfMatrices: [Builtin] = [
    Builtin("matrix(args...)", body: matrix).onRows(.copying),
    Builtin("reshape(obj, [dim])") { call in
      if call.has(1), !call[1].isVoid {
        guard let shape = call[1].pair else { throw call.expected(1, "a pair of rows and columns") }
        return .matrix(try reshaped(call, 0, shape))
      }
      return .vector(try call[0].matrix?.values.sharingHeader() ?? call.vector(0))
    },
    Builtin("transpose(X)", aliases: ["flip"], body: transpose),
    Builtin("concatMatrix(X, [horizontal=true])") { call in
      guard let tuple = call[0].tuple else { throw call.expected(0, "a tuple of matrices") }
      let matrices = try (0..<tuple.count).map { index -> MatrixObject in
        guard let matrix = tuple.cell(at: index).matrix else { throw call.expected(0, "a tuple of matrices") }
        return matrix
      }
      return .matrix(
        try call.bool(1, default: true) ? MatrixAssembly.sideBySide(matrices) : MatrixAssembly.stacked(matrices))
    },
    Builtin("diag(X)") { call in
      guard let matrix = call[0].matrix else { return .matrix(try MatrixAssembly.diagonal(try call.vectorOrScalar(0))) }
      guard matrix.rows == matrix.columns else { throw call.invalid(0, "must be a vector or a square matrix") }
      return .vector(try matrix.values.gather((0..<matrix.rows).map { $0 * matrix.rows + $0 }))
    },
    Builtin("indexedSeries(index, value)") { call in
      let index = try call.vector(0)
      let values = try call.vector(1)
      guard index.count == values.count else {
        throw KernelError.shape("\(call.name): \(index.count) labels for \(values.count) values")
      }
      try requireAscending(index, call, 0)
      let series = try MatrixObject(
        values: values.sharingHeader(), rows: values.count, columns: 1, rowLabels: index.sharingHeader())
      series.isIndexed = true
      return .matrix(series)
    },
    setIndexed("setIndexedMatrix!"),
    setIndexed("setIndexedSeries!"),
    Builtin("columnNames(X)", aliases: ["colNames"]) { call in
      if let target = call[0].rowTarget { return .vector(try StringVector(try target.columnShape().names)) }
      guard let matrix = call[0].matrix else { throw call.expected(0, "a table or matrix") }
      return matrix.columnLabels.map { .vector($0.sharingHeader()) } ?? .void
    }.onRows(.describing),
    Builtin("rowNames(X)") { call in
      guard let matrix = call[0].matrix else { throw call.expected(0, "a matrix") }
      return matrix.rowLabels.map { .vector($0.sharingHeader()) } ?? .void
    },
  ]

  private static func setIndexed(_ name: String) -> Builtin {
    Builtin("\(name)(mutable X, [on=true])") { call in
      guard let matrix = call[0].matrix else { throw call.expected(0, "a matrix") }
      let isOn = try call.bool(1, default: true)
      if isOn {
        guard let labels = matrix.rowLabels else { throw call.invalid(0, "must have row labels") }
        try requireAscending(labels, call, 0)
        if matrix.columns > 1 || name == "setIndexedMatrix!", let labels = matrix.columnLabels {
          try requireAscending(labels, call, 0)
        }
      }
      matrix.isIndexed = isOn
      return call[0].copy()
    }
  }

  private static func requireAscending(_ labels: Vector, _ call: borrowing Call, _ index: Int) throws {
    guard labels.storage != .array, labels.storage != .any else {
      throw call.invalid(index, "must have scalars of one type as labels")
    }
    for row in 1..<max(labels.count, 1) {
      let before = labels.cell(at: row - 1)
      let after = labels.cell(at: row)
      let ascends =
        switch labels.type.category {
        case .literal: before.text.bytesPrecede(after.text)
        case .integral, .temporal, .logical: before.rawInteger < after.rawInteger
        default: try before.asDouble() < after.asDouble()
        }
      guard ascends else { throw call.invalid(index, "must have strictly ascending labels") }
    }
  }

  private static func matrix(_ call: borrowing Call) throws -> Cell {
    guard call.has(0) else { throw KernelError.arguments("matrix: a column or a type is expected") }
    if call.count >= 3, let (type, scale) = TypeDesignator.read(call[0]), call[0].isScalar {
      return try filledMatrix(call, type, scale)
    }
    var columns: [Vector] = []
    var labels: MatrixObject?
    for index in 0..<call.count where call.has(index) {
      if call[index].isScalar {
        columns.append(try call.vectorOrScalar(index))
        continue
      }
      if call.count == 1 { labels = call[0].matrix }
      if let snapshot = call[index].table?.snapshot, snapshot.columns.contains(where: { $0.type == .symbol }) {
        throw KernelError.type("Failed to append a table object to a matrix.")
      }
      // Each element of a columnar tuple is a column, as in any other tuple.
      if let tuple = call[index].tuple, tuple.isColumnar, try tuple.collapsed() === tuple {
        columns += try (0..<tuple.count).map {
          try tuple.cell(at: $0).vector ?? .repeating(tuple.cell(at: $0), count: 1)
        }
        continue
      }
      columns += try columnsOf(call[index]) ?? { throw call.expected(index, "vectors, a matrix or a table") }()
    }
    let matrix = try MatrixAssembly.matrix(ofColumns: columns)
    matrix.rowLabels = labels?.rowLabels
    matrix.columnLabels = labels?.columnLabels
    return .matrix(matrix)
  }

  private static func filledMatrix(_ call: borrowing Call, _ type: ElementType, _ scale: Int) throws -> Cell {
    let (rows, columns) = (try call.int(1), try call.int(2))
    guard rows >= 0, columns >= 0 else { throw call.invalid(rows < 0 ? 1 : 2, "must not be negative") }
    let (count, overflow) = rows.multipliedReportingOverflow(by: columns)
    guard !overflow else { throw KernelError.memory("out of memory: a matrix of \(rows) x \(columns)") }
    let values: Vector
    if call.has(4) {
      values = try Vector.repeating(try call[4].cast(to: type, scale: scale), count: count)
    } else if call.count > 4 {
      values = try Vector.nulls(type, count: count, scale: scale)
    } else {
      values = try Vector.zeros(type, count: count, scale: scale)
    }
    return .matrix(try MatrixObject(values: try values.cast(to: type, scale: scale), rows: rows, columns: columns))
  }

  private static func transpose(_ call: borrowing Call) throws -> Cell {
    if let matrix = call[0].matrix { return .matrix(try MatrixAssembly.transposed(matrix)) }
    if let snapshot = call[0].table?.snapshot {
      return .dictionary(
        try DictionaryObject(
          keys: try StringVector(snapshot.names), values: AnyVector(vectors: snapshot.columns), isOrdered: true))
    }
    if let dictionary = call[0].dictionary { return .table(try dictionary.asTable()) }
    if let rows = call[0].vector as? ArrayVector { return .vector(AnyVector(vectors: try rows.asColumns())) }
    guard let tuple = call[0].tuple else { throw call.expected(0, "a tuple, matrix, table or dictionary") }
    if tuple.count > 0, let table = try ResultAssembly.table(ofRows: tuple) { return table }
    let result = AnyVector(capacity: tuple.count)
    for column in try rowsAsColumns(tuple) { result.push(.vector(column)) }
    result.isColumnar = tuple.isColumnar
    return .vector(result)
  }
}
