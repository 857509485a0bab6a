import WeirHost
import WeirLog

/// Lets `weir backup` ask the server that has a home, through files in that home. So the right to write there is all
/// that the command needs: no port and no password.
///
/// The command holds `backup.request.lock` and writes `backup.request`. The server takes that file, makes the backup,
/// and writes `backup.request.answer`. It stops when the lock is released, as by a kill of the command.
package struct BackupRequest: Sendable {
  private let home: DatabaseHome
  /// Tells this request from one of a command that was killed.
  private let identity: UInt64
  /// An absolute path.
  package let target: String
  /// See `HomeBackup.Options`.
  package let rereads: Bool

  static let prefix = "backup.request"
  private static let kind: FormatMark = "weirbrq1"
  private static let stepMilliseconds = 20
  /// The steps for which the command waits for a server to take the request: one may still be opening its home.
  private static let patienceSteps = 500

  private static func path(_ home: DatabaseHome, _ ending: String = "") -> String {
    FilePath.join(home.directory, prefix + ending)
  }

  // MARK: The command

  /// Makes a backup in this process if the home is free, and otherwise in the server that has it.
  /// - Parameter notify: gets the notices of the server's check.
  package static func backUp(
    _ home: DatabaseHome, to target: String, _ options: HomeBackup.Options, identity: UInt64, notify: (String) -> Void
  ) throws -> HomeBackup.Report {
    try onDisk {
      guard try home.exists(), let holder = try holder(of: FilePath.join(home.directory, "lock"), home) else {
        return try HomeBackup.run(home, to: target, options)
      }
      let absolute = target.isEmpty ? "" : FilePath.join(try home.disk.canonical("."), target)
      return try BackupRequest(home: home, identity: identity, target: absolute, rereads: options.rereads).send(
        to: holder, options, notify)
    }
  }

  /// The process that holds a lock, 0 when its id is unknown; nil for a free lock.
  private static func holder(of path: String, _ home: DatabaseHome) throws -> Int? {
    guard try home.disk.exists(path), case .refused(let holder) = try home.disk.lock(path) else { return nil }
    return holder ?? 0
  }

  private func send(
    to holder: Int, _ options: HomeBackup.Options, _ notify: (String) -> Void
  ) throws -> HomeBackup.Report {
    let (disk, request, answer) = (home.disk, Self.path(home), Self.path(home, ".answer"))
    let lock = try takeLock()
    defer { withExtendedLifetime(lock) {} }
    var encoder = ByteEncoder()
    encoder.add(identity)
    encoder.add(target)
    // A server of an earlier release refuses a request with this field.
    if rereads { encoder.add(UInt8(1)) }
    try ManifestFile.replace(request, kind: Self.kind, with: encoder.bytes, on: disk)
    var steps = 0
    while true {
      disk.waitForOthers(milliseconds: Self.stepMilliseconds)
      let isGone = try Self.holder(of: FilePath.join(home.directory, "lock"), home) == nil
      if try disk.exists(answer), let report = try readAnswer(answer, notify) { return report }
      steps += 1
      if isGone || steps >= Self.patienceSteps, try disk.exists(request) {
        try disk.remove(request)
        if isGone { return try HomeBackup.run(home, to: target, options) }
        throw KernelError(
          .io, "the process \(holder) has the home '\(home.directory)', and takes no requests as `weir serve` does",
          hint: "call backupHome in that process, or end it")
      }
      if isGone { throw KernelError(.io, "the server has ended during the backup") }
      try Interruption.check()
    }
  }

  private func takeLock() throws -> any FileLock {
    // The server takes the lock for a moment, to see whether a command waits.
    for _ in 0..<10 {
      if case .taken(let lock) = try home.disk.lock(Self.path(home, ".lock")) { return lock }
      home.disk.waitForOthers(milliseconds: Self.stepMilliseconds)
    }
    throw KernelError(.io, "another `weir backup` of the home '\(home.directory)' is running")
  }

  /// - Returns: nil for the answer to another request.
  /// - Throws: the error of the server.
  private func readAnswer(_ path: String, _ notify: (String) -> Void) throws -> HomeBackup.Report? {
    var notices: [String] = []
    let (own, failure, report) = try ManifestFile.read(path, kind: Self.kind, on: home.disk) { decoder in
      let answer: (UInt64, String, HomeBackup.Report) = (
        try decoder.number(UInt64.self), try decoder.text(),
        HomeBackup.Report(
          files: try decoder.count(), bytes: try decoder.count(), copiedFiles: try decoder.count(),
          copiedBytes: try decoder.count())
      )
      while !decoder.isAtEnd { notices.append(try decoder.text()) }
      return answer
    }
    try home.disk.remove(path)
    guard own == identity else { return nil }
    notices.forEach(notify)
    guard failure.isEmpty else { throw KernelError(.io, failure) }
    return report
  }

  // MARK: The server

  /// Takes the request that waits in a home which this process has; nil when there is none.
  package static func take(in home: DatabaseHome) throws -> BackupRequest? {
    let path = path(home)
    guard home.isLocked, try home.disk.exists(path) else { return nil }
    let request = Result {
      try ManifestFile.read(path, kind: kind, on: home.disk) {
        BackupRequest(
          home: home, identity: try $0.number(), target: try $0.text(),
          rereads: try $0.isAtEnd ? false : $0.number(UInt8.self) == 1)
      }
    }
    try home.disk.remove(path)
    return try request.get()
  }

  /// - Throws: `.interrupted` when the command has ended.
  package func requireCommand() throws {
    guard try Self.holder(of: Self.path(home, ".lock"), home) == nil else { return }
    throw KernelError(.interrupted, "`weir backup` has ended before the backup")
  }

  /// Runs the backup, and tells the command its outcome.
  package func answer(_ backUp: (_ notify: @escaping ([String]) -> Void) throws -> HomeBackup.Report) throws {
    var notices: [String] = []
    var (failure, report) = ("", HomeBackup.Report())
    do { report = try backUp { notices = $0 } } catch { failure = "\(error)" }
    var encoder = ByteEncoder()
    encoder.add(identity)
    encoder.add(failure)
    for number in [report.files, report.bytes, report.copiedFiles, report.copiedBytes] { encoder.add(UInt64(number)) }
    for notice in notices { encoder.add(notice) }
    try ManifestFile.replace(Self.path(home, ".answer"), kind: Self.kind, with: encoder.bytes, on: home.disk)
  }
}
