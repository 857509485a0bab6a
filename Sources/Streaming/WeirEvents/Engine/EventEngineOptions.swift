import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The checked arguments of `createCEPEngine`.
struct EventEngineOptions {
  let name: String
  let monitors: [CodeObject]
  let schema: EventSchema
  /// The columns of serialized events, without rows.
  let shape: TableSnapshot
  /// The index of the BLOB, which follows the type.
  let blobColumn: Int
  let timeColumn: Int?
  let queueDepth: Int
  let outputs: [EventSerializer]
  /// For each type the index of its field `dispatchKey`; nil for an engine without that key.
  let keyFields: [Int?]?
  let bucketCount: Int?
  let usesSystemTime: Bool
  /// For each type the index of its field `eventTimeField`.
  let timeFields: [Int?]

  init(_ call: borrowing Call) throws {
    name = try call.engineName()
    monitors = try call.metacode("monitors").flatMap { code in
      code.items.map { CodeObject(.expression($0.expression), variables: code.variables) }
    }
    schema = try EventSchema(call)
    shape = try call.shape("dummyTable")
    guard let blob = shape.columns.firstIndex(where: { $0.type == .blob }), blob > 0,
      shape.columns[blob - 1].type.isLiteral
    else { throw call.invalid(call.index(of: "dummyTable"), "must have a STRING column of types, then a BLOB column") }
    blobColumn = blob
    usesSystemTime = try call.flag("useSystemTime", default: true)
    timeColumn = try call.names("timeColumn").isEmpty ? nil : try call.columns("timeColumn", of: shape).first
    if let timeColumn, !shape.columns[timeColumn].type.isTemporal {
      throw call.invalid(call.index(of: "timeColumn"), "must name a column of a temporal type")
    }
    _ = try call.positiveNumber("deserializeParallelism")
    queueDepth = try call.positiveNumber("eventQueueDepth") ?? 1024
    outputs = try EventEngineOptions.outputs(call)
    keyFields = try EventEngineOptions.keyFields(call, schema)
    bucketCount = try call.positiveNumber("dispatchBucket")
    if bucketCount != nil, keyFields == nil {
      throw call.invalid(call.index(of: "dispatchBucket"), "needs `dispatchKey`")
    }
    let times = try call.names("eventTimeField")
    timeFields = try schema.fields(named: times.isEmpty ? ["eventTime"] : times, of: "eventTimeField")
  }

  private static func outputs(_ call: borrowing Call) throws -> [EventSerializer] {
    guard call.isGiven("outputTable") else { return [] }
    let place = call.index(of: "outputTable")
    let values = try call.members(place)
    return try (0..<values.count).map { index in
      guard let serializer = values.cell(at: index).resource as? EventSerializer else {
        throw call.expected(place, "a serializer of `streamEventSerializer`, or several")
      }
      return serializer
    }
  }

  private static func keyFields(_ call: borrowing Call, _ schema: EventSchema) throws -> [Int?]? {
    guard try !call.names("dispatchKey").isEmpty else { return nil }
    let place = call.index(of: "dispatchKey")
    let key = try call.string(place)
    let fields = try schema.fields(named: [key], of: "dispatchKey")
    let types = zip(schema.types, fields).compactMap { type, field in field.map { type.fields[$0].type } }
    guard !types.isEmpty else { throw call.invalid(place, "names `\(key)`, which no type of `eventSchema` has") }
    guard types.allSatisfy({ $0.scalarType.map { !$0.isFloating && !$0.isDecimal } ?? false }) else {
      throw call.invalid(place, "must name a field of integers, times or strings")
    }
    return fields
  }
}

extension Call {
  /// Nil for a number that is left out.
  func positiveNumber(_ parameter: String) throws -> Int? {
    guard let number = try number(parameter) else { return nil }
    guard (1...Int(Int32.max)).contains(number) else {
      throw invalid(index(of: parameter), "must be a positive INT, got \(number)")
    }
    return number
  }

  /// A positive DURATION in nanoseconds; nil where it is left out.
  func nanoseconds(_ parameter: String) throws -> Int64? {
    let place = index(of: parameter)
    guard isGiven(parameter), !self[place].isNull else { return nil }
    guard let duration = self[place].durationValue, let unit = duration.unit.nanoseconds, duration.count > 0 else {
      throw expected(place, "a positive DURATION of fixed length, such as 60s")
    }
    return Int64(duration.count).clampedProduct(unit)
  }
}

extension Cell {
  /// The object of a handle; nil for other values.
  var resource: AnyObject? { heapKind == .resource ? object : nil }
}
