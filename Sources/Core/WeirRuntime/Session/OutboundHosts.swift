import WeirHost

/// The setting `outboundHosts`: the hosts that `notify` and remote sessions may connect to.
///
/// Names are compared as they are written, in any case. They are not resolved.
package struct OutboundHosts: Sendable {
  /// An entry without a port allows all ports.
  private var entries: [(host: String, port: Int?)] = []

  init() {}

  /// Reads `host`, `host:port`, `[address]` and `[address]:port`, separated by commas.
  /// - Returns: nil for any other entry.
  init?(_ text: String) {
    for entry in text.lowercased().split(whereSeparator: { $0 == "," || $0 == " " }).map(String.init) {
      let withPort = ServerAddress(entry)
      guard entry.allSatisfy({ $0.isLetter || $0.isNumber || ".-_:[]".contains($0) }),
        let address = withPort ?? ServerAddress(entry + ":1")
      else { return nil }
      entries.append((address.host, withPort?.port))
    }
  }

  package var isEmpty: Bool { entries.isEmpty }

  func contains(_ address: ServerAddress) -> Bool {
    let host = address.host.lowercased()
    return entries.contains { $0.host == host && ($0.port ?? address.port) == address.port }
  }

  /// - Throws: `.unsupported` for an address that is not listed.
  package func require(_ address: ServerAddress) throws {
    guard !contains(address) else { return }
    throw KernelError.unsupported("the setting outboundHosts does not list `\(address)`")
  }
}

extension SessionContext {
  /// Whether the session reaches only `outboundHosts`: it is remote, or belongs to a program with the Swift library.
  package var needsOutboundHosts: Bool { isRemote || site.settings.connector == nil }

  /// Checks an outgoing connection of a plug-in.
  /// - Throws: `.unsupported` in a simulation, and for a host that this session may not reach; for such a host
  ///   `<NoPrivilege>` under a restricting policy.
  package func requireConnection(to address: ServerAddress) throws {
    guard !host.isSimulated else {
      throw KernelError.unsupported("a simulation (--simulate, or a simulated node) cannot connect to `\(address)`")
    }
    if let restriction, !restriction.hosts.contains(address) {
      throw SessionPolicy.refusal(to: "connect to `\(address)`")
    }
    try DescriptorQuota.check(toOpen: "\(address)")
    if needsOutboundHosts { try (policy?.hosts ?? site.settings.configuration.outboundHosts).require(address) }
  }
}
