import WeirLog

/// Identifies a write of a client's request across the nodes to which the client sends that request.
struct WriteID {
  /// The user and the id of the client.
  let client: String
  /// The number of the request; negative in a repetition.
  let sequence: Int
  /// The position among the writes of the request, from 1 on.
  let ordinal: Int

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(client)
    encoder.add(Int64(sequence))
    encoder.add(UInt64(ordinal))
  }
}

extension WriteID {
  /// - Throws: `.io`
  init(from decoder: inout ByteDecoder) throws {
    client = try decoder.text()
    sequence = Int(try decoder.number(Int64.self))
    ordinal = try decoder.count()
  }
}

/// The writes of the last requests of each client, so that a repeated request changes no table twice. It is a part of
/// the replicated state, and follows the rules of `AnswerLedger`.
struct AppliedWrites {
  private struct Request {
    /// As the request came first; negative where its repetition has overtaken it.
    let sequence: Int
    var ordinals = RangeSet<Int>()
    /// The encoded result of the write with the highest ordinal.
    var lastResult: [UInt8] = []

    /// Two originals with one number are different requests, of a client that has begun to count again.
    func matches(_ write: WriteID) -> Bool {
      guard sequence.magnitude == write.sequence.magnitude else { return false }
      return sequence < 0 || write.sequence < 0 || !ordinals.contains(write.ordinal)
    }
  }

  private struct Client {
    /// The index of its last entry.
    var lastUse = 0
    /// Oldest first.
    var requests: [Request] = []
  }

  private var clients: [String: Client] = [:]

  /// A client runs its start-up script on a new connection before it repeats a request.
  private static let requestsPerClient = 4
  private static let clientsMax = 4096

  init() {}

  var isEmpty: Bool { clients.isEmpty }

  /// The result of a write that was applied before; nil for a new one.
  /// - Parameter rowCount: the result for a write that was not the last of its request.
  /// - Throws: `.io`
  func result(of write: WriteID, rowCount: Int) throws -> CommandResult? {
    guard let request = clients[write.client]?.requests.last(where: { $0.matches(write) }),
      request.ordinals.contains(write.ordinal)
    else { return nil }
    let isLast = request.ordinals.ranges.last?.upperBound == write.ordinal + 1
    return isLast ? try CommandResult(request.lastResult) : .appended(firstOffset: 0, rowCount: rowCount)
  }

  mutating func record(_ write: WriteID, _ result: CommandResult, at index: Int) {
    if case .refused = result { return }
    var client = clients.removeValue(forKey: write.client) ?? Client()
    let known = client.requests.lastIndex { $0.sequence.magnitude == write.sequence.magnitude }
    var request = Request(sequence: write.sequence)
    if let known, case let earlier = client.requests.remove(at: known), earlier.matches(write) { request = earlier }
    request.ordinals.insert(contentsOf: write.ordinal..<write.ordinal + 1)
    if request.ordinals.ranges.last?.upperBound == write.ordinal + 1 { request.lastResult = result.bytes }
    client.requests = client.requests.suffix(Self.requestsPerClient - 1) + [request]
    client.lastUse = index
    if clients.count >= Self.clientsMax, let oldest = clients.min(by: { $0.value.lastUse < $1.value.lastUse }) {
      clients[oldest.key] = nil
    }
    clients[write.client] = client
  }

  // MARK: Snapshots

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(UInt64(clients.count))
    for (name, client) in clients.sorted(by: { $0.value.lastUse < $1.value.lastUse }) {
      encoder.add(name)
      encoder.add(UInt64(client.lastUse))
      encoder.add(UInt64(client.requests.count))
      for request in client.requests {
        encoder.add(Int64(request.sequence))
        encoder.add(UInt64(request.ordinals.ranges.count))
        for range in request.ordinals.ranges {
          encoder.add(UInt64(range.lowerBound))
          encoder.add(UInt64(range.count))
        }
        encoder.add(UInt64(request.lastResult.count))
        encoder.add(request.lastResult)
      }
    }
  }

  /// - Throws: `.io`
  init(from decoder: inout ByteDecoder) throws {
    for _ in 0..<(try decoder.count()) {
      let name = try decoder.text()
      var client = Client(lastUse: try decoder.count())
      for _ in 0..<(try decoder.count()) {
        var request = Request(sequence: Int(try decoder.number(Int64.self)))
        for _ in 0..<(try decoder.count()) {
          let first = try decoder.count()
          request.ordinals.insert(contentsOf: first..<first + (try decoder.count()))
        }
        request.lastResult = Array(try decoder.run(try decoder.count()))
        client.requests.append(request)
      }
      clients[name] = client
    }
  }
}
