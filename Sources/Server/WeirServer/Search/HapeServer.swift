import WeirHost
import WeirSearch

/// The process that `hape start` leaves behind. It takes commands at a free port, and ends with its last service.
package final class HapeServer: @unchecked Sendable {
  // Unchecked: the variables are used under the monitor.
  /// The word after `hape` with which the command starts itself as the server.
  package static let word = "--serve-cluster"
  /// The output of a server that takes commands. Any other output is an error.
  static let readyLine = "ready"

  private let cluster: SearchCluster
  private let door: HapeDoor
  private let commands = RecursiveLock()
  private let monitor = Monitor()
  private var hasHadCommand = false
  private var isEnding = false

  /// The server ends when the command that started it has not sent its words after this time.
  private static let firstCommandMilliseconds = 10_000
  /// A signal handler cannot wake the monitor, so the main thread looks for signals at this interval.
  private static let signalMilliseconds = 200

  /// Locks the store, opens the port for commands, and writes the file of the cluster.
  package init(folder: String, _ paths: SearchPaths, on host: Host) throws {
    let configuration = try SearchConfiguration(folder: folder, paths)
    cluster = try SearchCluster(configuration, on: host, owner: .server(QrsPort.open))
    door = try HapeDoor(paths, on: host)
    try door.announce([cluster])
    try door.serve { [self] in respond(to: $0, folder: $1, $2, &$3) }
  }

  /// Serves until the last service has stopped, or `isStopped` says that a signal has come.
  package func run(output: ByteStream, isStopped: () -> Bool) throws {
    output.write(Self.readyLine)
    output.flush()
    DetachedProcess.closeOutput()
    let patience = Deadline(milliseconds: Self.firstCommandMilliseconds)
    monitor.withLock {
      while !isEnding, !isStopped(), hasHadCommand || !patience.isOver {
        monitor.wait(milliseconds: Self.signalMilliseconds)
      }
      isEnding = true
    }
    defer { door.close() }
    try commands.withLock {
      try door.announce([])
      try cluster.close()
    }
  }

  /// - Returns: whether the server ends.
  private func respond(
    to command: HapeCommand, folder: String, _ paths: SearchPaths, _ report: inout HapeReport
  ) -> Bool {
    commands.withLock {
      do {
        try monitor.withLock {
          guard !isEnding else { throw SearchFailure("the cluster has just stopped; try again") }
          hasHadCommand = hasHadCommand || command.starts
        }
        try cluster.perform(command, folder: folder, paths, &report)
        try door.announce([cluster])
      } catch { report.fail(error) }
      return monitor.withLock {
        // Another command may arrive before that of the starter, which must still find the server.
        isEnding = isEnding || hasHadCommand && !cluster.isRunning
        monitor.wakeAll()
        return isEnding
      }
    }
  }
}
