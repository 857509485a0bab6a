import Glibc
import WeirHost

/// Runs of the built executable with limits, each in an empty working directory.
struct ScriptProcess {
  enum Ending: Equatable {
    case exited(Int32)
    case signal(Int32)
    /// Killed because it printed nothing for `secondsMax`.
    case silent
  }

  /// The executable lies beside the tests.
  private static var executable: String {
    get throws { FilePath.join(try LocalDisk().canonical(FilePath.parent(of: CommandLine.arguments[0])), "weir") }
  }

  let directory: String
  /// Without a new line of output for so long, a process is killed. Debug builds on a busy machine need some of it.
  var secondsMax = 60
  /// The address space of a process. A script that wants more has to get an error.
  var addressKiB = 3 << 19

  /// - Parameter fill: the byte that `malloc` leaves in freed memory, and the complement of the one in new memory.
  ///   What reads memory that is not its own gives other answers with another byte.
  func run(_ script: String, fill: UInt8) throws -> (output: [Substring], ending: Ending) {
    let disk = LocalDisk()
    let (place, file, output) = ("\(directory)/\(fill)", "\(directory)/\(fill).dos", "\(directory)/\(fill).txt")
    if try disk.exists(place) { try disk.removeTree(place) }
    try disk.makeDirectories(place)
    try disk.replace(file, with: Array(script.utf8))
    try disk.replace(output, with: [])
    let limits = "ulimit -c 0 && ulimit -v \(addressKiB)"
    let command =
      "cd '\(place)' && \(limits) && exec '\(try Self.executable)' --home home --json '\(file)' >'\(output)' 2>&1"
    let ending = wait(for: try start(command, fill), output)
    let text = String(decoding: try disk.contents(of: output), as: UTF8.self)
    return (text.split(separator: "\n"), ending)
  }

  private func start(_ command: String, _ fill: UInt8) throws -> pid_t {
    let settings = ["MALLOC_PERTURB_=\(fill)", "SWIFT_BACKTRACE=enable=no", "HOME=\(directory)", "PATH=/usr/bin:/bin"]
    var arguments = Self.terminated(["sh", "-c", command])
    var environment = Self.terminated(settings)
    defer { for text in arguments + environment { free(text) } }
    var process = pid_t()
    let code = posix_spawn(&process, "/bin/sh", nil, nil, &arguments, &environment)
    guard code == 0 else { throw HostError(code: code) }
    return process
  }

  /// The texts as C has them, to be freed by the caller.
  private static func terminated(_ texts: [String]) -> [UnsafeMutablePointer<CChar>?] {
    texts.map { strdup($0) } + [nil]
  }

  private func wait(for process: pid_t, _ output: String) -> Ending {
    var status: Int32 = 0
    var length: off_t = 0
    var silentSince = time(nil)
    while waitpid(process, &status, WNOHANG) == 0 {
      usleep(2_000)
      var now = stat()
      stat(output, &now)
      if now.st_size != length { (length, silentSince) = (now.st_size, time(nil)) }
      guard time(nil) - silentSince > secondsMax else { continue }
      kill(process, SIGKILL)
      waitpid(process, &status, 0)
      return .silent
    }
    return status & 0x7F == 0 ? .exited(status >> 8 & 0xFF) : .signal(status & 0x7F)
  }
}

private struct HostError: Error { let code: Int32 }
