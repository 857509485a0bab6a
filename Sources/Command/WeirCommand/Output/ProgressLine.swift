import WeirHost

/// A line on the terminal that tells how long a statement has been running, from one second on, and how far it is where
/// the statement knows it. Its time is that of the machine, also of a statement in simulated time.
final class ProgressLine: @unchecked Sendable {
  // `@unchecked`: everything that changes is read and written under `monitor`.
  private static let firstMilliseconds = 1000
  private static let stepMilliseconds = 200

  private let stream: ByteStream
  private let monitor = Monitor()
  /// When the statement began, in monotonic nanoseconds; nil while none runs.
  private var start: Int64?
  private var isDrawn = false
  private var thread: (any RunningThread)?

  init(_ stream: ByteStream) {
    self.stream = stream
  }

  func begin() {
    monitor.withLock { (start, isDrawn) = (Host.system.clock.monotonicNanoseconds(), false) }
    // Where no thread can be had there is no line.
    let started = try? Host.system.threads.start(name: "weir progress", stackBytes: 64 << 10) { [self] in run() }
    monitor.withLock { thread = started }
  }

  func end() {
    pause()
    let started = monitor.withLock {
      defer { thread = nil }
      return thread
    }
    started?.join()
  }

  /// Ends the line before the statement ends.
  func pause() {
    monitor.withLock {
      start = nil
      eraseLine()
      monitor.wakeAll()
    }
  }

  /// Makes room for output; the line comes back below it.
  func erase() { monitor.withLock { eraseLine() } }

  private func eraseLine() {
    guard isDrawn else { return }
    isDrawn = false
    stream.write("\r\u{1B}[K")
    stream.flush()
  }

  private func run() {
    monitor.withLock {
      while let start {
        let milliseconds = Int(Host.system.clock.monotonicNanoseconds() - start) / 1_000_000
        if milliseconds >= Self.firstMilliseconds { draw(milliseconds) }
        monitor.wait(milliseconds: max(Self.stepMilliseconds, Self.firstMilliseconds - milliseconds))
      }
    }
  }

  private func draw(_ milliseconds: Int) {
    let share = WorkProgress.share.map { ", \(Int($0 * 100)) %" } ?? ""
    stream.write("\r\u{1B}[K\(milliseconds / 1000).\(milliseconds / 100 % 10) s\(share), Ctrl-C stops")
    stream.flush()
    isDrawn = true
  }
}
