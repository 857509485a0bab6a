import CLibrary

/// An external pager such as `less`.
package struct Pager: Sendable {
  /// The shell command.
  package let command: String

  package init(command: String) { self.command = command }

  /// Shows `text` and returns when the pager ends.
  ///
  /// - Parameter terminal: the descriptor that the pager writes to.
  /// - Returns: false, with nothing shown, when the command does not exist.
  package func show(_ text: String, on terminal: Int32) -> Bool {
    guard let (reading, writing) = ClosingPipe.make() else { return false }
    let process = startShell(command, input: reading, output: terminal)
    close(reading)
    guard let process else {
      close(writing)
      return false
    }
    Self.write(text, to: writing)
    close(writing)
    return Self.wait(for: process)
  }

  /// Writes the text to the pager. A pager that ends early closes the pipe; `SIGPIPE` must not end this process.
  private static func write(_ text: String, to descriptor: Int32) {
    let before = signal(SIGPIPE, SIG_IGN)
    defer { signal(SIGPIPE, before) }
    var text = text
    text.withUTF8 { bytes in
      var done = 0
      while done < bytes.count {
        let count = CLibrary.write(descriptor, bytes.baseAddress! + done, bytes.count - done)
        if count < 0, errno != EINTR { return }
        done += max(count, 0)
      }
    }
  }

  /// The shell ends with 127 when it finds no such program.
  private static func wait(for process: pid_t) -> Bool {
    var status: Int32 = 0
    while waitpid(process, &status, 0) < 0 { if errno != EINTR { return true } }
    return status >> 8 & 0xFF != 127
  }
}
