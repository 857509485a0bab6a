import WeirHost

/// Runs work that blocks on threads with the stack of a session, so that Swift's cooperative threads stay free.
enum BlockingWork {
  private static let threads = RequestThreads(on: Host.system.threads)

  /// - Throws: `WeirError` of kind `io` when the system refuses a thread.
  static func start(_ work: @escaping @Sendable () -> Void) throws {
    do { try threads.run(work) } catch { throw WeirError(.io, "no thread can be started: \(error)") }
  }

  /// For work that must be done: without another thread it runs on this one.
  static func startOrRun(_ work: @escaping @Sendable () -> Void) {
    do { try start(work) } catch { work() }
  }

  static func run<Output: Sendable>(_ work: @escaping @Sendable () throws -> Output) async throws -> Output {
    try await withCheckedThrowingContinuation { continuation in
      do { try start { continuation.resume(with: Result(catching: work)) } } catch {
        continuation.resume(throwing: error)
      }
    }
  }
}
