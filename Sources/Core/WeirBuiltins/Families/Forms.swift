import WeirRuntime
import WeirTables

// Type, form and size of values.
extension StandardCatalog {
  static let forms: [Builtin] = formsOfTypes + formsOfSizes + formsOfPredicates

  private static let formsOfTypes: [Builtin] = [
    Builtin("typestr(X)") { call in
      .string(TypeDescription.typestr(call[0]))
    }.onRows(.describing),
    Builtin("type(X)") { call in
      let isArray = call[0].vector?.storage == .array
      return .int(Int(call[0].elementType.rawValue) + (isArray ? TypeDesignator.arrayBit : 0))
    }.onRows(.describing),
    Builtin("form(X)") { call in
      .int(
        call[0].described?.formNumber ?? (call[0].segmentedTable == nil ? call[0].form : Form.table).rawValue)
    }.onRows(.describing),
    Builtin("category(X)") { call in .int(TypeDescription.category(call[0].elementType)) },
  ]

  private static let formsOfSizes: [Builtin] = [
    Builtin("size(X)", merge: .size, scalar: { ScalarForms.size($0) }) { call in
      .int(try Shape.size(call[0]))
    }.onRows(.counting),
    Builtin("shape(X)")
    { call in
      let sizes = try FixedVector(.int, count: 2)
      let (rows, columns) = try Shape.of(call[0])
      sizes.pointer(Int32.self)[0] = Int32(clamping: rows)
      sizes.pointer(Int32.self)[1] = Int32(clamping: columns)
      return .pair(PairObject(sizes))
    },
    Builtin("rows(X)") { call in
      .int(try Shape.of(call[0]).rows)
    }.onRows(.counting),
    Builtin("cols(X)", aliases: ["columns"]) { call in
      .int(try Shape.of(call[0]).columns)
    },
  ]

  private static let formsOfPredicates: [Builtin] = [
    predicate("isScalar") { $0.form == .scalar },
    predicate("isVector") {
      $0.form == .vector
    },
    predicate("isPair") { $0.form == .pair },
    predicate("isMatrix") { $0.form == .matrix },
    predicate("isSet") { $0.form == .set },
    predicate("isDict") {
      $0.form == .dictionary
    },
    predicate("isTable") { $0.form == .table },
    predicate("isTuple") { $0.tuple != nil },
    predicate("isColumnarTuple") { $0.tuple?.isColumnar == true },
    predicate("isOrderedDict") {
      $0.dictionary?.isOrdered == true
    },
    predicate("isIndexedMatrix") {
      $0.matrix?.isIndexed == true
    },
    predicate("isIndexedSeries") {
      $0.matrix?.isIndexed == true && $0.matrix?.columns == 1
    },
  ]

  @inline(never)
  private static func predicate(_ name: String, _ holds: @escaping @Sendable (borrowing Cell) -> Bool) -> Builtin {
    Builtin("\(name)(X)") { call in .bool(holds(call[0])) }
  }
}

/// Types in words and numbers.
private enum TypeDescription {
  /// From this many bytes on a vector is called HUGE.
  private static let hugeBytesMin = 1 << 28

  static func typestr(_ value: borrowing Cell) -> String {
    let type = value.elementType
    switch value.form {
    case .systemObject: return systemObject(value) ?? type.name
    case .scalar: return type.name
    case .vector: return value.vector.map(vector) ?? type.name
    case .pair: return "\(type.name) PAIR"
    case .matrix: return fast(type, value.matrix?.values.count ?? 0) + "\(type.name) MATRIX"
    case .set: return "\(type.name) SET"
    case .dictionary: return "\(value.dictionary?.keyType.name ?? "ANY")->\(type.name) DICTIONARY"
    case .table: return value.table.map(table) ?? "IN-MEMORY TABLE"
    }
  }

  private static func systemObject(_ value: borrowing Cell) -> String? {
    if value.dataSource != nil { return "DATASOURCE" }
    if let described = value.described { return described.typeText }
    return value.chart == nil ? value.segmentedTable?.typeName : "CHART"
  }

  private static func table(_ table: Table) -> String {
    switch table.kind {
    case .keyed, .latestKeyed: "KEYED IN-MEMORY TABLE"
    case .indexed, .latestIndexed: "INDEXED IN-MEMORY TABLE"
    case .stream, .keyedStream, .latestKeyedStream: "STREAM TABLE"
    case .multiVersion: "MVCC TABLE"
    case .regular, .cached: "IN-MEMORY TABLE"
    }
  }

  private static func vector(_ vector: Vector) -> String {
    let brackets = vector.storage == .array ? "[]" : ""
    return fast(vector.type, vector.count) + "\(vector.type.name)\(brackets) VECTOR"
  }

  /// Vectors of a fixed width are FAST, in one piece, or HUGE; those of strings and cells are neither.
  private static func fast(_ type: ElementType, _ count: Int) -> String {
    if type.storage == .any || type.storage == .string { return "" }
    return count >= hugeBytesMin / max(type.storage.width, 1) ? "HUGE " : "FAST "
  }

  static func category(_ type: ElementType) -> Int {
    switch type.category {
    case .void: 0
    case .logical: 1
    case .integral: 2
    case .floating: 3
    case .temporal: 4
    case .literal: 5
    case .wide: 10
    case .duration: 16
    case .decimal: 17
    case .other: 6
    }
  }
}

/// How many rows and columns a value has.
private enum Shape {
  static func size(_ value: borrowing Cell) throws -> Int {
    switch value.heapKind {
    case .vector: value.vector?.count ?? 0
    case .pair: 2
    case .matrix: value.matrix?.values.count ?? 0
    case .set: value.set?.count ?? 0
    case .dictionary: value.dictionary?.count ?? 0
    case .table: value.table?.rowCount ?? 0
    case .resource:
      try value.described?.elementCount ?? value.segmentedTable?.partitions().counted().rowCount
        ?? value.readableRows()?.rowCount ?? 1
    default: 1
    }
  }

  static func of(_ value: borrowing Cell) throws -> (rows: Int, columns: Int) {
    if let matrix = value.matrix { return (matrix.rows, matrix.columns) }
    if let table = value.table { return (table.rowCount, table.columnNames.count) }
    if let snapshot = try value.readableRows() { return (snapshot.rowCount, snapshot.names.count) }
    if let table = value.segmentedTable {
      return (try table.partitions().counted().rowCount, try table.columnShape().names.count)
    }
    return (try size(value), 1)
  }
}
