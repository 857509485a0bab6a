import NIOCore
import Synchronization
import WeirHost

/// An admitted connection: its deadlines, and whether it has logged in. Thread-safe.
package final class ConnectionSlot: Sendable {
  let resources: ServerResources
  /// The uptime in nanoseconds by which the connection has to make progress; `.max` for none.
  private let deadline: Atomic<UInt64>
  private let headerDeadline: UInt64
  private let progressSeconds: Atomic<Int>
  private let loginDeadline = NIODeadline.now() + ServerLimits.login
  private let awaitsLogin: Atomic<Bool>
  private let onTimeout = Mutex<Callback<String, Void>?>(nil)

  /// One coarse timer costs less than a scheduled task for each request.
  private static let tick = TimeAmount.milliseconds(500)

  init(_ channel: any Channel, _ resources: ServerResources) {
    self.resources = resources
    headerDeadline = (NIODeadline.now() + .seconds(Int64(resources.limits.headerSeconds))).uptimeNanoseconds
    deadline = Atomic(headerDeadline)
    progressSeconds = Atomic(resources.limits.progressSeconds)
    awaitsLogin = Atomic(resources.limits.requiresLogin)
    let timer = channel.eventLoop.scheduleRepeatedTask(initialDelay: Self.tick, delay: Self.tick) { [self] timer in
      guard let reason = overdue else { return }
      timer.cancel()
      guard let report = onTimeout.withLock({ $0 }) else { return channel.close(promise: nil) }
      report(reason)
      channel.closeAfterLinger()
    }
    channel.closeFuture.whenComplete { [self] _ in
      timer.cancel()
      noteLogin()
      onTimeout.withLock { $0 = nil }
    }
  }

  private var overdue: String? {
    let now = NIODeadline.now()
    if awaitsLogin.load(ordering: .relaxed), now >= loginDeadline { return "no login within 30 seconds" }
    let deadline = deadline.load(ordering: .relaxed)
    guard now.uptimeNanoseconds >= deadline else { return nil }
    if deadline == headerDeadline { return "no request within \(resources.limits.headerSeconds) seconds" }
    return "no progress for \(progressSeconds.load(ordering: .relaxed)) seconds"
  }

  /// Sets the function that reports a missed deadline. It runs on the event loop; the channel closes a second later.
  package func watch(_ onTimeout: @escaping @Sendable (String) -> Void) {
    self.onTimeout.withLock { $0 = Callback(onTimeout) }
  }

  /// Gives the connection `progressSeconds` for its next progress.
  package func noteProgress() {
    let time = NIODeadline.now() + .seconds(Int64(progressSeconds.load(ordering: .relaxed)))
    deadline.store(time.uptimeNanoseconds, ordering: .relaxed)
  }

  /// Lowers `progressSeconds`, for a protocol whose messages are small.
  func limitProgress(toSeconds seconds: Int) {
    progressSeconds.store(min(seconds, resources.limits.progressSeconds), ordering: .relaxed)
  }

  /// Removes the deadline, while the connection is idle or its request runs.
  package func noteIdle() { deadline.store(.max, ordering: .relaxed) }

  /// Lifts the limits that hold before a required login.
  package func noteLogin() {
    if awaitsLogin.exchange(false, ordering: .relaxed) { resources.endLoginWait() }
  }

  package var requestBytesMax: Int {
    min(
      resources.limits.requestBytes, awaitsLogin.load(ordering: .relaxed) ? ServerLimits.requestBytesBeforeLogin : .max)
  }

  package func makeBudget() -> RequestBudget { RequestBudget(bytesMax: requestBytesMax, resources) }

  /// Writes and flushes bytes slice by slice, so that a slow reader shows progress. Called on the event loop.
  /// - Parameter head: written before the bytes.
  func write(head: [UInt8], _ bytes: [UInt8], to channel: any Channel) -> EventLoopFuture<Void> {
    let promise = channel.eventLoop.makePromise(of: Void.self)
    resources.writeCount.add(1, ordering: .relaxed)
    promise.futureResult.whenComplete { [resources] _ in resources.writeCount.subtract(1, ordering: .relaxed) }
    write(head: head, bytes[...], to: channel, promise)
    return promise.futureResult
  }

  private func write(head: [UInt8], _ bytes: ArraySlice<UInt8>, to channel: any Channel, _ done: EventLoopPromise<Void>)
  {
    let slice = bytes.prefix(256 << 10)
    var buffer = channel.allocator.buffer(capacity: head.count + slice.count)
    head.withUnsafeBytes { _ = buffer.writeBytes($0) }
    slice.withUnsafeBytes { _ = buffer.writeBytes($0) }
    noteProgress()
    guard slice.count < bytes.count else { return channel.writeAndFlush(buffer, promise: done) }
    channel.writeAndFlush(buffer).whenComplete { [self] result in
      guard case .success = result else { return done.completeWith(result) }
      channel.eventLoop.execute { self.write(head: [], bytes[slice.endIndex...], to: channel, done) }
    }
  }
}

/// The memory of one request. It counts against the limit of all requests until the object is released.
package final class RequestBudget: Sendable {
  private let bytesMax: Int
  private let resources: ServerResources?
  private let used = Atomic(0)

  /// A request of this size never fails because of the others.
  private static let freeBytes = 64 << 10

  package init(bytesMax: Int, _ resources: ServerResources? = nil) {
    (self.bytesMax, self.resources) = (bytesMax, resources)
  }

  deinit { resources?.giveBack(bytes: max(0, used.load(ordering: .relaxed) - Self.freeBytes)) }

  package var remaining: Int { bytesMax - used.load(ordering: .relaxed) }

  /// Checks a length that a client has declared. Takes nothing, because the length may be false.
  package func check(_ declared: Int) throws(ServerRefusal) {
    guard declared < 0 || declared > remaining else { return }
    let isBeforeLogin = bytesMax < resources?.limits.requestBytes ?? 0
    let source = isBeforeLogin ? "before a login" : "(--max-request-bytes)"
    throw ServerRefusal(413, "the request is too large: the limit is \(bytesMax) bytes \(source)")
  }

  /// Takes bytes that have arrived or been decompressed. One thread at a time calls it.
  package func add(_ bytes: Int) throws(ServerRefusal) {
    try check(bytes)
    let old = used.load(ordering: .relaxed)
    let shared = max(0, old + bytes - Self.freeBytes) - max(0, old - Self.freeBytes)
    guard shared == 0 || resources?.take(bytes: shared) != false else {
      throw ServerRefusal(413, "the request is too large: all requests together may take a quarter of the memory")
    }
    used.store(old + bytes, ordering: .relaxed)
  }
}

extension Channel {
  /// Closes the channel after `ServerLimits.linger`, unless it closes earlier.
  func closeAfterLinger() {
    let task = eventLoop.scheduleTask(in: ServerLimits.linger) { self.close(promise: nil) }
    closeFuture.whenComplete { _ in task.cancel() }
  }
}
