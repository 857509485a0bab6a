import CLibrary
import Synchronization

/// Starts this program as a server that outlives the command.
package enum DetachedProcess {
  private static let knownProgram = Mutex<String?>(nil)

  /// Names the file that runs the command, where the process is another program with Weir as a library.
  package static func setProgram(_ path: String) { knownProgram.withLock { $0 = path } }

  /// The absolute path of the file that runs the command.
  package static func program() throws(HostError) -> String {
    if let known = knownProgram.withLock({ $0 }) { return known }
    let disk = LocalDisk()
    if try disk.exists("/proc/self/exe") { return try disk.canonical("/proc/self/exe") }
    let name = CommandLine.arguments[0]
    let folders = name.contains("/") ? [] : (SystemProcess.environment("PATH") ?? "").split(separator: ":")
    let paths = folders.map { FilePath.join(String($0), name) }
    return try disk.canonical(paths.first { access($0, X_OK) == 0 } ?? name)
  }

  /// A word in quotes, so that a shell reads it as text.
  package static func shellWord(_ text: String) -> String {
    "'" + text.unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
  }

  package static func makeExecutable(_ path: String) throws(HostError) {
    guard chmod(SystemName.bytes(path), 0o755) == 0 else { throw .last("change the mode of", path) }
  }

  /// Starts the program, and waits until it calls `closeOutput` or ends.
  /// - Returns: its standard output and standard error until then.
  package static func start(_ arguments: [String]) throws(HostError) -> String {
    let path = try program()
    guard let (reading, writing) = ClosingPipe.make() else { throw .last("start", path) }
    defer { close(reading) }
    let line = "exec " + ([path] + arguments).map(shellWord).joined(separator: " ") + " </dev/null 2>&1"
    let process = startShell(line, input: 0, output: writing)
    close(writing)
    guard process != nil else { throw .last("start", path) }
    return String(decoding: try StandardInput(descriptor: reading).all(), as: UTF8.self)
  }

  /// In the new process, before it opens a file: leaves the terminal, the folder and the descriptors of the command.
  package static func leaveCommand() throws(HostError) {
    // It fails only for the leader of a process group, which a user has started by hand.
    _ = setsid()
    guard chdir("/") == 0 else { throw .last("enter", "/") }
    for descriptor in try LocalDisk().list("/dev/fd").compactMap({ Int32($0) }) where descriptor > 2 {
      // Descriptors that this process has opened itself have the flag.
      if fcntl(descriptor, F_GETFD) & FD_CLOEXEC == 0 { close(descriptor) }
    }
  }

  /// In the new process: lets `start` return.
  package static func closeOutput() {
    let nothing = open("/dev/null", O_WRONLY)
    for descriptor: Int32 in 1...2 { dup2(nothing, descriptor) }
    close(nothing)
  }

  /// Whether a process has ended, even if its parent has not collected it yet.
  package static func hasEnded(_ process: Int) -> Bool {
    guard let id = pid_t(exactly: process), id > 0, waitpid(id, nil, WNOHANG) != id, kill(id, 0) == 0 else {
      return true
    }
    // Only Linux has this file. The state follows the name, which is in brackets.
    guard let file = try? LocalDisk().open("/proc/\(id)/stat", .read) else { return false }
    var bytes = [UInt8](repeating: 0, count: 128)
    guard (try? bytes.withUnsafeMutableBytes { try file.read(into: $0, at: 0) }) != nil,
      let end = bytes.lastIndex(of: UInt8(ascii: ")"))
    else { return true }
    return bytes.dropFirst(end + 2).first == UInt8(ascii: "Z")
  }
}
