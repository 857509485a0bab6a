import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// Lets `weir datax` run its job in the server that has the home, through files in `wide/.requests`.
///
/// The command holds `ID.lock` and writes `ID.job`. The server takes that file, and answers with one message after
/// another in `ID.answer`, which the command removes when it has printed them. So a job stores its status only after
/// its lines were delivered, and it stops when the command is killed.
package struct ServedJob: Sendable {
  package enum Message: UInt8, Sendable {
    /// Lines for standard output, and a line for standard error.
    case output, notice
    /// The last message: the summary, or the error.
    case success, failure
  }

  private let home: DatabaseHome
  private let name: String
  /// The path for errors, the text with its parameters replaced, and the working directory of the command.
  private let path: String
  private let text: String
  private let directory: String
  private let isStrict: Bool

  private static let kind: FormatMark = "weirjrq1"
  private static let stepMilliseconds = 5
  /// The steps for which the command waits for a server to take the request.
  private static let patienceSteps = 2000

  private static func folder(_ home: DatabaseHome) -> String { FilePath.join(home.directory, "wide/.requests") }
  private func file(_ ending: String) -> String { FilePath.join(Self.folder(home), "\(name).\(ending)") }

  private static func isHeld(_ path: String, _ home: DatabaseHome) throws -> Bool {
    guard try home.disk.exists(path), case .refused = try home.disk.lock(path) else { return false }
    return true
  }

  // MARK: The command

  /// The request for a job file; nil unless a server has the home.
  package static func forServer(
    of home: DatabaseHome, path: String, _ values: [String: String], isStrict: Bool
  ) throws -> ServedJob? {
    guard !home.isReadOnly, try isHeld(FilePath.join(folder(home), "server.lock"), home) else { return nil }
    return ServedJob(
      home: home, name: "\(SystemProcess.id)-\(UInt64.random(in: 0 ... .max))", path: path,
      text: JobFile.substituting(values, in: try home.disk.text(of: path)), directory: try home.disk.canonical("."),
      isStrict: isStrict)
  }

  /// Sends the job, and calls `receive` with each message up to the last one.
  package func send(_ receive: (Message, [UInt8]) throws -> Void) throws {
    let (disk, lock) = (home.disk, try home.disk.lock(file("lock")))
    defer {
      // The lock goes first, so that the server takes no removed answer for a printed one.
      // Files that stay are never read.
      for ending in ["lock", "job.tmp", "job", "answer"] { try? disk.removeTree(file(ending)) }
      withExtendedLifetime(lock) {}
    }
    var encoder = ByteEncoder()
    for part in [path, text, directory, String(isStrict)] { encoder.add(part) }
    try write(ManifestFile.framed(encoder.bytes, kind: Self.kind), to: "job")
    for step in 0... {
      let isServed = try Self.isHeld(FilePath.join(Self.folder(home), "server.lock"), home)
      if try disk.exists(file("answer")) {
        let bytes = try disk.copiedContents(of: file("answer"))
        let message = bytes.first.flatMap(Message.init) ?? .failure
        try receive(message, Array(bytes.dropFirst()))
        try disk.remove(file("answer"))
        if message == .success || message == .failure { return }
      } else if !isServed {
        throw KernelError(.io, "the server has ended during the job; run the job again")
      } else if step > Self.patienceSteps, try disk.exists(file("job")) {
        throw KernelError(.io, "the server of the home '\(home.directory)' has not taken the job")
      }
      try Interruption.check()
      disk.waitForOthers(milliseconds: Self.stepMilliseconds)
    }
  }

  /// Jobs have access keys, and lines have users' data.
  private func write(_ bytes: [UInt8], to ending: String) throws {
    try home.disk.open(file(ending + ".tmp"), .ownerOnly).write(bytes, at: 0)
    try home.disk.rename(file(ending + ".tmp"), to: file(ending))
  }

  // MARK: The server

  /// Announces a server, until the result is released. Nil while another process tests the lock.
  /// - Precondition: this process has the home.
  package static func announceServer(of home: DatabaseHome) throws -> (any FileLock)? {
    try home.disk.makeDirectories(folder(home))
    guard case .taken(let lock) = try home.disk.lock(FilePath.join(folder(home), "server.lock")) else { return nil }
    return lock
  }

  /// Takes the requests whose commands wait, one after another.
  /// - Parameter start: begins a job. Its error goes to the command, as that of a request that cannot be read does.
  package static func take(in home: DatabaseHome, _ start: (ServedJob) throws -> Void) throws {
    for file in try home.disk.list(folder(home)) where file.hasSuffix(".job") {
      let path = FilePath.join(folder(home), file)
      let parts = Result {
        try ManifestFile.read(path, kind: kind, on: home.disk) { decoder in try (0..<4).map { _ in try decoder.text() }
        }
      }
      try home.disk.removeTree(path)
      let texts = (try? parts.get()) ?? ["", "", "", ""]
      let request = ServedJob(
        home: home, name: String(file.dropLast(".job".count)), path: texts[0], text: texts[1], directory: texts[2],
        isStrict: texts[3] == "true")
      guard try isHeld(request.file("lock"), home) else { continue }
      do {
        _ = try parts.get()
        try start(request)
      } catch { try request.deliver(.failure, "weir: the server cannot run the job: \(error)".utf8) {} }
    }
  }

  /// Runs the job, and tells the command its outcome.
  /// - Parameter check: called while the job waits for the command; its error stops the job.
  package func run(in session: SessionContext, check: @escaping () throws -> Void) throws {
    var notices: [String] = []
    func answer(_ message: Message, _ bytes: some Sequence<UInt8>) throws {
      for notice in notices { try deliver(.notice, notice.utf8, check) }
      notices = []
      try deliver(message, bytes, check)
    }
    var console = DataxConsole(blockBytes: 4 << 20) { try answer(.output, $0) }
    console.notify = { notices.append($0) }
    let outcome = Result {
      var job = try JobFile(text: text, path: path)
      job.directory = directory
      return try DataxJob(job, in: session, console: console, isStrict: isStrict).run()
    }
    switch outcome {
    case .success(let done):
      try answer(.success, done.summary(in: session.host.clock.localZone).joined(separator: "\n").utf8)
    case .failure(let error):
      try answer(.failure, ((error as? DataxError)?.description ?? "weir: \(ScriptError(error, at: .none).text)").utf8)
    }
  }

  private func deliver(_ message: Message, _ bytes: some Sequence<UInt8>, _ check: () throws -> Void) throws {
    func requireCommand() throws {
      try check()
      guard try Self.isHeld(file("lock"), home) else { throw KernelError(.interrupted, "`weir datax` has ended") }
    }
    try requireCommand()
    try write([message.rawValue] + bytes, to: "answer")
    guard message == .output || message == .notice else { return }
    repeat {
      home.disk.waitForOthers(milliseconds: Self.stepMilliseconds)
      let isTaken = try !home.disk.exists(file("answer"))
      try requireCommand()
      if isTaken { return }
    } while true
  }
}
