import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSearch

/// The process that `hape start` leaves behind. It takes commands at a free port, and ends with its last service.
package final class HapeServer: @unchecked Sendable {
  // Unchecked: the variables are used under the monitor, and `registration` under `commands`.
  /// The word after `hape` with which the command starts itself as the server.
  package static let word = "--serve-cluster"
  /// The output of a server that takes commands. Any other output is an error.
  static let readyLine = "ready"

  private let cluster: SearchCluster
  private let paths: SearchPaths
  private let resources = ServerResources.forSearch()
  private var registration: HapeRegistration
  private let key: [UInt8]
  private let commands = RecursiveLock()
  private let monitor = Monitor()
  private var hasHadCommand = false
  private var isEnding = false

  /// The server ends when the command that started it has not sent its words after this time.
  private static let firstCommandMilliseconds = 10_000
  /// A signal handler cannot wake the monitor, so the main thread looks for signals at this interval.
  private static let signalMilliseconds = 200

  /// Locks the store, opens the port for commands, and writes the file of the cluster.
  package init(folder: String, _ paths: SearchPaths, on host: Host) throws {
    let configuration = try SearchConfiguration(folder: folder, paths)
    self.paths = paths
    cluster = try SearchCluster(configuration, on: host, owner: .server(QrsPort.open))
    let listener = try ListeningPort(port: 0, resources)
    let secret = (0..<4).map { _ in String(host.entropy.nextSeed(for: "cluster key"), radix: 16) }.joined()
    key = Array(secret.utf8)
    registration = HapeRegistration(
      process: SystemProcess.id, port: listener.port, key: secret, store: configuration.storeRoot, folder: folder)
    cluster.leaderAddress = registration.address
    try registration.write(paths)
    try listener.serveHTTP { [self] request in respond(to: request) }
  }

  /// Serves until the last service has stopped, or `isStopped` says that a signal has come.
  package func run(output: ByteStream, isStopped: () -> Bool) throws {
    output.write(Self.readyLine)
    output.flush()
    DetachedProcess.closeOutput()
    let patience = Deadline(milliseconds: Self.firstCommandMilliseconds)
    monitor.withLock {
      while !isEnding, !isStopped(), hasHadCommand || !patience.isOver {
        monitor.wait(milliseconds: Self.signalMilliseconds)
      }
      isEnding = true
    }
    defer { resources.shutDown() }
    try commands.withLock {
      try registration.remove(paths)
      try cluster.close()
    }
  }

  private func respond(to request: HTTPRequest) -> HTTPResponse {
    // A body that is not JSON has no key.
    let message = try? JSONParser.document(String(decoding: request.body, as: UTF8.self))
    guard let message, RemoteLogins.areEqual(Array((message.member("key")?.text ?? "").utf8), key) else {
      return HTTPResponse(status: 403, contentType: HTTPResponse.text, body: Array("the key is missing\n".utf8))
    }
    var report = HapeReport()
    let hasEnded = commands.withLock {
      do { try perform(message, &report) } catch { report.fail(error) }
      return monitor.withLock {
        // Another command may arrive before that of the starter, which must still find the server.
        isEnding = isEnding || hasHadCommand && !cluster.isRunning
        monitor.wakeAll()
        return isEnding
      }
    }
    let answer = JSONValue.fields([
      "output": .array((report.output + (report.state.map { [$0.indentedText()] } ?? [])).map(JSONValue.string)),
      "errors": .array(report.errors.map(JSONValue.string)), "status": .whole(report.status),
      "hasEnded": .bool(hasEnded),
    ])
    return HTTPResponse(contentType: HTTPResponse.json, body: Array(answer.indentedText().utf8))
  }

  private func perform(_ message: JSONValue, _ report: inout HapeReport) throws {
    let words = message.member("words")?.elements?.compactMap(\.text) ?? []
    let command = try HapeCommand(program: words.first ?? "", Array(words.dropFirst()))
    try monitor.withLock {
      guard !isEnding else { throw SearchFailure("the cluster has just stopped; try again") }
      hasHadCommand = hasHadCommand || command.starts
    }
    var own = paths
    own.folder = message.member("folder")?.text ?? "/"
    try cluster.perform(command, folder: message.member("config")?.text ?? registration.folder, own, &report)
    let current = (cluster.configurationFolder, cluster.swiftZookeeperPath)
    guard current != (registration.folder, registration.swiftZookeeperPath) else { return }
    (registration.folder, registration.swiftZookeeperPath) = current
    try registration.write(paths)
  }
}
