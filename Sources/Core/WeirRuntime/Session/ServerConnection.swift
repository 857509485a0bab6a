import WeirHost
import WeirTables

/// A connection to another process. It is called like a `Connection`, and jobs and threads may share it.
package final class ServerConnection: Function, @unchecked Sendable {
  // Unchecked: `lock` guards the link.
  package let address: ServerAddress
  private let link: any ServerLink
  private let lock = TaskLock()

  /// - Throws: `.unsupported` where sockets are not allowed, `.io` when the server cannot be reached, and the server's
  ///   error for a failed login.
  package init(to address: ServerAddress, as account: ServerAccount?, from session: SessionContext) throws {
    try Self.checkAccess(to: address, from: session)
    guard let connect = session.site.settings.connector else {
      throw KernelError(
        .unsupported, "there is no connection to `\(address)`: the Swift library opens no sockets",
        hint: "run the script with the command `weir` or the Python package")
    }
    (self.address, link) = (address, try connect(address, account))
    super.init(name: "Conn[\(address)]", parameters: Connection.callParameters, isAggregate: false)
  }

  private static func checkAccess(to address: ServerAddress, from session: SessionContext) throws {
    guard session.restriction == nil else { return try session.requireConnection(to: address) }
    try session.requireLocal("connect to another address, such as `\(address)`")
    guard session.host.isSimulated else { return }
    throw KernelError.unsupported("a simulation (--simulate, or a simulated node) cannot connect to `\(address)`")
  }

  package override func invoke(_ call: borrowing Call) throws -> Cell { try send(call, from: 0, compresses: false) }

  /// Sends the script or function at `index` with the arguments after it.
  package func send(_ call: borrowing Call, from index: Int, compresses: Bool) throws -> Cell {
    let session = call.session
    try Self.checkAccess(to: address, from: session)
    if call.count == index + 1, let script = call[index].stringValue {
      return try withLink { try link.run(script, for: session) }
    }
    let values = (index + 1..<call.count).map { EmbeddedValue(call[$0].copy()) }
    let request = try ServerCall(call[index], arguments: values, in: session)
    return try withLink {
      for script in request.scripts { _ = try link.run(script, for: session) }
      return try link.call(request.function, request.arguments, compresses: compresses, for: session)
    }
  }

  /// Closes the connection after its running request.
  package func close() throws {
    _ = try withLink {
      link.close()
      return .missing
    }
  }

  private func withLink(_ body: () throws -> Cell) throws -> Cell {
    guard !lock.isHeldByThisTask else { throw KernelError.value("the connection to \(address) is in a request") }
    _ = try Interruption.explaining { () throws(WaitFailure) in try lock.take(for: name, until: .never) }
    defer { lock.release() }
    return try body()
  }
}

extension Site {
  /// The server that `xdb` reaches under a name; nil for this site, a node of its cluster, and a name without a port.
  package func server(named name: String) -> ServerAddress? {
    guard let server = ServerAddress(name), network?.alias(of: name) == nil else { return nil }
    guard names.contains(name) else { return server }
    // A site that is configured with another address leaves the default one to a server.
    let isOwn = address.port == server.port && [server.host, "localhost", "127.0.0.1"].contains(address.host)
    let isDefault = server.port == 8848 && !settings.remote.addresses.contains(name)
    return settings.configuration.localSite != nil && settings.connector != nil && isDefault && !isOwn ? server : nil
  }
}
