import CKernels
import WeirHost
import WeirRuntime
import WeirTables

/// Encodes values as objects of DolphinDB's protocol.
package struct WireEncoder {
  let writer: WireWriter
  let sendsDecimalsAsDoubles: Bool
  /// The dictionaries that the current table has sent, and their ids.
  var symbolBases: [ObjectIdentifier: Int] = [:]
  var nextSymbolBase = 0

  init(_ writer: WireWriter, _ sendsDecimalsAsDoubles: Bool) {
    (self.writer, self.sendsDecimalsAsDoubles) = (writer, sendsDecimalsAsDoubles)
  }

  /// Writes one top-level object. A value without a wire type is sent as its printed form.
  /// - Precondition: `check` has accepted the value.
  package static func write(_ value: borrowing Cell, to writer: WireWriter, decimalsAsDoubles: Bool = false) throws {
    var encoder = WireEncoder(writer, decimalsAsDoubles)
    try encoder.add(value)
  }

  /// Writes a table as a tuple of tables with at most `rows` rows, which clients read one at a time.
  package static func write(
    _ table: TableSnapshot, inBlocksOf rows: Int, to writer: WireWriter, decimalsAsDoubles: Bool = false
  ) throws {
    let starts = stride(from: 0, to: max(table.rowCount, 1), by: rows)
    try WireEncoder(writer, false).addHeader(ElementType.any.rawValue, .vector, starts.underestimatedCount, 1)
    for start in starts {
      var encoder = WireEncoder(writer, decimalsAsDoubles)
      try encoder.addTable(table.names, table.columns.map { $0.slice(start, min(rows, table.rowCount - start)) })
    }
  }

  /// Writes a tensor whose elements are in row-major order.
  static func write(tensor elements: Vector, shape: [Int], to writer: WireWriter) throws {
    var encoder = WireEncoder(writer, false)
    try encoder.addTag(elements.type.rawValue, .tensor)
    // The kind of tensor, its device and its flags.
    for _ in 0..<6 { try writer.add(UInt8(0)) }
    try writer.add(count: shape.count)
    let strides = shape.indices.map { shape[($0 + 1)...].reduce(1, *) }
    for size in shape + strides + [0, elements.count] { try writer.add(Int64(size)) }
    try encoder.addBody(elements)
  }

  // MARK: Checking

  /// Finds the errors of a value before its first byte is sent, because an answer cannot turn into an error later.
  /// - Throws: `.type` for a column with objects that have no wire type, `.value` for a string with a NUL.
  package static func check(_ value: borrowing Cell, isInColumn: Bool = false) throws {
    try ValueWalk.check()
    switch value.heapKind {
    case nil, .wide: break
    case .string: if value.elementType != .blob { try check(value.stringValue ?? "") }
    case .vector: try check(value.unsafeObject(as: Vector.self), isInColumn)
    case .pair: try check(value.unsafeObject(as: PairObject.self).elements, isInColumn)
    case .set: try check(value.unsafeObject(as: SetObject.self).elements, isInColumn)
    case .matrix:
      let matrix = value.unsafeObject(as: MatrixObject.self)
      for case let part? in [matrix.values, matrix.rowLabels, matrix.columnLabels] { try check(part, isInColumn) }
    case .dictionary:
      let (keys, values) = try entries(of: value.unsafeObject(as: DictionaryObject.self))
      for part in [keys, values] { try check(part, isInColumn) }
    case .table:
      let table = value.unsafeObject(as: Table.self).snapshot
      for name in table.names { try check(name) }
      for column in table.columns { try check(column, true) }
    case .function, .code, .instance, .resource:
      if !isInColumn, let packed = value.object as? any CompressedValue { return try check(try packed.value()) }
      guard isInColumn, value.code == nil, value.function.flatMap(functionKind) == nil else { return }
      throw KernelError.type("The object of type \(value.elementType.name) can't be sent to a client")
    }
  }

  private static func check(_ vector: Vector, _ isInColumn: Bool) throws {
    if let tuple = vector as? AnyVector {
      for row in 0..<tuple.count {
        try Interruption.check(atRow: row)
        try tuple.withCell(row) { try check($0, isInColumn: isInColumn) }
      }
    } else if let strings = vector as? StringVector, strings.type != .blob {
      for row in 0..<strings.count { try check(strings.bytes(at: row)) }
    } else if let symbols = vector as? SymbolVector {
      // The rows are looked at only when the dictionary is larger than they are, or has such a string.
      let dictionary = symbols.dictionary
      if dictionary.count <= symbols.count, !dictionary.strings.contains(where: { $0.utf8.contains(0) }) { return }
      for row in 0..<symbols.count { try check(symbols.symbol(at: row)) }
    } else if let arrays = vector as? ArrayVector {
      try check(arrays.values, isInColumn)
    }
  }

  private static func check(_ text: String) throws {
    var text = text
    try text.withUTF8 { try check($0) }
  }

  private static func check(_ bytes: TextBytes) throws {
    guard let start = bytes.baseAddress, memchr(start, 0, bytes.count) != nil else { return }
    throw KernelError(.value, "A string with a NUL character can't be sent to a client", hint: "convert it with `blob`")
  }

  // MARK: Forms

  func addTag(_ code: UInt8, _ form: WireForm) throws { try writer.add(UInt16(form.rawValue) << 8 | UInt16(code)) }

  func addHeader(_ code: UInt8, _ form: WireForm, _ rows: Int, _ columns: Int) throws {
    try addTag(code, form)
    try writer.add(count: rows)
    try writer.add(count: columns)
  }

  mutating func add(_ value: borrowing Cell) throws {
    // `check` has walked the value. A shortage of memory must not break an answer that has begun.
    try NestingLimit.checkStack()
    switch value.heapKind {
    case nil, .string, .wide: try addScalar(value)
    case .vector: try add(value.unsafeObject(as: Vector.self))
    case .pair: try add(value.unsafeObject(as: PairObject.self).elements, as: .pair)
    case .matrix: try addMatrix(value.unsafeObject(as: MatrixObject.self))
    case .set:
      let elements = value.unsafeObject(as: SetObject.self).elements
      try addTag(sentType(elements.type).rawValue, .set)
      try add(elements, mayCode: false)
    case .dictionary: try addDictionary(value.unsafeObject(as: DictionaryObject.self), as: .dictionary)
    case .table:
      let table = value.unsafeObject(as: Table.self).snapshot
      try addTable(table.names, table.columns)
    case .function, .code, .instance, .resource: try addObject(value)
    }
  }

  func sentType(_ type: ElementType) -> ElementType { sendsDecimalsAsDoubles && type.isDecimal ? .double : type }

  private mutating func addScalar(_ value: borrowing Cell) throws {
    if value.isVoid || value.isMissing || value.isUseDefault {
      try addTag(ElementType.void.rawValue, .scalar)
      return try writer.add(UInt8(value.isVoid && !value.isNothing ? 1 : 0))
    }
    let type = sentType(value.elementType)
    try addTag(type.rawValue, .scalar)
    if let text = value.stringValue, type != .blob { return try writer.add(terminated: text) }
    try addBody(try converted(try Vector.repeating(value, count: 1)))
  }

  /// The kind byte of a function that is sent by its name; nil for others.
  private static func functionKind(_ function: Function) -> UInt8? {
    if function is BuiltinFunction { return 0 }
    return (function as? ScriptFunction)?.definition.name == nil ? nil : 3
  }

  private mutating func addObject(_ value: borrowing Cell) throws {
    if let packed = value.object as? any CompressedValue { return try add(try packed.value()) }
    if let chart = value.object as? any ChartRepresentable { return try addDictionary(try chart.entries(), as: .chart) }
    if let function = value.function, let kind = WireEncoder.functionKind(function) {
      try addTag(ElementType.functionDefinition.rawValue, .scalar)
      try writer.add(kind)
    } else {
      try addTag((value.code == nil ? ElementType.string : .code).rawValue, .scalar)
    }
    var printed = try ConsoleDisplay.text(value)
    // A partitioned table prints nothing, and clients read an empty string as null.
    if printed.isEmpty { printed = ValueDescription.short(value) }
    try writer.add(terminated: String(decoding: printed.utf8.map { $0 == 0 ? 0x20 : $0 }, as: UTF8.self))
  }

  private mutating func addMatrix(_ matrix: MatrixObject) throws {
    let values = try converted(matrix.values)
    try addTag(values.type.rawValue, .matrix)
    try writer.add(UInt8((matrix.rowLabels == nil ? 0 : 1) | (matrix.columnLabels == nil ? 0 : 2)))
    for case let labels? in [matrix.rowLabels, matrix.columnLabels] { try add(labels, mayCode: false) }
    try addHeader(values.type.rawValue, .matrix, matrix.rows, matrix.columns)
    try addBody(values)
  }

  /// Keys and values of one moment: other sessions may change a shared dictionary.
  static func entries(of dictionary: DictionaryObject) throws -> (keys: Vector, values: Vector) {
    guard dictionary.isShared else { return (try dictionary.keys, try dictionary.values) }
    return try dictionary.change { (try dictionary.keys, try dictionary.values) }
  }

  private mutating func addDictionary(_ dictionary: DictionaryObject, as form: WireForm) throws {
    let (keys, values) = try WireEncoder.entries(of: dictionary)
    try addTag(sentType(values.rowType).rawValue, form)
    try add(keys, mayCode: false)
    try add(values, mayCode: false)
  }

  private mutating func addTable(_ names: [String], _ columns: [Vector]) throws {
    try addHeader(0, .table, columns.first?.count ?? 0, columns.count)
    for name in [""] + names { try writer.add(terminated: name) }
    symbolBases = [:]
    for column in columns { try add(column, isColumn: true) }
    symbolBases = [:]
  }
}
