import WeirHost
import WeirRuntime
import WeirTables

/// Reads the arguments of the functions on wide tables.
enum WideArguments {
  static func table(_ call: borrowing Call) throws -> WideTable {
    guard call[0].heapKind == .resource, let table = call[0].object as? WideTable else {
      throw call.expected(0, "a wide table", hint: "`loadWideTable(instance, tableName)` gives one")
    }
    return table
  }

  static func name(_ call: borrowing Call, _ index: Int) throws -> String {
    let name = try call.string(index)
    guard !name.isEmpty else { throw call.invalid(index, "must not be empty") }
    return name
  }

  private static func integer(_ call: borrowing Call, _ index: Int, in range: ClosedRange<Int>) throws -> Int {
    guard call[index].isScalar, call[index].elementType.category == .integral else {
      throw call.expected(index, "an integer")
    }
    let number = try call.int(index)
    guard range.contains(number) else {
      throw call.invalid(index, "must be \(range.lowerBound) to \(range.upperBound), got \(number)")
    }
    return number
  }

  static func hours(_ call: borrowing Call, _ index: Int) throws -> Int {
    try integer(call, index, in: 0...ChangelogSettings.hoursMax)
  }

  static func isGiven(_ call: borrowing Call, _ index: Int) -> Bool { call.has(index) && !call[index].isVoid }

  // MARK: Definitions

  /// The definition in the arguments of `createWideTable`.
  static func definition(_ call: borrowing Call) throws -> (WideSchema, WideOptions) {
    let (instance, tableName, names) = (try name(call, 0), try name(call, 1), try call.strings(2))
    guard (1...WideSchema.keyColumnsMax).contains(names.count) else {
      throw call.invalid(2, "must name 1 to \(WideSchema.keyColumnsMax) columns, got \(names.count)")
    }
    if let fault = WideSchema.fault(ofKeyNames: names) { throw call.invalid(2, fault) }
    let given = try call.vectorOrScalar(3)
    guard given.count == names.count else {
      throw call.invalid(3, "must have one type for each of the \(names.count) key columns, got \(given.count)")
    }
    let types = try (0..<given.count).map { index -> ElementType in
      let type = TypeDesignator.isArray(given.cell(at: index)) ? nil : TypeDesignator.read(given.cell(at: index))?.type
      guard let type, type.isLiteral || type.category == .integral else {
        throw call.invalid(3, "must be STRING, LONG or BLOB" + (type.map { ", got \($0.name)" } ?? ""))
      }
      return type == .blob ? .blob : type.isLiteral ? .string : .long
    }
    let options = WideOptions(versionsMax: isGiven(call, 4) ? try integer(call, 4, in: 1...Int(Int32.max)) : 1)
    let schema = WideSchema(
      instance: instance, name: tableName, keyNames: names, keyTypes: types,
      splitPoints: isGiven(call, 6) ? try splitPoints(call, types[0], names[0]) : [])
    return (schema, options)
  }

  private static func splitPoints(_ call: borrowing Call, _ type: ElementType, _ name: String) throws -> [[UInt8]] {
    let values = try call.vectorOrScalar(6)
    guard values.count <= WideSchema.splitPointsMax else {
      throw call.invalid(6, "must have at most \(WideSchema.splitPointsMax) values, got \(values.count)")
    }
    var points: [[UInt8]] = []
    for index in 0..<values.count {
      var point: [UInt8] = []
      try withKeyValue(values.cell(at: index), type, name, call, 6) { point.add(ordered: $0) }
      guard points.last?.lexicographicallyPrecedes(point) ?? true else { throw call.invalid(6, "must ascend") }
      points.append(point)
    }
    return points
  }

  // MARK: Writes

  /// Runs `putRow`, `updateRow` or `deleteRow`.
  static func write(_ kind: WriteRecord.Kind, _ call: borrowing Call) throws -> Cell {
    let table = try table(call)
    var record = try encoded(kind, table.schema, call)
    try onDisk {
      try table.write(&record, at: WideSite.of(call.session)) { record, shard, _ in
        if try shard.hasOvertaken(record) { record = try encoded(kind, table.schema, call) }
      }
    }
    return .missing
  }

  private static func encoded(
    _ kind: WriteRecord.Kind, _ schema: WideSchema, _ call: borrowing Call
  ) throws -> WriteBuilder {
    var record = WriteBuilder(kind, call.session.host.clock)
    try addKey(call, schema, to: &record)
    if kind != .delete { try addCells(call, kind, schema, to: &record) }
    guard record.bytes.count <= WriteBuilder.bytesMax else {
      throw KernelError.range("\(call.name): one write has at most \(WriteBuilder.bytesMax >> 20) MiB")
    }
    return record
  }

  private static func addKey(_ call: borrowing Call, _ schema: WideSchema, to record: inout WriteBuilder) throws {
    let values = call[1].vector
    guard values?.count ?? 1 == schema.keyTypes.count else {
      let names = schema.keyNames.joined(separator: ", ")
      throw call.invalid(1, "must have one value for each key column (\(names)), got \(values?.count ?? 1)")
    }
    for index in schema.keyTypes.indices {
      let value = values?.cell(at: index) ?? call[1].copy()
      try withKeyValue(value, schema.keyTypes[index], schema.keyNames[index], call, 1) { record.bytes.add($0) }
    }
  }

  /// STRING and BLOB are accepted for each other, because a vector of both has one type.
  private static func withKeyValue(
    _ value: borrowing Cell, _ type: ElementType, _ name: String, _ call: borrowing Call, _ index: Int,
    _ body: (ColumnValue) -> Void
  ) throws {
    if type != .long, let text = value.stringValue {
      return text.withOriginalBytes { body(type == .blob ? .binary($0) : .text($0)) }
    }
    guard type == .long, value.isScalar, value.elementType.category == .integral, !value.isNull else {
      let found = value.isNull && value.stringValue == nil ? "a null" : ValueDescription.short(value)
      throw KernelError.type(
        "\(call.name): `\(call.parameterName(index))` needs a \(type.name) for the column `\(name)`, got \(found)")
    }
    body(.integer(value.rawInteger))
  }

  private static func addCells(
    _ call: borrowing Call, _ kind: WriteRecord.Kind, _ schema: WideSchema, to record: inout WriteBuilder
  ) throws {
    let common = try version(call[3], call)
    let length = record.bytes.count
    if let dictionary = call[2].dictionary {
      let (names, values) = (try dictionary.keys, try dictionary.values)
      for index in 0..<min(names.count, values.count) {
        try add(names.cell(at: index), values.cell(at: index), common, kind, schema, call, to: &record)
      }
    } else {
      let form = "a dictionary, or a list of tuples (name, value) and (name, value, version)"
      guard let list = call[2].vector else { throw call.expected(2, form) }
      for index in 0..<list.count {
        guard let cell = list.cell(at: index).tuple, (2...3).contains(cell.count) else {
          throw call.invalid(2, "must be \(form), but has \(ValueDescription.short(list.cell(at: index)))")
        }
        let own = cell.count == 3 ? try version(cell.cell(at: 2), call) : nil
        try add(cell.cell(at: 0), cell.cell(at: 1), own ?? common, kind, schema, call, to: &record)
      }
    }
    guard kind == .put || record.bytes.count > length else { throw call.invalid(2, "must have at least one column") }
  }

  private static func add(
    _ name: borrowing Cell, _ value: borrowing Cell, _ version: Int64?, _ kind: WriteRecord.Kind,
    _ schema: WideSchema, _ call: borrowing Call, to record: inout WriteBuilder
  ) throws {
    guard let name = name.textValue, !name.isEmpty else {
      throw call.invalid(2, "needs a string that is not empty as the name of each column")
    }
    guard !schema.keyNames.contains(name) else { throw call.invalid(2, "must not have the key column `\(name)`") }
    try Interruption.check()
    if let text = value.stringValue {
      let isBinary = value.elementType == .blob
      return name.withOriginalBytes { name in
        text.withOriginalBytes { record.addCell(name, isBinary ? .binary($0) : .text($0), version: version) }
      }
    }
    let number = try number(value, name, kind, call)
    name.withOriginalBytes { record.addCell($0, number, version: version) }
  }

  /// The value of a cell that is not a string; null for a deletion.
  private static func number(
    _ value: borrowing Cell, _ name: String, _ kind: WriteRecord.Kind, _ call: borrowing Call
  ) throws -> ColumnValue {
    if value.isVoid, kind == .update { return .null }
    guard !value.isNull else {
      throw KernelError(
        .value, "\(call.name): the value of the column `\(name)` must not be null",
        hint: kind == .put ? "leave the column out" : "only the plain `NULL` deletes")
    }
    switch value.isScalar ? value.elementType.category : .other {
    case .integral: return .integer(value.rawInteger)
    case .floating: return .double(value.rawDouble)
    case .logical: return .bool(value.rawInteger != 0)
    default:
      throw KernelError(
        .type, "\(call.name): the column `\(name)` cannot hold \(ValueDescription.short(value))",
        hint: "values are STRING, LONG, DOUBLE, BOOL or BLOB: convert it with `string`, `long` or `double`")
    }
  }

  private static func version(_ value: borrowing Cell, _ call: borrowing Call) throws -> Int64? {
    guard let version = try milliseconds(value, "a version", call) else { return nil }
    guard version >= 0 else { throw KernelError.value("\(call.name): a version must not be negative, got \(version)") }
    return version
  }

  /// Milliseconds since 1970 UTC, from an integer or from a TIMESTAMP in local time; nil when omitted or `NULL`.
  static func milliseconds(_ value: borrowing Cell, _ role: String, _ call: borrowing Call) throws -> Int64? {
    if value.isMissing || value.isVoid { return nil }
    let type = value.elementType
    guard value.isScalar, type == .timestamp || type.category == .integral, !value.isNull else {
      let found = value.isNull ? "a null" : ValueDescription.short(value)
      throw KernelError.type("\(call.name): \(role) must be a LONG with milliseconds or a TIMESTAMP, got \(found)")
    }
    return type == .timestamp ? call.session.host.clock.utcMilliseconds(ofLocal: value.rawInteger) : value.rawInteger
  }
}
