import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// Stops the work of a stream that outlasts its statement or fills the memory.
///
///     let watch = StreamWatch(obeysStatement: true)
///     try watch.run(for: target) { try core.take(input, now: now) }
///
/// Work that is stopped leaves the state of its stream incomplete, so the stream is suspended. The time limit or Ctrl-C
/// of a statement therefore stops it only after a grace period, within which ordinary work ends. One thread looks at
/// all watches, and ends when there have been none for a while.
final class StreamWatch: Sendable {
  private final class Work: @unchecked Sendable {
    // Unchecked: the flag is atomic, and the variables are used under the mutex of `StreamWatch.state`.
    let flag = StopFlag.Flag.allocate(capacity: 1)
    let statement: Cancellation?
    /// The number of looks that the work may still take after its statement was stopped.
    var graceLookCount: Int
    /// The resident memory of the process at the first look.
    var firstBytes: Int?
    var exceedsMemory = false

    init(_ statement: Cancellation?, graceLookCount: Int) {
      self.statement = statement
      self.graceLookCount = graceLookCount
      flag.initialize(to: Atomic(false))
    }

    deinit { flag.deallocate() }

    /// - Parameter usedBytes: the resident memory of the process; 0 without `maxMemSize`.
    func look(usedBytes: Int) {
      if statement?.isRequested == true { graceLookCount -= 1 }
      let (first, limit) = (firstBytes ?? usedBytes, MemoryLimit.bytes)
      firstBytes = first
      // Memory that was in use before the work began belongs to others.
      if usedBytes > limit, usedBytes - first > limit / 16 { exceedsMemory = true }
      if exceedsMemory || graceLookCount < 0 { flag.pointee.store(true, ordering: .relaxed) }
    }
  }

  private struct State {
    var works: [Work] = []
    var isLooking = false
    var idleLookCount = 0
  }

  private static let state = Mutex(State())
  private static let lookMilliseconds = 20
  /// One second.
  private static let graceLookCount = 50

  private let work: Work

  /// - Parameters:
  ///   - obeysStatement: false during replay, which has to reach the end of the journal.
  ///   - hasGrace: false for work that its statement can take back.
  init(obeysStatement: Bool, hasGrace: Bool = true) {
    let statement = obeysStatement ? Cancellation.ofTask : nil
    let work = Work(statement, graceLookCount: hasGrace ? Self.graceLookCount : 0)
    self.work = work
    let needsThread = Self.state.withLock { state in
      state.works.append(work)
      state.idleLookCount = 0
      defer { state.isLooking = true }
      return !state.isLooking
    }
    if needsThread { Self.startLooking() }
  }

  deinit {
    let work = work
    Self.state.withLock { $0.works.removeAll { $0 === work } }
  }

  /// Runs a part of the work.
  /// - Throws: `.interrupted` after the grace period, `.memory` beyond `maxMemSize`, and what `body` throws.
  func run<Value>(_ body: () throws -> Value) throws -> Value {
    defer { withExtendedLifetime(self) {} }
    do {
      return try StopFlag.watching(work.flag) { () throws -> Value in
        let value: Value = try body()
        // A kernel that cannot throw returns an incomplete result when it sees the flag.
        try Interruption.check()
        return value
      }
    } catch {
      guard Self.state.withLock({ _ in work.exceedsMemory }) else { throw error }
      throw KernelError.memory("out of memory: `maxMemSize` allows \(MemoryLimit.bytes >> 20) MB")
        .caused(by: .shortage(.memory))
    }
  }

  /// The thread is a real one also in a simulation, like that of `MemoryWatch`.
  private static func startLooking() {
    do {
      _ = try Host.system.threads.start(name: "weir streams", stackBytes: 256 << 10) {
        let pause = Monitor()
        repeat { pause.withLock { pause.wait(milliseconds: lookMilliseconds) } } while look()
      }
    } catch {
      // This work runs without a watch. The next one asks for a thread again.
      state.withLock { $0.isLooking = false }
    }
  }

  /// - Returns: false when the thread is to end.
  private static func look() -> Bool {
    let measures = MemoryLimit.bytes != .max && state.withLock { !$0.works.isEmpty }
    if measures, SystemMemory.usedBytes > MemoryLimit.bytes {
      MemoryPressure.relieve { SystemMemory.usedBytes <= MemoryLimit.bytes }
    }
    let usedBytes = measures ? SystemMemory.usedBytes : 0
    return state.withLock { state in
      if measures || MemoryLimit.bytes == .max { for work in state.works { work.look(usedBytes: usedBytes) } }
      state.idleLookCount = state.works.isEmpty ? state.idleLookCount + 1 : 0
      state.isLooking = state.idleLookCount <= graceLookCount
      return state.isLooking
    }
  }
}

extension StreamWatch {
  /// Runs work that computes rows for a target.
  func run<Value>(for target: StreamTarget, _ body: () throws -> Value) throws -> Value {
    try StreamTerms.targetOfTask.withValue(target) { try run(body) }
  }
}
