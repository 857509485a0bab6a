/// The events that wait for one receiver, and the message in which the first ones are being sent.
struct NoticeQueue {
  /// A message that the receiver has not confirmed. Each repeat has the same id, timestamp and events.
  struct Message {
    let id: String
    /// Milliseconds since 1970.
    let timestamp: Int64
    let eventCount: Int
  }

  /// A change of the queue. `OutboxFile` stores it as one record.
  enum Change {
    case add([String])
    /// Puts the first events into a message.
    case begin(Message)
    /// Removes the events of the message.
    case confirm
  }

  /// JSON objects.
  private(set) var events: ArraySlice<String> = []
  private(set) var byteCount = 0
  private(set) var message: Message?

  func permits(_ change: Change) -> Bool {
    switch change {
    case .add: true
    case .begin(let new): message == nil && new.eventCount > 0 && new.eventCount <= events.count
    case .confirm: message != nil
    }
  }

  /// - Precondition: `permits(change)`.
  mutating func apply(_ change: Change) {
    precondition(permits(change), "the change does not fit the queue of events")
    switch change {
    case .add(let new):
      events += new
      byteCount += new.reduce(0) { $0 + $1.utf8.count }
    case .begin(let new): message = new
    case .confirm:
      let count = message.take()?.eventCount ?? 0
      byteCount -= events.prefix(count).reduce(0) { $0 + $1.utf8.count }
      events.removeFirst(count)
      // A slice keeps the storage of its removed elements.
      if events.startIndex > events.count { events = Array(events)[...] }
    }
  }

  /// The number of events with which the queue reaches a size; all events if it is smaller.
  func eventCount(filling size: Int) -> Int {
    var bytes = 0
    return events.prefix { event in
      defer { bytes += event.utf8.count }
      return bytes < size
    }.count
  }

  /// The changes that rebuild the queue. The events are divided among up to 100, so that damage to one spares others.
  var changes: [Change] {
    let size = events.count / 100 + 1
    let additions = stride(from: 0, to: events.count, by: size).map {
      Change.add(Array(events.dropFirst($0).prefix(size)))
    }
    return additions + (message.map { [Change.begin($0)] } ?? [])
  }
}
