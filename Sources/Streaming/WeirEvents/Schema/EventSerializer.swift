import Synchronization
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// Writes a row for each event: its time if the table has one, its type, its bytes, and the common fields.
final class EventSerializer: ReportingEngine, TextRepresentable, @unchecked Sendable {
  // Unchecked: the output has its own lock, and the count is atomic.
  let name: String
  let user: String
  private let schema: EventSchema
  private let output: any RowTarget
  private let shape: TableSnapshot
  /// For each column but the type and the BLOB, the index of its field in each type.
  private let fieldsOfColumns: [(column: Int, fields: [Int])]
  /// The index of the column of types, which the BLOB follows: 1 after a column of times, else 0.
  private let typeColumn: Int
  private let author: Principal
  private let rowCount = Atomic(0)

  /// - Throws: `.shape` for another shape of table, `.name` for a field that a type does not have.
  init(_ call: borrowing Call) throws {
    name = try call.engineName()
    user = call.session.user
    author = call.session.principal.copy()
    let schema = try EventSchema(call)
    self.schema = schema
    output = try call.target(call.index(of: "outputTable"))
    call[call.index(of: "outputTable")].allowConcurrentUse()
    shape = try call.shape("outputTable")
    let (times, common) = (try call.names("eventTimeField"), try call.names("commonField"))
    typeColumn = times.isEmpty ? 0 : 1
    let columns = shape.columns
    guard columns.count == typeColumn + 2 + common.count, times.isEmpty || columns[0].type.isTemporal,
      [.string, .symbol].contains(columns[typeColumn].type), columns[typeColumn + 1].type == .blob
    else {
      let expected = (times.isEmpty ? [] : ["a time"]) + ["STRING or SYMBOL", "BLOB"] + common
      throw KernelError.shape("\(call.name): `outputTable` must have the columns: \(expected.joined(separator: ", "))")
    }
    var fields: [(column: Int, fields: [Int])] = []
    if !times.isEmpty { fields.append((0, try EventSerializer.fields(times, of: "eventTimeField", in: schema))) }
    for (index, name) in common.enumerated() {
      fields.append((typeColumn + 2 + index, try EventSerializer.fields([name], of: "commonField", in: schema)))
    }
    fieldsOfColumns = fields
  }

  private static func fields(_ names: [String], of parameter: String, in schema: EventSchema) throws -> [Int] {
    try schema.fields(named: names, of: parameter).enumerated().map { index, field in
      guard let field else {
        let name = names[names.count == 1 ? 0 : index]
        throw KernelError(.name, "the event type \(schema.types[index].name) has no field `\(name)` for `\(parameter)`")
      }
      return field
    }
  }

  /// Writes all events or none.
  /// - Parameter time: replaces the times of the events in the first column.
  func append(_ events: AnyVector, time: EmbeddedValue? = nil) throws {
    let columns = try shape.columns.map { try $0.emptyLike(capacity: events.count) }
    let blobs = unsafeDowncast(columns[typeColumn + 1], to: StringVector.self)
    var writer = EventWriter()
    for row in 0..<events.count {
      try Interruption.check(atRow: row)
      let event = events.cell(at: row)
      let index = try schema.index(of: event)
      let type = schema.types[index]
      writer.removeAll()
      for field in type.fields.indices { try writer.add(try type.value(field, of: event), as: type.fields[field]) }
      try ForeignBytes.escaped(writer.bytes).withUnsafeBufferPointer { try blobs.appendBytes($0) }
      try columns[typeColumn].append(.string(type.name))
      for (column, fields) in fieldsOfColumns {
        let value = if column == 0, let time { time.cell.copy() } else { try type.value(fields[index], of: event) }
        // A row of an array vector has one null for an empty vector, as in `append!`.
        let isEmptyRow = columns[column].storage == .array && value.vector?.count == 0
        try columns[column].append(isEmptyRow ? .vector(try Vector.nulls(value.elementType, count: 1)) : value.copy())
      }
    }
    guard events.count > 0 else { return }
    try author.acting { _ = try output.append(columns) }
    rowCount.add(events.count, ordering: .relaxed)
  }

  var kindName: String { "StreamEventSerializer" }
  var displayText: String { "<\(kindName) \(name)>" }
  var usesClock: Bool { false }
  var wakeTime: Int64? { nil }
  func wake() {}
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  func status() throws -> DictionaryObject {
    let status = try DictionaryObject.record()
    try status.put("name", .string(name))
    try status.put("user", .string(user))
    try status.put("status", .string("OK"))
    try status.put("numRows", .long(rowCount.load(ordering: .relaxed)))
    return status
  }
}

/// As a target of rows the handle can go to jobs and handlers, as that of any engine.
extension EventSerializer: RowTarget {
  var kind: TableKind { .regular }
  func columnShape() -> TableSnapshot { shape }

  func append(_ columns: [Vector]) throws -> Int {
    throw KernelError.unsupported("the serializer '\(name)' takes no rows; give it events with `appendEvent`")
  }
}

extension Call {
  /// The strings of an argument; none where it is left out or empty.
  func names(_ parameter: String) throws -> [String] {
    guard isGiven(parameter), !self[index(of: parameter)].isNull else { return [] }
    return try strings(index(of: parameter))
  }
}

extension DictionaryObject {
  /// An empty, ordered dictionary from strings to any values.
  static func record() throws -> DictionaryObject {
    try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
  }

  func put(_ name: String, _ value: borrowing Cell) throws { try set(.string(name), value) }
}
