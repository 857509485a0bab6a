import WeirRuntime
import WeirStreams
import WeirTables

// The results of `getCEPEngineStat`.
extension EventEngine {
  func status() throws -> DictionaryObject {
    try inspect {
      let status = try DictionaryObject.record()
      try status.put("name", .string(name))
      try status.put("user", .string(user))
      try status.put("status", .string(lastFailure == nil ? "OK" : "FATAL"))
      try status.put("lastErrorMessage", .string(lastFailure?.text ?? ""))
      try status.put("lastErrorTimestamp", .integer(lastFailure?.milliseconds ?? .null, .timestamp))
      try status.put("useSystemTime", .bool(options.usesSystemTime))
      try status.put("numOfSubEngine", .int(subEngines.count))
      try status.put("queueDepth", .int(options.queueDepth))
      try status.put("eventsReceived", .long(receivedCount))
      try status.put("eventsEmitted", .long(emittedCount))
      try status.put("eventsOnOutputQueue", .long(0))
      return status
    }
  }

  func detailedStatus() throws -> DictionaryObject {
    try inspect {
      let parts = try DictionaryObject.record()
      try parts.put("EngineStat", .dictionary(try status()))
      try parts.put("eventSchema", .table(try options.schema.table()))
      try parts.put("subEngineStat", .table(try subEngineTable()))
      let views = subEngines.flatMap(\.innerEngines).compactMap { $0 as? DataView }
      try parts.put("dataViewEngines", .table(try DataView.statusTable(views)))
      return parts
    }
  }

  private func subEngineTable() throws -> Table {
    var columns = StatusColumns(subEngines)
    try columns.text("subEngineName") { $0.name }
    try columns.number("eventsOnInputQueue") { $0.queuedCount }
    try columns.number("monitorNumber") { $0.monitors.count }
    try columns.number("listeners") { $0.monitors.values.reduce(0) { $0 + $1.listeners.count } }
    try columns.number("timers") { $0.monitors.values.reduce(0) { $0 + $1.listeners.values.count { $0.timer != nil } } }
    try columns.number("eventsRouted") { $0.counts.routed }
    try columns.number("eventsSent") { $0.counts.sent }
    try columns.number("eventsReceived") { $0.counts.received }
    try columns.number("eventsConsumed") { $0.counts.consumed }
    try columns.add("lastEventTime", .timestamp) { .integer($0.lastEventMilliseconds, .timestamp) }
    try columns.text("lastErrorMessage") { $0.lastFailure?.text ?? "" }
    try columns.add("lastErrorTimestamp", .timestamp) { .integer($0.lastFailure?.milliseconds ?? .null, .timestamp) }
    return try columns.table()
  }
}
