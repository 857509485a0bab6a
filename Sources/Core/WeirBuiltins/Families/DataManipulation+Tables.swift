import WeirAnalytics
import WeirQueries
import WeirRuntime
import WeirTables

// Matrices and tables laid out anew.
extension StandardCatalog {
  static let layout: [Builtin] = [
    Builtin("eye(n)") { call in
      let count = try call.int(0)
      guard count > 0, count <= 1 << 20 else { throw call.invalid(0, "must be greater than 0") }
      let values = try FixedVector(.double, count: count * count)
      values.pointer(Double.self).update(repeating: 0, count: count * count)
      for place in 0..<count { values.pointer(Double.self)[place * count + place] = 1 }
      return .matrix(try MatrixObject(values: values, rows: count, columns: count))
    },
    Builtin("dropna(X, [byRow=true], [thresh])") { call in try Layout.dropNulls(call) }.onRows(.moving),
    Builtin("ifirstNot(X)", isAggregate: true) { call in try Layout.placeNotNull(call, last: false) }
      .merging(by: .position("firstNot")),
    Builtin("ilastNot(X)", isAggregate: true) { call in try Layout.placeNotNull(call, last: true) }
      .merging(by: .position("lastNot")),
    Builtin("cutPoints(X, binNum, [freq])") { call in .vector(try Layout.cutPoints(call)) },
    Builtin("unionAll(tableA|tables, [tableB|partition], [byColName=false])") { call in try Layout.unionAll(call) }
      .onRows(.joining)
      .with(.volatile),
    Builtin("panel(row, col, metrics, [rowLabel], [colLabel], [parallel=false])") { call in try Layout.panel(call) },
    Builtin("merge(left, right, [how='inner'])") { call in
      guard let left = call[0].matrix, let leftLabels = left.rowLabels else {
        throw call.expected(0, "an indexed series or matrix")
      }
      guard let right = call[1].matrix, let rightLabels = right.rowLabels else {
        throw call.expected(1, "an indexed series or matrix")
      }
      let how = try Layout.alignment(call, 2, try call.string(2, default: "inner"))
      let places = try how.joined(leftLabels, rightLabels)
      let first = try RowSelection.rows(left, places.left)
      let result = try Joining.joined(first, .matrix(try RowSelection.rows(right, places.right)))
      result.rowLabels = places.labels
      result.isIndexed = left.isIndexed
      return .matrix(result)
    },
    Builtin("align(left, right, [how='outer'], [byRow], [view=true])") { call in try Layout.align(call) },
    Builtin("rollingPanel(X, window, [groupingCol])") { call in try Layout.rollingPanel(call) },
  ]
}

/// Common code of functions that reshape values.
enum Layout {
  static func dropNulls(_ call: borrowing Call) throws -> Cell {
    guard let matrix = call[0].matrix else {
      let vector = try call.vector(0)
      return .vector(try vector.gather((0..<vector.count).filterRows { !vector.isNull(at: $0) }))
    }
    let byRow = try call.bool(1, default: true)
    let length = byRow ? matrix.columns : matrix.rows
    let least = call.has(2) && !call[2].isNull ? try call.int(2) : length
    let kept = (0..<(byRow ? matrix.rows : matrix.columns)).filter { line in
      (0..<length).count { !matrix.values.isNull(at: byRow ? $0 * matrix.rows + line : line * matrix.rows + $0) }
        >= least
    }
    return .matrix(byRow ? try RowSelection.rows(matrix, kept) : try RowSelection.columns(matrix, kept))
  }

  static func placeNotNull(_ call: borrowing Call, last: Bool) throws -> Cell {
    if let tuple = call[0].tuple {
      let vectors = (0..<tuple.count).compactMap { tuple.cell(at: $0).vector }
      guard vectors.count == tuple.count, let count = vectors.first?.count, vectors.allSatisfy({ $0.count == count })
      else {
        throw call.expected(0, "a vector, a tuple of vectors of one length, a matrix or a table")
      }
      return .int(place(count, last: last) { row in vectors.allSatisfy { !$0.isNull(at: row) } })
    }
    if let matrix = call[0].matrix {
      return .vector(try Ordering.vector((0..<matrix.columns).map { place(matrix.column($0), last: last) }))
    }
    if let table = call[0].table {
      let snapshot = table.snapshot
      return .table(
        try Table(names: snapshot.names, columns: snapshot.columns.map { try Ordering.vector([place($0, last: last)]) })
      )
    }
    return .int(place(try call.vectorOrScalar(0), last: last))
  }

  private static func place(_ vector: Vector, last: Bool) -> Int {
    place(vector.count, last: last) { !vector.isNull(at: $0) }
  }

  private static func place(_ count: Int, last: Bool, _ isWanted: (Int) -> Bool) -> Int {
    (last ? (0..<count).last(where: isWanted) : (0..<count).first(where: isWanted)) ?? -1
  }

  static func cutPoints(_ call: borrowing Call) throws -> Vector {
    let values = try call.vector(0)
    let bins = try call.int(1)
    guard bins > 0 else { throw call.invalid(1, "must be greater than 0") }
    guard bins < 1 << 31 else { throw call.invalid(1, "must be less than 2147483648") }
    try BufferPool.checkRoom(rowNumbers: bins)
    let present = try values.gather((0..<values.count).filterRows { !values.isNull(at: $0) })
    guard present.count > 0 else { throw call.invalid(0, "has no values") }
    let sorted = try SortKernel.sorted(present)
    var weights = [Int](repeating: 1, count: sorted.count)
    if call.has(2), !call[2].isVoid {
      let frequencies = try call.vector(2).longs()
      guard frequencies.count == sorted.count else { throw call.invalid(2, "must have one number for each element") }
      weights = (0..<sorted.count).map { Int(frequencies.pointer(Int64.self)[$0]) }
    }
    guard weights.allSatisfy({ $0 >= 0 }), weights.reduce(0.0, { $0 + Double($1) }) < 0x1p31 else {
      throw call.invalid(2, "must not be negative and add up to less than 2147483648")
    }
    let total = weights.reduce(0, +)
    var rows: [Int] = []
    rows.reserveCapacity(bins)
    var passed = 0
    for (row, weight) in weights.enumerated() {
      while rows.count < bins, passed >= total * rows.count / bins, passed > 0 || rows.isEmpty { rows.append(row) }
      passed += weight
    }
    while rows.count < bins { rows.append(sorted.count - 1) }
    let result = try sorted.gather(rows)
    try result.append(try above(sorted.slice(sorted.count - 1, 1)))
    return result
  }

  /// A value that is greater than the one element of a vector.
  private static func above(_ highest: Vector) throws -> Cell {
    if highest.type.isLiteral { return .string(highest.text(at: 0) + "~") }
    if highest.type.isDecimal { return try OperatorKernel.apply(.add, highest.cell(at: 0), .int(1)) }
    let number = try highest.doubles().cell(at: 0).rawDouble + 1
    return try Cell.double(number).castScalar(to: highest.type.isTemporal ? .long : highest.type, scale: highest.scale)
  }

  static func unionAll(_ call: borrowing Call) throws -> Cell {
    if let tuple = call[0].tuple {
      // What a list of queries did not fill is passed over.
      let places = (0..<tuple.count).filter { !tuple.isNull(at: $0) }
      let tables = try places.map { place in
        let member = tuple.cell(at: place)
        if let table = try member.table ?? rows(ofPartitions: member) { return table }
        throw KernelError.type("unionAll: member \(place) must be a table, got \(ValueDescription.short(member))")
      }
      guard let first = tables.first else { throw call.expected(0, "tables") }
      if call.has(1), call[1].isAnyTable, let target = call[1].rowTarget {
        try checkOrder(of: tables, into: try call[1].table ?? partitions(call[1]).parts[0], call)
        for table in tables { try target.append(table.snapshot.columns) }
        return call[1].copy()
      }
      if try !call.bool(2, default: false) { try checkOrder(of: tables, into: first, call) }
      return .table(
        Table(
          try united(first.snapshot, tables.dropFirst().map { $0.snapshot }, byName: try call.bool(2, default: false))))
    }
    let first = try rows(ofPartitions: call[0]) ?? call.table(0)
    let second = try rows(ofPartitions: call[1]) ?? call.table(1)
    let byName = try call.bool(2, default: false)
    if !byName { try checkOrder(of: [second], into: first, call) }
    return .table(Table(try united(first.snapshot, [second.snapshot], byName: byName)))
  }

  /// The rows of a partitioned table; nil for other values.
  private static func rows(ofPartitions value: borrowing Cell) throws -> Table? {
    guard value.segmentedTable != nil else { return nil }
    _ = try partitions(value)
    return Table(try QuerySource.snapshot(value, at: .none))
  }

  /// - Throws: `.type` for a table that is not in memory.
  private static func partitions(_ table: borrowing Cell) throws -> PartitionedTable {
    if let partitioned = table.partitionedTable { return partitioned }
    throw KernelError(
      .type, "unionAll: the tables must be in memory",
      hint: "read a stored table with `select`, and add rows to it with `append!`")
  }

  private static func checkOrder(of tables: [Table], into target: Table, _ call: borrowing Call) throws {
    let names = target.columnNames
    for table in tables { try call.session.checkColumnOrder(table.columnNames, into: names, at: call.span) }
  }

  private static func united(_ first: TableSnapshot, _ others: [TableSnapshot], byName: Bool) throws -> TableSnapshot {
    var names = first.names
    var columns = first.columns.map { $0.sharingHeader() }
    var rows = first.rowCount
    for other in others {
      guard byName || other.columns.count == columns.count else {
        throw KernelError.shape(
          "The number of columns of the table to insert must be the same as that of the original table."
        ).hinting("got \(columns.count) and \(other.columns.count) columns; `byColName=true` matches them by name")
      }
      for (index, column) in other.columns.enumerated() {
        let place = byName ? names.firstIndex(of: other.names[index]) : index
        if let place {
          columns[place] = try columns[place].preceding(column)
          let all = others.lazy.filter { $0.rowCount > 0 }.compactMap { table in
            (byName ? table.names.firstIndex(of: other.names[index]) : index).flatMap {
              $0 < table.columns.count ? table.columns[$0].type : nil
            }
          }
          if rows == 0, !column.isEmpty, try givesWay(columns[place], to: Array(all)) {
            columns[place] = column.sharingHeader()
          } else if !column.isEmpty {
            columns[place] = try columns[place].widened(toHold: column)
            if column.type.isLiteral { try Loss.check(column, for: columns[place], named: names[place]) }
            try columns[place].append(contentsOf: try column.asNulls(like: columns[place]) ?? column)
          }
        } else {
          let fresh = try column.gather(Array(repeating: -1, count: rows))
          try fresh.append(contentsOf: column)
          names.append(other.names[index])
          columns.append(fresh)
        }
      }
      rows += other.rowCount
      for column in columns where column.count < rows {
        try column.append(contentsOf: try column.gather(Array(repeating: -1, count: rows - column.count)))
      }
    }
    return try TableSnapshot(names: names, columns: columns)
  }

  /// Whether a column without rows takes the type of the first column with rows. A query without rows gives DOUBLE, ANY
  /// or VOID where only a call of a function could tell the right type. A type that holds differing columns stays, and
  /// so does a declared DOUBLE that holds the numbers.
  private static func givesWay(_ own: Vector, to types: [ElementType]) throws -> Bool {
    let agree = types.allSatisfy { $0 == types[0] }
    return switch own.type {
    case .void: true
    case .any: agree
    case .double:
      try (agree && GuessedColumn.isOne(own))
        || !types.allSatisfy { [.logical, .integral, .floating, .decimal].contains($0.category) }
    default: false
    }
  }

  static func panel(_ call: borrowing Call) throws -> Cell {
    let (rows, columns) = (try call.vector(0), try call.vector(1))
    guard rows.count == columns.count else { throw KernelError.shape("panel: `row` and `col` differ in length") }
    let rowLabels = try labels(call, 3, of: rows)
    let columnLabels = try labels(call, 4, of: columns)
    let rowPlaces = try VectorSearch.firstPlaces(of: rows, in: rowLabels)
    let columnPlaces = try VectorSearch.firstPlaces(of: columns, in: columnLabels)
    try BufferPool.checkRoom(rows: rowLabels.count, columns: columnLabels.count)
    var source = [Int](repeating: -1, count: rowLabels.count * columnLabels.count)
    for row in 0..<rows.count {
      try Interruption.check(atRow: row)
      let (down, across) = (Int(rowPlaces.pointer(Int32.self)[row]), Int(columnPlaces.pointer(Int32.self)[row]))
      if down >= 0, across >= 0 { source[across * rowLabels.count + down] = row }
    }
    func matrix(_ metric: Vector) throws -> MatrixObject {
      guard metric.count == rows.count else {
        throw KernelError.shape("panel: a metric has \(metric.count) values for \(rows.count) rows")
      }
      return try MatrixObject(
        values: try metric.gather(source), rows: rowLabels.count, columns: columnLabels.count, rowLabels: rowLabels,
        columnLabels: columnLabels)
    }
    guard let metrics = call[2].tuple else { return .matrix(try matrix(try call.vector(2))) }
    let result = AnyVector(capacity: metrics.count)
    for index in 0..<metrics.count {
      guard let metric = metrics.cell(at: index).vector else {
        throw call.expected(2, "a vector or a tuple of vectors")
      }
      result.push(.matrix(try matrix(metric)))
    }
    return .vector(result)
  }

  /// The given labels, or the different values in order.
  private static func labels(_ call: borrowing Call, _ index: Int, of values: Vector) throws -> Vector {
    if call.has(index), !call[index].isVoid { return try call.vectorOrScalar(index) }
    var seen = KeyIndex()
    return try SortKernel.sorted(try values.gather((0..<values.count).filterRows { seen.insert($0, values) == nil }))
  }

  static func alignment(_ call: borrowing Call, _ index: Int, _ name: String) throws -> Alignment {
    guard let alignment = Alignment(name) else {
      throw call.invalid(index, "must be 'inner', 'outer', 'left', 'right' or 'asof'")
    }
    return alignment
  }

  static func align(_ call: borrowing Call) throws -> Cell {
    guard var left = call[0].matrix else { throw call.expected(0, "a labelled matrix") }
    guard var right = call[1].matrix else { throw call.expected(1, "a labelled matrix") }
    let names = try call.string(2, default: "outer").split(separator: ",").map { String($0) }
    guard names.count == 1 || names.count == 2 else { throw call.invalid(2, "must name one way of joining, or two") }
    let byRow: Bool? = call.has(3) && !call[3].isNull ? try call.bool(3, default: true) : nil
    if byRow != false {
      guard let own = left.rowLabels, let others = right.rowLabels else {
        throw KernelError.value("align: the matrices have no row labels")
      }
      let places = try alignment(call, 2, names[0]).joined(own, others)
      left = try RowSelection.rows(left, places.left)
      right = try RowSelection.rows(right, places.right)
      (left.rowLabels, right.rowLabels) = (places.labels, places.labels)
    }
    if byRow != true {
      guard let own = left.columnLabels, let others = right.columnLabels else {
        throw KernelError.value("align: the matrices have no column labels")
      }
      let places = try alignment(call, 2, names[names.count - 1]).joined(own, others)
      left = try columns(left, places.left, places.labels)
      right = try columns(right, places.right, places.labels)
    }
    (left.isIndexed, right.isIndexed) = (false, false)
    let result = AnyVector(capacity: 2)
    result.push(.matrix(left))
    result.push(.matrix(right))
    return .vector(result)
  }

  /// The columns named by `places`, nulls for -1.
  private static func columns(_ matrix: MatrixObject, _ places: [Int], _ labels: Vector) throws -> MatrixObject {
    let rows = places.flatMap { place in (0..<matrix.rows).map { place < 0 ? -1 : place * matrix.rows + $0 } }
    return try MatrixObject(
      values: try matrix.values.gather(rows), rows: matrix.rows, columns: places.count, rowLabels: matrix.rowLabels,
      columnLabels: labels)
  }

  static func rollingPanel(_ call: borrowing Call) throws -> Cell {
    let snapshot = try call.table(0).snapshot
    let window = try call.int(1)
    guard window > 0 else { throw call.invalid(1, "must be greater than 0") }
    var groups = [Array(0..<snapshot.rowCount)]
    if call.has(2), !call[2].isVoid {
      let keys = try call.strings(2).map { name -> Vector in
        guard let column = snapshot.existingColumnIndex(name) else {
          throw KernelError(.name, "rollingPanel: the table has no column `\(name)`")
        }
        return snapshot.columns[column]
      }
      let sorted = try RowGrouping.make(keys: keys, threads: call.session.host.threads).sortedRows()
      groups = (0..<(sorted.offsets.count - 1)).map { Array(sorted.rows[sorted.offsets[$0]..<sorted.offsets[$0 + 1]]) }
    }
    let panelCount = groups.reduce(0) { $0 + max($1.count - window + 1, 0) }
    try BufferPool.checkRoom(rows: panelCount, columns: window, bytesEach: 16)
    var rows: [Int] = []
    var numbers: [Int] = []
    var panel = 0
    for group in groups where group.count >= window {
      for start in 0...(group.count - window) {
        rows += group[start..<(start + window)]
        numbers += repeatElement(panel, count: window)
        panel += 1
      }
    }
    let columns = try snapshot.columns.map { try $0.gather(rows) } + [try Ordering.vector(numbers)]
    return .table(try Table(names: snapshot.names + ["panelNumber"], columns: columns))
  }
}
