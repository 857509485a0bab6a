import WeirRuntime
import WeirTables

// Calls that run beside the session.
extension StandardCatalog {
  static let jobs: [Builtin] = [
    Builtin("submitJob(jobId, [jobDesc], jobDef, args...)") { call in try submit(call, functionAt: 2) { _ in } },
    Builtin("submitJobEx(jobId, [jobDesc], priority, parallelism, jobDef, args...)") { call in
      let (priority, parallelism) = (try call.int(2), try call.int(3))
      guard (0...9).contains(priority) else { throw call.invalid(2, "must be 0 to 9") }
      guard (1...64).contains(parallelism) else { throw call.invalid(3, "must be 1 to 64") }
      return try submit(call, functionAt: 4) { request in
        (request.priority, request.parallelism) = (priority, parallelism)
      }
    },
    Builtin("getJobReturn(jobId, [blocking=false])") { call in
      try board(call).result(of: try call.string(0), waits: try call.bool(1, default: false), in: call.session)
    },
    Builtin("getJobStatus(jobId)") { call in
      let session = call.session
      return .table(
        try board(call).withJob(try call.string(0)) { job in
          // Scripts wait for a job by asking for its status in a loop.
          job.handOverRows()
          return try statusTable([job], session)
        })
    },
    Builtin("getRecentJobs([top|n])") { call in
      let count = try call.int(0, default: .max)
      guard count >= 0 else { throw call.invalid(0, "must not be negative") }
      let session = call.session
      let table = try board(call).withLastJobs(.max) { jobs in
        try statusTable(Array(jobs.filter(\.isOfCaller).suffix(count)), session)
      }
      return .table(table)
    },
    Builtin("getJobMessage(jobId)") { call in
      .string(try board(call).withJob(try call.string(0)) { $0.messages.joined(separator: "\n") })
    },
    Builtin("cancelJob(jobId)") { call in
      let session = call.session
      for id in try call.strings(0) {
        do { try board(call).cancel(id) } catch let error as KernelError where error.kind == .name {
          try naming(call.name) { try session.site.log.write([error.text], .error, on: session.site.host) }
        }
      }
      return .missing
    },
    Builtin("xdb(siteAlias|host, [port], [userId], [password], [enableSSL=false])") { call in
      .function(try naming(call.name) { try connect(call) })
    }.callable(by: .everyone),
  ]

  private static func connect(_ call: borrowing Call) throws -> Function {
    let host = try call.string(0)
    let port = call.has(1) && call[1].elementType.category == .integral ? try call.int(1) : nil
    let address = port.map { ServerAddress(host: host, port: $0)?.description ?? "\(host):\($0)" } ?? host
    // After an alias the user may stand in the place of the port.
    let first = call.has(1) && call[1].stringValue != nil ? 1 : 2
    var account: ServerAccount?
    if call.has(first), let user = call[first].stringValue, !user.isEmpty {
      // A password of digits may be written as a number.
      let hasPassword: Bool = call.has(first + 1) && call[first + 1].isScalar
      account = ServerAccount(user: user, password: hasPassword ? call[first + 1].text : "")
    }
    if var server = call.session.site.server(named: address) {
      server.usesTLS = try call.bool(first + 2, default: false) || call.bool(4, default: false)
      return try ServerConnection(to: server, as: account, from: call.session)
    }
    if let port, !(1...65535 ~= port) { throw call.invalid(1, "must be from 1 to 65535") }
    let connection = try Connection(to: address, from: call.session)
    if let account { try connection.logIn(as: account.user, password: account.password, from: call.session) }
    return connection
  }

  private static func submit(
    _ call: borrowing Call, functionAt index: Int, _ change: (inout JobRequest) -> Void
  ) throws -> Cell {
    let function = try call.function(index)
    let description = try call.string(1, default: "")
    var arguments: [EmbeddedValue] = []
    for place in (index + 1)..<max(call.count, index + 1) { arguments.append(EmbeddedValue(call[place].copy())) }
    try call.session.checkArgumentCount(function, arguments.count)
    let target = try PortableCall(function, arguments, from: call.session)
    var request = JobRequest(target, description: description.isEmpty ? function.maskedName : description)
    change(&request)
    return .string(try call.session.site.jobs.submit(request, id: try call.string(0), at: call.session.site))
  }

  /// The jobs, with what is due by now.
  private static func board(_ call: borrowing Call) throws -> JobBoard {
    let site = call.session.site
    try site.schedules.startDue(at: site)
    return site.jobs
  }

  private static func statusTable(_ jobs: [Job], _ session: SessionContext) throws -> Table {
    let texts = { (values: [String]) in try StringVector(values) }
    let times = { (values: [Int64?]) throws -> Vector in
      let column = try Vector.empty(.timestamp, capacity: values.count)
      for value in values {
        try column.append(value.map { .integer(localMilliseconds($0, session), .timestamp) } ?? .null(.timestamp))
      }
      return column
    }
    let numbers = { (values: [Int]) throws -> Vector in
      let column = try Vector.empty(.int, capacity: values.count)
      for value in values { try column.append(.int(value)) }
      return column
    }
    let roots = try Vector.empty(.uuid, capacity: jobs.count)
    for job in jobs { try roots.append(.wide(job.root, .uuid)) }
    let columns: [(String, Vector)] = [
      ("node", try texts(jobs.map { _ in session.site.alias })), ("userID", try texts(jobs.map(\.user))),
      ("jobId", try texts(jobs.map(\.id))),
      ("rootJobId", roots), ("jobDesc", try texts(jobs.map(\.description))),
      ("priority", try numbers(jobs.map(\.priority))),
      ("parallelism", try numbers(jobs.map(\.parallelism))), ("clientIp", try texts(jobs.map { _ in "127.0.0.1" })),
      ("clientPort", try numbers(jobs.map { _ in 0 })),
      ("receivedTime", try times(jobs.map(\.received))), ("startTime", try times(jobs.map(\.started))),
      ("endTime", try times(jobs.map(\.ended))),
      ("errorMsg", try texts(jobs.map(errorText))),
    ]
    return try Table(names: columns.map(\.0), columns: columns.map(\.1))
  }

  private static func errorText(_ job: Job) -> String {
    job.see()
    if case .failed(let error) = job.state { return error.text }
    return ""
  }

  package static func localMilliseconds(_ nanoseconds: Int64, _ session: SessionContext) -> Int64 {
    let clock = session.host.clock
    return TemporalConversion.floorDivide(nanoseconds + clock.localNanoseconds() - clock.wallNanoseconds(), 1_000_000)
  }
}
