import Glibc
import Testing
import WeirHost

/// A temporary directory in which shell commands run, with the built executable as `weir` and a home of its own.
final class Sandbox {
  let path = "/tmp/weir-sandbox-\(getpid())-\(SystemEntropy().nextSeed(for: "test"))"
  let disk = LocalDisk()

  /// `unpack ARCHIVE` fills the home. It makes that private, so that the first write gives no notice.
  private static let functions = #"unpack() { mkdir home; tar -C home -xzf "$1"; chmod 700 home; }"#

  init() throws { try disk.makeDirectories(path) }

  deinit { try? disk.removeTree(path) }

  /// - Returns: the output and the errors of the commands.
  @discardableResult
  func run(_ commands: String) throws -> String {
    let executables = FilePath.parent(of: try disk.canonical(Executable.path))
    let environment = ["PATH=\(executables):/usr/bin:/bin", "WEIR_HOME=\(path)/home", "TZ=UTC"]
    let words = ["/bin/sh", "-c", "cd \(path); exec </dev/null >.output 2>&1\n\(Self.functions)\n\(commands)"]
    let (arguments, variables) = (words.map { strdup($0) }, environment.map { strdup($0) })
    defer { for text in arguments + variables { free(text) } }
    // The threads of the test runner block signals, and a child would inherit that.
    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    var (none, all) = (sigset_t(), sigset_t())
    sigemptyset(&none)
    sigfillset(&all)
    posix_spawnattr_setsigmask(&attributes, &none)
    posix_spawnattr_setsigdefault(&attributes, &all)
    posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))
    var process = pid_t()
    try #require(posix_spawn(&process, "/bin/sh", nil, &attributes, arguments + [nil], variables + [nil]) == 0)
    while waitpid(process, nil, 0) < 0, errno == EINTR {}
    return String(decoding: try disk.contents(of: path + "/.output"), as: UTF8.self)
  }

  /// Runs a script.
  /// - Parameter prefix: the shell's words before `weir`.
  @discardableResult
  func weir(_ script: String, options: String = "", after prefix: String = "") throws -> String {
    try disk.write(Array(script.utf8), to: path + "/script.dos")
    return try run("\(prefix) weir \(options) script.dos")
  }
}
