import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// A handler that waits for events, for a time, or for both. Scripts hold it as a handle.
final class Listener: HeapObject, TextRepresentable {
  /// The part of the clock; lengths are nanoseconds.
  enum Timer {
    /// `within`: the listener ends after this time.
    case within(Int64)
    /// `exceedTime`: the handler runs after this time, unless an event ends the listener before.
    case exceeded(Int64)
    /// `wait`: the handler runs once in each period.
    case every(Int64)
    /// `at`: the handler runs whenever the clock matches.
    case at(ClockPattern)
  }

  let name: String
  let monitor: EventMonitor
  /// The order of addition within the sub-engine.
  let number: Int
  let timer: Timer?
  /// Nil once the listener has ended.
  var handler: Function?
  /// Nil where the type and the index decide alone.
  var condition: EventCondition?
  /// The number of calls until its end; nil for no limit.
  var callsLeft: Int?
  /// Its list in the `ListenerIndex`.
  var place: ListenerIndex.Place?
  /// The time of its timer on the sub-engine's clock.
  var dueTime: Int64 = 0
  /// For `at`, the local time that `dueTime` stands for.
  var dueLocalTime = Int64.min
  /// Its index in the `TimerQueue`; nil while it is in none.
  var timerIndex: Int?

  init(_ name: String, of monitor: EventMonitor, number: Int, handler: Function, timer: Timer?) {
    self.name = name
    self.monitor = monitor
    self.number = number
    self.handler = handler
    self.timer = timer
  }

  var isActive: Bool { handler != nil }
  var displayText: String { "<EventListener \(name)>" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
}

extension Listener: MinHeapElement {
  func precedes(_ other: Listener) -> Bool { (dueTime, number) < (other.dueTime, other.number) }
  func didMove(to index: Int) { timerIndex = index }
}

/// Listeners by the times of their timers.
final class TimerQueue {
  private var heap = MinHeap<Listener>()
  /// The time of the first timer. Kept here, because each event asks for it.
  private(set) var nextTime: Int64?

  func insert(_ listener: Listener, at time: Int64) {
    precondition(listener.timerIndex == nil, "a timer is started twice")
    listener.dueTime = time
    heap.insert(listener)
    nextTime = heap.first?.dueTime
  }

  func remove(_ listener: Listener) {
    guard let index = listener.timerIndex else { return }
    heap.remove(at: index)
    listener.timerIndex = nil
    nextTime = heap.first?.dueTime
  }

  /// A timer at `Int64.max` is never due.
  func popFirst(dueBy time: Int64) -> Listener? {
    guard let nextTime, nextTime <= time, nextTime < .max, let first = heap.first else { return nil }
    remove(first)
    return first
  }
}
