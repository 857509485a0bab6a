import NIOCore
import NIOHTTP1

/// Sends one request, for `hape`, `sql_query` and `weir flink`.
package enum HTTPClient {
  typealias Reply = (status: Int, headers: HTTPHeaders, body: [UInt8])

  package static func get(host: String, port: Int, path: String, seconds: Int64) throws -> (status: Int, body: String) {
    try post("", host: host, port: port, path: path, timeout: .seconds(seconds), method: .GET)
  }

  /// - Parameter timeout: the time to wait for the answer; nil for as long as the connection lasts.
  static func post(
    _ body: String, host: String, port: Int, path: String, timeout: TimeAmount? = nil, method: HTTPMethod = .POST
  ) throws -> (status: Int, body: String) {
    let (status, bytes) = try send(
      Array(body.utf8), host: host, port: port, path: path, timeout: timeout, method: method)
    return (status, String(decoding: bytes, as: UTF8.self))
  }

  /// - Throws: `.io` when no answer comes.
  static func send(
    _ body: [UInt8], host: String, port: Int, path: String, headers own: [(String, String)] = [],
    timeout: TimeAmount? = nil, method: HTTPMethod = .POST
  ) throws -> (status: Int, body: [UInt8]) {
    do {
      let reply = try HTTPLink(host: host, port: port, tls: nil).exchange(
        body, path: path, headers: [("Connection", "close")] + own, timeout: timeout, method: method,
        isRepeatable: false, isInterruptible: false)
      return (reply.status, reply.body)
    } catch let failure as HTTPLink.Failure { throw failure.error }
  }
}
