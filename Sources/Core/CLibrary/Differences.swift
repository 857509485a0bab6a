// Calls that Glibc, Musl and Darwin spell in different ways.

/// Starts a thread (`pthread_create`).
/// - Parameter body: gets `argument`.
/// - Returns: the thread, which is valid when `code` is 0.
package func startThread(
  _ attributes: UnsafePointer<pthread_attr_t>,
  _ body: @convention(c) (UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer?, _ argument: UnsafeMutableRawPointer
) -> (thread: pthread_t?, code: Int32) {
  #if canImport(Glibc)
    var thread = pthread_t()
    let code = pthread_create(&thread, attributes, body, argument)
  #elseif canImport(Musl)
    var thread: pthread_t?
    let code = pthread_create(&thread, attributes, body, argument)
  #elseif canImport(Darwin)
    var thread: pthread_t?
    // The same function; only the type of its argument is not optional here.
    typealias Body = @convention(c) (UnsafeMutableRawPointer) -> UnsafeMutableRawPointer?
    let code = pthread_create(&thread, attributes, unsafeBitCast(body, to: Body.self), argument)
  #endif
  return (thread, code)
}

/// Prepares a condition for `waitForCondition`.
package func initializeCondition(_ condition: UnsafeMutablePointer<pthread_cond_t>) {
  #if canImport(Darwin)
    pthread_cond_init(condition, nil)
  #else
    var attributes = pthread_condattr_t()
    pthread_condattr_init(&attributes)
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
    pthread_cond_init(condition, &attributes)
    pthread_condattr_destroy(&attributes)
  #endif
}

/// Waits for a condition, no longer than `milliseconds` of the monotonic clock: the wall clock can be set back, and a
/// short wait would last until it has caught up.
package func waitForCondition(
  _ condition: UnsafeMutablePointer<pthread_cond_t>, _ mutex: UnsafeMutablePointer<pthread_mutex_t>, milliseconds: Int,
  nanoseconds more: Int = 0
) {
  #if canImport(Darwin)
    var duration = timespec(tv_sec: milliseconds / 1_000, tv_nsec: milliseconds % 1_000 * 1_000_000 + more)
    pthread_cond_timedwait_relative_np(condition, mutex, &duration)
  #else
    var deadline = timespec()
    clock_gettime(CLOCK_MONOTONIC, &deadline)
    deadline.tv_sec += milliseconds / 1_000
    let nanoseconds = deadline.tv_nsec + milliseconds % 1_000 * 1_000_000 + more
    deadline.tv_sec += nanoseconds / 1_000_000_000
    deadline.tv_nsec = nanoseconds % 1_000_000_000
    pthread_cond_timedwait(condition, mutex, &deadline)
  #endif
}

/// A resource of the process that `ulimit` limits.
package enum Resource {
  case stack, openFiles, addressSpace, data

  /// The soft and the hard limit; nil when the system does not report them.
  package var limit: rlimit? {
    var limit = rlimit()
    return getrlimit(number, &limit) == 0 ? limit : nil
  }

  /// - Returns: whether the system allows the limit.
  package func setLimit(_ limit: rlimit) -> Bool {
    var limit = limit
    return setrlimit(number, &limit) == 0
  }

  private var number: Int32 {
    let name =
      switch self {
      case .stack: RLIMIT_STACK
      case .openFiles: RLIMIT_NOFILE
      case .addressSpace: RLIMIT_AS
      case .data: RLIMIT_DATA
      }
    #if canImport(Glibc)
      return Int32(name.rawValue)
    #else
      return name
    #endif
  }
}

extension stat {
  /// When the file's content was last changed.
  package var modificationTime: timespec {
    #if canImport(Darwin)
      st_mtimespec
    #else
      st_mtim
    #endif
  }
}

/// Starts `/bin/sh -c command`, with these descriptors as its standard input and output.
/// - Parameter isApart: the shell leads a new process group, and inherits no signal settings or other descriptors.
/// - Returns: nil when the system refuses it.
package func startShell(_ command: String, input: Int32, output: Int32, isApart: Bool = false) -> pid_t? {
  #if canImport(Darwin)
    var actions: posix_spawn_file_actions_t?
    var attributes: posix_spawnattr_t?
    let environment = _NSGetEnviron().pointee
  #else
    var actions = posix_spawn_file_actions_t()
    var attributes = posix_spawnattr_t()
    let environment = environ
  #endif
  posix_spawn_file_actions_init(&actions)
  defer { posix_spawn_file_actions_destroy(&actions) }
  posix_spawn_file_actions_adddup2(&actions, input, 0)
  posix_spawn_file_actions_adddup2(&actions, output, 1)
  posix_spawnattr_init(&attributes)
  defer { posix_spawnattr_destroy(&attributes) }
  if isApart {
    // The sockets of swift-nio stay open across `exec`, so a command in the background would keep the server's ports.
    if let folder = opendir("/dev/fd") {
      while let entry = readdir(folder) {
        let name: UnsafeRawPointer = UnsafeRawPointer(entry) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
        let descriptor: Int32 = atoi(name.assumingMemoryBound(to: CChar.self))
        if descriptor > 2, fcntl(descriptor, F_GETFD) == 0 { posix_spawn_file_actions_addclose(&actions, descriptor) }
      }
      closedir(folder)
    }
    var signals = sigset_t()
    sigemptyset(&signals)
    posix_spawnattr_setsigmask(&attributes, &signals)
    sigfillset(&signals)
    posix_spawnattr_setsigdefault(&attributes, &signals)
    posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))
  }
  let words: [UnsafeMutablePointer<CChar>?] = (["/bin/sh", "-c", command] as [String]).map { strdup($0) }
  defer { for word in words { free(word) } }
  var process = pid_t()
  return posix_spawn(&process, "/bin/sh", &actions, &attributes, words + [nil], environment) == 0 ? process : nil
}

#if !canImport(Darwin)
  /// The headers have it only for programs that ask for more than POSIX.
  @_silgen_name("syncfs") private func syncfs(_ descriptor: Int32) -> Int32
  @_silgen_name("sched_getaffinity")
  private func getAffinity(_ process: pid_t, _ bytes: Int, _ mask: UnsafeMutablePointer<UInt64>) -> Int32
#endif

/// The number of processors that this thread may run on (`taskset`); nil when the system does not report it.
package func allowedProcessorCount() -> Int? {
  #if canImport(Darwin)
    return nil
  #else
    // Linux supports 8,192 processors.
    var mask = [UInt64](repeating: 0, count: 128)
    return getAffinity(0, mask.count * 8, &mask) == 0 ? mask.reduce(0) { $0 + $1.nonzeroBitCount } : nil
  #endif
}

/// Writes everything that a file system still has to write, where the system does that for one of them alone.
/// - Parameter descriptor: of any file on it.
package func syncFileSystem(of descriptor: Int32) {
  #if !canImport(Darwin)
    // What went wrong, the sync of each file tells.
    _ = syncfs(descriptor)
  #endif
}

/// Makes a file durable (`fsync`). On Darwin that call leaves the bytes in the cache of the drive.
/// - Returns: 0, or -1 with `errno`.
package func flushToDrive(_ descriptor: Int32) -> Int32 {
  #if canImport(Darwin)
    if fcntl(descriptor, F_FULLFSYNC) == 0 { return 0 }
    // Some file systems lack the request. Any other error means that bytes may be lost.
    guard [ENOTSUP, ENOTTY, EINVAL].contains(errno) else { return -1 }
  #endif
  return fsync(descriptor)
}

/// The free and reclaimable memory of the machine by Darwin's kernel; nil on a system with `/proc`.
package func machFreeBytes() -> Int? {
  #if canImport(Darwin)
    // The share of memory that is available without swapping, in percent.
    var level: UInt32 = 0
    var levelSize = MemoryLayout<UInt32>.size
    var total: UInt64 = 0
    var totalSize = MemoryLayout<UInt64>.size
    guard sysctlbyname("kern.memorystatus_level", &level, &levelSize, nil, 0) == 0,
      sysctlbyname("hw.memsize", &total, &totalSize, nil, 0) == 0
    else { return nil }
    return Int(total / 100) * Int(level)
  #else
    return nil
  #endif
}

/// The resident memory of this process by Darwin's kernel; nil on a system with `/proc`.
package func machResidentBytes() -> Int? {
  #if canImport(Darwin)
    var task = proc_taskinfo()
    let size = Int32(MemoryLayout<proc_taskinfo>.size)
    return proc_pidinfo(getpid(), PROC_PIDTASKINFO, 0, &task, size) == size ? Int(task.pti_resident_size) : nil
  #else
    return nil
  #endif
}

/// Takes a signal of a blocked set that is waiting for this thread, if there is one.
package func takePendingSignal(of signals: inout sigset_t) {
  #if canImport(Darwin)
    var pending = sigset_t()
    var signal: Int32 = 0
    if sigpending(&pending) == 0, pending & signals != 0 { sigwait(&signals, &signal) }
  #else
    var now = timespec()
    sigtimedwait(&signals, nil, &now)
  #endif
}

package typealias FaultHandler = @convention(c) (
  Int32, UnsafeMutablePointer<siginfo_t>?, UnsafeMutableRawPointer?
) -> Void

/// Lets a function handle a signal that a fault of the program raises (`sigaction`).
/// - Parameter inherited: gets the action that the signal had before.
/// - Returns: whether the system allows it.
package func handleFaults(of signal: Int32, _ inherited: inout sigaction, _ handler: FaultHandler) -> Bool {
  var action = sigaction()
  action.sa_flags = SA_SIGINFO | Int32(SA_ONSTACK)
  #if canImport(Glibc)
    action.__sigaction_handler.sa_sigaction = handler
  #elseif canImport(Musl)
    action.__sa_handler.sa_sigaction = handler
  #elseif canImport(Darwin)
    action.__sigaction_u.__sa_sigaction = handler
  #endif
  return sigaction(signal, &action, &inherited) == 0
}

/// The address whose use raised a signal.
package func faultAddress(_ information: UnsafeMutablePointer<siginfo_t>) -> UInt {
  #if canImport(Glibc)
    UInt(bitPattern: information.pointee._sifields._sigfault.si_addr)
  #elseif canImport(Musl)
    UInt(bitPattern: information.pointee.__si_fields.__sigfault.si_addr)
  #elseif canImport(Darwin)
    UInt(bitPattern: information.pointee.si_addr)
  #endif
}
