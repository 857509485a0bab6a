import Testing
import Weir
import WeirHost
import WeirRuntime
import WeirTables
import WeirWire

/// The client against recorded answers, without a socket.
@Suite struct WireClientTests {
  /// Answers each request with the next of its messages, a byte at a time.
  private final class Recording: WireChannel, @unchecked Sendable {
    var deadline = Deadline.never
    let isIdle = true
    var sent: [UInt8] = []
    private let answers: WireBytes

    init(_ answers: [UInt8]) { self.answers = WireBytes(Array("7 0 1\nOK\n".utf8) + answers, chunkBytes: 1) }
    func nextChunk() -> UnsafeRawBufferPointer { answers.nextChunk() }
    func send(_ bytes: UnsafeRawBufferPointer) { sent += bytes }
    func reserve(_ bytes: Int) {}
    func awaitInput() {}
    func close() {}
  }

  private let session = SessionContext(host: .system, catalog: LanguageCatalog.functions, output: SilentOutput())

  private func connect(_ recording: Recording) throws -> WireClient {
    try WireClient(to: try #require(ServerAddress("localhost:1")), as: nil) { _, _ in recording }
  }

  @Test(arguments: WireVector.all) func recordedObjectsArriveAndGoBack(vector: WireVector) throws {
    let recording = Recording(Array("7 1 1\nOK\n".utf8) + vector.bytes + Array("7 0 1\nOK\n".utf8))
    let client = try connect(recording)
    let value = EmbeddedValue(try client.run("x", for: session))
    let expected = try #require(try Session().evaluate(vector.script))
    let isEqual = try ResultComparison(expected: expected.cell, actual: value.cell, isOrdered: true).isEqual
    #expect(isEqual)
    recording.sent = []
    _ = try client.call("f", [value], compresses: false, for: session)
    let head = Array("API2 7 14 / 32_1_4_64\nfunction\nf\n1\n1".utf8)
    #expect(recording.sent.starts(with: head))
    if vector.bytes[0] != 26, !["table_compressed", "chart"].contains(vector.description) {
      #expect(Array(recording.sent.dropFirst(head.count)) == vector.bytes)
    }
  }

  @Test(arguments: WireVector.all) func aTruncatedAnswerClosesTheConnection(vector: WireVector) throws {
    let client = try connect(Recording(Array("7 1 1\nOK\n".utf8) + vector.bytes.dropLast()))
    #expect(throws: KernelError.self) { _ = try client.run("x", for: session) }
    #expect(!client.isOpen)
  }

  @Test(
    arguments: [
      (nil, "localhost:8848", false), (nil, "127.0.0.1:8848", false), (nil, "localhost:9000", true),
      (nil, "node", false),
      ("localhost:9000:a", "localhost:8848", true), ("localhost:9000:a", "localhost:9000", false),
      ("localhost:8848:a", "127.0.0.1:8848", false), ("example:8848:a", "localhost:8848", true),
    ] as [(String?, String, Bool)])
  func onlyOtherAddressesAreServers(localSite: String?, name: String, isServer: Bool) throws {
    var settings = SiteSettings(configuration: try Configuration(localSite.map { "localSite=" + $0 } ?? "", path: ""))
    let refusal = KernelError.value("the test opens no socket")
    settings.connector = SocketConnector(server: { _, _ in throw refusal }, webSocket: { _, _, _ in throw refusal })
    #expect((Site(on: .system, settings: settings).server(named: name) != nil) == isServer)
  }
}
