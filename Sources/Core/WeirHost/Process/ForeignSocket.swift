import CLibrary

/// Waits on the socket of a loaded library, and reads the `errno` that its calls leave.
package enum ForeignSocket {
  /// Returns when the socket can be read, has failed, or can be written if `writes`; at the latest after the time.
  package static func wait(_ descriptor: Int32, writes: Bool, milliseconds: Int) {
    var request = pollfd(fd: descriptor, events: Int16(writes ? POLLIN | POLLOUT : POLLIN), revents: 0)
    // The next read or write reports an error of the socket.
    _ = poll(&request, 1, Int32(clamping: milliseconds))
  }

  /// The text of `errno`.
  package static var lastFailure: String { HostError("", path: "", code: errno).reason }
}
