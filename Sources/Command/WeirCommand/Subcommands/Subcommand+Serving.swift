import Synchronization
import Weir
import WeirCluster
import WeirHost
import WeirRuntime
import WeirSeries
import WeirServer
import WeirTables

extension Subcommand {
  static let serving = [
    Subcommand(
      word: "serve", usage: "weir serve [FILE] [--port N|off] [--rest-port N|off] [OPTION...]",
      summary: "serves the clients of DolphinDB and TDengine.",
      details: "Runs FILE, then serves the clients of DolphinDB and TDengine until SIGTERM or Ctrl-C.",
      options: servingOptions + SubcommandOption.ofScripts
    ) { tool, arguments throws(UsageError) in try tool.serve(arguments) }
  ]

  static let servingOptions = [
    SubcommandOption("--bind ADDRESS", "listen on this address (127.0.0.1); others need --password-file and TLS"),
    SubcommandOption("--port N|off", "the port of DolphinDB's protocol (8848); 0 takes a free one"),
    SubcommandOption("--rest-port N|off", "the port of TDengine's REST, WebSocket and line protocol (6041)"),
    SubcommandOption("--tablestore-keys FILE", "serve Tablestore's clients; FILE has lines ACCESS_ID SECRET"),
    SubcommandOption("--tablestore-port N", "the port of that endpoint (8085)"),
    SubcommandOption("--password-file FILE", "require a login; the first line is the password of admin and root"),
    SubcommandOption("--ignore-accounts", "serve a data directory without its stored accounts and their protection"),
    SubcommandOption("--tls-cert FILE", "require TLS on all ports; FILE has the certificate and its chain, as PEM"),
    SubcommandOption("--tls-key FILE", "the private key of that certificate, as PEM without a passphrase"),
    SubcommandOption("--no-tls", "let --bind serve a network without encryption"),
    SubcommandOption("--search DIR", "start the search cluster of DIR/global.conf, with its port (45800)"),
    SubcommandOption("--log-requests", "write a line of JSON for each request to standard error"),
    SubcommandOption("--require-grants", "require privileges for shared tables and stream engines too"),
    SubcommandOption("--allow-files DIR", "let clients read and write files below DIR; may be repeated"),
    SubcommandOption("--allow-origin ORIGIN", "accept requests from web pages of ORIGIN; may be repeated"),
    SubcommandOption("--time-limit SECONDS", "stop a request after this time (no limit)"),
    SubcommandOption("--max-request-bytes N", "the maximum size of a request, also after decompression (1 GiB)"),
    SubcommandOption("--max-connections N", "the maximum number of connections on all ports together (512)"),
    SubcommandOption("--cluster FILE", "run the Raft groups of FILE, with a port for each node (8901, …)"),
    .home,
  ]
}

/// The command line of `weir serve`.
private struct ServeRequest {
  var script: ScriptSource?
  var options = ServerOptions()
  var settings: RunSettings

  /// - Parameter settings: the options before the word `serve`.
  init(_ arguments: SubcommandArguments, _ settings: RunSettings) throws(UsageError) {
    self.settings = settings
    script = arguments.operands.first.map(ScriptSource.file)
    if let other = arguments.operands.dropFirst().first {
      throw UsageError(description: "'\(arguments.command)' takes one script, not also '\(other)'")
    }
    for option in arguments.options where !self.settings.take(option) {
      do { try options.set(option.name, to: option.value) } catch { throw UsageError(description: "\(error)") }
    }
    guard (options.certificateFile == nil) == (options.keyFile == nil) else {
      throw UsageError(description: "'--tls-cert' and '--tls-key' need each other")
    }
    for (one, other) in [("--no-tls", "--tls-cert"), ("--ignore-accounts", "--password-file")]
    where arguments[one] != nil && arguments[other] != nil {
      throw UsageError(description: "'\(one)' and '\(other)' exclude each other")
    }
    guard options.tablestoreKeyFile != nil || arguments["--tablestore-port"] == nil else {
      throw UsageError(description: "'--tablestore-port' needs '--tablestore-keys'")
    }
    guard settings.simulationSeed == nil, settings.simulationStart == nil else {
      throw UsageError(description: "'\(arguments.command)' runs in real time, without --simulate")
    }
    let isInMemory: Bool = self.settings.home ?? HomeDirectory.path == HomeDirectory.memory
    guard self.settings.clusterPath == nil || isInMemory || !self.settings.isReadOnly else {
      throw UsageError(description: "the nodes of '--cluster' write into '--home', so it cannot be '--read-only'")
    }
  }
}

extension CommandLineTool {
  func serve(_ arguments: SubcommandArguments) throws(UsageError) -> ExitCode {
    let request = try ServeRequest(arguments, settings)
    var tool = self
    tool.settings = request.settings
    if let failure = tool.readConfiguration() { return failure }
    // Standard error is the server's log. Only the first line of an entry starts at the margin, so no text forges one.
    tool.site.notify = { [notices] text in
      notices.show(text.unicodeScalars.split(separator: "\n").map { String($0) }.joined(separator: "\n  "))
    }
    tool.site.showsLog = true
    do { return try tool.serve(request) } catch let error as UsageError { throw error } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
  }

  private mutating func serve(_ request: ServeRequest) throws -> ExitCode {
    let options = request.options
    site.remote.password = try options.readPassword(on: host.disk)
    if let refusal = options.bindingRefusal(password: site.remote.password) { throw UsageError(description: refusal) }
    // A node of a cluster may enable `shell` in its own settings.
    if site.remote.password != nil, site.configuration.enablesShell || settings.clusterPath != nil {
      try SecretVariables.hide()
    }
    options.configureAccounts(in: &site.remote)
    let unit = try request.script.map { try reader.read($0) }
    let modules =
      settings.moduleDirectories.isEmpty ? usualModuleDirectories(request.script) : settings.moduleDirectories
    site.remote.files = try options.fileRules(site, modules: modules, on: host.disk)

    BufferPool.trimRegularly()
    let tls = try options.tlsContext(on: host.disk)
    let log: @Sendable (String) -> Void = { [streams] in streams.errors.writeLine($0) }
    let resources = ServerResources(
      limits: options.limits, browsers: options.browsers, tls: tls, log: options.logsRequests ? log : nil, on: host)
    func listen(on port: Int?, _ option: String) throws -> ListeningPort? {
      do { return try port.map { try ListeningPort(address: options.address, port: $0, resources) } } catch {
        throw KernelError(.io, "\(error); choose another port with \(option)")
      }
    }
    let (native, rest) = (try listen(on: options.port, "--port"), try listen(on: options.restPort, "--rest-port"))
    let tablestore = try options.tablestoreKeyFile.flatMap { path in
      let gate = try TablestorePort.gate(keyFile: path, on: host.disk)
      return try listen(on: options.tablestorePort, "--tablestore-port").map { TablestorePort($0, gate) }
    }
    let plan = try clusterPlan()
    let nodePorts = try plan.map { try NodePorts($0, options, main: native, resources) }
    if let native { site.remote.addresses = [native.endpoint, "localhost:\(native.port)", "127.0.0.1:\(native.port)"] }
    guard let engine = engine(of: request.script) as? SessionEngine else { return .usage }
    guard options.ignoresAccounts || !engine.session.site.hasUnloadedAccounts else {
      throw UsageError(
        description: "the data directory '\(site.directory)' has accounts, so it needs --password-file; "
          + "--ignore-accounts serves it without them, and opens all its tables")
    }
    let server = WorkspaceServer(engine.session.site, resources, moduleDirectories: modules, nodePorts: nodePorts)
    let isEnding = EndRequest()
    server.console = .builtIn(version: version)
    // A temporary home gets its reserve at its first write.
    engine.session.site.databases.home.reserve.require()
    if !site.isInMemory {
      try engine.session.site.lockHome()
      if !site.isReadOnly {
        try engine.session.site.databases.home.coverManifests()
        engine.session.site.databases.home.reserve.require()
        try StoreChecks.completeInventory(of: engine.session.site.databases.home)
      }
      do { try engine.session.asTask { try SeriesSite.of(engine.session).open() } } catch
        where ErrorCause.of(error) == .corruption
      {
        streams.report("weir: the time-series databases cannot be used: \(error)")
      }
      engine.session.site.followHomeLock()
    }
    if let plan, let nodePorts { try plan.start(for: engine.session, nodePorts) }
    return interrupts.whileCalling({
      isEnding.raise()
      engine.interrupt()
    }) {
      var status = openSearch(at: engine.session.site, starting: options.searchFolder)
      if status == .success, let unit { status = runFirst(unit, on: engine) }
      if status == .success, !isEnding.isRaised {
        // The last statement may have shared the source of a stream. A signal ends the wait, and the server.
        try? engine.session.asTask { try server.site.services.settle() }
        server.resumeScheduledJobs()
        status = open(server, native: native, rest: rest, tablestore: tablestore)
      }
      if status == .success { takeRequestsInHome(server, until: isEnding) }
      if isEnding.isRaised { status = .success }
      return close(server, engine, status)
    }
  }

  /// Reads the file of `--cluster`; nil without that option.
  private func clusterPlan() throws -> ClusterPlan? {
    guard let path = settings.clusterPath else { return nil }
    do { return try ClusterPlan(try configuration(at: path), path: path, controller: site) } catch let error
      as KernelError
      where error.kind != .io
    {
      throw UsageError(description: error.description)
    }
  }

  /// Serves the requests of `weir datax` and `weir backup`, and completes the reserve when space returns. A failure of
  /// one kind does not hold up the others.
  private func takeRequestsInHome(_ server: WorkspaceServer, until isEnding: EndRequest) {
    let jobs = JobService(at: server.site, server.resources)
    let steps: [() throws -> Void] = [
      { try jobs.poll() }, { try server.takeBackupRequest() }, { server.site.databases.home.reserve.require() },
    ]
    var lastFailures = steps.map { _ in "" }
    while !isEnding.isRaised {
      for (index, step) in steps.enumerated() {
        do { try step() } catch {
          if "\(error)" != lastFailures[index] { streams.report("weir: \(error)") }
          lastFailures[index] = "\(error)"
        }
      }
      host.clock.sleep(nanoseconds: 20_000_000)
    }
  }

  private func runFirst(_ unit: SourceUnit, on engine: any Engine) -> ExitCode {
    let outcome = engine.run(unit, into: ConsoleOutput(streams.errors))
    streams.errors.flush()
    report(outcome)
    return outcome.exitCode
  }

  private func open(
    _ server: WorkspaceServer, native: ListeningPort?, rest: ListeningPort?, tablestore: TablestorePort?
  ) -> ExitCode {
    do {
      try server.serve(native: native, rest: rest)
      try tablestore?.serve(server)
    } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
    if let buildNotice { streams.report("weir: \(buildNotice)") }
    announceConsole(on: rest, of: server)
    if let damage = server.site.users.damage {
      streams.report("weir: \(damage.text)" + (damage.hint.map { "; " + $0 } ?? ""))
    }
    let nodes = server.nodePorts?.endpoints.map { " \($0.node)=\($0.endpoint)" }.joined() ?? ""
    let others = nodes + (tablestore.map { " tablestore=\($0.endpoint)" } ?? "")
    streams.output.writeLine("ready wire=\(native?.endpoint ?? "off")\(others) rest=\(rest?.endpoint ?? "off")")
    streams.output.flush()
    return .success
  }

  /// Cancels requests and jobs, lets subscriptions take their queued rows, and closes the home.
  private func close(_ server: WorkspaceServer, _ engine: SessionEngine, _ status: ExitCode) -> ExitCode {
    defer { streams.errors.flush() }
    let stop = OrderlyStop(of: engine) { [streams] in streams.report($0) }
    let failures: [ScriptFailure] = stop.watching(from: { true }, status: status) {
      server.stop()
      server.site.jobs.cancelAll()
      _ = engine.takeJobFailures()
      return engine.finish(isWanted: status == .success)
    }
    for failure in failures.prefix(20) { streams.report(failure) }
    return status == .success ? stop.exitCode(status) : status
  }
}

/// A flag that a signal handler may raise.
private final class EndRequest: Sendable {
  private let flag = Atomic(false)

  var isRaised: Bool { flag.load(ordering: .relaxed) }

  func raise() { flag.store(true, ordering: .relaxed) }
}
