import Testing
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirServer
import WeirTables
import WeirWire

@Suite struct WireRequestTests {
  private static func request(_ body: String, _ properties: String = "", objects: [UInt8] = []) throws -> WireRequest {
    try parse(Array("API2 0 \(body.utf8.count)\(properties)\n\(body)".utf8) + objects)
  }

  private static func parse(_ bytes: [UInt8]) throws -> WireRequest {
    try WireRequest(from: WireReader(WireBytes(bytes, chunkBytes: 3), limit: 10_000)) { _, _ in .void }
  }

  private static func text(_ answer: WireAnswer) throws -> String {
    String(decoding: try WireWriter.collect { try answer.write(session: 7, to: $0) } ?? [], as: UTF8.self)
  }

  @Test func bodiesOfAllClients() throws {
    #expect(try Self.request("connect\n").command == .connect)
    #expect(try Self.request("connect\nlogin\nann\np w\nfalse").command == .login(user: "ann", password: "p w"))
    #expect(try Self.request("script\n价 = 1\n2").command == .script("价 = 1\n2", firstLine: 1))
    #expect(try Self.request("script\nline://12\nx").command == .script("x", firstLine: 12))
    #expect(try Self.request("function\ndef(x) {\n1\n}\n0\n1\n").command == .function("def(x) {\n1\n}"))
    #expect(try Self.request("variable\na,b\n2\n1", objects: [1, 0, 1, 1, 0, 0]).command == .variables(["a", "b"]))
  }

  @Test func propertiesMayBeEmptyOrMissing() throws {
    let request = try Self.request("script\n1", " / 48_1_4_64__8192__some-client_-3")
    #expect(request.flags.contains(.clearsVariables) && request.parallelism == 64 && request.fetchRows == 8192)
    #expect(request.clientID == "some-client" && request.sequence == -3 && request.takesPrints)
    #expect(try Self.request("connect\n", " / 4").wantsAnswer && !Self.request("script\n1", " / 4").wantsAnswer)
  }

  @Test func bigEndianArgumentsAreSwapped() throws {
    let number = try Self.request("function\nf\n1\n0", objects: [0, 4, 0, 0, 1, 2]).arguments[0].cell.moment(.int)
    #expect(number == 258)
  }

  @Test func aRefusedArgumentLeavesTheRestReadable() throws {
    let request = try Self.request("function\nf\n2\n1", objects: [24, 0, 65, 0, 1, 0, 1])
    #expect(request.arguments.count == 2)
    #expect(request.refusal.map { "\($0)" } == "The object of type 24 can't be used as an argument")
  }

  @Test(arguments: [
    "API 0\n", "API3 0 8\nconnect\n", "API x 8\nconnect\n", "API 0 -8\nconnect\n", "API 0 8 / x\nconnect\n",
    "API 0 99999999999999999999\n", "API 0 20000\nscript\n", "API 0 5\nhello", "API 0 0\n", "API 0 9\nscript\n",
    "API 0 15\nfunction\nf\n-1\n1", "API 0 14\nfunction\nf\n1\n2", "API 0 10\nfunction\n1",
    "API 0 8 / " + String(repeating: "_", count: 5000) + "\nconnect\n",
  ]) func malformedRequestsThrow(text: String) {
    #expect(throws: KernelError.self) { try Self.parse(Array(text.utf8)) }
  }

  @Test func anErrorIsOneLine() throws {
    #expect(try Self.text(WireAnswer(KernelError.value("a\r\nb"), in: SourceLibrary())) == "7 0 1\nvalue error: a  b\n")
  }

  @Test func aRepeatedRequestRunsOnce() throws {
    let (ledger, runs) = (AnswerLedger(clock: SystemClock()), try FixedVector(.int, count: 0))
    func send(_ number: Int, user: String = "ann", length: Int = 0) throws -> String {
      let request = try Self.request("script\n1", " / 32_1_4_2____c_\(number)")
      _ = try runs.extend(1)
      let answer = WireAnswer.value(EmbeddedValue(.string(String(repeating: "x", count: length) + "run \(runs.count)")))
      return try Self.text(try ledger.answer(request, of: user) { answer })
    }
    #expect(try send(1).contains("run 1") && send(2).contains("run 2") && send(-1).contains("run 1"))
    #expect(try send(-1, user: "bob").contains("run 4"))
    // The repetition overtakes the original.
    #expect(try send(-3).contains("run 5") && send(3).contains("run 5"))
    #expect(try send(4, length: 70_000).contains("run 7") && send(-4).contains("has run"))
  }

  /// The example of RFC 7677, section 3.
  @Test func scramFollowsTheStandard() throws {
    let salt = try Array("W22ZaJ0SNY7soEsUEjb6gQ==".utf8).withUnsafeBufferPointer(Base64.decoded)
    let exchange = ScramExchange(
      user: "user", clientNonce: "rOprNGfwEbeRWgbNEkqO", serverNonce: "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0", salt: salt,
      rounds: 4096)
    let keys = try ScramHashing().keys(of: "pencil", salt: salt, rounds: 4096)
    let signature = try exchange.signature(forProof: "dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=", keys: keys)
    #expect(signature == "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=")
  }
}
