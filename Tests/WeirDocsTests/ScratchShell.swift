import Glibc
import Testing
import WeirHost
import WeirRuntime

/// An empty directory with a copy of `examples`, in which commands run with the built `weir` on their path.
final class ScratchShell {
  private let base = "/tmp/weir-docs-\(Host.system.entropy.nextSeed(for: "test"))"
  var directory: String { base + "/work" }

  /// A command that hangs is stopped after this time, and its page fails.
  private static let secondsMax = 300

  init() throws {
    try Repository.disk.makeDirectories(directory + "/examples")
    _ = try run("find \"\(Repository.root)/examples\"/* -maxdepth 0 ! -name embedding -exec cp -r {} examples \\;")
  }

  deinit {
    do { try Repository.disk.removeTree(base) } catch { Issue.record("\(base) stays: \(error)") }
  }

  func write(_ lines: [String], to name: String) throws {
    let path = FilePath.join(directory, name)
    try Repository.disk.makeDirectories(FilePath.parent(of: path))
    try Repository.disk.write(Array(lines.map { $0 + "\n" }.joined().utf8), to: path)
  }

  /// Runs a command in bash, without a terminal and in UTC.
  /// - Returns: the exit status, and standard output and errors together. The scratch directory is left out of paths.
  func run(_ command: String) throws -> (status: Int32, lines: [String]) {
    let output = base + "/output"
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
    posix_spawn_file_actions_addopen(&actions, 1, output, O_WRONLY | O_CREAT | O_TRUNC, 0o666)
    posix_spawn_file_actions_adddup2(&actions, 1, 2)
    let binaries = try Repository.disk.canonical(FilePath.parent(of: CommandLine.arguments[0]))
    let words = [
      "/usr/bin/env", "--default-signal", "-i", "-C", directory, "PATH=\(binaries):/usr/bin:/bin",
      "HOME=\(base)/user", "TZ=UTC", "LANG=C.UTF-8", "timeout", String(Self.secondsMax), "bash", "-c", command,
    ]
    var arguments: [UnsafeMutablePointer<CChar>?] = words.map { strdup($0) } + [nil]
    defer { for argument in arguments { free(argument) } }
    var process = pid_t()
    try #require(posix_spawn(&process, words[0], &actions, nil, &arguments, environ) == 0)
    var status: Int32 = 0
    while waitpid(process, &status, 0) < 0 { try #require(errno == EINTR) }
    let text = try Repository.text(of: output).split(separator: directory + "/", omittingEmptySubsequences: false)
    // The manual shows the output of the optimised build.
    return (status, text.joined().lines.filter { $0 != Build.notice.map { "weir: " + $0 } })
  }
}
