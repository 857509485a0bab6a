import CLibrary

/// Unbuffered standard input.
package struct StandardInput: Sendable {
  package let descriptor: Int32

  package init(descriptor: Int32) { self.descriptor = descriptor }

  package var isTerminal: Bool { isatty(descriptor) == 1 }

  /// Waits for input or its end, for at most `milliseconds`.
  /// - Returns: false after a timeout.
  package func waitForBytes(milliseconds: Int) -> Bool {
    var ready = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    return poll(&ready, 1, Int32(clamping: milliseconds)) > 0
  }

  /// Waits for input and gives the available bytes; empty at the end of the input.
  package func nextChunk() throws(HostError) -> [UInt8] {
    var chunk = [UInt8](repeating: 0, count: 1 << 16)
    while true {
      let count = read(descriptor, &chunk, chunk.count)
      if count >= 0 { return Array(chunk[..<count]) }
      guard errno == EINTR || errno == EAGAIN else { throw HostError("read", path: "<stdin>", code: errno) }
      // Another process has made the pipe or terminal non-blocking for all its users.
      _ = waitForBytes(milliseconds: -1)
    }
  }

  package func all() throws(HostError) -> [UInt8] {
    var bytes: [UInt8] = []
    while true {
      let chunk = try nextChunk()
      if chunk.isEmpty { return bytes }
      bytes += chunk
    }
  }
}
