import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The types of events that a serializer or an engine takes: the argument `eventSchema`.
struct EventSchema: Sendable {
  let types: [EventType]

  /// - Throws: `.type` and `.value` for an argument that is neither classes nor a table of types.
  init(_ call: borrowing Call) throws {
    let place = call.index(of: "eventSchema")
    if let table = call[place].table {
      types = try EventSchema.types(in: table.snapshot)
    } else {
      let values = try call.members(place)
      types = try (0..<values.count).map { index in
        guard let classObject = values.cell(at: index).function as? ClassObject else {
          throw call.expected(place, "a class of events, several of them, or a table that describes them")
        }
        return EventType(classObject)
      }
    }
    guard !types.isEmpty else { throw call.invalid(place, "must have a type of events") }
    var seen: Set<String> = []
    for type in types where !seen.insert(type.name).inserted {
      throw call.invalid(place, "has the type \(type.name) twice")
    }
  }

  /// - Throws: `.value` for a type that the schema does not have.
  func index(ofType name: String) throws -> Int {
    for index in types.indices where types[index].name == name { return index }
    let known = types.map(\.name).joined(separator: ", ")
    throw KernelError.value("the event type '\(name)' is not in `eventSchema`, which has \(known)")
  }

  /// The index of the type of an instance or dictionary.
  func index(of event: borrowing Cell) throws -> Int {
    if let instance = event.instance { return try index(ofType: instance.classObject.ownName) }
    guard let dictionary = event.dictionary, dictionary.keyType.isLiteral,
      let name = try dictionary.value(.string("eventType"))?.stringValue
    else {
      throw KernelError.type(
        "an event is an instance of a class, or a dictionary with `eventType`; got \(ValueDescription.short(event))")
    }
    return try index(ofType: name)
  }

  /// For each type the index of a field.
  /// - Parameter names: one for all types, or one for each.
  /// - Returns: nil for a type without the field.
  func fields(named names: [String], of parameter: String) throws -> [Int?] {
    guard names.count == 1 || names.count == types.count else {
      throw KernelError.shape("`\(parameter)` must have one name, or one for each of the \(types.count) event types")
    }
    return types.indices.map { types[$0].index(of: names[names.count == 1 ? 0 : $0]) }
  }

  // MARK: As a table

  func table() throws -> Table {
    var columns = StatusColumns(types)
    try columns.text("eventType") { $0.name }
    try columns.text("eventField") { $0.fields.map(\.name).joined(separator: ",") }
    try columns.text("fieldType") { $0.fields.map(\.type.elementName).joined(separator: ",") }
    let texts = try columns.table().snapshot
    return try Table(
      names: texts.names + ["fieldTypeId", "fieldFormId"],
      columns: texts.columns + [try ids { $0.ids.type }, try ids { $0.ids.form }])
  }

  private func ids(_ id: (AttributeType) -> Int) throws -> Vector {
    let column = try ArrayVector(.int)
    for type in types {
      let row = try Vector.empty(.int)
      for field in type.fields { try row.append(.int(id(field.type))) }
      try column.append(.vector(row))
    }
    return column
  }

  private static func types(in table: TableSnapshot) throws -> [EventType] {
    let columns = table.columns
    guard (4...5).contains(columns.count), columns.dropLast(2).allSatisfy(\.type.isLiteral),
      let typeIds = columns[columns.count - 2] as? ArrayVector, let formIds = columns.last as? ArrayVector
    else {
      throw KernelError.type(
        "a table as `eventSchema` has the columns: type, field names, [type names], type ids INT[], form ids INT[]")
    }
    return try (0..<table.rowCount).map { row in
      let (name, names) = (columns[0].text(at: row), words(columns[1].text(at: row)))
      let typeNames = columns.count == 5 ? words(columns[2].text(at: row)) : []
      let (types, forms) = (typeIds.row(row), formIds.row(row))
      guard !name.isEmpty, types.count == names.count, forms.count == names.count else {
        throw KernelError.shape("row \(row) of `eventSchema` needs a name, and a type and a form for each field")
      }
      let fields = try names.indices.map { index in
        let type = try attributeType(
          id: try types.cell(at: index).asInt64(), form: try forms.cell(at: index).asInt64(),
          name: index < typeNames.count ? typeNames[index] : "")
        return EventType.Field(name: names[index], type: type)
      }
      return EventType(name: name, fields: fields)
    }
  }

  private static func words(_ text: String) -> [String] {
    text.split(separator: ",").map { $0.filter { !$0.isWhitespace } }
  }

  /// The scale of a decimal stands in the upper half of the id, as in `DECIMAL32(2)`, or else in the name.
  private static func attributeType(id: Int64, form: Int64, name: String) throws -> AttributeType {
    let code = Int(id & 0xFFFF)
    let isArray = code >= AttributeType.arrayTypeBase
    guard !id.isNull, let raw = UInt8(exactly: isArray ? code - AttributeType.arrayTypeBase : code),
      let type = ElementType(rawValue: raw), type != .void, type == .any || type.category != .other,
      form == 0 || form == 1
    else { throw KernelError.value("`eventSchema` has no scalar or vector in the type \(id) and the form \(form)") }
    guard type != .any else { return AttributeType(.any, text: "ANY") }
    let written = Int(name.drop { $0 != "(" }.dropFirst().prefix { $0 != ")" })
    let scale = type.isDecimal ? written ?? Int(id >> 16 & 0xFF) : 0
    guard (0...(type == .decimal32 ? 9 : type == .decimal64 ? 18 : 38)).contains(scale) else {
      throw KernelError.value("`eventSchema` has the scale \(scale), which \(type.name) cannot have")
    }
    guard form == 1 || isArray else { return AttributeType(.scalar(type, scale: scale), text: type.name) }
    return AttributeType(.vector(type, scale: scale, isArray: isArray), text: type.name + " VECTOR")
  }
}

extension Call {
  /// The elements of an argument that is a tuple; else the argument alone.
  func members(_ index: Int) throws -> AnyVector {
    if let tuple = self[index].tuple { return tuple }
    let one = AnyVector(capacity: 1)
    one.push(self[index].copy())
    return one
  }
}
