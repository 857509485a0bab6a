import CLibrary
import Synchronization

/// A thread with a stack of the size that was asked for.
final class PosixThread: RunningThread, @unchecked Sendable {
  // `@unchecked`: the handle never changes.
  private let handle: pthread_t
  private let isJoined = Atomic(false)

  init(name: String, stackBytes: Int, _ body: @escaping @Sendable () -> Void) throws(HostError) {
    guard let stackBytes = AddressSpace.stackBytes(wanted: stackBytes) else {
      throw HostError("start thread \(name)", path: "", code: ENOMEM)
    }
    var attributes = pthread_attr_t()
    pthread_attr_init(&attributes)
    defer { pthread_attr_destroy(&attributes) }
    pthread_attr_setstacksize(&attributes, stackBytes)

    let start = Unmanaged.passRetained(Start(name: name, body: body))
    let (thread, code) = Self.withSignalsBlocked {
      startThread(
        &attributes,
        { argument in
          Unmanaged<Start>.fromOpaque(argument!).takeRetainedValue().run()
          return nil
        }, start.toOpaque())
    }
    guard code == 0, let thread else {
      start.release()
      throw HostError("start thread \(name)", path: "", code: code)
    }
    handle = thread
  }

  deinit {
    // Without a `join`, the stack is released when the thread ends.
    if !isJoined.load(ordering: .relaxed) { pthread_detach(handle) }
  }

  func join() {
    isJoined.store(true, ordering: .relaxed)
    pthread_join(handle, nil)
  }

  /// A thread begins with its creator's mask. Signals from outside are for the threads that ask for them, never for a
  /// worker.
  private static func withSignalsBlocked<Result>(_ body: () -> Result) -> Result {
    var outside = sigset_t()
    sigfillset(&outside)
    // Signals of a crash have to reach the thread that caused them, or there would be no report.
    for signal in [SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGABRT] { sigdelset(&outside, signal) }
    var before = sigset_t()
    pthread_sigmask(SIG_BLOCK, &outside, &before)
    defer { pthread_sigmask(SIG_SETMASK, &before, nil) }
    return body()
  }

  private final class Start {
    private let name: String
    private let body: @Sendable () -> Void

    init(name: String, body: @escaping @Sendable () -> Void) {
      self.name = name
      self.body = body
    }

    func run() {
      nameThisThread()
      body()
    }

    /// Swift sees neither `pthread_setname_np` nor `prctl`; this file of the kernel does the same.
    private func nameThisThread() {
      let descriptor = open("/proc/thread-self/comm", O_WRONLY | O_CLOEXEC)
      guard descriptor >= 0 else { return }
      // The kernel takes 15 bytes.
      let bytes = Array(name.utf8.prefix(15))
      _ = write(descriptor, bytes, bytes.count)
      close(descriptor)
    }
  }
}
