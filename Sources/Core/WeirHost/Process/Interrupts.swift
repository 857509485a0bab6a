import CLibrary
import Synchronization

/// The action that Ctrl-C runs at the moment.
package final class Interrupts: Sendable {
  package typealias Action = @Sendable () -> Void

  /// The address of a `Told`. `whileCalling` keeps it alive for as long as it can be found here.
  private let current: Atomic<UInt>
  private let idle: Told
  /// The signal that asked the process to end; 0 before there is one.
  private let endingSignal = Atomic<Int32>(0)

  /// Whether `SIGTERM` or `SIGHUP` has come: it stops what Ctrl-C stops, and nothing further may begin.
  package var isEnding: Bool { endingSignal.load(ordering: .relaxed) != 0 }

  /// The exit status of an interrupted process: 128 and the number of the signal, as shells count.
  package var exitStatus: Int32 { 128 + (isEnding ? endingSignal.load(ordering: .relaxed) : SIGINT) }

  /// - Parameter idle: the action outside of `whileCalling`.
  package init(idle: @escaping Action = { SystemProcess.endAtOnce(InterruptSignal.interrupts.exitStatus) }) {
    self.idle = Told(action: idle)
    current = Atomic(self.idle.address)
  }

  /// Runs `body`; during that time Ctrl-C calls `action`, not the previous action.
  ///
  /// - Parameter action: runs in a signal handler. It may set atomics and write to descriptors, but not lock or
  ///   allocate.
  package func whileCalling<Value>(_ action: @escaping Action, _ body: () -> Value) -> Value {
    let told = Told(action: action)
    return withExtendedLifetime(told) {
      let outer = current.exchange(told.address, ordering: .acquiringAndReleasing)
      defer { current.store(outer, ordering: .releasing) }
      return body()
    }
  }

  /// Runs the current action.
  package func deliver() {
    guard let pointer = UnsafeRawPointer(bitPattern: current.load(ordering: .acquiring)) else { return }
    Unmanaged<Told>.fromOpaque(pointer).takeUnretainedValue().action()
  }

  /// Records a signal that asks the process to end.
  /// - Returns: false when one has come before.
  func beginEnding(by signal: Int32) -> Bool {
    endingSignal.compareExchange(expected: 0, desired: signal, ordering: .relaxed).exchanged
  }

  /// Immutable, so that a handler that comes between two instructions finds it whole.
  private final class Told: Sendable {
    let action: Action
    init(action: @escaping Action) { self.action = action }

    var address: UInt { UInt(bitPattern: Unmanaged.passUnretained(self).toOpaque()) }
  }
}
