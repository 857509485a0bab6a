extension Vector {
  /// An array vector or a columnar tuple: `x[i]` takes the `i`-th value of every row.
  var isRowStructured: Bool { storage == .array || (self as? AnyVector)?.isColumnar == true }

  /// One row as a vector; a scalar in a columnar tuple stands for every position.
  fileprivate func rowSelected(_ row: Int, _ selection: ResolvedIndex) throws -> Vector {
    let cell = cell(at: row)
    guard let values = cell.vector else { return try Vector.repeating(cell, count: selection.count) }
    return try values.selected(selection)
  }
}

extension Indexing {
  /// One index on an array vector or columnar tuple: an integer takes a column, a pair several, integers or a mask take
  /// rows, lists of positions or flags filter inside the rows.
  static func readRows(_ vector: Vector, _ index: borrowing Cell) throws -> Cell {
    if let flags = index.vector as? ArrayVector, flags.type == .bool { return .vector(try filterRows(vector, flags)) }
    if index.heapKind == .vector { return .vector(try vector.selected(try ResolvedIndex(index, extent: vector.count))) }
    return try readRows(vector, .missing, index)
  }

  /// `x[row, column]`: a column is a vector, columns are an array vector, and a row keeps its form.
  static func readRows(_ vector: Vector, _ row: borrowing Cell, _ column: borrowing Cell) throws -> Cell {
    let rows = try ResolvedIndex(row, extent: vector.count)
    let chosen = row.isMissing ? vector : try vector.selected(rows)
    if column.isMissing { return .vector(chosen) }
    if let position = try singlePosition(column) { return .vector(try columnOf(chosen, position)) }
    return .vector(try columnsOf(chosen, column))
  }

  private static func singlePosition(_ index: borrowing Cell) throws -> Int? {
    guard index.isScalar else { return nil }
    if case .position(let position) = try ResolvedIndex(index, extent: 0) { return position }
    return nil
  }

  private static func columnOf(_ vector: Vector, _ position: Int) throws -> Vector {
    if let lists = vector as? ArrayVector ?? (vector as? AnyVector)?.packedRows { return try lists.column(position) }
    var cells = VectorBuilder(capacity: vector.count)
    for row in 0..<vector.count {
      try Interruption.check(atRow: row)
      let cell = vector.cell(at: row)
      try cells.add(cell.vector?.element(position) ?? cell.copy())
    }
    return try cells.finish()
  }

  /// A range or several positions of every row, padded with null. An open end takes what each row has.
  private static func columnsOf(_ vector: Vector, _ index: borrowing Cell) throws -> Vector {
    if let lists = vector as? ArrayVector { return try lists.columns(index) }
    let isOpen = index.pair?.elements.isNull(at: 1) ?? index.isMissing
    let first = (0..<vector.count).lazy.compactMap { vector.cell(at: $0).vector?.type }.first
    let type = first ?? (vector.count > 0 ? vector.cell(at: 0).elementType : .void)
    if isOpen || type.isLiteral || type == .any {
      return try tupleColumns(vector, index, isOpen: isOpen)
    }
    let result = try ArrayVector(type, scale: vector.scale)
    for row in 0..<vector.count {
      try Interruption.check(atRow: row)
      let length = vector.cell(at: row).vector?.count ?? 1
      let selection = try ResolvedIndex(index, extent: length)
      try result.append(.vector(try vector.rowSelected(row, selection)))
    }
    return result
  }

  private static func tupleColumns(_ vector: Vector, _ index: borrowing Cell, isOpen: Bool) throws -> Vector {
    let result = AnyVector(capacity: vector.count)
    for row in 0..<vector.count {
      try Interruption.check(atRow: row)
      let cell = vector.cell(at: row)
      guard let values = cell.vector else {
        result.push(cell.copy())
        continue
      }
      result.push(.vector(try values.selected(try ResolvedIndex(index, extent: values.count))))
    }
    result.isColumnar = true
    return result
  }

  private static func filterRows(_ vector: Vector, _ flags: ArrayVector) throws -> Vector {
    guard flags.count == vector.count else {
      throw KernelError.shape("\(flags.count) rows of flags for \(vector.count) rows")
    }
    if let lists = vector as? ArrayVector { return try lists.filtered(by: flags) }
    let type = vector.count > 0 ? vector.cell(at: 0).elementType : .void
    let result = try ArrayVector(type, scale: vector.scale)
    for row in 0..<vector.count {
      try result.append(
        .vector(try vector.rowSelected(row, try ResolvedIndex(.vector(flags.row(row)), extent: flags.row(row).count))))
    }
    return result
  }
}

extension Indexing {
  /// `x[row, column] = value` on an array vector or columnar tuple: a scalar for every place, as many values as columns
  /// for every row, or one value or vector per row.
  static func writeRows(
    _ vector: Vector, _ row: borrowing Cell, _ column: borrowing Cell, _ value: borrowing Cell
  ) throws {
    let rows = try ResolvedIndex(row, extent: vector.count)
    try rows.check(extent: vector.count)
    try Loss.check(value, for: vector)
    if let lists = vector as? ArrayVector, rows.count > 0, value.vector?.storage.isNested != true {
      return try writeValues(lists, rows, column, value)
    }
    // All rows are converted before the first is stored: on an error the vector stays unchanged.
    var written: [Vector] = []
    for index in 0..<rows.count {
      try Interruption.check(atRow: index)
      let position = rows[index]
      guard let old = vector.cell(at: position).vector else { throw KernelError.type("row \(position) is no vector") }
      let columns = try ResolvedIndex(column, extent: old.count)
      let values = old.sharingHeader()
      try values.replace(columns, with: try rowPart(value, index, rows: rows.count, columns: columns.count))
      written.append(values)
    }
    if vector.storage == .array, !written.isEmpty {
      // One pass for all rows: `set` copies the whole array vector.
      let offsets: [Int] = try ArrayVector.offsets(count: written.count) { written[$0].count }
      let lists = ArrayVector(offsets: offsets, values: try Vector.concatenated(written))
      return vector.become(try vector.replacing(written.indices.map { rows[$0] }, with: lists))
    }
    for (index, values) in written.enumerated() { try vector.set(rows[index], .vector(values)) }
  }

  /// Stores a scalar or a vector of scalars into the flat values, without a vector for each row.
  private static func writeValues(
    _ lists: ArrayVector, _ rows: ResolvedIndex, _ column: borrowing Cell, _ value: borrowing Cell
  ) throws {
    let offsets: [Int] = lists.offsets
    let source: Vector? = value.vector
    var targets: [Int] = []
    var sources: [Int] = []
    var columns = ResolvedIndex.list([])
    var lastWidth: Int = -1
    for index in 0..<rows.count {
      try Interruption.check(atRow: index)
      let start: Int = offsets[rows[index]]
      let width: Int = offsets[rows[index] + 1] - start
      if width != lastWidth {
        columns = try ResolvedIndex(column, extent: width)
        // Fails unless there is a value for each column or for each row.
        _ = try rowPart(value, index, rows: rows.count, columns: columns.count)
        try columns.check(extent: width)
        lastWidth = width
      }
      for place in 0..<columns.count {
        targets.append(start + columns[place])
        if let source { sources.append(source.count == columns.count ? place : index) }
      }
    }
    let values: Vector = lists.values.sharingHeader()
    if let source {
      try values.replace(.list(targets), with: .vector(try source.gather(sources)))
    } else {
      try values.replace(.list(targets), with: value)
    }
    lists.become(ArrayVector(offsets: offsets, values: values))
  }

  private static func rowPart(_ value: borrowing Cell, _ index: Int, rows: Int, columns: Int) throws -> Cell {
    guard let values = value.vector else { return value.copy() }
    if values.storage != .any, values.count == columns { return columns == 1 ? values.cell(at: 0) : .vector(values) }
    guard values.count == rows else {
      if values.count == columns { return .vector(values) }
      throw KernelError.shape("\(values.count) values cannot be assigned to \(rows) rows and \(columns) columns")
    }
    return values.cell(at: index)
  }
}
