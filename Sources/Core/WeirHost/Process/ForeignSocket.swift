import CLibrary

/// Connects and waits on the socket of a loaded library, and reads the `errno` that its calls leave.
package enum ForeignSocket {
  /// Returns when the socket can be read, has failed, or can be written if `writes`; at the latest after the time.
  package static func wait(_ descriptor: Int32, writes: Bool, milliseconds: Int) {
    var request = pollfd(fd: descriptor, events: Int16(writes ? POLLIN | POLLOUT : POLLIN), revents: 0)
    // The next read or write reports an error of the socket.
    _ = poll(&request, 1, Int32(clamping: milliseconds))
  }

  /// Begins to connect a socket that does not block.
  /// - Parameter address: a `sockaddr` of `length` bytes.
  /// - Returns: 0, or the `errno`.
  package static func beginConnecting(_ descriptor: Int32, to address: UnsafeRawPointer, length: Int32) -> Int32 {
    let result: Int32 = connect(descriptor, address.assumingMemoryBound(to: sockaddr.self), socklen_t(length))
    return result == 0 || errno == EINPROGRESS ? 0 : errno
  }

  /// The `errno` for a connection that is not allowed.
  package static var refusal: Int32 { EACCES }

  /// The text of `errno`.
  package static var lastFailure: String { HostError("", path: "", code: errno).reason }
}
