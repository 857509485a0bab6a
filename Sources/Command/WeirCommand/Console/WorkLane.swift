import Synchronization

/// Runs pieces of work one after the other, in their order. It holds a thread only while it has work.
final class WorkLane: Sendable {
  typealias Work = @Sendable () -> Void

  private let start: @Sendable (@escaping Work) throws -> Void
  private let state = Mutex<(waiting: [Work], isRunning: Bool)>(([], false))

  /// - Parameter start: runs its argument on another thread.
  init(start: @escaping @Sendable (@escaping Work) throws -> Void) { self.start = start }

  /// - Throws: the error of `start`. Then the waiting work is dropped.
  func add(_ work: @escaping Work) throws {
    let wasRunning = state.withLock { state in
      defer { state.isRunning = true }
      state.waiting.append(work)
      return state.isRunning
    }
    guard !wasRunning else { return }
    do { try start { [self] in while let work = next() { work() } } } catch {
      state.withLock { $0 = ([], false) }
      throw error
    }
  }

  private func next() -> Work? {
    state.withLock { state in
      state.isRunning = !state.waiting.isEmpty
      return state.isRunning ? state.waiting.removeFirst() : nil
    }
  }
}
