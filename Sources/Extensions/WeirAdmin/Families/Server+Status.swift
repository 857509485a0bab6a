import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

// The questions of monitoring scripts. A value that Weir does not measure is null.
extension AdminCatalog {
  static let serverStatus: [Builtin] = processStatus + queryStatus + storageStatus + absentWork

  private static let processStatus: [Builtin] = [
    Builtin("getLoadedPlugins()") { call in
      let report = ReportTable(LoadedPlugIns.of(call.session.site).entries)
      try report.add("plugin", .string) { .string($0.name) }
      try report.add("version", .string) { _ in .string(WeirVersion.text) }
      try report.add("user", .string) { .string($0.user) }
      try report.add("time", .timestamp) { .integer($0.localNanoseconds / 1_000_000, .timestamp) }
      return .table(try report.table())
    },
    Builtin("getSystemCpuUsage()") { call in
      guard !call.session.host.isSimulated else { return .null(.double) }
      let clock: any Clock = call.session.host.clock
      let start: Int64 = clock.monotonicNanoseconds()
      let before: Int64 = SystemProcess.processorNanoseconds
      clock.sleep(nanoseconds: 50_000_000)
      let used: Int64 = SystemProcess.processorNanoseconds - before
      return .double(100 * Double(used) / Double(max(clock.monotonicNanoseconds() - start, 1)))
    },
    Builtin("getSystemLoadAvg()") { call in
      .double((call.session.host.isSimulated ? nil : SystemProcess.loadAverage) ?? .null)
    },
    Builtin("getExecDir()") { call in
      .string(FilePath.parent(of: try naming(call.name) { try DetachedProcess.program() }))
    },
    // A process runs scripts only when it can open its databases.
    Builtin("isDataNodeInitialized()", aliases: ["isChunkNodeInit"]) { _ in .bool(true) },
    Builtin("isControllerInitialized()") { _ in .bool(true) },
    Builtin("getLicenseExpiration()") { _ in .null(.date) },
  ]

  private static let queryStatus: [Builtin] = [
    Builtin("getCompletedQueries([top=10])") { call in
      let count: Int = try call.int(0, default: 10)
      guard count > 0 else { throw call.invalid(0, "must be positive") }
      let jobs: [ConsoleJob] = ConsoleJobs.of(call.session.site).completedQueries(for: call.session)
      return .table(try ServerReport(call.session).queries(Array(jobs.prefix(count))))
    },
    Builtin("getQueryStatus()") { call in
      let now: Int64 = call.session.host.clock.monotonicNanoseconds()
      let toLocal: Int64 = call.session.host.clock.localNanoseconds() - now
      let report = ReportTable(ConsoleJobs.of(call.session.site).list(for: call.session).filter(\.isQuery))
      try report.add("id", .long) { .long(Int($0.id.low)) }
      try report.add("sessionId", .long) { .long($0.client.id) }
      try report.add("userId", .string) { .string($0.user) }
      try report.add("query", .string) { .string($0.text) }
      try report.add("startTime", .timestamp) { .integer(($0.startNanoseconds + toLocal) / 1_000_000, .timestamp) }
      try report.add("elapsedTimeInMs", .long) { .integer((now - $0.startNanoseconds) / 1_000_000, .long) }
      for name in ["memoryUsage", "totalTaskCount", "completedTaskCount"] { try report.addNulls(name, .long) }
      try report.addNulls("percentComplete", .double)
      return .table(try report.table())
    },
  ]

  private static let storageStatus: [Builtin] = [
    Builtin("getClusterVolumeUsage()") { call in
      let space = try ServerReport(call.session).space
      let report = ReportTable([call.session.site])
      try report.add("node", .string) { .string($0.alias) }
      try report.add("volumePath", .string) { .string($0.settings.directory) }
      try report.addNulls("volumeId", .long)
      for (name, bytes) in [("usage", space?.used), ("capacity", space?.capacity)] {
        try report.add(name, .long) { _ in .integer(bytes.map { Int64($0) } ?? .null, .long) }
      }
      return .table(try report.table())
    }.callable(by: .administrators),
    Builtin("getAllDBGranularity()") { call in
      let all: [Database] = try call.session.databases.all()
      return .dictionary(
        try DictionaryObject(
          keys: try StringVector(all.map(\.chunkPath)), values: try StringVector(all.map(\.granularity)),
          isOrdered: true))
    },
    Builtin("getDatabaseClusterReplicationStatus()") { call in
      let report = ReportTable(try call.session.databases.all())
      try report.add("dbName", .string) { .string($0.directory) }
      try report.add("enabled", .bool) { _ in .bool(false) }
      try report.addNulls("executionSet", .int)
      return .table(try report.table())
    }.callable(by: .administrators),
  ]

  /// The reports on caches and kinds of work that Weir does not have.
  private static let absentWork: [Builtin] = [
    Builtin("getLevelFileIndexCacheStatus()") { _ in try dictionary(["capacity", "usage"], [0, 0]) },
    StandardCatalog.emptyReport(
      "getOLAPCacheEngineStat()", aliases: ["getCacheEngineStat"],
      [
        ("chunkId", .uuid), ("physicalName", .string), ("timeSinceLastWrite", .long),
        ("cachedRowsOfCompletedTxn", .long), ("cachedRowsOfUncompletedTxn", .long), ("cachedMemOfCompletedTxn", .long),
        ("cachedMemOfUncompletedTxn", .long), ("cachedTids", .string),
      ]),
    StandardCatalog.emptyReport(
      "getUnresolvedTxn()",
      [
        ("tid", .long), ("cid", .long), ("chunkId", .uuid), ("initiatingNode", .string),
        ("firstResolutionAt", .timestamp), ("lastResolutionAt", .timestamp),
      ]),
    StandardCatalog.emptyReport(
      "getRecoveryTaskStatus()",
      [
        ("TaskId", .string), ("TaskType", .string), ("ChunkId", .string), ("ChunkPath", .string), ("Source", .string),
        ("Dest", .string), ("Status", .string), ("AttemptCount", .int), ("DeleteSource", .bool),
        ("StartTime", .timestamp), ("LastDequeueTime", .timestamp), ("LastStartTime", .timestamp),
        ("FinishTime", .timestamp), ("IsIncrementalRecovery", .bool), ("IsAsyncRecovery", .bool),
        ("ChangeFromIncrementalToFull", .bool), ("ChangeToSyncTime", .timestamp), ("FailureReason", .string),
      ]),
  ]
}
