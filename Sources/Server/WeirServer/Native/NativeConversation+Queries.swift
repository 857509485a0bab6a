import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables
import WeirWire

// Subscriptions of clients to queries of `registerStreamingSQL`.
extension NativeConversation {
  /// The form of `publishTable` whose tenth argument is true; nil for any other request. It gives the present result.
  func publishQuery(_ request: WireRequest) -> Function? {
    guard request.arguments.count == 10, request.arguments[9].cell.moment(.bool) == 1 else { return nil }
    let takesMessages = request.wantsAnswer && (transport.isWebSocket || request.flags.contains(.streaming))
    // The function is called on this thread, and does not outlive the request.
    nonisolated(unsafe) let conversation = self
    let signature = "publishTable(host, port, queryId, actionName, others...)"
    return BuiltinFunction(
      Builtin(signature) { call in
        guard try call.int(1) == 0, takesMessages else {
          throw KernelError.unsupported("publishTable: the server does not connect back to subscribers; use port 0")
        }
        let feed = try QueryFeed(to: try call.string(2), action: try call.string(3), in: call.session)
        conversation.feed = feed
        return feed.result
      })
  }

  /// Sends the schema and then changes, until the subscription or the connection ends.
  func stream(_ feed: QueryFeed) throws {
    var offset = -1
    func send(_ message: borrowing Cell) throws {
      try WireEncoder.check(message, isInColumn: true)
      try WireAnswer.write(
        message: message, topic: feed.topic, offset: offset,
        sentMilliseconds: session.context.host.clock.wallNanoseconds() / 1_000_000, to: writer)
    }
    transport.dropInput()
    let stop = { [session] in
      feed.end(because: "The connection is closed.")
      session.close()
    }
    try transport.stopping(onClose: stop) {
      do {
        try send(try feed.schema())
        awaitJavaQueue()
        while true {
          try feed.awaitChange()
          for message in try session.perform({ try feed.changes(in: $0) }) {
            offset += message.cell(at: 0).vector?.count ?? 0
            try send(.vector(message))
          }
        }
      } catch { report(ScriptError.list(error)[0], ending: feed.topic) }
    }
  }
}
