import NIOCore
import NIOHTTP1
import WeirHost
import WeirRuntime
import WeirWide

/// Carries the requests of `weir datax --remote`. All of them are safe to repeat.
package final class TablestoreConnector: TablestoreTransport {
  private let disk: any Disk
  /// The link of the latest request.
  private var kept: (address: ServerAddress, link: HTTPLink)?

  private static let timeout = TimeAmount.seconds(60)

  package init(on disk: any Disk) { self.disk = disk }

  package func post(
    _ body: [UInt8], to address: ServerAddress, path: String, headers: TablestoreHeaders
  ) throws -> (status: Int, headers: TablestoreHeaders, body: [UInt8]) {
    let link: HTTPLink =
      try (kept?.address == address ? kept?.link : nil)
      ?? HTTPLink(
        host: address.host, port: address.port, tls: address.usesTLS ? TLSContext(trusting: nil, on: disk) : nil)
    kept = (address, link)
    BrokenPipe.ignoreForSockets()
    do {
      let reply = try link.exchange(
        body, path: path, headers: headers.pairs, timeout: Self.timeout, isRepeatable: true, isInterruptible: true)
      return (reply.status, TablestoreHeaders(reply.headers.map { ($0.name, $0.value) }), reply.body)
    } catch let failure as HTTPLink.Failure { throw failure.error }
  }
}
