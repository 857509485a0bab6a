import Synchronization
import WeirHost

/// Reads plain lines: for an input that is not a terminal, or an unknown terminal. Has no history.
package final class PlainLineEditor: LineEditor {
  private struct State {
    var arrived: [UInt8] = []
    var hasEnded = false
  }
  /// How long a Ctrl-C may take that comes just before the wait for a key.
  private static let waitMilliseconds = 200

  private let input: StandardInput
  /// Where the prompt is shown; nil for an input that is no terminal.
  private let screen: ByteStream?
  private let state = Mutex(State())
  private let isInterrupted = Atomic(false)

  package init(_ input: StandardInput, screen: ByteStream? = nil) {
    self.input = input
    self.screen = input.isTerminal ? screen : nil
  }

  package func readLine(prompt: String, behind earlier: String) -> LineEvent {
    show(prompt)
    return state.withLock { state in
      while !state.hasEnded, !state.arrived.contains(0x0A) {
        guard waitForInput() else {
          show("\n")
          return .interrupted
        }
        // What cannot be read ends the session as the end of the input does.
        let chunk = (try? input.nextChunk()) ?? []
        state.arrived += chunk
        state.hasEnded = chunk.isEmpty
      }
      return takeLine(&state)
    }
  }

  package func interrupt() { isInterrupted.store(true, ordering: .relaxed) }
  package func makeRoom(for write: @escaping @Sendable () -> Void) { write() }
  package func remember(_ entry: String) {}

  private func show(_ text: String) {
    screen?.write(text)
    screen?.flush()
  }

  /// False when Ctrl-C comes first.
  private func waitForInput() -> Bool {
    guard screen != nil else { return true }
    while true {
      let hasArrived = input.waitForBytes(milliseconds: Self.waitMilliseconds)
      if isInterrupted.exchange(false, ordering: .relaxed) { return false }
      if hasArrived { return true }
    }
  }

  private func takeLine(_ state: inout State) -> LineEvent {
    if state.arrived.isEmpty {
      show("\n")
      return .end
    }
    let line = state.arrived.prefix { $0 != 0x0A }
    state.arrived.removeFirst(min(state.arrived.count, line.count + 1))
    return .line(String(decoding: line, as: UTF8.self))
  }
}
