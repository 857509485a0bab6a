import CLibrary

/// Handles `SIGINT`, the signal of Ctrl-C, and the requests to end: `SIGTERM` and `SIGHUP`.
///
/// Threads of the host start with signals blocked, so the handler runs on the session's thread only. A thread that
/// waits for signals would need no handler, but a second thread makes a short run 3 ms longer, of 4.6 ms.
package enum InterruptSignal {
  /// The registered actions. A signal handler can only reach global state.
  package static let interrupts = Interrupts()

  /// The time that a process has to write its rows after a request to end, as long as `docker stop` waits.
  private static let graceSeconds: UInt32 = 10

  /// Installs the handlers. An ignored signal stays ignored, as under `nohup` and for a job in the background.
  package static func handle() {
    // The handler must not be the one to initialise it.
    _ = interrupts
    for number in [SIGINT, SIGTERM, SIGHUP] {
      let inherited = signal(number, SIG_IGN)
      if unsafeBitCast(inherited, to: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self) { continue }
      // System calls that the signal interrupts go on: `signal` sets `SA_RESTART`.
      signal(number) { InterruptSignal.receive($0) }
    }
  }

  private static func receive(_ number: Int32) {
    let code = errno
    defer { errno = code }
    if number != SIGINT {
      // `timeout` and a closing terminal send their signal twice, which must not count as a second Ctrl-C.
      guard interrupts.beginEnding(by: number) else { return }
      signal(SIGALRM) { _ in SystemProcess.endAtOnce(InterruptSignal.interrupts.exitStatus) }
      alarm(graceSeconds)
    }
    interrupts.deliver()
  }

  /// Begins the time again that a process has after a request to end, because it is still storing rows.
  package static func extendGrace() { if interrupts.isEnding { alarm(graceSeconds) } }

  /// Makes the calling thread the one that signals from outside come to.
  static func comeToThisThread() {
    var none = sigset_t()
    sigemptyset(&none)
    pthread_sigmask(SIG_SETMASK, &none, nil)
  }

  /// Keeps signals from outside away from the calling thread.
  static func stayAwayFromThisThread() {
    var all = sigset_t()
    sigfillset(&all)
    pthread_sigmask(SIG_SETMASK, &all, nil)
  }
}
