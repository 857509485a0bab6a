import CKernels
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirTables

// What scripts ask of a server, or tell it. This process is all of it: one node that is its own controller, and keeps
// no caches.
extension AdminCatalog {
  static let server: [Builtin] = serverCommands + serverPlaces + serverMeasures

  private static let serverCommands: [Builtin] = [
    withoutEffect("clearAllCache()"),
    withoutEffect("clearCachedDatabase(dbUrl, [tableName])"),
    withoutEffect("clearAllTSDBSymbolBaseCache()"),
    withoutEffect("invalidateLevelIndexCache()"),
    Builtin("setMaxMemSize(memSizeGB|size, [emergencyMemSizeGB])") { call in
      try call.session.requireLocal("call setMaxMemSize")
      try naming(call.name) { try MemoryLimit.set(gigabytes: try call.double(0)) }
      return .missing
    }.callable(by: .operators),
    withoutEffect("setTSDBCacheEngineSize(memSize)").callable(by: .unrestricted),
    withoutEffect("setOLAPCacheEngineSize(memSize)").callable(by: .unrestricted),
    withoutEffect("setMaxConnections(value)").callable(by: .unrestricted),
    withoutEffect("flushPKEYCache()"),
    Builtin("triggerPKEYCompaction(chunkId, [async=true])") { try CompactionCall.run($0) },
    withoutEffect("updatePKEYDeleteBitmap(chunkId)"),
    Builtin("triggerTSDBCompaction(chunkId, [level=0])") { try CompactionCall.run($0) },
  ]

  private static func withoutEffect(_ signature: String) -> Builtin {
    Builtin(signature) { _ in .missing }
  }

  // MARK: Places and names

  private static let serverPlaces: [Builtin] = [
    Builtin("getHomeDir()") { call in
      .string(FilePath.join(try workingDirectory(call), call.session.site.settings.directory))
    },
    Builtin("getWorkDir()") { call in
      .string(try workingDirectory(call))
    },
    controllerAlias("getControllerAlias()"),
    controllerAlias("getActiveMaster()"),
    Builtin("getNodeHost()")
    { call in .string(call.session.servedSite?.host ?? call.session.site.address.host) },
    Builtin("getNodePort()") {
      call in .int(call.session.servedSite?.port ?? call.session.site.address.port)
    },
    Builtin("getNodeType()") { call in .int(call.session.servedSite?.mode ?? 3) },
    Builtin("isLoggedIn(userId)") { call in .bool(try call.string(0) == call.session.user) },
    Builtin("getConfig([key])", aliases: ["getConfigure"]) { call in
      let values = call.session.site.settings.effectiveValues
      if call.has(0), !call[0].isVoid { return values[try call.string(0)].map { .string($0) } ?? .null(.string) }
      return try configuration(call)
    },
    Builtin("getDataNodeConfig(nodeAlias)") { call in
      let alias = call.session.site.alias
      guard try call.string(0) == alias else { throw call.invalid(0, "must be the alias of this node, \(alias)") }
      return try configuration(call)
    },
    Builtin("getOS()") { _ in
      .string("linux")
    },
    Builtin("getOSBit()") { _ in .int(Int.bitWidth) },
    Builtin("getEnv(name, [default=\"\"])") { call in
      if !call.session.isRemote, let value = SystemProcess.environment(try call.string(0)) { return .string(value) }
      return .string(try call.string(1, default: ""))
    },
  ]

  private static func controllerAlias(_ signature: String) -> Builtin {
    Builtin(signature) { call in .string(call.session.servedSites.first?.alias ?? call.session.site.alias) }
  }

  private static func configuration(_ call: borrowing Call) throws -> Cell {
    let values = call.session.site.settings.effectiveValues
    let names = values.keys.sorted()
    return .dictionary(
      try DictionaryObject(
        keys: try StringVector(names), values: try StringVector(names.map { values[$0] ?? "" }), isOrdered: true))
  }

  private static func workingDirectory(_ call: borrowing Call) throws -> String {
    let disk = call.session.site.host.disk
    return try naming(call.name) { try disk.canonical(".") }
  }

  // MARK: Measures

  private static let serverMeasures: [Builtin] = [
    Builtin("mem([freeUnusedBlocks=false])", aliases: ["getMemoryStat"]) { call in
      if call.has(0), try call.double(0) > 0 { BufferPool.giveBackIdle() }
      let memory = BufferPool.memory
      return try dictionary(["freeBytes", "allocatedBytes"], [memory.idle, memory.used + memory.idle])
    },
    Builtin("getJobStat()") { call in
      let jobs = try ServerReport(call.session).jobs
      return try dictionary(
        ["queuedLocalTasks", "runningJobs", "queuedRemoteTasks", "queuedJobs", "runningLocalTasks"],
        [0, jobs.running, 0, jobs.waiting, 0])
    },
    Builtin("getPerf()") { call in
      let report = try ServerReport(call.session)
      let values = AnyVector(capacity: ServerReport.processMeasures.count)
      for name in ServerReport.processMeasures { values.push(report.measure(name)) }
      return .dictionary(
        try DictionaryObject(keys: try StringVector(ServerReport.processMeasures), values: values, isOrdered: true))
    },
    Builtin("getClusterPerf([includeMaster=false])") { call in
      let includesController = try call.bool(0, default: false)
      let report = try ServerReport(call.session)
      let sites = call.session.servedSites.filter { includesController || !$0.isController }
      guard sites.isEmpty else { return .table(try report.table(of: sites)) }
      return .table(
        try Table(
          names: ServerReport.nodeColumns,
          columns: try ServerReport.nodeColumns.map { try Vector.repeating(report.measure($0), count: 1) }))
    },
    Builtin("getClusterLiveDataNodes([includeMaster=false])") { call in
      let includesController = try call.bool(0, default: false)
      return .vector(try StringVector(try ServerReport(call.session).liveAddresses(includesController)))
    },
    Builtin("getSessionMemoryStat()") { call in .table(try ServerReport(call.session).sessions()) },
  ]

  static func dictionary(_ names: [String], _ numbers: [Int]) throws -> Cell {
    let values = try FixedVector(.long, count: numbers.count)
    for (index, number) in numbers.enumerated() { values.pointer(Int64.self)[index] = Int64(number) }
    return .dictionary(try DictionaryObject(keys: try StringVector(names), values: values, isOrdered: true))
  }
}
