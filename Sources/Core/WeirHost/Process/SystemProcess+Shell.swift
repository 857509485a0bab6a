import CLibrary

extension SystemProcess {
  /// Runs a command of `/bin/sh` without input, and with the output of this process. An interruption of the task kills
  /// the command and its children.
  /// - Returns: the status as C's `system` returns it.
  package static func runShell(_ command: String) throws -> Int {
    let nothing: Int32 = open("/dev/null", O_RDONLY | O_CLOEXEC)
    guard nothing >= 0 else { throw HostError.last("open", "/dev/null") }
    defer { close(nothing) }
    guard let process: pid_t = startShell(command, input: nothing, output: 1, isApart: true) else {
      throw HostError.last("start", "/bin/sh")
    }
    var status: Int32 = 0
    while true {
      let ended: pid_t = waitpid(process, &status, WNOHANG)
      if ended == process { return Int(status) }
      guard ended == 0 else { throw HostError.last("wait for", "/bin/sh") }
      do { try Interruption.check() } catch {
        kill(-process, SIGKILL)
        waitpid(process, &status, 0)
        throw error
      }
      SystemClock().sleep(nanoseconds: 5_000_000)
    }
  }
}
