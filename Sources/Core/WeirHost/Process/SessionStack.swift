import CLibrary

/// The stack of a session's thread, large enough for deep recursion of scripts.
package enum SessionStack {
  /// Runs `body` on a stack of `sessionStackBytes`, and ends the process with the status that it returns.
  ///
  /// The stack of the first thread grows up to the current limit, and Linux keeps 128 MiB free below it: so it is
  /// enough to raise the limit. When this is refused, the session gets a new thread.
  package static func run(on threads: any Threads, _ body: @escaping @Sendable () -> Int32) throws(HostError) -> Never {
    let session: @Sendable () -> Void = {
      // The first thread has the mask of the parent process, which may block signals.
      InterruptSignal.comeToThisThread()
      SystemProcess.end(body())
    }
    if raiseLimit() { session() }
    let thread = try threads.start(name: "weir session", stackBytes: sessionStackBytes, session)
    InterruptSignal.stayAwayFromThisThread()
    thread.join()
    // The session ends with `exit`, so nothing comes back from there.
    while true { pause() }
  }

  private static func raiseLimit() -> Bool {
    guard var limit = Resource.stack.limit else { return false }
    if limit.rlim_cur >= sessionStackBytes { return true }
    limit.rlim_cur = rlim_t(sessionStackBytes)
    return limit.rlim_max >= limit.rlim_cur && Resource.stack.setLimit(limit)
  }
}
