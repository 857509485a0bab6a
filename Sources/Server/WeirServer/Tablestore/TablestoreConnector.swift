import NIOCore
import NIOHTTP1
import WeirHost
import WeirRuntime
import WeirWide

/// Carries the requests of `weir datax --remote`, each on a connection of its own.
package final class TablestoreConnector: TablestoreTransport {
  private let disk: any Disk
  /// Made for the first request with TLS.
  private var tls: TLSContext?

  private static let timeout = TimeAmount.seconds(60)

  package init(on disk: any Disk) { self.disk = disk }

  package func post(
    _ body: [UInt8], to address: ServerAddress, path: String, headers: TablestoreHeaders
  ) throws -> (status: Int, headers: TablestoreHeaders, body: [UInt8]) {
    if address.usesTLS, tls == nil { tls = try TLSContext(trusting: nil, on: disk) }
    BrokenPipe.ignoreForSockets()
    let reply = try HTTPClient.exchange(
      body, host: address.host, port: address.port, path: path, headers: headers.pairs, timeout: Self.timeout,
      tls: address.usesTLS ? tls : nil, isInterruptible: true)
    return (reply.status, TablestoreHeaders(reply.headers.map { ($0.name, $0.value) }), reply.body)
  }
}
