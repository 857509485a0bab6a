import WeirBuiltins
import WeirQueries
import WeirRuntime
import WeirTables

// Settings of a server that scripts change and read. Most have no effect here: the limits are those of the operating
// system, and one process does all the work.
extension AdminCatalog {
  static let serverSettings: [Builtin] = [
    Builtin("getDynamicConfig()") { _ in .vector(try StringVector(settings)) },
    Builtin("setDynamicConfig(configName, configValue)") { call in
      let name = try call.string(0)
      guard settings.contains(name) else {
        throw call.invalid(0, "must be one of \(settings.joined(separator: ", "))")
      }
      if name == "maxMemSize" { try call.session.requireLocal("set maxMemSize") }
      if name == "maxMemSize" { try naming(call.name) { try MemoryLimit.set(gigabytes: try call.double(1)) } }
      let isOn = Configuration.flag(call[1].text)
      if name == "enableNullSafeJoin", isOn != call.session.site.settings.configuration.nullsJoin {
        call.session.site.notifyOnce(["setDynamicConfig does not change joins; set `\(name)` in the configuration"])
      }
      if call[1].stringValue == nil { call.session.site.serverValues[name] = try call.double(1) }
      return .missing
    }.callable(by: .operators),
    Builtin("getEnableNullSafeJoin()") { call in .bool(call.session.site.serverValues["enableNullSafeJoin"] == 1) },
    memory("QueryResult", "memLimitOfQueryResult"),
    memory("TaskGroupResult", "memLimitOfTaskGroupResult"),
    memory("AllTempResults", "memLimitOfAllTempResults"),
    setter("setMemLimitOfQueryResult(memLimit)", "memLimitOfQueryResult"),
    setter("setMemLimitOfTaskGroupResult(memLimit)", "memLimitOfTaskGroupResult"),
    setter("setMemLimitOfAllTempResults(memLimit)", "memLimitOfAllTempResults"),
    setter("setMemLimitOfTempResult(X)", "memLimitOfTempResult"),
    setter("setReservedMemSize(size)", "reservedMemSize"),
    setter("setMaxBlockSizeForReservedMemory(size)", "maxBlockSizeForReservedMemory"),
    setter("resetRecoveryWorkerNum(newWorkerNum)", "recoveryWorkers"),
    Builtin("getRecoveryWorkerNum()") { call in .int(Int(call.session.site.serverValues["recoveryWorkers"] ?? 1)) },
    Builtin("setSessionExpiredTime(expire)") { call in
      guard let duration = call[0].durationValue, let unit = duration.unit.nanoseconds, duration.count > 0 else {
        throw call.expected(0, "a duration such as 1H")
      }
      call.session.site.serverValues[sessionSeconds] = Double(unit) / 1e9 * Double(duration.count)
      return .missing
    }.callable(by: .operators),
    Builtin("getSessionExpiredTime()") { call in
      guard let seconds = call.session.site.serverValues[sessionSeconds] else { return .void }
      let units: [(Double, DurationUnit)] = [(86_400, .day), (3_600, .hour), (60, .minute), (1, .second)]
      let (length, unit) =
        units.first { seconds >= $0.0 && seconds.truncatingRemainder(dividingBy: $0.0) == 0 }
        ?? (0.001, .millisecond)
      return .duration(Duration(Int32(clamping: Int(seconds / length)), unit))
    },
  ]

  private static let sessionSeconds = "sessionExpiredTime"

  private static let settings = [
    "enableMultiThreadMerge", "enableNullSafeJoin", "logLevel", "maxBlockSizeForReservedMemory", "maxConnections",
    "memLimitOfQueryResult", "memLimitOfTaskGroupResult", "maxMemSize", "maxPartitionNumPerQuery",
    "memLimitOfTempResult", "OLAPCacheEngineSize", "recoveryWorkers", "reservedMemSize",
    "dfsChunkNodeHeartBeatTimeout", "TSDBCacheEngineSize", "TSDBVectorIndexCacheSize", "memLimitOfAllTempResults",
  ]

  private static func memory(_ what: String, _ setting: String) -> Builtin {
    Builtin("getMemLimitOf\(what)()") { call in
      .double((call.session.site.serverValues[setting] ?? .infinity) * 1_073_741_824)
    }
  }

  private static func setter(_ signature: String, _ setting: String) -> Builtin {
    Builtin(signature) { call in
      let value = try call.double(0)
      guard value > 0 else { throw call.invalid(0, "must be positive") }
      call.session.site.serverValues[setting] = value
      return .missing
    }.callable(by: .operators)
  }
}
