import CLibrary

/// Finds the account of the machine that has the other end of a TCP connection over the loopback interface.
///
/// - Source: the manual page sock_diag(7), and `linux/inet_diag.h`.
package enum SocketOwner {
  /// One end of a connection.
  package struct End {
    /// 4 or 16 bytes, in network order.
    let address: [UInt8]
    let port: UInt16

    package init(address: [UInt8], port: UInt16) {
      self.address = address
      self.port = port
    }
  }

  /// Whether the socket at `peer` belongs to the user of this process, or to root. False when its owner is unknown.
  package static func isOwnOrRoot(_ peer: End, connectedTo local: End) -> Bool {
    guard let user = user(of: peer, connectedTo: local), user != unmappedUser else { return false }
    return user == geteuid() || user == 0
  }

  /// The number that the kernel shows for every owner that the user namespace of this process does not map; nil when it
  /// maps all users, as the first namespace does.
  /// - Source: the manual page user_namespaces(7).
  private static let unmappedUser: UInt32? = {
    func numbers(_ path: String) -> [UInt32] {
      (kernelText(at: path) ?? "").split(whereSeparator: \.isWhitespace).compactMap { UInt32($0) }
    }
    return numbers("/proc/self/uid_map") == [0, 0, .max] ? nil : numbers("/proc/sys/kernel/overflowuid").first ?? 65534
  }()

  /// Asks the kernel for exactly this socket. Nil when no process has it open, or the system does not answer.
  private static func user(of peer: End, connectedTo local: End) -> UInt32? {
    #if os(Linux)
      func bytes(_ words: UInt32...) -> [UInt8] { words.withUnsafeBytes(Array.init) }
      func bytes(halves: UInt16...) -> [UInt8] { halves.withUnsafeBytes(Array.init) }
      // `nlmsghdr`: the length, `SOCK_DIAG_BY_FAMILY`, `NLM_F_REQUEST`, and two unused numbers.
      var request: [UInt8] = bytes(72)
      request += bytes(halves: 20, 1)
      request += bytes(0, 0)
      // `inet_diag_req_v2`: the family, TCP, no extensions, and all states.
      request += [UInt8(peer.address.count == 4 ? AF_INET : AF_INET6), 6, 0, 0]
      request += bytes(.max)
      // `inet_diag_sockid`: the ports, the addresses, the loopback interface, and no cookie.
      let ports: [UInt8] = bytes(halves: peer.port.bigEndian, local.port.bigEndian)
      request += ports
      for end in [peer, local] { request += end.address + [UInt8](repeating: 0, count: 16 - end.address.count) }
      request += bytes(1, .max, .max)

      // `AF_NETLINK`, `SOCK_DGRAM` with `SOCK_CLOEXEC`, `NETLINK_SOCK_DIAG`
      let descriptor: Int32 = socket(16, 2 | O_CLOEXEC, 4)
      guard descriptor >= 0 else { return nil }
      defer { close(descriptor) }
      // The kernel answers within `send`. A missing socket gives an error message, which has another type.
      var answer = [UInt8](repeating: 0, count: 88)
      guard send(descriptor, request, request.count, 0) == request.count,
        recv(descriptor, &answer, 88, Int32(MSG_DONTWAIT)) == 88, answer[4..<6] == request[4..<6]
      else { return nil }
      let (user, inode): (UInt32, UInt32) = answer.withUnsafeBytes {
        ($0.loadUnaligned(fromByteOffset: 80, as: UInt32.self), $0.loadUnaligned(fromByteOffset: 84, as: UInt32.self))
      }
      // Without the connection, the kernel describes a listener on the peer's port, which has no second port. A closed
      // socket has no inode, and may show root as its owner.
      return answer[20..<24].elementsEqual(ports) && inode != 0 ? user : nil
    #else
      return nil
    #endif
  }
}
