import CKernels
import WeirHost
import WeirRuntime
import WeirTables

// What scripts ask of a server, or tell it. This process is all of it: one node that is its own controller, and keeps
// no caches.
extension StandardCatalog {
  static let server: [Builtin] = serverCommands + serverPlaces + serverMeasures

  private static let serverCommands: [Builtin] = [
    withoutEffect("clearAllCache()", "no results of queries are kept."),
    withoutEffect("clearCachedDatabase(dbUrl, [tableName])", "tables of databases are read from their files."),
    withoutEffect("clearAllTSDBSymbolBaseCache()", "the dictionaries of symbols go with the columns that use them."),
    withoutEffect("invalidateLevelIndexCache()", "the index of a table is read with it."),
    Builtin(
      "setMaxMemSize(memSizeGB|size, [emergencyMemSizeGB])",
      summary: "Lets statements fail that need more memory than so many GB for the process.",
      example: Example("setMaxMemSize(1000)\n1", gives: "1")
    ) { call in
      try call.session.requireLocal("call setMaxMemSize")
      try naming(call.name) { try MemoryLimit.set(gigabytes: try call.double(0)) }
      return .missing
    },
    withoutEffect("setTSDBCacheEngineSize(memSize)", limits, "8"),
    withoutEffect("setOLAPCacheEngineSize(memSize)", limits, "8"),
    withoutEffect("setMaxConnections(value)", limits, "8"),
    withoutEffect("flushPKEYCache()", "a write is on disk when its statement ends.").givingWay,
    withoutEffect("triggerPKEYCompaction(chunkId, [async=true])", "a write removes the rows that it replaces.")
      .givingWay,
    withoutEffect("updatePKEYDeleteBitmap(chunkId)", "a write removes the rows that it replaces.").givingWay,
    withoutEffect("triggerTSDBCompaction(chunkId, [level=0])", "a write takes in the short pieces before it."),
    Builtin(
      "writeLog(lines...)",
      summary: "Writes lines into the file that the configuration calls `logFile`; without one they are dropped.",
      example: Example("writeLog(\"step 1 is done\")\n1", gives: "1")
    ) { call in try log(call, from: 0, .info) },
    Builtin(
      "writeLogLevel(level, lines...)",
      summary: "The same for lines of a level: `DEBUG`, `INFO`, `WARNING` or `ERROR`.",
      example: Example("writeLogLevel(WARNING, \"few rows: \", 3)\n1", gives: "1")
    ) { call in try log(call, from: 1, try logLevel(call)) },
    Builtin(
      "setLogLevel(level|logLevel)",
      summary: "Drops lines of lower levels from now on: `DEBUG`, `INFO`, `WARNING` or `ERROR`.",
      example: Example("setLogLevel(ERROR)\n1", gives: "1")
    ) { call in
      call.session.site.log.drop(below: try logLevel(call))
      return .missing
    },
  ]

  private static let limits = "the limits are those of the operating system."

  private static func withoutEffect(_ signature: String, _ reason: String, _ arguments: String? = nil) -> Builtin {
    let name = signature.prefix { $0 != "(" }
    let arguments = arguments ?? (signature.hasSuffix("()") ? "" : "\"dfs://shop\"")
    return Builtin(
      signature, summary: "Does nothing: " + reason, example: Example("\(name)(\(arguments))\n1", gives: "1")
    ) { _ in .missing }
  }

  private static func log(_ call: borrowing Call, from first: Int, _ level: ProcessLog.Level) throws -> Cell {
    guard call.count > first else { throw KernelError.arguments("\(call.name) needs a line to write") }
    let lines = (first..<call.count).map { call[$0].stringValue ?? ConsoleDisplay.text(call[$0]) }
    let session = call.session
    try naming(call.name) { try session.site.log.write(lines, level, on: session.site.host) }
    return .missing
  }

  private static func logLevel(_ call: borrowing Call) throws -> ProcessLog.Level {
    guard let level = ProcessLog.Level(rawValue: try call.int(0)) else {
      throw call.invalid(0, "must be DEBUG, INFO, WARNING or ERROR")
    }
    return level
  }

  // MARK: Places and names

  private static let serverPlaces: [Builtin] = [
    Builtin(
      "getHomeDir()", summary: "The directory that databases are kept in.",
      example: Example("typestr(getHomeDir())", gives: "STRING")
    ) { call in
      .string(FilePath.join(try workingDirectory(call), call.session.site.settings.directory))
    },
    Builtin(
      "getWorkDir()", summary: "The directory that the process works in.",
      example: Example("getWorkDir() like \"/%\"", gives: "true")
    ) { call in
      .string(try workingDirectory(call))
    },
    Builtin(
      "getControllerAlias()", summary: "The alias of the controller of `weir serve --cluster`, else of this process.",
      example: Example("rpc(getControllerAlias(), sum, 1 2 3)", gives: "6")
    ) { call in .string(call.session.servedSites.first?.alias ?? call.session.site.alias) },
    Builtin("getNodeHost()", summary: "The host of `localSite`.", example: Example("getNodeHost()", gives: "localhost"))
    { call in .string(call.session.servedSite?.host ?? call.session.site.address.host) },
    Builtin("getNodePort()", summary: "The port of `localSite`.", example: Example("getNodePort()", gives: "8848")) {
      call in .int(call.session.servedSite?.port ?? call.session.site.address.port)
    },
    Builtin(
      "getNodeType()",
      summary: "The kind of this node: 3 for a single one; in a served cluster 0, or 2 for the controller.",
      example: Example("getNodeType()", gives: "3")
    ) { call in .int(call.session.servedSite?.mode ?? 3) },
    Builtin(
      "isLoggedIn(userId)", summary: "Whether `userId` is the user of this session.",
      example: Example("login(\"ann\", \"secret\")\nisLoggedIn(\"ann\")", gives: "true")
    ) { call in .bool(try call.string(0) == call.session.user) },
    Builtin(
      "getConfig([key])", aliases: ["getConfigure"],
      summary:
        "The value that the configuration gives to a name, or all names and values as a dictionary. `home`, `persistenceDir` and `persistenceOffsetDir` are the directories in use.",
      example: Example("isNull(getConfig(\"dataSync\"))", gives: "true")
    ) { call in
      let values = call.session.site.settings.effectiveValues
      if call.has(0), !call[0].isVoid { return values[try call.string(0)].map { .string($0) } ?? .null(.string) }
      return try configuration(call)
    },
    Builtin(
      "getDataNodeConfig(nodeAlias)", summary: "The configuration of a node as a dictionary, as `getConfig` gives it.",
      example: Example("\"home\" in getDataNodeConfig(getNodeAlias()).keys()", gives: "true")
    ) { call in
      let alias = call.session.site.alias
      guard try call.string(0) == alias else { throw call.invalid(0, "must be the alias of this node, \(alias)") }
      return try configuration(call)
    }.givingWay,
    Builtin("getOS()", summary: "The operating system.", example: Example("getOS()", gives: "linux")) { _ in
      .string("linux")
    },
    Builtin(
      "getOSBit()", summary: "How many bits an address of the operating system has.",
      example: Example("getOSBit()", gives: "64")
    ) { _ in .int(Int.bitWidth) },
    Builtin(
      "getEnv(name, [default=\"\"])", summary: "The value of a variable of the environment.",
      example: Example("getEnv(\"NO_SUCH_NAME\", \"none\")", gives: "none")
    ) { call in
      if !call.session.isRemote, let value = getenv(try call.string(0)) { return .string(String(cString: value)) }
      return .string(try call.string(1, default: ""))
    },
  ]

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
    Builtin(
      "mem([freeUnusedBlocks=false])", aliases: ["getMemoryStat"],
      summary:
        "The bytes that the process holds, and those that no value uses; `freeUnusedBlocks` gives the latter back.",
      example: Example("mem().keys()", gives: "[\"freeBytes\",\"allocatedBytes\"]")
    ) { call in
      if call.has(0), try call.double(0) > 0 { BufferPool.giveBackIdle() }
      let memory = BufferPool.memory
      return try dictionary(["freeBytes", "allocatedBytes"], [memory.idle, memory.used + memory.idle])
    },
    Builtin(
      "getJobStat()", summary: "How many jobs run and wait.",
      example: Example("getJobStat()[\"queuedRemoteTasks\"]", gives: "0")
    ) { call in
      let jobs = try ServerReport(call.session).jobs
      return try dictionary(
        ["queuedLocalTasks", "runningJobs", "queuedRemoteTasks", "queuedJobs", "runningLocalTasks"],
        [0, jobs.running, 0, jobs.waiting, 0])
    },
    Builtin(
      "getPerf()", summary: "Measures of this process: its memory, jobs and threads. What is not measured is null.",
      example: Example("getPerf()[\"connectionNum\"]", gives: "0")
    ) { call in
      let report = try ServerReport(call.session)
      let values = AnyVector(capacity: ServerReport.processMeasures.count)
      for name in ServerReport.processMeasures { values.push(report.measure(name)) }
      return .dictionary(
        try DictionaryObject(keys: try StringVector(ServerReport.processMeasures), values: values, isOrdered: true))
    },
    Builtin(
      "getClusterPerf([includeMaster=false])",
      summary: "The same as a table with a row for each node: this process, or the nodes of a served cluster.",
      example: Example(
        "select name, mode, state from getClusterPerf()",
        gives: "name      mode state\n--------- ---- -----\nlocal8848 3    1    ")
    ) { call in
      let includesController = try call.bool(0, default: false)
      let report = try ServerReport(call.session)
      let sites = call.session.servedSites.filter { includesController || !$0.isController }
      guard sites.isEmpty else { return .table(try report.table(of: sites)) }
      return .table(
        try Table(
          names: ServerReport.nodeColumns,
          columns: try ServerReport.nodeColumns.map { try Vector.repeating(report.measure($0), count: 1) }))
    },
    Builtin(
      "getClusterLiveDataNodes([includeMaster=false])",
      summary: "The addresses `host:port` of the running nodes, among which the Java client spreads a pool.",
      example: Example("getClusterLiveDataNodes()", gives: "[\"localhost:8848\"]")
    ) { call in
      let includesController = try call.bool(0, default: false)
      return .vector(try StringVector(try ServerReport(call.session).liveAddresses(includesController)))
    }.givingWay,
    Builtin(
      "getSessionMemoryStat()",
      summary: "How many bytes shared objects and the variables of this session take, as a table.",
      example: Example("exec userId from getSessionMemoryStat()", gives: "[\"__SharedTable__\",\"admin\"]")
    ) { call in .table(try ServerReport(call.session).sessions()) },
  ]

  private static func dictionary(_ names: [String], _ numbers: [Int]) throws -> Cell {
    let values = try FixedVector(.long, count: numbers.count)
    for (index, number) in numbers.enumerated() { values.pointer(Int64.self)[index] = Int64(number) }
    return .dictionary(try DictionaryObject(keys: try StringVector(names), values: values, isOrdered: true))
  }
}
