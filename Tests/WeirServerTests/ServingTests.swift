import Testing
import WeirHost
import WeirSeries
import WeirServer
import WeirTables
import WeirWire

import struct NIOCore.ByteBuffer

@Suite struct ServingTests {
  /// No socket is opened.
  @Test(
    arguments: [
      ("127.0.0.1", nil, true), ("127.9.9.9", nil, true), ("::1", "", true), ("localhost", "123456", true),
      ("0.0.0.0", nil, false), ("::", nil, false), ("192.0.2.1", "", false), ("0.0.0.0", "123456", false),
      ("0.0.0.0", "taosdata", false), ("0.0.0.0", "correct horse", true),
    ] as [(String, String?, Bool)])
  func bindsOffLoopbackOnlyWithAPassword(address: String, password: String?, isAllowed: Bool) throws {
    var options = ServerOptions()
    try options.set("--bind", to: address)
    try options.set("--no-tls", to: "")
    #expect((options.bindingRefusal(password: password) == nil) == isAllowed)
  }

  @Test func bindsOffLoopbackOnlyWithTLSOrItsWaiver() throws {
    var options = ServerOptions()
    #expect(options.bindingRefusal(password: "correct horse") == nil)
    try options.set("--bind", to: "0.0.0.0")
    #expect(options.bindingRefusal(password: "correct horse")?.contains("--no-tls") == true)
    try options.set("--tls-cert", to: "server.pem")
    #expect(options.bindingRefusal(password: "correct horse") == nil)
  }

  @Test func decodesQueryStrings() {
    #expect(QueryString.parameters(of: "a=1+%32&b&a=3&&%e7%94%b5=%zz%4") == ["a": "1 2", "b": "", "电": "%zz%4"])
  }

  @Test(arguments: [1, 3, 1000])
  func readsFragmentedFramesInPiecesOfAnySize(size: Int) throws {
    func masked(_ opcode: WebSocketFraming.Opcode, _ payload: [UInt8], isFinal: Bool = true) -> [UInt8] {
      var header = WebSocketFraming.header(opcode, length: payload.count, isFinal: isFinal)
      header[1] |= 0x80
      return header + [1, 2, 3, 4] + payload.enumerated().map { $1 ^ UInt8($0 % 4 + 1) }
    }
    let long = (0..<300).map { UInt8(truncatingIfNeeded: $0) }
    var rest = (masked(.binary, long, isFinal: false) + masked(.ping, [9]) + masked(.continuation, [7]))[...]
    var (reader, payloads) = (WebSocketReader(), [[UInt8]]())
    while !rest.isEmpty {
      var input = ByteBuffer(bytes: rest.prefix(size))
      rest = rest.dropFirst(size)
      while let event = try reader.next(from: &input, makeBudget: { RequestBudget(bytesMax: 301) }) {
        if case .ping(let payload) = event { payloads.append(payload) }
        if case .message(let message) = event { payloads.append(message.bytes) }
      }
    }
    #expect(payloads == [[9], long + [7]])
  }

  @Test func encodesABlock() throws {
    func column(_ type: ElementType, _ fill: (Vector) throws -> Void) throws -> Vector {
      let values = try Vector.empty(type)
      try fill(values)
      return values
    }
    let reals = try column(.double) { for real in [1.5, .null] { try $0.append(.double(real)) } }
    let integers = try column(.int) { for number in 220...221 { try $0.append(.int(number)) } }
    let times = try column(.long) { for time in [1_714_550_400_000, 1_714_550_401_000] { try $0.append(.long(time)) } }
    var street = try RestColumn("street", try StringVector(["长街", "长街"]), zone: .utc)
    try street.declare("VARCHAR", length: 64)
    var blocks = RestBlocks([
      try RestColumn("current", reals, zone: .utc), try RestColumn("voltage", integers, zone: .utc), street,
      try RestColumn("ts", instants: times, ticksPerSecond: 1000),
    ])
    let expected = """
      01000000 83000000 02000000 04000000 00000000 0000000000000000 0708000000 0404000000 0840000000 0908000000
      10000000 08000000 10000000 10000000 40 000000000000f83f 0000000000000000 00 dc000000 dd000000
      00000000 08000000 0600e995bfe8a197 0600e995bfe8a197 00 00e42a338f010000 e8e72a338f010000
      """
    let digits = try blocks.next()?.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    #expect(digits == expected.filter(\.isHexDigit))
    #expect(try blocks.next() == nil)
  }

  /// Every prefix of valid lines is valid or gets an error with its line.
  @Test func parsesLinesThatAreCutShort() throws {
    let text = Array("a\\ b,t\\==x\\, v=1.5e3,s=L\"q\\\"\",n=-3i16,ok=true 17\n# note\nc v=1u".utf8)
    let parser = LineParser()
    #expect(try parser.parse(text, unit: 1, now: 0).pointCount == 2)
    for count in text.indices {
      do { _ = try parser.parse(Array(text[..<count]), unit: 1, now: 0) } catch {
        #expect("\(error)".hasPrefix("line "))
      }
    }
  }
}
