import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSearch

/// The programs `hape`, `swift_writer` and `sql_query`: they find the server, or start it, and send their words.
package struct HapeClient {
  private let paths: SearchPaths
  private let host: Host
  private var report = HapeReport()

  /// - Parameter words: the name of the program, and its arguments.
  package static func run(_ words: [String], home: String, isReadOnly: Bool, on host: Host) -> HapeReport {
    var report = HapeReport()
    do {
      var client = HapeClient(paths: try SearchPaths(disk: host.disk, home: home), host: host)
      defer { report = client.report }
      let command = try HapeCommand(program: words[0], Array(words.dropFirst()))
      let onlyReads = command.help != nil || ["gs", "validate", "sql_query"].contains(where: command.name.hasPrefix)
      guard onlyReads || !isReadOnly else { throw SearchFailure("the command writes, which --read-only forbids") }
      try client.perform(command, words)
    } catch { report.fail(error) }
    return report
  }

  private mutating func perform(_ command: HapeCommand, _ words: [String]) throws {
    if let help = command.help { return report.output.append(String(help.dropLast())) }
    switch command.name {
    case "install":
      let directory = try paths.resolved(command.options["directory"] ?? SearchInstallation.root)
      try SearchInstallation.install(in: directory, program: try DetachedProcess.program(), on: host.disk)
      report.output.append("hape is installed in \(directory)")
    case "sql_query":
      try query(command.options["query"] ?? "", at: command.options["address"] ?? "http://127.0.0.1:45800")
    case "swift_writer":
      let path = command.options["zk"] ?? ""
      let found = try HapeRegistration.running(paths).filter { $0.swiftZookeeperPath == path }
      guard found.count == 1 else {
        throw SearchFailure("--zk: \(found.count) running clusters have the serviceZk '\(path)'; see `hape gs swift`")
      }
      try send(words, folder: found[0].folder, to: found[0])
    default: try performOnCluster(command, words)
    }
  }

  // MARK: Clusters

  private mutating func performOnCluster(_ command: HapeCommand, _ words: [String]) throws {
    guard
      let written = command.options["config"] ?? (command.takesDefault ? SearchInstallation.defaultConfiguration : nil)
    else {
      let server = try onlyRunningCluster()
      report.errors.append("using the running cluster of \(server.folder)")
      try send(words, folder: server.folder, to: server)
      return noteSimulation(command, folder: server.folder)
    }
    let folder = try paths.identity(of: try paths.resolved(written))
    if command.name != "validate", let server = try server(for: folder, starts: command.starts) {
      try send(words, folder: folder, to: server)
    } else {
      try SearchCluster.performStopped(command, folder: folder, paths, on: host, &report)
    }
    noteSimulation(command, folder: folder)
  }

  /// The answers of `validate` and `gs` read like those about real machines, so they come with a note.
  private mutating func noteSimulation(_ command: HapeCommand, folder: String) {
    guard report.status == 0, command.name == "validate" || command.name.hasPrefix("gs ") else { return }
    report.errors.append(
      "note: the machines, their containers, ZooKeeper and HDFS are simulated in one process on this computer")
    var unchecked = ["whether the listed machines exist"]
    do {
      unchecked += try SearchConfiguration(folder: folder, paths, isChecked: false).uncheckedSettings
    } catch {
      // A cluster goes on running when its files have changed.
      unchecked.append("the settings in '\(folder)', which cannot be read now")
    }
    report.errors.append("note: not checked: " + unchecked.joined(separator: ", "))
  }

  private func onlyRunningCluster() throws -> HapeRegistration {
    let running = try HapeRegistration.running(paths)
    if running.count == 1 { return running[0] }
    if running.isEmpty { throw SearchFailure("no cluster runs in '\(paths.home)'; start one, or name one with -c") }
    throw SearchFailure(
      lines: ["several clusters run; name one of them:"] + running.map { "-c " + $0.folder }, status: 2)
  }

  /// The server of a configuration; nil when none runs and none is to be started.
  private func server(for folder: String, starts: Bool) throws -> HapeRegistration? {
    let running = try HapeRegistration.running(paths)
    // The folder is enough, so that a cluster can be stopped whatever has become of its files.
    if let known = running.first(where: { $0.folder == folder }) { return known }
    let store = try SearchConfiguration(folder: folder, paths, isChecked: starts).storeRoot
    if let known = running.first(where: { $0.store == store }) { return known }
    guard starts else { return nil }
    let output = try DetachedProcess.start(["--home", paths.home, "hape", HapeServer.word, folder])
    guard output.hasSuffix(HapeServer.readyLine),
      let started = try HapeRegistration.running(paths).first(where: { $0.store == store })
    else {
      let lines = output.split(separator: "\n").map(String.init)
      throw SearchFailure(lines: lines.isEmpty ? ["the server has ended at its start"] : lines)
    }
    return started
  }

  private mutating func send(_ words: [String], folder: String, to server: HapeRegistration) throws {
    try server.perform(words, folder: folder, paths, &report)
  }

  // MARK: Queries

  private mutating func query(_ text: String, at address: String) throws {
    let hasPairs = text.utf8.indices.contains { text.utf8[$0...].starts(with: "kvpair".utf8) }
    let assembly = hasPairs ? text : text + "&&kvpair=databaseName:database;formatType:string"
    let url = ServerURL(address.contains("/") ? address : "http://" + address, scheme: "http")
    guard let server = url?.server, !server.usesTLS
    else { throw SearchFailure("--address is http://HOST:PORT, not '\(address)'") }
    let request = "{\"assemblyQuery\": \(JSONDisplay.string(assembly))}"
    report.output.append("POST http://\(server)/QrsService/searchSql \(request)")
    let (status, body) = try HTTPClient.post(
      request, host: server.host, port: server.port, path: "/QrsService/searchSql", timeout: .minutes(10))
    report.output.append(body.hasSuffix("\n") ? String(body.dropLast()) : body)
    guard status == 200, Self.isSuccess(body) else { throw SearchFailure("the query has failed") }
  }

  private static func isSuccess(_ body: String) -> Bool {
    // In the text form an error stands after the first line.
    if body.hasPrefix("USE_TIME") { return body.utf8.drop { $0 != 10 }.dropFirst().first == 10 }
    // An answer in none of the three forms is a failure.
    guard let error = (try? JSONParser.document(body))?.member("error_info") else { return false }
    let code = error.member("ErrorCode")?.number ?? error.text.map { String($0.drop { !$0.isNumber }.prefix(1)) }
    return code == "0"
  }
}
