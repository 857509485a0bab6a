import Synchronization
import WeirHost
import WeirRuntime
import WeirStreams

/// The Kafka clients and jobs of a site. A job stays until `kafka::cancelSubJob`, whoever holds its value.
package final class KafkaBoard: SiteService {
  private struct ProgressReference: Sendable {
    weak var progress: MessageSource.Progress?
  }

  private struct State {
    var clients: [KafkaClient] = []
    var jobs: [KafkaJob] = []
    var progress: [String: ProgressReference] = [:]
    /// The first failed delivery of a producer that has ended without reporting it to a script.
    var undelivered: KernelError?
    var waitsForBrokers: Bool = false
  }

  private let state: Mutex<State> = Mutex(State())

  /// Each client has a thread of Weir, and the library adds one for each broker.
  private static let clientsMax: Int = 256

  package static func of(_ session: SessionContext) -> KafkaBoard { session.site.services.service { KafkaBoard() } }

  func makeClient(
    _ kind: KafkaClient.Kind, _ settings: KafkaSettings, callback: Function?, in session: SessionContext
  )
    throws -> KafkaClient
  {
    guard state.withLock({ $0.clients.count }) < Self.clientsMax else {
      throw KernelError.range("there can be \(Self.clientsMax) producers and consumers at most")
    }
    let client: KafkaClient = try KafkaClient(kind, settings, callback: callback, in: session)
    state.withLock { $0.clients.append(client) }
    do { try client.start { self.remove(client) } } catch {
      remove(client)
      throw KernelError(converting: error)
    }
    return client
  }

  private func remove(_ client: KafkaClient) {
    let failure: KernelError? = client.context.events.takeUndelivered()
    state.withLock { state in
      state.undelivered = state.undelivered ?? failure
      state.clients.removeAll { $0 === client }
    }
  }

  /// The progress in one partition that the jobs of one target share.
  func progress(_ name: String) -> MessageSource.Progress {
    state.withLock { state in
      if let known = state.progress[name]?.progress { return known }
      let new: MessageSource.Progress = MessageSource.Progress()
      state.progress = state.progress.filter { $0.value.progress != nil }
      state.progress[name] = ProgressReference(progress: new)
      return new
    }
  }

  /// - Throws: `.name` when another job has its name, and as `KafkaJob.start`.
  func start(_ job: KafkaJob) throws {
    try state.withLock { state in
      guard !state.jobs.contains(where: { $0.name == job.name }) else {
        throw KernelError(.name, "there is a job '\(job.name)' already")
      }
      try job.start()
      state.jobs.append(job)
    }
  }

  /// The jobs that the user of a session may see and cancel, oldest first.
  func jobs(for session: SessionContext) -> [KafkaJob] {
    state.withLock { $0.jobs }.filter { session.controlsClients(of: $0.user) }
  }

  /// Ends jobs, and waits for their last commits.
  func cancel(_ jobs: [KafkaJob], isPatient: Bool) {
    state.withLock { $0.jobs.removeAll { known in jobs.contains { $0 === known } } }
    for job in jobs { job.reader.stop() }
    guard let patience = jobs.first?.writer.session.site.settings.configuration.closeWaitMilliseconds else { return }
    let drained: Deadline = Deadline(milliseconds: isPatient ? KafkaJob.drainMilliseconds : 0)
    let deadline: Deadline = Deadline(milliseconds: isPatient ? patience : KafkaJob.drainMilliseconds)
    for job in jobs { job.awaitEnd(drained: drained, deadline: deadline) }
  }

  /// The jobs in the graph of streams.
  package func nodes(for session: SessionContext) -> [StreamNode] { jobs(for: session).map(\.node) }

  /// The counts of messages of all jobs, whoever has made them.
  package var figures: [FeedFigures] {
    state.withLock { $0.jobs }.map { $0.writer.figures($0.name, isRunning: $0.trouble == nil, waiting: $0.reader.lag) }
  }

  package func checkRemoval(of name: String) {}
  package func settle() {}
  package func finish(isWanted: Bool) -> [ScriptError] { [] }

  package func stopSources(isWanted: Bool) {
    let jobs: [KafkaJob] = state.withLock { state in
      state.waitsForBrokers = state.waitsForBrokers || isWanted
      return state.jobs
    }
    cancel(jobs, isPatient: isWanted)
  }

  /// Handlers of stream tables may produce until all services have finished.
  package func close() -> [ScriptError] {
    stopSources(isWanted: false)
    let (all, isPatient): ([KafkaClient], Bool) = state.withLock { ($0.clients, $0.waitsForBrokers) }
    for client in all { client.close() }
    // A job that has not ended has used up its time already.
    let clients: [KafkaClient] = all.filter { !$0.hasJob }
    let producers: [KafkaClient] = clients.filter { $0.kind == .producer }
    let quickEnd: Deadline = Deadline(milliseconds: KafkaJob.drainMilliseconds)
    // All clients share one wait, which begins again whenever a message gets its report.
    var (left, deadline): (Int, Deadline) = (.max, .never)
    while isPatient, !StopFlag.isRaised, !deadline.isOver, let client = clients.first(where: { !$0.end.isOpen }) {
      client.end.wait(until: Deadline(milliseconds: KafkaClient.stepMilliseconds))
      let count: Int = producers.reduce(0) { $0 + $1.unconfirmedCount }
      guard count < left else { continue }
      let patience: Int = client.context.events.session.site.settings.configuration.closeWaitMilliseconds
      (left, deadline) = (count, Deadline(milliseconds: patience))
    }
    for client in clients where !client.end.wait(until: quickEnd) && client.kind == .producer {
      client.context.outbox.abandon(reportingTo: client.context.events)
      // The flags 1 and 2 fail the messages that are queued and those that are on their way.
      _ = client.library.purge(client.handle, 3)
    }
    let reported: Deadline = Deadline(milliseconds: KafkaJob.drainMilliseconds)
    for client in producers where !client.end.wait(until: reported) { remove(client) }
    return state.withLock { $0.undelivered.take() }.map { [ScriptError($0.prefixed("kafka::produce: "), at: .none)] }
      ?? []
  }
}
