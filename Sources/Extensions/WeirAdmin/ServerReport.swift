import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirTables

/// Facts about this process for functions that list the nodes and sessions of a server.
struct ServerReport {
  let session: SessionContext
  let jobs: (running: Int, waiting: Int)

  init(_ session: SessionContext) throws {
    self.session = session
    jobs = try session.site.jobs.withLastJobs(.max) { jobs in
      (
        jobs.count { if case .running = $0.state { true } else { false } },
        jobs.count { if case .waiting = $0.state { true } else { false } }
      )
    }
  }

  /// The keys of `getPerf`.
  static let processMeasures = words(
    """
    runningJobs jobLoad avgLoad queuedJobs lastMinuteNetworkSend lastMinuteNetworkRecv lastMinuteReadVolume
    lastMinuteWriteVolume lastMsgLatency cumMsgLatency maxLast10QueryTime maxLast100QueryTime medLast10QueryTime
    medLast100QueryTime maxRunningQueryTime diskFreeSpaceRatio diskReadRate diskWriteRate diskFreeSpace diskCapacity
    cpuUsage memoryAlloc memoryUsed networkSendRate networkRecvRate connectionNum
    """)

  /// The columns of `getClusterPerf`.
  static let nodeColumns = words(
    """
    host port site mode state agentSite maxConnections maxMemSize workerNum executorNum connectionNum name memoryUsed
    memoryAlloc cpuUsage avgLoad medLast10QueryTime maxLast10QueryTime medLast100QueryTime maxLast100QueryTime
    maxRunningQueryTime runningJobs queuedJobs runningTasks queuedTasks jobLoad diskCapacity diskFreeSpace
    diskFreeSpaceRatio diskWriteRate diskReadRate lastMinuteWriteVolume lastMinuteReadVolume networkSendRate
    networkRecvRate lastMinuteNetworkSend lastMinuteNetworkRecv publicName lastMsgLatency cumMsgLatency isLeader
    """)

  private static func words(_ text: String) -> [String] { text.split(whereSeparator: \.isWhitespace).map(String.init) }

  /// One measure by its documented name; null if it is not measured.
  func measure(_ name: String) -> Cell {
    let site = session.site
    // Clients reconnect to this address.
    let address = session.peer.map { (host: $0.localAddress, port: $0.localPort) } ?? site.address
    switch name {
    case "host", "publicName": return .string(address.host)
    case "port": return .int(address.port)
    case "site": return .string("\(address.host):\(address.port):\(site.alias)")
    case "name": return .string(site.alias)
    case "agentSite": return .string("")
    case "mode": return .int(3)
    case "state": return .int(1)
    case "workerNum", "executorNum": return .int(session.host.threads.parallelism)
    case "connectionNum": return .int(session.peer?.connections().open ?? 0)
    case "maxConnections": return .int(min(session.peer?.connections().limit ?? 0, Int(Int32.max)))
    case "runningTasks", "queuedTasks": return .int(0)
    case "runningJobs": return .int(jobs.running)
    case "queuedJobs": return .int(jobs.waiting)
    case "memoryUsed": return .long(BufferPool.memory.used)
    case "memoryAlloc": return .long(BufferPool.memory.used + BufferPool.memory.idle)
    case "maxMemSize":
      let available = Double(SystemMemory.usedBytes) + Double(SystemMemory.freeBytes)
      return .double((MemoryLimit.bytes < .max ? Double(MemoryLimit.bytes) : available) / 1_073_741_824)
    case "avgLoad": return .double(Double(jobs.running) / Double(session.host.threads.parallelism))
    case "isLeader": return .bool(true)
    case "diskCapacity": return .integer(space.map { Int64($0.capacity) } ?? .null, .long)
    case "diskFreeSpace": return .integer(space.map { Int64($0.free) } ?? .null, .long)
    case "diskFreeSpaceRatio": return .double(space.map { Double($0.free) / Double(max($0.capacity, 1)) } ?? .null)
    case "jobLoad", "cpuUsage": return .null(.double)
    default: return .null(.long)
    }
  }

  /// The bytes of the file system of the data directory; nil before that exists.
  var space: (free: Int, used: Int, capacity: Int)? {
    session.site.host.disk.space(at: session.site.settings.directory)
  }

  /// A row for all shared objects, one for this session, and one for each `ListedSession`.
  func sessions() throws -> Table {
    let shared = try session.shared.names.reduce(0) { try $0 + bytes(session.shared.value($1)) }
    let usages: [ListedSession.Usage] = try ListedSession.usages(for: session)
    func column(_ first: consuming Cell, _ value: (ListedSession.Usage) -> Cell) throws -> Vector {
      let column = try Vector.empty(first.elementType, capacity: usages.count + 1)
      try column.append(first)
      for usage in usages { try column.append(value(usage)) }
      return column
    }
    func time(_ nanoseconds: Int64?) -> Cell {
      .integer(nanoseconds.map { TemporalConversion.floorDivide($0, 1_000_000) } ?? .null, .timestamp)
    }
    return try Table(
      names: ["userId", "sessionId", "memSize", "remoteIP", "remotePort", "createTime", "lastActiveTime"],
      columns: [
        try column(.string("__SharedTable__")) { .string($0.user) },
        try column(.null(.long)) { .long($0.id) },
        try column(.long(shared)) { .integer($0.bytes.map { Int64($0) } ?? .null, .long) },
        // An address has no JSON form, so `/api/execute` could not return this table.
        try column(.null(.ipAddress)) { _ in .null(.ipAddress) },
        try column(.null(.int)) { _ in .int(0) },
        try column(.null(.timestamp)) { time($0.creationTime) },
        try column(.null(.timestamp)) { time($0.lastActiveTime) },
      ])
  }

  /// A row for each running request of a client.
  func consoleJobs() throws -> Table {
    let jobs = ConsoleJobs.of(session.site).list(for: session)
    let toLocal = session.host.clock.localNanoseconds() - session.host.clock.monotonicNanoseconds()
    let report = ReportTable(jobs)
    func start(_ job: ConsoleJob) -> Cell { .integer((job.startNanoseconds + toLocal) / 1_000_000, .timestamp) }
    try report.add("node", .string) { _ in .string(session.site.alias) }
    try report.add("userID", .string) { .string($0.user) }
    // The JDBC driver casts this column to strings when a statement times out.
    try report.add("rootJobId", .string) { .string($0.idText) }
    try report.add("jobType", .string) { _ in .string("unknown") }
    try report.add("desc", .string) { .string(String($0.text.prefix(200))) }
    try report.add("priority", .int) { .int($0.priority) }
    try report.add("parallelism", .int) { .int($0.parallelism) }
    try report.add("receiveTime", .timestamp, start)
    try report.add("sessionId", .long) { .long($0.client.id) }
    try report.add("remoteIP", .ipAddress) {
      .wide(WideParser.parse($0.client.address, as: .ipAddress) ?? .null, .ipAddress)
    }
    try report.add("remotePort", .int) { .int($0.client.port) }
    for (name, count) in [("totalTasks", 1), ("finishedTasks", 0), ("runningTask", 1)] {
      try report.add(name, .int) { _ in .int(count) }
    }
    try report.add("firstTaskStartTime", .timestamp, start)
    try report.add("latestTaskStartTime", .timestamp, start)
    try report.add("queue", .string) { _ in .string("normal") }
    return try report.table()
  }

  /// Requests of clients, with the columns of `getRunningQueries`.
  func queries(_ jobs: [ConsoleJob]) throws -> Table {
    let toLocal = session.host.clock.localNanoseconds() - session.host.clock.monotonicNanoseconds()
    let report = ReportTable(jobs)
    try report.add("userID", .string) { .string($0.user) }
    try report.add("sessionID", .long) { .long($0.client.id) }
    for name in ["jobID", "rootID"] { try report.add(name, .uuid) { .wide($0.id, .uuid) } }
    try report.add("level", .int) { _ in .int(0) }
    try report.add("startTime", .nanotimestamp) { .integer($0.startNanoseconds + toLocal, .nanotimestamp) }
    try report.add("endTime", .nanotimestamp) { job in
      .integer(job.endNanoseconds.map { $0 + toLocal } ?? .null, .nanotimestamp)
    }
    try report.add("jobDesc", .string) { .string($0.text) }
    try report.add("errorMsg", .string) { .string($0.errorText) }
    try report.add("remoteIP", .ipAddress) {
      .wide(WideParser.parse($0.client.address, as: .ipAddress) ?? .null, .ipAddress)
    }
    return try report.table()
  }

  private func bytes(_ value: consuming Cell?) throws -> Int {
    guard let value else { return 0 }
    return try MemorySize.bytes(value)
  }
}
