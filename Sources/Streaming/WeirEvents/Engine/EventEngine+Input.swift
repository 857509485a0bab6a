import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Events from outside: instances, dictionaries and serialized rows.
extension EventEngine: RowTarget {
  var kind: TableKind { .regular }
  func columnShape() -> TableSnapshot { options.shape }

  /// Checks all events, then handles them in order.
  /// - Throws: `.type`, `.name` and `.value` for an event that does not fit the schema; then none is handled.
  func append(events: borrowing Cell) throws {
    try TableTransaction.requireNoStrictOne(toChange: "a stream engine")
    let isNested = isEnteredByThisTask
    try enter { drain in
      try requireAlive()
      guard let tuple = events.tuple else { return try accept(try event(from: events), isNested: isNested) }
      try BufferPool.checkAddressSpace(bytes: tuple.count * MemoryLayout<QueuedEvent>.stride)
      let checked = try (0..<tuple.count).map { index in
        try session.checkCancellation()
        return try tuple.withCell(index) { try event(from: $0) }
      }
      for event in checked {
        try accept(event, isNested: isNested)
        try drain()
      }
    }
  }

  /// Decodes and handles serialized events.
  /// - Throws: `.value` for the first malformed row, after all other rows are handled.
  func append(_ columns: [Vector]) throws -> Int {
    try TableTransaction.requireNoStrictOne(toChange: "a stream engine")
    let count = columns.first?.count ?? 0
    let (types, blobs, times) = try eventColumns(columns)
    let isNested = isEnteredByThisTask
    var failure: KernelError?
    try enter { drain in
      try requireAlive()
      for row in 0..<count {
        try session.checkCancellation()
        let event: QueuedEvent
        do { event = try decode(row, types, blobs, times) } catch {
          let reason = ScriptError(error, at: .none).text
          failure = failure ?? .value("row \(row) is no event for the engine '\(name)': \(reason)")
          continue
        }
        try accept(event, isNested: isNested)
        try drain()
      }
    }
    if let failure { throw failure }
    return count
  }

  private func requireAlive() throws {
    if isDropped { throw KernelError.value("the engine '\(name)' is dropped") }
  }

  private func eventColumns(_ columns: [Vector]) throws -> (types: Vector, blobs: StringVector, times: Vector?) {
    guard columns.count == options.shape.columns.count, columns.allSatisfy({ $0.count == columns[0].count }),
      columns[options.blobColumn - 1].type.isLiteral, let blobs = columns[options.blobColumn] as? StringVector
    else {
      throw KernelError.shape(
        "the engine '\(name)' expects the columns of its `dummyTable`: \(options.shape.names.joined(separator: ", "))")
    }
    return (columns[options.blobColumn - 1], blobs, options.timeColumn.map { columns[$0] })
  }

  private func decode(_ row: Int, _ types: Vector, _ blobs: StringVector, _ times: Vector?) throws -> QueuedEvent {
    let index = try options.schema.index(ofType: types.text(at: row))
    let fields = options.schema.types[index].fields
    let instance = try ForeignBytes.withBytes(of: blobs.bytes(at: row)) { bytes in
      var reader = EventReader(bytes)
      let instance = try InstanceObject(classes[index]) { try reader.next(fields[$0]) }
      try reader.finish()
      return instance
    }
    guard let times, !options.usesSystemTime else { return try timed(instance, index) }
    return QueuedEvent(instance: instance, typeNumber: index, time: try EventEngine.nanoseconds(times.cell(at: row)))
  }

  /// A copy of an event, as an instance of the engine's own class.
  private func event(from value: borrowing Cell) throws -> QueuedEvent {
    let index = try options.schema.index(of: value)
    let type = options.schema.types[index]
    var copier = ValueCopier(into: session)
    return try timed(try InstanceObject(classes[index]) { try copier.copy(try type.value($0, of: value)) }, index)
  }

  private func timed(_ instance: InstanceObject, _ index: Int) throws -> QueuedEvent {
    guard !options.usesSystemTime else { return QueuedEvent(instance: instance, typeNumber: index) }
    guard let field = options.timeFields[index] else {
      throw KernelError(
        .name, "the event type \(classes[index].ownName) has no field for `eventTimeField`",
        hint: "an engine with `useSystemTime=false` takes its time from the events")
    }
    return QueuedEvent(
      instance: instance, typeNumber: index, time: try EventEngine.nanoseconds(instance.field(at: field)))
  }

  /// Nanoseconds since 1970, or since midnight for a time of day; nil for null.
  private static func nanoseconds(_ time: borrowing Cell) throws -> Int64? {
    guard !time.isNull else { return nil }
    if let milliseconds = time.moment(.timestamp) { return milliseconds.clampedProduct(1_000_000) }
    guard time.isScalar, time.elementType.isTemporal else {
      throw KernelError.type("the time of an event must be temporal, got \(ValueDescription.short(time))")
    }
    let isTimeOfDay = [.time, .minute, .second, .nanotime].contains(time.elementType)
    let converted = try time.cast(to: isTimeOfDay ? .nanotime : .nanotimestamp)
    return converted.isNull ? nil : converted.rawInteger
  }

  /// Queues an event in the sub-engine of its key, or in all.
  private func accept(_ event: QueuedEvent, isNested: Bool) throws {
    if !isNested { try fireSystemTimers() }
    receivedCount += 1
    guard let keyFields = options.keyFields else { return try subEngines.first?.receive(event) ?? () }
    if let field = keyFields[event.typeNumber] {
      return try subEngine(making: try subEngineName(of: event.instance.field(at: field))).receive(event)
    }
    for subEngine in subEngines {
      var copier = ValueCopier()
      try subEngine.receive(
        QueuedEvent(instance: try copier.copy(event.instance), typeNumber: event.typeNumber, time: event.time))
    }
  }

  private func subEngineName(of key: borrowing Cell) throws -> String {
    guard let count = options.bucketCount else { return key.text }
    return String(BucketHash.current.bucket(of: 0, in: try Vector.repeating(key, count: 1), among: count))
  }
}
