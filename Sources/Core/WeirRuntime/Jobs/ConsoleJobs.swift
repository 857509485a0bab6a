import Synchronization
import WeirHost
import WeirTables

/// The output of a session that answers a client. It also takes partitioned tables, which a console refuses to show.
package protocol ClientOutput: OutputSink {}

/// A running request of a client.
package struct ConsoleJob: Sendable {
  package let id: Wide
  package let client: RemotePeer
  package let user: String
  fileprivate var script: String
  package let priority: Int
  package let parallelism: Int
  /// On the monotonic clock.
  package let startNanoseconds: Int64
  fileprivate let cancellation: Cancellation
  /// Nil while it runs.
  package fileprivate(set) var endNanoseconds: Int64?
  package fileprivate(set) var errorText: String = ""

  /// Whether its text begins with `select` or `exec`.
  package var isQuery: Bool {
    let rest = script.utf8.drop { $0 <= 0x20 }
    func begins(with word: String) -> Bool {
      rest.starts(with: word.utf8) { $0 | 0x20 == $1 } && rest.dropFirst(word.utf8.count).first ?? 0 <= 0x20
    }
    return begins(with: "select") || begins(with: "exec")
  }

  /// The script without the passwords of connections, or the name of the function.
  package var text: String { Secrets.masked(script) }
  /// The id as `cancelConsoleJob` takes it.
  package var idText: String { WideText.format(id, .uuid) }
}

/// The running requests of all clients of a site.
package final class ConsoleJobs: SiteService {
  private let jobs = Mutex<[Wide: ConsoleJob]>([:])
  private let completed = Mutex<[ConsoleJob]>([])
  private static let completedMax: Int = 100
  private static let completedBytesMax: Int = 4096
  private let count = Atomic<UInt64>(0)

  package static func of(_ site: Site) -> ConsoleJobs { site.services.service { ConsoleJobs() } }

  /// Runs `body` as a request of the session's client, which other sessions can list and cancel meanwhile.
  package func run<Value: ~Copyable>(
    _ text: String, in session: SessionContext, priority: Int, parallelism: Int,
    _ body: () throws -> Value
  ) rethrows -> Value {
    guard let client = session.peer else { return try body() }
    let id = Wide(low: count.wrappingAdd(1, ordering: .relaxed).newValue, high: UInt64(client.id))
    var job = ConsoleJob(
      id: id, client: client, user: session.user, script: text, priority: priority, parallelism: parallelism,
      startNanoseconds: session.host.clock.monotonicNanoseconds(), cancellation: session.cancellation)
    jobs.withLock { $0[id] = job }
    defer { finish(job, by: session.host.clock) }
    do { return try body() } catch {
      job.errorText = ScriptError(error, at: .none).text
      throw error
    }
  }

  private func finish(_ job: ConsoleJob, by clock: any Clock) {
    jobs.withLock { $0[job.id] = nil }
    guard job.isQuery else { return }
    var job: ConsoleJob = job
    job.endNanoseconds = clock.monotonicNanoseconds()
    if job.script.utf8.count > Self.completedBytesMax {
      job.script = String(decoding: job.script.utf8.prefix(Self.completedBytesMax), as: UTF8.self)
    }
    completed.withLock { list in
      if list.count == 2 * Self.completedMax { list.removeFirst(Self.completedMax) }
      list.append(job)
    }
  }

  /// The last queries that have ended and that the user of `session` may see, newest first.
  package func completedQueries(for session: SessionContext) -> [ConsoleJob] {
    completed.withLock { $0 }.suffix(Self.completedMax).reversed().filter { session.controlsClients(of: $0.user) }
  }

  package func release(_ check: LeakCheck) { completed.withLock { $0 = [] } }

  /// The requests that the user of `session` may see, oldest first.
  package func list(for session: SessionContext) -> [ConsoleJob] {
    jobs.withLock { Array($0.values) }.filter { session.controlsClients(of: $0.user) }.sorted { $0.id.low < $1.id.low }
  }

  package var runningCount: Int { jobs.withLock { $0.count } }

  /// Cancels a request if it still runs.
  /// - Throws: `.value` for a request of another user.
  package func cancel(_ id: Wide, for session: SessionContext) throws {
    try jobs.withLock { jobs in
      guard let job = jobs[id] else { return }
      guard session.controlsClients(of: job.user) else {
        throw KernelError.noPrivilege("Only admin and root cancel the jobs of other users")
      }
      // Under the lock, so that the next request of the connection is never cancelled instead.
      job.cancellation.request()
    }
  }

  package func checkRemoval(of name: String) {}
  package func settle() {}
  package func finish(isWanted: Bool) -> [ScriptError] { [] }
}

extension SessionContext {
  /// Whether this session may see and stop the requests and subscriptions of clients that `owner` is logged in at.
  package func controlsClients(of owner: String) -> Bool {
    let user = principal.identity.name
    if user == owner || user == UserDirectory.administrator || user == "root" { return true }
    return user == RemoteLogins.guest && isAdministrator
  }

  package static func isIdentifier(_ name: String) -> Bool {
    let isLetter = { (byte: UInt8) in byte >= 0x80 || byte == UInt8(ascii: "_") || 0x61...0x7A ~= byte | 0x20 }
    return name.utf8.first.map(isLetter) == true && name.utf8.allSatisfy { isLetter($0) || 0x30...0x39 ~= $0 }
  }

  /// Checks the names of the variables that a client uploads, before any of them is set.
  package func checkUpload(of names: [String]) throws {
    for name in names {
      guard SessionContext.isIdentifier(name) else { throw KernelError(.name, "'\(name)' is not a name of a variable") }
      guard !globals.constants.contains(name) else {
        throw KernelError(.immutable, "`\(name)` is a constant, and an upload cannot replace it")
      }
    }
  }

  /// Calls a function for a client. Like a statement, the call first waits for the handlers of the session's rows.
  package func callAsStatement(_ function: Function, _ arguments: borrowing ArgumentSlab) throws -> Cell {
    try asTask {
      try site.services.settle()
      synchronizeVectors()
      return function.answer(try callFromOutside(function, arguments.cells, count: arguments.count))
    }
  }
}
