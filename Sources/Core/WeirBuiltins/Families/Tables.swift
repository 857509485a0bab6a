import WeirQueries
import WeirRuntime
import WeirTables

// Tables in memory: making them, adding rows, looking at their columns.
extension StandardCatalog {
  static let tables: [Builtin] =
    tablesOfColumns + tablesWithKeys + tablesOfOtherKinds + tablesInPartitions + [
      Builtin("table([X], [colNames], [colTypes], args...)", wantsArgumentNames: true) { call in
        .table(try makeTable(call, from: 0))
      }.onRows(.copying),
      Builtin("tableInsert(mutable table, args...)") { call in
        guard let name = call[0].stringValue else {
          return .int(
            try call.countingNewRows { call in
              try (call.count == 2 ? Mutation.appendAccepted(call.arguments) : nil) ?? insert(call, into: call[0])
            })
        }
        guard let named = call.session.globals.value(name) ?? call.session.shared.value(name), named.rowTarget != nil
        else {
          throw KernelError(.name, "tableInsert: there is no table `\(name)`")
        }
        return .int(try call.withFirst(named) { try $0.countingNewRows { try insert($0, into: $0[0]) } })
      }.onRows(.moving).takingParts(1),
      Builtin("schema(table)") { call in
        if let partitioned = call[0].partitionedTable { return .dictionary(try partitionedSchema(partitioned)) }
        if let stored = call[0].databaseTable { return .dictionary(try DatabaseSchema.dictionary(stored)) }
        if let handle = call[0].databaseHandle {
          switch handle.content {
          case .memory(let scheme): return .dictionary(try schemeEntries(scheme).dictionary())
          case .stored(let database):
            return try call.recordingPartitions { .dictionary(try DatabaseSchema.dictionary(database)) }
          }
        }
        // An engine has the columns of its input.
        let shape = call[0].table == nil ? try call[0].rowTarget?.columnShape() : nil
        let table = try shape.map { Table($0) } ?? call.table(0)
        let keys = try StringVector(
          ["chunkPath", "colDefs", "partitionColumnIndex"] + (table.key == nil ? [] : ["keyColumn"]))
        let values = AnyVector(capacity: 4)
        values.push(.string(""))
        let snapshot = table.unnotedSnapshot
        let comments = table.version.map { version in snapshot.names.map { version.comments[$0] ?? "" } }
        values.push(.table(try columnDefinitions(snapshot, comments: comments)))
        values.push(.int(-1))
        if let key = table.key { values.push(.vector(try StringVector(key.columns))) }
        return .dictionary(try DictionaryObject(keys: keys, values: values))
      }.onRows(.describing).reading(.storedData),
    ]

  // MARK: table

  /// A table out of the arguments from `first` on: `capacity:size`, names and types, or columns.
  static func makeTable(_ call: borrowing Call, from first: Int) throws -> Table {
    if call.count >= first + 2, call[first].pair != nil { return try typedTable(call, first) }
    return try columnsTable(call, first)
  }

  /// `table(capacity:size, names, types)`.
  private static func typedTable(_ call: borrowing Call, _ first: Int) throws -> Table {
    guard call.has(first + 2) else { throw KernelError.arguments("\(call.name): the types of the columns are missing") }
    let size = try call[first].pair.map { try $0.elements.cell(at: 1).asInt64() } ?? 0
    guard size >= 0 else { throw call.invalid(first, "must not have a negative size") }
    guard size <= Int64(Table.rowsMax) else { throw Table.tooManyRows }
    let names = try call.strings(first + 1)
    let types = try call.vectorOrScalar(first + 2)
    guard types.count == names.count else {
      throw KernelError.shape("\(call.name): \(names.count) names and \(types.count) types")
    }
    let columns = try (0..<names.count).map { try emptyColumn(types.cell(at: $0), rows: Int(size), call) }
    if let bounds = call[first].pair?.elements, bounds.type.category == .integral,
      case let capacity = Int(bounds.cell(at: 0).rawInteger), capacity > 1 << 17
    {
      for column in columns { column.expect(rowCount: capacity) }
    }
    return try Table(names: names, columns: columns)
  }

  /// A column of zeros of the type that a cell names.
  static func emptyColumn(_ designator: borrowing Cell, rows: Int, _ call: borrowing Call) throws -> Vector {
    guard let (type, scale) = TypeDesignator.read(designator) else {
      throw KernelError.type("\(call.name): \(ValueDescription.short(designator)) is not a data type")
    }
    guard TypeDesignator.isArray(designator) else { return try Vector.zeros(type, count: rows, scale: scale) }
    guard rows == 0 else {
      throw KernelError.value("\(call.name): the initial size must be 0 for a table with a column of array vectors")
    }
    return try ArrayVector(type, scale: scale)
  }

  /// One column or several per argument; scalars fill the rows.
  private static func columnsTable(_ call: borrowing Call, _ first: Int) throws -> Table {
    guard call.has(first) else { throw KernelError.arguments("\(call.name): a column is expected") }
    let isSingle = call.count == first + 1
    if isSingle, let dictionary = call[first].dictionary { return try dictionary.asTable() }
    let rows = try rowCount(call, first)
    var names: [String] = []
    var columns: [Vector] = []
    var spareNames: [Int: String] = [:]
    for index in first..<call.count {
      guard call.has(index) else { throw KernelError.arguments("\(call.name): argument \(index + 1) is missing") }
      if let snapshot = call[index].table?.snapshot {
        names += snapshot.names
        columns += snapshot.columns.map { $0.sharingHeader() }
      } else if let matrix = call[index].matrix {
        let variable = call.session.legacy.numbersMatrixColumns ? nil : call.argumentName(index)
        for column in 0..<matrix.columns {
          try ValueWalk.check()
          if matrix.columnLabels == nil { spareNames[names.count] = "C\(names.count)" }
          names.append(matrix.columnLabels?.text(at: column) ?? variable.map { "\($0)\(column)" } ?? "C\(names.count)")
          columns.append(matrix.column(column))
        }
      } else if let parts = expandedTuple(call[index], rows: rows) {
        for part in parts {
          names.append(isSingle ? "C\(names.count)" : "col\(names.count)")
          columns.append(part.sharingHeader())
        }
      } else {
        if call.hasIndexedName(index), call[index].vector?.label == nil {
          spareNames[names.count] = "col\(names.count)"
        }
        names.append(columnName(call, index) ?? "col\(names.count)")
        columns.append(try column(call, index, rows: rows))
      }
    }
    // `table(t[name], u[name])` and `table(m, m)`: where names clash, such columns are named by their positions.
    if !spareNames.isEmpty, Set(names.map { $0.lowercased() }).count < names.count {
      for (position, name) in spareNames { names[position] = name }
    }
    return try Table(names: names, columns: columns)
  }

  /// The alias of an argument, the label of its vector, or the name of its variable.
  private static func columnName(_ call: borrowing Call, _ index: Int) -> String? {
    call.hasAlias(index) ? call.argumentName(index) : call[index].vector?.label?.text ?? call.argumentName(index)
  }

  /// The length of the first argument that has one; tuples count only where nothing else does.
  private static func rowCount(_ call: borrowing Call, _ first: Int) throws -> Int {
    var tupleRows: Int?
    for index in first..<call.count {
      if let matrix = call[index].matrix { return matrix.rows }
      if let snapshot = call[index].table?.snapshot { return snapshot.rowCount }
      guard let vector = call[index].vector else { continue }
      guard let tuple = vector as? AnyVector else { return vector.count }
      if tupleRows == nil { tupleRows = expandedTuple(call[index], rows: nil)?.first?.count ?? tuple.count }
    }
    return tupleRows ?? 1
  }

  /// The vectors of a tuple that are a column each: all of one type and of `rows` elements (of one length when `rows`
  /// is nil). Nil for everything else.
  private static func expandedTuple(_ value: borrowing Cell, rows: Int?) -> [Vector]? {
    guard let tuple = value.tuple, !tuple.isColumnar, tuple.count > 0 else { return nil }
    var vectors: [Vector] = []
    for index in 0..<tuple.count {
      guard let vector = tuple.cell(at: index).vector, vector.storage != .any,
        vector.count == rows ?? vectors.first?.count ?? vector.count
      else { return nil }
      vectors.append(vector)
    }
    return vectors
  }

  /// An argument as one column: a vector, a tuple of a cell per row, or a scalar repeated.
  private static func column(_ call: borrowing Call, _ index: Int, rows: Int) throws -> Vector {
    if call[index].isScalar, call[index].elementType.category != .other {
      return try Vector.repeating(call[index], count: rows)
    }
    guard let vector = try call[index].vector?.typedIfEmpty() else {
      throw call.expected(index, "a vector, tuple, matrix or scalar")
    }
    guard let tuple = vector as? AnyVector else { return vector.sharingHeader() }
    let collapsed = try tuple.collapsed()
    if collapsed !== tuple { return collapsed }
    return columnar(tuple)
  }

  /// A column of cells; columnar when its elements are vectors of one type.
  private static func columnar(_ tuple: AnyVector) -> Vector {
    guard let header = tuple.sharingHeader() as? AnyVector else { return tuple }
    let types = (0..<tuple.count).map { index in
      tuple.withCell(index) { $0.form == .scalar || $0.form == .vector ? $0.elementType : ElementType.any }
    }
    header.isColumnar = types.allSatisfy { $0 == types[0] && $0 != .any }
    return header
  }

  // MARK: tableInsert

  private static func insert(_ call: borrowing Call, into target: borrowing Cell) throws -> Int {
    guard let table = target.rowTarget else { throw call.expected(0, "a table") }
    if call.count == 2 { try call.checkColumnOrder(of: 1, into: target) }
    if let segmented = table.segmented {
      return try call[1].tableParts()?.append(to: table, in: call.session)
        ?? segmented.append(try call.table(1).snapshot.columns)
    }
    if let spilled = call[1].spilledResult { call.arguments[1] = .table(try spilled.table()) }
    guard call.has(1) else { throw KernelError.arguments("tableInsert: rows are expected") }
    if call.count == 2 {
      if let other = call[1].table { return try table.appendRows(of: other.snapshot) }
      if let dictionary = call[1].dictionary { return try table.appendEntries(dictionary) }
      if let tuple = call[1].tuple, tuple.count == (try table.columnShape()).columns.count {
        return try table.appendValues(tuple)
      }
    }
    let count = call.count - 1
    if call.hasAll, let added = try table.appendRow(UnsafePointer(call.arguments + 1), count: count) { return added }
    let values = AnyVector(capacity: count)
    for index in 1..<call.count { values.push(call.has(index) ? call[index].copy() : .void) }
    return try table.appendValues(values)
  }

  // MARK: schema

  package static func columnDefinitions(_ snapshot: TableSnapshot, comments: [String]? = nil) throws -> Table {
    let types = try StringVector(snapshot.columns.map(TypeDesignator.name))
    let numbers = try Vector.empty(.int, capacity: types.count)
    let extras = try Vector.empty(.int, capacity: types.count)
    for column in snapshot.columns {
      try numbers.append(.int(TypeDesignator.constant(column.type, isArray: column.storage == .array)))
      try extras.append(column.type.isDecimal ? .int(column.scale) : .null(.int))
    }
    let comments = try comments.map { try StringVector($0) } ?? StringVector(.string, count: types.count)
    return try Table(
      names: ["name", "typeString", "typeInt", "extra", "comment"],
      columns: [try StringVector(snapshot.names), types, numbers, extras, comments])
  }
}
