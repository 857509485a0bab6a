import CLibrary
import Synchronization

/// Buffered standard output or standard error.
package final class ByteStream: Sendable {
  private struct State {
    var pending: [UInt8] = []
    /// The `errno` of the first failed write; nothing is written after it.
    var failure: Int32?
    /// Lines that were written one by one since the last timer ended.
    var unbufferedLines = 0
    /// Whether a thread flushes the pending bytes by time.
    var hasTimer = false
  }

  /// Large enough to make few calls, small enough that a reader of a long listing sees it grow.
  private static let pendingBytesMax = 1 << 16

  /// The maximum delay of a line when the stream is a pipe.
  private static let delayMillisecondsMax = 50

  /// Buffering needs a thread for the timer, which costs as much as this many writes.
  private static let unbufferedLinesMax = 64

  package let descriptor: Int32
  package let isTerminal: Bool
  private let state = Mutex(State())

  package init(descriptor: Int32) {
    self.descriptor = descriptor
    isTerminal = isatty(descriptor) == 1
  }

  /// The size of the terminal; nil when the stream is not a terminal, or does not report its size.
  package var screen: (columns: Int, rows: Int)? {
    var size = winsize()
    guard isTerminal, ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0, size.ws_row > 0 else {
      return nil
    }
    return (Int(size.ws_col), Int(size.ws_row))
  }

  /// Writes a line. A terminal gets it at once, a pipe or file soon, so that a long script can be followed through a
  /// pipe.
  package func writeLine(_ text: String) { writeLine(Array(text.utf8)) }

  /// Writes a line of arbitrary bytes.
  package func writeLine(_ bytes: [UInt8]) {
    state.withLock { state in
      state.pending.append(contentsOf: bytes)
      state.pending.append(0x0A)
      guard !state.hasTimer || state.pending.count >= Self.pendingBytesMax else { return }
      flush(&state)
      state.unbufferedLines += 1
      if !isTerminal, !state.hasTimer, state.unbufferedLines >= Self.unbufferedLinesMax {
        // Without a thread, lines go on being written one by one.
        state.hasTimer = (try? PosixThread(name: "weir output", stackBytes: 256 << 10) { self.flushByTime() }) != nil
        state.unbufferedLines = 0
      }
    }
  }

  /// Flushes at intervals, until it finds nothing to write.
  private func flushByTime() {
    // The process has to end when the reader has gone, whichever thread finds that out.
    var pipe = sigset_t()
    sigemptyset(&pipe)
    sigaddset(&pipe, SIGPIPE)
    pthread_sigmask(SIG_UNBLOCK, &pipe, nil)
    var isRunning = true
    while isRunning {
      SystemClock.pause(nanoseconds: Self.delayMillisecondsMax * 1_000_000)
      state.withLock { state in
        isRunning = !state.pending.isEmpty
        (state.hasTimer, state.unbufferedLines) = (isRunning, 0)
        flush(&state)
      }
    }
  }

  package func write(_ text: String) {
    state.withLock { state in
      state.pending.append(contentsOf: text.utf8)
      if state.pending.count >= Self.pendingBytesMax { flush(&state) }
    }
  }

  package func flush() { state.withLock { flush(&$0) } }

  /// The system's message for the first failed write; nil without one.
  package var failure: String? {
    state.withLock { $0.failure }.map { code in String(cString: strerror(code)) }
  }

  private func flush(_ state: inout State) {
    guard !state.pending.isEmpty else { return }
    defer { state.pending.removeAll(keepingCapacity: true) }
    guard state.failure == nil else { return }
    var done = 0
    while done < state.pending.count {
      let count = state.pending.withUnsafeBytes { CLibrary.write(descriptor, $0.baseAddress! + done, $0.count - done) }
      if count >= 0 {
        done += count
      } else if errno == EAGAIN {
        // Another process has made the terminal or pipe non-blocking for all its users.
        var ready = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        poll(&ready, 1, -1)
      } else if errno != EINTR {
        state.failure = errno
        if errno == EPIPE { BrokenPipe.handle(at: descriptor) }
        return
      }
    }
  }
}
