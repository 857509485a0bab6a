import CLibrary

/// This process.
package enum SystemProcess {
  /// The process id.
  package static var id: Int { Int(getpid()) }

  /// The words of the command line, without the program's name.
  package static var arguments: [String] {
    (1..<max(1, Int(CommandLine.argc))).compactMap { CommandLine.unsafeArgv[$0].map { SystemName.text($0) } }
  }

  /// Prepares the descriptors of a command, before it opens a file or starts a thread.
  package static func prepareDescriptors() {
    // A closed standard descriptor would be given to the next file. The stand-in is open in the other direction, so
    // that its use still fails.
    for descriptor: Int32 in 0...2 where fcntl(descriptor, F_GETFD) < 0 {
      _ = open("/dev/null", descriptor == 0 ? O_WRONLY : O_RDONLY)
    }
    // Each table on disk keeps some files open. The usual soft limit of 1,024 only protects users of `select`.
    if var limit = Resource.openFiles.limit {
      limit.rlim_cur = limit.rlim_max
      _ = Resource.openFiles.setLimit(limit)
    }
    SystemMemory.keepFilesOpen()
  }

  /// Ends the process normally: buffers of the C library are written.
  package static func end(_ status: Int32) -> Never {
    guard AbandonableCall.isRunning else { exit(status) }
    // `exit` would wait for the abandoned call.
    ScratchDirectory.removeAll()
    fflush(nil)
    _exit(status)
  }

  /// Ends the process immediately; allowed in a signal handler.
  package static func endAtOnce(_ status: Int32) -> Never { _exit(status) }

  /// An environment variable; nil when it is not set.
  package static func environment(_ name: String) -> String? {
    getenv(name).map { String(cString: $0) } ?? SecretVariables.value(of: name)
  }
}
