import WeirRuntime

/// An event that waits for its listeners.
struct QueuedEvent {
  let instance: InstanceObject
  /// The number that the engine has given to the name of its type.
  let typeNumber: Int
  /// The event time in nanoseconds; nil for an event that does not move the clock.
  var time: Int64?
}

/// The events of a sub-engine, with insertion at both ends.
struct PendingEvents {
  /// Routed events; the last one is next.
  private var front: [QueuedEvent] = []
  /// The older of the other events; the last one is next.
  private var older: [QueuedEvent] = []
  private var newer: [QueuedEvent] = []

  var count: Int { front.count + older.count + newer.count }

  mutating func append(_ event: QueuedEvent) { newer.append(event) }
  mutating func prepend(_ event: QueuedEvent) { front.append(event) }

  mutating func popFirst() -> QueuedEvent? {
    if let event = front.popLast() { return event }
    if older.isEmpty {
      swap(&older, &newer)
      older.reverse()
    }
    return older.popLast()
  }
}
