import WeirHost
import WeirRaft
import WeirTables

/// The request of a client that the calling thread runs on a port of a served cluster.
///
/// Clients send a request again when its error begins with a tag such as `<NotLeader>`. So only a write that surely had
/// no effect may give one, and this object records whether there was such a write.
///
///     let request = ClusterRequest(at: gate, host: "127.0.0.1", number: nil)
///     defer { request.end() }
///     send(request.refusal ?? run())
package final class ClusterRequest {
  /// Identifies a request that its client may send again.
  package struct Number {
    /// The user and the id of the client.
    let client: String
    /// Negative in a repetition.
    let sequence: Int

    package init(user: String, clientID: String, sequence: Int) {
      client = "\(user) \(clientID)"
      self.sequence = sequence
    }
  }

  private static let ofTask = TaskLocal<ClusterRequest>()
  package static var current: ClusterRequest? { ofTask.value }

  /// The address that the client has reached.
  let host: String
  /// The error line for a request that must not run; nil for one that may.
  package let refusal: String?
  private let gate: NodeGate?
  private let number: Number?
  private var writeCount = 0
  /// The tagged text of the last write that this node has refused.
  private var redirection: String?
  private var hasUnknownOutcome = false

  private static let tags = ["NotLeader", "UnknownLeader", "DataNodeNotAvail", "DataNodeNotReady"]

  /// Becomes the current request, until `end`.
  /// - Parameter gate: nil on the controller.
  package init(at gate: NodeGate?, host: String, number: Number?) {
    self.gate = gate
    self.host = host
    self.number = number
    refusal = gate.flatMap { $0.enter() ? nil : "<DataNodeNotAvail>The node \($0.site.alias) is stopping." }
    Self.ofTask.value = self
  }

  /// A second call has no effect.
  package func end() {
    guard Self.current === self else { return }
    Self.ofTask.value = nil
    if refusal == nil { gate?.leave() }
  }

  /// Nil on the controller.
  var node: NodeID? { gate?.node }

  /// The identity of the next write; nil for a request without a number.
  func nextWrite() -> WriteID? {
    guard let number else { return nil }
    writeCount += 1
    return WriteID(client: number.client, sequence: number.sequence, ordinal: writeCount)
  }

  func noteRedirection(_ text: String) { redirection = text }
  func noteUnknownOutcome() { hasUnknownOutcome = true }

  /// Whether a repetition could succeed where this request has failed.
  package var mayBeRepeated: Bool { redirection != nil || hasUnknownOutcome || gate?.isClosed == true }

  /// The error line for the client: the bare tag after a refused write, else the line without tags. The Java client
  /// finds a tag anywhere in a line.
  package func errorLine(for line: String) -> String {
    // Clients get only the beginning of a longer line.
    var bytes = Array(line.utf8.prefix(Self.lineBytesMax))
    if let redirection, !hasUnknownOutcome, Self.offset(of: redirection, in: bytes) != nil { return redirection }
    for tag in Self.tags {
      while let start = Self.offset(of: "<\(tag)>", in: bytes) {
        bytes[start] = UInt8(ascii: "[")
        bytes[start + tag.utf8.count + 1] = UInt8(ascii: "]")
      }
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  private static let lineBytesMax = 8192

  private static func offset(of text: String, in bytes: [UInt8]) -> Int? {
    bytes.indices.first { bytes[$0] == UInt8(ascii: "<") && bytes[$0...].starts(with: text.utf8) }
  }
}
