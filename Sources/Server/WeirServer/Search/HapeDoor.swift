import Synchronization
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSearch

/// The loopback port at which a process takes commands and calls for its clusters, and the files that announce it.
/// Only the user who can read such a file has the key.
final class HapeDoor: Sendable {
  /// Runs a command on the configuration in a folder, and says whether the process ends after it.
  typealias Performer = @Sendable (HapeCommand, _ folder: String, SearchPaths, inout HapeReport) -> Bool

  /// The path of `LocalSearchBackend.answer`, and the header with the key and the store, as `KEY CHECKSUM`.
  static let callPath = "/call"
  static let callHeader = "weir-cluster"

  private let paths: SearchPaths
  private let resources: ServerResources
  private let listener: ListeningPort
  private let key: String
  private let announced = Mutex<[(file: HapeRegistration, cluster: SearchCluster)]>([])

  init(_ paths: SearchPaths, on host: Host) throws {
    self.paths = paths
    resources = try .forSearch(requestBytes: 1 << 30)
    listener = try ListeningPort(port: 0, resources)
    key = (0..<4).map { _ in String(host.entropy.nextSeed(for: "cluster key"), radix: 16) }.joined()
  }

  func serve(_ perform: @escaping Performer) throws {
    try listener.serveHTTP { [self] _, _ in Responder(door: self, perform: perform) }
  }

  /// Writes the file of each cluster that has changed, and removes those of the others.
  func announce(_ clusters: [SearchCluster]) throws {
    let files = clusters.map { cluster in
      HapeRegistration(
        process: SystemProcess.id, port: listener.port, key: key, store: cluster.storeRoot,
        folder: cluster.configurationFolder, swiftZookeeperPath: cluster.swiftZookeeperPath)
    }
    let old = announced.withLock { announced in
      defer { announced = Array(zip(files, clusters)) }
      return announced.map(\.file)
    }
    for file in old where !files.contains(where: { $0.store == file.store }) { try file.remove(paths) }
    for (file, cluster) in zip(files, clusters) where !old.contains(file) {
      cluster.leaderAddress = file.address
      try file.write(paths)
    }
  }

  /// Waits for the requests that run.
  func close() { resources.shutDown() }

  private struct Responder: HTTPResponder {
    let door: HapeDoor
    let perform: Performer
    /// Stops the query of a caller that has gone.
    let departure = Cancellation()

    private static let refusal = HTTPResponse(
      status: 403, contentType: HTTPResponse.text, body: Array("the key is missing\n".utf8))
    private static let commandBytesMax = 16 << 20

    private func isKey(_ text: some StringProtocol) -> Bool {
      RemoteLogins.areEqual(Array(text.utf8), Array(door.key.utf8))
    }

    /// Only a caller with the key may send a large body.
    func screen(_ request: HTTPRequest) -> HTTPScreening {
      let isAllowed =
        request.path == HapeDoor.callPath
        ? isKey(request.header(HapeDoor.callHeader)?.prefix { $0 != " " } ?? "")
        : request.header("transfer-encoding") == nil && request.header("content-encoding") == nil
          && Int(request.header("content-length") ?? "0") ?? .max <= Self.commandBytesMax
      return isAllowed ? .accept : .answer(Self.refusal)
    }

    func connectionDidClose() { departure.request() }

    func respond(to request: HTTPRequest) -> HTTPResponse {
      guard request.path == HapeDoor.callPath else { return command(request) }
      let found = door.announced.withLock { $0.first { $0.file.callHeader == request.header(HapeDoor.callHeader) } }
      guard let cluster = found?.cluster else { return HTTPResponse(status: 404) }
      let answer = LocalSearchBackend(cluster, door.paths).answer(request.body, caller: departure)
      return HTTPResponse(contentType: "application/octet-stream", body: answer)
    }

    private func command(_ request: HTTPRequest) -> HTTPResponse {
      // A body that is not JSON has no key.
      let message = try? JSONParser.document(String(decoding: request.body, as: UTF8.self))
      guard let message, isKey(message.member("key")?.text ?? "") else { return Self.refusal }
      var (report, paths, hasEnded) = (HapeReport(), door.paths, false)
      paths.folder = message.member("folder")?.text ?? "/"
      do {
        let words = message.member("words")?.elements?.compactMap(\.text) ?? []
        let command = try HapeCommand(program: words.first ?? "", Array(words.dropFirst()))
        let folder = message.member("config")?.text ?? door.announced.withLock { $0.first?.file.folder } ?? ""
        hasEnded = perform(command, folder, paths, &report)
      } catch { report.fail(error) }
      let answer = JSONValue.fields([
        "output": .array((report.output + (report.state.map { [$0.indentedText()] } ?? [])).map(JSONValue.string)),
        "errors": .array(report.errors.map(JSONValue.string)), "status": .whole(report.status),
        "hasEnded": .bool(hasEnded),
      ])
      return HTTPResponse(contentType: HTTPResponse.json, body: Array(answer.indentedText().utf8))
    }
  }
}
