import Synchronization

/// The notices of one person's session. Its jobs, handlers and helpers share the channel.
///
/// The channel of a client keeps messages until the connection takes them:
///
/// ```swift
/// if channel.isFirst(text) { channel.add(notice: text) }  // any thread
/// for message in channel.take() { send(message.text) }    // the connection
/// ```
package final class NoticeChannel: Sendable {
  package struct Message: Sendable {
    package let text: String
    /// Whether a handler has printed it; false for a notice.
    package let isPrint: Bool
  }

  private struct State {
    var seen: Set<String> = []
    var messages: [Message] = []
    var omittedCount = 0
    var keepsPrints = false
  }

  /// Identifies the channel within the process; never 0.
  package let number = NoticeChannel.count.wrappingAdd(1, ordering: .relaxed).newValue
  /// False for a local session, whose user reads the notices of the site.
  package let hasClient: Bool
  private let state = Mutex(State())

  private static let count = Atomic(0)
  private static let ofTask = TaskLocal<NoticeChannel>(isInherited: true)
  /// Bounds the memory of a session that reads new files for months.
  private static let seenMax = 4096
  // The limits of messages that wait. Prints leave room for notices.
  private static let messagesMax = 300
  private static let printsMax = 200
  private static let messageBytesMax = 4096

  package init(hasClient: Bool = false) { self.hasClient = hasClient }

  /// The channel of the session that the calling task works for; nil in timers and other tasks of services.
  package static var current: NoticeChannel? { ofTask.value }

  /// Runs `body` with this channel, unless the task has one: sessions that a statement calls work on its behalf.
  package func actingByDefault<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    guard Self.current == nil else { return try body() }
    return try Self.ofTask.withValue(self, body)
  }

  /// Whether this is the first call with `key`.
  package func isFirst(_ key: String) -> Bool {
    state.withLock { state in
      if state.seen.count >= Self.seenMax { state.seen.removeAll() }
      return state.seen.insert(key).inserted
    }
  }

  /// Makes the channel keep the prints of handlers too, for a client that a person watches.
  package func keepPrints() { state.withLock { $0.keepsPrints = true } }

  package func add(notice text: String) { add(text, isPrint: false) }
  package func add(print text: String) { add(text, isPrint: true) }

  private func add(_ text: String, isPrint: Bool) {
    guard hasClient else { return }
    state.withLock { state in
      guard state.keepsPrints || !isPrint else { return }
      guard state.messages.count < (isPrint ? Self.printsMax : Self.messagesMax) else {
        state.omittedCount += 1
        return
      }
      let isLong = text.utf8.count > Self.messageBytesMax
      let kept = isLong ? String(decoding: text.utf8.prefix(Self.messageBytesMax), as: UTF8.self) + "…" : text
      state.messages.append(Message(text: kept, isPrint: isPrint))
    }
  }

  /// Removes the waiting messages. The last one counts those that had no room.
  package func take() -> [Message] {
    state.withLock { state in
      var messages = state.messages
      if state.omittedCount > 0 {
        let text = "weir: \(state.omittedCount) more messages are only on the server's standard error"
        messages.append(Message(text: text, isPrint: false))
      }
      state.messages = []
      state.omittedCount = 0
      return messages
    }
  }
}
