import WeirAnalytics
import WeirHost
import WeirTables

// The operations that define tables.
extension TablestoreCall {
  private static let definedColumnsMax = 32

  func createTable(_ request: TablestoreMessage) throws {
    let meta = try request.requiredMessage(1)
    guard !request.has(7), !meta.has(4) else { throw TablestoreError.notBuilt("secondary indexes") }
    guard try request.message(6)?.flag(1) != true else { throw TablestoreError.notBuilt("server-side encryption") }
    guard let given = try request.message(3), given.has(1) else {
      throw TablestoreError.invalid("Time-to-live is missing while creating table.")
    }
    guard given.has(2) else { throw TablestoreError.invalid("MaxVersions is missing while creating table.") }
    var schema = try schema(in: meta)
    schema.splitPoints = try Self.splitPoints(in: try request.repeatedMessages(4), schema.keyTypes[0])
    var options = WideOptions(deviationSeconds: 86_400, increaseTime: now / 1_000_000)
    try change(&options, given, throughput: try request.requiredMessage(2))
    options.definedColumns = try meta.repeatedMessages(3).map {
      WideOptions.DefinedColumn(name: try Self.name(in: $0, of: "column"), type: try $0.requiredInteger(2))
    }
    guard options.definedColumns.count <= Self.definedColumnsMax else {
      throw TablestoreError.invalid("The number of defined columns must be in range: [0, \(Self.definedColumnsMax)].")
    }
    guard options.definedColumns.allSatisfy({ [1, 2, 3, 4, 7].contains($0.type) }) else {
      throw TablestoreError.invalid("Invalid column type of a defined column.")
    }
    let hours = try Self.hours(in: try request.message(5)) ?? 0
    guard try site.make(schema, options, logHours: hours).isNew else { throw TablestoreError.existingTable }
  }

  mutating func updateTable(_ request: TablestoreMessage) throws {
    let table = try table(named: try request.requiredText(1))
    let hours = try Self.hours(in: try request.message(4))
    try table.changeOptions(at: site) { try change(&$0, try request.message(3), throughput: try request.message(2)) }
    if let hours { try table.setChangelogHours(hours, in: session) }
    addSettings(try table.manifest, throughputField: 1, streamField: 3)
  }

  mutating func describeTable(_ request: TablestoreMessage) throws {
    let manifest = try table(named: try request.requiredText(1)).manifest
    response.add(1) { $0.addTableMeta(manifest.schema, manifest.options.definedColumns) }
    addSettings(manifest, throughputField: 2, streamField: 5)
    // The status is ACTIVE.
    response.add(4, integer: 1)
  }

  func deleteTable(_ request: TablestoreMessage) throws {
    let table = try table(named: try request.requiredText(1))
    do { try site.store.drop(table) } catch let error as KernelError where error.kind == .value {
      // The stream is being read. Clients repeat a request after this code.
      throw TablestoreError(409, "OTSOperationConflict", error.text)
    }
  }

  // MARK: Requests

  private static func name(in message: TablestoreMessage, of kind: String) throws -> String {
    let name = try message.requiredText(1)
    guard TablestoreTable.isName(try message.requiredBytes(1)) else {
      throw TablestoreError.invalid("Invalid \(kind) name: '\(name.prefix(255))'.")
    }
    return name
  }

  private func schema(in meta: TablestoreMessage) throws -> WideSchema {
    let keys = try meta.repeatedMessages(2)
    guard (1...WideSchema.keyColumnsMax).contains(keys.count) else {
      throw TablestoreError.invalid(
        "The number of primary key columns must be in range: [1, \(WideSchema.keyColumnsMax)].")
    }
    var schema = try WideSchema(tableMeta: meta, instance: instance)
    _ = try Self.name(in: meta, of: "table")
    for (index, key) in keys.enumerated() {
      let name = try Self.name(in: key, of: "column")
      guard !schema.keyNames[..<index].contains(name) else {
        throw TablestoreError.invalid("Duplicated primary key name: '\(name)'.")
      }
      guard key.has(3) else { continue }
      guard index > 0 else {
        throw TablestoreError.invalid("First primary key can't be auto increment, table: \(schema.name).")
      }
      guard schema.keyTypes[index] == .long else {
        throw TablestoreError.invalid("AUTO_INCREMENT primary key must be integer.")
      }
      guard schema.automaticKey == nil else {
        throw TablestoreError.invalid("AUTO_INCREMENT primary key count must <= 1.")
      }
      schema.automaticKey = index
    }
    if let fault = WideSchema.fault(ofKeyNames: schema.keyNames) {
      throw TablestoreError.invalid("In Weir, the names of the key columns \(fault), in any case.")
    }
    return schema
  }

  /// The first value of each `PartitionRange` but the first.
  private static func splitPoints(in ranges: [TablestoreMessage], _ type: ElementType) throws -> [[UInt8]] {
    var points: [[UInt8]] = []
    for range in ranges.dropFirst() {
      let cell = try PlainRow.cell(withValue: try range.requiredBytes(1))
      var point: [UInt8] = []
      if cell.value.keyType == type { point.add(ordered: cell.value) }
      guard (points.last ?? []).lexicographicallyPrecedes(point), points.count < WideSchema.splitPointsMax else {
        throw TablestoreError.invalid(
          "The split points must be at most \(WideSchema.splitPointsMax) ascending values of the first key column.")
      }
      points.append(point)
    }
    return points
  }

  /// Applies a `TableOptions` and a `ReservedThroughput`.
  private func change(_ options: inout WideOptions, _ given: TablestoreMessage?, throughput: TablestoreMessage?) throws
  {
    func value(_ number: Int64?, in range: ClosedRange<Int64>, _ fault: String) throws -> Int64? {
      guard let number else { return nil }
      guard range.contains(number) else { throw TablestoreError.invalid(fault) }
      return number
    }
    let limit = Int64(Int32.max)
    let seconds = given?.integer(1)
    options.timeToLiveSeconds =
      try value(seconds, in: (seconds == -1 ? -1 : 1)...limit, "TimeToLive cannot be 0 or less than -1.")
      ?? options.timeToLiveSeconds
    options.versionsMax =
      try value(given?.integer(2), in: 1...limit, "The maximum versions cannot be less than or equal to 0.")
      .map { Int($0) } ?? options.versionsMax
    options.deviationSeconds =
      try value(
        given?.integer(5), in: 0...WideOptions.deviationSecondsMax,
        "The maximum deviation must be in range [0, INT64_MAX/1000000].") ?? options.deviationSeconds
    options.allowsUpdates = given?.flag(6) ?? options.allowsUpdates
    guard given?.flag(7) != true else { throw TablestoreError.notBuilt("the option update_full_row") }
    let units = try throughput?.requiredMessage(1)
    let read = try value(units?.integer(1), in: 0...limit, "Capacity Unit must be nonnegative.") ?? options.readUnits
    let write = try value(units?.integer(2), in: 0...limit, "Capacity Unit must be nonnegative.") ?? options.writeUnits
    if read > options.readUnits || write > options.writeUnits { options.increaseTime = now / 1_000_000 }
    if read < options.readUnits || write < options.writeUnits { options.decreaseTime = now / 1_000_000 }
    options.readUnits = read
    options.writeUnits = write
  }

  /// The hours of a `StreamSpecification`; 0 switches the stream off.
  private static func hours(in stream: TablestoreMessage?) throws -> Int? {
    guard let stream else { return nil }
    guard try stream.requiredInteger(1) != 0 else { return 0 }
    guard !stream.has(3) else { throw TablestoreError.notBuilt("the original columns of a stream") }
    guard let hours = stream.integer(2), (1...Int64(ChangelogSettings.hoursMax)).contains(hours) else {
      throw TablestoreError.invalid("The expiration time of a stream must be 1 to \(ChangelogSettings.hoursMax) hours.")
    }
    return Int(hours)
  }

  // MARK: Responses

  /// Adds `ReservedThroughputDetails`, `TableOptions` as the next field, and `StreamDetails`.
  private mutating func addSettings(_ manifest: WideManifest, throughputField: UInt8, streamField: UInt8) {
    let options = manifest.options
    response.add(throughputField) { details in
      details.addCapacityUnit(read: options.readUnits, write: options.writeUnits)
      details.add(2, integer: options.increaseTime)
      if options.decreaseTime > 0 { details.add(3, integer: options.decreaseTime) }
    }
    response.add(throughputField + 1) { fields in
      fields.add(1, integer: options.timeToLiveSeconds)
      fields.add(2, integer: Int64(options.versionsMax))
      fields.add(5, integer: options.deviationSeconds)
      fields.add(6, flag: options.allowsUpdates)
    }
    response.add(streamField) { stream in
      stream.add(1, flag: manifest.changelog.hours > 0)
      guard manifest.changelog.hours > 0 else { return }
      stream.add(2, text: manifest.changelog.streamID(of: manifest.schema))
      stream.add(3, integer: Int64(manifest.changelog.hours))
      stream.add(4, integer: manifest.changelog.startTime)
    }
  }
}

extension WideSchema {
  /// Decodes the name and the key in a `TableMeta`.
  init(tableMeta meta: TablestoreMessage, instance: String) throws {
    let keys = try meta.repeatedMessages(2)
    let types = try keys.map { key in
      let code = try key.requiredInteger(2)
      guard (1...3).contains(code) else {
        throw TablestoreError.invalid("Invalid column type, only STRING,INTEGER,BINARY is allowed.")
      }
      return TablestoreTable.keyTypeCodes[Int(code) - 1]
    }
    self.init(
      instance: instance, name: try meta.requiredText(1), keyNames: try keys.map { try $0.requiredText(1) },
      keyTypes: types)
  }
}

extension ProtobufWriter {
  /// Adds the fields of a `TableMeta`.
  mutating func addTableMeta(_ schema: WideSchema, _ definedColumns: [WideOptions.DefinedColumn] = []) {
    add(1, text: schema.name)
    for (index, type) in schema.keyTypes.enumerated() {
      add(2) { key in
        key.add(1, text: schema.keyNames[index])
        key.add(2, integer: Int64(TablestoreTable.keyTypeCodes.prefix { $0 != type }.count + 1))
        if index == schema.automaticKey { key.add(3, integer: 1) }
      }
    }
    for column in definedColumns {
      add(3) { fields in
        fields.add(1, text: column.name)
        fields.add(2, integer: column.type)
      }
    }
  }
}
